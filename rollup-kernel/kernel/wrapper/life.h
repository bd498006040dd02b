/* How a rollup adopts DSN, changes its committee and leaves. Each begins with an upgrade that the guest makes, or with a
 * governance's decision (successor.h), so the committee can cause none of them. The guest's storage stays where it is. */
#ifndef KERNEL_WRAPPER_LIFE_H
#define KERNEL_WRAPPER_LIFE_H

#include "common/format/format.h"

/* First in each run: loads the progress and the queue. The first run of a kernel also takes its options. */
void life_open(void);

/* Once, when L1's level and time are known. A bare kernel may have read them before it installed the wrapper, which then starts
 * in the next level. `first_id`: of the first message that the wrapper has read in this one. */
void life_start(uint32_t first_id);

/* True if only L1's messages reach the guest: the rollup is leaving, or its kernel was not packed. */
bool life_is_closed(void);

/* Last in an L1 level. If the rollup is leaving, nothing waits and L1 has reached the guest's clock, installs the bare guest,
 * deletes the wrapper's storage except its list of chains, and returns true. */
bool life_leave(void);

#endif
