/* The thread that accepts, reads and writes all connections of a server whose handlers run on an event loop.
 *
 * A connection is suspended while a handler has its request, and then costs only its memory. To resume one, libmicrohttpd
 * searches all suspended connections of its daemon. So the poller spreads the connections over many small daemons, each
 * with an epoll descriptor in the poller's own event loop. */
#ifndef COMMON_HTTP_POLLER_H
#define COMMON_HTTP_POLLER_H

#include <microhttpd.h>
#include <sys/queue.h>

#include "common/format/format.h"

struct poller;

/* What a daemon of the poller needs. */
#define POLLER_DAEMON_FLAGS (MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME)

struct poller_options {
    int listener;                                      /* taken over, also on failure */
    uint32_t suspended_max;                            /* by poller_suspend */
    int descriptor_min;                                /* as in http_server_options */
    struct MHD_Daemon *(*start_daemon)(void *context); /* NULL: no descriptor is left */
    void *context;
};

/* The poller's, while the connection is suspended. */
struct suspension {
    LIST_ENTRY(suspension) link;
    struct MHD_Connection *connection;
    struct poller_daemon *daemon;
    struct event *readable;
};

/* ERR_IO: no descriptor or thread is left. `*ret` is set before any callback of a daemon. */
enum status poller_open(struct poller **ret, const struct poller_options *options);

/* Sends what it can of the replies to resumed connections, then closes all. The daemons' last callbacks run on the
 * caller's thread. NULL is fine. */
void poller_close(struct poller *poller);

/* Inside a callback of the connection. It is suspended until poller_resume, or until `fd` is readable. */
void poller_suspend(struct poller *poller,
                    struct suspension *suspension,
                    struct MHD_Connection *connection);
void poller_await(struct poller *poller,
                  struct suspension *suspension,
                  struct MHD_Connection *connection,
                  int fd);

/* From any thread. */
void poller_resume(struct poller *poller, struct suspension *suspension);

#endif
