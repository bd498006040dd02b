#include "rollup-kernel/kernel/bundle.h"

#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/pages.h"
#include "rollup-kernel/kernel/settings.h"
#include "rollup-kernel/kernel/verify.h"

/* The last header of the bundle that was read last. */
static uint8_t encoded[PREBLOCK_HEADER_BYTES];

static uint64_t read_number(struct reader *reader)
{
    uint64_t value = 0;

    for (uint32_t shift = 0; shift < 64; shift += 7) {
        const uint8_t byte = reader_u8(reader);
        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) return value;
    }
    reader_fail(reader);
    return 0;
}

/* Sets the payload fields of `header`. With `store`, the pages of its batches go to storage. */
static void read_payload(struct preblock *header, struct reader *reader, bool store)
{
    static struct digest manifest[PREBLOCK_BATCHES_MAX];
    const uint64_t index = store ? header->index : 0;

    header->batches = bcs_read_length(reader, PREBLOCK_BATCHES_MAX);
    if (header->batches == 0) {
        reader_copy(reader, &header->payload, sizeof header->payload);
        header->batches = bcs_read_length(reader, UINT32_MAX);
        header->bytes = read_number(reader);
        return;
    }
    header->bytes = 0;
    for (uint32_t i = 0; i < header->batches; i++) {
        const struct bytes batch = reader_view(reader, bcs_read_length(reader, BATCH_BYTES_MAX));
        if (batch.len <= BATCH_ID_BYTES) { /* also limits the hashes that a message can cost */
            reader_fail(reader);
            return;
        }
        tree_build(&manifest[i], index, batch.data, (uint32_t)batch.len);
        header->bytes += batch.len;
    }
    tree_build(&header->payload, index, manifest, header->batches * (uint32_t)sizeof *manifest);
}

/* Stores the pre-blocks with an index above `store_after`. */
static bool read_bundle(struct bundle *bundle, uint64_t epoch, uint64_t store_after)
{
    static struct quorum quorum;
    struct reader reader = reader_make(bundle->body.data, bundle->body.len);
    struct preblock header = {.epoch = epoch, .namespace = chain_namespace.number};

    quorum_decode(&quorum, &reader);
    bundle->quorum_bytes = (uint32_t)(bundle->body.len - reader.left);
    header.index = bundle->first = read_number(&reader);
    reader_copy(&reader, &header.previous, sizeof header.previous);
    do {
        struct writer writer = writer_make(encoded, sizeof encoded);

        reader_copy(&reader, &header.leader, sizeof header.leader);
        header.round += read_number(&reader);
        header.timestamp += read_number(&reader);
        header.delayed += read_number(&reader);
        header.transactions = bcs_read_length(&reader, UINT32_MAX);
        read_payload(&header, &reader, header.index > store_after);
        /* The highest indexes name pages that belong to no pre-block (UPGRADE_INDEX). */
        if (reader.failed || header.index == 0 || header.index > INT64_MAX) return false;
        preblock_encode(&writer, &header);
        if (header.index > store_after) chain_put(header.index, encoded);
        crypto_hash_one(&header.previous, encoded, sizeof encoded);
        bundle->last = header.index++;
    } while (reader.left > 0);
    bundle->digest = header.previous;
    return true;
}

bool bundle_parse(struct bundle *ret_bundle, struct bytes body, uint64_t epoch)
{
    ret_bundle->body = body;
    return read_bundle(ret_bundle, epoch, UINT64_MAX);
}

static bool is_in_chain(const struct bundle *bundle)
{
    struct preblock header;
    struct digest digest;

    if (chain_read(&header, &digest, bundle->last)) return digest_equal(&digest, &bundle->digest);
    return chain_read(&header, &digest, bundle->last + 1) &&
           digest_equal(&header.previous, &bundle->digest);
}

void bundle_take(struct bundle *bundle, const struct committee *committee, uint64_t applied)
{
    struct reader reader = reader_make(bundle->body.data, bundle->quorum_bytes);
    struct config_settings settings;

    if (bundle->last <= applied) return;
    if (!is_in_chain(bundle)) {
        if (!quorum_signs(&reader, committee, SCOPE_PREBLOCK, &bundle->digest)) return;
        if (bundle->last <= chain_accepted.index || chain_is_closed(committee->epoch)) {
            read_bundle(bundle, committee->epoch, UINT64_MAX);
            chain_record_fork(bundle->last, encoded);
            return;
        }
    }
    read_bundle(bundle, committee->epoch, applied);
    settings_read(&settings);
    if (settings.mode == CONFIG_MODE_REVEAL && bundle->first <= applied + REVEAL_HEADERS_MAX)
        chain_reveal(bundle->first, settings.from);
}
