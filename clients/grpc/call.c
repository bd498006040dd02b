/* The parts of a gRPC call that submissions, streams and exports share. Runs on the client's thread. */
#include <grpc/byte_buffer_reader.h>
#include <grpc/support/alloc.h>
#include <grpc/support/time.h>
#include <stdio.h>
#include <stdlib.h>

#include "clients/grpc/internal.h"

struct event *client_event_new(enum client_event_kind kind, void *user)
{
    struct event *event = calloc(1, sizeof *event);
    CHECK(event != NULL);
    event->event.kind = kind;
    event->event.user = user;
    return event;
}

void client_event_post(struct client *client, struct event *event)
{
    /* The mailbox has room for all events that can be out. */
    CHECK(mailbox_post(client->events, event));
}

void ending_init(struct ending *ending)
{
    grpc_metadata_array_init(&ending->trailing);
    ending->code = GRPC_STATUS_UNKNOWN;
    ending->details = grpc_empty_slice();
}

grpc_op ending_op(struct ending *ending)
{
    grpc_op op = {.op = GRPC_OP_RECV_STATUS_ON_CLIENT};
    op.data.recv_status_on_client.trailing_metadata = &ending->trailing;
    op.data.recv_status_on_client.status = &ending->code;
    op.data.recv_status_on_client.status_details = &ending->details;
    return op;
}

/* A number of at most `digits_max` (19) digits that the server told with the status; 0: none. */
static uint64_t number_of(const grpc_metadata_array *trailing, const char *key, size_t digits_max)
{
    for (size_t i = 0; i < trailing->count; i++) {
        const grpc_metadata *entry = &trailing->metadata[i];
        if (grpc_slice_str_cmp(entry->key, key) != 0) continue;
        const uint8_t *digits = GRPC_SLICE_START_PTR(entry->value);
        size_t len = GRPC_SLICE_LENGTH(entry->value);
        uint64_t value = 0;
        if (len > digits_max) return 0;
        for (size_t at = 0; at < len; at++) {
            if (digits[at] < '0' || digits[at] > '9') return 0;
            value = value * 10 + (uint64_t)(digits[at] - '0');
        }
        return value;
    }
    return 0;
}

static bool has_key(const grpc_metadata_array *metadata, const char *key)
{
    for (size_t i = 0; i < metadata->count; i++)
        if (grpc_slice_str_cmp(metadata->metadata[i].key, key) == 0) return true;
    return false;
}

bool client_namespace_is_confirmed(const struct client *client, const grpc_metadata_array *initial)
{
    return client->namespace == 0 || number_of(initial, METADATA_NAMESPACE, 3) == client->namespace;
}

void client_check_namespace(const struct client *client,
                            struct client_event *event,
                            const grpc_metadata_array *initial)
{
    if (event->code != CLIENT_OK || client_namespace_is_confirmed(client, initial)) return;
    event->code = CLIENT_FAILED_PRECONDITION;
    event->is_foreign = true;
    (void)snprintf(
        event->text, sizeof event->text,
        "the server ignores namespace %u and orders submissions in namespace 0; upgrade it",
        client->namespace);
}

void client_read_tip(struct client_event *event, const grpc_metadata_array *initial)
{
    event->has_tip = has_key(initial, METADATA_NEWEST);
    event->tip.newest = number_of(initial, METADATA_NEWEST, 19);
    event->tip.certified = number_of(initial, METADATA_CERTIFIED, 19);
}

/* gRPC tells of TLS on one side only in its own words. */
static const char *explain(const char *details)
{
    if (strstr(details, "wrong version number") != NULL) return CLIENT_NO_TLS_TEXT;
    if (strstr(details, "certificate verify failed") != NULL) return CLIENT_UNTRUSTED_TEXT;
    if (strstr(details, "failed to connect") != NULL && strstr(details, "Socket closed") != NULL)
        return "it closes connections at once (https:// in place of http://? or --client-key?)";
    return details;
}

/* A proxy that answers in plain HTTP with one of these has not passed the call on. gRPC reports them like a lost answer, and
 * has the status only in its text. */
static void take_proxy_refusal(struct client_event *event,
                               const struct ending *ending,
                               const char *details)
{
    if (strcmp(details, "Received http2 header with status: 413") == 0)
        event->code = CLIENT_INVALID_ARGUMENT;
    if (strcmp(details, "Received http2 header with status: 429") != 0) return;
    event->code = CLIENT_RESOURCE_EXHAUSTED;
    event->retry_ms = (uint32_t)number_of(&ending->trailing, "retry-after", 6) * 1000;
}

void ending_take(struct client_event *event, struct ending *ending)
{
    char *details = grpc_slice_to_c_string(ending->details);

    event->code = (int)ending->code;
    snprintf(event->text, sizeof event->text, "%s", explain(details));
    event->retry_ms = (uint32_t)number_of(&ending->trailing, "retry-after-ms", 9);
    take_proxy_refusal(event, ending, details);
    gpr_free(details);
    event->oldest_id = number_of(&ending->trailing, "dsn-oldest-id", 19);
    event->is_foreign =
        event->code == CLIENT_NOT_FOUND ||
        (event->code == CLIENT_PERMISSION_DENIED && has_key(&ending->trailing, METADATA_NETWORK));
    grpc_slice_unref(ending->details);
    grpc_metadata_array_destroy(&ending->trailing);
    ending->details = grpc_empty_slice();
}

void client_start(struct client *client,
                  grpc_call *call,
                  const grpc_op *ops,
                  size_t count,
                  struct queue_tag *tag)
{
    client->operations++;
    CHECK(grpc_call_start_batch(call, ops, count, tag, NULL) == GRPC_CALL_OK);
}

void client_operation_ended(struct client *client)
{
    CHECK(client->operations >= 1);
    client->operations--;
}

grpc_slice client_read_message(grpc_byte_buffer *message)
{
    grpc_byte_buffer_reader reader;
    if (!grpc_byte_buffer_reader_init(&reader, message)) return grpc_empty_slice();
    grpc_slice slice = grpc_byte_buffer_reader_readall(&reader);
    grpc_byte_buffer_reader_destroy(&reader);
    return slice;
}

/* Of texts that live as long as the client. */
static grpc_metadata static_metadata(const char *key, const char *value)
{
    return (grpc_metadata){.key = grpc_slice_from_static_string(key),
                           .value = grpc_slice_from_static_string(value)};
}

grpc_op client_greeting(const struct client_channel *channel,
                        grpc_metadata metadata[GREETING_ENTRIES])
{
    const struct client *client = channel->client;
    grpc_op op = {.op = GRPC_OP_SEND_INITIAL_METADATA};
    size_t count = 0;

    if (GRPC_SLICE_LENGTH(channel->authorization) > 0)
        metadata[count++] = (grpc_metadata){.key = grpc_slice_from_static_string("authorization"),
                                            .value = channel->authorization};
    if (client->network[0] != '\0')
        metadata[count++] = static_metadata(METADATA_NETWORK, client->network);
    if (client->namespace > 0)
        metadata[count++] = static_metadata(METADATA_NAMESPACE, client->namespace_text);
    op.data.send_initial_metadata.metadata = metadata;
    op.data.send_initial_metadata.count = count;
    return op;
}

grpc_call *client_make_call(struct client_channel *channel, const char *method, uint64_t timeout_ms)
{
    gpr_timespec deadline = gpr_inf_future(GPR_CLOCK_REALTIME);
    if (timeout_ms > 0) {
        deadline = gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                gpr_time_from_millis((int64_t)timeout_ms, GPR_TIMESPAN));
    }
    grpc_call *call = grpc_channel_create_call(
        channel->grpc, NULL, GRPC_PROPAGATE_DEFAULTS, queue_completions(channel->client->queue),
        grpc_slice_from_static_string(method), NULL, deadline, NULL);
    CHECK(call != NULL);
    return call;
}
