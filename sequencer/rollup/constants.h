/* Keeps track of Tezos' constants (common/tezos/constants.h) at each head, so also across a change of protocol. It logs each
 * verdict that changes. A failed request keeps the previous values.
 *
 * The L1 node is asked for the block that the rollup node has processed, so a node of another chain gives no answer. Without
 * answers from it, a rollup in mode `dal` takes the sizes of slots from its own inbox. */
#ifndef SEQUENCER_ROLLUP_CONSTANTS_H
#define SEQUENCER_ROLLUP_CONSTANTS_H

#include "sequencer/rollup/view.h"

struct rollup_constants;

/* Keeps `view->slots` and `view->inbox` up to date. `l1_node` has port 0 if there is none. Never NULL. */
struct rollup_constants *rollup_constants_open(struct event_base *base,
                                               struct rollup_view *view,
                                               const struct url *l1_node,
                                               const struct tls_roots *l1_node_tls);

/* After the view's client is closed. */
void rollup_constants_close(struct rollup_constants *watch);

/* The view has a new state: judges it by the known values at once, and asks for newer ones. */
void rollup_constants_take_head(struct rollup_constants *watch);

struct rollup_constants_figures {
    /* The constants that DSN cannot follow, the gravest first: each is a line with its remedy. Valid until the loop goes on. */
    const char *unmet[TEZOS_CONSTANTS];
    uint32_t unmet_count;
    bool is_other_chain;        /* the L1 node answers, but lacks the rollup's blocks */
    bool is_grave;              /* the first one keeps the rollup from running in its mode */
    uint64_t commitment_period; /* in levels */
    uint64_t challenge_window;
};
struct rollup_constants_figures rollup_constants_figures(const struct rollup_constants *watch);

#endif
