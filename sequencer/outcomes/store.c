#include "sequencer/outcomes/store.h"

#include <stdio.h>
#include <stdlib.h>

#include "sequencer/outcomes/database.h"

#define MAGIC         "DSNOUTCM"
#define MAGIC_BYTES   (sizeof MAGIC - 1)
#define HEADER_BYTES  (MAGIC_BYTES + 4 + sizeof(struct digest) + 7 * 8 + 2 * PLACE_BYTES)
#define KEY_BYTES_MAX (1 + sizeof(struct tag) + PLACE_BYTES + 1)
#define ROW_BYTES_MAX (8 + 8 + 2 + TAGS_MAX * sizeof(struct tag) + OUTCOME_BYTES_MAX)

/* The database's memory is two memtables and the cache, which also holds the files' indexes. */
#define MEMTABLE_BYTES ((size_t)4 << 20)
#define CACHE_BYTES    ((size_t)8 << 20)
#define OPEN_FILES_MAX 64

struct outcome_store {
    rocksdb_env_t *memory; /* NULL: on disk */
    rocksdb_t *db;
    rocksdb_readoptions_t *reads;
    rocksdb_writeoptions_t *writes;
    rocksdb_writebatch_t *batch;
    rocksdb_pinnableslice_t *value; /* of the last get */
    char failure[256];
    uint8_t header[HEADER_BYTES]; /* as it is stored */
    struct tags tags;
    uint8_t row[ROW_BYTES_MAX];
};

struct key {
    size_t len;
    char bytes[KEY_BYTES_MAX];
};

/* Of a row if `tag` is NULL, and otherwise of the index. */
static struct key key_of(const struct tag *tag, struct place place)
{
    struct key key = {0};
    struct writer writer = writer_make(key.bytes, sizeof key.bytes);

    writer_u8(&writer, tag == NULL ? 'O' : 'T');
    if (tag != NULL) writer_copy(&writer, tag->bytes, sizeof tag->bytes);
    place_encode(&writer, place);
    key.len = writer.len;
    return key;
}

static void fail(struct outcome_store *store, const char *reason)
{
    if (store->failure[0] == '\0')
        (void)snprintf(store->failure, sizeof store->failure, "%s", reason);
}

/* Takes RocksDB's `reason`, which is NULL after a success. */
static void note(struct outcome_store *store, char *reason)
{
    if (reason != NULL) fail(store, reason);
    rocksdb_free(reason);
}

const char *outcome_store_failure(const struct outcome_store *store)
{
    return store->failure[0] == '\0' ? NULL : store->failure;
}

/* ---- reading --------------------------------------------------------------------------------- */

static void release_value(struct outcome_store *store)
{
    if (store->value != NULL) rocksdb_pinnableslice_destroy(store->value);
    store->value = NULL;
}

static bool get_value(struct bytes *ret_value, struct outcome_store *store, const struct key *key)
{
    char *reason = NULL;

    release_value(store);
    store->value = rocksdb_get_pinned(store->db, store->reads, key->bytes, key->len, &reason);
    note(store, reason);
    if (store->value == NULL) return false;
    ret_value->data = (const uint8_t *)rocksdb_pinnableslice_value(store->value, &ret_value->len);
    return true;
}

static bool decode_row(struct outcome_row *row, struct outcome_store *store, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);

    row->added = reader_u64(&reader);
    row->revised = reader_u64(&reader);
    row->earlier = reader_view(&reader, reader_u16(&reader) * sizeof(struct tag));
    if (outcome_decode(&row->outcome, reader_view(&reader, reader.left))) return true;
    fail(store, "Corruption: an outcome does not decode");
    return false;
}

bool outcome_store_get(struct outcome_row *ret_row, struct outcome_store *store, struct place place)
{
    const struct key key = key_of(NULL, place);
    struct bytes value;

    ret_row->place = place;
    return get_value(&value, store, &key) && decode_row(ret_row, store, value);
}

static bool current_row(struct outcome_row *ret_row,
                        struct outcome_store *store,
                        const rocksdb_iterator_t *keys)
{
    struct bytes key, value;

    key.data = (const uint8_t *)rocksdb_iter_key(keys, &key.len);
    struct reader reader = reader_make(key.data, key.len);
    const bool is_index = reader_u8(&reader) == 'T';
    (void)reader_view(&reader, is_index ? sizeof(struct tag) : 0);
    ret_row->place = place_decode(&reader);
    if (is_index) return outcome_store_get(ret_row, store, ret_row->place);
    value.data = (const uint8_t *)rocksdb_iter_value(keys, &value.len);
    return decode_row(ret_row, store, value);
}

bool outcome_store_scan(struct outcome_store *store, const struct outcome_scan *scan)
{
    /* With a zero byte more, each is the first key after its place. */
    const struct key lower = key_of(scan->tag, scan->after), upper = key_of(scan->tag, scan->until);
    struct outcome_row row;
    char *reason = NULL;
    bool goes_on = true;

    if (place_compare(scan->after, scan->until) >= 0) return true;
    rocksdb_readoptions_t *bounds = rocksdb_readoptions_create();
    rocksdb_readoptions_set_iterate_lower_bound(bounds, lower.bytes, lower.len + 1);
    rocksdb_readoptions_set_iterate_upper_bound(bounds, upper.bytes, upper.len + 1);
    rocksdb_iterator_t *keys = rocksdb_create_iterator(store->db, bounds);

    (scan->is_descending ? rocksdb_iter_seek_to_last : rocksdb_iter_seek_to_first)(keys);
    while (goes_on && rocksdb_iter_valid(keys)) {
        if (current_row(&row, store, keys)) goes_on = scan->visit(scan->context, &row);
        if (goes_on) (scan->is_descending ? rocksdb_iter_prev : rocksdb_iter_next)(keys);
    }
    rocksdb_iter_get_error(keys, &reason);
    note(store, reason);
    rocksdb_iter_destroy(keys);
    rocksdb_readoptions_destroy(bounds);
    return goes_on;
}

static bool take_first(void *context, const struct outcome_row *row)
{
    *(struct outcome_row *)context = *row;
    return false;
}

bool outcome_store_find(struct outcome_row *ret_row,
                        struct outcome_store *store,
                        const struct tag *tag,
                        struct place after)
{
    const struct outcome_scan scan = {.tag = tag,
                                      .after = after,
                                      .until = place_last(UINT64_MAX),
                                      .visit = take_first,
                                      .context = ret_row};

    return !outcome_store_scan(store, &scan);
}

/* ---- writing --------------------------------------------------------------------------------- */

static uint64_t write_key(struct outcome_store *store,
                          struct key key,
                          struct bytes value,
                          bool is_put)
{
    if (is_put)
        rocksdb_writebatch_put(store->batch, key.bytes, key.len, (const char *)value.data,
                               value.len);
    else
        rocksdb_writebatch_delete(store->batch, key.bytes, key.len);
    return key.len + value.len;
}

/* Puts or deletes a row and its keys in the index. Returns their bytes. */
static uint64_t write_row(struct outcome_store *store, const struct outcome_row *row, bool is_put)
{
    const struct bytes empty = {store->row, 0};
    struct writer writer = writer_make(store->row, sizeof store->row);

    writer_u64(&writer, row->added);
    writer_u64(&writer, row->revised);
    writer_u16(&writer, (uint16_t)(row->earlier.len / sizeof(struct tag)));
    if (row->earlier.len > 0) writer_copy(&writer, row->earlier.data, row->earlier.len);
    outcome_encode(&writer, &row->outcome);
    uint64_t bytes = write_key(store, key_of(NULL, row->place), writer_view(&writer), is_put);

    tags_of_outcome(&store->tags, &row->outcome);
    tags_merge(&store->tags, row->earlier);
    for (uint32_t i = 0; i < store->tags.count; i++)
        bytes += write_key(store, key_of(&store->tags.items[i], row->place), empty, is_put);
    return bytes;
}

void outcome_store_put(struct outcome_store *store,
                       struct outcome_header *header,
                       const struct outcome_row *row)
{
    header->rows++;
    header->bytes += write_row(store, row, true);
    header->last = place_max(header->last, row->place);
}

void outcome_store_remove(struct outcome_store *store,
                          struct outcome_header *header,
                          const struct outcome_row *row)
{
    header->rows = u64_minus(header->rows, 1);
    header->bytes = u64_minus(header->bytes, write_row(store, row, false));
}

bool outcome_store_has_changes(const struct outcome_store *store)
{
    return rocksdb_writebatch_count(store->batch) > 0;
}

void outcome_store_commit(struct outcome_store *store, const struct outcome_header *header)
{
    uint8_t bytes[HEADER_BYTES];
    struct writer writer = writer_make(bytes, sizeof bytes);
    char *reason = NULL;

    writer_copy(&writer, MAGIC, MAGIC_BYTES);
    writer_u32(&writer, OUTCOME_STORE_VERSION);
    writer_copy(&writer, header->identity.bytes, sizeof header->identity.bytes);
    writer_u64(&writer, header->forcings);
    writer_u64(&writer, header->stale_until);
    writer_u64(&writer, header->complete_from);
    writer_u64(&writer, header->through);
    writer_u64(&writer, header->finalized);
    place_encode(&writer, header->floor);
    place_encode(&writer, header->last);
    writer_u64(&writer, header->rows);
    writer_u64(&writer, header->bytes);
    CHECK(!writer.failed && writer.len == sizeof bytes);
    if (!outcome_store_has_changes(store) && memcmp(bytes, store->header, sizeof bytes) == 0)
        return;
    memcpy(store->header, bytes, sizeof bytes);
    rocksdb_writebatch_put(store->batch, "H", 1, (const char *)bytes, sizeof bytes);
    rocksdb_write(store->db, store->writes, store->batch, &reason);
    rocksdb_writebatch_clear(store->batch);
    note(store, reason);
}

void outcome_store_sync(struct outcome_store *store)
{
    char *reason = NULL;

    if (store->memory == NULL) rocksdb_flush_wal(store->db, 1, &reason);
    rocksdb_free(reason); /* the next write fails too */
}

/* ---- life ------------------------------------------------------------------------------------ */

static void open_database(struct outcome_store *store, const char *directory)
{
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_block_based_table_options_t *tables = rocksdb_block_based_options_create();
    rocksdb_cache_t *cache = rocksdb_cache_create_lru(CACHE_BYTES);
    char *reason = NULL;

    rocksdb_block_based_options_set_block_cache(tables, cache);
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(tables, 1);
    rocksdb_options_set_block_based_table_factory(options, tables);
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_set_keep_log_file_num(options, 2);
    rocksdb_options_set_max_log_file_size(options, MEMTABLE_BYTES);
    rocksdb_options_set_max_manifest_file_size(options, MEMTABLE_BYTES);
    rocksdb_options_set_max_open_files(options, OPEN_FILES_MAX);
    rocksdb_options_set_compression(options, rocksdb_no_compression);
    rocksdb_options_set_write_buffer_size(options, MEMTABLE_BYTES);
    /* Small files and levels, so that compaction soon frees what was pruned. */
    rocksdb_options_set_target_file_size_base(options, 4 * MEMTABLE_BYTES);
    rocksdb_options_set_max_bytes_for_level_base(options, 4 * MEMTABLE_BYTES);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 1);
    if (directory == NULL) {
        store->memory = rocksdb_create_mem_env();
        rocksdb_options_set_env(options, store->memory);
        rocksdb_writeoptions_disable_WAL(store->writes, 1);
        store->db = rocksdb_open(options, "/outcomes", &reason);
    } else {
        store->db = database_open(options, directory, &reason);
    }
    note(store, reason);
    rocksdb_cache_destroy(cache);
    rocksdb_block_based_options_destroy(tables);
    rocksdb_options_destroy(options);
}

/* Returns the format version. */
static uint32_t read_header(struct outcome_header *ret_header, struct outcome_store *store)
{
    char magic[MAGIC_BYTES];
    struct bytes value;

    *ret_header = (struct outcome_header){0};
    if (store->db == NULL || !get_value(&value, store, &(struct key){1, "H"}))
        return OUTCOME_STORE_VERSION;
    struct reader reader = reader_make(value.data, value.len);
    reader_copy(&reader, magic, sizeof magic);
    const uint32_t version = reader_u32(&reader);
    if (memcmp(magic, MAGIC, sizeof magic) != 0) reader_fail(&reader);
    if (!reader.failed && version != OUTCOME_STORE_VERSION) return version;
    reader_copy(&reader, ret_header->identity.bytes, sizeof ret_header->identity.bytes);
    ret_header->forcings = reader_u64(&reader);
    ret_header->stale_until = reader_u64(&reader);
    ret_header->complete_from = reader_u64(&reader);
    ret_header->through = reader_u64(&reader);
    ret_header->finalized = reader_u64(&reader);
    ret_header->floor = place_decode(&reader);
    ret_header->last = place_decode(&reader);
    ret_header->rows = reader_u64(&reader);
    ret_header->bytes = reader_u64(&reader);
    if (!reader_done(&reader)) fail(store, "Corruption: the header does not decode");
    return OUTCOME_STORE_VERSION;
}

enum status outcome_store_open(struct outcome_store **ret_store,
                               struct outcome_header *ret_header,
                               const char *directory,
                               struct error_line *error)
{
    struct outcome_store *store = calloc(1, sizeof *store);
    const char *name = directory != NULL ? directory : "memory";
    enum status status = OK;

    CHECK(store != NULL);
    store->reads = rocksdb_readoptions_create();
    store->writes = rocksdb_writeoptions_create();
    store->batch = rocksdb_writebatch_create();
    open_database(store, directory);
    const uint32_t version = read_header(ret_header, store);
    if (version != OUTCOME_STORE_VERSION) {
        status = error_line_set(error, ERR_VERSION, "%s: format version %u, expected %u", name,
                                version, OUTCOME_STORE_VERSION);
    } else if (store->failure[0] != '\0') {
        const bool is_corrupt = strstr(store->failure, "Corruption") == store->failure;
        status = error_line_set(error, is_corrupt ? ERR_CORRUPT : ERR_IO, "%s: %s", name,
                                store->failure);
    }
    if (status == OK)
        *ret_store = store;
    else
        outcome_store_close(store);
    return status;
}

void outcome_store_close(struct outcome_store *store)
{
    if (store == NULL) return;
    release_value(store);
    if (store->db != NULL) rocksdb_close(store->db);
    if (store->memory != NULL) rocksdb_env_destroy(store->memory);
    rocksdb_writebatch_destroy(store->batch);
    rocksdb_writeoptions_destroy(store->writes);
    rocksdb_readoptions_destroy(store->reads);
    free(store);
}

void outcome_store_destroy(const char *directory)
{
    rocksdb_options_t *options = rocksdb_options_create();
    char *reason = NULL;

    rocksdb_destroy_db(options, directory, &reason);
    rocksdb_free(reason); /* the next open reports it */
    rocksdb_options_destroy(options);
}
