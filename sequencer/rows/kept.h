/* The values that the pages of a range have fetched from one finalized block. A value has 32 leaves from anywhere in its table, so
 * without this a long scan would fetch it once for each of them. */
#ifndef SEQUENCER_ROWS_KEPT_H
#define SEQUENCER_ROWS_KEPT_H

#include "common/tezos/tezos.h"
#include "sequencer/rows/storage.h"

/* Begins as zeros. */
struct rows_kept {
    char block[ROLLUP_HASH_BYTES];
    struct durable *values;
    size_t bytes;
};

/* Gives a new storage of `block` what is kept of that block. Returns the `earlier_bytes` for rows_kept_replace. */
size_t rows_kept_lend(const struct rows_kept *kept,
                      struct rows_storage *storage,
                      const char *block);

/* Keeps the storage's values instead, or nothing if they are too many. */
void rows_kept_replace(struct rows_kept *kept,
                       const struct rows_storage *storage,
                       const char *block,
                       size_t earlier_bytes);

void rows_kept_clear(struct rows_kept *kept);

#endif
