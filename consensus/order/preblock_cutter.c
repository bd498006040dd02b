#include "consensus/order/preblock_cutter.h"

struct preblock_chain preblock_chain_start(const struct committee *committee)
{
    struct preblock_chain chain = {.epoch = committee->epoch, .digest = committee->digest};
    return chain;
}

struct preblock_chain preblock_chain_after(const struct preblock *preblock)
{
    struct preblock_chain chain = {
        .epoch = preblock->epoch,
        .index = preblock->index,
        .timestamp = preblock->timestamp,
        .delayed = preblock->delayed,
        .namespace = preblock->namespace,
    };
    preblock_digest(&chain.digest, preblock);
    return chain;
}

void preblock_cutter_begin(struct preblock_cutter *cutter,
                           const struct ordering_record *record,
                           const struct batch_size *sizes)
{
    CHECK(sizes != NULL || record->batches_count == 0);
    cutter->record = record;
    cutter->sizes = sizes;
    cutter->cursor = ordering_record_begin(record);
    cutter->taken = 0;
    cutter->next_batch = 0;
    cutter->vertices_left = record->vertices_count;
}

struct total {
    uint32_t batches;
    uint64_t bytes;
};

/* Of `count` batches from `first` on, those of one namespace. */
static struct total total_of(const struct batch_size *sizes,
                             uint32_t first,
                             uint32_t count,
                             namespace_t ns)
{
    struct total total = {0};

    for (uint32_t i = first; i < first + count; i++) {
        if (sizes[i].namespace != ns) continue;
        total.batches++;
        total.bytes += sizes[i].bytes;
    }
    return total;
}

/* True when the new batches of `vertex` do not fit behind what the pre-block has. */
static bool preblock_cutter_is_full(const struct preblock_cutter *cutter,
                                    const struct preblock *header,
                                    const struct ordering_vertex *vertex)
{
    if (header->batches == 0) return false;
    const struct total more =
        total_of(cutter->sizes, cutter->next_batch, vertex->batches, header->namespace);

    return header->batches + more.batches > PREBLOCK_BATCHES_MAX ||
           header->bytes + more.bytes > PREBLOCK_BYTES_MAX;
}

/* False when the vertex has more batches than fit. */
static bool preblock_cutter_take(struct preblock_cutter *cutter, struct preblock *header)
{
    struct batch_info batch;

    for (uint32_t i = 0; ordering_record_next_batch(&cutter->cursor, &batch); i++) {
        if (i < cutter->taken) continue;
        CHECK(cutter->next_batch < cutter->record->batches_count);
        const struct batch_size *size = &cutter->sizes[cutter->next_batch];
        const bool is_own = size->namespace == header->namespace;
        if (is_own && header->bytes + size->bytes > PREBLOCK_BYTES_MAX) return false;
        cutter->next_batch++;
        cutter->taken++;
        if (!is_own) continue;
        CHECK(header->batches < PREBLOCK_BATCHES_MAX);
        cutter->manifest[header->batches++] = batch.digest;
        header->bytes += size->bytes;
        header->transactions += size->transactions;
    }
    cutter->taken = 0;
    return true;
}

/* Takes vertices until one does not fit or none is left; returns how many. */
static uint32_t preblock_cutter_fill(struct preblock_cutter *cutter, struct preblock *header)
{
    uint32_t vertices = 0;

    while (cutter->vertices_left > 0) {
        struct ordering_cursor before = cutter->cursor;
        struct ordering_vertex vertex;
        bool read = ordering_record_next(&cutter->cursor, &vertex);
        CHECK(read);
        if (preblock_cutter_is_full(cutter, header, &vertex)) {
            cutter->cursor = before;
            break;
        }
        vertices++;
        if (!preblock_cutter_take(cutter, header)) {
            cutter->cursor = before;
            break;
        }
        cutter->vertices_left--;
    }
    return vertices;
}

bool preblock_cutter_next(struct preblock_cutter *cutter,
                          struct preblock_cut *ret_cut,
                          struct preblock_chain *chain)
{
    const struct ordering_record *record = cutter->record;
    const bool hands_over = record->closing.ended == record->round;

    if (cutter->vertices_left == 0) return false;
    if (record->closing.ended > 0 && !hands_over) return false;
    const uint32_t batches =
        total_of(cutter->sizes, 0, record->batches_count, chain->namespace).batches;
    const uint64_t delayed = ordering_record_reports(record, chain->namespace).delayed;
    if (batches == 0 && delayed <= chain->delayed && !hands_over) return false;
    CHECK(!hands_over || record->batches_count == 0);

    struct preblock_cut cut = {.cursor = cutter->cursor,
                               .taken = cutter->taken,
                               .sizes = cutter->sizes,
                               .first_batch = cutter->next_batch};
    struct preblock *header = &cut.header;
    header->namespace = chain->namespace;
    header->epoch = chain->epoch;
    header->index = chain->index + 1;
    header->previous = chain->digest;
    header->leader = record->leader.digest;
    header->round = record->round;
    header->timestamp = u64_max(chain->timestamp + 1, record->created_at);
    header->delayed = u64_max(chain->delayed, delayed); /* each epoch counts anew */
    cut.vertices = preblock_cutter_fill(cutter, header);
    cut.last = cutter->vertices_left == 0;
    CHECK(cut.vertices > 0);
    CHECK(header->batches > 0 || batches == 0);
    CHECK(!cut.last || cutter->next_batch == record->batches_count);

    preblock_manifest(&header->payload, cutter->manifest, header->batches);
    if (hands_over) header->payload = record->closing.change;
    *chain = preblock_chain_after(header);
    CHECK(chain->index == header->index);
    *ret_cut = cut;
    return true;
}

bool preblock_cut_pop(struct preblock_cut *rest, struct ordering_vertex *ret_vertex)
{
    if (rest->vertices == 0) return false;
    CHECK(ordering_record_next(&rest->cursor, ret_vertex));
    const uint32_t count = ret_vertex->batches - rest->taken;
    const struct total own =
        total_of(rest->sizes, rest->first_batch, count, rest->header.namespace);

    ret_vertex->batches = (uint32_t)u64_min(own.batches, rest->header.batches);
    rest->first_batch += count;
    rest->header.batches -= ret_vertex->batches;
    rest->taken = 0;
    rest->vertices--;
    return true;
}
