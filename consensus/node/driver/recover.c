#include <stdio.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/core/core.h"
#include "consensus/node/driver/internal.h"

static enum status recover_table(struct epoch *epoch,
                                 struct store *store,
                                 enum core_table table,
                                 uint64_t *records)
{
    uint8_t first[CORE_KEY_BYTES_MAX];
    size_t first_len = core_recover_first(epoch->core, table, first);
    struct store_cursor *cursor;
    struct bytes key;
    struct bytes value;
    enum status status = OK;
    enum status end;

    if (first_len == SIZE_MAX) return OK;
    cursor = store_cursor_open(store, table, (struct bytes){first, first_len});
    while (status == OK && store_cursor_next(cursor, &key, &value)) {
        status = core_recover(epoch->core, table, key, value);
        (*records)++;
    }
    end = store_cursor_close(cursor);
    return status != OK ? status : end;
}

/* The core takes a restored batch for one of its present round, so `owed` no longer keeps the segment that has it. */
static void renew_open_batches(const struct epoch *epoch)
{
    storage_note_round(epoch->storage, core_quorum_round(epoch->core));
    for (size_t i = 0; i < epoch->own.count; i++) {
        const struct batch_record *record = own_batches_at(&epoch->own, i);

        if (core_is_open(epoch->core, &record->id))
            storage_renew_batch(epoch->storage, &record->digest);
    }
}

enum status epoch_recover(struct epoch *epoch, struct store *store, char *ret_error)
{
    uint64_t records = 0;
    uint64_t begun = clock_now_us();

    for (int table = 0; table < CORE_TABLES; table++) {
        enum status status = recover_table(epoch, store, (enum core_table)table, &records);
        if (status == OK) continue;
        snprintf(ret_error, NODE_ERROR_BYTES,
                 status == ERR_IO ? "%s: table %d cannot be read (%s): the reason is in the log"
                                  : "%s: table %d cannot be recovered (%s); if the store is lost, "
                                    "start with --rejoin",
                 epoch->directory, table, status_text(status));
        return status;
    }
    if (epoch->storage != NULL) renew_open_batches(epoch);
    if (records > 1) /* more than its rule */

        log_info("node: recovered %llu records in %llu ms", (unsigned long long)records,
                 (unsigned long long)(clock_now_us() - begun) / 1000);
    return OK;
}

void epoch_restore_batches(struct epoch *epoch)
{
    size_t restored = 0;

    for (size_t i = 0; i < epoch->own.count; i++) {
        const struct batch_record *record = own_batches_at(&epoch->own, i);
        if (!core_is_open(epoch->core, &record->id)) continue;
        worker_restore(epoch->worker, record);
        restored++;
    }
    if (restored > 0 && core_closing(epoch->core)->ended == 0)
        log_info("node: %zu own batches wait to be ordered", restored);
}
