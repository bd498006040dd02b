/* How much history a node keeps. Only this file decides that a pre-block, its batches or its certificates may be deleted. The
 * stores (STORAGE_RETAIN) and the catalog (catalog_turn) delete nothing but what its marks allow. consensus/store/README.md. */
#ifndef CONSENSUS_NODE_PREBLOCKS_RETENTION_H
#define CONSENSUS_NODE_PREBLOCKS_RETENTION_H

#include "consensus/node/preblocks/history.h"

/* Once a second: prunes by count of pre-blocks, by bytes and by the disk's space, but nothing that `holds` keep. */
void retention_turn(struct node_history *history, const struct holds *holds);

/* True when this running epoch, if it is far behind, should start from a checkpoint. It could not prune what it would store
 * otherwise. */
bool retention_may_skip(const struct node_history *history, const struct epoch *epoch);

/* The first pre-block of a namespace that the limits have room for now, or that a rollup may need. None while the disk
 * is short: the peers still have them. */
uint64_t retention_first_to_fetch(const struct node_history *history, namespace_t ns);

/* What keeps the oldest pre-blocks, once nothing more is pruned. */
enum retention_obstacle {
    RETENTION_LIMIT,     /* a lower one would prune more */
    RETENTION_UNNAMED,   /* else, a namespace without a rollup node */
    RETENTION_ROLLUP,    /* else, one of `holds` */
    RETENTION_CONSENSUS, /* else */
};
enum retention_obstacle retention_obstacle(const struct node_history *history);

/* By its flags. The disk's limit always applies. */
bool retention_has_limit(const struct node_options *options);

/* False for a node that expects no rollup node and does not say that there is none, so that it must keep everything. */
bool retention_may_prune(const struct node_options *options);

/* What counts against the limits in bytes. */
uint64_t retention_used_bytes(const struct node_history *history);

/* Of the batch logs and run files of all epochs. */
struct catalog_bytes retention_bytes(const struct node_history *history);

#endif
