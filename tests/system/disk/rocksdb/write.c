/* Writes and flushes. One runs at a time, and readers see a write only when it is in the log. */
#include <stdlib.h>

#include "tests/system/disk/calls.h"
#include "tests/system/disk/rocksdb/internal.h"

static void begin_writing(rocksdb_t *db)
{
    while (db->is_writing)
        (void)sim_wait(&db->writers, SIM_NEVER);
    db->is_writing = true;
}

/* After a failure of the disk, the database takes no more writes. */
static void end_writing(rocksdb_t *db, char **ret_error)
{
    db->is_writing = false;
    sim_wake_one(&db->writers);
    if (db->failure == NULL || ret_error == NULL) return;
    free(*ret_error);
    *ret_error = strdup(db->failure);
}

static bool refuses_writes(const rocksdb_t *db, char **ret_error)
{
    if (db->is_read_only && ret_error != NULL)
        *ret_error = strdup("Not implemented: Not supported operation in read only mode.");
    return db->is_read_only;
}

/* ---- flushing -------------------------------------------------------------------------------- */

char *write_flush(rocksdb_t *db, bool compacts)
{
    char *error = db->options.is_in_memory ? NULL : storage_flush(db, compacts);

    if (error != NULL) return error;
    db->memtable.len = 0;
    db->has_unlogged_writes = false;
    return NULL;
}

static void flush(rocksdb_t *db, bool compacts, char **ret_error)
{
    if (refuses_writes(db, ret_error)) return;
    begin_writing(db);
    if (db->failure == NULL && (compacts || db->memtable.len > 0)) {
        db->failure = write_flush(db, compacts);
        db->has_background_failure = db->failure != NULL;
    }
    end_writing(db, ret_error);
}

static bool is_memtable_full(const rocksdb_t *db)
{
    const uint64_t limit = sim_disk_faults(sim_process_host(sim_process_current()))->memtable_bytes;

    return db->memtable.len >= u64_min(db->options.memtable_bytes, limit > 0 ? limit : UINT64_MAX);
}

void rocksdb_flush(rocksdb_t *db, const rocksdb_flushoptions_t *options, char **errptr)
{
    (void)options;
    flush(db, false, errptr);
}

void rocksdb_flush_cf(rocksdb_t *db,
                      const rocksdb_flushoptions_t *options,
                      rocksdb_column_family_handle_t *family,
                      char **errptr)
{
    (void)family;
    rocksdb_flush(db, options, errptr);
}

void rocksdb_compact_range_cf(rocksdb_t *db,
                              rocksdb_column_family_handle_t *family,
                              const char *start_key,
                              size_t start_key_len,
                              const char *limit_key,
                              size_t limit_key_len)
{
    (void)family, (void)start_key, (void)start_key_len, (void)limit_key, (void)limit_key_len;
    flush(db, true, NULL);
}

void rocksdb_suggest_compact_range_cf(rocksdb_t *db,
                                      rocksdb_column_family_handle_t *family,
                                      const char *start_key,
                                      size_t start_key_len,
                                      const char *limit_key,
                                      size_t limit_key_len,
                                      char **errptr)
{
    uint64_t bytes;

    rocksdb_approximate_sizes_cf(db, family, 1, &start_key, &start_key_len, &limit_key,
                                 &limit_key_len, &bytes, errptr);
    if (bytes > 0) flush(db, true, NULL);
}

void rocksdb_approximate_sizes_cf(rocksdb_t *db,
                                  rocksdb_column_family_handle_t *family,
                                  int num_ranges,
                                  const char *const *range_start_key,
                                  const size_t *range_start_key_len,
                                  const char *const *range_limit_key,
                                  const size_t *range_limit_key_len,
                                  uint64_t *sizes,
                                  char **errptr)
{
    const struct rows *rows = db->in_tables[family->id];
    const struct bytes from = bytes_of_chars(*range_start_key, *range_start_key_len);
    const struct bytes before = bytes_of_chars(*range_limit_key, *range_limit_key_len);

    (void)errptr;
    CHECK(num_ranges == 1);
    *sizes = 0;
    for (const struct row *row = rows_search(rows, ROW_FROM, from);
         row != NULL && rows_compare(row->key, before) < 0;
         row = rows_search(rows, ROW_AFTER, row->key))
        *sizes += row->key.len + row->value.len;
}

void rocksdb_flush_wal(rocksdb_t *db, unsigned char syncs, char **errptr)
{
    if (!syncs || db->options.is_in_memory || refuses_writes(db, errptr)) return;
    begin_writing(db);
    if (db->failure == NULL) db->failure = storage_sync_log(db);
    end_writing(db, errptr);
}

/* ---- writing --------------------------------------------------------------------------------- */

void write_apply(void *argument, struct bytes batch)
{
    rocksdb_t *db = argument;
    struct bytes rest = {batch.data + BATCH_HEADER_BYTES, batch.len - BATCH_HEADER_BYTES};

    memcpy(&db->sequence, batch.data, sizeof db->sequence);
    db->sequence--;
    pile_add(&db->memtable, rest.data, rest.len);
    for (struct operation operation; batch_decode(&operation, &rest); db->sequence++)
        batch_apply(&db->rows[operation.family], &operation);
}

static void add_time_suffixes(struct pile *out, const rocksdb_writebatch_t *batch)
{
    const uint32_t seconds = (uint32_t)(sim_clock_us(CLOCK_REALTIME) / SIM_SECOND);
    struct bytes rest = batch_operations(batch);
    struct pile value = {0};

    pile_add(out, batch->bytes.data, BATCH_HEADER_BYTES);
    for (struct operation operation; batch_decode(&operation, &rest);) {
        if (operation.kind == OPERATION_PUT) {
            value.len = 0;
            pile_add(&value, operation.value.data, operation.value.len);
            pile_add(&value, &seconds, TIME_SUFFIX_BYTES);
            operation.value = pile_bytes(&value);
        }
        batch_encode(out, &operation);
    }
    free(value.data);
}

static char *commit(rocksdb_t *db, const rocksdb_writeoptions_t *options, struct pile *batch)
{
    const bool logs = !options->skips_log && !db->options.is_in_memory;
    const uint64_t first = db->sequence + 1;

    memcpy(batch->data, &first, sizeof first);
    char *error = logs ? storage_append_to_log(db, pile_bytes(batch)) : NULL;
    if (error == NULL && logs && options->syncs) error = storage_sync_log(db);
    if (error != NULL) return error;
    write_apply(db, pile_bytes(batch));
    db->has_unlogged_writes |= !logs;
    return NULL;
}

void rocksdb_write(rocksdb_t *db,
                   const rocksdb_writeoptions_t *options,
                   rocksdb_writebatch_t *batch,
                   char **errptr)
{
    struct pile stamped = {0};

    if (refuses_writes(db, errptr)) return;
    if (options->syncs && options->skips_log) {
        *errptr = strdup("Invalid argument: Sync writes has to enable WAL.");
        return;
    }
    if (db->has_time_suffix) add_time_suffixes(&stamped, batch);
    begin_writing(db);
    if (db->failure == NULL)
        db->failure = commit(db, options, db->has_time_suffix ? &stamped : &batch->bytes);
    end_writing(db, errptr);
    free(stamped.data);
    if (is_memtable_full(db)) flush(db, false, NULL);
}

void rocksdb_write_writebatch_wi(rocksdb_t *db,
                                 const rocksdb_writeoptions_t *options,
                                 rocksdb_writebatch_wi_t *wbwi,
                                 char **errptr)
{
    rocksdb_write(db, options, wbwi->batch, errptr);
}

void rocksdb_put_cf(rocksdb_t *db,
                    const rocksdb_writeoptions_t *options,
                    rocksdb_column_family_handle_t *family,
                    const char *key,
                    size_t keylen,
                    const char *value,
                    size_t len,
                    char **errptr)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();

    rocksdb_writebatch_put_cf(batch, family, key, keylen, value, len);
    rocksdb_write(db, options, batch, errptr);
    rocksdb_writebatch_destroy(batch);
}
