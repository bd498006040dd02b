#include "consensus/node/preblocks/retention.h"

#include <inttypes.h>

#include "common/log.h"

/* A peer that was away catches up from the DAG certificates of whole rounds, or else from a checkpoint. A store keeps so
 * many rounds whole for each of its pre-blocks, which ordinary traffic stays below; and so many more if it has no limit. */
#define ROUNDS_PER_PREBLOCK  16u
#define ROUNDS_WITHOUT_LIMIT 100000u

/* A node that is far behind may exceed its limits by one part in so many, and then skips. */
#define SKIP_SHARE 4u

/* What counts against --retain-bytes. */
struct usage {
    uint64_t total;
    uint64_t of[NAMESPACES_MAX];
};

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

static struct usage find_usage(const struct node_history *history)
{
    const struct catalog_bytes bytes = retention_bytes(history);
    struct usage usage = {.total = bytes.log + bytes.meta};
    struct storage_stats stats;

    memcpy(usage.of, bytes.of, sizeof usage.of);
    for (const struct epoch *epoch = history->stores.epochs->oldest; epoch != NULL;
         epoch = epoch->next) {
        storage_get_stats(epoch->storage, &stats);
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
            usage.of[ns] += stats.chains[ns].meta_bytes;
            usage.total += stats.chains[ns].meta_bytes;
        }
    }
    return usage;
}

uint64_t retention_used_bytes(const struct node_history *history)
{
    return find_usage(history).total;
}

/* The lower of --retain-bytes and what the disk allows; 0: neither is known. */
static uint64_t limit_bytes(const struct node_history *history)
{
    const uint64_t flag = history->runtime->options.retain_bytes, disk = history->space.limit_bytes;

    return flag == 0 || disk == 0 ? flag + disk : u64_min(flag, disk);
}

/* A namespace within its equal share loses a pre-block for another one's bytes only if the disk stays short. Its old pre-blocks
 * may keep the others' segments from being deleted. */
static bool has_too_many_bytes(const struct node_history *history,
                               const struct usage *usage,
                               namespace_t ns)
{
    const uint64_t limit = limit_bytes(history);
    const uint32_t count = epochs_last_namespace(history->stores.epochs) + 1u;

    if (history->space.is_short) return true;
    return limit > 0 && usage->total > limit && (count == 1 || usage->of[ns] > limit / count);
}

/* As many pre-blocks as have come since the last turn, and a twentieth of those from `mark` on. The next turn looks again. */
static uint64_t step_above_limit(const struct node_history *history, uint64_t mark)
{
    const namespace_t ns = tagged_namespace(mark);
    const uint64_t before = history->turn_certified[ns];
    const struct epoch *newest = history->stores.epochs->newest;
    struct ranges held = stores_held(&history->stores, ns);

    ranges_remove(&held, (struct range){0, mark});
    const uint64_t twentieth = (ranges_size(&held) + 19) / 20;
    /* A late member skips the pre-blocks before its newest epoch. They have not come. */
    const uint64_t since = u64_max(before, newest->preblocks[ns].oldest - 1);
    return twentieth + (before > 0 ? u64_minus(newest->preblocks[ns].certified, since) : 0);
}

/* The oldest pre-block that --retain keeps. */
static uint64_t mark_by_count(const struct node_history *history, namespace_t ns)
{
    const uint64_t count = history->runtime->options.retain_preblocks;
    const uint64_t certified = history->stores.epochs->newest->preblocks[ns].certified;

    return u64_max(tagged(ns, 1), count > 0 ? u64_minus(certified + 1, count) : 0);
}

/* The oldest pre-block to keep; the namespace's first: all. */
static uint64_t find_mark(const struct node_history *history,
                          const struct usage *usage,
                          namespace_t ns)
{
    const struct node_options *options = &history->runtime->options;
    const uint64_t certified = history->stores.epochs->newest->preblocks[ns].certified;
    uint64_t mark = mark_by_count(history, ns);

    if (has_too_many_bytes(history, usage, ns)) {
        mark = u64_max(mark, exports_oldest(history->exports, ns));
        mark = u64_max(mark, u64_min(mark + step_above_limit(history, mark), certified));
    } else if (options->retain_bytes > 0 || history->has_met_disk_limit) {
        /* A store may still have what was pruned, and compaction must not copy that. */
        mark = u64_max(mark, past_view(history->stores.past)->floors.of[ns]);
    }
    return mark;
}

/* The first pre-block from `index` on that the store has, and that no run file has. */
static uint64_t first_uncopied(const struct epoch *epoch,
                               const struct past_view *past,
                               uint64_t index)
{
    const namespace_t ns = tagged_namespace(index);
    struct ranges copied = past->held[ns];

    ranges_subtract(&copied, &past->damaged[ns]);
    for (uint64_t before = 0; before != index;) {
        before = index;
        index = stored_holes_skip(storage_holes(epoch->storage), ranges_skip(&copied, index));
    }
    return index;
}

/* How many of its newest rounds a store keeps whole. */
static uint64_t whole_rounds(const struct node_history *history,
                             const struct epoch *epoch,
                             const struct storage_stats *stats)
{
    const struct node_options *options = &epoch->runtime->options;
    const struct committee *committee = &epoch->file.committee;
    const uint64_t round_bytes = committee->count * storage_certificate_bytes(committee);
    uint64_t count = 0, bytes = 0;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        count += stats->chains[ns].count;
        bytes += stats->chains[ns].bytes + stats->chains[ns].meta_bytes;
    }
    const uint64_t by_bytes = u64_max(bytes, limit_bytes(history)) / 4 / round_bytes;
    const uint64_t by_count =
        ROUNDS_PER_PREBLOCK * u64_max(count, u64_min(options->retain_preblocks, UINT32_MAX));
    if (options->retain_bytes == 0)
        return u64_min(by_bytes,
                       by_count + (options->retain_preblocks == 0 ? ROUNDS_WITHOUT_LIMIT : 0));
    return options->retain_preblocks == 0 ? by_bytes : u64_min(by_bytes, by_count);
}

/* The core raises `owed` only at a checkpoint, and an ended epoch makes none. Once its last pre-blocks are durable, it executes
 * no further batch, so only carry-over still needs unexecuted ones. */
static bool owes_nothing(const struct epoch *epoch, const struct storage_stats *stats)
{
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++) {
        const uint64_t last = epoch->preblocks[ns].last;

        if (last == 0 || stats->chains[ns].newest < last) return false;
    }
    return carry_is_over(epoch);
}

static void prune_store(const struct node_history *history,
                        struct epoch *epoch,
                        const struct chain_marks *marks)
{
    const struct past_view *past = past_view(history->stores.past);
    struct storage_stats stats;

    storage_get_stats(epoch->storage, &stats);
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++) {
        const struct epoch_preblocks *chain = &epoch->preblocks[ns];
        const uint64_t first = u64_max(marks->of[ns], chain->first);
        const uint64_t uncopied = first_uncopied(epoch, past, first);
        const uint64_t own = u64_min(uncopied, chain->certified + 1);

        if (own > stats.chains[ns].oldest && !stored_chain_is_empty(&stats.chains[ns]))
            (void)storage_submit_retain(epoch->client, own);
        epoch_forget_below(epoch, u64_min(first, chain->oldest));
        /* A store never forgets its last rounds: they must not hold the mark up. */
        if (epoch_is_whole(epoch) || uncopied > first)
            epoch_forget_below(epoch, u64_min(uncopied, chain->made + 1));
    }
    (void)storage_submit_sweep(epoch->client, 1 + whole_rounds(history, epoch, &stats),
                               owes_nothing(epoch, &stats));
}

bool retention_has_limit(const struct node_options *options)
{
    return options->retain_preblocks > 0 || options->retain_bytes > 0;
}

bool retention_may_prune(const struct node_options *options)
{
    if (retention_has_limit(options)) return true;
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        if (options->rollup_nodes[ns].port != 0 && !options->allows_absent_rollup) return true;
    return options->has_no_rollup;
}

static void note_disk_limit(struct node_history *history, const struct usage *usage)
{
    const uint64_t limit = history->space.limit_bytes;

    if (history->has_met_disk_limit || limit == 0 || usage->total <= limit) return;
    history->has_met_disk_limit = true;
    log_info("retention: the disk has room for %" PRIu64
             " MiB of history; from now on the oldest pre-blocks that no rollup needs are pruned",
             limit >> 20);
}

void retention_turn(struct node_history *history, const struct holds *holds)
{
    if (history->stores.epochs->newest == NULL || migrator_holds_history(history->migrator)) return;
    const struct usage usage = find_usage(history);
    struct chain_marks marks;

    note_disk_limit(history, &usage);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const uint64_t certified = history->stores.epochs->newest->preblocks[ns].certified;

        marks.of[ns] =
            u64_min(find_mark(history, &usage, ns) - 1, hold_last_prunable(holds, ns)) + 1;
        history->turn_certified[ns] = certified;
    }
    past_turn(history->stores.past, &marks);
    for (struct epoch *epoch = history->stores.epochs->oldest; epoch != NULL; epoch = epoch->next)
        prune_store(history, epoch, &marks);
    if (retention_has_limit(&history->runtime->options) || history->has_met_disk_limit)
        compaction_turn(&history->compaction, &marks);
    history_post_tip(history);
}

/* ---- catching up ----------------------------------------------------------------------------- */

/* The pre-blocks here that no rollup needs. */
static struct ranges unneeded(const struct node_history *history,
                              struct ranges held,
                              namespace_t ns)
{
    const uint64_t last = hold_last_prunable(history->holds, ns);

    if (last < UINT64_MAX) ranges_remove(&held, (struct range){last + 1, UINT64_MAX});
    return held;
}

static bool is_far_above(uint64_t amount, uint64_t limit)
{
    return limit > 0 && u64_minus(amount, limit) > limit / SKIP_SHARE;
}

/* The bytes that rollups need are estimated from the mean size of a pre-block. */
static bool is_far_above_limits(const struct node_history *history)
{
    const struct node_options *options = &history->runtime->options;
    const struct usage usage = find_usage(history);
    uint64_t bytes = usage.total;

    for (namespace_t ns = 0; ns <= epochs_last_namespace(history->stores.epochs); ns++) {
        const struct ranges held = stores_held(&history->stores, ns);
        const struct ranges spare = unneeded(history, held, ns);
        const uint64_t count = ranges_size(&held), spare_count = ranges_size(&spare);

        if (is_far_above(spare_count, options->retain_preblocks)) return true;
        if (count > 0) bytes = u64_minus(bytes, usage.of[ns] / count * (count - spare_count));
    }
    return is_far_above(bytes, options->retain_bytes);
}

bool retention_may_skip(const struct node_history *history, const struct epoch *epoch)
{
    struct storage_stats stats;
    struct core_status status;

    if (migrator_holds_history(history->migrator)) return false;
    if (history->space.is_short) return true;
    if (!retention_has_limit(&history->runtime->options)) return false;
    core_get_status(epoch->core, &status);
    if (status.checkpoint == 0 && epoch == history->stores.epochs->oldest) return true;
    storage_get_stats(epoch->storage, &stats);
    return u64_minus(status.anchor_round, status.checkpoint) >
               whole_rounds(history, epoch, &stats) ||
           is_far_above_limits(history);
}

uint64_t retention_first_to_fetch(const struct node_history *history, namespace_t ns)
{
    if (migrator_holds_history(history->migrator)) return 0;
    if (history->space.is_short) return UINT64_MAX;
    const struct usage usage = find_usage(history);
    const uint64_t first =
        has_too_many_bytes(history, &usage, ns) ? UINT64_MAX : mark_by_count(history, ns);

    return u64_min(first - 1, hold_last_prunable(history->holds, ns)) + 1;
}

/* ---- a full disk ----------------------------------------------------------------------------- */

/* Whether consensus could do without this pre-block, which is the oldest of its namespace here. */
static bool is_old_enough(const struct node_history *history, uint64_t index)
{
    const namespace_t ns = tagged_namespace(index);
    struct storage_stats stats;

    if (index >= history->stores.epochs->newest->preblocks[ns].certified) return false;
    for (const struct epoch *epoch = history->stores.epochs->oldest; epoch != NULL;
         epoch = epoch->next) {
        if (!range_has(epoch_span(epoch, ns), index)) continue;
        storage_get_stats(epoch->storage, &stats);
        return stats.chains[ns].oldest_round < stats.prunable_round;
    }
    return true;
}

enum retention_obstacle retention_obstacle(const struct node_history *history)
{
    enum retention_obstacle obstacle = RETENTION_CONSENSUS;

    if (history->stores.epochs->newest == NULL) return obstacle;
    for (namespace_t ns = 0; ns <= epochs_last_namespace(history->stores.epochs); ns++) {
        const struct ranges held = stores_held(&history->stores, ns);

        if (held.count == 0 || !is_old_enough(history, held.items[0].begin)) continue;
        if (held.items[0].begin <= hold_last_prunable(history->holds, ns)) return RETENTION_LIMIT;
        if (obstacle != RETENTION_UNNAMED)
            obstacle = history->holds->of[ns] != NULL ? RETENTION_ROLLUP : RETENTION_UNNAMED;
    }
    return obstacle;
}
