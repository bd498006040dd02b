/* How many items the log of the rollup's bridge has for good (rollup-kernel/kernel/bridge.h): a rollup node is asked about its
 * finalized block, once a second. The core reports it (consensus/order/reports.h). The node has to be the member's own: one
 * that several ask lies for them all. The count of another network's rollup is ignored. */
#ifndef CONSENSUS_NODE_L1_BRIDGE_WATCH_H
#define CONSENSUS_NODE_L1_BRIDGE_WATCH_H

#include "common/config/config.h"
#include "common/tezos/tezos.h"

struct event_base;

/* Begins zero-filled but for the first seven, which the caller sets. */
struct bridge_watch {
    struct address node;
    const char *path;    /* of the log in the rollup's storage; NULL: nobody is asked */
    struct bytes prefix; /* of the kernel's paths */
    const struct committee *committee; /* the network's first */
    namespace_t namespace;
    void (*on_more)(void *context);
    void *context;

    uint64_t count;            /* the last answer; 0 before the first */
    struct error_line problem; /* of the last question; "": none */
    uint64_t claimed;          /* another count, until the rollup has named its network */
    struct event_base *base;
    struct tezos_call call;
};

/* Asks, unless a question is under way. */
void bridge_watch_ask(struct bridge_watch *watch, struct event_base *base);
void bridge_watch_close(struct bridge_watch *watch);

#endif
