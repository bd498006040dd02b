/* Takes the batches of other segment files into the log: those that were lost and are found again, or another member's.
 *
 * They cannot simply be put back, because the log has used their names again since the loss. An imported batch counts as a
 * peer's, never as our own: the node may have given its number to a new batch, and must not propose both. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/crypto/hash_pages.h"
#include "common/format/format.h"
#include "common/log.h"
#include "consensus/store/batch_log_internal.h"

struct import {
    struct batch_log *log;
    char *directory;
    uint64_t epoch;
    struct batch_log_item items[BATCH_LOG_GROUP_MAX];
    size_t count;
    uint64_t taken;
};

/* What a file turned out to have. */
struct contents {
    bool is_whole;
    uint64_t epoch;
};

/* NULL unless all of these bytes can be read. */
static struct buffer *read_pages(struct segment *segment, uint64_t offset, size_t len)
{
    struct buffer *buffer = buffer_new(len);
    size_t got = 0;

    if (segment_read(segment, buffer->data, &got, offset, len) == OK && got == len) return buffer;
    buffer_unref(buffer);
    return NULL;
}

/* False unless a whole record begins at `offset`. */
static bool read_item(struct batch_log_item *ret, struct segment *segment, uint64_t offset)
{
    struct buffer *page = read_pages(segment, offset, SEGMENT_PAGE);
    struct digest root;
    uint64_t synced = 0;
    const bool has_header =
        page != NULL && segment_record_decode(&ret->record, &synced, segment, offset, page->data);

    buffer_unref(page);
    if (!has_header) return false;
    ret->buffer = read_pages(segment, offset, segment_record_bytes(ret->record.bytes));
    if (ret->buffer == NULL) return false;
    ret->record.own = false;
    hash_pages_root(&root, ret->buffer->data + BUFFER_BATCH, ret->record.bytes);
    if (digest_equal(&root, &ret->record.digest)) return true;
    buffer_unref(ret->buffer);
    return false;
}

/* Reading also makes the log forget a corrupt copy, which can then be replaced. */
static bool can_read(struct batch_log *log, const struct digest *digest)
{
    struct batch_record record;
    struct buffer *buffer = NULL;
    const bool is_read = batch_log_read(log, &buffer, &record, digest) == OK;

    if (is_read) buffer_unref(buffer);
    return is_read;
}

static enum status flush(struct import *import, char *ret_error)
{
    const enum status status =
        import->count > 0 ? batch_log_append(import->log, import->items, import->count) : OK;

    if (status != OK)
        (void)store_refuse(ret_error, status, "%s: cannot be imported: %s", import->directory,
                           status == ERR_FULL ? "the batch log is full" : strerror(errno));
    import->taken += import->count;
    while (import->count > 0)
        buffer_unref(import->items[--import->count].buffer);
    return status;
}

/* A batch has only 16 bits of its epoch, so this is the nearest epoch that fits. */
static uint64_t epoch_of(const struct import *import, const struct batch_id *id)
{
    const uint32_t ours = batch_author(batch_member(id), import->epoch);

    return import->epoch + (uint64_t)(int16_t)((id->author - ours) >> 16);
}

/* Appends every whole record that the log lacks. Stops at one of another epoch. */
static enum status take_records(struct import *import,
                                char *ret_error,
                                struct contents *ret,
                                struct segment *segment)
{
    enum status status = OK;

    ret->is_whole = true;
    for (uint64_t offset = SEGMENT_PAGE; status == OK && offset < segment->bytes;) {
        struct batch_log_item item;

        if (!read_item(&item, segment, offset)) {
            ret->is_whole = false;
            offset += SEGMENT_PAGE;
            continue;
        }
        ret->epoch = epoch_of(import, &item.record.id);
        if (ret->epoch != import->epoch) {
            buffer_unref(item.buffer);
            break;
        }
        offset += segment_record_bytes(item.record.bytes);
        if (can_read(import->log, &item.record.digest))
            buffer_unref(item.buffer);
        else
            import->items[import->count++] = item;
        if (import->count == BATCH_LOG_GROUP_MAX) status = flush(import, ret_error);
    }
    return status == OK ? flush(import, ret_error) : status;
}

/* False with errno. */
static bool keep_damaged(const char *path)
{
    char *name = NULL;

    CHECK(asprintf(&name, "%s.damaged", path) > 0);
    log_warn("store: %s is damaged; its whole batches are imported, and it is kept as %s", path,
             name);
    const bool is_renamed = rename(path, name) == 0;
    free(name);
    return is_renamed;
}

static enum status take_file(struct import *import, char *ret_error, uint32_t number)
{
    char *path = segment_path(import->directory, number);
    struct segment segment;
    struct contents contents = {.epoch = import->epoch};
    const enum status opened = segment_open(&segment, import->directory, number, false);
    enum status status = OK;

    if (opened == OK) {
        status = take_records(import, ret_error, &contents, &segment);
        segment_close(&segment);
    }
    if (contents.epoch != import->epoch)
        log_warn("store: %s is not imported: it is of epoch %" PRIu64 ", expected %" PRIu64
                 "; move it to batches/import of that epoch's store",
                 path, contents.epoch, import->epoch);
    else if (status == OK &&
             (opened == ERR_IO || !(contents.is_whole ? unlink(path) == 0 : keep_damaged(path))))
        status = store_refuse(ret_error, ERR_IO, "%s: %s", path, strerror(errno));
    free(path);
    return status;
}

enum status batch_log_import(char *ret_error,
                             const struct batch_log_options *options,
                             uint64_t epoch)
{
    const struct batch_log_options durable = {.directory = options->directory,
                                              .sync = SYNC_ALWAYS,
                                              .segment_bytes = options->segment_bytes,
                                              .buffered = options->buffered};
    struct import import = {.epoch = epoch};
    uint32_t *numbers = NULL;
    size_t count = 0;
    enum status status = OK;

    CHECK(asprintf(&import.directory, "%s/import", options->directory) > 0);
    const bool has_folder = access(import.directory, F_OK) == 0;
    if (has_folder && segment_list(&numbers, &count, import.directory) != OK)
        status = store_refuse(ret_error, ERR_IO, "%s: %s", import.directory, strerror(errno));
    else if (has_folder && count == 0)
        log_warn("store: %s: nothing to import: expected files with names such as 00000001.log",
                 import.directory);
    if (count > 0) {
        log_info("store: %s: importing %zu files", import.directory, count);
        status = batch_log_open(&import.log, ret_error, &durable);
    }
    for (size_t i = 0; status == OK && i < count; i++)
        status = take_file(&import, ret_error, numbers[i]);
    if (status == OK && count > 0) {
        log_info("store: %s: imported %" PRIu64 " batches", import.directory, import.taken);
        (void)rmdir(import.directory);
    }
    batch_log_close(import.log);
    free(numbers);
    free(import.directory);
    return status;
}
