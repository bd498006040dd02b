/* How much history a node keeps, and when it closes the store of an epoch that no longer runs. */
#include <stdlib.h>

#include "consensus/node/internal.h"

static uint64_t log_bytes(const struct node *node)
{
    uint64_t bytes = past_view(node->past)->bytes.log;
    struct storage_stats stats;

    for (const struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next) {
        storage_get_stats(epoch->storage, &stats);
        bytes += stats.log.bytes;
    }
    return bytes;
}

/* The oldest pre-block to keep; 1: all. */
static uint64_t find_mark(const struct node *node)
{
    const struct node_options *options = &node->options;
    const uint64_t certified = node->newest->certified;
    uint64_t mark = 1;

    if (options->retain_preblocks == 0 && options->retain_bytes == 0) return 1;
    if (options->retain_preblocks > 0)
        mark = u64_max(mark, u64_minus(certified + 1, options->retain_preblocks));
    /* A twentieth of what is kept; the next second looks again. */
    if (options->retain_bytes > 0 && log_bytes(node) > options->retain_bytes) {
        mark = u64_max(mark, exports_oldest(node->exports));
        mark += u64_minus(certified, mark) / 20;
    }
    return u64_min(mark - 1, hold_last_free(node->hold)) + 1;
}

void retention_turn(struct node *node)
{
    if (node->newest == NULL || migrator_holds_history(node)) return;
    const uint64_t mark = find_mark(node);

    past_turn(node->past, mark);
    for (struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next) {
        const uint64_t own = u64_min(mark, epoch->certified);

        if (own > epoch->oldest) (void)storage_submit_retain(epoch->client, own);
        /* A store never forgets its last rounds: they must not hold the mark up. */
        if (epoch_is_whole(epoch))
            epoch->oldest = u64_max(epoch->oldest, u64_min(mark, epoch->made + 1));
    }
    history_post_tip(node);
}

uint64_t retention_first_wanted(const struct node *node)
{
    return u64_min(past_view(node->past)->floor, hold_first_reported(node->hold));
}

/* The newest one stays, because it tells where this member's history ends. */
static bool is_unused(const struct epoch *epoch)
{
    return epoch->core == NULL && epoch->next != NULL && epoch->reads == 0 &&
           !epoch->carry.is_reading && epoch != epoch->node->taker &&
           epoch != epoch->node->promiser;
}

void retention_close_stopped(struct node *node)
{
    for (struct epoch **link = &node->oldest, *epoch; (epoch = *link) != NULL;) {
        if (!is_unused(epoch)) {
            link = &epoch->next;
            continue;
        }
        /* From here on no snapshot names the epoch, and no thread still uses one that did. */
        node_publish(node);
        pthread_mutex_lock(&node->stores_lock);
        *link = epoch->next;
        pthread_mutex_unlock(&node->stores_lock);
        epoch_close(epoch);
        past_add_store(node->past, epoch->directory, epoch->number, epoch_held(epoch));
        free(epoch);
    }
}
