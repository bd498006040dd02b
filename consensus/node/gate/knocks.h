/* The node's side of its gate: whose link it is, and the answers to knocks (common/membership/knock.h). */
#ifndef CONSENSUS_NODE_GATE_KNOCKS_H
#define CONSENSUS_NODE_GATE_KNOCKS_H

#include "consensus/node/election/elector.h"
#include "consensus/node/epochs/motions.h"
#include "consensus/node/preblocks/migrator.h"

/* The caller sets the first five fields. */
struct knocks {
    const struct runtime *runtime;
    const struct epoch_list *epochs;
    struct motions *motions;
    const struct migrator *migrator;
    const struct elector *elector;

    struct gate *gate;
    struct authority_entry entry; /* this member's current name and addresses */
};

enum status knocks_open(struct knocks *knocks, char *ret_error);
void knocks_close(struct knocks *knocks); /* accepts a zero-filled one */

/* This is our entry from now on. Moves the gate to its addresses. */
void knocks_move(struct knocks *knocks, const struct authority_entry *entry);

#endif
