/* Goal: a client gets every byte in order however slowly it reads, and one that never reads or has left ends its stream
 * without blocking the loop. Method: a real server, whose loop the test turns itself while it holds the client's socket. */
#include <event2/event.h>
#include <poll.h>
#include <stdlib.h>

#include "common/http/conduit.h"
#include "common/http/http.h"
#include "tests/unit/loopback.h"
#include "tests/unit/unit.h"

#define NEVER_MS 3600000u

static struct event_base *base;
static struct http_server *server;
static struct http_request *asked;
static struct sse_stream *stream;
static int client;
static uint32_t readies, ends;
static char large[2000000]; /* more than the sockets hold */

static void on_ready(void *context)
{
    (void)context;
    readies++;
}

static void on_end(void *context)
{
    (void)context;
    sse_close(stream);
    stream = NULL;
    ends++;
}

static void on_request(void *context, struct http_request *request)
{
    (void)context;
    asked = request;
}

/* The reply to HTTP/1.0 has no chunks. */
static struct http_request *ask(const char *version)
{
    client = loopback_connect(http_server_port(server));
    assert_int_equal(setsockopt(client, SOL_SOCKET, SO_RCVBUF, &(int){65536}, sizeof(int)), 0);
    dprintf(client, "GET / HTTP/%s\r\nHost: localhost\r\nConnection: close\r\n\r\n", version);
    for (asked = NULL; asked == NULL;)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    return asked;
}

static void skip_head(void)
{
    for (uint32_t last = 0; last != 0x0d0a0d0a;) {
        uint8_t byte;

        assert_int_equal(read(client, &byte, 1), 1);
        last = last << 8 | byte;
    }
}

static void open_stream(uint32_t stall_ms)
{
    stream = sse_open(ask("1.0"), &(struct sse_options){base, stall_ms, on_ready, on_end, NULL});
    assert_non_null(stream);
}

static void open_json(const char *version, uint32_t stall_ms, uint32_t bytes_per_s_min)
{
    stream =
        sse_open_json(ask(version), &(struct sse_options){base, stall_ms, on_ready, on_end, NULL},
                      bytes_per_s_min);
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

static void turn_until(const uint32_t *count)
{
    while (*count == 0)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
}

/* Ends the stream. The client gets exactly this body. */
static void expect(const char *text)
{
    char got[100] = "";

    on_end(NULL);
    skip_head();
    assert_true(recv(client, got, sizeof got - 1, MSG_WAITALL) >= 0);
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
    open_stream(NEVER_MS);
    send_text(large, sizeof large / 2);
    send_text(large + sizeof large / 2, sizeof large / 2);
    turn();
    assert_false(sse_is_idle(stream));
    assert_int_equal(sse_room(stream), 0);
    skip_head();
    for (size_t len = 0; len < sizeof got; turn()) {
        const ssize_t taken = read(client, got + len, u64_min(5000, sizeof got - len));

        assert_true(taken > 0);
        len += (size_t)taken;
    }
    assert_memory_equal(got, large, sizeof large);
    turn_until(&readies);
    assert_int_equal(sse_room(stream), CONDUIT_BYTES_MAX);
    assert_int_equal(ends, 0);
}

static void wakes_give_one_callback_from_the_loop(void **state)
{
    (void)state;
    open_stream(NEVER_MS);
    send_text("a", 1);
    assert_true(sse_is_idle(stream));
    sse_add(stream, "b", 1);
    sse_wake(stream);
    sse_wake(stream);
    assert_false(sse_is_idle(stream));
    assert_int_equal(readies, 0);
    turn_until(&readies);
    turn();
    assert_int_equal(readies, 1);
    expect("ab");
}

static void a_client_that_never_reads_ends_its_stream_in_spite_of_wakes(void **state)
{
    (void)state;
    open_stream(50);
    send_text(large, sizeof large);
    while (ends == 0) {
        send_text("x", 1);
        sse_wake(stream);
        assert_int_equal(poll(NULL, 0, 5), 0);
        turn();
    }
    assert_int_equal(readies, 0);
}

static void a_client_that_reads_is_not_blamed_for_a_late_loop(void **state)
{
    static char got[sizeof large];

    (void)state;
    open_stream(1);
    send_text(large, sizeof large);
    /* Begins its deadline, and no more. */
    assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    skip_head();
    assert_int_equal(recv(client, got, sizeof got, MSG_WAITALL), sizeof got);
    assert_int_equal(poll(NULL, 0, 30), 0);
    turn_until(&readies);
    assert_int_equal(ends, 0);
}

/* The client reads before every turn, and so much that the connection has taken something since the last. */
static void read_slowly(uint32_t bytes_per_s_min)
{
    static char got[sizeof large / 4];

    open_json("1.0", 100, bytes_per_s_min);
    send_text(large, sizeof large);
    turn();
    skip_head();
    for (uint32_t i = 0; i < 4 && ends == 0; i++) {
        assert_int_equal(poll(NULL, 0, 60), 0);
        assert_int_equal(recv(client, got, sizeof got, MSG_WAITALL), sizeof got);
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
    turn_until(&readies);
    assert_int_equal(ends, 0);
}

static void json_gets_no_probe(void **state)
{
    (void)state;
    open_json("1.0", NEVER_MS, 1);
    sse_probe(stream);
    send_text("[]\n", 3);
    sse_probe(stream);
    expect("[]\n");
}

static void a_probe_never_splits_an_event(void **state)
{
    (void)state;
    open_stream(NEVER_MS);
    sse_probe(stream);
    send_text("data: 1\n", 8);
    sse_probe(stream);
    send_text("\n", 1);
    sse_probe(stream);
    sse_wake(stream);
    sse_probe(stream);
    turn_until(&readies);
    expect(":\n\ndata: 1\n\n:\n\n");
}

static void a_probe_finds_that_the_client_has_left(void **state)
{
    (void)state;
    open_stream(NEVER_MS);
    assert_int_equal(close(client), 0);
    client = -1;
    while (ends == 0) {
        sse_probe(stream);
        assert_int_equal(poll(NULL, 0, 1), 0);
        turn();
    }
}

/* The memory that clients can hold by not reading is shared. */
static void streams_have_less_room_while_others_hold_much(void **state)
{
    (void)state;
    open_stream(NEVER_MS);
    struct sse_stream *other = stream;
    const int other_client = client;
    open_stream(NEVER_MS);
    for (size_t held = 0; held < CONDUITS_AMPLE_BYTES_MAX + sizeof large; held += sizeof large)
        send_text(large, sizeof large);
    assert_int_equal(sse_room(other), CONDUIT_BYTES_MIN);
    assert_int_equal(close(client), 0);
    client = other_client;
    turn_until(&ends);
    assert_int_equal(sse_room(other), CONDUIT_BYTES_MAX);
    stream = other;
}

/* True if the reply with this text has HTTP's last chunk. */
static bool arrives_whole(const char *text)
{
    char got[1000] = "";

    open_json("1.1", NEVER_MS, 1);
    send_text(text, strlen(text));
    on_end(NULL);
    (void)recv(client, got, sizeof got - 1, MSG_WAITALL);
    assert_int_equal(close(client), 0);
    client = -1;
    return strstr(got, "\r\n0\r\n\r\n") != NULL;
}

static void json_that_ends_early_breaks_its_connection(void **state)
{
    (void)state;
    assert_true(arrives_whole("[1,2]\n"));
    assert_false(arrives_whole("[1,2"));
}

static void a_stream_after_the_end_of_its_server_is_none(void **state)
{
    struct http_request *request = ask("1.1");

    (void)state;
    http_server_close(server);
    server = NULL;
    assert_null(sse_open(request, &(struct sse_options){base, NEVER_MS, on_ready, on_end, NULL}));
}

static int set_up(void **state)
{
    static const struct http_route route = {"GET", "/", on_request, 0, ""};
    struct error_line error;

    (void)state;
    base = event_base_new();
    stream = NULL;
    client = -1;
    readies = ends = 0;
    const struct http_server_options options = {
        .routes = &route, .routes_count = 1, .base = base, .silence_s = NEVER_MS / 1000};
    return http_server_open(&server, &(struct address){"127.0.0.1", 0}, &options, &error);
}

static int tear_down(void **state)
{
    (void)state;
    sse_close(stream);
    if (client >= 0) (void)close(client);
    http_server_close(server);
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
        TEST(streams_have_less_room_while_others_hold_much),
        TEST(a_stream_after_the_end_of_its_server_is_none),
        TEST(json_that_ends_early_breaks_its_connection),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
