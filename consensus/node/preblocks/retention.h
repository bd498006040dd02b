/* How much history a node keeps. */
#ifndef CONSENSUS_NODE_PREBLOCKS_RETENTION_H
#define CONSENSUS_NODE_PREBLOCKS_RETENTION_H

#include "consensus/node/preblocks/history.h"

/* Once a second: prunes by count of pre-blocks and by bytes of the batch logs, but nothing that `holds` keep. */
void retention_turn(struct node_history *history, const struct holds *holds);

/* Of the batch logs and run files of all epochs. */
struct catalog_bytes retention_bytes(const struct node_history *history);

#endif
