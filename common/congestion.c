#include "common/congestion.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void use(int fd, const char *name)
{
    /* With the terminator, because qemu-user refuses fewer than four bytes. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, (socklen_t)strlen(name) + 1);
}

static bool has_bbr(int fd)
{
    char name[16] = "";
    socklen_t len = sizeof name - 1;

    (void)getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &len);
    return strcmp(name, "bbr") == 0;
}

/* Asked of a fresh socket: a service may not see /proc/sys. */
static bool system_has_bbr(void)
{
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0) return false;
    const bool found = has_bbr(fd);
    (void)close(fd);
    return found;
}

void congestion_begin(int fd)
{
    if (system_has_bbr()) use(fd, "reno");
}

void congestion_settle(int fd)
{
    struct tcp_info info = {.tcpi_min_rtt = CONGESTION_NEAR_RTT_US};
    socklen_t len = sizeof info;

    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
    if (info.tcpi_min_rtt >= CONGESTION_NEAR_RTT_US && system_has_bbr()) use(fd, "bbr");
}

bool congestion_refresh(int fd)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof info;

    if (!has_bbr(fd)) return false;
    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
    if (!info.tcpi_delivery_rate_app_limited || info.tcpi_notsent_bytes > 0 ||
        info.tcpi_ca_state != TCP_CA_Open)
        return false;
    /* Setting the present algorithm again has no effect. */
    use(fd, "reno");
    use(fd, "bbr");
    return true;
}
