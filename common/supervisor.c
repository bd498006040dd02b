#include "common/supervisor.h"

#include <event2/event.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/format/format.h"
#include "common/log.h"

struct supervisor {
    int fd;
    struct event *alive; /* NULL: nobody watches */
};

/* A socket to where NOTIFY_SOCKET says, a path or an abstract name; -1: nobody is there. */
static int reach(const char *name)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const size_t len = name == NULL ? 0 : strlen(name);

    if (len == 0 || len >= sizeof address.sun_path) return -1;
    memcpy(address.sun_path, name, len);
    if (name[0] == '@') address.sun_path[0] = '\0';
    const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    const socklen_t address_len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len);
    if (fd < 0 || connect(fd, (const struct sockaddr *)&address, address_len) == 0) return fd;
    (void)close(fd);
    return -1;
}

static void say(const struct supervisor *supervisor, const char *text)
{
    (void)!send(supervisor->fd, text, strlen(text), MSG_NOSIGNAL);
}

static void on_alive(evutil_socket_t fd, short what, void *context)
{
    (void)fd;
    (void)what;
    say(context, "WATCHDOG=1");
}

bool supervisor_is_there(void)
{
    return getenv("NOTIFY_SOCKET") != NULL;
}

struct supervisor *supervisor_open(struct event_base *base)
{
    const char *period = getenv("WATCHDOG_USEC");
    const uint64_t third_us = period == NULL ? 0 : strtoull(period, NULL, 10) / 3;
    const struct timeval every = {(time_t)(third_us / 1000000u),
                                  (suseconds_t)(third_us % 1000000u)};
    const int fd = reach(getenv("NOTIFY_SOCKET"));

    if (fd < 0) return NULL;
    struct supervisor *supervisor = calloc(1, sizeof *supervisor);
    CHECK(supervisor != NULL);
    supervisor->fd = fd;
    say(supervisor, "READY=1");
    if (third_us == 0) return supervisor;
    supervisor->alive = event_new(base, -1, EV_PERSIST, on_alive, supervisor);
    CHECK(supervisor->alive != NULL);
    event_add(supervisor->alive, &every);
    return supervisor;
}

void supervisor_close(struct supervisor *supervisor)
{
    if (supervisor == NULL) return;
    if (supervisor->alive != NULL) event_free(supervisor->alive);
    (void)close(supervisor->fd);
    free(supervisor);
}

static void on_signal(evutil_socket_t fd, short what, void *context)
{
    (void)fd;
    (void)what;
    event_base_loopbreak(context);
}

void supervisor_serve(struct event_base *base, const char *ready_line)
{
    struct event *interrupt = evsignal_new(base, SIGINT, on_signal, base);
    struct event *terminate = evsignal_new(base, SIGTERM, on_signal, base);

    CHECK(interrupt != NULL && terminate != NULL);
    event_add(interrupt, NULL);
    event_add(terminate, NULL);
    log_info("%s", ready_line);
    struct supervisor *supervisor = supervisor_open(base);
    event_base_dispatch(base);
    supervisor_close(supervisor);
    event_free(interrupt);
    event_free(terminate);
}
