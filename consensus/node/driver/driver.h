/* Runs one epoch: gives events to its core and performs the core's actions.
 *
 *     links.c, answers.c, timers --> feed.c --> core --> journal.c --> perform.c
 *
 * epoch.c opens, starts and stops the epoch's parts. */
#ifndef CONSENSUS_NODE_DRIVER_DRIVER_H
#define CONSENSUS_NODE_DRIVER_DRIVER_H

#include "consensus/node/epochs/list.h"

/* Shared by the drivers of all epochs. */
struct drivers {
    uint32_t doublings; /* of the batch interval */
    uint64_t steps;
    struct preblock_latency preblocks;
};

/* The checks of epoch_open. It changes no file, and leaves nothing open. */
enum status epoch_check(struct epoch *epoch,
                        struct node *node,
                        enum store_mode mode,
                        bool runs,
                        char *ret_error);

/* Opens the store, and for one that `runs` recovers the core from it. To be closed in any case. */
enum status epoch_open(struct epoch *epoch,
                       struct node *node,
                       enum store_mode mode,
                       bool runs,
                       char *ret_error);

/* Of one that runs: dials, and starts the core; then once a second; and its end, from outside its callbacks. */
enum status epoch_start(struct epoch *epoch, char *ret_error);
void epoch_turn(struct epoch *epoch);
void epoch_stop(struct epoch *epoch);

void epoch_close(struct epoch *epoch);

/* One event through the core, its actions performed or held. Times are filled in here. */
void epoch_feed(struct epoch *epoch, struct core_event *event);

/* For a running epoch: the actions that wait for the disk, and whether its signer fails to answer. */
size_t epoch_held_actions(const struct epoch *epoch);
bool epoch_is_signer_stalled(const struct epoch *epoch);
bool epoch_is_signer_outdated(const struct epoch *epoch);

#endif
