#include "sequencer/halt.h"

/* A handover whose kernel is ready is applied as soon as its page is posted. */
#define HANDOVER_LEVELS_MAX 20

struct halt halt_find(const struct rollup_view *rollup, const struct chain *chain)
{
    const uint64_t latest_ms = chain_latest_time_ms(chain);

    if (rollup->state.halt[0] != '\0') return (struct halt){HALT_UPGRADE, rollup->state.halt, 0};
    if (rollup_view_is_early(rollup, latest_ms))
        return (struct halt){HALT_CLOCK,
                             "the rollup is halted: a pre-block is dated over an hour ahead of L1",
                             latest_ms - L1_TIME_AHEAD_SECONDS_MAX * UINT64_C(1000)};
    if (rollup->state.level - rollup->progress_level > HANDOVER_LEVELS_MAX &&
        chain_next_names_kernel(chain))
        return (struct halt){HALT_HANDOVER,
                             "the rollup is halted: a handover waits for the kernel that it names",
                             0};
    return (struct halt){.cause = HALT_NONE};
}

json_t *halt_json(const struct halt *halt)
{
    static const char *const names[] = {
        [HALT_UPGRADE] = "upgrade", [HALT_CLOCK] = "clock", [HALT_HANDOVER] = "handover"};

    if (halt->cause == HALT_NONE) return json_null();
    return json_pack("{s:s, s:s, s:b, s:o}", "cause", names[halt->cause], "reason", halt->reason,
                     "exits_work", halt->cause != HALT_UPGRADE, "until_ms",
                     halt->until_ms == 0
                         ? json_null()
                         : json_integer((json_int_t)u64_min(halt->until_ms, INT64_MAX)));
}
