#include "common/http/sse.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/event.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/http/http.h"

struct sse_stream {
    struct sse_options options;
    int fd;
    struct evbuffer *backlog;
    struct event *writable; /* pending unless the stream is idle */
    uint32_t newlines;      /* at the end of what was added; two or more: between events */

    uint32_t bytes_per_s_min; /* 0: events, which may take any time */
    uint64_t added;           /* bytes */
    uint64_t woken_us;
    uint64_t waited_us; /* for the pipe, in all */
};

char *sse_format(const char *name, const char *id, json_t *data)
{
    char *json = json_dumps(data, JSON_COMPACT | JSON_REAL_PRECISION(9)), *text;

    CHECK(json != NULL);
    if (id != NULL)
        CHECK(asprintf(&text, "id: %s\nevent: %s\ndata: %s\n\n", id, name, json) > 0);
    else
        CHECK(asprintf(&text, "event: %s\ndata: %s\n\n", name, json) > 0);
    free(json);
    json_decref(data);
    return text;
}

/* False: the client has left. */
static bool write_backlog(struct sse_stream *stream)
{
    return sse_backlog(stream) == 0 || evbuffer_write(stream->backlog, stream->fd) >= 0 ||
           errno == EAGAIN || errno == EINTR;
}

/* If the loop itself was held up, libevent reports the timeout although the pipe has room. */
static bool is_stalled(const struct sse_stream *stream, short what)
{
    return (what & EV_TIMEOUT) != 0 &&
           poll(&(struct pollfd){.fd = stream->fd, .events = POLLOUT}, 1, 0) == 0;
}

static void on_writable(evutil_socket_t fd, short what, void *context)
{
    struct sse_stream *stream = context;

    (void)fd;
    stream->waited_us += clock_now_us() - stream->woken_us;
    if (is_stalled(stream, what) || !write_backlog(stream))
        stream->options.on_end(stream->options.context);
    else if (sse_backlog(stream) > 0)
        sse_wake(stream);
    else
        stream->options.on_ready(stream->options.context);
}

static struct sse_stream *open_stream(struct http_request *request,
                                      const struct sse_options *options,
                                      const char *type)
{
    const int fd = http_reply_stream(request, type);

    if (fd < 0) return NULL;
    struct sse_stream *stream = calloc(1, sizeof *stream);
    CHECK(stream != NULL);
    *stream = (struct sse_stream){
        .options = *options,
        .fd = fd,
        .backlog = evbuffer_new(),
        .writable = event_new(options->base, fd, EV_WRITE, on_writable, stream),
        .newlines = 2,
    };
    CHECK(stream->backlog != NULL && stream->writable != NULL);
    return stream;
}

struct sse_stream *sse_open(struct http_request *request, const struct sse_options *options)
{
    return open_stream(request, options, "text/event-stream");
}

struct sse_stream *sse_open_json(struct http_request *request,
                                 const struct sse_options *options,
                                 uint32_t bytes_per_s_min)
{
    struct sse_stream *stream = open_stream(request, options, "application/json");

    CHECK(bytes_per_s_min > 0);
    if (stream == NULL) return NULL;
    stream->newlines = 0; /* never between events, so it gets no probe */
    stream->bytes_per_s_min = bytes_per_s_min;
    return stream;
}

void sse_close(struct sse_stream *stream)
{
    if (stream == NULL) return;
    event_free(stream->writable);
    evbuffer_free(stream->backlog);
    (void)close(stream->fd);
    free(stream);
}

void sse_add(struct sse_stream *stream, const void *text, size_t len)
{
    const char *bytes = text;

    for (size_t i = len > 2 ? len - 2 : 0; i < len; i++)
        stream->newlines = bytes[i] == '\n' ? stream->newlines + 1 : 0;
    stream->added += len;
    if (len > 0) CHECK(evbuffer_add(stream->backlog, text, len) == 0);
}

size_t sse_backlog(const struct sse_stream *stream)
{
    return evbuffer_get_length(stream->backlog);
}

/* A write that fails keeps its backlog, so it fails again in on_writable, which tells the owner. */
void sse_flush(struct sse_stream *stream)
{
    if (!sse_is_idle(stream)) return;
    (void)write_backlog(stream);
    if (sse_backlog(stream) > 0) sse_wake(stream);
}

static uint64_t timeout_ms(const struct sse_stream *stream)
{
    const uint64_t stall_ms = stream->options.stall_ms;

    if (stream->bytes_per_s_min == 0) return stall_ms;
    const uint64_t earned_ms = stream->added * 1000 / stream->bytes_per_s_min;
    return u64_min(stall_ms, u64_minus(stall_ms + earned_ms, stream->waited_us / 1000));
}

/* A stream that waits already keeps its deadline. */
void sse_wake(struct sse_stream *stream)
{
    const uint64_t ms = timeout_ms(stream);
    const struct timeval timeout = {(time_t)(ms / 1000), (suseconds_t)(ms % 1000) * 1000};

    if (!sse_is_idle(stream)) return;
    stream->woken_us = clock_now_us();
    CHECK(event_add(stream->writable, &timeout) == 0);
}

bool sse_is_idle(const struct sse_stream *stream)
{
    return event_pending(stream->writable, EV_WRITE | EV_TIMEOUT, NULL) == 0;
}

void sse_probe(struct sse_stream *stream)
{
    if (!sse_is_idle(stream) || stream->newlines < 2) return;
    sse_add(stream, ":\n\n", 3);
    sse_flush(stream);
}
