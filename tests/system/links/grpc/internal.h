/* gRPC's C API as far as the product uses it, over simulated sockets and without HTTP/2.
 *
 * A connection carries the frames of many calls:
 *
 *   frame      type u32 | call u32 | value u32 | length u32 | payload
 *   metadata   length u32 | first value | (length u32 | key | length u32 | value) ...
 *
 * All input and output happens in grpc_completion_queue_next, on the thread that runs the queue. Simulated threads switch
 * only in calls to the system, so there are no locks. */
#ifndef TESTS_SYSTEM_LINKS_GRPC_INTERNAL_H
#define TESTS_SYSTEM_LINKS_GRPC_INTERNAL_H

#include <grpc/grpc.h>
#include <sys/queue.h>

#include "tests/system/links/socket.h"

enum frame_type {
    FRAME_OPEN,     /* payload: metadata, whose first value is the method */
    FRAME_GREETING, /* payload: the server's initial metadata */
    FRAME_MESSAGE,
    FRAME_HALF_CLOSE,
    FRAME_STATUS, /* value: the code; payload: metadata, whose first value is the text */
    FRAME_CANCEL, /* as FRAME_STATUS, but unread messages are dropped */
    FRAME_CREDIT, /* value: bytes that the receiver has read */
    FRAME_PING,
    FRAME_PONG,
    FRAME_CERTIFICATE,
};

struct frame {
    uint32_t type, call, value, len;
};

/* The operations of one grpc_call_start_batch, and then its entry in the queue. */
struct batch {
    STAILQ_ENTRY(batch) entry;
    void *tag;
    size_t open_count;
    bool has_failed;
};

struct message {
    STAILQ_ENTRY(message) entry;
    grpc_byte_buffer *buffer;
};

struct grpc_completion_queue {
    STAILQ_HEAD(, batch) done;
    LIST_HEAD(, connection) connections;
    LIST_HEAD(, grpc_server) servers;
    int wake_fd;
    bool is_polling;
    bool is_shut_down;
};

#define CERTIFICATE_BYTES 65u

struct tls_client {
    bool is_on;
    char roots[CERTIFICATE_BYTES];
};

struct connection {
    LIST_ENTRY(connection) entry;
    struct link_socket link;
    LIST_HEAD(, grpc_call) calls; /* those that have not ended */
    grpc_channel *channel;        /* of a client, until the channel is destroyed */
    grpc_server *server;          /* of a server */
    char peer[32];
    uint32_t last_call;
    uint64_t heard_us;
    bool has_pinged;
    struct tls_client tls;
    bool awaits_certificate;
    bool is_distrusted; /* the server */
};

static inline bool connection_is_open(const struct connection *connection)
{
    return !connection->link.is_connecting && !connection->awaits_certificate &&
           !connection->is_distrusted;
}

struct grpc_call {
    LIST_ENTRY(grpc_call) entry;
    STAILQ_ENTRY(grpc_call) backlog_entry;
    grpc_completion_queue *queue;
    grpc_server *server;           /* NULL on a client */
    struct connection *connection; /* NULL once the call has ended */
    uint32_t id;
    char peer[32];
    grpc_slice method;
    uint64_t deadline_us;
    struct evbuffer
        *unsent; /* frames that wait for the connection, so that a failed call sends none */

    /* Each operation that has not completed, by its type. */
    struct pending {
        struct batch *batch;
        grpc_op op;
    } pending[GRPC_OP_RECV_CLOSE_ON_SERVER + 1];

    grpc_slice initial, trailing; /* received metadata */
    bool has_initial;
    STAILQ_HEAD(, message) messages;
    bool is_half_closed; /* by the client */
    size_t unread_bytes; /* sent, and not yet credited */
    size_t read_bytes;   /* received, and not yet credited */
    grpc_status_code code;
    bool is_cancelled;
};

struct grpc_channel {
    struct address address; /* port 0: a lame channel */
    struct tls_client tls;
    struct connection *connection;
};

struct grpc_server {
    LIST_ENTRY(grpc_server) entry;
    grpc_completion_queue *queue;
    int listener;                         /* -1: none */
    grpc_server_credentials *credentials; /* its own; NULL: plain */
    STAILQ_HEAD(, request) requests;
    STAILQ_HEAD(, grpc_call) backlog;
    size_t calls_count;
    struct batch *shutdown;
};

/* ---- queue.c ---- */

struct batch *batch_new(void *tag, size_t open_count);

/* Completes one operation. After the last one, the queue gets the batch. */
void batch_advance(struct batch *batch, grpc_completion_queue *queue, bool is_ok);

/* By clock_now_us. */
uint64_t timespec_us(gpr_timespec time);

/* ---- connection.c ---- */

/* Takes over the socket. */
struct connection *connection_new(grpc_completion_queue *queue, const struct link_socket *link);

/* Ends its calls with UNAVAILABLE, and frees it. */
void connection_close(struct connection *connection, const char *reason);

void connection_write(struct evbuffer *out, struct frame frame, const void *payload);

/* Handles poll's `revents` and the deadlines. May close the connection. */
void connection_turn(struct connection *connection, short revents);
uint64_t connection_deadline_us(const struct connection *connection);

/* ---- call.c ---- */

grpc_call *call_new(grpc_completion_queue *queue, struct connection *connection, uint32_t id);
void call_take_frame(grpc_call *call, const struct frame *frame, const uint8_t *payload);

/* Ends the call on this side, without telling the other. */
void call_abort(grpc_call *call, grpc_status_code code, const char *text);

/* Completes the operations that can complete. */
void call_advance(grpc_call *call);

/* ---- metadata.c ---- */

/* `first` becomes the first value. */
grpc_slice metadata_encode(grpc_slice first, const grpc_metadata *entries, size_t count);

/* Returns the first value. It and the entries are views into `encoded`. */
grpc_slice metadata_decode(grpc_metadata_array *ret, grpc_slice encoded);

/* ---- tls.c ---- */

struct tls_client tls_of_client(const grpc_channel_credentials *credentials);
void tls_send_certificate(struct connection *connection, grpc_server_credentials *credentials);
void tls_take_certificate(struct connection *connection, struct bytes certificate);

/* ---- server.c ---- */

void server_accept(grpc_server *server);
void server_take_call(struct connection *connection, uint32_t id, grpc_slice metadata);
void server_forget_call(grpc_server *server);

#endif
