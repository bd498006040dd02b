#include "common/db/internal.h"

#define STEPS_BEFORE_SEEK 2u

static const char *chars(struct bytes bytes)
{
    return (const char *)bytes.data;
}

/* ---- reading --------------------------------------------------------------------------------- */

void db_release_value(struct db *db)
{
    if (db->value != NULL) rocksdb_pinnableslice_destroy(db->value);
    db->value = NULL;
    rocksdb_free(db->held_value);
    db->held_value = NULL;
}

struct bytes db_get(struct db *db, uint32_t family, struct bytes key)
{
    rocksdb_column_family_handle_t *const in = db->families[family];
    const char *value = NULL;
    char *reason = NULL;
    size_t len = 0;

    db_release_value(db);
    if (db->held != NULL) {
        value = db->held_value = rocksdb_writebatch_wi_get_from_batch_and_db(
            db->held, db->handle, db->reads, chars(key), key.len, &len, &reason);
    } else {
        db->value =
            in == NULL
                ? rocksdb_get_pinned(db->handle, db->reads, chars(key), key.len, &reason)
                : rocksdb_get_pinned_cf(db->handle, db->reads, in, chars(key), key.len, &reason);
        if (db->value != NULL) value = rocksdb_pinnableslice_value(db->value, &len);
    }
    db_note_read(db, reason);
    return (struct bytes){(const uint8_t *)value, u64_minus(len, db->suffix_bytes)};
}

static rocksdb_iterator_t *new_iterator(struct db *db,
                                        uint32_t family,
                                        rocksdb_readoptions_t *reads)
{
    return db->families[family] == NULL
               ? rocksdb_create_iterator(db->handle, reads)
               : rocksdb_create_iterator_cf(db->handle, reads, db->families[family]);
}

static void open_scan(struct db *db, struct db_scan *scan)
{
    const struct bytes from = scan->from, before = scan->before;

    scan->reads = rocksdb_readoptions_create();
    rocksdb_readoptions_set_fill_cache(scan->reads, !scan->skips_cache);
    if (from.len > 0)
        rocksdb_readoptions_set_iterate_lower_bound(scan->reads, chars(from), from.len);
    if (before.len > 0)
        rocksdb_readoptions_set_iterate_upper_bound(scan->reads, chars(before), before.len);
    scan->rows = new_iterator(db, scan->family, scan->reads);
    if (db->held != NULL)
        scan->rows = rocksdb_writebatch_wi_create_iterator_with_base(db->held, scan->rows);
}

static void begin_scan(struct db *db, struct db_scan *scan)
{
    const struct bytes from = scan->from, before = scan->before;

    open_scan(db, scan);
    if (scan->is_descending && before.len > 0)
        rocksdb_iter_seek_for_prev(scan->rows, chars(before), before.len);
    else if (scan->is_descending)
        rocksdb_iter_seek_to_last(scan->rows);
    else if (from.len > 0)
        rocksdb_iter_seek(scan->rows, chars(from), from.len);
    else
        rocksdb_iter_seek_to_first(scan->rows);
}

static bool is_lower(struct bytes a, struct bytes b)
{
    const int order = memcmp(a.data, b.data, u64_min(a.len, b.len));

    return order < 0 || (order == 0 && a.len < b.len);
}

static bool read_row(const struct db *db, struct db_scan *scan)
{
    if (!rocksdb_iter_valid(scan->rows)) return false;
    scan->key.data = (const uint8_t *)rocksdb_iter_key(scan->rows, &scan->key.len);
    scan->value.data = (const uint8_t *)rocksdb_iter_value(scan->rows, &scan->value.len);
    scan->value.len = u64_minus(scan->value.len, db->suffix_bytes);
    return true;
}

bool db_next(struct db *db, struct db_scan *scan)
{
    if (scan->rows == NULL)
        begin_scan(db, scan);
    else
        (scan->is_descending ? rocksdb_iter_prev : rocksdb_iter_next)(scan->rows);
    if (!read_row(db, scan)) return false;
    /* RocksDB does not apply the bounds to what is held. */
    if (scan->before.len > 0 && !is_lower(scan->key, scan->before))
        return scan->is_descending && db_next(db, scan);
    return scan->from.len == 0 || !is_lower(scan->key, scan->from);
}

static bool is_short_of(const struct db_scan *scan, struct bytes key)
{
    return scan->is_descending ? is_lower(key, scan->key) : is_lower(scan->key, key);
}

bool db_seek(struct db *db, struct db_scan *scan, struct bytes key)
{
    if (scan->rows == NULL) {
        open_scan(db, scan);
    } else {
        /* A step costs a fraction of a search. */
        for (uint32_t i = 0; i < STEPS_BEFORE_SEEK && is_short_of(scan, key); i++)
            if (!db_next(db, scan)) return false;
        if (!is_short_of(scan, key)) return true;
    }
    (scan->is_descending ? rocksdb_iter_seek_for_prev : rocksdb_iter_seek)(scan->rows, chars(key),
                                                                           key.len);
    return read_row(db, scan) && (scan->before.len == 0 || is_lower(scan->key, scan->before)) &&
           (scan->from.len == 0 || !is_lower(scan->key, scan->from));
}

void db_end(struct db *db, struct db_scan *scan)
{
    char *reason = NULL;

    if (scan->rows == NULL) return;
    rocksdb_iter_get_error(scan->rows, &reason);
    db_note_read(db, reason);
    rocksdb_iter_destroy(scan->rows);
    rocksdb_readoptions_destroy(scan->reads);
    scan->rows = NULL;
}

/* ---- writing --------------------------------------------------------------------------------- */

void db_put(struct db *db, uint32_t family, struct bytes key, struct bytes value)
{
    if (family == DB_DEFAULT)
        rocksdb_writebatch_put(db->batch, chars(key), key.len, chars(value), value.len);
    else
        rocksdb_writebatch_put_cf(db->batch, db->families[family], chars(key), key.len,
                                  chars(value), value.len);
}

void db_delete(struct db *db, uint32_t family, struct bytes key)
{
    if (family == DB_DEFAULT)
        rocksdb_writebatch_delete(db->batch, chars(key), key.len);
    else
        rocksdb_writebatch_delete_cf(db->batch, db->families[family], chars(key), key.len);
}

uint32_t db_batch_count(const struct db *db)
{
    return (uint32_t)rocksdb_writebatch_count(db->batch);
}

size_t db_batch_bytes(const struct db *db)
{
    size_t len;

    (void)rocksdb_writebatch_data(db->batch, &len);
    return len;
}

size_t db_held_bytes(const struct db *db)
{
    size_t len = 0;

    if (db->held != NULL && db_failure(db) != NULL)
        (void)rocksdb_writebatch_wi_data(db->held, &len);
    return len;
}

static rocksdb_writebatch_wi_t *held_of(struct db *db)
{
    if (db->held == NULL) db->held = rocksdb_writebatch_wi_create(0, true);
    return db->held;
}

static void hold_put(void *held, const char *key, size_t key_len, const char *value, size_t len)
{
    rocksdb_writebatch_wi_put(held, key, key_len, value, len);
}

static void hold_delete(void *held, const char *key, size_t key_len)
{
    rocksdb_writebatch_wi_delete(held, key, key_len);
}

void db_hold(struct db *db, rocksdb_writebatch_t *batch)
{
    rocksdb_writebatch_iterate(batch, held_of(db), hold_put, hold_delete);
}

bool db_write(struct db *db, rocksdb_writebatch_t *batch)
{
    char *reason = NULL;

    if (db_failure(db) == NULL) rocksdb_write(db->handle, db->writes, batch, &reason);
    db_note(db, reason);
    return db_failure(db) == NULL;
}

bool db_commit(struct db *db)
{
    const struct db_gate *gate = db->options.gate;
    const bool waits = gate != NULL && (gate->reached < gate->needed || db->waiting != NULL);
    const bool is_written = !waits && db_write(db, db->batch);

    if (!is_written && gate != NULL)
        db_enqueue(db);
    else if (!is_written && db->options.holds_commits)
        db_hold(db, db->batch);
    rocksdb_writebatch_clear(db->batch);
    return db_failure(db) == NULL;
}

/* ---- files ----------------------------------------------------------------------------------- */

void db_sync(struct db *db)
{
    char *reason = NULL;

    if (db->memory == NULL) rocksdb_flush_wal(db->handle, 1, &reason);
    rocksdb_free(reason);
}

void db_compact(struct db *db, uint32_t family, struct bytes from, struct bytes until)
{
    rocksdb_compact_range_cf(db->handle, db->families[family], chars(from), from.len, chars(until),
                             until.len);
}

/* RocksDB's reason of a failure, or NULL. */
static char *flush(struct db *db, uint32_t family, bool waits)
{
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    char *reason = NULL;

    rocksdb_flushoptions_set_wait(options, waits);
    if (db->families[family] == NULL)
        rocksdb_flush(db->handle, options, &reason);
    else
        rocksdb_flush_cf(db->handle, options, db->families[family], &reason);
    rocksdb_flushoptions_destroy(options);
    return reason;
}

void db_flush(struct db *db, uint32_t family, bool waits)
{
    if (db_failure(db) == NULL) db_note(db, flush(db, family, waits));
}

bool db_flush_all(struct db *db)
{
    char *reason = NULL;

    for (uint32_t family = 0; family < db->families_count && reason == NULL; family++)
        reason = flush(db, family, true);
    const bool is_flushed = reason == NULL;
    rocksdb_free(reason);
    return is_flushed;
}
