/* The transaction that an outcome belongs to. A kernel's record has only its hash. */
#ifndef SEQUENCER_CALLS_INPUTS_H
#define SEQUENCER_CALLS_INPUTS_H

#include "sequencer/calls/key.h"
#include "sequencer/plan/plan.h"

/* Remembers its place, so the outcomes of a pre-block cost one pass over it. Begins zero-filled. */
struct inputs {
    struct digest preblock;
    uint32_t place;    /* of the next batch */
    uint32_t position; /* of the next transaction */
    struct reader reader;
    uint8_t batch[BATCH_BYTES_MAX];
};

/* The pre-block's transaction at a position. False beyond the last. The result is valid until the next call. */
bool inputs_find_at(struct bytes *ret_transaction,
                    struct inputs *inputs,
                    const struct da_preblock *preblock,
                    uint32_t position);

/* `preblock` is the one that the run was given, or NULL, and `state` is the one after the run. False if neither has the
 * transaction: a copied state can hold pre-blocks of its own. The result is valid until the next call or change of `state`. */
bool inputs_find(struct bytes *ret_transaction,
                 struct inputs *inputs,
                 const struct outcome *outcome,
                 const struct da_preblock *preblock,
                 const struct durable *state);

#endif
