/* Connects consensus/history to the present epoch's mesh and to the node's stores. */
#ifndef CONSENSUS_NODE_PREBLOCKS_TRANSFER_H
#define CONSENSUS_NODE_PREBLOCKS_TRANSFER_H

#include "consensus/node/preblocks/stores.h"

struct migrator;
struct transfer;

/* The first pre-block of a namespace that the node has room to fetch now. */
typedef uint64_t transfer_limit(void *context, namespace_t ns);

/* The arguments outlive it. */
struct transfer *transfer_open(const struct runtime *runtime,
                               struct stores *stores,
                               const struct migrator *migrator,
                               const struct holds *holds,
                               transfer_limit *limit,
                               void *limit_context);
void transfer_close(struct transfer *transfer); /* NULL is fine */

/* After a handover, and about once a second. */
void transfer_turn(struct transfer *transfer);

/* A WANT_HISTORY, HISTORY or NO_HISTORY, with its kind. */
void transfer_receive(struct transfer *transfer,
                      const struct epoch *epoch,
                      authority_t peer,
                      enum mesh_link link,
                      struct bytes body);

/* False when this answer to a stores_read is for somebody else. It stays the caller's. */
bool transfer_take_read(struct transfer *transfer, const struct storage_request *request);

/* As past_options.on_run, and after a STORAGE_RESTORE. */
void transfer_run_done(struct transfer *transfer, const char *refusal);

/* A link is new: what no peer has supplied is asked for again. */
void transfer_retry(struct transfer *transfer);

/* True when each of these pre-blocks is here, or no peer has it. */
bool transfer_has_all(const struct transfer *transfer, struct range range);

/* Counts of earlier pre-blocks that this node should have and lacks. */
struct transfer_status {
    uint64_t missing;
    uint64_t under_way;    /* of those: the ones whose fetch has not stalled */
    uint64_t fetching_end; /* above the highest one that a peer may still supply; 0: none */
};
struct transfer_status transfer_status(const struct transfer *transfer, namespace_t ns);

#endif
