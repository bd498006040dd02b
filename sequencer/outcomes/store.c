#include "sequencer/outcomes/store.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/db/db.h"

#define KEY_BYTES_MAX  (1 + sizeof(struct tag) + PLACE_BYTES + 1)
#define ROW_HEAD_BYTES (8 + 8 + 2)

/* In a row's count of earlier tags. */
#define HAS_CHANGES 0x8000u
#define IS_SILENT   0x4000u
_Static_assert(TAGS_MAX < IS_SILENT, "the count leaves room for the flags");

/* The database's memory is two memtables and the cache, which also holds the files' indexes. */
#define MEMTABLE_BYTES ((size_t)4 << 20)
#define CACHE_BYTES    ((size_t)8 << 20)
#define OPEN_FILES_MAX 64

#define ASIDE_MAX      100u

struct outcome_store {
    struct db *db;
    uint8_t header[OUTCOME_HEADER_BYTES]; /* of the last commit */
    struct tags tags;
    uint8_t *row; /* for encoding one */
    size_t row_capacity;
};

struct key {
    size_t len;
    uint8_t bytes[KEY_BYTES_MAX];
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

static struct key key_of_part(struct place place, uint32_t number)
{
    struct key key = {0};
    struct writer writer = writer_make(key.bytes, sizeof key.bytes);

    writer_u8(&writer, 'R');
    place_encode(&writer, place);
    writer_u32_be(&writer, number);
    key.len = writer.len;
    return key;
}

static struct bytes view_of(const struct key *key)
{
    return (struct bytes){key->bytes, key->len};
}

bool outcome_store_is_readable(const struct outcome_store *store)
{
    return !db_read_failed(store->db);
}

size_t outcome_store_held_bytes(const struct outcome_store *store)
{
    return db_held_bytes(store->db);
}

const char *outcome_store_failure(const struct outcome_store *store)
{
    return db_failure(store->db);
}

/* ---- reading --------------------------------------------------------------------------------- */

static bool decode_row(struct outcome_row *row, struct outcome_store *store, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);

    row->added = reader_u64(&reader);
    row->revised = reader_u64(&reader);
    const uint16_t count = reader_u16(&reader);
    row->earlier = reader_view(&reader, count % IS_SILENT * sizeof(struct tag));
    row->is_silent = (count & IS_SILENT) != 0;
    row->changes = (struct outcome_changes){0};
    if ((count & HAS_CHANGES) != 0) row->changes = outcome_changes_decode(&reader);
    if (outcome_decode(&row->outcome, reader_view(&reader, reader.left))) return true;
    db_fail_read(store->db, "Corruption: an outcome does not decode");
    return false;
}

bool outcome_store_get(struct outcome_row *ret_row, struct outcome_store *store, struct place place)
{
    const struct key key = key_of(NULL, place);
    const struct bytes value = db_get(store->db, DB_DEFAULT, view_of(&key));

    ret_row->place = place;
    return value.data != NULL && decode_row(ret_row, store, value);
}

struct bytes outcome_store_get_part(struct outcome_store *store,
                                    struct place place,
                                    uint32_t number)
{
    const struct key key = key_of_part(place, number);

    return db_get(store->db, DB_DEFAULT, view_of(&key));
}

static bool current_row(struct outcome_row *ret_row,
                        struct outcome_store *store,
                        const struct db_scan *keys)
{
    struct reader reader = reader_make(keys->key.data, keys->key.len);
    const bool is_index = reader_u8(&reader) == 'T';

    (void)reader_view(&reader, is_index ? sizeof(struct tag) : 0);
    ret_row->place = place_decode(&reader);
    return is_index ? outcome_store_get(ret_row, store, ret_row->place)
                    : decode_row(ret_row, store, keys->value);
}

bool outcome_store_scan(struct outcome_store *store, const struct outcome_scan *scan)
{
    /* With a zero byte more, each is the first key after its place. */
    const struct key lower = key_of(scan->tag, scan->after), upper = key_of(scan->tag, scan->until);
    struct db_scan keys = {.from = {lower.bytes, lower.len + 1},
                           .before = {upper.bytes, upper.len + 1},
                           .is_descending = scan->is_descending};
    struct outcome_row row;
    bool goes_on = true;

    if (place_compare(scan->after, scan->until) >= 0) return true;
    while (goes_on && db_next(store->db, &keys))
        if (current_row(&row, store, &keys)) goes_on = scan->visit(scan->context, &row);
    db_end(store->db, &keys);
    return goes_on;
}

/* A scan of one tag's keys, or of the rows. */
struct walk {
    const struct tag *tag;
    struct key lower;
    struct key upper;
    struct db_scan keys;
};

static void begin_walk(struct walk *walk, const struct tag *tag, const struct outcome_scan *scan)
{
    *walk = (struct walk){
        .tag = tag, .lower = key_of(tag, scan->after), .upper = key_of(tag, scan->until)};
    walk->keys = (struct db_scan){.from = {walk->lower.bytes, walk->lower.len + 1},
                                  .before = {walk->upper.bytes, walk->upper.len + 1},
                                  .is_descending = scan->is_descending};
}

static struct place place_of_walk(const struct walk *walk)
{
    struct reader reader = reader_make(walk->keys.key.data, walk->keys.key.len);

    (void)reader_view(&reader, walk->lower.len - PLACE_BYTES);
    return place_decode(&reader);
}

static bool walk_to(struct outcome_store *store, struct walk *walk, struct place place)
{
    const struct key key = key_of(walk->tag, place);

    return db_seek(store->db, &walk->keys, view_of(&key));
}

bool outcome_store_search(struct outcome_store *store,
                          const struct outcome_scan *scan,
                          const struct tag *tags,
                          uint32_t count)
{
    struct walk walks[OUTCOME_SEARCH_TAGS_MAX + 1]; /* the last one is of the rows */
    bool goes_on = true;

    CHECK(count >= 1 && count <= OUTCOME_SEARCH_TAGS_MAX && scan->tag == NULL);
    if (place_compare(scan->after, scan->until) >= 0) return true;
    for (uint32_t i = 0; i <= count; i++)
        begin_walk(&walks[i], i < count ? &tags[i] : NULL, scan);
    for (bool has_place = db_next(store->db, &walks[0].keys); has_place;) {
        struct outcome_row row = {.place = place_of_walk(&walks[0])};
        uint32_t at = 1;

        while (at <= count && (has_place = walk_to(store, &walks[at], row.place)) &&
               place_compare(place_of_walk(&walks[at]), row.place) == 0)
            at++;
        if (!has_place) break;
        if (at <= count || decode_row(&row, store, walks[count].keys.value))
            goes_on = scan->visit(scan->context, &row);
        /* Nothing matches before the next place of the walk that lacks this one. */
        has_place = goes_on && (at <= count ? walk_to(store, &walks[0], place_of_walk(&walks[at]))
                                            : db_next(store->db, &walks[0].keys));
    }
    for (uint32_t i = 0; i <= count; i++)
        db_end(store->db, &walks[i].keys);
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
        db_put(store->db, DB_DEFAULT, view_of(&key), value);
    else
        db_delete(store->db, DB_DEFAULT, view_of(&key));
    return key.len + value.len;
}

static struct bytes encode_row(struct outcome_store *store, const struct outcome_row *row)
{
    const bool has_changes = row->changes.parts > 0;
    const size_t capacity = ROW_HEAD_BYTES + row->earlier.len +
                            outcome_changes_bytes(&row->changes) + OUTCOME_HEAD_BYTES +
                            row->outcome.entries.len;

    if (capacity > store->row_capacity) {
        store->row = realloc(store->row, store->row_capacity = capacity);
        CHECK(store->row != NULL);
    }
    struct writer writer = writer_make(store->row, capacity);
    writer_u64(&writer, row->added);
    writer_u64(&writer, row->revised);
    writer_u16(&writer,
               (uint16_t)(row->earlier.len / sizeof(struct tag) | (has_changes ? HAS_CHANGES : 0) |
                          (row->is_silent ? IS_SILENT : 0)));
    if (row->earlier.len > 0) writer_copy(&writer, row->earlier.data, row->earlier.len);
    if (has_changes) outcome_changes_encode(&writer, &row->changes);
    outcome_encode(&writer, &row->outcome);
    CHECK(!writer.failed);
    return writer_view(&writer);
}

/* Puts or deletes a row and its keys in the index. Returns their bytes, with those of its further changes. */
static uint64_t write_row(struct outcome_store *store, const struct outcome_row *row, bool is_put)
{
    const struct bytes empty = text_view("");
    uint64_t bytes = row->changes.further_bytes +
                     write_key(store, key_of(NULL, row->place), encode_row(store, row), is_put);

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
    for (uint32_t number = 1; number < row->changes.parts; number++)
        (void)write_key(store, key_of_part(row->place, number), text_view(""), false);
}

void outcome_store_put_part(struct outcome_store *store,
                            struct place place,
                            uint32_t number,
                            struct bytes part)
{
    (void)write_key(store, key_of_part(place, number), part, true);
}

bool outcome_store_has_changes(const struct outcome_store *store)
{
    return db_batch_count(store->db) > 0;
}

void outcome_store_commit(struct outcome_store *store, const struct outcome_header *header)
{
    uint8_t bytes[OUTCOME_HEADER_BYTES];

    outcome_header_encode(bytes, header);
    if (!outcome_store_has_changes(store) && memcmp(bytes, store->header, sizeof bytes) == 0)
        return;
    memcpy(store->header, bytes, sizeof bytes);
    db_put(store->db, DB_DEFAULT, text_view("H"), (struct bytes){bytes, sizeof bytes});
    (void)db_commit(store->db);
}

void outcome_store_sync(struct outcome_store *store)
{
    db_sync(store->db);
}

/* ---- life ------------------------------------------------------------------------------------ */

static void tune(void *context,
                 rocksdb_options_t *options,
                 rocksdb_block_based_table_options_t *tables,
                 uint32_t family)
{
    rocksdb_cache_t *cache = rocksdb_cache_create_lru(CACHE_BYTES);

    (void)context;
    (void)family;
    rocksdb_block_based_options_set_block_cache(tables, cache);
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(tables, 1);
    rocksdb_options_set_max_log_file_size(options, MEMTABLE_BYTES);
    rocksdb_options_set_max_open_files(options, OPEN_FILES_MAX);
    rocksdb_options_set_write_buffer_size(options, MEMTABLE_BYTES);
    /* Small files and levels, so that compaction soon frees what was pruned. */
    rocksdb_options_set_target_file_size_base(options, 4 * MEMTABLE_BYTES);
    rocksdb_options_set_max_bytes_for_level_base(options, 4 * MEMTABLE_BYTES);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 1);
    rocksdb_cache_destroy(cache);
}

void outcome_store_retry(struct outcome_store *store)
{
    (void)db_retry(store->db);
}

static enum status read_header(struct outcome_header *ret_header,
                               struct db *db,
                               const char *directory,
                               struct error_line *error)
{
    const struct bytes value = db_get(db, DB_DEFAULT, text_view("H"));
    uint32_t version;

    if (value.data == NULL) return db_read_status(db, error);
    const enum status status = outcome_header_decode(ret_header, &version, value);
    if (status == ERR_VERSION)
        return error_line_set(error, status, "%s: format version %u, expected 1 to %u", directory,
                              version, OUTCOME_STORE_VERSION);
    if (status == OK) return OK;
    return error_line_set(error, status, "%s: the header does not decode", directory);
}

void outcome_store_release(struct outcome_store *store)
{
    db_release(store->db);
}

bool outcome_store_discard(struct outcome_store *store, struct outcome_header *ret_header)
{
    db_discard(store->db);
    memset(store->header, 0, sizeof store->header);
    *ret_header = (struct outcome_header){0};
    return read_header(ret_header, store->db, "", &(struct error_line){0}) == OK;
}

enum status outcome_store_open(struct outcome_store **ret_store,
                               struct outcome_header *ret_header,
                               const char *directory,
                               const struct db_gate *gate,
                               struct error_line *error)
{
    struct outcome_store *store = calloc(1, sizeof *store);

    CHECK(store != NULL);
    *ret_header = (struct outcome_header){0};
    store->db = db_new(&(struct db_options){
        .directory = directory, .holds_commits = true, .gate = gate, .tune = tune});
    enum status status = db_open(store->db, error);
    if (status == ERR_IO) db_fall_back(store->db);
    if (status == ERR_IO || status == OK)
        status = read_header(ret_header, store->db, directory, error);
    if (status == OK)
        *ret_store = store;
    else
        outcome_store_close(store);
    return status;
}

void outcome_store_close(struct outcome_store *store)
{
    if (store == NULL) return;
    db_free(store->db);
    free(store->row);
    free(store);
}

char *outcome_store_set_aside(const char *directory)
{
    for (unsigned number = 1; number <= ASIDE_MAX; number++) {
        char *aside;

        CHECK((number == 1 ? asprintf(&aside, "%s.old", directory)
                           : asprintf(&aside, "%s.old.%u", directory, number)) > 0);
        if (rename(directory, aside) == 0) return aside; /* fails if `aside` has files */
        free(aside);
    }
    return NULL;
}
