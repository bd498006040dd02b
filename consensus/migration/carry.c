/* The old store and the end fix the list of batches, so a repetition appends the same ones, and the log skips those. */
#include <inttypes.h>

#include "common/crypto/hash_pages.h"
#include "common/log.h"
#include "consensus/migration/internal.h"

static void note_executed(void *context, struct bytes bytes)
{
    const struct old_store *store = context;
    struct digest digest;

    hash_pages_root(&digest, bytes.data, bytes.len);
    struct old_batch *batch = digest_index_get(store->log.batches, &digest);
    if (batch != NULL) batch->executed = UINT64_MAX;
}

/* The last own batch that a pruned pre-block may have, or NULL. The dates alone would miss some after the clock was ahead. */
static const struct old_batch *find_last_pruned(const struct old_store *store)
{
    const struct old_batch *last = NULL;
    bool is_old = true;

    for (const struct old_batch *batch = store->log.first_own; batch != store->first_after_restore;
         batch = batch->next_own) {
        is_old = is_old && batch->header.created_at <= store->oldest.timestamp;
        if (is_old || batch->is_named_early) last = batch;
    }
    return last;
}

/* The log outlives the pre-blocks that executed its batches. That a kept pre-block has one batch tells nothing about the next,
 * because a batch that was named again is executed after later ones. */
void carry_exclude_pruned(struct old_store *store)
{
    const struct old_batch *last = store->is_pruned ? find_last_pruned(store) : NULL;

    if (last == NULL) return;
    for (struct old_batch *batch = store->log.first_own; batch != last->next_own;
         batch = batch->next_own)
        if (!batch->is_named_late) batch->executed = UINT64_MAX;
}

static uint64_t count_unexecuted(const struct old_batch *batch)
{
    uint64_t count = 0;

    for (; batch != NULL; batch = batch->next_own)
        count += batch->executed == 0;
    return count;
}

/* Takes as many transactions as fit: a full old batch has no room for an identity. */
static enum status seal(struct batch_log *log, struct reader *transactions, struct batch_id id)
{
    struct batch_log_item item = {buffer_new(BUFFER_BATCH + BATCH_BYTES_MAX),
                                  {.id = id, .own = true}};
    struct writer writer = writer_make(item.buffer->data + BUFFER_BATCH, BATCH_BYTES_MAX);
    struct reader ahead = *transactions;
    struct bytes transaction;

    while (batch_next_entry(&transaction, &ahead) &&
           writer.len + batch_entry_bytes(transaction.len) <= BATCH_ENTRIES_BYTES_MAX) {
        batch_append(&writer, transaction.data, transaction.len);
        item.record.transactions++;
        *transactions = ahead;
    }
    CHECK(item.record.transactions > 0);
    batch_finish(&writer, &id);
    item.record.bytes = (uint32_t)writer.len;
    hash_pages_root(&item.record.digest, writer.data, writer.len);
    const enum status status = batch_log_append(log, &item, 1);
    buffer_unref(item.buffer);
    return status;
}

static enum status seal_all(const struct migration *migration,
                            struct old_store *store,
                            const struct old_batch *batch,
                            struct error_line *error)
{
    struct batch_id id = {.author = batch_author(migration->self, store->committee->epoch)};
    struct batch_log *log = NULL;
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/batches", migration->directory);
    enum status status = batch_log_open(
        &log, error->text, &(struct batch_log_options){.directory = path, .sync = SYNC_ALWAYS});
    for (; status == OK && batch != NULL; batch = batch->next_own) {
        struct reader transactions = reader_make(store->batch, batch->header.bytes);

        if (batch->executed > 0) continue;
        status = old_log_read(&store->log, store->batch, batch, error);
        while (status == OK && transactions.left > 0) {
            id.number++;
            if (seal(log, &transactions, id) != OK)
                status = error_line_set(error, ERR_IO, "%s: cannot be written", path);
        }
        if (status != ERR_MISSING) continue;
        log_warn("migration: an own batch is torn or damaged, and is dropped");
        status = OK;
    }
    batch_log_close(log);
    if (status == OK) log_info("migration: %" PRIu64 " own batches are sealed again", id.number);
    return status;
}

enum status carry_old_batches(const struct migration *migration,
                              struct old_store *store,
                              struct runs *runs,
                              struct error_line *error)
{
    const struct old_batch *first = store->log.first_own;
    bool has_hole = false;

    carry_exclude_pruned(store);
    if (count_unexecuted(first) == 0) return OK;
    for (uint64_t index = migration->own.last.index + 1; index <= migration->votes.end.index;
         index++) {
        const enum status status = runs_read(runs, index, error);

        if (status == ERR_IO) return status;
        has_hole |= status != OK;
        if (status == OK)
            content_read(runs->subdag.bytes,
                         &(struct content_reader){.on_batch = note_executed, .context = store});
    }
    if (!has_hole) return seal_all(migration, store, first, error);
    log_warn("migration: %" PRIu64
             " own batches are given up: pre-blocks that no member has kept may have executed them",
             count_unexecuted(first));
    return OK;
}
