#include <curl/curl.h>
#include <event2/buffer.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/queue.h>

#include "common/http/connections.h"
#include "common/http/http.h"
#include "common/http/trust_store.h"

#define IDLE_SECONDS_MAX 20L /* our servers close a connection after 30 s of silence */

/* A wrong header or clock must not keep a client away until it is restarted. */
#define RETRY_AFTER_SECONDS_MAX 3600

/* Of a group's calls in one multi handle. libcurl searches a handle's connections in a list. */
#define SHARED_CALLS_MAX 256u

struct shared_multi {
    STAILQ_ENTRY(shared_multi) link;
    struct connections *connections;
    struct event *turn;
    struct event *expiry; /* of its connections, while it has no call */
    uint32_t calls;
};

struct http_group {
    struct event_base *base;
    int descriptor_min;
    STAILQ_HEAD(, shared_multi) multis;
};

struct http_call {
    struct http_call_options options; /* after the start: limits and callbacks only */
    CURL *easy;
    struct shared_multi *shared; /* in a group; else NULL */

    /* Outside a group they are this call's alone, so that others may begin and end inside its callbacks. NULL after its end. */
    struct connections *connections;
    struct event *turn; /* at the time when libcurl wants one; NULL in a group */
    struct evbuffer *body;
    struct curl_slist *headers;
    struct curl_slist *connect_to;
    bool busy;      /* inside on_chunk or on_done */
    bool cancelled; /* while busy: freed when they have returned */
    bool is_post;
    bool has_begun;   /* to send that POST */
    bool is_paused;   /* by the caller */
    bool holds_chunk; /* libcurl does, because of that */
    char failure[CURL_ERROR_SIZE];
};

/* An https URL is never called in the clear: without `tls`, the system's roots apply. */
static bool uses_tls(const struct http_call_options *options)
{
    return options->tls != NULL || options->url.is_https;
}

static void end_transfer(struct http_call *call, bool is_answered)
{
    /* on_socket frees the events of its sockets */
    curl_multi_remove_handle(call->connections->multi, call->easy);
    curl_easy_cleanup(call->easy);
    if (call->shared == NULL && is_answered)
        connections_keep(call->connections, &call->options.url);
    else if (call->shared == NULL)
        connections_free(call->connections);
    else if (--call->shared->calls == 0)
        event_add(call->shared->expiry, &(struct timeval){.tv_sec = IDLE_SECONDS_MAX});
    call->connections = NULL;
}

static void call_free(struct http_call *call)
{
    if (call->connections != NULL) end_transfer(call, false);
    if (call->turn != NULL) event_free(call->turn);
    evbuffer_free(call->body);
    curl_slist_free_all(call->headers);
    curl_slist_free_all(call->connect_to);
    free(call);
}

/* libcurl reads both forms of Retry-After: seconds and a date. */
static void read_busy(struct http_response *response, const struct http_call *call)
{
    curl_off_t seconds = 0;
    long code = 0;

    curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &code);
    curl_easy_getinfo(call->easy, CURLINFO_RETRY_AFTER, &seconds);
    response->is_busy = code == 429 || code == 503;
    if (response->is_busy && seconds > 0)
        response->retry_after_s = (uint32_t)u64_min((uint64_t)seconds, RETRY_AFTER_SECONDS_MAX);
}

static void finish(struct http_call *call, CURLcode result)
{
    struct http_response response = {0};
    long code, sent = 0;

    read_busy(&response, call);
    if (result != CURLE_OK) {
        response.failure = call->failure;
        curl_easy_getinfo(call->easy, CURLINFO_REQUEST_SIZE, &sent);
        response.is_unsent = sent == 0 && !call->has_begun;
        if (call->failure[0] == 0) response.failure = curl_easy_strerror(result);
        if (result == CURLE_WRITE_ERROR) response.failure = "the reply is too large";
        if (result == CURLE_ABORTED_BY_CALLBACK) response.failure = "hangs up without a reply";
        if (result == CURLE_OPERATION_TIMEDOUT) response.failure = "no reply in time";
        if (result == CURLE_GOT_NOTHING && !uses_tls(&call->options))
            response.failure = "hangs up on plain HTTP: does it speak TLS?";
    } else {
        curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &code);
        response.code = (int)code;
        response.body.len = evbuffer_get_length(call->body);
        response.body.data = evbuffer_pullup(call->body, -1);
        end_transfer(call, true); /* before on_done, which often starts the next call */
    }
    call->busy = true;
    if (!call->cancelled) call->options.on_done(call->options.context, &response);
    call_free(call);
}

/* A socket is ready, or it is time: then `fd` is -1, which libcurl knows as CURL_SOCKET_TIMEOUT. */
static void on_turn(evutil_socket_t fd, short what, void *context)
{
    struct http_call *call = context;
    CURLM *multi = call->connections->multi;
    int left;
    long ms;

    (void)what; /* libcurl looks itself */
    if (call->holds_chunk && !call->is_paused) {
        call->holds_chunk = false;
        (void)curl_easy_pause(call->easy, CURLPAUSE_CONT); /* may call on_body */
    }
    if (call->cancelled) {
        call_free(call);
        return;
    }
    curl_multi_socket_action(multi, fd, 0, &left);
    curl_multi_timeout(multi, &ms);
    if (ms >= 0) event_add(call->turn, &(struct timeval){ms / 1000, ms % 1000 * 1000});
    const CURLMsg *end = curl_multi_info_read(multi, &left);
    if (end != NULL) finish(call, end->data.result);
}

/* libcurl waits for `what` on a socket from now on; `event` is what waited there before. The socket calls what `turn` calls. */
static int watch_socket(CURLM *multi, struct event *turn, curl_socket_t fd, int what, void *event)
{
    int events =
        EV_PERSIST | (what & CURL_POLL_IN ? EV_READ : 0) | (what & CURL_POLL_OUT ? EV_WRITE : 0);

    if (event != NULL) event_free(event);
    event = what == CURL_POLL_REMOVE
                ? NULL
                : event_new(event_get_base(turn), fd, (short)events, event_get_callback(turn),
                            event_get_callback_arg(turn));
    CHECK(event == NULL || event_add(event, NULL) == 0);
    return (int)curl_multi_assign(multi, fd, event);
}

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *context, void *event)
{
    const struct http_call *call = context;

    (void)easy;
    return watch_socket(call->connections->multi, call->turn, fd, what, event);
}

/* ---- groups ---------------------------------------------------------------------------------- */

static void on_shared_turn(evutil_socket_t fd, short what, void *context)
{
    const struct shared_multi *shared = context;
    CURLM *multi = shared->connections->multi;
    const CURLMsg *end;
    int left;
    long ms;

    (void)what;
    curl_multi_socket_action(multi, fd, 0, &left);
    while ((end = curl_multi_info_read(multi, &left)) != NULL) {
        char *call;

        curl_easy_getinfo(end->easy_handle, CURLINFO_PRIVATE, &call);
        finish((void *)call, end->data.result);
    }
    curl_multi_timeout(multi, &ms);
    if (ms >= 0) event_add(shared->turn, &(struct timeval){ms / 1000, ms % 1000 * 1000});
}

static int on_shared_socket(CURL *easy, curl_socket_t fd, int what, void *context, void *event)
{
    const struct shared_multi *shared = context;

    (void)easy;
    return watch_socket(shared->connections->multi, shared->turn, fd, what, event);
}

static void on_expiry(evutil_socket_t fd, short what, void *context)
{
    struct shared_multi *shared = context;

    (void)fd;
    (void)what;
    event_del(shared->turn);
    connections_free(shared->connections);
    shared->connections = NULL;
}

/* The first with room, so that the group has no more connections than it has had calls at once. */
static struct shared_multi *multi_with_room(struct http_group *group)
{
    struct shared_multi *shared = STAILQ_FIRST(&group->multis);

    while (shared != NULL && shared->calls == SHARED_CALLS_MAX)
        shared = STAILQ_NEXT(shared, link);
    if (shared == NULL) {
        CHECK((shared = calloc(1, sizeof *shared)) != NULL);
        shared->turn = event_new(group->base, -1, 0, on_shared_turn, shared);
        shared->expiry = evtimer_new(group->base, on_expiry, shared);
        CHECK(shared->turn != NULL && shared->expiry != NULL);
        STAILQ_INSERT_TAIL(&group->multis, shared, link);
    }
    event_del(shared->expiry);
    if (shared->connections != NULL) return shared;
    shared->connections = connections_new(SHARED_CALLS_MAX, group->descriptor_min);
    curl_multi_setopt(shared->connections->multi, CURLMOPT_SOCKETFUNCTION, on_shared_socket);
    curl_multi_setopt(shared->connections->multi, CURLMOPT_SOCKETDATA, shared);
    return shared;
}

struct http_group *http_group_new(struct event_base *base, int descriptor_min)
{
    struct http_group *group = malloc(sizeof *group);

    CHECK(group != NULL);
    *group = (struct http_group){.base = base, .descriptor_min = descriptor_min};
    STAILQ_INIT(&group->multis);
    return group;
}

void http_group_free(struct http_group *group)
{
    for (struct shared_multi *shared = STAILQ_FIRST(&group->multis), *next; shared != NULL;
         shared = next) {
        next = STAILQ_NEXT(shared, link);
        CHECK(shared->calls == 0);
        connections_free(shared->connections);
        event_free(shared->expiry);
        event_free(shared->turn);
        free(shared);
    }
    free(group);
}

/* ---- calls ----------------------------------------------------------------------------------- */

/* libcurl has a piece of the body. Any other answer than its length ends the call. */
static size_t on_body(char *data, size_t one, size_t len, void *context)
{
    struct http_call *call = context;
    long code = 0;

    curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &code);
    if (call->options.on_chunk == NULL || code != 200) {
        evbuffer_add(call->body, data, len);
        return evbuffer_get_length(call->body) <= call->options.response_bytes_max ? len : 0;
    }
    if (call->cancelled) return 0;
    call->holds_chunk = call->is_paused;
    if (call->is_paused) return CURL_WRITEFUNC_PAUSE;
    call->busy = true;
    call->options.on_chunk(call->options.context, (const uint8_t *)data, one * len);
    call->busy = false;
    return call->cancelled ? 0 : len;
}

static void pass_header(const struct http_call *call, const char *line, size_t len)
{
    const char *colon = memchr(line, ':', len);
    char name[HTTP_HEADER_BYTES_MAX + 1], value[sizeof name];

    if (call->options.on_header == NULL || call->cancelled || colon == NULL) return;
    const size_t name_len = (size_t)(colon - line);
    size_t at = name_len + 1;
    while (at < len && line[at] == ' ')
        at++;
    while (len > at && (line[len - 1] == '\r' || line[len - 1] == '\n'))
        len--;
    if (name_len >= sizeof name || len - at >= sizeof value) return;
    (void)snprintf(name, sizeof name, "%.*s", (int)name_len, line);
    (void)snprintf(value, sizeof value, "%.*s", (int)(len - at), line + at);
    call->options.on_header(call->options.context, name, value);
}

/* libcurl has a line of the head. An empty one ends it. */
static size_t on_header(char *line, size_t one, size_t len, void *context)
{
    struct http_call *call = context;
    void (*on_open)(void *context) = call->options.on_open;
    long code = 0;

    curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &code);
    pass_header(call, line, len);
    if (on_open == NULL || code != 200 || (line[0] != '\r' && line[0] != '\n')) return one * len;
    call->options.on_open = NULL;
    call->busy = true;
    on_open(call->options.context);
    call->busy = false;
    return call->cancelled ? 0 : len;
}

static void add_header(struct http_call *call, const char *line)
{
    call->headers = curl_slist_append(call->headers, line);
    CHECK(call->headers != NULL);
}

static void add_headers(struct http_call *call, const struct http_call_options *options)
{
    bool has_type = false;

    for (size_t i = 0; options->headers != NULL && options->headers[i] != NULL; i++) {
        add_header(call, options->headers[i]);
        has_type = has_type || strncasecmp(options->headers[i], "Content-Type:", 13) == 0;
    }
    if (!call->is_post) return;
    if (!has_type)
        add_header(call, options->is_binary ? "Content-Type: application/octet-stream"
                                            : "Content-Type: application/json");
    add_header(call, "Expect:"); /* none: large bodies do not wait for a 100 Continue */
}

#define SET(option, value) CHECK(curl_easy_setopt(call->easy, option, value) == CURLE_OK)

/* Before each sending. libcurl sends again when a reused connection ends without a reply, but the server may have acted. */
static int on_post(void *context, char *peer, char *own, int peer_port, int own_port)
{
    struct http_call *call = context;
    const bool is_repeat = call->has_begun;

    (void)peer;
    (void)own;
    (void)peer_port;
    (void)own_port;
    call->has_begun = true;
    return is_repeat ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

static void add_transfer(struct http_call *call, struct event *turn)
{
    connections_attach(call->connections, call->easy);
    if (call->is_post) {
        SET(CURLOPT_FRESH_CONNECT, (long)connections_have_ended(call->connections));
        SET(CURLOPT_PREREQFUNCTION, on_post);
        SET(CURLOPT_PREREQDATA, call);
    }
    CHECK(curl_multi_add_handle(call->connections->multi, call->easy) == CURLM_OK);
    event_active(turn, EV_TIMEOUT, 0);
}

static void start_alone(struct http_call *call, struct event_base *base)
{
    call->connections = connections_take(&call->options.url);
    call->turn = event_new(base, -1, 0, on_turn, call);
    CHECK(call->turn != NULL);
    curl_multi_setopt(call->connections->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(call->connections->multi, CURLMOPT_SOCKETDATA, call);
    add_transfer(call, call->turn);
}

static void start_in_group(struct http_call *call, struct http_group *group)
{
    CHECK(call->options.on_chunk == NULL && call->options.on_open == NULL);
    call->shared = multi_with_room(group);
    call->shared->calls++;
    call->connections = call->shared->connections;
    SET(CURLOPT_PRIVATE, call);
    add_transfer(call, call->shared->turn);
}

static void set_url(struct http_call *call, const struct http_call_options *options)
{
    const char *name = options->tls != NULL ? options->tls->name : NULL;
    char host[ADDRESS_TEXT_BYTES_MAX], rule[sizeof "::" + sizeof host], *url;

    url_format_address(host, &options->url);
    CHECK(asprintf(&url, "http%s://%s%s%s", uses_tls(options) ? "s" : "",
                   name != NULL ? name : host, options->url.path, options->path) > 0);
    SET(CURLOPT_URL, url);
    free(url);
    if (name == NULL) return;
    (void)snprintf(rule, sizeof rule, "::%s", host);
    CHECK((call->connect_to = curl_slist_append(NULL, rule)) != NULL);
    SET(CURLOPT_CONNECT_TO, call->connect_to);
}

/* What goes without saying to libcurl: no redirects, no ~/.netrc, certificates are verified. */
struct http_call *http_call_start(struct event_base *base, const struct http_call_options *options)
{
    struct http_call *call = calloc(1, sizeof *call);

    CHECK(call != NULL);
    call->options = *options;
    call->easy = curl_easy_init();
    call->is_post = strcmp(options->method, "POST") == 0;
    call->body = evbuffer_new();
    CHECK(call->easy != NULL && call->body != NULL);

    set_url(call, options);
    SET(CURLOPT_PROXY, ""); /* nor one of the environment */
    SET(CURLOPT_NOSIGNAL, 1L);
    /* Without it, a timeout blocks the loop until the resolver answers. The lookup's thread is detached instead. */
    SET(CURLOPT_QUICK_EXIT, 1L);
    SET(CURLOPT_MAXAGE_CONN, IDLE_SECONDS_MAX);
    SET(CURLOPT_WRITEFUNCTION, on_body);
    SET(CURLOPT_WRITEDATA, call);
    SET(CURLOPT_HEADERFUNCTION, on_header);
    SET(CURLOPT_HEADERDATA, call);
    SET(CURLOPT_ERRORBUFFER, call->failure);
    SET(CURLOPT_CONNECTTIMEOUT_MS,
        (long)(options->connect_timeout_ms > 0 ? options->connect_timeout_ms
                                               : options->timeout_ms));
    SET(CURLOPT_LOW_SPEED_TIME, (long)(options->timeout_ms + 999) / 1000);
    SET(CURLOPT_LOW_SPEED_LIMIT, 1L); /* byte a second */
    if (options->on_chunk == NULL) SET(CURLOPT_TIMEOUT_MS, (long)options->timeout_ms);
    SET(CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    if (options->token != NULL && options->token[0] != 0)
        SET(CURLOPT_XOAUTH2_BEARER, options->token);
    add_headers(call, options);
    SET(CURLOPT_HTTPHEADER, call->headers);
    if (call->is_post) {
        SET(CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)options->body.len);
        SET(CURLOPT_COPYPOSTFIELDS, options->body.len == 0 ? "" : (const char *)options->body.data);
    }
    SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    if (uses_tls(options))
        trust_store_apply(call->easy, options->tls != NULL ? options->tls->text : NULL);

    if (options->group != NULL)
        start_in_group(call, options->group);
    else
        start_alone(call, base);
    return call;
}

void http_call_cancel(struct http_call *call)
{
    if (call == NULL) return;
    call->cancelled = true;
    if (!call->busy) call_free(call);
}

void http_call_pause(struct http_call *call, bool pause)
{
    call->is_paused = pause;
    if (!pause && call->holds_chunk) event_active(call->turn, EV_TIMEOUT, 0);
}
