#include "consensus/pacing/allowance.h"

struct allowance allowance_make(uint64_t bytes_max)
{
    CHECK(bytes_max >= ALLOWANCE_BYTES_MIN);
    return (struct allowance){.bytes = ALLOWANCE_BYTES_MIN,
                              .bytes_max = bytes_max,
                              .way_us = UINT64_MAX,
                              .turn_us = ALLOWANCE_PERIOD_US,
                              .shortest_us = UINT64_MAX};
}

static uint64_t growth(const struct allowance *allowance, uint64_t bound_us)
{
    const uint64_t most = allowance->bytes / 2, least = allowance->bytes / 20;
    const uint64_t room_us = u64_minus(bound_us, allowance->shortest_us);

    return u64_min(u64_max(allowance->bytes * room_us / bound_us, least), most);
}

static void end_period(struct allowance *allowance, uint64_t now_us)
{
    const uint64_t bound_us =
        allowance->way_us * 2 + u64_max(allowance->way_us, ALLOWANCE_QUEUE_US);
    const uint64_t share_bytes = allowance->share_rate / 1000 * (allowance->shortest_us / 1000);

    if (allowance->shortest_us > bound_us && allowance->bytes >= share_bytes * 3 / 4) {
        if (allowance->bytes == ALLOWANCE_BYTES_MIN) allowance->way_us = allowance->shortest_us;
        allowance->bytes = u64_max(allowance->bytes * 4 / 5, ALLOWANCE_BYTES_MIN);
    } else if (allowance->used_up) {
        allowance->bytes =
            u64_min(allowance->bytes + growth(allowance, bound_us), allowance->bytes_max);
    }
    allowance->turn_us = allowance->shortest_us;
    allowance->period_us = now_us;
    allowance->shortest_us = UINT64_MAX;
    allowance->used_up = false;
}

void allowance_note_ordered(struct allowance *allowance,
                            uint64_t sealed_us,
                            uint64_t now_us,
                            uint64_t in_flight)
{
    const uint64_t took_us = u64_minus(now_us, sealed_us);

    allowance->shortest_us = u64_min(allowance->shortest_us, took_us);
    allowance->way_us = u64_min(allowance->way_us, took_us);
    allowance->used_up = allowance->used_up || in_flight >= allowance->bytes;
    if (now_us >= allowance->period_us + ALLOWANCE_PERIOD_US && sealed_us >= allowance->period_us)
        end_period(allowance, now_us);
}

uint32_t allowance_time_ms(const struct allowance *allowance, uint64_t bytes)
{
    return (uint32_t)u64_min(1 + allowance->turn_us / 1000 * bytes / allowance->bytes, 10000);
}
