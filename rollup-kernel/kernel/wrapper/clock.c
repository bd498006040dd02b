#include "rollup-kernel/kernel/wrapper/clock.h"

#include "rollup-kernel/kernel/wrapper/progress.h"

/* L1's block time is measured over at least so many levels. */
#define SAMPLE_LEVELS 600u

/* Ids are signed, and a committee can stop the time. Beyond this id the level number rises all the same. */
#define FIRST_ID_MAX (1u << 30)

void clock_start(uint32_t first_id)
{
    progress.time = progress.anchor_time = progress.l1_time;
    if ((progress.options.flags & WRAPPED_REPLAYS) != 0) progress.time = 0;
    progress.anchor_level = progress.l1_level;
    progress.level = (uint32_t)u64_minus(progress.l1_level, first_id == 0);
    progress.next_id = first_id;
    progress_set(WRAPPED_LEVEL_ENDED, true);
}

/* Blocks can be late but not early, so the mean is rounded down. */
static void measure_blocks(const struct queue_entry *item)
{
    const uint64_t levels = u64_minus(item->l1_level, progress.sample_level);
    const uint64_t seconds = u64_minus(item->time, progress.sample_time);

    if (progress.sample_time > 0) {
        if (levels < SAMPLE_LEVELS) return;
        progress.block_seconds = (uint32_t)u64_max(seconds / levels, 1);
    }
    progress.sample_level = item->l1_level;
    progress.sample_time = item->time;
}

static uint64_t find_level(void)
{
    uint64_t seconds = progress.options.level_seconds;

    if (seconds == 0) return (uint64_t)progress.level + 1;
    if (progress.block_seconds > 0) seconds = u64_min(seconds, progress.block_seconds);
    return progress.anchor_level + u64_minus(progress.time, progress.anchor_time) / seconds;
}

/* Start, Info and End count as read, because an access out of bounds loses the record of those reads. */
uint32_t clock_find_unused_id(void)
{
    if (progress_has(WRAPPED_LEVEL_ENDED)) return progress.next_id;
    return (uint32_t)u64_max(progress.next_id, progress.first_id + PLACE_FIRST) + 1;
}

/* An item tells the true level at its time, so the guest's level does not drift far from L1's. Only in a replay is a time before the
 * anchor. It then counts no levels, or the guest's would stand still until L1 had caught up. */
void clock_begin_level(const struct queue_entry *entry)
{
    const uint32_t id = clock_find_unused_id();
    const uint32_t before = progress.level;

    progress.time = u64_max(progress.time, entry->time);
    if (entry->item > 0 && entry->time > 0) {
        progress.anchor_level = entry->l1_level;
        progress.anchor_time = u64_max(progress.anchor_time, entry->time);
        measure_blocks(entry);
    }
    progress.level =
        (uint32_t)u64_min(u64_max(find_level(), before + (id > FIRST_ID_MAX)), INT32_MAX);
    progress.first_id = progress.next_id = progress.level == before ? id : 0;
}

/* The time and the anchor stay. The same entry sets them to the same values again. */
void clock_go_back(uint32_t level, uint32_t unused_id)
{
    progress.level = level;
    progress.next_id = unused_id;
    progress_set(WRAPPED_LEVEL_ENDED, true);
}

bool clock_is_ahead_of_l1(void)
{
    return progress.level > progress.l1_level || progress.time > progress.l1_time;
}
