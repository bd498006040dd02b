/* STORAGE_RESTORE, on the batches thread: appends lost batches again, out of pre-blocks that a peer has sent.
 *
 * The store's own rows have the digest of every batch, so nothing else in a peer's pre-block is trusted or kept. */
#include <errno.h>
#include <stdlib.h>

#include "common/crypto/hash_pages.h"
#include "consensus/core/core.h"
#include "consensus/store/batch_segment.h"
#include "consensus/store/internal.h"
#include "proto/proto.h"

/* A step ends with the pre-block that reaches one of these, because the appends of consensus wait for it. */
#define STEP_BYTES     (1024u * 1024u)
#define STEP_PREBLOCKS 64u

struct step {
    struct storage *storage;
    struct batch_log_item items[BATCH_LOG_GROUP_MAX];
    round_t rounds[BATCH_LOG_GROUP_MAX]; /* that execute them */
    size_t count;
    uint64_t bytes;
    enum status written; /* the first failure of an append */
};

static void flush(struct step *step)
{
    struct batch_log *log = step->storage->log;

    if (step->count > 0 && step->written == OK) {
        errno = 0;
        step->written = batch_log_append(log, step->items, step->count);
        if (step->written == ERR_IO) storage_fail_append(step->storage);
    }
    for (size_t i = 0; i < step->count; i++) {
        if (step->written == OK)
            batch_log_note_executed(log, &step->items[i].record.digest, step->rounds[i],
                                    step->rounds[i]);
        buffer_unref(step->items[i].buffer);
    }
    step->count = 0;
}

/* False when these are not the bytes of the record's batch at this place. */
static bool take_batch(struct step *step,
                       const struct preblock_record *preblock,
                       uint32_t place,
                       struct bytes batch)
{
    const struct preblock_batch expected = preblock_record_batch(preblock, place);
    struct batch_record record = {.bytes = expected.bytes};

    if (batch_log_has(step->storage->log, &expected.digest)) return true;
    if (batch.len != expected.bytes ||
        batch_validate(&record.transactions, batch.data, batch.len) != OK)
        return false;
    hash_pages_root(&record.digest, batch.data, batch.len);
    if (!digest_equal(&record.digest, &expected.digest)) return false;
    record.id = batch_get_id(batch.data, batch.len);
    record.namespace = batch_get_namespace(batch.data, batch.len);

    struct buffer *buffer = buffer_new(segment_record_bytes(record.bytes));
    memcpy(buffer->data + BUFFER_BATCH, batch.data, batch.len);
    buffer->begin = BUFFER_BATCH;
    buffer->len = batch.len;
    step->rounds[step->count] = preblock->header.round;
    step->items[step->count++] = (struct batch_log_item){buffer, record};
    step->bytes += segment_record_bytes(record.bytes);
    if (step->count == BATCH_LOG_GROUP_MAX) flush(step);
    return true;
}

static bool take_batches(struct step *step, const struct preblock_record *record, struct bytes item)
{
    struct reader payloads = reader_make(item.data, item.len);
    struct bytes payload, batch;
    struct subdag subdag;
    uint32_t place = 0;

    if (subdag_open(&subdag, item) != OK) return false;
    while (subdag_next_payload(&payload, &payloads)) {
        struct reader batches = reader_make(payload.data, payload.len);

        while (subdag_next_batch(&batch, &batches))
            if (place == record->batches_count || !take_batch(step, record, place++, batch))
                return false;
    }
    return place == record->batches_count;
}

/* ERR_MALFORMED: `item` does not have the batches of this pre-block. One that was pruned meanwhile needs none. */
static enum status take_preblock(struct step *step, uint64_t index, struct bytes item)
{
    uint8_t key[CORE_KEY_BYTES_MAX], *row = NULL;
    struct preblock_record record;
    size_t len = 0;

    if (!lost_has(step->storage->lost, index)) return OK;
    enum status status = store_get(step->storage->store, &row, &len, TABLE_PREBLOCKS,
                                   (struct bytes){key, key_of_number(key, index)});
    if (status != OK) return status == ERR_NOT_FOUND ? OK : status;
    status = preblock_record_open(&record, (struct bytes){row, len}) == OK ? OK : ERR_CORRUPT;
    if (status == OK && !take_batches(step, &record, item)) status = ERR_MALFORMED;
    free(row);
    return status;
}

/* Goes on below request->index, and moves the request past what is durable then. */
static enum status run_step(struct storage *storage, struct storage_request *request)
{
    struct buffer *run = request->buffer;
    struct reader reader = reader_make(run->data + run->begin, run->len);
    struct step step = {.storage = storage};
    uint64_t end = request->index;
    enum status status = OK;

    do {
        const struct bytes item = reader_view(&reader, reader_u32(&reader));

        status = reader.failed || tagged_number(end) <= 1 ? ERR_MALFORMED
                                                          : take_preblock(&step, end - 1, item);
        end -= status == OK;
    } while (status == OK && reader.left > 0 && step.bytes < STEP_BYTES &&
             request->index - end < STEP_PREBLOCKS);
    flush(&step);
    if (step.written != OK) return step.written;
    lost_forget(storage->lost, end, request->index);
    request->index = end;
    run->begin += run->len - reader.left;
    run->len = reader.left;
    return status;
}

void storage_restore_step(struct storage *storage)
{
    struct storage_request *request = storage->restores.first;

    if (request == NULL) return;
    const enum status status = storage->failed ? ERR_IO : run_step(storage, request);

    storage_publish_appends(storage);
    if (status != OK || request->buffer->len == 0)
        storage_complete(storage, request_queue_pop(&storage->restores), status);
}
