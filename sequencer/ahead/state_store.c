#include "sequencer/ahead/state_store.h"

#include <errno.h>
#include <sodium/crypto_shorthash.h>
#include <stdlib.h>

#include "common/db/db.h"
#include "rollup-kernel/host/host.h"

#define MAGIC        "DSNSTATE"
#define MAGIC_BYTES  (sizeof MAGIC - 1)
#define HEADER_BYTES (MAGIC_BYTES + 4 + sizeof(struct state_identity) + 1 + 8)
_Static_assert(sizeof(struct state_identity) == 84, "it is stored as it is in memory");

/* Small, because a restart replays the write-ahead log of the memtable. */
#define MEMTABLE_BYTES   ((size_t)8 << 20)

#define PIECE_NAME_BYTES 5u /* after the path */

#define HEADER_KEY       "H"
enum record_kind { VIEW = 'S', BASE = 'U', NOT_IN_BASE = 'X' };

struct state_store {
    char *directory;
    struct db *db;
    uint64_t checksum;
    uint32_t version; /* of the files */
};

void saved_state_clear(struct saved_state *state)
{
    durable_close(state->view);
    durable_close(state->base);
    state->view = state->base = NULL;
}

static void tune(void *context,
                 rocksdb_options_t *options,
                 rocksdb_block_based_table_options_t *tables,
                 uint32_t family)
{
    (void)context;
    (void)tables;
    (void)family;
    rocksdb_options_set_max_log_file_size(options, MEMTABLE_BYTES);
    rocksdb_options_set_write_buffer_size(options, MEMTABLE_BYTES);
}

struct state_store *state_store_new(const char *directory)
{
    struct state_store *store = calloc(1, sizeof *store);

    CHECK(store != NULL);
    store->directory = strdup(directory);
    CHECK(store->directory != NULL);
    store->db =
        db_new(&(struct db_options){.directory = directory, .log = DB_LOG_SYNCED, .tune = tune});
    return store;
}

void state_store_close(struct state_store *store)
{
    db_free(store->db);
    free(store->directory);
    free(store);
}

/* The hash of the key, under a key of zeros and padded with zeros, is the key for the hash of the value. */
static uint64_t record_hash(struct bytes key, struct bytes value)
{
    static const uint8_t zeros[crypto_shorthash_KEYBYTES];
    uint8_t inner[crypto_shorthash_KEYBYTES] = {0}, hash[crypto_shorthash_BYTES];

    crypto_shorthash_siphash24(inner, key.data, key.len, zeros);
    crypto_shorthash_siphash24(hash, value.data, value.len, inner);
    struct reader reader = reader_make(hash, sizeof hash);
    return reader_u64(&reader);
}

/* ---- loading --------------------------------------------------------------------------------- */

static void shorten(struct durable *tree, struct bytes path, size_t len)
{
    struct bytes value;

    if (!durable_value(&value, tree, path) || value.len <= len) return;
    struct durable *holder = durable_snapshot(tree); /* keeps `value` alive */
    durable_set(tree, path, (struct bytes){value.data, len});
    durable_close(holder);
}

static bool take_record(struct saved_state *state,
                        uint32_t version,
                        struct bytes key,
                        struct bytes value)
{
    if (key.len == 0) return false;
    struct bytes path = {key.data + 1, key.len - 1};
    size_t offset = 0;

    if (path.len > PIECE_NAME_BYTES && path.data[path.len - PIECE_NAME_BYTES] == 0) {
        path.len -= PIECE_NAME_BYTES;
        struct reader number = reader_make(path.data + path.len + 1, sizeof(uint32_t));
        offset = (size_t)reader_u32_be(&number) * STATE_STORE_PIECE_BYTES;
    }
    if (durable_check_deep_path(path) != 0 || value.len > DURABLE_VALUE_BYTES_MAX) return false;
    if (key.data[0] == VIEW) return durable_write(state->view, path, offset, value) == 0;

    /* Keys are sorted, so the view is complete. */
    if (state->base == NULL) state->base = durable_snapshot(state->view);
    if (key.data[0] == BASE) {
        if (durable_write(state->base, path, offset, value) != 0) return false;
        if (value.len < STATE_STORE_PIECE_BYTES || version == 1)
            shorten(state->base, path, offset + value.len);
    } else if (offset > 0) {
        shorten(state->base, path, offset);
    } else {
        durable_delete_value(state->base, path);
    }
    return key.data[0] == BASE || key.data[0] == NOT_IN_BASE;
}

static enum status read_records(struct state_store *store,
                                struct saved_state *state,
                                struct db_scan *records,
                                struct error_line *error)
{
    char magic[MAGIC_BYTES] = {0};
    uint64_t sum = 0;

    if (!db_next(store->db, records) || records->key.len != 1 ||
        records->key.data[0] != *HEADER_KEY)
        return OK;
    struct reader header = reader_make(records->value.data, records->value.len);
    reader_copy(&header, magic, sizeof magic);
    const uint32_t version = reader_u32(&header);
    bool good = !header.failed && memcmp(magic, MAGIC, sizeof magic) == 0;
    if (good && (version == 0 || version > STATE_STORE_VERSION))
        return error_line_set(error, ERR_VERSION, "%s: format version %u, expected 1 to %u",
                              store->directory, version, STATE_STORE_VERSION);
    reader_copy(&header, &state->identity, sizeof state->identity);
    const bool has_base = reader_u8(&header) != 0;
    store->checksum = reader_u64(&header);
    store->version = version;
    good = good && reader_done(&header);

    state->view = durable_new();
    while (good && db_next(store->db, records)) {
        good = take_record(state, version, records->key, records->value);
        sum += record_hash(records->key, records->value);
    }
    if (has_base && state->base == NULL) state->base = durable_snapshot(state->view);
    if (good && sum == store->checksum && has_base == (state->base != NULL)) return OK;
    return error_line_set(error, ERR_CORRUPT,
                          "%s: the records do not match the header and its checksum",
                          store->directory);
}

/* RocksDB does not call these corruption, but waiting mends none: a missing file, or one that it does not understand. */
static bool is_lasting(const char *reason)
{
    return strstr(reason, strerror(ENOENT)) != NULL ||
           strstr(reason, "Invalid argument: ") != NULL ||
           strstr(reason, "Not implemented: ") != NULL;
}

enum status state_store_load(struct state_store *store,
                             struct saved_state *ret_state,
                             struct error_line *error)
{
    struct db_scan records = {.from = text_view(HEADER_KEY), .skips_cache = true};

    *ret_state = (struct saved_state){0};
    enum status status = db_open(store->db, error);
    if (status == ERR_IO)
        db_fall_back(store->db);
    else if (status != OK)
        return status;
    status = read_records(store, ret_state, &records, error);
    db_end(store->db, &records);
    if (db_read_failed(store->db)) status = db_read_status(store->db, error);
    if (status != OK) saved_state_clear(ret_state);
    return status == ERR_IO && is_lasting(error->text) ? ERR_CORRUPT : status;
}

/* ---- saving ---------------------------------------------------------------------------------- */

struct saving {
    struct state_store *store;
    const struct saved_state *before;
    const struct saved_state *after;
    bool view_is_done;
};

/* The values of one path in one state, as a version stores them. `data` is NULL where there is none. */
struct values {
    struct bytes view;
    struct bytes base;
    size_t piece_bytes;
};

/* Those of one piece. */
struct records {
    struct bytes view;
    struct bytes base;
    struct bytes not_in_base;
};

static bool is_same(struct bytes a, struct bytes b)
{
    return a.len == b.len && (a.data == b.data || (a.data != NULL && b.data != NULL &&
                                                   memcmp(a.data, b.data, a.len) == 0));
}

static struct values values_of(const struct saved_state *state, struct bytes path, uint32_t version)
{
    struct values values = {.piece_bytes =
                                version == 1 ? DURABLE_VALUE_BYTES_MAX : STATE_STORE_PIECE_BYTES};

    if (state->view != NULL) (void)durable_value(&values.view, state->view, path);
    values.base = values.view;
    if (state->base != NULL) (void)durable_value(&values.base, state->base, path);
    return values;
}

static struct bytes piece_of(struct bytes value, size_t piece_bytes, uint32_t number)
{
    const uint64_t offset = (uint64_t)number * piece_bytes;

    if (value.data == NULL || (number > 0 && offset >= value.len)) return (struct bytes){0};
    return (struct bytes){value.data + offset, (size_t)u64_min(value.len - offset, piece_bytes)};
}

static struct records records_of(const struct values *values, uint32_t piece)
{
    struct records records = {.view = piece_of(values->view, values->piece_bytes, piece)};
    const struct bytes base = piece_of(values->base, values->piece_bytes, piece);

    if (is_same(base, records.view)) return records;
    records.base = base;
    if (base.data == NULL) records.not_in_base = durable_path("");
    return records;
}

struct piece {
    struct bytes path;
    uint32_t number;
};

static void replace_record(struct state_store *store,
                           enum record_kind kind,
                           struct piece piece,
                           struct bytes before,
                           struct bytes after)
{
    if (is_same(before, after)) return;
    uint8_t memory[1 + DURABLE_REACH_BYTES_MAX + PIECE_NAME_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);

    writer_u8(&writer, (uint8_t)kind);
    writer_copy(&writer, piece.path.data, piece.path.len);
    if (piece.number > 0) {
        writer_u8(&writer, 0);
        writer_u32_be(&writer, piece.number);
    }
    CHECK(!writer.failed);
    const struct bytes key = writer_view(&writer);
    if (before.data != NULL) store->checksum -= record_hash(key, before);
    if (after.data == NULL) {
        db_delete(store->db, DB_DEFAULT, key);
        return;
    }
    store->checksum += record_hash(key, after);
    db_put(store->db, DB_DEFAULT, key, after);
}

static void replace_values(struct state_store *store,
                           struct bytes path,
                           const struct values *from,
                           const struct values *to)
{
    for (struct piece piece = {path, 0};; piece.number++) {
        const struct records before = records_of(from, piece.number);
        const struct records after = records_of(to, piece.number);

        if (before.view.data == NULL && before.base.data == NULL && after.view.data == NULL &&
            after.base.data == NULL)
            return;
        replace_record(store, VIEW, piece, before.view, after.view);
        replace_record(store, BASE, piece, before.base, after.base);
        replace_record(store, NOT_IN_BASE, piece, before.not_in_base, after.not_in_base);
    }
}

static bool batch_is_large(const struct saving *saving)
{
    return db_batch_bytes(saving->store->db) >= MEMTABLE_BYTES;
}

static void on_change(void *context, struct bytes path)
{
    struct saving *saving = context;
    const struct values before = values_of(saving->before, path, STATE_STORE_VERSION);
    const struct values after = values_of(saving->after, path, STATE_STORE_VERSION);

    if (saving->view_is_done && !is_same(before.view, after.view)) return;
    replace_values(saving->store, path, &before, &after);
    /* A new database has no header yet, so it may be written in parts. */
    if (saving->before->view == NULL && batch_is_large(saving)) (void)db_commit(saving->store->db);
}

static void on_set(void *context, struct bytes path, struct bytes value)
{
    (void)value;
    on_change(context, path);
}

static void convert_path(void *context, struct bytes path, struct bytes value)
{
    const struct saving *saving = context;
    const struct values before = values_of(saving->before, path, saving->store->version);
    const struct values after = values_of(saving->before, path, STATE_STORE_VERSION);

    (void)value;
    if (!saving->view_is_done || before.view.data == NULL)
        replace_values(saving->store, path, &before, &after);
}

/* Adds to the batch what turns the stored state into today's version. */
static void convert(struct saving saving)
{
    const struct durable_diff diff = {.set = convert_path, .context = &saving};

    durable_compare(NULL, saving.before->view, &diff);
    saving.view_is_done = true;
    if (saving.before->base != NULL) durable_compare(NULL, saving.before->base, &diff);
    saving.store->version = STATE_STORE_VERSION;
}

static void encode_header(uint8_t ret[HEADER_BYTES],
                          const struct saved_state *state,
                          const struct state_store *store)
{
    struct writer writer = writer_make(ret, HEADER_BYTES);

    writer_copy(&writer, MAGIC, MAGIC_BYTES);
    writer_u32(&writer, store->version);
    writer_copy(&writer, &state->identity, sizeof state->identity);
    writer_u8(&writer, state->base != NULL);
    writer_u64(&writer, store->checksum);
}

static const struct durable *base_of(const struct saved_state *state)
{
    return state->base != NULL ? state->base : state->view;
}

static void write_difference(struct saving *saving)
{
    const struct durable_diff diff = {.set = on_set, .delete_value = on_change, .context = saving};
    const struct saved_state *before = saving->before, *after = saving->after;
    struct db *db = saving->store->db;
    uint8_t old[HEADER_BYTES], header[HEADER_BYTES];

    encode_header(old, before, saving->store);
    if (saving->store->version != STATE_STORE_VERSION) convert(*saving);
    durable_compare(before->view, after->view, &diff);
    saving->view_is_done = true;
    if (before->base != NULL || after->base != NULL)
        durable_compare(base_of(before), base_of(after), &diff);
    encode_header(header, after, saving->store);
    if (before->view != NULL && db_batch_count(db) == 0 && memcmp(old, header, sizeof old) == 0)
        return;

    db_put(db, DB_DEFAULT, text_view(HEADER_KEY), (struct bytes){header, sizeof header});
    const bool is_large = batch_is_large(saving);
    /* RocksDB would flush only at the next write, and a restart before it would replay the whole batch. */
    if (db_commit(db) && is_large) db_flush(db, DB_DEFAULT, true);
}

/* A write that failed may have reached the disk all the same. */
static bool has_state(struct state_store *store, const struct saved_state *state)
{
    const struct bytes stored = db_get(store->db, DB_DEFAULT, text_view(HEADER_KEY));
    uint8_t header[HEADER_BYTES];

    encode_header(header, state, store);
    return stored.len == sizeof header && memcmp(stored.data, header, sizeof header) == 0;
}

/* After a failure. If the files do not hold `before`, that becomes no state. */
static enum status reopen(struct saving *saving, struct error_line *error)
{
    static const struct saved_state none;
    struct state_store *store = saving->store;

    if (db_open(store->db, error) == OK && has_state(store, saving->before)) return OK;
    const enum status status = db_status(store->db, error);
    if (status != OK && status != ERR_CORRUPT) return status;
    saving->before = &none;
    return OK;
}

/* Fails while another process has the database open. */
static enum status start_anew(struct state_store *store, bool opens, struct error_line *error)
{
    db_close(store->db);
    store->checksum = 0;
    store->version = STATE_STORE_VERSION;
    const enum status status = db_destroy(store->directory, error);
    return status == OK && opens ? db_open(store->db, error) : status;
}

enum status state_store_save(struct state_store *store,
                             const struct saved_state *before,
                             const struct saved_state *after,
                             struct error_line *error)
{
    struct saving saving = {.store = store, .before = before, .after = after};
    const uint64_t checksum = store->checksum;
    const uint32_t version = store->version;
    enum status status = OK;

    if (db_failure(store->db) != NULL && before->view != NULL && after->view != NULL)
        status = reopen(&saving, error);
    if (saving.before->view == NULL || after->view == NULL)
        status = start_anew(store, after->view != NULL, error);
    if (status == OK && after->view != NULL) {
        write_difference(&saving);
        status = db_status(store->db, error);
    }
    if (status == OK) return OK;
    db_fail(store->db, error->text); /* so that the next save opens it again */
    store->checksum = checksum;
    store->version = version;
    return status;
}
