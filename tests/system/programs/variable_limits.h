/* The compiler reads this before each of the product's files whose behaviour depends on a constant of limits.h, and so turns
 * that constant into a variable. The headers come first, so that arrays and static assertions keep the product's values. */
#ifndef TESTS_SYSTEM_PROGRAMS_VARIABLE_LIMITS_H
#define TESTS_SYSTEM_PROGRAMS_VARIABLE_LIMITS_H

#include "consensus/core/certifier.h"
#include "consensus/core/checkpoint.h"
#include "consensus/core/short_refs.h"
#include "consensus/history/fetch.h"
#include "consensus/history/ranges.h"
#include "consensus/history/supply.h"
#include "consensus/order/dag.h"
#include "consensus/order/schedule.h"
#include "tests/system/programs/limits.h"

#undef GC_DEPTH
#define GC_DEPTH limits_gc_depth

#undef SCHEDULE_WINDOW
#define SCHEDULE_WINDOW (2u * limits_gc_depth)

#undef RANGES_MAX
#define RANGES_MAX limits_ranges

#undef SHORT_REFS_MEMBERS_MIN
#define SHORT_REFS_MEMBERS_MIN limits_short_refs_members

enum { SUPPLY_RUNS_PER_TIMEOUT = FETCH_TIMEOUT_US / SUPPLY_RUN_US };

#undef FETCH_TIMEOUT_US
#define FETCH_TIMEOUT_US limits_fetch_us

#undef SUPPLY_RUN_US
#define SUPPLY_RUN_US (limits_fetch_us / SUPPLY_RUNS_PER_TIMEOUT)

#endif
