/* Which network keys get a link of an epoch that has ended.
 *
 * At first those of that epoch: its members are finishing it, and a machine that has left has no others. A little after
 * a handover, those that it names for the same members. So who has stolen a key loses all links, and its owner, however
 * late, catches up with the new one. The time is the handover's own, the same for all and after each start. */
#ifndef CONSENSUS_NODE_EPOCHS_OLD_KEYS_H
#define CONSENSUS_NODE_EPOCHS_OLD_KEYS_H

#include "common/config/config.h"

struct epoch;

struct old_keys {
    struct committee linked; /* the epoch's committee, with the network keys that get links */
    uint64_t linked_as;      /* the epoch that those keys are from */
    uint64_t linked_before;  /* marks.next when they were looked up */
};

/* Returns the committee for the epoch's mesh. */
const struct committee *old_keys_open(struct epoch *epoch);

/* Of one that runs, once a second at least: keys that were replaced lose their links. ERR_IO. */
enum status old_keys_turn(struct epoch *epoch, struct error_line *error);

#endif
