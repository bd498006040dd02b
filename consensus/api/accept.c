#include "consensus/api/accept.h"

#include <arpa/inet.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/congestion.h"
#include "common/format/format.h"

/* Under its own type: the C library declares accept4 with a transparent union. */
int api_accept4(int listener,
                struct sockaddr *address,
                socklen_t *len,
                int flags) __asm__("accept4");

/* Written before there are threads. */
static int bound = INT32_MAX;
static _Atomic uint16_t ports[API_PORTS_MAX];
static _Atomic uint32_t ports_count;
static _Atomic uint64_t refused;
static _Atomic bool has_distant; /* a connection may be far */

uint32_t api_accept_bound(void)
{
    struct rlimit limit;

    CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    if (limit.rlim_cur < API_DESCRIPTORS_MAX) {
        limit.rlim_cur =
            limit.rlim_max < API_DESCRIPTORS_MAX ? limit.rlim_max : API_DESCRIPTORS_MAX;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
        CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    }
    bound = (int)(u64_min(limit.rlim_cur, API_DESCRIPTORS_MAX) / 2);
    return (uint32_t)bound;
}

int api_accept_limit(void)
{
    return (int)u64_min((uint64_t)bound, API_DESCRIPTORS_MAX);
}

uint64_t api_accept_refused(void)
{
    return atomic_load_explicit(&refused, memory_order_relaxed);
}

static bool is_ours(int listener)
{
    struct sockaddr_storage address = {0};
    socklen_t len = sizeof address;
    const void *any = &address;

    if (getsockname(listener, (struct sockaddr *)&address, &len) != 0) return false;
    if (address.ss_family != AF_INET && address.ss_family != AF_INET6) return false;
    /* The port is at the same place for both families. */
    const uint16_t port = ntohs(((const struct sockaddr_in *)any)->sin_port);
    for (uint32_t i = 0; i < API_PORTS_MAX; i++) {
        if (port != 0 && ports[i] == port) return true;
    }
    return false;
}

static bool is_listening(int fd)
{
    int listens = 0;
    socklen_t len = sizeof listens;

    return getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &len) == 0 && listens != 0;
}

/* gRPC does not tell its descriptors. */
void api_accept_add(uint16_t port)
{
    ports[ports_count++ % API_PORTS_MAX] = port;
    for (int fd = 0; fd < (int)API_DESCRIPTORS_MAX; fd++)
        if (is_listening(fd) && is_ours(fd)) congestion_begin(fd);
}

static bool is_our_connection(void *context, int fd)
{
    (void)context;
    return is_ours(fd) && !is_listening(fd);
}

void api_accept_tick(uint64_t *due_us, uint64_t now_us)
{
    if (now_us < *due_us) return;
    *due_us = now_us + CONGESTION_REFRESH_US;
    if (atomic_exchange(&has_distant, false) && congestion_tend(is_our_connection, NULL))
        has_distant = true;
}

int api_accept4(int listener, struct sockaddr *address, socklen_t *len, int flags)
{
    socklen_t size = len != NULL ? *len : 0;

    while (true) {
        int fd = (int)syscall(SYS_accept4, listener, address, len, flags);
        if (fd < 0 || !is_ours(listener)) return fd;
        if (fd < bound) {
            if (congestion_settle(fd)) has_distant = true;
            return fd;
        }
        /* gRPC waits for the next edge once it is told that there is nothing: take them all. */
        (void)close(fd);
        atomic_fetch_add_explicit(&refused, 1, memory_order_relaxed);
        if (len != NULL) *len = size;
    }
}
