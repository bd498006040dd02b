#include "consensus/store/meta.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/log.h"
#include "consensus/store/meta_internal.h"

struct store_cursor {
    rocksdb_iterator_t *iterator;
    bool started;
};

bool store_is_damage(const char *error)
{
    /* RocksDB also calls corrupt what it only may not read: "Corruption: Can't access ...: IO error: ..." */
    if (strstr(error, "IO error") != NULL) return strstr(error, "No such file") != NULL;
    return strncmp(error, "Corruption", strlen("Corruption")) == 0;
}

enum status store_status_of(char *error)
{
    if (error == NULL) return OK;
    const bool damage = store_is_damage(error);
    log_error("store: %s", error);
    rocksdb_free(error);
    return damage ? ERR_CORRUPT : ERR_IO;
}

bool store_is_rejoined(const struct store *store)
{
    return store->identity.rejoined;
}

uint64_t store_directory_bytes(const char *path)
{
    DIR *directory = opendir(path);
    const struct dirent *entry;
    struct stat found;
    uint64_t sum = 0;

    if (directory == NULL) return 0;
    while ((entry = readdir(directory)) != NULL)
        if (fstatat(dirfd(directory), entry->d_name, &found, 0) == 0 && S_ISREG(found.st_mode))
            sum += (uint64_t)found.st_blocks * S_BLKSIZE;
    (void)closedir(directory);
    return sum;
}

uint64_t store_bytes(const struct store *store)
{
    return store_directory_bytes(store->path);
}

/* ---- writing --------------------------------------------------------------------------------- */

static int key_compare(const void *a, size_t a_len, const void *b, size_t b_len)
{
    const int order = memcmp(a, b, a_len < b_len ? a_len : b_len);
    if (order != 0) return order;
    return a_len < b_len ? -1 : a_len > b_len;
}

/* The first row from the namespace on, or the key if that is lower. After a failed search, the start of the namespace. */
static struct store_floor find_floor(struct store *store,
                                     const struct store_change *change,
                                     namespace_t ns)
{
    struct store_floor floor = {.is_known = true, .len = ns > 0, .bytes = {ns}};
    struct store_cursor *cursor =
        store_cursor_open(store, change->table, (struct bytes){floor.bytes, floor.len});
    const struct store_floor start = floor;
    struct bytes key, value;

    if (!store_cursor_next(cursor, &key, &value) ||
        key_compare(change->key.data, change->key.len, key.data, key.len) < 0)
        key = change->key;
    floor.len = u64_min(key.len, sizeof floor.bytes);
    memcpy(floor.bytes, key.data, floor.len);
    return store_cursor_close(cursor) == OK ? floor : start;
}

static struct store_floor *floor_of(struct store *store, const struct store_change *change)
{
    const namespace_t first = change->key.data[0];
    const namespace_t ns = table_is_by_index(change->table) && first < NAMESPACES_MAX ? first : 0;
    struct store_floor *floor = &store->floors[change->table][ns];

    if (!floor->is_known) *floor = find_floor(store, change, ns);
    return floor;
}

/* Deletes from the table's floor up to the key, and moves the floor there. A key at or below the
 * floor has nothing below it. */
static void store_apply_delete_below(struct store *store, const struct store_change *change)
{
    uint8_t *floor = floor_of(store, change)->bytes;
    size_t *floor_len = &floor_of(store, change)->len;

    CHECK(change->key.len <= CORE_KEY_BYTES_MAX);
    if (key_compare(change->key.data, change->key.len, floor, *floor_len) <= 0) return;
    rocksdb_writebatch_delete_range_cf(store->write_batch, store->families[change->table],
                                       (const char *)floor, *floor_len,
                                       (const char *)change->key.data, change->key.len);
    memcpy(floor, change->key.data, change->key.len);
    *floor_len = change->key.len;
}

static void store_apply(struct store *store, const struct store_change *change)
{
    const char *key = (const char *)change->key.data;
    struct store_floor *floor = floor_of(store, change);

    switch (change->kind) {
    case STORE_PUT:
        /* A row below the floor: the next delete_below has to look there again. */
        if (key_compare(key, change->key.len, floor->bytes, floor->len) < 0) {
            memcpy(floor->bytes, key, change->key.len);
            floor->len = change->key.len;
        }
        rocksdb_writebatch_put_cf(store->write_batch, store->families[change->table], key,
                                  change->key.len, (const char *)change->value.data,
                                  change->value.len);
        return;
    case STORE_DELETE:
        rocksdb_writebatch_delete_cf(store->write_batch, store->families[change->table], key,
                                     change->key.len);
        return;
    case STORE_DELETE_BELOW:
        store_apply_delete_below(store, change);
        return;
    }
    CHECK(false);
}

/* Every start flushes a small file for each table, and RocksDB merges only files whose keys overlap. Those of the history ascend,
 * so its last rows are written again. */
static void repeat_last_rows(struct store *store)
{
    for (enum core_table table = 0; table < CORE_TABLES; table++) {
        if (!table_is_history(table)) continue;
        rocksdb_iterator_t *rows =
            rocksdb_create_iterator_cf(store->db, store->read_options, store->families[table]);
        size_t key_len, len;

        rocksdb_iter_seek_to_last(rows);
        if (rocksdb_iter_valid(rows)) {
            const char *key = rocksdb_iter_key(rows, &key_len),
                       *value = rocksdb_iter_value(rows, &len);

            rocksdb_writebatch_put_cf(store->write_batch, store->families[table], key, key_len,
                                      value, len);
        }
        rocksdb_iter_destroy(rows);
    }
}

enum status store_commit(struct store *store, struct store_batch *const *batches, size_t count)
{
    if (!store->failed && !store_mark_write(store)) store->failed = true;
    if (store->failed) return ERR_IO;

    rocksdb_writebatch_clear(store->write_batch);
    if (!store->has_committed) repeat_last_rows(store);
    store->has_committed = true;
    for (size_t i = 0; i < count; i++) {
        struct store_change change;
        size_t offset = 0;
        while (store_batch_next(batches[i], &change, &offset))
            store_apply(store, &change);
    }

    char *error = NULL;
    rocksdb_write(store->db, store->write_options, store->write_batch, &error);
    rocksdb_writebatch_clear(store->write_batch);
    if (store_status_of(error) == OK) return OK;
    store->failed = true;
    return ERR_IO;
}

/* ---- reading --------------------------------------------------------------------------------- */

enum status store_get(struct store *store,
                      uint8_t **ret_value,
                      size_t *ret_len,
                      enum core_table table,
                      struct bytes key)
{
    char *error = NULL;
    size_t len = 0;

    CHECK(table < CORE_TABLES);
    char *value = rocksdb_get_cf(store->db, store->read_options, store->families[table],
                                 (const char *)key.data, key.len, &len, &error);
    const enum status status = store_status_of(error);
    if (status != OK) return status;
    if (value == NULL) return ERR_NOT_FOUND;
    *ret_value = (uint8_t *)value;
    *ret_len = len;
    return OK;
}

struct store_cursor *store_cursor_open(struct store *store,
                                       enum core_table table,
                                       struct bytes from)
{
    struct store_cursor *cursor = calloc(1, sizeof *cursor);

    CHECK(cursor != NULL);
    CHECK(table < CORE_TABLES);
    if (store->families[table] == NULL) return cursor; /* TABLE_PROOFS, after store_check */
    cursor->iterator =
        rocksdb_create_iterator_cf(store->db, store->read_options, store->families[table]);
    if (from.len == 0) {
        rocksdb_iter_seek_to_first(cursor->iterator);
    } else {
        rocksdb_iter_seek(cursor->iterator, (const char *)from.data, from.len);
    }
    return cursor;
}

bool store_cursor_next(struct store_cursor *cursor, struct bytes *ret_key, struct bytes *ret_value)
{
    if (cursor->iterator == NULL) return false;
    if (cursor->started && rocksdb_iter_valid(cursor->iterator))
        rocksdb_iter_next(cursor->iterator);
    cursor->started = true;
    if (!rocksdb_iter_valid(cursor->iterator)) return false;

    ret_key->data = (const uint8_t *)rocksdb_iter_key(cursor->iterator, &ret_key->len);
    ret_value->data = (const uint8_t *)rocksdb_iter_value(cursor->iterator, &ret_value->len);
    return true;
}

enum status store_cursor_close(struct store_cursor *cursor)
{
    char *error = NULL;

    if (cursor->iterator != NULL) {
        rocksdb_iter_get_error(cursor->iterator, &error);
        rocksdb_iter_destroy(cursor->iterator);
    }
    free(cursor);
    return store_status_of(error);
}

authority_t store_member(const struct store *store)
{
    return store->identity.self;
}

uint64_t store_number(struct store *store, struct bytes name)
{
    uint8_t *value;
    size_t len;

    if (store_get(store, &value, &len, TABLE_META, name) != OK) return 0;
    struct reader reader = reader_make(value, len);
    const uint64_t number = reader_u64(&reader);
    free(value);
    return number;
}
