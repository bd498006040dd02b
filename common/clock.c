#include "common/clock.h"

#include <time.h>

static const _Atomic uint64_t *wall_offset_us;

static uint64_t read_ns(clockid_t clock)
{
    struct timespec now = {0};

    (void)clock_gettime(clock, &now); /* fails only for an unknown clock or a bad pointer */
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

uint64_t clock_now_ns(void)
{
    return read_ns(CLOCK_MONOTONIC);
}

uint64_t clock_now_us(void)
{
    return read_ns(CLOCK_MONOTONIC) / 1000u;
}

uint64_t clock_wall_us(void)
{
    return read_ns(CLOCK_REALTIME) / 1000u + (wall_offset_us == NULL ? 0 : *wall_offset_us);
}

uint64_t clock_wall_ms(void)
{
    return clock_wall_us() / 1000u;
}

void clock_shift_wall(const _Atomic uint64_t *offset_us)
{
    wall_offset_us = offset_us;
}
