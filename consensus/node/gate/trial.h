/* Tries what this node would have to do after a handover, before the motion is submitted: sign
 * with the next key, and listen on the next addresses. Nothing is changed.
 *
 * A trial can block the loop for a name lookup or a call to the signer, and it shows which ports
 * are free. So the node runs it only for a motion with valid signatures. */
#ifndef CONSENSUS_NODE_GATE_TRIAL_H
#define CONSENSUS_NODE_GATE_TRIAL_H

#include "consensus/node/runtime.h"

/* The node as it is before the change. */
struct trial {
    const struct node_options *options;
    const struct network *network;
    const struct authority_entry *entry;
    const struct gate *gate;
};

/* The body of a KNOCK_TRIAL. Not OK, with a line, when this node could not carry that change out. */
enum status trial_run(const struct trial *trial, struct bytes body, struct error_line *error);

#endif
