#include <curl/curl.h>
#include <event2/buffer.h>
#include <event2/event.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/http/http.h"
#include "common/http/trust_store.h"

#define IDLE_MAX         8u
#define IDLE_SECONDS_MAX 20L /* our servers close a connection after 30 s of silence */

/* A wrong header or clock must not keep a client away until it is restarted. */
#define RETRY_AFTER_SECONDS_MAX 3600

/* Of a group's calls in one multi handle. libcurl searches a handle's connections in a list. */
#define SHARED_CALLS_MAX 256u

struct shared_multi {
    SLIST_ENTRY(shared_multi) link;
    CURLM *multi;
    struct event *turn;
    uint32_t calls;
};

struct http_group {
    struct event_base *base;
    int descriptor_min;
    SLIST_HEAD(, shared_multi) multis;
};

struct http_call {
    struct http_call_options options; /* after the start: limits and callbacks only */
    CURL *easy;
    struct shared_multi *shared; /* in a group, where it replaces the next two; else NULL */
    CURLM *multi; /* of this call alone, so that others may begin and end inside its callbacks */
    struct event *turn; /* at the time when libcurl wants one */
    struct evbuffer *body;
    struct curl_slist *headers;
    struct curl_slist *connect_to;
    bool busy;      /* inside on_chunk or on_done */
    bool cancelled; /* while busy: freed when they have returned */
    bool shares_connection;
    bool is_paused;   /* by the caller */
    bool holds_chunk; /* libcurl does, because of that */
    char failure[CURL_ERROR_SIZE];
};

/* An https URL is never called in the clear: without `tls`, the system's roots apply. */
static bool uses_tls(const struct http_call_options *options)
{
    return options->tls != NULL || options->url.is_https;
}

/* The multi handles of answered calls, oldest first. Each holds its connection, for a later call on any thread. */
static struct {
    pthread_mutex_t lock;
    pid_t owner;
    size_t count;
    struct {
        struct url url;
        CURLM *multi;
    } items[IDLE_MAX];
} idle = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* libcurl repeats a request when a reused connection breaks. A POST must not be repeated, so it gets a new one. So does a
 * stream of events, which would not give its connection back. */
static bool shares_connection(const struct http_call_options *options)
{
    return strcmp(options->method, "GET") == 0 && options->on_open == NULL;
}

/* A forked process forgets its parent's connections, or the two would read each other's replies. It does not clean them up,
 * because that would end the parent's TLS sessions. */
static void idle_lock(void)
{
    const pid_t self = getpid();

    CHECK(pthread_mutex_lock(&idle.lock) == 0);
    if (idle.owner != self) idle.count = 0;
    idle.owner = self;
}

static CURLM *idle_remove(size_t at)
{
    CURLM *multi = idle.items[at].multi;

    idle.count--;
    memmove(idle.items + at, idle.items + at + 1, (idle.count - at) * sizeof idle.items[0]);
    return multi;
}

/* In recent releases of libcurl, the handle owns the threads that look up names. Its cleanup would
 * block the loop until the resolver answers. Older releases ignore the option. */
static CURLM *multi_new(void)
{
    enum { OPTION_QUICK_EXIT = CURLOPTTYPE_LONG + 21 }; /* CURLMOPT_QUICK_EXIT */
    CURLM *multi = curl_multi_init();

    if (multi != NULL) (void)curl_multi_setopt(multi, (CURLMoption)OPTION_QUICK_EXIT, 1L);
    return multi;
}

/* libcurl itself checks that the connection has the call's TLS settings. */
static CURLM *idle_take_or_new(const struct url *url)
{
    CURLM *multi = NULL;

    idle_lock();
    for (size_t i = idle.count; i > 0 && multi == NULL; i--) {
        const struct url *kept = &idle.items[i - 1].url;
        if (kept->port == url->port && strcmp(kept->host, url->host) == 0)
            multi = idle_remove(i - 1);
    }
    CHECK(pthread_mutex_unlock(&idle.lock) == 0);
    return multi != NULL ? multi : multi_new();
}

static void idle_keep(const struct url *url, CURLM *multi)
{
    curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, NULL);
    idle_lock();
    CURLM *oldest = idle.count == IDLE_MAX ? idle_remove(0) : NULL;
    idle.items[idle.count].url = *url;
    idle.items[idle.count++].multi = multi;
    CHECK(pthread_mutex_unlock(&idle.lock) == 0);
    if (oldest != NULL) curl_multi_cleanup(oldest);
}

static void end_transfer(struct http_call *call, bool is_answered)
{
    curl_multi_remove_handle(call->multi,
                             call->easy); /* on_socket frees the events of its sockets */
    curl_easy_cleanup(call->easy);
    if (call->shared != NULL)
        call->shared->calls--;
    else if (is_answered && call->shares_connection)
        idle_keep(&call->options.url, call->multi);
    else
        curl_multi_cleanup(call->multi);
    call->multi = NULL;
}

static void call_free(struct http_call *call)
{
    if (call->multi != NULL) end_transfer(call, false);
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
        response.is_unsent = sent == 0;
        if (call->failure[0] == 0) response.failure = curl_easy_strerror(result);
        if (result == CURLE_WRITE_ERROR) response.failure = "the reply is too large";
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
    curl_multi_socket_action(call->multi, fd, 0, &left);
    curl_multi_timeout(call->multi, &ms);
    if (ms >= 0) event_add(call->turn, &(struct timeval){ms / 1000, ms % 1000 * 1000});
    const CURLMsg *end = curl_multi_info_read(call->multi, &left);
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
    return watch_socket(call->multi, call->turn, fd, what, event);
}

/* ---- groups ---------------------------------------------------------------------------------- */

static void on_shared_turn(evutil_socket_t fd, short what, void *context)
{
    const struct shared_multi *shared = context;
    const CURLMsg *end;
    int left;
    long ms;

    (void)what;
    curl_multi_socket_action(shared->multi, fd, 0, &left);
    while ((end = curl_multi_info_read(shared->multi, &left)) != NULL) {
        char *call;

        curl_easy_getinfo(end->easy_handle, CURLINFO_PRIVATE, &call);
        finish((void *)call, end->data.result);
    }
    curl_multi_timeout(shared->multi, &ms);
    if (ms >= 0) event_add(shared->turn, &(struct timeval){ms / 1000, ms % 1000 * 1000});
}

static int on_shared_socket(CURL *easy, curl_socket_t fd, int what, void *context, void *event)
{
    const struct shared_multi *shared = context;

    (void)easy;
    return watch_socket(shared->multi, shared->turn, fd, what, event);
}

static curl_socket_t open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    const struct http_group *group = context;

    (void)purpose;
    return waiting_move_descriptor(
        socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol),
        group->descriptor_min);
}

static struct shared_multi *multi_with_room(struct http_group *group)
{
    struct shared_multi *shared = SLIST_FIRST(&group->multis);

    while (shared != NULL && shared->calls == SHARED_CALLS_MAX)
        shared = SLIST_NEXT(shared, link);
    if (shared != NULL) return shared;
    CHECK((shared = calloc(1, sizeof *shared)) != NULL);
    shared->multi = multi_new();
    shared->turn = event_new(group->base, -1, 0, on_shared_turn, shared);
    CHECK(shared->multi != NULL && shared->turn != NULL);
    curl_multi_setopt(shared->multi, CURLMOPT_SOCKETFUNCTION, on_shared_socket);
    curl_multi_setopt(shared->multi, CURLMOPT_SOCKETDATA, shared);
    curl_multi_setopt(shared->multi, CURLMOPT_MAXCONNECTS, (long)IDLE_MAX);
    SLIST_INSERT_HEAD(&group->multis, shared, link);
    return shared;
}

struct http_group *http_group_new(struct event_base *base, int descriptor_min)
{
    struct http_group *group = malloc(sizeof *group);

    CHECK(group != NULL);
    *group = (struct http_group){.base = base, .descriptor_min = descriptor_min};
    return group;
}

void http_group_free(struct http_group *group)
{
    for (struct shared_multi *shared = SLIST_FIRST(&group->multis), *next; shared != NULL;
         shared = next) {
        next = SLIST_NEXT(shared, link);
        CHECK(shared->calls == 0);
        curl_multi_cleanup(shared->multi);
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
    if (strcmp(options->method, "POST") != 0) return;
    if (!has_type)
        add_header(call, options->is_binary ? "Content-Type: application/octet-stream"
                                            : "Content-Type: application/json");
    add_header(call, "Expect:"); /* none: large bodies do not wait for a 100 Continue */
}

#define SET(option, value) CHECK(curl_easy_setopt(call->easy, option, value) == CURLE_OK)

static void start_alone(struct http_call *call, struct event_base *base)
{
    call->multi = call->shares_connection ? idle_take_or_new(&call->options.url) : multi_new();
    call->turn = event_new(base, -1, 0, on_turn, call);
    CHECK(call->multi != NULL && call->turn != NULL);
    curl_multi_setopt(call->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(call->multi, CURLMOPT_SOCKETDATA, call);
    CHECK(curl_multi_add_handle(call->multi, call->easy) == CURLM_OK);
    event_active(call->turn, EV_TIMEOUT, 0);
}

static void start_in_group(struct http_call *call, struct http_group *group)
{
    CHECK(call->options.on_chunk == NULL && call->options.on_open == NULL);
    call->shared = multi_with_room(group);
    call->shared->calls++;
    call->multi = call->shared->multi;
    SET(CURLOPT_PRIVATE, call);
    SET(CURLOPT_FRESH_CONNECT, (long)!call->shares_connection);
    SET(CURLOPT_FORBID_REUSE, (long)!call->shares_connection);
    SET(CURLOPT_OPENSOCKETFUNCTION, open_socket);
    SET(CURLOPT_OPENSOCKETDATA, group);
    CHECK(curl_multi_add_handle(call->multi, call->easy) == CURLM_OK);
    event_active(call->shared->turn, EV_TIMEOUT, 0);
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
    call->shares_connection = shares_connection(options);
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
    if (strcmp(options->method, "POST") == 0) {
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
