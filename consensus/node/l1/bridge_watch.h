/* How many items the log of the rollup's bridge has for good (rollup-kernel/kernel/bridge.h): a rollup node is asked about its
 * finalized block, once a second. The core reports it (consensus/order/reports.h). The node has to be the member's own: one
 * that several ask lies for them all. The count of another network's rollup is ignored. */
#ifndef CONSENSUS_NODE_L1_BRIDGE_WATCH_H
#define CONSENSUS_NODE_L1_BRIDGE_WATCH_H

#include "common/config/config.h"
#include "common/rollup/rollup.h"

struct event_base;

/* Begins zero-filled but for the first four, which the caller sets. */
struct bridge_watch {
    struct url node;
    struct rollup_source source; /* without `log`, nobody is asked */
    void (*on_more)(void *context);
    void *context;

    uint64_t count;            /* the last answer; 0 before the first */
    struct error_line problem; /* of the last question; "": none */
    struct rollup_poll poll;
};

/* Asks, unless a question is under way. */
void bridge_watch_ask(struct bridge_watch *watch, struct event_base *base);
void bridge_watch_close(struct bridge_watch *watch);

#endif
