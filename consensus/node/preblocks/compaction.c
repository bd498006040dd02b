#include "consensus/node/preblocks/compaction.h"

#include "consensus/node/preblocks/gaps.h"

/* ---- copying --------------------------------------------------------------------------------- */

static void write_run(struct compaction *compaction)
{
    const uint64_t end = compaction->left.of[compaction->namespace].begin;
    const struct range range = {end - compaction->count, end};
    struct buffer *run = buffer_new(compaction->bytes);
    struct writer writer = writer_make(run->data, compaction->bytes);

    while (compaction->count > 0) {
        struct rope *item = compaction->items[--compaction->count];

        writer_u32(&writer, (uint32_t)item->len);
        rope_write(&writer, item);
        rope_unref(item);
    }
    run->len = writer.len;
    compaction->bytes = 0;
    past_keep_run(compaction->stores->past, run, range);
}

static bool read_next(struct compaction *compaction)
{
    const struct range left = compaction->left.of[compaction->namespace];

    return range_size(left) > 0 && compaction->count < RUN_ITEMS_MAX &&
           compaction->bytes < RUN_BYTES &&
           !stores_awaits_certificate(compaction->stores, left.begin) &&
           stores_read(compaction->stores, left.begin, true, compaction);
}

static void advance(struct compaction *compaction)
{
    for (; compaction->namespace < NAMESPACES_MAX; compaction->namespace ++) {
        if (read_next(compaction)) return;
        if (compaction->count == 0) continue;
        write_run(compaction);
        return;
    }
    compaction->is_active = false;
}

bool compaction_take_read(struct compaction *compaction, const struct storage_request *request)
{
    if (request->context != compaction) return false;
    struct range *left = &compaction->left.of[compaction->namespace];

    if (request->status == OK && run_item_header(request->subdag).round < compaction->round_end) {
        compaction->items[compaction->count++] = rope_ref(request->subdag);
        compaction->bytes += sizeof(uint32_t) + request->subdag->len;
        left->begin++;
    } else {
        left->end = left->begin;
    }
    advance(compaction);
    return true;
}

void compaction_kept(struct compaction *compaction)
{
    advance(compaction);
}

void compaction_close(struct compaction *compaction)
{
    while (compaction->count > 0)
        rope_unref(compaction->items[--compaction->count]);
}

/* ---- choosing -------------------------------------------------------------------------------- */

/* The end of the oldest quarter of the store's rounds, if a third of its log is pruned but not deleted. Else 0. */
static round_t round_to_free(const struct epoch *epoch)
{
    struct storage_stats stats;
    uint64_t retained = 0;

    storage_get_stats(epoch->storage, &stats);
    round_t oldest = stats.prunable_round;
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++) {
        if (stored_chain_is_empty(&stats.chains[ns])) continue;
        retained += stats.chains[ns].bytes;
        oldest = u64_min(oldest, stats.chains[ns].oldest_round);
    }
    if (oldest == stats.prunable_round ||
        stats.log.bytes <= retained + retained / 2 + BATCH_LOG_SEGMENT_BYTES)
        return 0;
    return oldest + (stats.prunable_round - oldest) / 4 + 1;
}

/* Retired keys could have made the pre-blocks of an ended epoch that do not reach its handovers. */
static bool choose_open_store(struct compaction *compaction, const struct chain_marks *marks)
{
    for (const struct epoch *epoch = compaction->stores->epochs->oldest; epoch != NULL;
         epoch = epoch->next) {
        if (epoch->file.last_namespace == 0 || (epoch->end != NULL && !epoch_is_whole(epoch)))
            continue;
        compaction->round_end = round_to_free(epoch);
        if (compaction->round_end == 0) continue;
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
            compaction->left.of[ns] =
                (struct range){u64_max(marks->of[ns], epoch->preblocks[ns].oldest),
                               epoch->preblocks[ns].certified + 1};
        /* Recertification reads only the store. */
        if (epoch->gaps != NULL)
            compaction->left.of[0].end =
                u64_min(compaction->left.of[0].end, gaps_dense(epoch->gaps) + 1);
        return true;
    }
    return false;
}

void compaction_turn(struct compaction *compaction, const struct chain_marks *marks)
{
    if (compaction->is_active) return;
    /* The two kinds of store take turns, so that an unreadable pre-block in one does not block the other. */
    if (compaction->round_end != UINT64_MAX || !choose_open_store(compaction, marks)) {
        compaction->left = past_view(compaction->stores->past)->movable;
        compaction->round_end = UINT64_MAX;
    }
    compaction->is_active = true;
    compaction->namespace = 0;
    advance(compaction);
}
