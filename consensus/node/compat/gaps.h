/* Connects consensus/compat/gaps to an epoch's mesh, store and key. */
#ifndef CONSENSUS_NODE_COMPAT_GAPS_H
#define CONSENSUS_NODE_COMPAT_GAPS_H

#include "consensus/node/epochs/list.h"

/* Summed over all epochs. */
struct gaps_counters {
    struct backfill_counters backfilled;
    struct recertify_counters recertified;
};

/* For a running epoch, once its `preblocks` are set. The arguments outlive it. */
struct gaps *gaps_open(const struct epoch *epoch, struct gaps_counters *counters);
void gaps_close(struct gaps *gaps); /* accepts NULL */

/* Once a second. */
void gaps_turn(struct gaps *gaps);

/* A GAP, WANT_ATTESTATIONS or LATE_ATTESTATION, with its kind. */
void gaps_receive(struct gaps *gaps, authority_t peer, struct bytes body);

/* As backfill_note_certified and backfill_limit. */
void gaps_note_certified(struct gaps *gaps, uint64_t index);
uint64_t gaps_limit(const struct gaps *gaps);

/* True for a storage request that was submitted here. `gaps` may be NULL. */
bool gaps_owns(const struct gaps *gaps, const struct storage_request *request);

/* Takes such a request over. `ret_may_move_limit` is always set. ERR_IO and ERR_CORRUPT stop the process. */
enum status gaps_completed(struct gaps *gaps,
                           bool *ret_may_move_limit,
                           struct storage_request *request);

/* As recertify_tried. */
uint64_t gaps_tried(const struct gaps *gaps);

#endif
