/* A call on either side: batches of operations, flow control and the end. */
#include <grpc/byte_buffer_reader.h>
#include <stdlib.h>

#include "tests/system/links/grpc/internal.h"

/* A send completes only while less than this is unread, so that a slow reader holds its server back. */
#define WINDOW_BYTES (256u * 1024u)

grpc_call *call_new(grpc_completion_queue *queue, struct connection *connection, uint32_t id)
{
    grpc_call *call = calloc(1, sizeof *call);

    CHECK(call != NULL);
    call->queue = queue;
    call->connection = connection;
    call->id = id;
    call->deadline_us = UINT64_MAX;
    STAILQ_INIT(&call->messages);
    if (connection == NULL) return call;
    LIST_INSERT_HEAD(&connection->calls, call, entry);
    if (!connection_is_open(connection)) call->unsent = evbuffer_new();
    return call;
}

static void send_frame(grpc_call *call, enum frame_type type, uint32_t value, grpc_slice payload)
{
    const struct frame frame = {type, call->id, value, (uint32_t)GRPC_SLICE_LENGTH(payload)};

    if (call->connection == NULL) return;
    connection_write(call->unsent != NULL ? call->unsent : call->connection->link.output, frame,
                     GRPC_SLICE_START_PTR(payload));
}

/* ---- the end --------------------------------------------------------------------------------- */

static grpc_byte_buffer *next_message(grpc_call *call)
{
    struct message *message = STAILQ_FIRST(&call->messages);

    if (message == NULL) return NULL;
    grpc_byte_buffer *buffer = message->buffer;
    STAILQ_REMOVE_HEAD(&call->messages, entry);
    free(message);
    return buffer;
}

static void drop_messages(grpc_call *call)
{
    while (!STAILQ_EMPTY(&call->messages))
        grpc_byte_buffer_destroy(next_message(call));
}

/* Takes over `trailing`. */
static void end(grpc_call *call, grpc_status_code code, grpc_slice trailing)
{
    if (call->connection != NULL) LIST_REMOVE(call, entry);
    call->connection = NULL;
    call->code = code;
    grpc_slice_unref(call->trailing);
    call->trailing = trailing;
}

void call_abort(grpc_call *call, grpc_status_code code, const char *text)
{
    /* A client's call is not over until it has read all messages. */
    if (call->connection == NULL && STAILQ_EMPTY(&call->messages)) return;
    call->is_cancelled |= call->connection != NULL;
    drop_messages(call);
    end(call, code, metadata_encode(grpc_slice_from_static_string(text), NULL, 0));
    call_advance(call);
}

grpc_call_error grpc_call_cancel_with_status(grpc_call *call,
                                             grpc_status_code status,
                                             const char *description,
                                             void *reserved)
{
    const grpc_slice payload = metadata_encode(grpc_slice_from_static_string(description), NULL, 0);

    (void)reserved;
    send_frame(call, FRAME_CANCEL, (uint32_t)status, payload);
    grpc_slice_unref(payload);
    call_abort(call, status, description);
    return GRPC_CALL_OK;
}

grpc_call_error grpc_call_cancel(grpc_call *call, void *reserved)
{
    return grpc_call_cancel_with_status(call, GRPC_STATUS_CANCELLED, "CANCELLED", reserved);
}

void grpc_call_unref(grpc_call *call)
{
    (void)grpc_call_cancel(call, NULL);
    if (call->server != NULL) server_forget_call(call->server);
    if (call->unsent != NULL) evbuffer_free(call->unsent);
    grpc_slice_unref(call->initial);
    grpc_slice_unref(call->trailing);
    free(call);
}

char *grpc_call_get_peer(grpc_call *call)
{
    return grpc_slice_to_c_string(grpc_slice_from_static_string(call->peer));
}

/* ---- receiving ------------------------------------------------------------------------------- */

void call_take_frame(grpc_call *call, const struct frame *frame, const uint8_t *payload)
{
    grpc_slice view = grpc_slice_from_static_buffer(payload, frame->len);

    if (frame->type == FRAME_GREETING) {
        call->initial = grpc_slice_dup(view);
        call->has_initial = true;
    } else if (frame->type == FRAME_MESSAGE) {
        struct message *message = malloc(sizeof *message);

        CHECK(message != NULL);
        message->buffer = grpc_raw_byte_buffer_create(&view, 1);
        STAILQ_INSERT_TAIL(&call->messages, message, entry);
    } else if (frame->type == FRAME_HALF_CLOSE) {
        call->is_half_closed = true;
    } else if (frame->type == FRAME_CREDIT) {
        call->unread_bytes -= frame->value;
    } else {
        call->is_cancelled = frame->type == FRAME_CANCEL;
        if (call->is_cancelled) drop_messages(call);
        end(call, (grpc_status_code)frame->value, grpc_slice_dup(view));
    }
    call_advance(call);
}

static bool receive_message(grpc_call *call, grpc_byte_buffer **ret_message)
{
    if (STAILQ_EMPTY(&call->messages) && !call->is_half_closed && call->connection != NULL)
        return false;
    *ret_message = next_message(call);
    if (*ret_message != NULL) call->read_bytes += grpc_byte_buffer_length(*ret_message);
    if (call->read_bytes >= WINDOW_BYTES / 2) {
        send_frame(call, FRAME_CREDIT, (uint32_t)call->read_bytes, grpc_empty_slice());
        call->read_bytes = 0;
    }
    return true;
}

static bool receive_status(grpc_call *call, const grpc_op *op)
{
    if (call->connection != NULL || !STAILQ_EMPTY(&call->messages)) return false;
    *op->data.recv_status_on_client.status = call->code;
    *op->data.recv_status_on_client.status_details = grpc_slice_dup(
        metadata_decode(op->data.recv_status_on_client.trailing_metadata, call->trailing));
    return true;
}

/* True if the operation has completed. */
static bool try_operation(grpc_call *call, const grpc_op *op)
{
    const bool has_ended = call->connection == NULL;

    switch (op->op) {
    case GRPC_OP_SEND_INITIAL_METADATA:
    case GRPC_OP_SEND_CLOSE_FROM_CLIENT:
    case GRPC_OP_SEND_STATUS_FROM_SERVER:
        return has_ended || call->unsent == NULL;
    case GRPC_OP_SEND_MESSAGE:
        return has_ended || (call->unsent == NULL && call->unread_bytes < WINDOW_BYTES);
    case GRPC_OP_RECV_INITIAL_METADATA:
        if (call->has_initial)
            (void)metadata_decode(op->data.recv_initial_metadata.recv_initial_metadata,
                                  call->initial);
        return has_ended || call->has_initial;
    case GRPC_OP_RECV_MESSAGE:
        return receive_message(call, op->data.recv_message.recv_message);
    case GRPC_OP_RECV_STATUS_ON_CLIENT:
        return receive_status(call, op);
    case GRPC_OP_RECV_CLOSE_ON_SERVER:
        if (has_ended) *op->data.recv_close_on_server.cancelled = call->is_cancelled;
        return has_ended;
    }
    CHECK(false);
}

/* A server's stream that was cut must not look like one that the client has finished. */
static bool has_failed(const grpc_call *call, grpc_op_type type)
{
    if (type <= GRPC_OP_SEND_STATUS_FROM_SERVER)
        return call->is_cancelled || (call->server == NULL && call->connection == NULL);
    return type == GRPC_OP_RECV_MESSAGE && call->server != NULL && call->is_cancelled;
}

void call_advance(grpc_call *call)
{
    if (call->unsent != NULL && call->connection != NULL && connection_is_open(call->connection)) {
        CHECK(evbuffer_add_buffer(call->connection->link.output, call->unsent) == 0);
        evbuffer_free(call->unsent);
        call->unsent = NULL;
    }
    for (size_t type = 0; type < sizeof call->pending / sizeof call->pending[0]; type++) {
        struct pending *pending = &call->pending[type];

        if (pending->batch == NULL || !try_operation(call, &pending->op)) continue;
        batch_advance(pending->batch, call->queue, !has_failed(call, pending->op.op));
        pending->batch = NULL;
    }
}

/* ---- sending --------------------------------------------------------------------------------- */

static void send_initial_metadata(grpc_call *call, const grpc_op *op)
{
    const grpc_slice payload =
        metadata_encode(call->method, op->data.send_initial_metadata.metadata,
                        op->data.send_initial_metadata.count);

    send_frame(call, call->server == NULL ? FRAME_OPEN : FRAME_GREETING, 0, payload);
    grpc_slice_unref(payload);
}

static void send_message(grpc_call *call, const grpc_op *op)
{
    grpc_byte_buffer_reader reader;
    grpc_slice *content;

    CHECK(grpc_byte_buffer_reader_init(&reader, op->data.send_message.send_message));
    CHECK(grpc_byte_buffer_reader_peek(&reader, &content));
    send_frame(call, FRAME_MESSAGE, 0, *content);
    call->unread_bytes += GRPC_SLICE_LENGTH(*content);
}

static void send_status(grpc_call *call, const grpc_op *op)
{
    const grpc_status_code code = op->data.send_status_from_server.status;
    const grpc_slice payload =
        metadata_encode(*op->data.send_status_from_server.status_details,
                        op->data.send_status_from_server.trailing_metadata,
                        op->data.send_status_from_server.trailing_metadata_count);

    send_frame(call, FRAME_STATUS, (uint32_t)code, payload);
    drop_messages(call);
    end(call, code, payload);
}

grpc_call_error grpc_call_start_batch(grpc_call *call,
                                      const grpc_op *ops,
                                      size_t nops,
                                      void *tag,
                                      void *reserved)
{
    struct batch *batch = batch_new(tag, nops + 1);

    (void)reserved;
    for (const grpc_op *op = ops; nops > 0 && op < ops + nops; op++) {
        CHECK(call->pending[op->op].batch == NULL);
        call->pending[op->op] = (struct pending){batch, *op};
        if (op->op == GRPC_OP_SEND_INITIAL_METADATA) send_initial_metadata(call, op);
        if (op->op == GRPC_OP_SEND_MESSAGE) send_message(call, op);
        if (op->op == GRPC_OP_SEND_CLOSE_FROM_CLIENT)
            send_frame(call, FRAME_HALF_CLOSE, 0, grpc_empty_slice());
        if (op->op == GRPC_OP_SEND_STATUS_FROM_SERVER) send_status(call, op);
    }
    if (nops > 0) call_advance(call);
    batch_advance(batch, call->queue, true);
    return GRPC_CALL_OK;
}
