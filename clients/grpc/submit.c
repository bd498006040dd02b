#include <stdlib.h>

#include "clients/grpc/internal.h"
#include "clients/grpc/recover.h"
#include "common/clock.h"
#include "proto/proto.h"

/* One unary call. Lives from client_submit until its event is posted. */
struct submission {
    struct queue_tag start_tag;
    struct queue_tag sent_tag;
    struct queue_tag done_tag;
    struct client_channel *channel; /* used in start only */
    struct client *client;
    struct submission *next; /* in client->submissions_list */
    struct submission *previous;
    grpc_call *call;
    grpc_byte_buffer *request;
    grpc_byte_buffer *response;
    grpc_metadata_array initial;
    struct ending ending;
    enum client_level level;
    uint32_t count; /* of transactions; 0 for Recover */
    uint32_t timeout_ms;
    uint64_t started_us;
    void *user;
    bool sent;
    unsigned pending; /* tags in gRPC's hands */
};

static void list_add(struct submission *submission)
{
    struct client *client = submission->client;
    submission->next = client->submissions_list;
    if (submission->next != NULL) submission->next->previous = submission;
    client->submissions_list = submission;
}

static void list_remove(struct submission *submission)
{
    if (submission->next != NULL) submission->next->previous = submission->previous;
    if (submission->previous != NULL) submission->previous->next = submission->next;
    if (submission->client->submissions_list == submission)
        submission->client->submissions_list = submission->next;
}

static bool read_receipt(struct client_event *event, grpc_slice slice, namespace_t ns)
{
    struct bytes bytes = {GRPC_SLICE_START_PTR(slice), GRPC_SLICE_LENGTH(slice)};

    if (receipt_read(&event->receipt, bytes) != OK || event->receipt.namespace != ns) return false;
    const uint32_t level = event->receipt.level;
    if (level >= CLIENT_LEVEL_ACCEPTED && level <= CLIENT_LEVEL_COMMITTED)
        event->level = (enum client_level)level;
    return true;
}

static bool read_receipts(struct client_event *event,
                          grpc_slice slice,
                          namespace_t ns,
                          uint32_t count)
{
    struct bytes bytes = {GRPC_SLICE_START_PTR(slice), GRPC_SLICE_LENGTH(slice)};
    struct receipt *receipts = calloc(count, sizeof *receipts);

    CHECK(receipts != NULL);
    bool is_good = receipts_read(receipts, count, bytes) == OK;
    for (uint32_t i = 0; is_good && i < count; i++)
        is_good = receipts[i].namespace == ns;
    if (is_good)
        event->receipts = receipts;
    else
        free(receipts);
    return is_good;
}

static void finish(struct submission *submission)
{
    struct client *client = submission->client;
    struct event *event = client_event_new(CLIENT_EVENT_SUBMITTED, submission->user);
    ending_take(&event->event, &submission->ending);
    client_check_namespace(client, &event->event, &submission->initial);
    event->event.sent = submission->sent;
    event->event.elapsed_us = clock_now_us() - submission->started_us;
    event->event.level = submission->level;
    if (event->event.code == CLIENT_OK && submission->level != CLIENT_LEVEL_PLAIN) {
        grpc_slice slice = grpc_empty_slice();
        if (submission->response != NULL) slice = client_read_message(submission->response);
        if (submission->count > 1
                ? !read_receipts(&event->event, slice, client->namespace, submission->count)
                : !read_receipt(&event->event, slice, client->namespace))
            event->event.code = CLIENT_INTERNAL;
        grpc_slice_unref(slice);
    }
    list_remove(submission);
    grpc_metadata_array_destroy(&submission->initial);
    grpc_byte_buffer_destroy(submission->request);
    grpc_byte_buffer_destroy(submission->response);
    grpc_call_unref(submission->call);
    free(submission);
    client_event_post(client, event);
}

static void ended(struct submission *submission)
{
    struct client *client = submission->client;
    if (--submission->pending == 0) finish(submission);
    client_operation_ended(client);
}

static void on_sent(struct queue_tag *tag, bool ok)
{
    struct submission *submission = QUEUE_ITEM(tag, struct submission, sent_tag);
    submission->sent = ok;
    ended(submission);
}

static void on_done(struct queue_tag *tag, bool ok)
{
    struct submission *submission = QUEUE_ITEM(tag, struct submission, done_tag);
    if (ok) client_peers_note(&submission->client->peers, submission->call);
    ended(submission);
}

static void on_start(struct queue_tag *tag, bool unused)
{
    (void)unused;
    struct submission *submission = QUEUE_ITEM(tag, struct submission, start_tag);
    const char *method = submission->level == CLIENT_LEVEL_PLAIN
                             ? "/narwhal.Transactions/SubmitTransaction"
                         : submission->count == 0 ? "/dsn.Transactions/Recover"
                         : submission->count > 1  ? "/dsn.Transactions/SubmitManyAndWait"
                                                  : "/dsn.Transactions/SubmitAndWait";
    submission->call = client_make_call(submission->channel, method, submission->timeout_ms);
    grpc_metadata_array_init(&submission->initial);
    ending_init(&submission->ending);
    list_add(submission);
    grpc_metadata metadata[GREETING_ENTRIES];
    grpc_op sends[3] = {client_greeting(submission->channel, metadata),
                        {.op = GRPC_OP_SEND_MESSAGE},
                        {.op = GRPC_OP_SEND_CLOSE_FROM_CLIENT}};
    sends[1].data.send_message.send_message = submission->request;
    grpc_op answers[3] = {{.op = GRPC_OP_RECV_INITIAL_METADATA}, {.op = GRPC_OP_RECV_MESSAGE}};
    answers[0].data.recv_initial_metadata.recv_initial_metadata = &submission->initial;
    answers[1].data.recv_message.recv_message = &submission->response;
    answers[2] = ending_op(&submission->ending);
    submission->pending = 2;
    client_start(submission->client, submission->call, sends, 3, &submission->sent_tag);
    client_start(submission->client, submission->call, answers, 3, &submission->done_tag);
}

enum status client_submit_all(struct client_channel *channel,
                              enum client_level level,
                              const struct bytes *transactions,
                              uint32_t count,
                              const struct recoverable *recoverable,
                              uint32_t timeout_ms,
                              void *user)
{
    struct client *client = channel->client;
    const uint8_t *id = recoverable != NULL ? recoverable->id : NULL;
    const bool is_new = recoverable != NULL && recoverable->is_new && count == 1;
    size_t size =
        (id != NULL ? pb_bytes_bytes(SUBMIT_ID_BYTES) : 0) + (is_new ? pb_uint_bytes(1) : 0);
    for (uint32_t i = 0; i < count; i++) {
        if (transactions[i].len > CLIENT_RECEIVE_BYTES_MAX) return ERR_TOO_LARGE;
        size += pb_bytes_bytes(transactions[i].len);
    }
    if (client->submissions >= client->submissions_max) return ERR_FULL;
    struct submission *submission = calloc(1, sizeof *submission);
    CHECK(submission != NULL);
    submission->start_tag.run = on_start;
    submission->sent_tag.run = on_sent;
    submission->done_tag.run = on_done;
    submission->channel = channel;
    submission->client = client;
    submission->level = level;
    submission->count = count;
    submission->timeout_ms = timeout_ms;
    submission->user = user;
    submission->started_us = clock_now_us();
    /* Transaction { bytes transaction = 1; } and SubmitRequest { .., Level level = 2; } */
    if (level > CLIENT_LEVEL_DEFAULT) size += pb_uint_bytes((uint64_t)level);
    grpc_slice slice = grpc_slice_malloc(size);
    struct writer writer = writer_make(GRPC_SLICE_START_PTR(slice), size);
    for (uint32_t i = 0; i < count; i++)
        pb_write_bytes(&writer, 1, transactions[i]);
    if (level > CLIENT_LEVEL_DEFAULT) pb_write_uint(&writer, 2, (uint64_t)level);
    if (id != NULL) pb_write_bytes(&writer, 3, (struct bytes){id, SUBMIT_ID_BYTES});
    if (is_new) pb_write_uint(&writer, 4, 1);
    CHECK(!writer.failed);
    submission->request = grpc_raw_byte_buffer_create(&slice, 1);
    grpc_slice_unref(slice);
    client->submissions++;
    queue_post(client->queue, &submission->start_tag);
    return OK;
}

enum status client_submit(struct client_channel *channel,
                          enum client_level level,
                          const uint8_t *transaction,
                          size_t len,
                          uint32_t timeout_ms,
                          void *user)
{
    return client_submit_all(channel, level, &(struct bytes){transaction, len}, 1, NULL, timeout_ms,
                             user);
}

enum status client_submit_with_id(struct client_channel *channel,
                                  enum client_level level,
                                  struct bytes transaction,
                                  const struct recoverable *recoverable,
                                  uint32_t timeout_ms,
                                  void *user)
{
    CHECK(level != CLIENT_LEVEL_PLAIN);
    return client_submit_all(channel, level, &transaction, transaction.data != NULL, recoverable,
                             timeout_ms, user);
}

enum status client_submit_many(struct client_channel *channel,
                               enum client_level level,
                               const struct bytes *transactions,
                               uint32_t count,
                               uint32_t timeout_ms,
                               void *user)
{
    CHECK(count >= 2 && count <= SUBMIT_MANY_MAX && level != CLIENT_LEVEL_PLAIN);
    return client_submit_all(channel, level, transactions, count, NULL, timeout_ms, user);
}

void submissions_cancel(struct client *client)
{
    for (struct submission *s = client->submissions_list; s != NULL; s = s->next)
        (void)grpc_call_cancel(s->call, NULL);
}
