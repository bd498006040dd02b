#include "common/congestion.h"

#include <dirent.h>
#include <errno.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"

/* For a process with CAP_NET_ADMIN, the kernel runs modprobe at each request for an algorithm that it lacks. */
#define MISSING_RETRY_US 10000000u

/* At a loss of 1 %, one packet in 100 million is lost four times. */
#define BLOCKED_TIMEOUTS 3u

static _Atomic uint64_t missing_until_us;

static bool use(int fd, const char *name)
{
    /* With the terminator, because qemu-user refuses fewer than four bytes. */
    return setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, (socklen_t)strlen(name) + 1) == 0;
}

static void try_bbr(int fd)
{
    const uint64_t now_us = clock_now_us();

    if (now_us >= missing_until_us && !use(fd, "bbr") && errno == ENOENT)
        missing_until_us = now_us + MISSING_RETRY_US;
}

static bool has_bbr(int fd)
{
    char name[CONGESTION_NAME_BYTES] = "";
    socklen_t len = sizeof name - 1;

    (void)getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &len);
    return strcmp(name, "bbr") == 0;
}

/* Asked of a fresh socket: a service may not see /proc/sys. */
static bool default_is_bbr(void)
{
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0) return false;
    const bool found = has_bbr(fd);
    (void)close(fd);
    return found;
}

void congestion_begin(int fd)
{
    if (default_is_bbr()) use(fd, "reno");
}

void congestion_begin_far(int fd)
{
    try_bbr(fd);
}

bool congestion_settle(int fd)
{
    struct tcp_info info = {.tcpi_min_rtt = CONGESTION_NEAR_RTT_US};
    socklen_t len = sizeof info;

    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
    if (info.tcpi_min_rtt < CONGESTION_NEAR_RTT_US) return false;
    try_bbr(fd);
    return true;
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

bool congestion_tend(bool (*is_wanted)(void *context, int fd), void *context)
{
    DIR *descriptors = opendir("/proc/self/fd");
    bool has_far = false;

    if (descriptors == NULL) return false;
    for (const struct dirent *entry; (entry = readdir(descriptors)) != NULL;) {
        const int fd = (int)strtol(entry->d_name, NULL, 10);

        if (entry->d_name[0] == '.' || !is_wanted(context, fd)) continue;
        (void)congestion_refresh(fd);
        if (congestion_settle(fd)) has_far = true;
    }
    (void)closedir(descriptors);
    return has_far;
}

bool congestion_is_bbr(const char *algorithm)
{
    return strncmp(algorithm, "bbr", 3) == 0;
}

struct congestion_state congestion_inspect(int fd)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof info;

    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
    const bool is_blocked = info.tcpi_retransmits >= BLOCKED_TIMEOUTS && info.tcpi_sacked > 0;
    struct congestion_state state = {.is_far = info.tcpi_min_rtt >= CONGESTION_NEAR_RTT_US,
                                     .sent = info.tcpi_data_segs_out,
                                     .retransmitted = info.tcpi_total_retrans,
                                     .needless = info.tcpi_dsack_dups,
                                     .unsent_bytes = info.tcpi_notsent_bytes,
                                     .blocked_bytes = is_blocked ? info.tcpi_snd_mss : 0};

    if (info.tcpi_rtt > 0)
        state.rate = (uint64_t)info.tcpi_snd_cwnd * info.tcpi_snd_mss * 1000000 / info.tcpi_rtt;
    len = sizeof state.algorithm - 1;
    (void)getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, state.algorithm, &len);
    return state;
}
