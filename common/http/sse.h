/* A reply that is a stream of server-sent events, written on the thread of an event loop that it never blocks.
 *
 *   owner: sse_add --> backlog --> conduit.h --> the connection's thread --> client
 *
 * - A slow client: the owner adds events only while the stream is idle or has room, and continues in `on_ready`. That
 *   bounds the memory. The stream ends when its client has taken nothing from a full conduit for `stall_ms`.
 * - A client that has left: only a write shows it, so the owner sends an event or calls sse_probe every few seconds.
 * - Too many clients: the server refuses them (waiting.h), and their streams end as if they had left.
 *
 * Callbacks come from the loop, never from inside these functions. They may close the stream. */
#ifndef COMMON_HTTP_SSE_H
#define COMMON_HTTP_SSE_H

#include <jansson.h>

#include "common/format/format.h"

struct event_base;
struct http_request;
struct sse_stream;

struct sse_options {
    struct event_base *base;
    uint32_t stall_ms;
    void (*on_ready)(void *context); /* the stream is idle again */
    void (*on_end)(void *context);   /* the client has left or stalled: close the stream */
    void *context;
};

/* The text of one event, which the caller frees. `id` may be NULL. `data` is taken over. */
char *sse_format(const char *name, const char *id, json_t *data);

/* Replies to the request. NULL: the server has closed. */
struct sse_stream *sse_open(struct http_request *request, const struct sse_options *options);

/* The same for a reply that is one long JSON text. Its only newline is its last byte; if the stream is closed before that, the
 * client sees a broken connection. The stream also ends when the client has made it wait for `stall_ms` longer than its bytes
 * take at `bytes_per_s_min`, so a slow client cannot keep it for ever. */
struct sse_stream *sse_open_json(struct http_request *request,
                                 const struct sse_options *options,
                                 uint32_t bytes_per_s_min);
#define SSE_JSON_STALL_MS        60000u
#define SSE_JSON_BYTES_PER_S_MIN 32768u

/* Ends the reply after what was flushed. NULL is fine. */
void sse_close(struct sse_stream *stream);

/* Copies text to the backlog; it may end inside an event. Call sse_flush or sse_wake afterwards. */
void sse_add(struct sse_stream *stream, const void *text, size_t len);

/* The bytes that the owner may add now. Its last event may exceed them. */
size_t sse_room(const struct sse_stream *stream);

/* Sends the backlog. If that leaves no room, the loop calls `on_ready` when there is some again. */
void sse_flush(struct sse_stream *stream);

/* The loop sends the backlog, if any, and calls `on_ready` when there is room. */
void sse_wake(struct sse_stream *stream);

/* False from sse_wake, or from an sse_flush that left no room, until the next callback. */
bool sse_is_idle(const struct sse_stream *stream);

/* Sends a comment, which clients ignore, if the stream is idle and between two events. JSON has no comments. */
void sse_probe(struct sse_stream *stream);

#endif
