#include "rollup-kernel/kernel/pace.h"

#include "rollup-kernel/kernel/storage.h"

static struct l1_time now, before;
static bool is_loaded, has_begun;

void pace_open(void)
{
    is_loaded = has_begun = false;
}

const struct l1_time *pace_time(void)
{
    if (!is_loaded) {
        now = (struct l1_time){0};
        storage_read(L1_TIME_PATH, &now, sizeof now);
    }
    is_loaded = true;
    return &now;
}

void pace_begin_level(int32_t level, uint64_t seconds, bool is_stretching)
{
    before = *pace_time();
    now = (struct l1_time){seconds, (uint32_t)level, L1_TIME_LEVEL_SECONDS};
    has_begun = true;
    if (before.block_seconds == 0) before = now;
    if (!is_stretching) return;

    const uint64_t levels = u64_minus(now.level, before.level);
    const uint64_t measured = levels == 0 ? 0 : u64_minus(seconds, before.seconds) / levels;
    now.block_seconds = before.block_seconds;
    if (measured > 0 && measured < now.block_seconds) now.block_seconds = (uint32_t)measured;
}

uint64_t pace_postpone(uint64_t deadline, bool is_paused)
{
    if (!has_begun || deadline <= before.level) return deadline;
    uint64_t left = deadline - before.level;

    /* A level has the time of the block before it, so one short block has passed unseen. */
    if (now.block_seconds < before.block_seconds)
        left = (left + 1) * before.block_seconds / now.block_seconds;
    return left + (is_paused ? now.level : before.level);
}

void pace_save(void)
{
    if (has_begun) storage_write(L1_TIME_PATH, &now, sizeof now);
}

bool pace_is_ahead(uint64_t timestamp_ms)
{
    const uint64_t seconds = pace_time()->seconds;

    return seconds > 0 && timestamp_ms / 1000 > seconds + L1_TIME_AHEAD_SECONDS_MAX;
}
