/* Goal: the server answers every kind of request with the right code and stays up, whoever stays silent, sends too much
 * or does not read keeps nobody else out, and handlers on another thread may take their time. Method: a real server, raw
 * sockets. */
#include <event2/event.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/http/http.h"
#include "tests/unit/loopback.h"
#include "tests/unit/unit.h"

static struct http_server *server;
static struct event_base *base;   /* of handlers elsewhere; NULL: none */
static struct http_request *held; /* by handle_later */
static int stream = -1;           /* of handle_stream */
static const void *taken;         /* by the intercept */
static bool taking;               /* what the intercept does */
static char large[8u * 1024u * 1024u];

static void handle_hello(void *context, struct http_request *request)
{
    (void)context;
    http_reply(request, 200, "text/plain", "hello");
}

static void handle_query(void *context, struct http_request *request)
{
    const char *key = http_query(request, "key");

    (void)context;
    http_reply_json(request, 200, json_pack("{s:s, s:s?}", "path", request->path, "key", key));
}

static void handle_json(void *context, struct http_request *request)
{
    json_t *json =
        json_loadb((const char *)request->body.data, request->body.len, JSON_DECODE_ANY, NULL);

    (void)context;
    if (json != NULL)
        http_reply_json(request, 200, json);
    else
        http_fail(request, 400, "bad_json", "%s", "no JSON");
}

static void handle_later(void *context, struct http_request *request)
{
    (void)context;
    held = request;
}

static void handle_stream(void *context, struct http_request *request)
{
    (void)context;
    stream = http_reply_stream(request, "application/json");
    assert_int_equal(write(stream, "[1]\n", 4), 4);
}

static void handle_large(void *context, struct http_request *request)
{
    (void)context;
    http_reply(request, 200, "text/plain", large);
}

#define HUGE_BYTES (65u * 1024u * 1024u)

static void handle_huge(void *context, struct http_request *request)
{
    char *text = calloc(1, HUGE_BYTES + 1);

    (void)context;
    http_reply(request, 200, "text/plain", memset(text, 'x', HUGE_BYTES));
    free(text);
}

static bool intercept(void *context, struct http_request *request)
{
    (void)context;
    if (taking) taken = request;
    if (taking) http_fail(request, 500, "taken", "before its handler");
    return taking;
}

static const struct http_route routes[] = {
    {"GET", "/hello", handle_hello, 0, ""},
    {"GET", "/blocks/*/value", handle_query, 0, "key keys_max"},
    {"POST", "/json", handle_json, 1000, ""},
    {"GET", "/json", handle_hello, 0, ""},
    {"GET", "/later", handle_later, 0, HTTP_ANY_QUERY},
    {"GET", "/stream", handle_stream, 0, ""},
    {"GET", "/large", handle_large, 0, HTTP_ANY_QUERY},
    {"GET", "/huge", handle_huge, 0, ""},
    {"GET", "/released", handle_hello, 0, "path after * final"},
};

static void open_server(struct http_server_options options)
{
    const struct address address = {"127.0.0.1", 0};
    struct error_line error;

    options.routes = routes;
    options.routes_count = sizeof routes / sizeof routes[0];
    options.intercept = intercept;
    options.base = base;
    taking = false;
    assert_int_equal(http_server_open(&server, &address, &options, &error), OK);
}

/* ---- clients --------------------------------------------------------------------------------- */

static char reply[64 * 1024];

static void say(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
}

/* Reads until the end of the connection, or until `text` has come. */
static void hear(int fd, const char *text)
{
    size_t len = 0;
    ssize_t got = 1;

    reply[0] = '\0';
    while (got > 0 && len < sizeof reply - 1 && (text == NULL || strstr(reply, text) == NULL)) {
        struct pollfd wait = {.fd = fd, .events = POLLIN};
        assert_int_equal(poll(&wait, 1, 30000), 1);
        got = recv(fd, reply + len, sizeof reply - 1 - len, 0);
        if (got > 0) len += (size_t)got;
        reply[len] = '\0';
    }
}

/* One request on a connection of its own; its code, the first of several. */
static int ask(const char *request)
{
    int fd = loopback_connect(http_server_port(server));

    say(fd, request);
    (void)shutdown(fd, SHUT_WR);
    hear(fd, NULL);
    (void)close(fd);
    return strncmp(reply, "HTTP/1.", 7) == 0 ? atoi(reply + 9) : 0;
}

#define HOST "Host: localhost\r\n"

static void unknown_parameters_are_refused(void **state)
{
    static const struct {
        const char *target, *refusal;
    } cases[] = {
        {"/blocks/7/value?key=1&keys_max=2&common=3&_=4&_=5&", NULL},
        {"/hello?", NULL},
        {"/large?any=1&any=2", NULL},
        {"/hello?key=1", "key: unknown query parameter; expected none"},
        {"/blocks/7/value?key=1&keys",
         "keys: unknown query parameter; expected one of: key keys_max"},
        {"/blocks/7/value?Key=1&key=1&key=1", NULL},
        {"/blocks/7/value?key+keys_max=1", "key keys_max: unknown"},
        {"/blocks/7/value?=1", ": unknown"},
        {"/blocks/7/value?%ff%0a=1", "??: unknown"},
        {"/blocks/7/value?key=1&k%65y=2", "key: repeated"},
        {"/hello?common=1&common=2", "common: repeated"},
        {"/released?path=1&t=2&t=3&nocache&api_key=4&pa=5&pathxy=6&=7&*=8&Common=9", NULL},
        {"/released?path=1&Path=2", "Path: repeated"},
        {"/released?path&path=2", "path: repeated"},
        {"/released?final=1", "final: unknown query parameter; expected one of: path after\""},
        {"/released?afer=1", "afer: unknown"},
        {"/released?afters=1", "afters: unknown"},
        {"/released?aftter=1", "aftter: unknown"},
        {"/released?Bath=1", "Bath: unknown"},
        {"/released?atfer=1", "atfer: unknown"},
    };
    char request[200];

    (void)state;
    open_server((struct http_server_options){.common_query = "common"});
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *refusal = cases[i].refusal;

        (void)snprintf(request, sizeof request, "%s %s HTTP/1.1\r\n" HOST "\r\n",
                       refusal != NULL ? "GET" : "HEAD", cases[i].target);
        assert_int_equal(ask(request), refusal != NULL ? 400 : 200);
        if (refusal != NULL) assert_non_null(strstr(reply, refusal));
    }
    http_server_close(server);
}

static void every_request_gets_its_code(void **state)
{
    (void)state;
    open_server((struct http_server_options){.silence_s = 0});
    assert_int_equal(ask("GET /hello HTTP/1.1\r\n" HOST "\r\n"), 200);
    assert_non_null(strstr(reply, "\r\n\r\nhello\n"));
    assert_int_equal(ask("HEAD /hello HTTP/1.1\r\n" HOST "\r\n"), 200);
    assert_null(strstr(reply, "hello"));
    assert_int_equal(ask("GET /blocks/7/value?key=%2Fa+b HTTP/1.1\r\n" HOST "\r\n"), 200);
    assert_non_null(strstr(reply, "{\"path\":\"/blocks/7/value\",\"key\":\"/a b\"}\n"));
    assert_int_equal(ask("GET /blocks/7/8/value HTTP/1.1\r\n" HOST "\r\n"), 404);
    assert_non_null(strstr(reply, "{\"code\":\"not_found\",\"message\":"));
    assert_int_equal(ask("POST /hello HTTP/1.1\r\n" HOST "Content-Length: 0\r\n\r\n"), 405);
    assert_non_null(strstr(reply, "Allow: GET\r\n"));
    assert_int_equal(ask("POST /json HTTP/1.1\r\n" HOST "Content-Length: 2\r\n\r\n[]"), 200);
    assert_int_equal(ask("POST /json HTTP/1.1\r\n" HOST "Content-Length: 2\r\n\r\n[\""), 400);
    assert_int_equal(ask("POST /json HTTP/1.1\r\n" HOST "Content-Length: 2000000\r\n\r\n"), 413);
    assert_int_equal(ask("nothing of the kind\r\n\r\n"), 400);
    assert_int_equal(ask("GET /hello HTTP/1.1\r\n" HOST "\r\n"), 200);
    http_server_close(server);
}

static void bodies_come_whole_in_chunks_or_after_a_word(void **state)
{
    (void)state;
    open_server((struct http_server_options){.silence_s = 0});
    assert_int_equal(ask("POST /json HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n"
                         "2\r\n[1\r\n3\r\n,2]\r\n0\r\n\r\n"),
                     200);
    assert_non_null(strstr(reply, "[1,2]\n"));
    /* Chunks that go on beyond the limit are not kept. */
    static char many[20000];
    size_t len = (size_t)snprintf(
        many, sizeof many, "POST /json HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n");
    for (int i = 0; i < 300; i++)
        len += (size_t)snprintf(many + len, sizeof many - len, "a\r\n1234567890\r\n");
    (void)snprintf(many + len, sizeof many - len, "0\r\n\r\n");
    assert_int_equal(ask(many), 413);

    int fd = loopback_connect(http_server_port(server));
    say(fd, "POST /json HTTP/1.1\r\n" HOST "Expect: 100-continue\r\nContent-Length: 3\r\n\r\n");
    hear(fd, "100 Continue\r\n\r\n");
    say(fd, "[7]");
    hear(fd, "[7]\n");
    /* And once more on the same connection, two at a time. */
    say(fd, "GET /nothing HTTP/1.1\r\n" HOST "\r\nGET /hello HTTP/1.1\r\n" HOST "\r\n");
    hear(fd, "hello\n");
    assert_non_null(strstr(reply, "404"));
    (void)close(fd);
    http_server_close(server);
}

/* Most clients listen when all is sent, and a connection that was closed before tells them nothing. */
static void who_sends_too_much_is_told_in_the_end(void **state)
{
    char part[1000];

    (void)state;
    open_server((struct http_server_options){.silence_s = 0});
    int fd = loopback_connect(http_server_port(server));
    memset(part, ' ', sizeof part);
    part[sizeof part - 1] = '\0';
    say(fd, "POST /json HTTP/1.1\r\n" HOST "Content-Length: 2997\r\n\r\n");
    for (int i = 0; i < 3; i++) {
        say(fd, part);
        (void)usleep(20000);
    }
    hear(fd, "too_large");
    assert_non_null(strstr(reply, " 413 "));
    (void)close(fd);
    http_server_close(server);
}

static void chunks_that_never_end_are_cut_off(void **state)
{
    static char chunk[65536 + 16];
    const size_t len = (size_t)snprintf(chunk, sizeof chunk, "10000\r\n%65536s\r\n", "");
    uint32_t sent = 0;

    (void)state;
    open_server((struct http_server_options){.silence_s = 0});
    int fd = loopback_connect(http_server_port(server));
    say(fd, "POST /json HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n");
    while (sent < 1024 && send(fd, chunk, len, MSG_NOSIGNAL) == (ssize_t)len)
        sent++;
    assert_in_range(sent, 16, 1023); /* the sockets' buffers take some more than the server */
    (void)close(fd);
    assert_int_equal(ask("GET /hello HTTP/1.1\r\n" HOST "\r\n"), 200);
    http_server_close(server);
}

static void a_page_from_elsewhere_reaches_no_loopback_port(void **state)
{
    (void)state;
    open_server((struct http_server_options){.cors = true});
    assert_int_equal(ask("GET /hello HTTP/1.1\r\nHost: attacker.example\r\n\r\n"), 403);
    assert_int_equal(ask("POST /json HTTP/1.1\r\n" HOST "Origin: https://attacker.example\r\n"
                         "Content-Type: text/plain\r\nContent-Length: 2\r\n\r\n[]"),
                     403);
    assert_int_equal(ask("GET /hello HTTP/1.1\r\n" HOST "Origin: null\r\n\r\n"), 403);
    assert_int_equal(
        ask("GET /hello HTTP/1.1\r\nHost: 127.0.0.1:80\r\nOrigin: http://localhost:3000\r\n\r\n"),
        200);
    assert_int_equal(ask("GET /hello HTTP/1.1\r\nHost: [::1]:80\r\n\r\n"), 200);
    assert_int_equal(ask("OPTIONS /json HTTP/1.1\r\n" HOST "Origin: http://localhost:3000\r\n\r\n"),
                     204);
    assert_non_null(strstr(reply, "Access-Control-Allow-Origin: *"));
    http_server_close(server);
}

static void silent_connections_keep_nobody_out(void **state)
{
    int silent[300];

    (void)state;
    open_server((struct http_server_options){.silence_s = 1});
    for (int round = 0; round < 3; round++) {
        for (size_t i = 0; i < sizeof silent / sizeof silent[0]; i++) {
            silent[i] = loopback_connect(http_server_port(server));
            if (i % 2 == 0) say(silent[i], "GET /hello HTTP/1.1\r\nX: ");
        }
        assert_int_equal(ask("GET /hello HTTP/1.1\r\n" HOST "\r\n"), 200);
        for (size_t i = 0; i < sizeof silent / sizeof silent[0]; i++)
            (void)close(silent[i]);
    }
    /* And who says nothing is cut even when nobody else comes. */
    silent[0] = loopback_connect(http_server_port(server));
    hear(silent[0], NULL);
    (void)close(silent[0]);
    http_server_close(server);
}

static void replies_that_nobody_takes_are_bounded(void **state)
{
    int clients[20];

    (void)state;
    memset(large, 'x', sizeof large - 1);
    open_server((struct http_server_options){.silence_s = 0});
    for (size_t i = 0; i < sizeof clients / sizeof clients[0]; i++) {
        clients[i] = loopback_connect(http_server_port(server));
        say(clients[i], "GET /large HTTP/1.1\r\n" HOST "\r\n");
        struct pollfd wait = {.fd = clients[i], .events = POLLIN};
        assert_int_equal(poll(&wait, 1, 30000), 1);
    }
    /* Twenty times 8 MiB are more than may lie there: the first were cut, the last were not. */
    size_t cut = 0;
    for (size_t i = 0; i < sizeof clients / sizeof clients[0]; i++) {
        size_t got = 0;
        ssize_t part;
        while (got < sizeof large && (part = recv(clients[i], reply, sizeof reply, 0)) > 0)
            got += (size_t)part;
        if (got < sizeof large) cut = i + 1;
        (void)close(clients[i]);
    }
    assert_in_range(cut, 12, 13);
    http_server_close(server);
}

static void one_reply_above_the_bound_survives_small_ones(void **state)
{
    int clients[2];

    (void)state;
    open_server((struct http_server_options){.silence_s = 0});
    for (size_t i = 0; i < 2; i++) {
        clients[i] = loopback_connect(http_server_port(server));
        say(clients[i], "GET /huge HTTP/1.1\r\n" HOST "\r\n");
        assert_int_equal(poll(&(struct pollfd){.fd = clients[i], .events = POLLIN}, 1, 30000), 1);
    }
    assert_int_equal(ask("GET /hello HTTP/1.1\r\n" HOST "\r\n"), 200);
    for (size_t i = 0; i < 2; i++) {
        size_t got = 0;
        ssize_t part;
        while (got < HUGE_BYTES && (part = recv(clients[i], reply, sizeof reply, 0)) > 0)
            got += (size_t)part;
        assert_int_equal(got >= HUGE_BYTES, i == 1);
        (void)close(clients[i]);
    }
    http_server_close(server);
}

/* ---- handlers on another thread -------------------------------------------------------------- */

/* What a client thread asks, and the code. */
struct asking {
    const char *request;
    int code;
    bool done;
};

static void *ask_apart(void *context)
{
    struct asking *asking = context;

    asking->code = ask(asking->request);
    return NULL;
}

static void turn_until(const void **what)
{
    while (*what == NULL)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
}

static void a_handler_elsewhere_may_take_its_time(void **state)
{
    struct asking asking = {.request = "GET /later HTTP/1.1\r\n" HOST "\r\n"};
    pthread_t thread;

    (void)state;
    base = event_base_new();
    open_server((struct http_server_options){.silence_s = 0});
    held = NULL;
    assert_int_equal(pthread_create(&thread, NULL, ask_apart, &asking), 0);
    turn_until((void *)&held);
    http_reply(held, 200, "text/plain", "late");
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(asking.code, 200);

    /* Taken before its handler. */
    taking = true;
    assert_int_equal(pthread_create(&thread, NULL, ask_apart, &asking), 0);
    turn_until(&taken);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(asking.code, 500);

    /* The server closes while a handler still has one; the reply goes nowhere. */
    taking = false;
    held = NULL;
    assert_int_equal(pthread_create(&thread, NULL, ask_apart, &asking), 0);
    turn_until((void *)&held);
    http_server_close(server);
    http_reply(held, 200, "text/plain", "too late");
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(asking.code, 0);
    event_base_free(base);
    base = NULL;
}

static void a_stream_goes_on_until_its_client_leaves(void **state)
{
    static const char line[] = "[2]\n";

    (void)state;
    open_server((struct http_server_options){.silence_s = 0});
    int fd = loopback_connect(http_server_port(server));
    say(fd, "GET /stream HTTP/1.1\r\n" HOST "\r\n");
    hear(fd, "[1]\n");
    assert_int_equal(write(stream, line, 4), 4);
    hear(fd, line);
    /* Nobody reads: what is written never blocks, and fails in the end. */
    while (write(stream, large, 4096) == 4096)
        continue;
    (void)close(fd);
    (void)close(stream);
    http_server_close(server);
}

static int open_stream(int *ret_stream, const char *headers)
{
    const int fd = loopback_connect(http_server_port(server));

    dprintf(fd, "GET /stream HTTP/1.1\r\n" HOST "%s\r\n", headers);
    hear(fd, "[1]\n");
    *ret_stream = stream;
    return fd;
}

/* Of one address. With an origin elsewhere, a request does not count as one of this machine. */
#define CLIENT_STREAMS 96u

static void streams_are_unbuffered_and_refused_with_a_reason(void **state)
{
    int clients[CLIENT_STREAMS + 1], streams[CLIENT_STREAMS + 1];

    (void)state;
    open_server((struct http_server_options){.any_host = true});
    for (size_t i = 0; i <= CLIENT_STREAMS; i++) {
        clients[i] = open_stream(&streams[i], "Origin: https://dapp.example\r\n");
        if (i < CLIENT_STREAMS) assert_non_null(strstr(reply, "X-Accel-Buffering: no"));
    }
    assert_non_null(strstr(reply, "HTTP/1.1 429 "));
    assert_non_null(strstr(reply, "Retry-After: 1\r\n"));
    assert_non_null(strstr(reply, "\"message\":\"too many streams from this address\""));
    for (size_t i = 0; i <= CLIENT_STREAMS; i++) {
        (void)close(clients[i]);
        (void)close(streams[i]);
    }
    http_server_close(server);
}

static void a_connection_above_the_limit_is_told_why(void **state)
{
    int clients[128];
    struct http_request *requests[128];

    (void)state;
    base = event_base_new();
    open_server((struct http_server_options){.silence_s = 0});
    for (size_t i = 0; i < 128; i++) {
        held = NULL;
        clients[i] = loopback_connect(http_server_port(server));
        say(clients[i], "GET /later HTTP/1.1\r\n" HOST "\r\n");
        turn_until((void *)&held);
        requests[i] = held;
    }
    assert_int_equal(ask("GET /hello HTTP/1.1\r\n" HOST "\r\n"), 429);
    assert_non_null(strstr(reply, "too many connections from this address"));
    for (size_t i = 0; i < 128; i++) {
        http_reply(requests[i], 200, "text/plain", "late");
        hear(clients[i], "late\n");
        assert_non_null(strstr(reply, " 200 "));
        (void)close(clients[i]);
    }
    http_server_close(server);
    event_base_free(base);
    base = NULL;
}

static enum token_right right_of(const char *method, const char *path)
{
    (void)method;
    (void)path;
    return TOKEN_OPEN;
}

static void clients_of_a_trusted_proxy_count_separately(void **state)
{
    int clients[150], streams[150];
    char header[64];
    struct access_guard *guard = access_guard_new(&(struct rates){0, 0});

    (void)state;
    assert_true(access_guard_trust_proxy(guard, "127.0.0.1"));
    open_server((struct http_server_options){.guard = guard, .right_of = right_of});
    for (size_t i = 0; i < 150; i++) {
        snprintf(header, sizeof header, "X-Forwarded-For: 192.0.2.%zu\r\n", i);
        clients[i] = open_stream(&streams[i], header);
        assert_non_null(strstr(reply, " 200 "));
    }
    for (size_t i = 0; i < 150; i++) {
        (void)close(clients[i]);
        (void)close(streams[i]);
    }
    http_server_close(server);
    access_guard_free(guard);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_request_gets_its_code),
        cmocka_unit_test(unknown_parameters_are_refused),
        cmocka_unit_test(bodies_come_whole_in_chunks_or_after_a_word),
        cmocka_unit_test(chunks_that_never_end_are_cut_off),
        cmocka_unit_test(who_sends_too_much_is_told_in_the_end),
        cmocka_unit_test(a_page_from_elsewhere_reaches_no_loopback_port),
        cmocka_unit_test(silent_connections_keep_nobody_out),
        cmocka_unit_test(replies_that_nobody_takes_are_bounded),
        cmocka_unit_test(one_reply_above_the_bound_survives_small_ones),
        cmocka_unit_test(a_handler_elsewhere_may_take_its_time),
        cmocka_unit_test(a_stream_goes_on_until_its_client_leaves),
        cmocka_unit_test(streams_are_unbuffered_and_refused_with_a_reason),
        cmocka_unit_test(a_connection_above_the_limit_is_told_why),
        cmocka_unit_test(clients_of_a_trusted_proxy_count_separately),
    };
    struct rlimit files;

    /* The limits shrink with the descriptor limit, and these tests hold both ends. */
    if (getrlimit(RLIMIT_NOFILE, &files) != 0) return 1;
    files.rlim_cur = files.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &files);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
