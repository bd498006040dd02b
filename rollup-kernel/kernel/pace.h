/* L1's time, and how long its blocks take: L1_TIME_PATH. docs/spec/upgrades.md#shorter-blocks.
 *
 * Periods are configured in levels of 6 s. Tezos' blocks can be late but not early, so the shortest one so far is a lower bound
 * for all of them. A period that is stretched by it has therefore lasted at least as long as it was meant to.
 *
 * Nothing here may reach an application, because a state ahead of L1 has another time. */
#ifndef KERNEL_PACE_H
#define KERNEL_PACE_H

#include "common/format/upgrade_records.h"

/* The plain kernel has no funds and no wallet calls, and no room for this. */
#ifdef APPLICATION_OWN
#define HAS_PACE true
#else
#define HAS_PACE false
#endif

/* First in each run. */
void pace_open(void);

/* First in a level. Unless `is_stretching`, periods stay as they are configured. */
void pace_begin_level(int32_t level, uint64_t seconds, bool is_stretching);

/* After that: where a stored deadline is now. It moves if blocks have become shorter, or if the last level does not count. */
uint64_t pace_postpone(uint64_t deadline, bool is_paused);

/* After the deadlines are written, so that a trap can only move them twice. */
void pace_save(void);

/* Zeros before the first level. */
const struct l1_time *pace_time(void);

static inline uint64_t pace_levels(uint64_t configured)
{
    return HAS_PACE ? l1_time_scale(pace_time(), configured) : configured;
}

bool pace_is_ahead(uint64_t timestamp_ms);

#endif
