/* What the node says about batches that its stores have lost (consensus/store/lost.h). transfer.c fetches them.
 *
 * dsn doctor cannot read a store that is in use. So while batches are missing, the node keeps their number in the file
 * DATA/missing, as the lines "version 1" and "batches N". No node reads that file. */
#ifndef CONSENSUS_NODE_PREBLOCKS_LOSS_H
#define CONSENSUS_NODE_PREBLOCKS_LOSS_H

#include "consensus/node/preblocks/stores.h"

/* Once the stores are open: leaves out what retention has pruned, and logs the rest. */
void loss_start(struct stores *stores, const char *data_directory);

/* Once a second. */
void loss_turn(struct stores *stores, const char *data_directory);

/* The number in DATA/missing; 0: there is no such file. */
uint64_t loss_read(const char *data_directory);

#endif
