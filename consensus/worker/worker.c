#include "consensus/worker/worker.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/crypto/hash_pages.h"
#include "common/log.h"
#include "consensus/worker/frame.h"
#include "consensus/worker/repairs.h"
#include "consensus/worker/tickets.h"
#include "consensus/worker/wanted.h"

#define WORKER_APPENDING_MAX 2048u

/* Of a bulk link's budget (mesh.h): bytes in a microsecond of batches that are of no use here, and of those that it is
 * served. An honest peer has some of the first when we fetched what was on its way. A batch that is stored costs a write
 * whatever its size: 500 a second, if they are not even an eighth of the usual one. */
#define USELESS_BYTES_PER_US 16u
#define SERVED_BYTES_PER_US  32u
#define SMALL_BATCH_BYTES    30000u
#define SMALL_BATCH_US       2000u

enum request_context { CONTEXT_OWN = 1, CONTEXT_STREAMED, CONTEXT_FETCHED, CONTEXT_LOOK_UP };

struct worker {
    struct worker_options options;
    struct tickets *tickets;
    struct wanted *wanted;
    struct repairs *repairs;
    bool full[AUTHORITIES_MAX];               /* peers whose share of unnamed batches is used up */
    uint32_t serving[AUTHORITIES_MAX];        /* WANT_BATCH reads in flight, per peer */
    struct digest appending[AUTHORITIES_MAX]; /* per peer: its newest batch, until it is durable */
    size_t appending_count;
    uint64_t number; /* of the newest own batch */
    bool is_closing;
    struct log_change logged_minute; /* of the last repair that was given up */
    struct worker_counters counters;
};

static void repair_ask(void *context, authority_t peer, const struct digest *digest)
{
    worker_fetch(context, peer, digest);
}

static void repair_give_up(void *context, const struct digest *digest)
{
    struct worker *worker = context;

    /* Peers keep asking for the pre-blocks of batches that all have lost. */
    if (log_changed(&worker->logged_minute, clock_now_us() / 60000000u))
        log_warn("worker: a stored batch is corrupt, and no peer has a copy");
    worker->options.on_repaired(worker->options.context, digest, false);
}

struct worker *worker_open(const struct worker_options *options)
{
    struct worker *worker = calloc(1, sizeof *worker);
    CHECK(worker != NULL);
    worker->options = *options;
    worker->wanted = wanted_open();
    worker->repairs = repairs_open(&(struct repairs_options){.committee = options->committee,
                                                             .self = options->self,
                                                             .ask = repair_ask,
                                                             .give_up = repair_give_up,
                                                             .context = worker});
    worker->tickets = options->tickets;
    return worker;
}

void worker_close(struct worker *worker)
{
    if (worker == NULL) return;
    wanted_close(worker->wanted);
    repairs_close(worker->repairs);
    free(worker);
}

/* The request's own context: what the append is for, and who sent the batch. */
static void *context_make(enum request_context what, authority_t peer)
{
    return (void *)(((uintptr_t)peer << 8) | (uintptr_t)what);
}

static enum request_context context_what(const struct storage_request *request)
{
    return (enum request_context)((uintptr_t)request->context & 0xff);
}

static authority_t context_peer(const struct storage_request *request)
{
    return (authority_t)((uintptr_t)request->context >> 8);
}

/* ---- back-pressure --------------------------------------------------------------------------- */

static void worker_pause(struct worker *worker, bool pause)
{
    if (worker->counters.paused == pause) return;
    worker->counters.paused = pause;
    for (uint32_t peer = 0; peer < worker->options.committee->count; peer++)
        if (peer != worker->options.self)
            mesh_pause(worker->options.mesh, (authority_t)peer, MESH_BULK,
                       pause || worker->full[peer]);
}

void worker_set_full(struct worker *worker, authority_t peer, bool full)
{
    CHECK(peer != worker->options.self);
    if (worker->full[peer] == full) return;
    worker->full[peer] = full;
    mesh_pause(worker->options.mesh, peer, MESH_BULK, full || worker->counters.paused);
}

static void worker_measure(struct worker *worker)
{
    if (worker->counters.appending > WORKER_APPENDING_BYTES_MAX ||
        worker->appending_count > WORKER_APPENDING_MAX)
        worker_pause(worker, true);
    else if (worker->counters.appending < WORKER_APPENDING_BYTES_MAX / 2 &&
             worker->appending_count < WORKER_APPENDING_MAX / 2)
        worker_pause(worker, false);
}

static bool worker_append(struct worker *worker,
                          struct buffer *buffer,
                          const struct batch_record *record,
                          enum request_context what,
                          authority_t peer)
{
    if (!storage_submit_append(worker->options.storage, buffer, record, context_make(what, peer)))
        return false;
    worker->appending[peer] = record->digest;
    worker->counters.appending += record->bytes;
    worker->appending_count++;
    worker->counters.own_appending += record->own;
    worker_measure(worker);
    return true;
}

/* ---- own batches ----------------------------------------------------------------------------- */

void worker_number_after(struct worker *worker, uint64_t number)
{
    worker->number = u64_max(worker->number, number);
}

/* Ends the batch with an identity that no other has. */
static struct batch_id finish_batch(struct worker *worker, struct buffer *buffer)
{
    const struct worker_options *options = &worker->options;
    const struct batch_id id = {.author = batch_author(options->self, options->committee->epoch),
                                .number = ++worker->number};
    struct writer writer = writer_make(buffer->data + BUFFER_BATCH + buffer->len, BATCH_ID_BYTES);

    CHECK(buffer->begin == BUFFER_BATCH);
    CHECK(buffer->capacity >= BUFFER_BATCH + buffer->len + BATCH_ID_BYTES);
    batch_finish(&writer, &id);
    buffer->len += writer.len;
    return id;
}

/* With a new ticket, or with that of the batch that it `was`. */
static void seal(struct worker *worker,
                 struct buffer *buffer,
                 uint32_t transactions,
                 uint64_t ticket,
                 const struct digest *was)
{
    struct batch_record record = {
        .id = finish_batch(worker, buffer),
        .bytes = (uint32_t)buffer->len,
        .transactions = transactions,
        .own = true,
    };
    record.namespace = batch_get_namespace(buffer->data + BUFFER_BATCH, buffer->len);
    CHECK(record.namespace <= worker->options.last_namespace);
    hash_pages_root(&record.digest, buffer->data + BUFFER_BATCH, buffer->len);
    if (was != NULL)
        tickets_move(worker->tickets, was, &record.digest);
    else
        tickets_add(worker->tickets, ticket, &record.digest);

    worker_frame_batch(buffer, &record, false);
    if (!worker_append(worker, buffer, &record, CONTEXT_OWN, worker->options.self)) {
        worker->number--; /* a long run of these would look like a lost store (executed.h) */
        tickets_failed(worker->tickets, &record.digest, "the disk is behind");
        return;
    }
    worker->options.on_sealed(worker->options.context, record.id.number);
    mesh_broadcast(worker->options.mesh, MESH_BULK, buffer);
    worker->counters.own_batches++;
    worker->counters.own_bytes += record.bytes;
}

void worker_submit(struct worker *worker, struct api_request *request)
{
    seal(worker, request->buffer, request->transactions, request->ticket, NULL);
}

void worker_carry(struct worker *worker,
                  struct buffer *buffer,
                  const struct batch_record *was,
                  uint64_t number)
{
    CHECK(number > worker->number);
    worker->number = number - 1;
    buffer->len -= BATCH_ID_BYTES;
    seal(worker, buffer, was->transactions, 0, &was->digest);
}

void worker_set_closing(struct worker *worker, bool closing)
{
    worker->is_closing = closing;
}

void worker_restore(struct worker *worker, const struct batch_record *record)
{
    worker->options.on_stored(worker->options.context, record, WORKER_FOUND);
}

/* ---- peers' batches -------------------------------------------------------------------------- */

static void worker_refuse(struct worker *worker, authority_t peer, const char *why)
{
    worker->counters.refused++;
    log_debug("worker: batch from member %u refused: %s", peer + 1u, why);
}

static bool is_of_member(const struct committee *committee, const struct batch_id *id)
{
    const authority_t member = batch_member(id);

    return member < committee->count && id->number > 0 &&
           id->author == batch_author(member, committee->epoch);
}

/* False when the batch was of no use. */
static bool worker_receive(struct worker *worker,
                           authority_t peer,
                           struct buffer *frame,
                           const uint8_t *body,
                           size_t len)
{
    struct batch_record record;
    struct bytes batch;
    bool fetched = false;
    const char *why = worker_frame_read_batch(&record, &fetched, &batch, (struct bytes){body, len});

    if (why != NULL) {
        worker_refuse(worker, peer, why);
        return false;
    }
    CHECK(batch.data == frame->data + BUFFER_BATCH);
    if (!is_of_member(worker->options.committee, &record.id) ||
        (!fetched && batch_member(&record.id) != peer)) {
        worker_refuse(worker, peer, "not of its author");
        return false;
    }
    if (record.namespace > worker->options.last_namespace) {
        worker_refuse(worker, peer, "of an unknown namespace");
        return false;
    }
    const bool asked = wanted_remove(worker->wanted, &record.digest);
    if (asked) {
        worker->counters.fetched += fetched;
    } else if (fetched) {
        worker_refuse(worker, peer, "not asked for");
        return false;
    }
    if (!asked && worker->options.is_useless(worker->options.context, &record)) {
        /* Its author is told all the same, and the core sees that the stream moves. */
        worker->options.on_stored(worker->options.context, &record, WORKER_NEEDLESS);
        return false;
    }
    if (!repairs_have(worker->repairs, &record.digest) &&
        !worker->options.may_store(worker->options.context, &record, !fetched)) {
        worker->counters.over_quota++;
        return fetched; /* who answered may be honest */
    }
    if (!worker_append(worker, frame, &record, fetched ? CONTEXT_FETCHED : CONTEXT_STREAMED,
                       peer)) {
        worker_refuse(worker, peer, "the disk is behind");
        return false;
    }
    worker->counters.peer_batches++;
    worker->counters.peer_bytes += record.bytes;
    if (!fetched && record.bytes < SMALL_BATCH_BYTES)
        mesh_charge(worker->options.mesh, peer, MESH_BULK, SMALL_BATCH_US);
    return true;
}

static void worker_serve(struct worker *worker, authority_t peer, const uint8_t *body, size_t len)
{
    struct digest digest;

    if (!worker_frame_read_want(&digest, (struct bytes){body, len})) {
        worker_refuse(worker, peer, "malformed request");
    } else if (worker->serving[peer] >= WORKER_SERVING_MAX) {
        worker_refuse(worker, peer, "too many requests at once");
    } else if (storage_submit_read(worker->options.storage, &digest, context_make(0, peer))) {
        worker->serving[peer]++;
    }
}

void worker_frame(struct worker *worker,
                  authority_t peer,
                  struct buffer *frame,
                  const uint8_t *body,
                  size_t len)
{
    switch (body[0]) {
    case WIRE_BATCH:
        if (worker_receive(worker, peer, frame, body, len)) return;
        break;
    case WIRE_WANT_BATCH:
        worker_serve(worker, peer, body, len);
        break;
    default:
        worker_refuse(worker, peer, "unknown kind");
        break;
    }
    mesh_charge(worker->options.mesh, peer, MESH_BULK, len / USELESS_BYTES_PER_US);
}

/* ---- core actions ---------------------------------------------------------------------------- */

static void send_digest(struct worker *worker,
                        authority_t peer,
                        enum wire_kind kind,
                        const struct digest *digest)
{
    uint8_t memory[64];
    struct writer writer = writer_make(memory, sizeof memory);
    struct buffer *frame;

    worker_frame_write_digest(&writer, kind, digest);
    frame = buffer_frame(writer_view(&writer));
    (void)mesh_send(worker->options.mesh, peer, MESH_BULK, frame);
    buffer_unref(frame);
}

void worker_fetch(struct worker *worker, authority_t peer, const struct digest *digest)
{
    wanted_add(worker->wanted, digest);
    send_digest(worker, peer, WIRE_WANT_BATCH, digest);
}

bool worker_repair(struct worker *worker, const struct digest *digest)
{
    const enum repair_begun begun = repairs_begin(worker->repairs, digest);

    worker->counters.rotten += begun != REPAIR_GOES_ON;
    return begun != REPAIR_REFUSED;
}

void worker_no_batch(struct worker *worker, authority_t peer, const uint8_t *body, size_t len)
{
    struct reader reader = reader_make(body, len);
    struct digest digest;

    (void)reader_u8(&reader); /* the kind */
    reader_copy(&reader, digest.bytes, sizeof digest.bytes);
    mesh_charge(worker->options.mesh, peer, MESH_BULK, len / USELESS_BYTES_PER_US);
    if (reader_done(&reader)) repairs_note_absent(worker->repairs, peer, &digest);
}

void worker_turn(struct worker *worker)
{
    repairs_turn(worker->repairs);
}

void worker_look_up(struct worker *worker, const struct digest *digest)
{
    /* A header often comes while its batch is being written: then the core hears of it anyway. */
    for (uint32_t peer = 0; peer < worker->options.committee->count; peer++)
        if (digest_equal(&worker->appending[peer], digest)) return;
    /* No room means no answer, which means "not here": the core then asks a peer. */
    (void)storage_submit_find(worker->options.storage, digest, context_make(CONTEXT_LOOK_UP, 0));
}

void worker_certified(struct worker *worker, const struct digest *digest)
{
    tickets_certified(worker->tickets, digest);
}

void worker_dropped(struct worker *worker, const struct digest *digest)
{
    tickets_failed(worker->tickets, digest, "the batch was given up");
}

void worker_delivered(struct worker *worker, const struct preblock_record *record)
{
    uint32_t position = 0;

    for (uint32_t i = 0; i < record->batches_count; i++) {
        struct preblock_batch batch = preblock_record_batch(record, i);
        tickets_committed(worker->tickets, &batch.digest, preblock_tagged_index(&record->header),
                          position);
        (void)wanted_remove(worker->wanted, &batch.digest);
        position += batch.transactions;
    }
}

/* ---- answers of the storage thread ----------------------------------------------------------- */

static enum status completed_append(struct worker *worker, struct storage_request *request)
{
    const struct batch_record *record = &request->record;
    struct digest *newest = &worker->appending[context_peer(request)];

    if (digest_equal(newest, &record->digest)) *newest = (struct digest){{0}};
    worker->counters.appending -= record->bytes;
    worker->appending_count--;
    worker->counters.own_appending -= record->own;
    worker_measure(worker);
    if (request->status == ERR_FULL) {
        if (record->own)
            tickets_failed(worker->tickets, &record->digest, "the batch log is full");
        else
            worker_refuse(worker, context_peer(request), "the batch log is full");
        return OK;
    }
    if (request->status != OK) return request->status;
    if (record->own && !worker->is_closing) tickets_accepted(worker->tickets, &record->digest);
    const bool streamed = context_what(request) == CONTEXT_STREAMED;
    worker->options.on_stored(worker->options.context, record,
                              streamed ? WORKER_STREAMED : WORKER_FETCHED);
    if (repairs_end(worker->repairs, &record->digest)) {
        worker->counters.repaired++;
        worker->options.on_repaired(worker->options.context, &record->digest, true);
    }
    return OK;
}

static void completed_read(struct worker *worker, struct storage_request *request)
{
    authority_t peer = context_peer(request);

    worker->serving[peer]--;
    if (request->status == OK) {
        const struct batch_record *record = &request->record;
        struct buffer *frame = buffer_new(BUFFER_BATCH + record->bytes);
        /* A copy: the log's ring shares its buffer with frames that still wait to be sent. */
        memcpy(frame->data + BUFFER_BATCH, request->buffer->data + BUFFER_BATCH, record->bytes);
        worker_frame_batch(frame, record, true);
        (void)mesh_send(worker->options.mesh, peer, MESH_BULK, frame);
        buffer_unref(frame);
        worker->counters.served++;
        mesh_charge(worker->options.mesh, peer, MESH_BULK, record->bytes / SERVED_BYTES_PER_US);
    } else {
        if (request->status == ERR_CORRUPT) {
            log_warn("worker: a stored batch does not match its digest and is not served");
            (void)worker_repair(worker, &request->record.digest);
        }
        send_digest(worker, peer, WIRE_NO_BATCH, &request->record.digest);
    }
}

enum status worker_completed(struct worker *worker, struct storage_request *request)
{
    enum status status = OK;

    switch ((int)request->kind) {
    case STORAGE_APPEND:
        status = completed_append(worker, request);
        break;
    case STORAGE_FIND_BATCH:
        if (request->status == OK)
            worker->options.on_stored(worker->options.context, &request->record, WORKER_FOUND);
        break;
    case STORAGE_READ_BATCH:
        completed_read(worker, request);
        break;
    default:
        CHECK(false);
    }
    storage_request_free(request);
    return status;
}

void worker_get_counters(const struct worker *worker, struct worker_counters *ret_counters)
{
    *ret_counters = worker->counters;
    ret_counters->times = tickets_times(worker->tickets);
}
