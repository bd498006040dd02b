/* Time that passes at once, for `dsn advance` and the rehearsal of an upgrade. */
#ifndef DEVNET_L1_TIME_SKIP_H
#define DEVNET_L1_TIME_SKIP_H

#include "rollup-kernel/host/host.h"

#define TIME_SKIP_LEVEL_MAX 1000000000

/* Seconds, and as many empty levels. A kernel measures the time between blocks, so its periods pass as they would in that time.
 * Begins zero-filled. */
struct time_skip {
    int32_t seconds; /* that are asked for, */
    uint32_t delay;  /* and the levels since */
};

/* False if a head at `level` would pass TIME_SKIP_LEVEL_MAX. */
bool time_skip_add(struct time_skip *skip, int32_t level, uint64_t seconds);

/* Before each level: how many to skip now. For a while that is none if the bridge's log in `state` has unapplied items, because the
 * kernel would force them. `prefix` is that of a custom kernel, or "". */
int32_t time_skip_take(struct time_skip *skip, const struct durable *state, const char *prefix);

/* Writes what the kernel writes when the timelock of an upgrade has ended. */
void time_skip_timelock(struct durable *state);

#endif
