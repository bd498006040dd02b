/* This member's newest batches in one epoch's log, each once and in the order of their numbers. The log may move a batch,
 * but carry-over needs the same order after every start. */
#ifndef CONSENSUS_NODE_EPOCHS_OWN_BATCHES_H
#define CONSENSUS_NODE_EPOCHS_OWN_BATCHES_H

#include "consensus/store/storage.h"

/* Begins zero-filled. */
struct own_batches {
    struct batch_record *ring;
    size_t count;
    size_t next;
    uint64_t last_number; /* the highest */
};

/* A batch is in the log. Batches of other members are ignored. */
void own_batches_add(struct own_batches *own, const struct batch_record *record);

/* `place` is below `count`; 0 is the oldest. */
const struct batch_record *own_batches_at(const struct own_batches *own, size_t place);

void own_batches_close(struct own_batches *own);

#endif
