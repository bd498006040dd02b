#include "tests/fuzz/fuzz.h"

#include <stdlib.h>

#include "common/format/crypto.h"
#include "rollup-kernel/host/pack.h"

/* What a kernel is originated with: the body by itself, and behind the code of a module. A body has one form; a
 * module without one takes one, and gives it back. */
static struct config config;
static uint8_t body[CONFIG_BYTES_MAX];

static bool decode_body(const uint8_t *data, size_t size)
{
    struct config_view view;

    if (size > CONFIG_BYTES_MAX) return false;
    enum status parsed = config_parse(&view, (struct bytes){data, size});
    enum status decoded = config_decode(&config, (struct bytes){data, size});
    /* Decoding is parsing and more: what the kernel refuses is never packed. */
    CHECK(decoded != OK || parsed == OK);
    return decoded == OK;
}

static void check_body(const uint8_t *data, size_t size)
{
    struct writer writer = writer_make(body, sizeof body);
    static struct committee committee;
    struct config_view view;

    if (!decode_body(data, size)) return;
    CHECK(config.application_len >= 1);
    CHECK(config.application_len <= CONFIG_APPLICATION_BYTES_MAX);
    config_encode(&writer, &config);
    CHECK(!writer.failed);
    CHECK(writer.len == size);
    CHECK(memcmp(body, data, size) == 0);
    /* The kernel stores the record without checking it: it comes to the same committee. */
    CHECK(config_parse(&view, (struct bytes){data, size}) == OK);
    struct reader record = reader_make(view.record.data, view.record.len);
    CHECK(committee_decode(&committee, &record) == OK);
    CHECK(committee.count == config.committee.count);
    CHECK(committee.quorum == config.committee.quorum);
    CHECK(committee.epoch == config.committee.epoch);
}

/* A configuration of one member, to be packed. */
static const struct config *one_member(void)
{
    static struct config one;

    if (one.committee.count > 0) return &one;
    struct secret_key secret;
    uint8_t seed[32] = {1};
    one.committee.count = 1;
    one.committee.members[0].stake = 1;
    crypto_key_pair(&one.committee.members[0].key, &secret, seed);
    seed[0] = 2;
    crypto_key_pair(&one.committee.members[0].network_key, &secret, seed);
    CHECK(committee_finish(&one.committee) == OK);
    one.application[0] = CONFIG_APPLICATION_LOG;
    one.application_len = 1;
    return &one;
}

/* Nothing encodes that layout, so only its network and mode are compared. */
static bool is_first_layout(struct bytes wasm)
{
    uint8_t start[1 + 32 + 1] = {CONFIG_VERSION, [33] = config.settings.mode};

    memcpy(start + 1, body + 1, 32);
    return memmem(wasm.data, wasm.len, start, sizeof start) != NULL;
}

static void check_module(const uint8_t *data, size_t size)
{
    static struct config again;
    uint8_t *packed = NULL;
    size_t packed_len = 0;
    struct bytes wasm = {data, size};

    if (pack_read_config(&config, wasm) == OK) {
        struct writer writer = writer_make(body, sizeof body);
        config_encode(&writer, &config);
        CHECK(!writer.failed);
        CHECK(memmem(data, size, body, writer.len) != NULL || is_first_layout(wasm));
        CHECK(pack_kernel(&packed, &packed_len, wasm, one_member()) == ERR_CONFLICT);
    }
    if (pack_kernel(&packed, &packed_len, wasm, one_member()) != OK) return;
    CHECK(packed_len > size);
    CHECK(memcmp(packed, data, size) == 0);
    CHECK(pack_read_config(&again, (struct bytes){packed, packed_len}) == OK);
    CHECK(digest_equal(&again.committee.digest, &one_member()->committee.digest));
    free(packed);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_body(data, size);
    check_module(data, size);
    (void)module_is_kernel((struct bytes){data, size});
    return 0;
}
