#include "consensus/node/preblocks/compaction.h"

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

/* With one namespace only batches that were never ordered can be in the way, so copying seldom pays. */
static uint64_t log_bytes_max(const struct epoch *epoch, uint64_t retained)
{
    const uint64_t waste = retained / 2 + epoch->runtime->segment_bytes;

    return retained + (epoch->file.last_namespace > 0 ? waste : 2 * waste);
}

/* The end of the oldest quarter of the store's rounds, if too much of its log is not retained. Else 0. */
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
    if (oldest == stats.prunable_round || stats.log.bytes <= log_bytes_max(epoch, retained))
        return 0;
    return oldest + (stats.prunable_round - oldest) / 4 + 1;
}

/* The retained pre-blocks of the namespace of `mark`, up to the store's next hole. */
static struct range copyable(const struct epoch *epoch, uint64_t mark)
{
    const struct epoch_preblocks *chain = &epoch->preblocks[tagged_namespace(mark)];
    const struct stored_holes *holes = storage_holes(epoch->storage);
    const uint64_t begin = stored_holes_skip(holes, u64_max(mark, chain->first));

    return (struct range){begin, u64_min(chain->certified + 1, stored_holes_next(holes, begin))};
}

/* Retired keys could have made the pre-blocks of an ended epoch that do not reach its handovers. */
static bool choose_open_store(struct compaction *compaction, const struct chain_marks *marks)
{
    const struct epoch_list *epochs = compaction->stores->epochs;

    for (const struct epoch *epoch = epochs->oldest; epoch != NULL; epoch = epoch->next) {
        if (epoch->number < epochs_newest_number(epochs) && !epoch_is_whole(epoch)) continue;
        compaction->round_end = round_to_free(epoch);
        if (compaction->round_end == 0) continue;
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
            compaction->left.of[ns] = copyable(epoch, marks->of[ns]);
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
