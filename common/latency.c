#include "common/latency.h"

void latency_add(struct latency *latency, uint64_t time_us)
{
    size_t i = 0;

    while (i < LATENCY_BUCKETS && time_us > (uint64_t)LATENCY_FIRST_US << i)
        i++;
    if (i < LATENCY_BUCKETS) latency->counts[i]++;
    latency->count++;
    latency->sum_us += time_us;
}

void preblock_latency_made(struct preblock_latency *times, uint64_t index, uint64_t now_us)
{
    times->made_us[index % LATENCY_PREBLOCKS] = now_us;
    if (times->made + 1 != index) times->first = index;
    times->made = index;
}

void preblock_latency_certified(struct preblock_latency *times, uint64_t index, uint64_t now_us)
{
    const uint64_t oldest = u64_max(times->first, u64_minus(times->made + 1, LATENCY_PREBLOCKS));

    for (uint64_t i = u64_max(oldest, times->certified + 1); i <= u64_min(index, times->made); i++)
        latency_add(&times->latency, now_us - times->made_us[i % LATENCY_PREBLOCKS]);
    times->certified = u64_max(times->certified, index);
}
