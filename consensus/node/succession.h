/* One epoch after the other. Nothing that runs is changed: each gets a new core, store and mesh.
 *
 *   epoch     ...  e-3        e-2        e-1        e
 *                  history    run for who is late   orders
 *
 * An epoch begins as soon as the handover to it is known and durable here, whether our own core made it or somebody told
 * it; the one before catches up beside it. Each step follows from files, so a start goes on wherever a crash came. */
#ifndef CONSENSUS_NODE_SUCCESSION_H
#define CONSENSUS_NODE_SUCCESSION_H

#include "consensus/node/node.h"

struct succession {
    uint64_t told; /* the API has the handovers before this epoch */
    struct scout scout;
};

/* Opens the node's history and epochs. Call succession_close even after an error. */
enum status succession_open(struct node *node, char *ret_error);

/* The part of succession_open that reads the data directory. It needs no event loop, and honours options.only_checks. */
enum status succession_open_stores(struct node *node, struct error_line *error);

/* Starts the epochs, once the API is open. */
enum status succession_start(struct node *node, char *ret_error);

void succession_close(struct node *node);

#endif
