/* Which transactions the guest's next level takes, and how the wrapper finds the one that has made it undo a level:
 * docs/spec/wrapper.md#finding-the-cause.
 *
 *   several transactions --undone--> smaller levels --undone--> one transaction --undone--> an empty level --> probes --> drop
 *                                                                    ^                          |               |
 *                                                                    +------- stored work ------+---------------+
 *
 * A direct message or a transfer counts as a transaction here. */
#ifndef KERNEL_WRAPPER_PLAN_H
#define KERNEL_WRAPPER_PLAN_H

#include "common/format/format.h"

/* How a level has ended that the wrapper has undone. */
struct plan_undone {
    bool has_failed; /* false for a probe that has come to its end */
    bool has_crashed;
    bool has_read_end;
};

/* Sets `progress.kind`. After offer_open. */
void plan_begin_level(void);

void plan_begin_run(void);

/* True if the guest gets no further message of the list on which it has spent these steps. */
bool plan_ends_list(uint64_t steps);

/* False if the level must end here, whatever the guest has used. */
bool plan_takes_transaction(void);

/* One of these two ends each level. True if the queue's entry gets no further one. */
bool plan_after_level(void);
bool plan_after_undo(struct plan_undone undone);

/* When other transactions are next than those for which the plan was made. */
void plan_forget(void);

#endif
