#include "sequencer/calls/spent_log.h"

#include <stdlib.h>

#include "common/db/db.h"

#define MAGIC       "DSNSPENT"
#define MAGIC_BYTES (sizeof MAGIC - 1)
#define HEADER_BYTES \
    (MAGIC_BYTES + 4 + sizeof(struct digest) + sizeof(struct spent_progress) + 4 + 8)
#define PREFIX_BYTES   (1 + 4 + CALL_ID_BYTES)
#define KEY_BYTES      (PREFIX_BYTES + sizeof(struct digest))

#define MEMTABLE_BYTES ((size_t)2 << 20)
#define OPEN_FILES_MAX 32

/* In one write. */
#define CHANGES_MAX 4096

struct key {
    uint8_t bytes[KEY_BYTES];
};

struct negated_key {
    uint8_t bytes[1 + sizeof(struct digest)];
};

struct spent_log {
    struct db *db;
    struct spent_header header;
    uint8_t stored[HEADER_BYTES];
    struct key pruned; /* no entry is before it */
};

static struct key key_of(const struct call_key *call, const struct digest *hash)
{
    struct key key;
    struct writer writer = writer_make(key.bytes, sizeof key.bytes);

    writer_u8(&writer, 'C');
    writer_u32_be(&writer, call->minute);
    writer_copy(&writer, call->name, sizeof call->name);
    writer_copy(&writer, hash->bytes, sizeof hash->bytes);
    return key;
}

static struct negated_key negated_key_of(const void *negated)
{
    struct negated_key key = {{'N'}};

    memcpy(key.bytes + 1, negated, sizeof(struct digest));
    return key;
}

#define VIEW_OF(key) ((struct bytes){(key).bytes, sizeof(key).bytes})

const char *spent_log_failure(const struct spent_log *log)
{
    return db_failure(log->db);
}

struct spent_header *spent_log_header(struct spent_log *log)
{
    return &log->header;
}

/* ---- reading --------------------------------------------------------------------------------- */

/* False at the end, or if the next key does not begin with so many bytes of the scan's first. */
static bool next_key(struct spent_log *log, struct db_scan *keys, size_t bytes)
{
    return db_next(log->db, keys) && keys->key.len == KEY_BYTES &&
           memcmp(keys->key.data, keys->from.data, bytes) == 0;
}

uint32_t spent_log_find(struct digest *ret_hashes,
                        uint32_t count_max,
                        struct spent_log *log,
                        const struct call_key *key)
{
    const struct key first = key_of(key, &(struct digest){0});
    uint8_t end[KEY_BYTES + 1];
    struct db_scan keys = {.from = VIEW_OF(first), .before = {end, sizeof end}};
    uint32_t count = 0;

    /* Without an end, a seek among deleted keys would walk over all of them. */
    memset(end, 0xff, sizeof end);
    memcpy(end, first.bytes, PREFIX_BYTES);
    if (memcmp(first.bytes, log->pruned.bytes, PREFIX_BYTES) < 0) return 0;
    while (count < count_max && next_key(log, &keys, PREFIX_BYTES))
        memcpy(ret_hashes[count++].bytes, keys.key.data + PREFIX_BYTES, sizeof(struct digest));
    db_end(log->db, &keys);
    return count;
}

bool spent_log_find_negated(struct digest *ret_hash,
                            struct spent_log *log,
                            const struct digest *negated)
{
    const struct negated_key key = negated_key_of(negated->bytes);
    const struct bytes hash = db_get(log->db, DB_DEFAULT, VIEW_OF(key));

    if (hash.len != sizeof ret_hash->bytes) return false;
    memcpy(ret_hash->bytes, hash.data, hash.len);
    return true;
}

/* ---- writing --------------------------------------------------------------------------------- */

static void write_changes(struct spent_log *log)
{
    const struct spent_header *header = &log->header;
    uint8_t bytes[HEADER_BYTES];
    struct writer writer = writer_make(bytes, sizeof bytes);

    writer_copy(&writer, MAGIC, MAGIC_BYTES);
    writer_u32(&writer, SPENT_LOG_VERSION);
    writer_copy(&writer, header->identity.bytes, sizeof header->identity.bytes);
    for (uint32_t i = 0; i < SPENT_PROGRESS_FIELDS; i++)
        writer_u64(&writer, header->progress.fields[i]);
    writer_u32(&writer, header->from_minute);
    writer_u64(&writer, header->entries);
    CHECK(!writer.failed && writer.len == sizeof bytes);
    if (db_batch_count(log->db) == 0 && memcmp(bytes, log->stored, sizeof bytes) == 0) return;
    memcpy(log->stored, bytes, sizeof bytes);
    db_put(log->db, DB_DEFAULT, text_view("H"), writer_view(&writer));
    (void)db_commit(log->db);
}

void spent_log_add(struct spent_log *log,
                   const struct call_key *key,
                   const struct digest *hash,
                   const struct digest *negated)
{
    const struct key entry = key_of(key, hash);

    if (memcmp(entry.bytes, log->pruned.bytes, KEY_BYTES) < 0 ||
        db_get(log->db, DB_DEFAULT, VIEW_OF(entry)).data != NULL)
        return;
    if (negated == NULL) {
        db_put(log->db, DB_DEFAULT, VIEW_OF(entry), text_view(""));
    } else {
        const struct negated_key other = negated_key_of(negated->bytes);

        db_put(log->db, DB_DEFAULT, VIEW_OF(entry), VIEW_OF(*negated));
        db_put(log->db, DB_DEFAULT, VIEW_OF(other), VIEW_OF(*hash));
    }
    log->header.entries++;
    if (db_batch_count(log->db) >= CHANGES_MAX) write_changes(log);
}

static void delete_entry(struct spent_log *log, const struct db_scan *keys)
{
    db_delete(log->db, DB_DEFAULT, keys->key);
    log->header.entries--;
    if (keys->value.len != sizeof(struct digest)) return;
    const struct negated_key other = negated_key_of(keys->value.data);
    db_delete(log->db, DB_DEFAULT, VIEW_OF(other));
}

/* One write's worth. */
static void prune(struct spent_log *log, uint64_t entries_max)
{
    struct spent_header *header = &log->header;
    const struct key first = log->pruned;
    struct db_scan keys = {.from = VIEW_OF(first)};

    while (header->entries > entries_max && db_batch_count(log->db) < CHANGES_MAX) {
        if (!next_key(log, &keys, 1)) {
            header->entries = 0;
            break;
        }
        struct reader reader = reader_make(keys.key.data + 1, sizeof(uint32_t));
        const uint32_t minute = reader_u32_be(&reader);
        /* A call that never expires gets no answer that depends on `from_minute`. */
        if (minute != CALL_MINUTE_NEVER) {
            header->from_minute = (uint32_t)u64_max(header->from_minute, minute + 1);
            memcpy(log->pruned.bytes, keys.key.data, KEY_BYTES);
        }
        delete_entry(log, &keys);
    }
    db_end(log->db, &keys);
    write_changes(log);
}

void spent_log_commit(struct spent_log *log, uint64_t entries_max)
{
    write_changes(log);
    while (log->header.entries > entries_max && spent_log_failure(log) == NULL)
        prune(log, entries_max);
}

/* ---- life ------------------------------------------------------------------------------------ */

static void tune(void *context,
                 rocksdb_options_t *options,
                 rocksdb_block_based_table_options_t *tables,
                 uint32_t family)
{
    (void)context;
    (void)family;
    /* Nearly every call that is added is new, which a filter tells without a read. */
    rocksdb_block_based_options_set_filter_policy(tables,
                                                  rocksdb_filterpolicy_create_bloom_full(10));
    rocksdb_options_set_max_open_files(options, OPEN_FILES_MAX);
    rocksdb_options_set_write_buffer_size(options, MEMTABLE_BYTES);
    rocksdb_options_set_target_file_size_base(options, 4 * MEMTABLE_BYTES);
    rocksdb_options_set_max_bytes_for_level_base(options, 4 * MEMTABLE_BYTES);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 1);
}

static enum status decode_header(struct spent_header *ret_header,
                                 struct bytes value,
                                 const char *name,
                                 struct error_line *error)
{
    struct reader reader = reader_make(value.data, value.len);
    char magic[MAGIC_BYTES];

    reader_copy(&reader, magic, sizeof magic);
    const uint32_t version = reader_u32(&reader);
    if (memcmp(magic, MAGIC, sizeof magic) != 0) reader_fail(&reader);
    if (!reader.failed && version != SPENT_LOG_VERSION)
        return error_line_set(error, ERR_VERSION, "%s: format version %u, expected %u", name,
                              version, SPENT_LOG_VERSION);
    reader_copy(&reader, ret_header->identity.bytes, sizeof ret_header->identity.bytes);
    for (uint32_t i = 0; i < SPENT_PROGRESS_FIELDS; i++)
        ret_header->progress.fields[i] = reader_u64(&reader);
    ret_header->from_minute = reader_u32(&reader);
    ret_header->entries = reader_u64(&reader);
    if (reader_done(&reader)) return OK;
    return error_line_set(error, ERR_CORRUPT, "%s: the header does not decode", name);
}

static enum status read_header(struct spent_log *log, const char *name, struct error_line *error)
{
    const struct bytes header = db_get(log->db, DB_DEFAULT, text_view("H"));

    return header.data == NULL ? db_status(log->db, error)
                               : decode_header(&log->header, header, name, error);
}

void spent_log_release(struct spent_log *log)
{
    db_release(log->db);
}

void spent_log_discard(struct spent_log *log)
{
    struct error_line error;

    db_discard(log->db);
    *log = (struct spent_log){.db = log->db, .pruned = {{'C'}}};
    if (read_header(log, "calls", &error) != OK) db_fail(log->db, error.text);
}

enum status spent_log_open(struct spent_log **ret_log,
                           const char *directory,
                           const struct db_gate *gate,
                           struct error_line *error)
{
    struct spent_log *log = calloc(1, sizeof *log);
    const char *name = directory != NULL ? directory : "memory";

    CHECK(log != NULL);
    log->db = db_new(&(struct db_options){.directory = directory, .gate = gate, .tune = tune});
    log->pruned.bytes[0] = 'C';
    enum status status = db_open(log->db, error);
    if (status == OK) status = read_header(log, name, error);
    if (status == OK)
        *ret_log = log;
    else
        spent_log_close(log);
    return status;
}

void spent_log_close(struct spent_log *log)
{
    if (log == NULL) return;
    db_free(log->db);
    free(log);
}
