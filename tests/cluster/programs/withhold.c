/* withhold COMMITTEE.json ROLLUP INDEX DIGEST KEY...: the pre-block after the one with this index and digest, signed by the
 * members whose keys are given, as a quorum could that gives nobody the payload. Prints its inbox message, then each of its
 * pages, in hex. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/config/config.h"
#include "common/format/format.h"
#include "common/membership/membership.h"
#include "common/wallet/wallet.h"
#include "sequencer/plan/da_bundle.h"

static void check_done(enum status status, const char *what, const struct error_line *error)
{
    if (status == OK) return;
    fprintf(stderr, "withhold: %s: %s\n", what, error->text);
    exit(EXIT_FAILURE);
}

static void print_hex(const uint8_t *data, size_t len)
{
    for (size_t i = 0; i < len; i++)
        printf("%02x", data[i]);
    printf("\n");
}

/* Signatures by ascending member. */
static void sign(struct quorum *ret,
                 const struct digest *digest,
                 const struct committee *committee,
                 char **keys)
{
    ret->count = 0;
    for (; *keys != NULL; keys++) {
        uint8_t seed[KEY_SEED_BYTES];
        struct error_line error = {{0}};
        struct secret_key secret;
        struct public_key key;
        uint32_t member = 0;
        check_done(key_file_read(seed, *keys, &error), *keys, &error);
        crypto_key_pair(&key, &secret, seed);
        while (memcmp(&committee->members[member].key, &key, sizeof key) != 0)
            CHECK(++member < committee->count);
        ret->signers[ret->count] = (uint8_t)member;
        crypto_sign(&ret->signatures[ret->count++], SCOPE_PREBLOCK, digest, &secret);
    }
}

int main(int argc, char **argv)
{
    static struct committee_file file;
    static struct quorum quorum;
    static const char text[] = "withheld";
    uint8_t memory[64], address[DA_ADDRESS_BYTES], message[INBOX_MESSAGE_BYTES_MAX];
    struct writer batch = writer_make(memory, sizeof memory);
    struct error_line error = {{0}};
    struct da_preblock *preblock;
    struct digest root, digest;

    if (argc < 6) return 2;
    check_done(committee_file_load(&file, argv[1], &error), argv[1], &error);
    CHECK(base58_decode(address, BASE58_ROLLUP, argv[2]) == OK);
    batch_append(&batch, (const uint8_t *)text, strlen(text));
    batch_finish(&batch, &(struct batch_id){.author = batch_author(0, file.committee.epoch),
                                            .number = UINT64_MAX});
    CHECK(!batch.failed);
    page_tree(&root, batch.data, batch.len, NULL, NULL);
    struct preblock header = {
        .epoch = file.committee.epoch,
        .index = strtoull(argv[3], NULL, 10) + 1,
        .round = 1000000,
        .timestamp = 4102444800000, /* later than all */
        .batches = 1,
        .transactions = 1,
        .bytes = batch.len,
    };
    CHECK(
        hex_decode(header.previous.bytes, sizeof header.previous.bytes, argv[4], strlen(argv[4])));
    preblock_manifest(&header.payload, &root, 1);
    preblock_digest(&digest, &header);
    sign(&quorum, &digest, &file.committee, argv + 5);
    const struct bytes content = writer_view(&batch);
    CHECK(da_preblock_make(&preblock, &header, &quorum, &content, 1) == OK);
    struct writer bundle = writer_make(message, sizeof message);
    da_write_frame(&bundle, address, DA_TAG_BUNDLE);
    da_bundle_begin(&bundle, &quorum, &header);
    da_bundle_add(&bundle, NULL, preblock, false);
    CHECK(!bundle.failed);
    print_hex(message, bundle.len);
    for (uint32_t i = 0; i < preblock->pages_count; i++) {
        const struct bytes page = da_page_bytes(preblock, &preblock->pages[i]);
        print_hex(page.data, page.len);
    }
    da_preblock_free(preblock);
    return EXIT_SUCCESS;
}
