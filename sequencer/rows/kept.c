#include "sequencer/rows/kept.h"

#include <stdio.h>

/* The pages of about 600,000 balances. */
#define BYTES_MAX ((size_t)32 * 1024 * 1024)

/* What a tree needs for a value, besides its bytes. */
#define VALUE_OVERHEAD_BYTES ((size_t)256)

size_t rows_kept_lend(const struct rows_kept *kept, struct rows_storage *storage, const char *block)
{
    CHECK(storage->whole == NULL);
    CHECK(storage->given == 0);
    if (kept->values == NULL || strcmp(kept->block, block) != 0) return 0;
    durable_close(storage->values);
    storage->values = durable_snapshot(kept->values);
    return kept->bytes;
}

void rows_kept_replace(struct rows_kept *kept,
                       const struct rows_storage *storage,
                       const char *block,
                       size_t earlier_bytes)
{
    const size_t bytes =
        earlier_bytes + storage->given_bytes + VALUE_OVERHEAD_BYTES * storage->given;

    rows_kept_clear(kept);
    if (bytes > BYTES_MAX) return;
    (void)snprintf(kept->block, sizeof kept->block, "%s", block);
    kept->values = durable_snapshot(storage->values);
    kept->bytes = bytes;
}

void rows_kept_clear(struct rows_kept *kept)
{
    durable_close(kept->values);
    *kept = (struct rows_kept){0};
}
