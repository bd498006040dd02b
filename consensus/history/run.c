#include "consensus/history/run.h"

#include <stdlib.h>

#include "proto/proto.h"

bool run_split(struct run *run, struct bytes bytes, struct range asked)
{
    struct reader reader = reader_make(bytes.data, bytes.len);
    uint32_t count = 0;

    while (!reader.failed && reader.left > 0 && count < u64_min(range_size(asked), RUN_ITEMS_MAX))
        run->items[count++] = reader_view(&reader, reader_u32(&reader));
    run->range = (struct range){asked.end - count, asked.end};
    return count > 0 && reader_done(&reader);
}

static bool has_handover(struct bytes item)
{
    struct reader cursor = reader_make(item.data, item.len);
    struct bytes handover;

    return subdag_next_handover(&handover, &cursor);
}

/* Of a verified item. Verification skips unknown fields, with which a peer could fill the disk. */
static bool is_padded(struct bytes item, const struct preblock *header)
{
    struct certificate *certificate = malloc(sizeof *certificate);
    struct reader cursor = reader_make(item.data, item.len);
    struct subdag subdag;

    CHECK(certificate != NULL);
    CHECK(subdag_open(&subdag, item) == OK);
    size_t bytes_max = subdag_bytes_max(subdag.payloads_count, header->batches, header->bytes);
    struct bytes encoded = subdag.leader;
    for (bool more = encoded.len > 0; more; more = subdag_next_certificate(&encoded, &cursor)) {
        CHECK(subdag_read_certificate(certificate, encoded) == OK);
        bytes_max += subdag_certificate_bytes(certificate);
    }
    free(certificate);
    return item.len > bytes_max;
}

static enum status check_items(struct run *run,
                               struct verify *verify,
                               const struct digest *anchor,
                               struct error_line *error)
{
    struct verify_item item = {0};

    for (uint64_t index = run->range.begin; index < run->range.end; index++) {
        const struct bytes bytes = run->items[run->range.end - 1 - index];
        char text[VERIFY_TEXT_BYTES] = "it has extra fields";
        enum status status =
            has_handover(bytes) ? ERR_MALFORMED : verify_next(verify, &item, text, bytes, false);

        if (status == OK && is_padded(bytes, &item.preblock)) status = ERR_MALFORMED;
        if (status != OK)
            return error_line_set(error, status, "pre-block %s: %s", index_text(index).text, text);
        if (index == run->range.begin) run->previous = item.preblock.previous;
        /* No later certificate covers a handover, so no follower could pass it. */
        if (item.handover != NULL && !item.certified)
            return error_line_set(error, ERR_QUORUM,
                                  "pre-block %s: a handover without its certificate",
                                  index_text(index).text);
    }
    /* The verifier has checked each link below it. */
    if (digest_equal(&item.digest, anchor)) return OK;
    return error_line_set(error, ERR_CHAIN, "pre-block %s is not the one of this chain",
                          index_text(run->range.end - 1).text);
}

enum status run_check(struct run *ret,
                      struct bytes bytes,
                      struct range asked,
                      const struct digest *anchor,
                      struct lineage *lineage,
                      struct error_line *error)
{
    if (!run_split(ret, bytes, asked))
        return error_line_set(error, ERR_MALFORMED, "the list of pre-blocks is malformed");
    struct verify *verify = verify_open(lineage_first(lineage));

    const namespace_t own = lineage_namespace(lineage);
    lineage_set_namespace(lineage, tagged_namespace(asked.begin));
    verify_use_lineage(verify, lineage);
    verify_items_apart(verify);
    const enum status status = check_items(ret, verify, anchor, error);
    verify_close(verify);
    lineage_set_namespace(lineage, own);
    return status;
}

struct preblock run_item_header(const struct rope *subdag)
{
    struct writer whole = writer_make(malloc(subdag->len), subdag->len);
    struct preblock header;
    struct subdag opened;

    CHECK(whole.data != NULL);
    rope_write(&whole, subdag);
    CHECK(subdag_open(&opened, writer_view(&whole)) == OK);
    struct reader reader = reader_make(opened.preblock_header.data, opened.preblock_header.len);
    preblock_decode(&header, &reader);
    CHECK(reader_done(&reader));
    free(whole.data);
    return header;
}
