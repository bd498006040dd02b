/* The receive window of the transactions port: the rule, and what a real server announces to an HTTP/2 client. */
#include <grpc/grpc.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "consensus/api/window.h"
#include "tests/unit/consensus/api/api_world.h"
#include "tests/unit/loopback.h"

enum { DATA = 0, HEADERS = 1, SETTINGS = 4, PING = 6, WINDOW_UPDATE = 8 };
enum { ACK = 1, END_HEADERS = 4, INITIAL_WINDOW_SIZE = 4 };

static void streams_share_the_budget(void **state)
{
    struct window_meter meter = {0};

    (void)state;
    window_report(&meter, WINDOW_PERIOD_US, 1, false);
    assert_int_equal(window_next(65535), WINDOW_BYTES_MIN);
    assert_int_equal(window_next(WINDOW_BYTES_MAX), WINDOW_BYTES_MAX);
    window_report(&meter, WINDOW_PERIOD_US, 256, false);
    assert_int_equal(window_next(WINDOW_BUDGET_BYTES / 512), WINDOW_BUDGET_BYTES / 256);
    assert_int_equal(window_next(WINDOW_BUDGET_BYTES / 256), WINDOW_BUDGET_BYTES / 256);
    assert_int_equal(window_next(WINDOW_BYTES_MAX), WINDOW_BYTES_MAX); /* it never shrinks */
}

static void saturation_stops_the_growth(void **state)
{
    const uint64_t period_us = WINDOW_PERIOD_US;
    const uint32_t half = WINDOW_BYTES_MAX / 2;
    struct window_meter meter = {0};

    (void)state;
    window_report(&meter, 0, 1, true);
    assert_int_equal(window_next(half), half);
    window_report(&meter, period_us, 1, false);
    assert_int_equal(window_next(half), half);
    window_report(&meter, period_us * 3 / 2, 1, true);
    window_report(&meter, period_us * 2, 1, false);
    assert_int_equal(window_next(half), WINDOW_BYTES_MAX);
}

static void send_frame(int fd, uint8_t kind, uint8_t flags, const void *payload, uint8_t len)
{
    const uint8_t stream = kind == DATA || kind == HEADERS;
    uint8_t frame[9 + UINT8_MAX] = {0, 0, len, kind, flags, 0, 0, 0, stream};

    memcpy(frame + 9, payload, len);
    assert_int_equal(send(fd, frame, 9u + len, MSG_NOSIGNAL), 9 + len);
}

static uint32_t big_endian(const uint8_t *bytes, size_t len)
{
    uint32_t value = 0;

    for (size_t i = 0; i < len; i++)
        value = value << 8 | bytes[i];
    return value;
}

struct announced {
    uint32_t stream;
    uint32_t connection;
    uint32_t pings;
    uint32_t waits;
};

/* Handles one frame. The server probes only while data arrives, so bytes are sent during the wait. */
static void receive_frame(int fd, struct announced *announced)
{
    uint8_t head[9], payload[256] = {0};

    while (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 20) == 0) {
        assert_true(announced->waits++ < PATIENCE_MS / 2 / 20);
        if (announced->stream > 0) send_frame(fd, DATA, 0, "x", 1);
    }
    assert_int_equal(recv(fd, head, sizeof head, MSG_WAITALL), sizeof head);
    const uint32_t len = big_endian(head, 3);
    assert_true(len <= sizeof payload);
    if (len > 0) assert_int_equal(recv(fd, payload, len, MSG_WAITALL), len);
    if (head[3] == WINDOW_UPDATE && big_endian(head + 5, 4) == 0)
        announced->connection += big_endian(payload, 4);
    if (head[3] == SETTINGS && head[4] != ACK) {
        for (uint32_t at = 0; at < len; at += 6)
            if (big_endian(payload + at, 2) == INITIAL_WINDOW_SIZE)
                announced->stream = big_endian(payload + at + 2, 4);
        send_frame(fd, SETTINGS, ACK, "", 0);
    }
    if (head[3] == PING) {
        announced->pings++;
        send_frame(fd, PING, ACK, payload, 8);
    }
}

static void a_server_grows_both_windows_up_to_the_limit(void **state)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    /* HPACK: POST, http, :authority, :path, te. */
    static const char headers[] =
        "\203\206\001\001a\004\035/dsn.Transactions/SubmitBatch\000\002te\010trailers";
    struct world world = open_world(NULL);
    const int fd = loopback_connect(world.transactions_port);
    struct announced announced = {.connection = 65535};

    (void)state;
    submit(&world, CLIENT_LEVEL_ACCEPTED, "the server is ready");
    expect_and_free(&world, CLIENT_EVENT_SUBMITTED, CLIENT_OK);
    assert_int_equal(write(fd, preface, sizeof preface - 1), sizeof preface - 1);
    send_frame(fd, SETTINGS, 0, "", 0);
    receive_frame(fd, &announced);
    assert_int_equal(announced.stream, WINDOW_BYTES_MIN);
    if (strncmp(grpc_version_string(), "29.", 3) == 0) { /* windows grow only with gRPC 1.51 */
        send_frame(fd, HEADERS, END_HEADERS, headers, sizeof headers - 1);
        send_frame(fd, DATA, 0, "\0\0\0\100\0", 5); /* a message of 16 KiB begins */
        while (announced.pings < 8)
            receive_frame(fd, &announced);
        assert_int_equal(announced.stream, WINDOW_BYTES_MAX);
        assert_true(announced.connection >= WINDOW_BYTES_MAX);
    }
    (void)close(fd);
    close_world(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streams_share_the_budget),
        cmocka_unit_test(saturation_stops_the_growth),
        cmocka_unit_test(a_server_grows_both_windows_up_to_the_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
