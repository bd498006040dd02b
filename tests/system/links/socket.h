/* A non-blocking stream socket with a buffer in each direction. The links for gRPC and HTTP are built on it, so delays,
 * partitions and the death of a process reach them as they reach the mesh. */
#ifndef TESTS_SYSTEM_LINKS_SOCKET_H
#define TESTS_SYSTEM_LINKS_SOCKET_H

#include <event2/buffer.h>

#include "common/config/address.h"

struct link_socket {
    int fd;
    int error; /* the errno that ended it; 0: none */
    bool is_connecting;
    bool has_ended; /* no more input will come */
    struct evbuffer *input;
    struct evbuffer *output;
};

/* Takes over an accepted descriptor. */
void link_socket_open(struct link_socket *ret, int fd);

/* Begins to connect. A failure sets `error`, now or in a later link_socket_transfer. */
void link_socket_dial(struct link_socket *ret, const struct address *address);

void link_socket_close(struct link_socket *link);

/* What to poll for. */
short link_socket_events(const struct link_socket *link);

/* Connects, reads and writes as far as poll's `revents` allow. */
void link_socket_transfer(struct link_socket *link, short revents);

/* Writes as much of the output as the socket takes. */
void link_socket_flush(struct link_socket *link);

/* Blocks until link_socket_transfer has something to do, and calls it. False after `timeout_ms`. */
bool link_socket_wait(struct link_socket *link, int timeout_ms);

#endif
