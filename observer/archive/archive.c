#include "observer/archive/archive.h"

#include <stdlib.h>

#include "observer/archive/internal.h"

#define BLOB_FILE    (256u * 1024u * 1024u)
#define SUBDAGS_NAME "subdags"

/* Of the first level and of a table, where keys mostly ascend. Each compaction of new tables rewrites that level. */
#define LEVEL_BYTES (16u * 1024u * 1024u)

/* Parents of a vertex are in so many pre-blocks before its own, and in that. */
#define PREBLOCKS_LEARNT 20u

/* ---- adding ---------------------------------------------------------------------------------- */

struct walk {
    struct archive *archive;
    uint64_t index;
};

static void on_vertex(void *context,
                      const struct certificate *certificate,
                      uint32_t batches,
                      uint32_t transactions,
                      uint64_t bytes)
{
    struct archive *archive = ((struct walk *)context)->archive;

    (void)batches;
    (void)transactions;
    (void)bytes;
    if (archive->vertices_count == archive->vertices_capacity) {
        archive->vertices_capacity = 2 * archive->vertices_capacity + 64;
        archive->parents = realloc(archive->parents, archive->vertices_capacity * PARENTS_BYTES);
        CHECK(archive->parents != NULL);
    }
    struct writer row = writer_make(
        archive->parents + (size_t)PARENTS_BYTES * archive->vertices_count++, PARENTS_BYTES);
    writer_u64(&row, edges_add(archive->edges, &certificate->header));
}

static bool on_transaction(void *context, uint32_t position, struct bytes transaction)
{
    const struct walk *walk = context;
    struct digest hash;

    crypto_hash_one(&hash, transaction.data, transaction.len);
    const struct key place = rows_place_key(&hash, walk->index, position);
    rows_put(walk->archive, TRANSACTIONS, &place, (struct bytes){(const uint8_t *)"", 0});
    return true;
}

/* Rows of what is in the sub-DAG. */
static void put_content(struct archive *archive, uint64_t index, struct bytes subdag)
{
    const struct key content = rows_number_key(0, index), edges = rows_number_key('E', index);
    struct walk walk = {archive, index};

    archive->vertices_count = 0;
    content_read(subdag, &(struct content_reader){.on_vertex = on_vertex,
                                                  .on_transaction = on_transaction,
                                                  .context = &walk});
    rows_put(archive, SUBDAGS, &content, subdag);
    rows_put(archive, BLOCKS, &edges,
             (struct bytes){archive->parents, (size_t)PARENTS_BYTES * archive->vertices_count});
}

static void put_block(struct archive *archive,
                      const struct verify_item *item,
                      uint64_t bytes,
                      uint64_t now_ms)
{
    uint8_t memory[8 + 8 + PREBLOCK_HEADER_BYTES], number[8];
    struct writer row = writer_make(memory, sizeof memory);
    struct writer value = writer_make(number, sizeof number);
    const struct key block = rows_number_key('B', item->preblock.index),
                     digest = rows_digest_key(&item->digest);

    writer_u64(&row, now_ms);
    writer_u64(&row, bytes);
    preblock_encode(&row, &item->preblock);
    writer_u64(&value, item->preblock.index);
    rows_put(archive, BLOCKS, &block, writer_view(&row));
    rows_put(archive, BLOCKS, &digest, writer_view(&value));
    const struct key uncertified = rows_number_key('U', item->preblock.index);
    rows_put(archive, BLOCKS, &uncertified, (struct bytes){(const uint8_t[]){!item->certified}, 1});
}

static bool keep_handovers(struct archive *archive)
{
    const struct network *network = archive->options.network;
    struct error_line error;

    if (network == NULL || lineage_bytes(network->lineage) == archive->handovers_bytes) return true;
    if (network_write(network, archive->handovers_path, &error) != OK) {
        db_fail(archive->db, error.text);
        return false;
    }
    archive->handovers_bytes = lineage_bytes(network->lineage);
    return true;
}

static bool add_bare(struct archive *archive,
                     const struct verify_item *item,
                     struct bytes subdag,
                     uint64_t now_ms)
{
    const uint64_t index = item->preblock.index;
    const uint64_t bytes = archive->bytes_all + subdag.len;

    CHECK(archive->last == 0 || index == archive->last + 1);
    put_block(archive, item, bytes, now_ms);
    put_content(archive, index, subdag);
    if (!rows_commit(archive)) return false;
    archive->last = index;
    archive->bytes_all = bytes;
    if (archive->first == 0) atomic_store(&archive->first, index);
    return true;
}

bool archive_add(struct archive *archive,
                 const struct verify_item *item,
                 struct bytes subdag,
                 uint64_t now_ms)
{
    struct reader cursor = reader_make(subdag.data, subdag.len);
    struct bytes handover;

    if (archive_failure(archive) != NULL || !keep_handovers(archive)) return false;
    if (!subdag_next_handover(&handover, &cursor)) return add_bare(archive, item, subdag, now_ms);
    struct writer bare = writer_make(malloc(subdag.len), subdag.len);
    CHECK(bare.data != NULL);
    subdag_write_bare(&bare, subdag);
    const bool is_added = add_bare(archive, item, writer_view(&bare), now_ms);
    free(bare.data);
    return is_added;
}

/* Vertices of what is there already, for the parents of those that come. */
static void learn_last(struct archive *archive)
{
    struct walk walk = {archive, 0};

    for (uint64_t index = u64_minus(archive->last, PREBLOCKS_LEARNT); index <= archive->last;
         index++) {
        struct buffer *subdag = archive_get(archive, index);
        if (subdag == NULL) continue;
        content_read((struct bytes){subdag->data, subdag->len},
                     &(struct content_reader){.on_vertex = on_vertex, .context = &walk});
        buffer_unref(subdag);
    }
}

/* ---- opening --------------------------------------------------------------------------------- */

/* Places in pre-blocks that are gone go with the next merge. */
static unsigned char is_gone(void *context,
                             int level,
                             const char *key,
                             size_t key_len,
                             const char *value,
                             size_t value_len,
                             char **ret_value,
                             size_t *ret_value_len,
                             unsigned char *ret_changed)
{
    struct archive *archive = context;
    struct reader reader = reader_make((const uint8_t *)key, key_len);

    (void)level;
    (void)value;
    (void)value_len;
    (void)ret_value;
    (void)ret_value_len;
    *ret_changed = 0;
    (void)reader_view(&reader, HASH_BYTES);
    return reader_u64_be(&reader) < atomic_load_explicit(&archive->first, memory_order_relaxed);
}

static const char *filter_name(void *context)
{
    (void)context;
    return "gone";
}

static void no_destructor(void *context)
{
    (void)context;
}

static void tune(void *context,
                 rocksdb_options_t *options,
                 rocksdb_block_based_table_options_t *tables,
                 uint32_t family)
{
    const struct archive *archive = context;
    char *reason = NULL;

    (void)tables;
    /* Each log would take a whole memtable of the disk at once. */
    rocksdb_get_options_from_string(options, "allow_fallocate=false", options, &reason);
    CHECK(reason == NULL);
    rocksdb_options_set_atomic_flush(options, 1);
    rocksdb_options_set_write_buffer_size(options, MEMTABLE_BYTES);
    rocksdb_options_set_max_background_jobs(options, 2); /* one of them flushes */
    rocksdb_options_set_max_open_files(options, 256);
    if (family == TRANSACTIONS) {
        rocksdb_options_set_compaction_filter(options, archive->filter);
        return;
    }
    rocksdb_options_set_max_bytes_for_level_base(options, LEVEL_BYTES);
    rocksdb_options_set_target_file_size_base(options, LEVEL_BYTES);
    if (family != SUBDAGS) return;
    rocksdb_options_set_enable_blob_files(options, 1);
    rocksdb_options_set_min_blob_size(options, 0);
    rocksdb_options_set_blob_file_size(options, BLOB_FILE);
}

/* The first (or last) key of a family that begins with `kind`, 0: any; its number, 0 when there is none. */
static uint64_t edge(struct archive *archive, enum family family, bool is_last)
{
    struct db_scan scan = {.family = family, .is_descending = is_last};
    uint64_t number = 0;

    if (db_next(archive->db, &scan)) {
        struct reader reader = reader_make(scan.key.data, scan.key.len);
        number = reader_u64_be(&reader);
    }
    db_end(archive->db, &scan);
    return number;
}

static enum status unreadable(const struct archive *archive, struct error_line *error)
{
    return error_line_set(error, archive_is_damaged(archive) ? ERR_CORRUPT : ERR_IO,
                          "%s: the archive cannot be read; the log says why",
                          archive->options.directory);
}

static enum status find_range(struct archive *archive, struct error_line *error)
{
    uint64_t first = edge(archive, SUBDAGS, false);

    for (enum archive_stage stage = 0; stage < ARCHIVE_STAGES; stage++)
        archive->head.last[stage] = rows_last_noted(archive, stage);
    archive->last = edge(archive, SUBDAGS, true);
    atomic_store(&archive->first, first);
    const bool has_row =
        archive->last == 0 || rows_bytes_up_to(archive, &archive->bytes_all, archive->last);
    if (first > 0) (void)rows_bytes_up_to(archive, &archive->bytes_before, first - 1);
    archive->bytes_freed = archive->bytes_before;
    if (archive_read_failed(archive)) return unreadable(archive, error);
    if (!has_row)
        return error_line_set(error, ERR_CORRUPT, "%s: pre-block %llu has no row",
                              archive->options.directory, (unsigned long long)archive->last);
    return OK;
}

/* Pre-blocks were verified and chained when they were added, so the last one speaks for all. */
static enum status verify_last(struct archive *archive, struct error_line *error)
{
    struct lineage *lineage = archive->options.network->lineage;
    const struct committee *first = lineage_first(lineage);
    char text[VERIFY_TEXT_BYTES], network[2 * sizeof first->network + 1];
    struct verify_item item;

    if (archive->last == 0) return OK;
    struct buffer *subdag = archive_get(archive, archive->last);
    if (subdag == NULL) return unreadable(archive, error);
    struct verify *verify = verify_open(first);
    verify_use_lineage(verify, lineage);
    const enum status status =
        verify_next(verify, &item, text, (struct bytes){subdag->data, subdag->len}, false);
    verify_close(verify);
    buffer_unref(subdag);
    if (status == OK) return OK;
    hex_encode(network, first->network, sizeof first->network);
    return error_line_set(error, ERR_CONFIG,
                          "%s: the archive does not belong to network %.16s of --committee; use "
                          "another directory (pre-block %llu: %s)",
                          archive->options.directory, network, (unsigned long long)archive->last,
                          text);
}

static enum status open_database(struct archive **ret,
                                 const struct archive_options *options,
                                 struct error_line *error)
{
    struct archive *archive = calloc(1, sizeof *archive);

    CHECK(archive != NULL);
    archive->options = *options;
    archive->filter = rocksdb_compactionfilter_create(archive, no_destructor, is_gone, filter_name);
    archive->db = db_new(&(struct db_options){
        .directory = options->directory,
        .families = {[SUBDAGS] = SUBDAGS_NAME, [TRANSACTIONS] = "transactions"},
        .name = "archive",
        .tune = tune,
        .context = archive,
    });
    enum status status = db_open_even_if_full(archive->db, error);
    if (status != OK) {
        archive_close(archive);
        return status == ERR_VERSION ? ERR_CONFIG : ERR_IO;
    }
    snprintf(archive->handovers_path, sizeof archive->handovers_path, "%s/" HANDOVERS_FILE,
             options->directory);
    db_check_blobs(archive->db);
    status = find_range(archive, error);
    if (status == OK && options->network != NULL)
        status = network_read(options->network, archive->handovers_path, error);
    if (status != OK) {
        archive_close(archive);
        return status;
    }
    archive->edges = edges_new();
    *ret = archive;
    return OK;
}

enum status archive_check_directory(const char *directory, bool is_strict, struct error_line *error)
{
    if (!db_exists(directory))
        return directory_owner_check(directory, "an archive", is_strict, error);
    /* A crash while the archive is created leaves one without its families, and without rows. */
    if (db_find_family(directory, SUBDAGS_NAME) == ERR_NOT_FOUND && db_was_written(directory))
        return error_line_set(
            error, ERR_CONFIG,
            "%s: holds a database that is no archive; give an archive a directory of its own",
            directory);
    return is_strict ? directory_owner_check(directory, "an archive", false, error) : OK;
}

enum status archive_open(struct archive **ret,
                         const struct archive_options *options,
                         struct error_line *error)
{
    const struct network *network = options->network;
    const struct directory_label label = {options->directory, "archive", ARCHIVE_VERSION,
                                          network != NULL ? network->lineage : NULL};
    struct archive *archive = NULL;

    enum status status = network != NULL ? directory_label_check(&label, error) : OK;
    const bool lacks_label = status == ERR_NOT_FOUND;
    if (lacks_label) status = archive_check_directory(options->directory, false, error);
    if (status == OK) status = open_database(&archive, options, error);
    if (status == OK && lacks_label) status = verify_last(archive, error);
    if (status == OK && lacks_label) status = directory_label_write(&label, error);
    if (status != OK) {
        archive_close(archive);
        return status;
    }
    learn_last(archive);
    *ret = archive;
    return OK;
}

bool archive_close(struct archive *archive)
{
    if (archive == NULL) return true;
    upkeep_finish(archive);
    const bool is_written = archive_failure(archive) == NULL;
    db_free(archive->db);
    rocksdb_compactionfilter_destroy(archive->filter);
    edges_free(archive->edges);
    free(archive->parents);
    free(archive->small_files);
    free(archive);
    return is_written;
}

uint64_t archive_first(const struct archive *archive)
{
    return archive->first;
}

uint64_t archive_last(const struct archive *archive)
{
    return archive->last;
}

uint64_t archive_bytes(const struct archive *archive)
{
    return archive->bytes_all - archive->bytes_before;
}

const char *archive_failure(const struct archive *archive)
{
    return db_failure(archive->db);
}

const char *archive_directory(const struct archive *archive)
{
    return archive->options.directory;
}
