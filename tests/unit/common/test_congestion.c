/* Goal: a near link never has BBR, not for a moment, and any other has it if the kernel offers it. Method: loopback, and a socket that
 * has no round trip at all. */
#include "common/congestion.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include "tests/unit/unit.h"

static bool has(int fd, const char *expected)
{
    char name[17] = "";
    socklen_t len = sizeof name - 1;

    assert_int_equal(getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &len), 0);
    return strcmp(name, expected) == 0;
}

/* With any other default, sockets must keep that default. */
static bool has_if_default_is_bbr(int fd, const char *expected)
{
    const int fresh = socket(AF_INET, SOCK_STREAM, 0);
    char usual[17] = "";
    socklen_t len = sizeof usual - 1;

    assert_int_equal(getsockopt(fresh, IPPROTO_TCP, TCP_CONGESTION, usual, &len), 0);
    close(fresh);
    return has(fd, strcmp(usual, "bbr") == 0 ? expected : usual);
}

static int begun_socket(void)
{
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    congestion_begin(fd);
    return fd;
}

static void connect_pair(int *ret_dialling, int *ret_accepted)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof address;
    const int listener = begun_socket(), dialling = begun_socket();

    assert_int_equal(bind(listener, (struct sockaddr *)&address, len), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &len), 0);
    assert_int_equal(connect(dialling, (struct sockaddr *)&address, len), 0);
    *ret_dialling = dialling;
    *ret_accepted = accept(listener, NULL, NULL);
    close(listener);
}

static void both_ends_begin_without_timers(void **state)
{
    int dialling, accepted;

    (void)state;
    connect_pair(&dialling, &accepted);
    assert_true(has_if_default_is_bbr(dialling, "reno"));
    assert_true(has_if_default_is_bbr(accepted, "reno"));
    close(accepted);
    close(dialling);
}

static void exchange_bytes(int one, int other)
{
    char byte = 0;

    for (int i = 0; i < 20; i++) {
        assert_int_equal(send(i % 2 == 0 ? one : other, &byte, 1, 0), 1);
        assert_int_equal(recv(i % 2 == 0 ? other : one, &byte, 1, 0), 1);
    }
}

/* On a system without BBR, nothing is ever restarted. */
static void only_bbr_on_a_link_with_room_is_restarted(void **state)
{
    static const char block[65536];
    int dialling, accepted;

    (void)state;
    connect_pair(&dialling, &accepted);
    assert_int_equal(setsockopt(dialling, IPPROTO_TCP, TCP_CONGESTION, "reno", 5), 0);
    exchange_bytes(dialling, accepted);
    assert_false(congestion_refresh(dialling));
    assert_true(has(dialling, "reno"));

    const bool is_bbr = setsockopt(dialling, IPPROTO_TCP, TCP_CONGESTION, "bbr", 4) == 0;
    exchange_bytes(dialling, accepted);
    assert_int_equal(congestion_refresh(dialling), is_bbr);
    assert_int_equal(has(dialling, "bbr"), is_bbr);
    while (send(dialling, block, sizeof block, MSG_DONTWAIT) > 0) {
    }
    assert_false(congestion_refresh(dialling));
    close(accepted);
    close(dialling);
}

static const char *bbr_if_offered(void)
{
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    const bool is_offered = setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, "bbr", 4) == 0;

    close(fd);
    return is_offered ? "bbr" : "reno";
}

static int reno_socket(void)
{
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, "reno", 5), 0);
    return fd;
}

static void a_link_that_is_not_known_to_be_near_gets_bbr(void **state)
{
    const int fd = reno_socket();

    (void)state;
    assert_true(congestion_settle(fd));
    assert_true(has(fd, bbr_if_offered()));
    close(fd);
}

static bool is_same(void *context, int fd)
{
    return fd == *(const int *)context;
}

static void only_wanted_descriptors_are_tended(void **state)
{
    int wanted = reno_socket(), none = -1;
    const int other = reno_socket();

    (void)state;
    assert_false(congestion_tend(is_same, &none));
    assert_true(congestion_tend(is_same, &wanted));
    assert_true(has(wanted, bbr_if_offered()));
    assert_true(has(other, "reno"));
    close(other);
    close(wanted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_ends_begin_without_timers),
        cmocka_unit_test(only_bbr_on_a_link_with_room_is_restarted),
        cmocka_unit_test(a_link_that_is_not_known_to_be_near_gets_bbr),
        cmocka_unit_test(only_wanted_descriptors_are_tended),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
