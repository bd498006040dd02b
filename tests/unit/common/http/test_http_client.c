/* Goal: a call ends exactly once and says how, whatever the server does; it never holds up the loop, and can be
 * cancelled at any time. Method: a server in the same loop that reads one request and writes what the test says, byte
 * for byte; names are resolved by a getaddrinfo of the test, which can take for ever. */
#include "tests/unit/unit.h"

#include <dlfcn.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/listener.h>
#include <netdb.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/http/http.h"

static struct event_base *base;

/* Turns of the loop until `*done`, for at most ten seconds. */
static void run_until(const bool *done)
{
    const struct timeval tick = {0, 20000};

    for (int i = 0; i < 500 && !*done; i++) {
        event_base_loopexit(base, &tick);
        event_base_loop(base, EVLOOP_ONCE);
    }
    assert_true(*done);
}

/* ---- the server ------------------------------------------------------------------------------ */

static struct {
    struct evconnlistener *listener;
    uint16_t port;
    unsigned connections, requests;
    const char *reply; /* to every request; NULL: none */
    bool stays;        /* after the reply */
    struct bufferevent *bev;
    bool asked; /* a whole request has come */
    bool left;  /* the client has closed */
    char request[400000];
    size_t len;
} server;

static void close_connection(void)
{
    if (server.bev != NULL) bufferevent_free(server.bev);
    server.bev = NULL;
}

static void on_written(struct bufferevent *bev, void *context)
{
    (void)bev;
    (void)context;
    if (server.asked && !server.stays) close_connection();
}

static void on_request(struct bufferevent *bev, void *context)
{
    (void)context;
    server.len +=
        bufferevent_read(bev, server.request + server.len, sizeof server.request - 1 - server.len);
    server.request[server.len] = '\0';
    const char *body = strstr(server.request, "\r\n\r\n");
    if (body == NULL) return;
    const char *length = strstr(server.request, "Content-Length: ");
    size_t expected = length == NULL || length > body ? 0 : strtoul(length + 16, NULL, 10);
    if (server.len < (size_t)(body + 4 - server.request) + expected) return;
    server.asked = true;
    server.requests++;
    if (server.reply == NULL) return;
    evbuffer_add(bufferevent_get_output(bev), server.reply, strlen(server.reply));
    if (server.reply[0] == '\0') close_connection(); /* on_written waits for something */
}

static void on_gone(struct bufferevent *bev, short what, void *context)
{
    (void)bev;
    (void)what;
    (void)context;
    close_connection();
    server.left = true;
}

static void on_accept(struct evconnlistener *listener,
                      evutil_socket_t fd,
                      struct sockaddr *peer,
                      int peer_len,
                      void *context)
{
    (void)listener;
    (void)peer;
    (void)peer_len;
    (void)context;
    close_connection();
    server.bev = bufferevent_socket_new(base, fd, BEV_OPT_CLOSE_ON_FREE);
    server.connections++;
    server.asked = server.left = false;
    server.len = 0;
    bufferevent_setcb(server.bev, on_request, on_written, on_gone, NULL);
    bufferevent_enable(server.bev, EV_READ | EV_WRITE);
}

static int open_server(void **state)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof address;
    void *any = &address;

    (void)state;
    memset(&server, 0, sizeof server);
    base = event_base_new();
    server.listener = evconnlistener_new_bind(base, on_accept, NULL, LEV_OPT_CLOSE_ON_FREE, 8, any,
                                              sizeof address);
    if (server.listener == NULL) return -1;
    if (getsockname(evconnlistener_get_fd(server.listener), any, &len) != 0) return -1;
    server.port = ntohs(address.sin_port);
    return 0;
}

static int close_server(void **state)
{
    (void)state;
    close_connection();
    if (server.listener != NULL) evconnlistener_free(server.listener);
    event_base_free(base);
    return 0;
}

/* ---- the resolver ---------------------------------------------------------------------------- */

static sem_t resolver; /* one answer for "slow.test" each */

/* In place of the C library's, for libcurl, too: "slow.test" is this machine, but nobody knows when. */
int getaddrinfo(const char *node,
                const char *service,
                const struct addrinfo *hints,
                struct addrinfo **ret)
{
    int (*original)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    void *symbol = dlsym(RTLD_NEXT, "getaddrinfo");

    memcpy(&original, &symbol, sizeof original);
    if (strcmp(node, "unknown.test") == 0) return EAI_NONAME;
    if (strcmp(node, "slow.test") == 0) {
        while (sem_wait(&resolver) != 0)
            continue;
        node = "127.0.0.1";
    }
    return original(node, service, hints, ret);
}

/* ---- calls ----------------------------------------------------------------------------------- */

struct result {
    struct http_call *call;
    bool done;
    int code;
    char failure[128];
    char body[400000];
    size_t len;
    int chunks;
    bool is_unsent;
    struct http_backoff backoff; /* as if the answer came at time 0 */
    bool cancels;                /* from inside the next callback */
};
static struct result result;

static void on_done(void *context, const struct http_response *response)
{
    struct result *to = context;

    assert_false(to->done);
    assert_true((response->failure != NULL) == (response->code == 0));
    to->done = true;
    to->code = response->code;
    to->is_unsent = response->is_unsent;
    http_backoff_note(&to->backoff, response, 0);
    if (response->body.len > 0) memcpy(to->body + to->len, response->body.data, response->body.len);
    to->len += response->body.len;
    to->body[to->len] = '\0';
    snprintf(to->failure, sizeof to->failure, "%s", response->failure ? response->failure : "");
    if (to->cancels) http_call_cancel(to->call);
}

static void on_chunk(void *context, const uint8_t *data, size_t len)
{
    struct result *to = context;

    assert_false(to->done);
    memcpy(to->body + to->len, data, len);
    to->len += len;
    to->body[to->len] = '\0';
    to->chunks++;
    if (to->cancels) http_call_cancel(to->call);
}

static struct http_call_options options_of(struct result *to)
{
    memset(to, 0, sizeof *to);
    return (struct http_call_options){.url = {.host = "127.0.0.1", .port = server.port},
                                      .method = "GET",
                                      .path = "/a?b=c%20d",
                                      .timeout_ms = 5000,
                                      .response_bytes_max = 300000,
                                      .on_done = on_done,
                                      .context = to};
}

static const struct result *call(const struct http_call_options *options)
{
    struct result *to = options->context;

    to->call = http_call_start(base, options);
    assert_false(to->done);
    run_until(&to->done);
    return to;
}

/* One GET, answered with `reply`, after which the server closes. */
static const struct result *ask(const char *reply)
{
    const struct http_call_options options = options_of(&result);

    server.reply = reply;
    return call(&options);
}

static void a_request_says_what_it_was_told(void **state)
{
    (void)state;
    static uint8_t body[300000];
    uint64_t seed = 1;
    struct http_call_options options = options_of(&result);
    server.reply = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    assert_int_equal(call(&options)->code, 200);
    assert_ptr_equal(strstr(server.request, "GET /a?b=c%20d HTTP/1.1\r\n"), server.request);
    assert_null(strstr(server.request, "Authorization"));

    unit_random_bytes(&seed, body, sizeof body);
    options = options_of(&result);
    options.method = "POST";
    options.body = (struct bytes){body, sizeof body};
    options.token = "secret-token";
    assert_int_equal(call(&options)->code, 200);
    assert_ptr_equal(strstr(server.request, "POST /a?b=c%20d HTTP/1.1\r\n"), server.request);
    assert_non_null(strstr(server.request, "\r\nAuthorization: Bearer secret-token\r\n"));
    assert_non_null(strstr(server.request, "\r\nContent-Type: application/json\r\n"));
    assert_memory_equal(server.request + server.len - sizeof body, body, sizeof body);

    options = options_of(&result);
    options.method = "POST";
    assert_int_equal(call(&options)->code, 200);
    assert_non_null(strstr(server.request, "\r\nContent-Length: 0\r\n"));
}

static void a_reply_comes_whole(void **state)
{
    (void)state;
    static const struct {
        const char *reply;
        int code;
        const char *body;
    } replies[] = {
        {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello", 200, "hello"},
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: "
         "chunked\r\n\r\n5\r\nhello\r\n1;x=y\r\n!\r\n0\r\n\r\n",
         200, "hello!"},
        {"HTTP/1.0 404 No\r\nServer: x\r\n\r\nuntil the end", 404, "until the end"},
        {"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n", 204, ""},
        {"HTTP/1.1 503 Busy\r\nContent-Length: 2\r\n\r\n{}", 503, "{}"},
        {"HTTP/1.1 302 Found\r\nLocation: /b\r\nContent-Length: 0\r\n\r\n", 302, ""},
    };
    for (size_t i = 0; i < sizeof replies / sizeof replies[0]; i++) {
        assert_int_equal(ask(replies[i].reply)->code, replies[i].code);
        assert_string_equal(result.body, replies[i].body);
    }
}

static void a_call_that_cannot_succeed_says_why(void **state)
{
    (void)state;
    static char large[300100] = "HTTP/1.0 200 OK\r\n\r\n";
    memset(large + strlen(large), 'x', sizeof large - 1 - strlen(large));
    assert_string_equal(ask(large)->failure, "the reply is too large");
    assert_int_equal(ask("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhello")->code, 0);
    assert_int_equal(ask("")->code, 0);
    assert_int_equal(ask("SSH-2.0-OpenSSH\r\n")->code, 0);
    assert_int_equal(ask("HTTP/1.1 000 No\r\n\r\n")->code, 0);

    struct http_call_options options = options_of(&result);
    options.timeout_ms = 50;
    server.reply = NULL;
    assert_string_equal(call(&options)->failure, "no reply in time");
    options = options_of(&result);
    options.path = "/a b";
    assert_int_equal(call(&options)->code, 0);
    options = options_of(&result);
    snprintf(options.url.host, sizeof options.url.host, "unknown.test");
    assert_non_null(strstr(call(&options)->failure, "Could not resolve host: unknown.test"));
    options = options_of(&result);
    evconnlistener_free(server.listener);
    server.listener = NULL;
    assert_non_null(strstr(call(&options)->failure, "connect to server"));
}

#define KEPT_REPLY "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"

static const struct result *post(struct http_group *group)
{
    struct http_call_options options = options_of(&result);

    options.method = "POST";
    options.group = group;
    server.len = 0;
    return call(&options);
}

static void on_open(void *context)
{
    (void)context;
}

static void calls_reuse_a_connection(void **state)
{
    (void)state;
    server.stays = true;
    for (int i = 0; i < 3; i++)
        assert_string_equal(ask(KEPT_REPLY)->body, "ok");
    struct http_call_options options = options_of(&result);
    options.on_chunk = on_chunk;
    options.on_open = on_open;
    assert_int_equal(call(&options)->code, 200);
    for (int i = 0; i < 3; i++)
        assert_int_equal(post(NULL)->code, 200);
    assert_int_equal(server.connections, 1);

    struct http_group *group = http_group_new(base, 0);
    for (int i = 0; i < 3; i++)
        assert_int_equal(post(group)->code, 200);
    assert_int_equal(server.connections, 2);
    http_group_free(group);

    /* The server has closed the first connection meanwhile. */
    assert_string_equal(ask(KEPT_REPLY)->body, "ok");
    assert_int_equal(server.connections, 3);
}

static void a_post_is_sent_once(void **state)
{
    (void)state;
    struct http_group *const groups[] = {NULL, http_group_new(base, 0)};

    server.stays = true;
    for (size_t i = 0; i < 2; i++) {
        server.reply = KEPT_REPLY;
        assert_int_equal(post(groups[i])->code, 200);

        const unsigned requests = server.requests;
        server.reply = ""; /* it reads the request, and hangs up */
        assert_string_equal(post(groups[i])->failure, "hangs up without a reply");
        assert_false(result.is_unsent);
        assert_int_equal(server.requests, requests + 1);

        server.reply = KEPT_REPLY;
        assert_int_equal(post(groups[i])->code, 200);
        close_connection();
        event_base_loop(base, EVLOOP_NONBLOCK);
        assert_int_equal(post(groups[i])->code, 200);
    }
    http_group_free(groups[1]);
}

/* Two processes on one connection would read each other's replies. */
static void a_forked_process_opens_its_own_connection(void **state)
{
    (void)state;
    int end = 0;

    server.stays = true;
    assert_string_equal(ask("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")->body, "ok");
    const pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        const struct http_call_options options = options_of(&result);

        base = event_base_new();
        (void)http_call_start(base, &options);
        while (!result.done)
            event_base_loop(base, EVLOOP_ONCE);
        _exit(result.code == 200 ? EXIT_SUCCESS : EXIT_FAILURE);
    }
    while (waitpid(child, &end, WNOHANG) == 0) {
        event_base_loopexit(base, &(struct timeval){0, 20000});
        event_base_loop(base, EVLOOP_ONCE);
    }
    assert_int_equal(end, 0);
    assert_int_equal(server.connections, 2);
}

/* Whatever the environment says. */
static void no_proxy_is_asked(void **state)
{
    (void)state;
    setenv("http_proxy", "http://127.0.0.1:1", 1);
    setenv("ALL_PROXY", "http://127.0.0.1:1", 1);
    assert_int_equal(ask("HTTP/1.1 200 OK\r\n\r\n")->code, 200);
    unsetenv("http_proxy");
    unsetenv("ALL_PROXY");
}

static void the_path_and_scheme_of_a_url_apply_to_each_call(void **state)
{
    (void)state;
    struct http_call_options options = options_of(&result);
    char url[64];

    server.reply = "HTTP/1.1 200 OK\r\n\r\n";
    snprintf(url, sizeof url, "http://127.0.0.1:%u/mainnet/", server.port);
    assert_int_equal(url_parse(&options.url, url), OK);
    assert_int_equal(call(&options)->code, 200);
    assert_non_null(strstr(server.request, "GET /mainnet/a?b=c%20d HTTP/1.1"));

    options = options_of(&result);
    snprintf(url, sizeof url, "https://127.0.0.1:%u", server.port);
    assert_int_equal(url_parse(&options.url, url), OK);
    server.len = 0;
    result.call = http_call_start(base, &options);
    while (server.len == 0 && !result.done)
        event_base_loop(base, EVLOOP_ONCE);
    assert_int_equal(server.request[0], 0x16); /* a TLS handshake record */
    if (!result.done) http_call_cancel(result.call);
}

static void a_call_can_be_cancelled_at_any_time(void **state)
{
    (void)state;
    struct http_call_options options = options_of(&result);
    http_call_cancel(NULL);
    http_call_cancel(http_call_start(base, &options));
    struct http_call *waiting = http_call_start(base, &options);
    run_until(&server.asked);
    http_call_cancel(waiting);
    run_until(&server.left);
    assert_false(result.done);

    server.reply = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";
    result.cancels = true;
    assert_int_equal(call(&options)->code, 200);

    options = options_of(&result);
    options.on_chunk = on_chunk;
    server.stays = true;
    server.reply = "HTTP/1.1 200 OK\r\n\r\nhello";
    server.left = false;
    result.cancels = true;
    result.call = http_call_start(base, &options);
    run_until(&server.left);
    assert_int_equal(result.chunks, 1);
    assert_false(result.done);
}

/* ---- streams --------------------------------------------------------------------------------- */

static void stream_write(const char *text)
{
    size_t len = result.len + strlen(text);
    bool come = false;

    evbuffer_add_printf(bufferevent_get_output(server.bev), "%zx\r\n%s\r\n", strlen(text), text);
    while (!come) {
        event_base_loop(base, EVLOOP_ONCE);
        come = result.len == len;
    }
}

static void a_stream_delivers_what_comes_until_it_is_silent(void **state)
{
    (void)state;
    struct http_call_options options = options_of(&result);
    options.on_chunk = on_chunk;
    options.timeout_ms = 1000;
    options.response_bytes_max = 10;
    server.reply = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    server.stays = true;
    http_call_start(base, &options);
    run_until(&server.asked);
    stream_write("[1]\n");
    stream_write("[2, 3, 4, 5]\n");
    assert_string_equal(result.body, "[1]\n[2, 3, 4, 5]\n");
    assert_int_equal(result.chunks, 2);
    evbuffer_add(bufferevent_get_output(server.bev), "0\r\n\r\n", 5);
    run_until(&result.done);
    assert_int_equal(result.code, 200);

    options = options_of(&result);
    options.on_chunk = on_chunk;
    options.timeout_ms = 1000;
    assert_string_equal(call(&options)->failure, "no reply in time");

    /* Anything but a 200 is no stream. */
    options = options_of(&result);
    options.on_chunk = on_chunk;
    server.reply = "HTTP/1.1 404 No\r\nContent-Length: 2\r\n\r\nno";
    assert_int_equal(call(&options)->code, 404);
    assert_int_equal(result.chunks, 0);
    assert_string_equal(result.body, "no");
}

/* ---- names ----------------------------------------------------------------------------------- */

static void a_name_that_takes_its_time_holds_up_nothing(void **state)
{
    (void)state;
    static struct result slow;
    struct http_call_options options = options_of(&slow);
    snprintf(options.url.host, sizeof options.url.host, "slow.test");
    http_call_start(base, &options);

    /* The loop goes on; calls to the name can be cancelled, and end in time. */
    assert_int_equal(ask("HTTP/1.1 200 OK\r\n\r\n")->code, 200);
    http_call_cancel(http_call_start(base, &options));
    options = options_of(&result);
    snprintf(options.url.host, sizeof options.url.host, "slow.test");
    options.timeout_ms = 50;
    assert_string_equal(call(&options)->failure, "no reply in time");
    assert_false(slow.done);

    for (int i = 0; i < 3 * 2; i++) /* a recent libcurl looks up IPv4 and IPv6 separately */
        sem_post(&resolver);
    run_until(&slow.done);
    assert_int_equal(slow.code, 200);
}

static uint64_t seconds_left_alone(int code, const char *retry_after, size_t body_max)
{
    struct http_call_options options = options_of(&result);
    char reply[256];

    (void)snprintf(reply, sizeof reply, "HTTP/1.1 %d X\r\nRetry-After: %s\r\n\r\nbody", code,
                   retry_after);
    server.reply = reply;
    options.response_bytes_max = body_max;
    return call(&options)->backoff.until_us / 1000000;
}

static void a_busy_server_is_left_alone(void **state)
{
    const struct http_response busy = {.is_busy = true};
    struct http_backoff backoff = {0};

    (void)state;
    assert_int_equal(seconds_left_alone(429, "70", 4), 70);
    assert_int_equal(seconds_left_alone(503, "70", 3), 70);
    assert_int_equal(seconds_left_alone(429, "99999999999", 4), 3600);
    assert_int_equal(seconds_left_alone(429, "Fri, 01 Jan 2100 00:00:00 GMT", 4), 3600);
    assert_int_equal(seconds_left_alone(429, "Sat, 01 Jan 2000 00:00:00 GMT", 4), 1);
    assert_int_equal(seconds_left_alone(429, "soon", 4), 1);
    assert_int_equal(seconds_left_alone(404, "70", 4), 0);
    for (uint64_t seconds = 1; seconds <= 128; seconds *= 2) {
        const uint64_t now_us = backoff.until_us;

        http_backoff_note(&backoff, &busy, now_us);
        http_backoff_note(&backoff, &busy, now_us + 1);
        assert_int_equal(backoff.until_us - now_us, u64_min(seconds, 32) * 1000000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define CLIENT_TEST(name) cmocka_unit_test_setup_teardown(name, open_server, close_server)
        CLIENT_TEST(a_busy_server_is_left_alone),
        CLIENT_TEST(a_request_says_what_it_was_told),
        CLIENT_TEST(a_reply_comes_whole),
        CLIENT_TEST(a_call_that_cannot_succeed_says_why),
        CLIENT_TEST(the_path_and_scheme_of_a_url_apply_to_each_call),
        CLIENT_TEST(calls_reuse_a_connection),
        CLIENT_TEST(a_post_is_sent_once),
        CLIENT_TEST(a_forked_process_opens_its_own_connection),
        CLIENT_TEST(no_proxy_is_asked),
        CLIENT_TEST(a_call_can_be_cancelled_at_any_time),
        CLIENT_TEST(a_stream_delivers_what_comes_until_it_is_silent),
        CLIENT_TEST(a_name_that_takes_its_time_holds_up_nothing),
    };
    sem_init(&resolver, 0, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
