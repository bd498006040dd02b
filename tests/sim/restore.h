/* What checkpoints let a member forget, and what it takes to start again from one. */
#ifndef TESTS_SIM_RESTORE_H
#define TESTS_SIM_RESTORE_H

#include "tests/sim/node.h"

/* With --prune: a newer checkpoint is final, so the node drops the DAG certificates and executed batches that a start
 * from the oldest kept one does not need. Peers that are behind must then start from a checkpoint. This is a fault
 * for the core, not the node's retention, which runs in tests/system. `value` is the checkpoint's row. */
void node_prune(struct sim_node *node, struct bytes value);

/* CORE_ACTION_RESTART: the store holds another history, durably. Builds the member anew from it. */
void node_restore(struct sim_node *node);

#endif
