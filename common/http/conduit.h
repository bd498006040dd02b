/* Carries the body of a lasting reply from the loop's thread to the poller's. It is a pipe without descriptors.
 *
 * A conduit takes every write, but is then full until its connection has taken all. Conduits fill sooner while those of their
 * server hold much, so thousands of clients that read nothing cost little memory each, and a few fast ones get large pieces. */
#ifndef COMMON_HTTP_CONDUIT_H
#define COMMON_HTTP_CONDUIT_H

#include "common/format/format.h"

#define CONDUIT_BYTES_MIN        8192u
#define CONDUIT_BYTES_MAX        65536u
#define CONDUITS_AMPLE_BYTES_MAX (16u << 20)

struct conduit;
struct conduits; /* of one server */
struct evbuffer;
struct event;
struct event_base;
struct http_request;

struct conduits *conduits_new(struct event_base *base); /* never NULL */
void conduits_free(
    struct conduits *conduits); /* after its conduits and connections; NULL is fine */

/* Replies to the request. `event` is activated when the conduit is no longer full, and when the client has left. With `is_json`,
 * the connection breaks unless the last byte is a newline. NULL: the server has closed. */
struct conduit *conduit_open(struct http_request *request, bool is_json, struct event *event);
void conduit_close(struct conduit *conduit); /* the client still gets what was written */

struct conduit_state {
    bool is_left;
    size_t room;    /* bytes until it is full */
    uint64_t taken; /* by the connection, in all */
};

/* Empties `bytes`. */
struct conduit_state conduit_write(struct conduit *conduit, struct evbuffer *bytes);
struct conduit_state conduit_state(struct conduit *conduit);

/* The connection's end, on its thread. NULL is fine. */
void conduit_leave(struct conduit *conduit);

#endif
