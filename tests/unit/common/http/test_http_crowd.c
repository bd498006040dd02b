/* Goal: a server holds 10,000 requests at once, and meanwhile answers others; no client can take all places or all turns.
 * Method: a real server whose handler keeps requests, without any deadline. A child process has the clients' sockets. */
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "common/http/http.h"
#include "tests/unit/loopback.h"
#include "tests/unit/unit.h"

#define CROWD 10000u
#define HEAD  " HTTP/1.1\r\nHost: localhost\r\n"

static struct event_base *base;
static struct http_server *server;
static struct access_guard *guard;
static struct http_request *held[CROWD];
static uint32_t held_count;
static uint32_t handled;

static void handle_hold(void *context, struct http_request *request)
{
    (void)context;
    handled++;
    if (http_may_wait(request))
        held[held_count++] = request;
    else
        http_fail_busy(request, "too many wait", 1000);
}

static void handle_health(void *context, struct http_request *request)
{
    (void)context;
    handled++;
    http_reply(request, 200, "text/plain", "ok");
}

static const struct http_route routes[] = {
    {"GET", "/hold", handle_hold, 0, "n"},
    {"POST", "/hold", handle_hold, 100000, ""},
    {"GET", "/healthz", handle_health, 0, ""},
};

static enum token_right right_of(const char *method, const char *path)
{
    (void)method;
    (void)path;
    return TOKEN_OPEN;
}

/* Behind a proxy, so that the tests can name their clients. */
static void open_server(uint32_t connections, const char *proxy)
{
    struct error_line error;

    base = event_base_new();
    guard = access_guard_new(&(struct rates){0, 0});
    assert_true(proxy == NULL || access_guard_trust_proxy(guard, proxy));
    held_count = handled = 0;
    const struct http_server_options options = {.routes = routes,
                                                .routes_count = sizeof routes / sizeof routes[0],
                                                .base = base,
                                                .connections_max = connections,
                                                .silence_s = 3600,
                                                .guard = guard,
                                                .right_of = right_of};
    assert_int_equal(http_server_open(&server, &(struct address){"127.0.0.1", 0}, &options, &error),
                     OK);
}

static void answer_held(void)
{
    while (held_count > 0) {
        struct http_request *request = held[--held_count];
        const char *number = http_query(request, "n");

        http_reply(request, 200, "text/plain", number != NULL ? number : "late");
    }
}

static void close_server(void)
{
    answer_held();
    http_server_close(server);
    access_guard_free(guard);
    event_base_free(base);
}

static void handle_until(uint32_t count)
{
    while (handled < count)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
}

static bool hears(int fd, const char *text)
{
    char reply[1024] = "";
    size_t len = 0;
    ssize_t got = 1;

    while (got > 0 && strstr(reply, text) == NULL) {
        got = recv(fd, reply + len, sizeof reply - 1 - len, 0);
        len += got > 0 ? (size_t)got : 0;
    }
    return got > 0;
}

static int send_get(const char *path, uint32_t client)
{
    const int fd = loopback_connect(http_server_port(server));

    dprintf(fd, "GET %s" HEAD "X-Forwarded-For: 192.0.2.%u\r\n\r\n", path, client);
    return fd;
}

static void expect(int fd, const char *text)
{
    assert_true(hears(fd, text));
    (void)close(fd);
}

/* In the child. Each connection must get the answer to its own request. */
static int be_crowd(int told)
{
    static int fds[CROWD];
    char text[32];
    uint16_t port;

    if (read(told, &port, sizeof port) != sizeof port) return 3;
    for (uint32_t i = 0; i < CROWD; i++) {
        fds[i] = loopback_connect(port);
        dprintf(fds[i], "GET /hold?n=%u" HEAD "\r\n", i);
    }
    for (uint32_t i = 0; i < CROWD; i++) {
        (void)snprintf(text, sizeof text, "\r\n\r\n%u\n", i);
        if (!hears(fds[i], text)) return 1;
    }
    return 0;
}

static void ten_thousand_requests_of_one_address_are_held(void **state)
{
    int ends[2], status;

    (void)state;
    assert_true(waiting_raise_descriptors() > CROWD + 1000);
    assert_int_equal(pipe(ends), 0);
    const pid_t child = fork();
    if (child == 0) {
        (void)close(ends[1]);
        _exit(be_crowd(ends[0]));
    }
    open_server(WAITING_CONNECTIONS_MAX, NULL);
    assert_int_equal(write(ends[1], &(uint16_t){http_server_port(server)}, 2), 2);
    handle_until(CROWD);
    assert_int_equal(held_count, CROWD);
    const int probe = send_get("/healthz", 1);
    handle_until(CROWD + 1);
    expect(probe, "\r\n\r\nok\n");
    answer_held();
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    (void)close(ends[0]);
    (void)close(ends[1]);
    close_server();
}

static int get_handled(const char *path, uint32_t client)
{
    const int fd = send_get(path, client);

    handle_until(handled + 1);
    return fd;
}

static void waiting_requests_leave_places_for_other_clients_and_for_health(void **state)
{
    int fds[62];

    (void)state;
    open_server(64, "127.0.0.1");
    assert_int_equal(http_server_waiting_max(server), 56);
    for (uint32_t i = 0; i < 62; i++) {
        if (i == 56) expect(get_handled("/hold", 1), "too many wait");
        fds[i] = get_handled("/hold", i < 56 ? 1 : 2);
        assert_int_equal(held_count, i + 1);
    }
    expect(get_handled("/hold", 3), "too many wait");
    expect(get_handled("/healthz", 1), "\r\n\r\nok\n");
    answer_held();
    for (uint32_t i = 0; i < 62; i++)
        expect(fds[i], "late\n");
    close_server();
}

static int send_post(size_t len, uint32_t client)
{
    const int fd = loopback_connect(http_server_port(server));

    dprintf(fd, "POST /hold" HEAD "X-Forwarded-For: 192.0.2.%u\r\nContent-Length: %zu\r\n\r\n%*s",
            client, len, (int)len, "");
    return fd;
}

static void few_requests_may_have_large_bodies(void **state)
{
    int fds[130];

    (void)state;
    open_server(1000, "127.0.0.1");
    for (uint32_t i = 0; i < 130; i++) {
        if (i == 128) expect(send_post(4097, 1), "too many requests with large bodies");
        fds[i] = send_post(i == 128 ? 4096 : 4097, i == 129 ? 2 : 1);
        handle_until(i + 1);
    }
    answer_held();
    for (uint32_t i = 0; i < 130; i++)
        expect(fds[i], "late\n");
    close_server();
}

static void a_client_that_has_stopped_sending_gets_its_reply(void **state)
{
    (void)state;
    open_server(0, NULL);
    const int fd = get_handled("/hold", 1);
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    close_server(); /* which sends the replies that were made */
    expect(fd, "late\n");
}

static void note_turn(void *context, struct turn *turn)
{
    char *trace = context;

    trace[strlen(trace)] = (char)('0' + turn->lane);
}

/* After the second job, lane 3 loses its turn. The last job has to wait once. */
static bool pause_once(void *context, const struct turn *turn)
{
    char *trace = context;
    const bool pauses = (strlen(trace) == 2 && turn->lane == 3) || strlen(trace) == 6;

    if (pauses) trace[strlen(trace)] = '-';
    return !pauses;
}

static void clients_take_turns(void **state)
{
    struct turn jobs[7];
    char trace[9] = "";

    (void)state;
    base = event_base_new();
    struct turns *turns = turns_new(base, note_turn, trace);
    for (uint32_t i = 0; i < 7; i++)
        turns_add(turns, &jobs[i], i < 4 ? 1 : i < 6 ? 2 : 3);
    turns_remove(turns, &jobs[1]);
    turns_run_only_if(turns, pause_once);
    assert_int_equal(event_base_dispatch(base), 1);
    assert_string_equal(trace, "12-123-1");
    turns_free(turns);
    event_base_free(base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ten_thousand_requests_of_one_address_are_held),
        cmocka_unit_test(waiting_requests_leave_places_for_other_clients_and_for_health),
        cmocka_unit_test(few_requests_may_have_large_bodies),
        cmocka_unit_test(a_client_that_has_stopped_sending_gets_its_reply),
        cmocka_unit_test(clients_take_turns),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
