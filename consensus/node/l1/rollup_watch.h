/* Polls a rollup node for what backpressure needs to know (common/rollup/pressure.h). A rollup of another committee has applied
 * nothing of this one. */
#ifndef CONSENSUS_NODE_L1_ROLLUP_WATCH_H
#define CONSENSUS_NODE_L1_ROLLUP_WATCH_H

#include "common/config/config.h"
#include "common/rollup/rollup.h"
#include "consensus/node/l1/witness.h"

struct event_base;
struct rollup_watch;

/* What the last poll found. */
enum rollup_node_state {
    ROLLUP_NODE_NONE,         /* there is no watch */
    ROLLUP_NODE_UNREACHABLE,  /* also before the first answer */
    ROLLUP_NODE_WRONG_ROLLUP, /* of another namespace or network, or its kernel has not run */
    ROLLUP_NODE_BEHIND,       /* it does not follow L1 */
    ROLLUP_NODE_OK,
    ROLLUP_NODE_OTHER_HISTORY, /* than this member's (witness.h); only rollups_node_state says so */
    ROLLUP_NODE_REPLACED,      /* the rollup has followed this committee, and follows another */
};

/* The pointers outlive the watch. */
struct rollup_watch_options {
    struct url node;
    struct url l1_node;                /* for Tezos' constants; port 0: they are assumed */
    struct bytes prefix;               /* of the kernel's paths */
    const struct committee *committee; /* the network's first */
    namespace_t namespace;
    struct witness *witness; /* that is told the last applied pre-block; may be NULL */
    /* After each poll. `head` is NULL if the poll failed or found no new level. */
    void (*on_poll)(void *context, const struct pressure_head *head);
    void *context;
};

struct rollup_watch *rollup_watch_open(struct event_base *base,
                                       const struct rollup_watch_options *options);
void rollup_watch_close(struct rollup_watch *watch); /* NULL is fine */

bool rollup_watch_has_polled(const struct rollup_watch *watch);

/* True if the last poll succeeded and the node follows L1. */
bool rollup_watch_is_current(const struct rollup_watch *watch);

/* The version of the rollup's wrapper. 0: it has none, or the watch is not current, so the rollup may have another kernel by now. */
uint32_t rollup_watch_wrapper(const struct rollup_watch *watch);

enum rollup_node_state rollup_watch_state(const struct rollup_watch *watch); /* NULL is fine */

#endif
