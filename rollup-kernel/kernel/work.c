#include "rollup-kernel/kernel/work.h"

#include "rollup-kernel/kernel/runtime/boundary.h"
#include "rollup-kernel/kernel/storage.h"

/* All three count from the start of the level. */
static uint64_t used;
static uint64_t run_limit;
static uint64_t recorded; /* in /runs */

static bool is_recording;

SANDBOX_BOUNDARY(charge) void dsn_charge(uint32_t instructions)
{
    used += instructions;
    if (!is_recording || used <= recorded) return;
    recorded = used + WORK_AHEAD; /* first, because the write is charged too */
    storage_write_u64("/runs", recorded);
}

void work_reset(void)
{
    used = 0;
    is_recording = false;
}

bool work_begin(void)
{
    recorded = storage_read_u64("/runs");
    run_limit = u64_min(recorded + WORK_RUN_MAX, WORK_LEVEL_MAX);
    used += recorded;
    is_recording = recorded < run_limit;
    return is_recording;
}

uint64_t work_used(void)
{
    return used;
}

bool work_is_used_up(void)
{
    return used >= run_limit;
}

bool work_end(void)
{
    is_recording = false;
    return recorded < WORK_LEVEL_MAX;
}
