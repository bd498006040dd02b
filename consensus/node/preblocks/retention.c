#include "consensus/node/preblocks/retention.h"

static uint64_t log_bytes(const struct node_history *history)
{
    uint64_t bytes = past_view(history->stores.past)->bytes.log;
    struct storage_stats stats;

    for (const struct epoch *epoch = history->stores.epochs->oldest; epoch != NULL;
         epoch = epoch->next) {
        storage_get_stats(epoch->storage, &stats);
        bytes += stats.log.bytes;
    }
    return bytes;
}

/* The oldest pre-block to keep; 1: all. */
static uint64_t find_mark(const struct node_history *history, const struct hold *hold)
{
    const struct node_options *options = &history->runtime->options;
    const uint64_t certified = history->stores.epochs->newest->preblocks.certified;
    uint64_t mark = 1;

    if (options->retain_preblocks == 0 && options->retain_bytes == 0) return 1;
    if (options->retain_preblocks > 0)
        mark = u64_max(mark, u64_minus(certified + 1, options->retain_preblocks));
    /* A twentieth of what is kept; the next second looks again. */
    if (options->retain_bytes > 0 && log_bytes(history) > options->retain_bytes) {
        mark = u64_max(mark, exports_oldest(history->exports));
        mark += u64_minus(certified, mark) / 20;
    }
    return u64_min(mark - 1, hold_last_free(hold)) + 1;
}

void retention_turn(struct node_history *history, const struct hold *hold)
{
    if (history->stores.epochs->newest == NULL || migrator_holds_history(history->migrator)) return;
    const uint64_t mark = find_mark(history, hold);

    past_turn(history->stores.past, mark);
    for (struct epoch *epoch = history->stores.epochs->oldest; epoch != NULL; epoch = epoch->next) {
        const uint64_t own = u64_min(mark, epoch->preblocks.certified);

        if (own > epoch->preblocks.oldest) (void)storage_submit_retain(epoch->client, own);
        /* A store never forgets its last rounds: they must not hold the mark up. */
        if (epoch_is_whole(epoch))
            epoch->preblocks.oldest =
                u64_max(epoch->preblocks.oldest, u64_min(mark, epoch->preblocks.made + 1));
    }
    history_post_tip(history);
}
