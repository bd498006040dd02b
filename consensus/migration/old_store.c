#include <stdlib.h>

#include "consensus/migration/internal.h"

#define OLD_RETAIN_ROUNDS_MIN ((round_t)4 * GC_DEPTH)

/* ---- where the store ends -------------------------------------------------------------------- */

/* After a start from a checkpoint, the last pre-block may be in no other table. */
static bool take_checkpoint(struct old_store *store, struct bytes row)
{
    return legacy_checkpoint_row_read(&store->report.last, row);
}

static bool take_preblock(struct old_store *store, struct bytes row)
{
    struct legacy_record record;
    struct digest digest;

    if (!legacy_record_open(&record, row)) return false;
    if (store->oldest.index == 0) store->oldest = record.header;
    store->report.last = record.header;
    while (legacy_record_next_batch(&record, &digest)) {
        struct old_batch *batch = digest_index_get(store->log.batches, &digest);

        if (batch != NULL) batch->executed = record.header.round;
    }
    return true;
}

static void note_names(struct old_store *store, const struct header *header)
{
    if (header->author != store_member(store->meta)) return;
    for (uint32_t i = 0; i < header->payload_count; i++) {
        struct old_batch *batch = digest_index_get(store->log.batches, &header->payload[i].digest);

        if (batch == NULL) continue;
        batch->is_named_early |= header->round <= store->oldest.round;
        batch->is_named_late |= header->round > store->oldest.round + (round_t)2 * GC_DEPTH;
    }
}

/* A damaged one is no reason to refuse the store, because peers have its pre-block. */
static bool take_certificate(struct old_store *store, struct bytes row)
{
    bool is_checked;

    if (legacy_certificate_row_read(&store->certificate, &is_checked, row))
        note_names(store, &store->certificate.header);
    return true;
}

/* One that this member made or voted for, and has not collected. */
static bool take_header(struct old_store *store, struct bytes row)
{
    struct header *header = &store->certificate.header;
    struct signature signature;

    if (header_row_read(header, &signature, row) != OK) return false;
    store->highest_round = u64_max(store->highest_round, header->round);
    note_names(store, header);
    for (uint32_t i = 0; i < header->payload_count; i++) {
        const struct old_batch *batch =
            digest_index_get(store->log.batches, &header->payload[i].digest);

        if (batch == NULL || batch->executed == 0 ||
            !legacy_is_duplicate(batch->executed, header->round))
            store->report.is_settled = false;
    }
    return true;
}

static enum status scan(struct old_store *store,
                        enum core_table table,
                        bool (*take)(struct old_store *store, struct bytes row))
{
    struct store_cursor *cursor = store_cursor_open(store->meta, table, (struct bytes){NULL, 0});
    struct bytes key, row;
    bool is_valid = true;

    while (is_valid && store_cursor_next(cursor, &key, &row))
        is_valid = take(store, row);
    const enum status status = store_cursor_close(cursor);
    return is_valid ? status : ERR_CORRUPT;
}

/* A store made by --rejoin lacks the votes up to its signing watermark. */
static bool knows_its_votes(struct store *meta)
{
    const round_t floor = store_number(meta, META_FLOOR);

    return !store_is_rejoined(meta) || (floor > 0 && floor <= store_number(meta, META_GC));
}

/* The row "given_up" is sequence u64 | digest 32: the checkpoint, and the last own batch at the first start from it that
 * found any. The old node wrote it before its next pre-block. Of two copies of that batch, it took the later one. */
const struct old_batch *old_store_find_first_after_restore(const struct old_store *store)
{
    const uint64_t sequence = store_number(store->meta, META_KEY("restored"));
    struct digest digest;
    uint8_t *row = NULL;
    size_t len = 0;

    if (sequence == 0 || store->oldest.index == 0 ||
        store->report.last.round >= store->oldest.round + OLD_RETAIN_ROUNDS_MIN)
        return NULL;
    const enum status status = store_get(store->meta, &row, &len, TABLE_META, META_KEY("given_up"));
    if (status != OK) return status == ERR_NOT_FOUND ? store->log.first_own : NULL;
    struct reader reader = reader_make(row, len);
    const bool is_current = reader_u64(&reader) == sequence;
    reader_copy(&reader, digest.bytes, sizeof digest.bytes);
    free(row);
    if (!reader_done(&reader)) return NULL;
    const struct old_batch *last = digest_index_get(store->log.batches, &digest);
    if (last != NULL && last->before_copy != NULL) last = last->before_copy;
    return is_current && last != NULL ? last->next_own : store->log.first_own;
}

static enum status make_report(struct old_store *store, struct error_line *error)
{
    struct end_report *report = &store->report;
    struct store *meta = store->meta;

    report->certified = store_number(meta, META_CERTIFIED);
    report->is_settled =
        knows_its_votes(meta) && store_number(meta, META_CUT) == store_number(meta, META_ORDERING);
    enum status status = scan(store, TABLE_CHECKPOINTS, take_checkpoint);
    if (status == OK) status = scan(store, TABLE_PREBLOCKS, take_preblock);
    store->is_pruned = report->last.index > 0 && store->oldest.index != 1;
    store->first_after_restore = old_store_find_first_after_restore(store);
    if (store->oldest.index == 0) store->oldest = report->last;
    if (status == OK && store->is_pruned)
        status = scan(store, TABLE_CERTIFICATES, take_certificate);
    if (status == OK) status = scan(store, TABLE_OWN_HEADERS, take_header);
    if (status == OK) status = scan(store, TABLE_HEADERS, take_header);
    if (status == OK && report->last.index != store_number(meta, META_PREBLOCK))
        status = ERR_CORRUPT;
    if (status != OK)
        return error_line_set(error, status, "%s/meta: %s; see " MIGRATION_MANUAL, store->directory,
                              status_text(status));
    /* Other members may have been some rounds further. */
    if (store->highest_round + DAG_ROUNDS < end_genesis_round(&report->last)) return OK;
    return error_line_set(
        error, ERR_CONFIG,
        "%s: has been idle for too many rounds; order one transaction with release " LEGACY_RELEASE
        " first",
        store->directory);
}

bool old_store_exists(const char *directory)
{
    return store_has_table(directory, LEGACY_STORE_TABLE);
}

enum status old_store_open(struct old_store **ret,
                           const struct migration *migration,
                           const char *directory,
                           struct error_line *error)
{
    const struct store_options options = {
        .directory = directory,
        .committee = lineage_first(migration->lineage),
        .self = migration->self,
        /* Checked and flushed before it was moved, so a later reboot does not matter. */
        .of_anybody = strcmp(directory, migration->directory) != 0};
    struct old_store *store = calloc(1, sizeof *store);

    CHECK(store != NULL);
    store->committee = options.committee;
    store->directory = directory;
    enum status status =
        store_open_read_only(&store->meta, error->text, &options, LEGACY_STORE_SCHEMA);
    if (status == OK && store_member(store->meta) != migration->self)
        status = error_line_set(error, ERR_CONFLICT, "%s: belongs to another member", directory);
    /* The store's own advice is --rejoin, which this directory refuses. */
    if (status == ERR_CORRUPT || status == ERR_STALE)
        (void)error_line_set(error, status,
                             "%s: this store of release " LEGACY_RELEASE
                             " %s; keep it, and see \"A lost store\" in " MIGRATION_MANUAL,
                             directory,
                             status == ERR_CORRUPT ? "is corrupt"
                                                   : "ran with sync=process until a reboot");
    if (status == OK) status = old_log_open(&store->log, directory, error);
    if (status == OK) status = make_report(store, error);
    if (status == OK)
        *ret = store;
    else
        old_store_close(store);
    return status;
}

void old_store_close(struct old_store *store)
{
    if (store == NULL) return;
    store_close(store->meta);
    old_log_close(&store->log);
    free(store);
}

/* ---- one pre-block --------------------------------------------------------------------------- */

struct row {
    uint8_t *data; /* to be freed */
    size_t len;
};

static enum status get_row(struct old_store *store,
                           struct row *ret,
                           enum core_table table,
                           struct bytes key,
                           struct error_line *error)
{
    *ret = (struct row){0};
    const enum status status = store_get(store->meta, &ret->data, &ret->len, table, key);

    if (status == ERR_IO)
        return error_line_set(error, status, "%s/meta: cannot be read", store->directory);
    return status == OK ? OK : ERR_MISSING;
}

static enum status read_certificate(struct old_store *store,
                                    const struct vertex_ref *ref,
                                    struct error_line *error)
{
    struct certificate *certificate = &store->certificate;
    uint8_t key[CORE_KEY_BYTES_MAX];
    struct digest digest;
    struct row row;
    bool is_checked;

    const enum status status =
        get_row(store, &row, TABLE_CERTIFICATES,
                (struct bytes){key, key_of_slot(key, ref->round, ref->author)}, error);
    if (status != OK) return status;
    const bool is_valid =
        legacy_certificate_row_read(certificate, &is_checked, (struct bytes){row.data, row.len});
    free(row.data);
    if (!is_valid) return ERR_MISSING;
    certificate->paths.depth = SUBDAG_NO_PATHS;
    header_digest(&digest, &certificate->header);
    if (!digest_equal(&digest, &ref->digest)) return ERR_MISSING;
    return is_checked || legacy_certificate_verify(certificate, &digest, store->committee) == OK
               ? OK
               : ERR_MISSING;
}

static enum status write_payload(struct old_store *store,
                                 struct writer *writer,
                                 struct legacy_record *record,
                                 uint32_t count,
                                 struct error_line *error)
{
    const struct old_batch *batches[HEADER_BATCHES_MAX];
    uint32_t sizes[HEADER_BATCHES_MAX] = {0};
    struct digest digest;

    for (uint32_t i = 0; i < count; i++) {
        if (i == HEADER_BATCHES_MAX || !legacy_record_next_batch(record, &digest))
            return ERR_MISSING;
        batches[i] = digest_index_get(store->log.batches, &digest);
        if (batches[i] == NULL) return ERR_MISSING;
        sizes[i] = batches[i]->header.bytes;
    }
    subdag_write_payload(writer, sizes, count);
    for (uint32_t i = 0; i < count; i++) {
        const enum status status = old_log_read(&store->log, store->batch, batches[i], error);

        if (status != OK) return status;
        subdag_write_batch(writer, (struct bytes){store->batch, sizes[i]});
    }
    return OK;
}

static enum status write_vertices(struct old_store *store,
                                  struct writer *writer,
                                  struct legacy_record *record,
                                  struct error_line *error)
{
    struct legacy_record first_pass = *record;
    struct vertex_ref ref;
    uint32_t count;
    enum status status = read_certificate(store, &record->leader, error);

    if (status == OK) subdag_write_start(writer, record->header.index, &store->certificate);
    while (status == OK && legacy_record_next_vertex(&first_pass, &ref, &count)) {
        status = read_certificate(store, &ref, error);
        if (status == OK) subdag_write_certificate(writer, &store->certificate);
    }
    while (status == OK && legacy_record_next_vertex(record, &ref, &count))
        status = write_payload(store, writer, record, count, error);
    return status;
}

enum status old_store_export(struct old_store *store,
                             struct writer *writer,
                             uint64_t index,
                             struct error_line *error)
{
    uint8_t memory[CORE_KEY_BYTES_MAX];
    const struct bytes key = {memory, key_of_number(memory, index)};
    struct quorum *quorum = &store->certificate.quorum;
    struct legacy_record record;
    struct row row;
    enum status status = get_row(store, &row, TABLE_PREBLOCKS, key, error);

    if (status != OK) return status;
    status = legacy_record_open(&record, (struct bytes){row.data, row.len})
                 ? write_vertices(store, writer, &record, error)
                 : ERR_MISSING;
    free(row.data);
    if (status != OK) return status;
    if (get_row(store, &row, TABLE_PREBLOCK_CERTIFICATES, key, error) == ERR_IO) return ERR_IO;
    struct reader reader = reader_make(row.data, row.len);
    quorum_decode(quorum, &reader);
    subdag_write_end(writer, &record.header, reader_done(&reader) ? quorum : NULL);
    free(row.data);
    return writer->failed ? ERR_MISSING : OK;
}
