#include "common/http/sse.h"

#include <event2/buffer.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/http/conduit.h"
#include "common/http/http.h"

struct sse_stream {
    struct sse_options options;
    struct conduit *conduit;
    struct evbuffer *backlog;
    struct event *turn; /* pending unless the stream is idle */
    uint32_t newlines;  /* at the end of what was added; two or more: between events */

    uint32_t bytes_per_s_min; /* 0: events, which may take any time */
    uint64_t added;           /* bytes */
    uint64_t full_us;         /* since when the conduit is full; 0: it is not */
    uint64_t waited_us;       /* for the conduit, before that */
    uint64_t taken,
        moved_us; /* what the connection has taken, and when that was last seen to grow */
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

/* For how much longer a full conduit is waited for. */
static uint64_t patience_us(const struct sse_stream *stream, uint64_t now_us)
{
    const uint64_t stall_us = stream->options.stall_ms * UINT64_C(1000);
    const uint64_t left_us = u64_minus(stream->moved_us + stall_us, now_us);

    if (stream->bytes_per_s_min == 0) return left_us;
    const uint64_t earned_us = stream->added * 1000 / stream->bytes_per_s_min * 1000;
    return u64_min(left_us,
                   u64_minus(stall_us + earned_us, stream->waited_us + now_us - stream->full_us));
}

static void take_turn_in(struct sse_stream *stream, uint64_t us)
{
    const struct timeval timeout = {(time_t)(us / 1000000), (suseconds_t)(us % 1000000)};

    CHECK(event_add(stream->turn, &timeout) == 0);
}

static void on_turn(evutil_socket_t fd, short what, void *context)
{
    struct sse_stream *stream = context;
    const struct conduit_state state = conduit_write(stream->conduit, stream->backlog);
    const uint64_t now_us = clock_now_us();

    (void)fd;
    (void)what;
    if (state.room > 0 && !state.is_left) {
        if (stream->full_us > 0) stream->waited_us += now_us - stream->full_us;
        stream->full_us = 0;
        stream->options.on_ready(stream->options.context);
        return;
    }
    if (stream->full_us == 0 || state.taken != stream->taken) stream->moved_us = now_us;
    if (stream->full_us == 0) stream->full_us = now_us;
    stream->taken = state.taken;
    const uint64_t left_us = patience_us(stream, now_us);
    if (state.is_left || left_us == 0)
        stream->options.on_end(stream->options.context);
    else
        take_turn_in(stream, left_us);
}

static struct sse_stream *open_stream(struct http_request *request,
                                      const struct sse_options *options,
                                      bool is_json)
{
    struct sse_stream *stream = malloc(sizeof *stream);

    CHECK(stream != NULL);
    *stream = (struct sse_stream){
        .options = *options,
        .backlog = evbuffer_new(),
        .turn = evtimer_new(options->base, on_turn, stream),
        .newlines = 2,
    };
    CHECK(stream->backlog != NULL && stream->turn != NULL);
    stream->conduit = conduit_open(request, is_json, stream->turn);
    if (stream->conduit != NULL) return stream;
    sse_close(stream);
    return NULL;
}

struct sse_stream *sse_open(struct http_request *request, const struct sse_options *options)
{
    return open_stream(request, options, false);
}

struct sse_stream *sse_open_json(struct http_request *request,
                                 const struct sse_options *options,
                                 uint32_t bytes_per_s_min)
{
    struct sse_stream *stream = open_stream(request, options, true);

    CHECK(bytes_per_s_min > 0);
    if (stream == NULL) return NULL;
    stream->newlines = 0; /* never between events, so it gets no probe */
    stream->bytes_per_s_min = bytes_per_s_min;
    return stream;
}

void sse_close(struct sse_stream *stream)
{
    if (stream == NULL) return;
    if (stream->conduit != NULL) conduit_close(stream->conduit);
    event_free(stream->turn);
    evbuffer_free(stream->backlog);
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

size_t sse_room(const struct sse_stream *stream)
{
    return u64_minus(conduit_state(stream->conduit).room, evbuffer_get_length(stream->backlog));
}

void sse_flush(struct sse_stream *stream)
{
    const struct conduit_state state = conduit_write(stream->conduit, stream->backlog);

    if (state.room == 0 || state.is_left) sse_wake(stream);
}

/* A stream that waits already keeps its deadline. Unlike an active event, a timeout lets the loop poll first. */
void sse_wake(struct sse_stream *stream)
{
    if (sse_is_idle(stream)) take_turn_in(stream, 0);
}

bool sse_is_idle(const struct sse_stream *stream)
{
    return evtimer_pending(stream->turn, NULL) == 0;
}

void sse_probe(struct sse_stream *stream)
{
    if (!sse_is_idle(stream) || stream->newlines < 2) return;
    sse_add(stream, ":\n\n", 3);
    sse_flush(stream);
}
