/* Goal: a near link never has BBR, not for a moment, and any other has the system's. Method: loopback, and a socket that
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

static void both_ends_begin_without_timers(void **state)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof address;
    const int listener = begun_socket(), dialling = begun_socket();

    (void)state;
    assert_int_equal(bind(listener, (struct sockaddr *)&address, len), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &len), 0);
    assert_int_equal(connect(dialling, (struct sockaddr *)&address, len), 0);
    const int accepted = accept(listener, NULL, NULL);
    assert_true(has_if_default_is_bbr(dialling, "reno"));
    assert_true(has_if_default_is_bbr(accepted, "reno"));
    close(accepted);
    close(dialling);
    close(listener);
}

static void a_link_that_is_not_known_to_be_near_gets_bbr(void **state)
{
    const int fd = begun_socket();

    (void)state;
    congestion_settle(fd);
    assert_true(has_if_default_is_bbr(fd, "bbr"));
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_ends_begin_without_timers),
        cmocka_unit_test(a_link_that_is_not_known_to_be_near_gets_bbr),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
