/* Goal: a client gets every byte in order however slowly it reads, and one that never reads or has left ends its stream
 * without blocking the loop. Method: the test holds the other end of the stream's pipe and turns the loop itself; the last
 * tests use a real server and a socket. */
#include <event2/event.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>

#include "common/http/http.h"
#include "tests/unit/loopback.h"
#include "tests/unit/unit.h"

#define NEVER_MS 3600000u

static struct event_base *base;
static struct sse_stream *stream;
static int client; /* the pipe's other end, or a socket */
static uint32_t readies, ends;
static char large[300000]; /* more than a pipe holds */

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker chooses these names. */
int __real_http_reply_stream(struct http_request *request, const char *type);
int __wrap_http_reply_stream(struct http_request *request, const char *type);
/* NOLINTEND(clang-diagnostic-reserved-identifier) */
int __wrap_http_reply_stream(struct http_request *request, const char *type)
{
    int fds[2];

    if (request != NULL) return __real_http_reply_stream(request, type);
    assert_int_equal(pipe2(fds, O_NONBLOCK), 0);
    assert_true(fcntl(fds[1], F_SETPIPE_SZ, 65536) > 0);
    client = fds[0];
    return fds[1];
}

static void on_ready(void *context)
{
    (void)context;
    assert_true(sse_is_idle(stream));
    assert_int_equal(sse_backlog(stream), 0);
    readies++;
}

static void on_end(void *context)
{
    (void)context;
    sse_close(stream);
    stream = NULL;
    ends++;
}

static void open_stream(struct http_request *request, uint32_t stall_ms)
{
    stream = sse_open(request, &(struct sse_options){base, stall_ms, on_ready, on_end, NULL});
    assert_non_null(stream);
}

static void send_text(const char *text, size_t len)
{
    sse_add(stream, text, len);
    sse_flush(stream);
}

/* Runs the callbacks that are due, without waiting. */
static void turn(void)
{
    assert_true(event_base_loop(base, EVLOOP_ONCE | EVLOOP_NONBLOCK) >= 0);
}

static void expect(const char *text)
{
    char got[100] = "";

    (void)!read(client, got, sizeof got - 1);
    assert_string_equal(got, text);
}

static void an_event_has_its_id_name_and_one_line_of_data(void **state)
{
    char *text = sse_format("head", "7.1", json_pack("{s:s, s:f}", "a", "x\ny", "b", 0.1));

    (void)state;
    assert_string_equal(text, "id: 7.1\nevent: head\ndata: {\"a\":\"x\\ny\",\"b\":0.1}\n\n");
    free(text);
    text = sse_format("second", NULL, json_object());
    assert_string_equal(text, "event: second\ndata: {}\n\n");
    free(text);
}

static void a_slow_client_gets_every_byte_in_order(void **state)
{
    static char got[sizeof large];
    uint64_t seed = 1;

    (void)state;
    unit_random_bytes(&seed, large, sizeof large);
    open_stream(NULL, NEVER_MS);
    send_text(large, sizeof large / 2);
    send_text(large + sizeof large / 2, sizeof large / 2);
    assert_false(sse_is_idle(stream));
    for (size_t len = 0; len < sizeof got; turn()) {
        const ssize_t taken = read(client, got + len, u64_min(1000, sizeof got - len));

        assert_true(taken > 0);
        len += (size_t)taken;
    }
    assert_memory_equal(got, large, sizeof large);
    assert_int_equal(readies, 1);
    assert_int_equal(ends, 0);
}

static void wakes_give_one_callback_from_the_loop(void **state)
{
    (void)state;
    open_stream(NULL, NEVER_MS);
    send_text("a", 1);
    expect("a");
    assert_true(sse_is_idle(stream));
    sse_add(stream, "b", 1);
    sse_wake(stream);
    sse_wake(stream);
    assert_false(sse_is_idle(stream));
    assert_int_equal(readies, 0);
    turn();
    turn();
    expect("b");
    assert_int_equal(readies, 1);
}

static void a_client_that_never_reads_ends_its_stream_in_spite_of_wakes(void **state)
{
    (void)state;
    open_stream(NULL, 50);
    send_text(large, sizeof large);
    for (uint32_t i = 0; i < 1000 && ends == 0; i++) {
        send_text("x", 1);
        sse_wake(stream);
        assert_int_equal(poll(NULL, 0, 5), 0);
        turn();
    }
    assert_int_equal(ends, 1);
    assert_int_equal(readies, 0);
}

static void a_client_that_reads_is_not_blamed_for_a_late_loop(void **state)
{
    static char got[65536];

    (void)state;
    open_stream(NULL, 1);
    send_text(large, sizeof got + 1);
    assert_true(read(client, got, sizeof got) > 0);
    assert_int_equal(poll(NULL, 0, 30), 0); /* the deadline passes */
    turn();
    assert_int_equal(ends, 0);
    assert_int_equal(readies, 1);
}

static void open_json(struct http_request *request, uint32_t stall_ms, uint32_t bytes_per_s_min)
{
    stream = sse_open_json(request, &(struct sse_options){base, stall_ms, on_ready, on_end, NULL},
                           bytes_per_s_min);
    assert_non_null(stream);
}

/* The client reads often enough for `stall_ms`. At the lowest rate it reads before every turn, so a late test cannot stall it. */
static void read_slowly(uint32_t bytes_per_s_min)
{
    static char got[4096];

    open_json(NULL, 100, bytes_per_s_min);
    send_text(large, sizeof large);
    for (uint32_t i = 0; ends == 0 && readies == 0; i++) {
        assert_int_equal(poll(NULL, 0, 10), 0);
        if (i % 3 == 0 || bytes_per_s_min == 1) assert_true(read(client, got, sizeof got) > 0);
        turn();
    }
}

static void json_ends_for_a_client_below_the_rate(void **state)
{
    (void)state;
    read_slowly(UINT32_MAX);
    assert_int_equal(ends, 1);
}

static void json_goes_on_for_a_client_above_the_rate(void **state)
{
    (void)state;
    read_slowly(1);
    assert_int_equal(readies, 1);
}

static void json_gets_no_probe(void **state)
{
    (void)state;
    open_json(NULL, NEVER_MS, 1);
    sse_probe(stream);
    send_text("[]\n", 3);
    sse_probe(stream);
    expect("[]\n");
}

static void a_probe_never_splits_an_event(void **state)
{
    (void)state;
    open_stream(NULL, NEVER_MS);
    sse_probe(stream);
    expect(":\n\n");
    send_text("data: 1\n", 8);
    sse_probe(stream);
    send_text("\n", 1);
    sse_probe(stream);
    expect("data: 1\n\n:\n\n");
    sse_wake(stream);
    sse_probe(stream);
    assert_int_equal(sse_backlog(stream), 0);
}

static void a_probe_finds_that_the_client_has_left(void **state)
{
    (void)state;
    open_stream(NULL, NEVER_MS);
    assert_int_equal(close(client), 0);
    client = -1;
    sse_probe(stream);
    assert_int_equal(ends, 0);
    turn();
    assert_int_equal(ends, 1);
}

static void get_events(void *stall_ms, struct http_request *request)
{
    open_stream(request, *(uint32_t *)stall_ms);
}

/* Sends events to a socket that is never read, and closed if `leaves`, until the stream ends. */
static void send_until_the_end(uint32_t stall_ms, bool leaves)
{
    static const struct http_route route = {"GET", "/", get_events, 0, ""};
    static const char request[] = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
    const struct http_server_options options = {.routes = &route,
                                                .routes_count = 1,
                                                .context = &stall_ms,
                                                .base = base,
                                                .silence_s = NEVER_MS / 1000};
    struct http_server *server;
    struct error_line error;

    assert_int_equal(http_server_open(&server, &(struct address){"127.0.0.1", 0}, &options, &error),
                     OK);
    client = loopback_connect(http_server_port(server));
    assert_int_equal(write(client, request, strlen(request)), strlen(request));
    while (stream == NULL)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    if (leaves) {
        assert_int_equal(close(client), 0);
        client = -1;
    }
    while (ends == 0) {
        if (sse_is_idle(stream))
            send_text(large, sizeof large);
        else
            assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    }
    http_server_close(server);
    assert_int_equal(ends, 1);
}

static void a_socket_that_is_never_read_ends_its_stream(void **state)
{
    (void)state;
    send_until_the_end(100, false);
}

static void a_socket_that_is_closed_ends_its_stream(void **state)
{
    (void)state;
    send_until_the_end(NEVER_MS, true);
}

static void get_json(void *text, struct http_request *request)
{
    open_json(request, NEVER_MS, 1);
    send_text(text, strlen(text));
    on_end(NULL);
}

/* True if the reply with this text has HTTP's last chunk. */
static bool arrives_whole(const char *text)
{
    static const struct http_route route = {"GET", "/", get_json, 0, ""};
    static const char request[] = "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    char body[10], got[1000] = "";
    const struct http_server_options options = {
        .routes = &route, .routes_count = 1, .context = body, .base = base};
    struct http_server *server;
    struct error_line error;

    memcpy(body, text, strlen(text) + 1);
    assert_int_equal(http_server_open(&server, &(struct address){"127.0.0.1", 0}, &options, &error),
                     OK);
    const int fd = loopback_connect(http_server_port(server));
    assert_int_equal(write(fd, request, strlen(request)), strlen(request));
    for (ends = 0; ends == 0;)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    (void)recv(fd, got, sizeof got - 1, MSG_WAITALL);
    assert_int_equal(close(fd), 0);
    http_server_close(server);
    return strstr(got, "\r\n0\r\n\r\n") != NULL;
}

static void json_that_ends_early_breaks_its_connection(void **state)
{
    (void)state;
    assert_true(arrives_whole("[1,2]\n"));
    assert_false(arrives_whole("[1,2"));
}

static int set_up(void **state)
{
    (void)state;
    base = event_base_new();
    stream = NULL;
    client = -1;
    readies = ends = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    sse_close(stream);
    if (client >= 0) (void)close(client);
    event_base_free(base);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_event_has_its_id_name_and_one_line_of_data),
        TEST(a_slow_client_gets_every_byte_in_order),
        TEST(wakes_give_one_callback_from_the_loop),
        TEST(a_client_that_never_reads_ends_its_stream_in_spite_of_wakes),
        TEST(a_client_that_reads_is_not_blamed_for_a_late_loop),
        TEST(json_ends_for_a_client_below_the_rate),
        TEST(json_goes_on_for_a_client_above_the_rate),
        TEST(json_gets_no_probe),
        TEST(a_probe_never_splits_an_event),
        TEST(a_probe_finds_that_the_client_has_left),
        TEST(a_socket_that_is_never_read_ends_its_stream),
        TEST(a_socket_that_is_closed_ends_its_stream),
        TEST(json_that_ends_early_breaks_its_connection),
    };

    (void)signal(SIGPIPE, SIG_IGN); /* as a server does */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
