/* Finds and reads a pre-block by its tagged index, in the open stores, the closed stores and the run files. */
#ifndef CONSENSUS_NODE_PREBLOCKS_STORES_H
#define CONSENSUS_NODE_PREBLOCKS_STORES_H

#include "consensus/node/epochs/list.h"

struct stores {
    const struct epoch_list *epochs;
    struct past *past;                     /* closed stores and run files */
    uint64_t fetching_end[NAMESPACES_MAX]; /* untagged, as the API was told */
    uint64_t lost_found;                   /* stores_lost_batches at the start */
    uint64_t lost_told;                    /* as DATA/missing says (loss.h) */
};

struct ranges stores_held(const struct stores *stores, namespace_t ns);

/* The first epoch that still catches up, else the newest. Subscribers get nothing of later ones. NULL: there is none. */
const struct epoch *stores_tip_epoch(const struct stores *stores);

/* The first pre-block from which on there is no hole. */
uint64_t stores_oldest(const struct stores *stores, namespace_t ns);

/* Covers the held pre-blocks that lack a batch (lost_spans), and counts those batches in all namespaces. */
struct ranges stores_lost(const struct stores *stores, namespace_t ns);
uint64_t stores_lost_batches(const struct stores *stores);

/* The open store that lacks a batch of this pre-block; NULL: none does. */
struct epoch *stores_lacking_epoch(const struct stores *stores, uint64_t index);

/* True while the epoch that has this pre-block may still get a certificate for it. */
bool stores_awaits_certificate(const struct stores *stores, uint64_t index);

/* As in exports_options. `context` is a struct stores.
 *
 * Of an epoch that it has given up, the node fetches the pre-blocks after its last certificate again. If no peer has them,
 * it serves its own to readers who ask for no certificate. */
uint64_t stores_next(void *context, uint64_t index, bool certified);
bool stores_read(void *context, uint64_t index, bool certified, void *request_context);
bool stores_repair(void *context, uint64_t index, const struct digest *digest);

#endif
