#include "common/http/poller.h"

#include <errno.h>
#include <event2/event.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/http/waiting.h"
#include "common/mailbox.h"

/* Bounds the search for a resumed connection. A daemon takes two descriptors. */
#define DAEMON_CONNECTIONS_MAX 256u

/* Then the daemons run, and close the connections that were cut for the new ones. */
#define ACCEPTS_MAX 32u

/* A request or a reply needs up to three runs of its daemon. With more, a busy daemon would hold up the others. */
#define RUNS_MAX 4u

/* Without a descriptor the listener stays readable. */
#define ACCEPT_PAUSE_US 100000

struct poller_daemon {
    SLIST_ENTRY(poller_daemon) link;
    struct poller *poller;
    struct MHD_Daemon *mhd;
    struct event *readable;
    struct event *timer;
};

struct poller {
    struct poller_options options;
    struct event_base *base;
    struct event *acceptable;
    struct event *accept_again;
    struct mailbox *resumed; /* of suspensions; the poller itself ends the thread */
    struct event *mail;
    SLIST_HEAD(, poller_daemon) daemons;
    struct poller_daemon *running;
    LIST_HEAD(, suspension) suspensions;
    pthread_t thread;
    bool has_thread;
};

/* ---- daemons --------------------------------------------------------------------------------- */

static void run_daemon(evutil_socket_t fd, short what, void *context)
{
    struct poller_daemon *daemon = context;
    MHD_UNSIGNED_LONG_LONG wait_ms = 0;

    (void)fd;
    (void)what;
    daemon->poller->running = daemon;
    for (uint32_t run = 0; run < RUNS_MAX && wait_ms == 0; run++) {
        (void)MHD_run(daemon->mhd);
        if (MHD_get_timeout(daemon->mhd, &wait_ms) != MHD_YES) return;
    }
    event_add(daemon->timer,
              &(struct timeval){(time_t)(wait_ms / 1000), (suseconds_t)(wait_ms % 1000 * 1000)});
}

static struct poller_daemon *add_daemon(struct poller *poller)
{
    struct MHD_Daemon *mhd = poller->options.start_daemon(poller->options.context);

    if (mhd == NULL) return NULL;
    struct poller_daemon *daemon = calloc(1, sizeof *daemon);
    const int fd = MHD_get_daemon_info(mhd, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    CHECK(daemon != NULL);
    daemon->poller = poller;
    daemon->mhd = mhd;
    daemon->readable = event_new(poller->base, fd, EV_READ | EV_PERSIST, run_daemon, daemon);
    daemon->timer = evtimer_new(poller->base, run_daemon, daemon);
    CHECK(daemon->readable != NULL && daemon->timer != NULL);
    CHECK(event_add(daemon->readable, NULL) == 0);
    SLIST_INSERT_HEAD(&poller->daemons, daemon, link);
    return daemon;
}

/* NULL: no descriptor is left. */
static struct poller_daemon *daemon_with_room(struct poller *poller)
{
    for (struct poller_daemon *daemon = SLIST_FIRST(&poller->daemons); daemon != NULL;
         daemon = SLIST_NEXT(daemon, link)) {
        if (MHD_get_daemon_info(daemon->mhd, MHD_DAEMON_INFO_CURRENT_CONNECTIONS)->num_connections <
            DAEMON_CONNECTIONS_MAX)
            return daemon;
    }
    return add_daemon(poller);
}

/* ---- new connections ------------------------------------------------------------------------- */

static void on_acceptable(evutil_socket_t listener, short what, void *context)
{
    struct poller *poller = context;

    (void)what;
    for (uint32_t i = 0; i < ACCEPTS_MAX; i++) {
        struct sockaddr_storage peer;
        socklen_t len = sizeof peer;
        int fd = accept4(listener, (struct sockaddr *)&peer, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd < 0) {
            if (errno == EAGAIN || errno == EINTR || errno == ECONNABORTED) return;
            event_del(poller->acceptable);
            event_add(poller->accept_again, &(struct timeval){0, ACCEPT_PAUSE_US});
            return;
        }
        fd = waiting_move_descriptor(fd, poller->options.descriptor_min);
        struct poller_daemon *daemon = daemon_with_room(poller);
        if (daemon == NULL)
            (void)close(fd);
        else if (MHD_add_connection(daemon->mhd, fd, (struct sockaddr *)&peer, len) == MHD_YES)
            event_active(daemon->timer, EV_TIMEOUT, 0);
    }
}

static void on_accept_again(evutil_socket_t fd, short what, void *context)
{
    (void)fd;
    (void)what;
    event_add(((struct poller *)context)->acceptable, NULL);
}

/* ---- suspended connections ------------------------------------------------------------------- */

void poller_suspend(struct poller *poller,
                    struct suspension *suspension,
                    struct MHD_Connection *connection)
{
    *suspension = (struct suspension){.connection = connection, .daemon = poller->running};
    LIST_INSERT_HEAD(&poller->suspensions, suspension, link);
    MHD_suspend_connection(connection);
}

static void resume(struct suspension *suspension)
{
    LIST_REMOVE(suspension, link);
    if (suspension->readable != NULL) event_free(suspension->readable);
    MHD_resume_connection(suspension->connection);
    event_active(suspension->daemon->timer, EV_TIMEOUT, 0);
}

static void on_awaited(evutil_socket_t fd, short what, void *suspension)
{
    (void)fd;
    (void)what;
    resume(suspension);
}

void poller_await(struct poller *poller,
                  struct suspension *suspension,
                  struct MHD_Connection *connection,
                  int fd)
{
    poller_suspend(poller, suspension, connection);
    suspension->readable = event_new(poller->base, fd, EV_READ, on_awaited, suspension);
    CHECK(suspension->readable != NULL && event_add(suspension->readable, NULL) == 0);
}

void poller_resume(struct poller *poller, struct suspension *suspension)
{
    CHECK(mailbox_post(poller->resumed, suspension));
}

static void on_mail(evutil_socket_t fd, short what, void *context)
{
    struct poller *poller = context;
    void *item;

    (void)fd;
    (void)what;
    mailbox_drain_fd(poller->resumed);
    while ((item = mailbox_take(poller->resumed)) != NULL) {
        if (item == poller)
            event_base_loopbreak(poller->base);
        else
            resume(item);
    }
}

/* ---- life ------------------------------------------------------------------------------------ */

static void *poll_connections(void *context)
{
    struct poller *poller = context;

    (void)event_base_dispatch(poller->base);
    for (struct poller_daemon *daemon = SLIST_FIRST(&poller->daemons); daemon != NULL;
         daemon = SLIST_NEXT(daemon, link))
        run_daemon(-1, 0, daemon);
    return NULL;
}

static bool start(struct poller *poller)
{
    struct event_base *base = poller->base = event_base_new();

    if (base == NULL || mailbox_open(&poller->resumed, poller->options.suspended_max + 1u) != OK)
        return false;
    poller->mail =
        event_new(base, mailbox_fd(poller->resumed), EV_READ | EV_PERSIST, on_mail, poller);
    poller->acceptable =
        event_new(base, poller->options.listener, EV_READ | EV_PERSIST, on_acceptable, poller);
    poller->accept_again = evtimer_new(base, on_accept_again, poller);
    CHECK(poller->mail != NULL && poller->acceptable != NULL && poller->accept_again != NULL);
    CHECK(event_add(poller->mail, NULL) == 0 && event_add(poller->acceptable, NULL) == 0);
    poller->has_thread = add_daemon(poller) != NULL &&
                         pthread_create(&poller->thread, NULL, poll_connections, poller) == 0;
    if (poller->has_thread) (void)pthread_setname_np(poller->thread, "http");
    return poller->has_thread;
}

enum status poller_open(struct poller **ret, const struct poller_options *options)
{
    struct poller *poller = *ret = calloc(1, sizeof *poller);

    CHECK(poller != NULL);
    poller->options = *options;
    if (start(poller)) return OK;
    poller_close(poller);
    *ret = NULL;
    return ERR_IO;
}

void poller_close(struct poller *poller)
{
    if (poller == NULL) return;
    if (poller->has_thread) {
        CHECK(mailbox_post(poller->resumed, poller));
        CHECK(pthread_join(poller->thread, NULL) == 0);
    }
    /* libmicrohttpd aborts if it stops with a suspended connection. */
    while (!LIST_EMPTY(&poller->suspensions))
        resume(LIST_FIRST(&poller->suspensions));
    for (struct poller_daemon *daemon = SLIST_FIRST(&poller->daemons), *next; daemon != NULL;
         daemon = next) {
        next = SLIST_NEXT(daemon, link);
        event_free(daemon->readable);
        event_free(daemon->timer);
        MHD_stop_daemon(daemon->mhd);
        free(daemon);
    }
    if (poller->mail != NULL) {
        event_free(poller->mail);
        event_free(poller->acceptable);
        event_free(poller->accept_again);
    }
    (void)close(poller->options.listener);
    mailbox_close(poller->resumed);
    if (poller->base != NULL) event_base_free(poller->base);
    free(poller);
}
