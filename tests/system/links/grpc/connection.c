/* A connection's frames and timeouts. */
#include <stdlib.h>

#include "common/clock.h"
#include "tests/system/links/grpc/internal.h"

/* As the product configures gRPC. */
#define CONNECT_US     2000000u
#define PING_US        10000000u
#define PING_ANSWER_US 15000000u

struct connection *connection_new(grpc_completion_queue *queue, const struct link_socket *link)
{
    struct connection *connection = malloc(sizeof *connection);

    CHECK(connection != NULL);
    *connection = (struct connection){.link = *link, .heard_us = clock_now_us()};
    LIST_INSERT_HEAD(&queue->connections, connection, entry);
    return connection;
}

void connection_close(struct connection *connection, const char *reason)
{
    while (!LIST_EMPTY(&connection->calls))
        call_abort(LIST_FIRST(&connection->calls), GRPC_STATUS_UNAVAILABLE, reason);
    if (connection->channel != NULL) connection->channel->connection = NULL;
    LIST_REMOVE(connection, entry);
    link_socket_flush(&connection->link);
    link_socket_close(&connection->link);
    free(connection);
}

void connection_write(struct evbuffer *out, struct frame frame, const void *payload)
{
    CHECK(evbuffer_add(out, &frame, sizeof frame) == 0);
    if (frame.len > 0) CHECK(evbuffer_add(out, payload, frame.len) == 0);
}

static void take_frame(struct connection *connection,
                       const struct frame *frame,
                       const uint8_t *payload)
{
    grpc_call *call;

    if (frame->type == FRAME_PING) {
        connection_write(connection->link.output, (struct frame){.type = FRAME_PONG}, NULL);
    } else if (frame->type == FRAME_CERTIFICATE) {
        tls_take_certificate(connection, (struct bytes){payload, frame->len});
    } else if (frame->type == FRAME_OPEN) {
        server_take_call(connection, frame->call,
                         grpc_slice_from_copied_buffer((const char *)payload, frame->len));
    } else {
        LIST_FOREACH(call, &connection->calls, entry)
        if (call->id == frame->call) break;
        if (call != NULL) call_take_frame(call, frame, payload);
    }
}

static void take_frames(struct connection *connection)
{
    struct evbuffer *input = connection->link.input;
    struct frame frame;

    while (evbuffer_copyout(input, &frame, sizeof frame) == sizeof frame) {
        const size_t len = sizeof frame + frame.len;

        if (evbuffer_get_length(input) < len) return;
        take_frame(connection, &frame, evbuffer_pullup(input, (ev_ssize_t)len) + sizeof frame);
        CHECK(evbuffer_drain(input, len) == 0);
    }
}

static bool is_abandoned(const struct connection *connection)
{
    return connection->channel == NULL && connection->server == NULL &&
           LIST_EMPTY(&connection->calls);
}

static uint64_t silence_end_us(const struct connection *connection)
{
    if (!connection_is_open(connection)) return connection->heard_us + CONNECT_US;
    return connection->heard_us + PING_US + (connection->has_pinged ? PING_ANSWER_US : 0);
}

uint64_t connection_deadline_us(const struct connection *connection)
{
    uint64_t deadline_us = silence_end_us(connection);
    const grpc_call *call;

    if (connection->link.has_ended || is_abandoned(connection)) return 0;
    LIST_FOREACH(call, &connection->calls, entry)
    deadline_us = u64_min(deadline_us, call->deadline_us);
    return deadline_us;
}

static void turn_calls(struct connection *connection, bool has_connected, uint64_t now_us)
{
    for (grpc_call *call = LIST_FIRST(&connection->calls), *next; call != NULL; call = next) {
        next = LIST_NEXT(call, entry);
        if (has_connected) call_advance(call);
        if (now_us >= call->deadline_us)
            (void)grpc_call_cancel_with_status(call, GRPC_STATUS_DEADLINE_EXCEEDED,
                                               "Deadline Exceeded", NULL);
    }
}

void connection_turn(struct connection *connection, short revents)
{
    struct link_socket *link = &connection->link;
    const bool was_open = connection_is_open(connection);
    const size_t before = evbuffer_get_length(link->input);

    link_socket_transfer(link, revents);
    const uint64_t now_us = clock_now_us();
    if (evbuffer_get_length(link->input) > before) {
        connection->heard_us = now_us;
        connection->has_pinged = false;
        take_frames(connection);
    }
    turn_calls(connection, !was_open && connection_is_open(connection), now_us);
    const bool is_silent = now_us >= silence_end_us(connection);
    if (connection->is_distrusted) {
        connection_close(connection, "certificate verify failed");
    } else if (!connection_is_open(connection) && (link->has_ended || is_silent)) {
        connection_close(connection, "failed to connect to all addresses");
    } else if (link->has_ended || is_abandoned(connection)) {
        connection_close(connection, "Socket closed");
    } else if (is_silent && connection->has_pinged) {
        connection_close(connection, "keepalive watchdog timeout");
    } else if (is_silent) {
        connection->has_pinged = true;
        connection_write(link->output, (struct frame){.type = FRAME_PING}, NULL);
    }
}
