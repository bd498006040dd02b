/* Replaces common/http/client.c, which is built on libcurl. Each call has its own connection, which the server closes
 * after the reply. */
#include <errno.h>
#include <event2/event.h>
#include <poll.h>
#include <stdlib.h>
#include <strings.h>

#include "common/clock.h"
#include "common/http/http.h"
#include "common/timer.h"
#include "tests/system/links/socket.h"

struct http_call {
    struct http_call_options options; /* after the start: limits and callbacks only */
    struct link_socket link;
    struct event *readable, *writable, *timer;
    struct http_response response;
    uint64_t started_us;
    uint64_t active_us; /* when the socket was last ready */
    size_t body_bytes;  /* Content-Length; SIZE_MAX: the body ends with the connection */
    bool has_head;
    bool is_paused;
    bool is_busy; /* inside a callback */
    bool is_cancelled;
};

static void call_free(struct http_call *call)
{
    event_free(call->readable);
    event_free(call->writable);
    event_free(call->timer);
    link_socket_close(&call->link);
    free(call);
}

static bool is_stream(const struct http_call *call)
{
    return call->options.on_chunk != NULL && call->response.code == 200;
}

static void take_header(struct http_call *call, char *line)
{
    char *value = strstr(line, ": ");

    CHECK(value != NULL);
    *value = '\0';
    value += 2;
    if (strcasecmp(line, "Content-Length") == 0) call->body_bytes = strtoull(value, NULL, 10);
    if (strcasecmp(line, "Retry-After") == 0 && call->response.is_busy)
        call->response.retry_after_s = (uint32_t)strtoul(value, NULL, 10);
    if (call->options.on_header != NULL && strlen(value) <= HTTP_HEADER_BYTES_MAX)
        call->options.on_header(call->options.context, line, value);
}

static void take_head(struct http_call *call)
{
    struct http_response *response = &call->response;
    char *line;

    while (!call->has_head &&
           (line = evbuffer_readln(call->link.input, NULL, EVBUFFER_EOL_CRLF)) != NULL) {
        call->has_head = line[0] == '\0';
        if (response->code == 0) {
            response->code = (int)strtol(line + strcspn(line, " "), NULL, 10);
            response->is_busy = response->code == 429 || response->code == 503;
        } else if (!call->has_head) {
            take_header(call, line);
        } else if (response->code == 200 && call->options.on_open != NULL) {
            call->options.on_open(call->options.context);
        }
        free(line);
    }
}

static void take_chunk(struct http_call *call)
{
    const size_t len = evbuffer_get_length(call->link.input);

    if (!call->has_head || !is_stream(call) || len == 0 || call->is_paused) return;
    call->options.on_chunk(call->options.context, evbuffer_pullup(call->link.input, -1), len);
    CHECK(evbuffer_drain(call->link.input, len) == 0);
    if (call->body_bytes != SIZE_MAX) call->body_bytes -= len;
}

static uint64_t deadline_us(const struct http_call *call)
{
    const struct http_call_options *options = &call->options;

    if (call->link.is_connecting && options->connect_timeout_ms > 0)
        return call->started_us + options->connect_timeout_ms * UINT64_C(1000);
    if (options->timeout_ms == 0 || call->is_paused) return UINT64_MAX;
    return (options->on_chunk != NULL ? call->active_us : call->started_us) +
           options->timeout_ms * UINT64_C(1000);
}

/* True if the call has ended; `response` then says how. */
static bool judge(struct http_call *call)
{
    struct http_response *response = &call->response;
    const struct link_socket *link = &call->link;
    const size_t len = evbuffer_get_length(link->input);
    const bool is_whole = call->body_bytes != SIZE_MAX ? len == call->body_bytes
                                                       : link->has_ended && link->error == 0;

    if (call->is_paused) return false;
    if (call->has_head && !is_stream(call) && len > call->options.response_bytes_max) {
        response->failure = "the reply is too large";
    } else if (call->has_head && is_whole) {
        response->body = (struct bytes){evbuffer_pullup(link->input, -1), len};
        return true;
    } else if (link->has_ended) {
        response->failure = strerror(link->error != 0 ? link->error : ECONNRESET);
    } else if (clock_now_us() >= deadline_us(call)) {
        response->failure = "no reply in time";
    } else {
        return false;
    }
    response->code = 0;
    response->is_unsent = link->is_connecting;
    return true;
}

static void watch(struct event *event, bool is_wanted)
{
    CHECK((is_wanted ? event_add(event, NULL) : event_del(event)) == 0);
}

static void on_turn(evutil_socket_t fd, short what, void *context)
{
    struct http_call *call = context;

    (void)fd;
    if (what != EV_TIMEOUT) {
        call->active_us = clock_now_us();
        link_socket_transfer(&call->link, what == EV_READ ? POLLIN : POLLOUT);
    }
    call->is_busy = true;
    take_head(call);
    if (!call->is_cancelled) take_chunk(call);
    if (call->is_cancelled || judge(call)) {
        if (!call->is_cancelled) call->options.on_done(call->options.context, &call->response);
        call_free(call);
        return;
    }
    call->is_busy = false;
    const short events = call->is_paused ? 0 : link_socket_events(&call->link);
    watch(call->readable, (events & POLLIN) != 0);
    watch(call->writable, (events & POLLOUT) != 0);
    timer_arm(call->timer, deadline_us(call));
}

static void write_request(struct evbuffer *out, const struct http_call_options *options)
{
    evbuffer_add_printf(out, "%s %s%s HTTP/1.1\r\nHost: %s:%u\r\n", options->method,
                        options->url.path, options->path, options->url.host, options->url.port);
    if (options->token != NULL && options->token[0] != '\0')
        evbuffer_add_printf(out, "Authorization: Bearer %s\r\n", options->token);
    for (size_t i = 0; options->headers != NULL && options->headers[i] != NULL; i++)
        evbuffer_add_printf(out, "%s\r\n", options->headers[i]);
    if (strcmp(options->method, "POST") == 0)
        evbuffer_add_printf(out, "Content-Type: application/%s\r\nContent-Length: %zu\r\n",
                            options->is_binary ? "octet-stream" : "json", options->body.len);
    evbuffer_add_printf(out, "\r\n");
    if (options->body.len > 0) evbuffer_add(out, options->body.data, options->body.len);
}

struct http_call *http_call_start(struct event_base *base, const struct http_call_options *options)
{
    struct http_call *call = calloc(1, sizeof *call);

    CHECK(call != NULL);
    call->options = *options;
    call->started_us = call->active_us = clock_now_us();
    call->body_bytes = SIZE_MAX;
    struct address address;
    CHECK(address_of_host(&address, options->url.host, options->url.port));
    link_socket_dial(&call->link, &address);
    write_request(call->link.output, options);
    call->readable = event_new(base, call->link.fd, EV_READ, on_turn, call);
    call->writable = event_new(base, call->link.fd, EV_WRITE, on_turn, call);
    call->timer = evtimer_new(base, on_turn, call);
    event_active(call->timer, EV_TIMEOUT, 0);
    return call;
}

void http_call_cancel(struct http_call *call)
{
    if (call == NULL) return;
    call->is_cancelled = true;
    if (!call->is_busy) call_free(call);
}

void http_call_pause(struct http_call *call, bool pause)
{
    if (call->is_paused && !pause) {
        call->active_us = clock_now_us();
        event_active(call->timer, EV_TIMEOUT, 0);
    }
    call->is_paused = pause;
}
