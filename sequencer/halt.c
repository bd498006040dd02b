#include "sequencer/halt.h"

struct halt halt_find(const struct rollup_view *rollup, const struct chain *chain)
{
    const uint64_t latest_ms = chain_latest_time_ms(chain);

    if (rollup->state.halt[0] != '\0') return (struct halt){HALT_UPGRADE, rollup->state.halt, 0};
    if (!rollup_view_is_early(rollup, latest_ms)) return (struct halt){.cause = HALT_NONE};
    return (struct halt){HALT_CLOCK,
                         "the rollup is halted: a pre-block is dated over an hour ahead of L1",
                         latest_ms - L1_TIME_AHEAD_SECONDS_MAX * UINT64_C(1000)};
}

json_t *halt_json(const struct halt *halt)
{
    const bool is_clock = halt->cause == HALT_CLOCK;

    if (halt->cause == HALT_NONE) return json_null();
    return json_pack("{s:s, s:s, s:b, s:o}", "cause", is_clock ? "clock" : "upgrade", "reason",
                     halt->reason, "exits_work", is_clock, "until_ms",
                     is_clock ? json_integer((json_int_t)u64_min(halt->until_ms, INT64_MAX))
                              : json_null());
}
