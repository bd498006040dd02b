/* Limits that the product fixes too high for rare paths to run in a short simulation. Each begins with the product's value,
 * and the world may lower it before it starts the first program. */
#ifndef TESTS_SYSTEM_PROGRAMS_LIMITS_H
#define TESTS_SYSTEM_PROGRAMS_LIMITS_H

#include <stdint.h>

/* Of every node's batch log. The product's are at least 2 MiB. */
extern uint64_t limits_segment_bytes;

/* GC_DEPTH, from which the interval of checkpoints and the rounds that a store must keep follow. */
extern uint32_t limits_gc_depth;

/* RANGES_MAX. */
extern uint32_t limits_ranges;

/* FETCH_TIMEOUT_US. A supplier's time for one run shrinks with it. */
extern uint32_t limits_fetch_us;

/* SHORT_REFS_MEMBERS_MIN. */
extern uint32_t limits_short_refs_members;

#endif
