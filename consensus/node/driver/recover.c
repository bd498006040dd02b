#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/core/core.h"
#include "consensus/node/internal.h"

/* Own batches of the log's end that are looked at after a start: more than can be unnamed or
 * unordered (64 MiB unnamed of at least one transaction each, sealed no faster than one per
 * millisecond). */
#define OWN_BATCHES_MAX 65536u

static enum status recover_table(struct epoch *epoch, enum core_table table, uint64_t *records)
{
    uint8_t first[CORE_KEY_BYTES_MAX];
    size_t first_len = core_recover_first(epoch->core, table, first);
    struct store_cursor *cursor;
    struct bytes key;
    struct bytes value;
    enum status status = OK;
    enum status end;

    if (first_len == SIZE_MAX) return OK;
    cursor =
        store_cursor_open(storage_store(epoch->storage), table, (struct bytes){first, first_len});
    while (status == OK && store_cursor_next(cursor, &key, &value)) {
        status = core_recover(epoch->core, table, key, value);
        (*records)++;
    }
    end = store_cursor_close(cursor);
    return status != OK ? status : end;
}

enum status epoch_recover(struct epoch *epoch, char *ret_error)
{
    uint64_t records = 0;
    uint64_t begun = clock_now_us();

    for (int table = 0; table < CORE_TABLES; table++) {
        enum status status = recover_table(epoch, (enum core_table)table, &records);
        if (status == OK) continue;
        snprintf(ret_error, NODE_ERROR_BYTES,
                 status == ERR_IO ? "%s: table %d cannot be read (%s): the reason is in the log"
                                  : "%s: table %d cannot be recovered (%s); if the store is lost, "
                                    "start with --rejoin",
                 epoch->directory, table, status_text(status));
        return status;
    }
    if (records > 1) /* more than its rule */

        log_info("node: recovered %llu records in %llu ms", (unsigned long long)records,
                 (unsigned long long)(clock_now_us() - begun) / 1000);
    return OK;
}

void epoch_found_batch(void *context, const struct batch_record *record)
{
    struct epoch *epoch = context;

    if (!record->own) return;
    epoch->own_number = u64_max(epoch->own_number, record->id.number);
    if (epoch->own == NULL) {
        epoch->own = calloc(OWN_BATCHES_MAX, sizeof *epoch->own);
        CHECK(epoch->own != NULL);
    }
    epoch->own[epoch->own_next] = *record;
    epoch->own_next = (epoch->own_next + 1) % OWN_BATCHES_MAX;
    if (epoch->own_count < OWN_BATCHES_MAX) epoch->own_count++;
}

/* The log forgets executed batches, but the core knows their numbers. */
uint64_t epoch_last_number(const struct epoch *epoch)
{
    return u64_max(epoch->own_number, core_last_number(epoch->core));
}

const struct batch_record *epoch_own_batch(const struct epoch *epoch, size_t place)
{
    CHECK(place < epoch->own_count);
    return &epoch->own[(epoch->own_next + OWN_BATCHES_MAX - epoch->own_count + place) %
                       OWN_BATCHES_MAX];
}

void epoch_restore_batches(struct epoch *epoch)
{
    size_t restored = 0;

    for (size_t i = 0; i < epoch->own_count; i++) {
        const struct batch_record *record = epoch_own_batch(epoch, i);
        if (!core_is_open(epoch->core, &record->id)) continue;
        worker_restore(epoch->worker, record);
        restored++;
    }
    if (restored > 0 && core_closing(epoch->core)->ended == 0)
        log_info("node: %zu own batches wait to be ordered", restored);
}
