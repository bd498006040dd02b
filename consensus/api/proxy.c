#include "consensus/api/proxy.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/config/config.h"
#include "common/congestion.h"
#include "common/log.h"
#include "consensus/api/api.h"

#define CHECK_INTERVAL_US 500000u
#define POLL_MS           10
#define START_MS_MAX      60000
#define DRAIN_MS_MAX      500
#define EXIT_NOT_EXECUTED 127
#define VARIABLES_MAX     (2 * PROXY_PORTS + API_TLS_CERTIFICATES + 1)
#define VARIABLE_BYTES    64

/* The headers of glibc 2.28 and Linux 4.18 lack these. They are the same on amd64 and arm64. */
#ifndef SYS_close_range
#define SYS_close_range 436
#endif
#ifndef CLOSE_RANGE_CLOEXEC
#define CLOSE_RANGE_CLOEXEC (1u << 2)
#endif

struct proxy {
    struct api_tls *tls;
    uint64_t tls_version;       /* that `child` has */
    int listeners[PROXY_PORTS]; /* -1: no such port */
    uint16_t backends[PROXY_PORTS];
    uint16_t status_port;
    pid_t child;    /* 0: none */
    pid_t draining; /* its predecessor, which serves the calls that it had */
    uint64_t check_us;
};

struct proxy *proxy_new(struct api_tls *tls, uint16_t status_port)
{
    struct proxy *proxy = malloc(sizeof *proxy);

    CHECK(proxy != NULL);
    *proxy = (struct proxy){.tls = tls, .listeners = {-1, -1}, .status_port = status_port};
    return proxy;
}

static bool is_loopback(const struct sockaddr_in6 *bound)
{
    struct sockaddr_in ip4;

    if (bound->sin6_family == AF_INET6) return IN6_IS_ADDR_LOOPBACK(&bound->sin6_addr);
    memcpy(&ip4, bound, sizeof ip4);
    return ntohl(ip4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

enum status proxy_listen(struct proxy *proxy,
                         enum proxy_port which,
                         const char *address,
                         uint16_t *port)
{
    struct address parsed;
    struct error_line error;
    struct sockaddr_in6 bound = {0}; /* both families have the port in the same place */
    socklen_t len = sizeof bound;
    int *fd = &proxy->listeners[which];

    if (address_parse(&parsed, address) != OK) return ERR_CONFIG;
    /* gRPC takes either wildcard for both families, and for IPv4 where there is no IPv6. */
    const bool is_wildcard = strcmp(parsed.host, "0.0.0.0") == 0 || strcmp(parsed.host, "::") == 0;
    enum status status =
        address_listen(fd, is_wildcard ? &(struct address){"::", parsed.port} : &parsed, &error);
    if (status != OK && is_wildcard)
        status = address_listen(fd, &(struct address){"0.0.0.0", parsed.port}, &error);
    if (status != OK) return status;
    CHECK(listen(*fd, SOMAXCONN) == 0);
    CHECK(getsockname(*fd, (struct sockaddr *)&bound, &len) == 0);
    if (is_loopback(&bound))
        congestion_begin(*fd);
    else
        congestion_begin_far(*fd);
    proxy->backends[which] = *port;
    *port = ntohs(bound.sin6_port);
    return OK;
}

/* An ordinary user's PATH lacks this directory. */
#define HAPROXY_FALLBACK "/usr/sbin/haproxy"

/* Runs between fork and exec, so it makes system calls only. */
static _Noreturn void execute(pid_t parent,
                              char *const *arguments,
                              char *const *environment,
                              const int *fds,
                              size_t fds_count)
{
    sigset_t none;

    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) _exit(EXIT_FAILURE);
    (void)setsid(); /* a terminal's signals must not end it before the last answers have passed */
    (void)syscall(SYS_close_range, STDERR_FILENO + 1, ~0u, CLOSE_RANGE_CLOEXEC);
    for (size_t i = 0; i < fds_count; i++)
        if (fds[i] >= 0) (void)fcntl(fds[i], F_SETFD, 0);
    sigemptyset(&none);
    (void)pthread_sigmask(SIG_SETMASK, &none, NULL);
    execvpe("haproxy", arguments, environment);
    execve(HAPROXY_FALLBACK, arguments, environment);
    _exit(EXIT_NOT_EXECUTED);
}

enum status api_check_proxy(struct error_line *error)
{
    const char *arguments[] = {"haproxy", "-v", NULL};
    const pid_t parent = getpid();
    const pid_t child = fork();
    int status = 0;

    if (child == 0) {
        (void)close(STDOUT_FILENO);
        execute(parent, (char *const *)(uintptr_t)arguments, (char *[]){NULL}, NULL, 0);
    }
    if (child > 0 && TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) == child && status == 0)
        return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--grpc-proxy: haproxy is not installed; install it, because it keeps "
                          "strangers from exhausting this program's memory");
}

static pid_t fork_child(const struct proxy *proxy, int rules, const int *pems, size_t pems_count)
{
    static const char *const names[PROXY_PORTS] = {"EXPORT", "TRANSACTIONS"};
    static const char *const pem_names[API_TLS_CERTIFICATES] = {"TLS_PEM", "SECOND_PEM"};
    char variables[VARIABLES_MAX][VARIABLE_BYTES], path[VARIABLE_BYTES];
    char *environment[VARIABLES_MAX + 1] = {0};
    const char *arguments[] = {"haproxy", "-db", "-q", "-m", "512", "-f", path, NULL};
    const int fds[] = {rules, pems[0], pems[1], proxy->listeners[PROXY_EXPORT],
                       proxy->listeners[PROXY_TRANSACTIONS]};
    size_t count = 0;

    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", rules);
    for (size_t i = 0; i < PROXY_PORTS; i++) {
        if (proxy->listeners[i] < 0) continue;
        (void)snprintf(variables[count++], VARIABLE_BYTES, "%s=fd@%d", names[i],
                       proxy->listeners[i]);
        (void)snprintf(variables[count++], VARIABLE_BYTES, "%s_NODE=127.0.0.1:%u", names[i],
                       proxy->backends[i]);
    }
    for (size_t i = 0; i < pems_count; i++)
        (void)snprintf(variables[count++], VARIABLE_BYTES, "%s=/proc/self/fd/%d", pem_names[i],
                       pems[i]);
    if (proxy->status_port != 0)
        (void)snprintf(variables[count++], VARIABLE_BYTES, "STATUS_NODE=127.0.0.1:%u",
                       proxy->status_port);
    for (size_t i = 0; i < count; i++)
        environment[i] = variables[i];

    const pid_t parent = getpid();
    const pid_t child = fork();
    if (child == 0)
        execute(parent, (char *const *)(uintptr_t)arguments, environment, fds,
                sizeof fds / sizeof fds[0]);
    return child;
}

/* Leaves `child` 0 if the system gives no process or descriptor. */
static void spawn(struct proxy *proxy)
{
    const struct bytes text = embedded_proxy_rules();
    const int rules = memfd_create("grpc-proxy.cfg", MFD_CLOEXEC);
    const int pems[API_TLS_CERTIFICATES] = {memfd_create("grpc-proxy.pem", MFD_CLOEXEC),
                                            memfd_create("grpc-proxy.pem", MFD_CLOEXEC)};
    const size_t pems_count =
        proxy->tls != NULL ? api_tls_write(proxy->tls, pems, &proxy->tls_version) : 0;
    const bool has_files = rules >= 0 && write(rules, text.data, text.len) == (ssize_t)text.len &&
                           (proxy->tls == NULL || pems_count > 0);
    const pid_t child = has_files ? fork_child(proxy, rules, pems, pems_count) : -1;

    CHECK(proxy->child == 0);
    if (child > 0)
        proxy->child = child;
    else
        log_error("--grpc-proxy: cannot start haproxy: %s", strerror(errno));
    if (rules >= 0) (void)close(rules);
    for (size_t i = 0; i < API_TLS_CERTIFICATES; i++)
        if (pems[i] >= 0) (void)close(pems[i]);
}

/* True if the process has exited since the last call; `*pid` is then 0. */
static bool reap(pid_t *pid, int *ret_status)
{
    if (*pid == 0 || waitpid(*pid, ret_status, WNOHANG) == 0) return false;
    *pid = 0;
    return true;
}

static void kill_now(pid_t pid)
{
    if (pid == 0) return;
    (void)kill(pid, SIGKILL);
    (void)TEMP_FAILURE_RETRY(waitpid(pid, NULL, 0));
}

static void check_child(struct proxy *proxy)
{
    int status = 0;

    if (!reap(&proxy->child, &status)) return;
    if (WIFSIGNALED(status))
        log_error("--grpc-proxy: haproxy was killed by signal %d", WTERMSIG(status));
    else if (WEXITSTATUS(status) == EXIT_NOT_EXECUTED)
        log_error("--grpc-proxy: haproxy is not installed");
    else
        log_error("--grpc-proxy: haproxy exited with code %d", WEXITSTATUS(status));
}

/* A half-closed connection to a listener. It becomes readable when a server has accepted and closed it. -1: failed. */
static int open_probe(int listener)
{
    struct sockaddr_storage address = {0};
    socklen_t len = sizeof address;

    CHECK(getsockname(listener, (struct sockaddr *)&address, &len) == 0);
    struct sockaddr_in6 *ip6 = (struct sockaddr_in6 *)&address;
    /* A container may have no ::1. The wildcard also takes IPv4. */
    if (address.ss_family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&ip6->sin6_addr))
        CHECK(inet_pton(AF_INET6, "::ffff:127.0.0.1", &ip6->sin6_addr) == 1);
    const int fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, (struct sockaddr *)&address, len) == 0 && shutdown(fd, SHUT_WR) == 0)
        return fd;
    log_error("--grpc-proxy: cannot connect to its port: %s", strerror(errno));
    if (fd >= 0) (void)close(fd);
    return -1;
}

enum status proxy_start(struct proxy *proxy)
{
    struct pollfd probe = {.fd = open_probe(proxy->listeners[PROXY_EXPORT]), .events = POLLIN};
    bool serves = false;

    if (probe.fd < 0) return ERR_IO;
    spawn(proxy);
    for (int ms = 0; ms < START_MS_MAX && proxy->child != 0 && !serves; ms += POLL_MS) {
        serves = poll(&probe, 1, POLL_MS) == 1;
        check_child(proxy);
    }
    (void)close(probe.fd);
    if (!serves && proxy->child != 0) log_error("--grpc-proxy: haproxy accepts no connections");
    return serves ? OK : ERR_IO;
}

void proxy_tick(struct proxy *proxy, uint64_t now_us)
{
    if (proxy == NULL || now_us < proxy->check_us) return;
    proxy->check_us = now_us + CHECK_INTERVAL_US;
    (void)reap(&proxy->draining, NULL);
    check_child(proxy);
    if (proxy->child != 0 && proxy->tls != NULL &&
        api_tls_version(proxy->tls) != proxy->tls_version) {
        kill_now(proxy->draining);
        (void)kill(proxy->child, SIGUSR1); /* HAProxy's graceful stop */
        proxy->draining = proxy->child;
        proxy->child = 0;
    }
    if (proxy->child == 0) spawn(proxy);
}

uint64_t proxy_deadline_us(const struct proxy *proxy)
{
    return proxy == NULL ? UINT64_MAX : proxy->check_us;
}

void proxy_close(struct proxy *proxy)
{
    if (proxy == NULL) return;
    if (proxy->child != 0) (void)kill(proxy->child, SIGUSR1);
    for (int ms = 0; ms < DRAIN_MS_MAX && proxy->child != 0; ms += POLL_MS)
        if (!reap(&proxy->child, NULL)) (void)poll(NULL, 0, POLL_MS);
    kill_now(proxy->child);
    kill_now(proxy->draining);
    for (size_t i = 0; i < PROXY_PORTS; i++)
        if (proxy->listeners[i] >= 0) (void)close(proxy->listeners[i]);
    free(proxy);
}

struct rate_address proxy_client_address(const grpc_metadata_array *metadata)
{
    char peer[sizeof "ipv6:" + INET6_ADDRSTRLEN] = "";

    for (size_t i = 0; i < metadata->count; i++) {
        const grpc_slice value = metadata->metadata[i].value;
        if (grpc_slice_str_cmp(metadata->metadata[i].key, "dsn-client-address") != 0) continue;
        (void)snprintf(peer, sizeof peer, "ipv%d:%.*s", grpc_slice_chr(value, ':') < 0 ? 4 : 6,
                       (int)GRPC_SLICE_LENGTH(value), (const char *)GRPC_SLICE_START_PTR(value));
    }
    return rate_address_parse(peer);
}
