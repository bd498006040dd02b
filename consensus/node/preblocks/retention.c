#include "consensus/node/preblocks/retention.h"

struct catalog_bytes retention_bytes(const struct node_history *history)
{
    struct catalog_bytes bytes = past_view(history->stores.past)->bytes;
    struct storage_stats stats;

    for (const struct epoch *epoch = history->stores.epochs->oldest; epoch != NULL;
         epoch = epoch->next) {
        storage_get_stats(epoch->storage, &stats);
        bytes.log += stats.log.bytes;
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
            bytes.of[ns] += stats.chains[ns].bytes;
    }
    return bytes;
}

/* A namespace within its equal share never loses a pre-block for another one's bytes. */
static bool has_too_many_bytes(const struct node_history *history,
                               const struct catalog_bytes *bytes,
                               namespace_t ns)
{
    const uint64_t limit = history->runtime->options.retain_bytes;
    const uint32_t count = epochs_last_namespace(history->stores.epochs) + 1u;

    return limit > 0 && bytes->log > limit && (count == 1 || bytes->of[ns] > limit / count);
}

/* The oldest pre-block to keep; the namespace's first: all. */
static uint64_t find_mark(const struct node_history *history,
                          const struct catalog_bytes *bytes,
                          namespace_t ns)
{
    const struct node_options *options = &history->runtime->options;
    const uint64_t certified = history->stores.epochs->newest->preblocks[ns].certified;
    uint64_t mark = tagged(ns, 1);

    if (options->retain_preblocks > 0)
        mark = u64_max(mark, u64_minus(certified + 1, options->retain_preblocks));
    /* A twentieth of what is kept; the next second looks again. */
    if (has_too_many_bytes(history, bytes, ns)) {
        mark = u64_max(mark, exports_oldest(history->exports, ns));
        mark += u64_minus(certified, mark) / 20;
    } else if (options->retain_bytes > 0 && epochs_last_namespace(history->stores.epochs) > 0) {
        /* A shared store may still have what was pruned, and compaction must not copy that. */
        mark = u64_max(mark, past_view(history->stores.past)->floors.of[ns]);
    }
    return mark;
}

static void prune_store(struct epoch *epoch,
                        const struct past_view *past,
                        const struct chain_marks *marks)
{
    const bool is_shared = epoch->file.last_namespace > 0;
    struct storage_stats stats;

    storage_get_stats(epoch->storage, &stats);
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++) {
        struct epoch_preblocks *chain = &epoch->preblocks[ns];
        const uint64_t first = u64_max(marks->of[ns], chain->oldest);
        const uint64_t uncopied = is_shared ? ranges_skip(&past->held[ns], first) : first;
        const uint64_t own = u64_min(uncopied, chain->certified + is_shared);

        if (own > stats.chains[ns].oldest && !stored_chain_is_empty(&stats.chains[ns]))
            (void)storage_submit_retain(epoch->client, own);
        /* A store never forgets its last rounds: they must not hold the mark up. */
        if (epoch_is_whole(epoch) || uncopied > first)
            chain->oldest = u64_max(chain->oldest, u64_min(uncopied, chain->made + 1));
    }
}

void retention_turn(struct node_history *history, const struct holds *holds)
{
    if (history->stores.epochs->newest == NULL || migrator_holds_history(history->migrator)) return;
    const struct catalog_bytes bytes = retention_bytes(history);
    struct chain_marks marks;
    bool prunes = false;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        marks.of[ns] = u64_min(find_mark(history, &bytes, ns) - 1, hold_last_free(holds, ns)) + 1;
        prunes |= marks.of[ns] > tagged(ns, 1);
    }
    past_turn(history->stores.past, &marks);
    for (struct epoch *epoch = history->stores.epochs->oldest; epoch != NULL; epoch = epoch->next)
        prune_store(epoch, past_view(history->stores.past), &marks);
    if (prunes) compaction_turn(&history->compaction, &marks);
    history_post_tip(history);
}
