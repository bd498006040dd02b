/* A connection between two sockets, as TCP makes it look: bytes arrive late but whole and in order,
 * or the connection is reset. socket.c has the calls that programs make. */
#ifndef TESTS_SYSTEM_MACHINE_STREAM_H
#define TESTS_SYSTEM_MACHINE_STREAM_H

#include <netinet/in.h>

#include "tests/system/machine/descriptor.h"

enum socket_state { SOCKET_NEW, SOCKET_LISTENING, SOCKET_CONNECTING, SOCKET_OPEN, SOCKET_DEAD };

struct segment;

struct segments {
    struct segment *first;
    struct segment *last;
    size_t bytes;
};

/* It is never freed, because its peer and its timer may outlive its descriptor. */
struct socket {
    struct sim_file file;
    struct sim_host *host;
    struct socket *next_of_host;
    enum socket_state state;
    int family;
    int error; /* that the next call reports */

    struct sockaddr_in address; /* port 0: not bound */
    uint64_t path_inode;        /* of a UNIX socket that is bound */
    struct socket *backlog;     /* of a listener: connections that it has not accepted */
    struct socket *next_in_backlog;

    struct socket *peer;
    struct segments sent;     /* on their way to the peer */
    struct segments received; /* not read yet */
    struct sim_timer arrival; /* of the first segment that was sent */
    bool has_sent_end;
    bool has_received_end;
    uint64_t closed_at; /* SIM_NEVER while it has a descriptor or is in a backlog */
};

extern const struct file_kind stream_kind;

struct socket *stream_new_socket(struct sim_host *host, int family);

/* Begins the handshake with whoever listens at that host and address when the request arrives. */
void stream_connect(struct socket *socket, struct sim_host *host, struct sockaddr_in address);

/* Connects at once, inside a host. Without a listener, the result is the other end of a pipe. */
struct socket *stream_connect_locally(struct socket *socket, struct socket *listener);

/* As a read that does not block, but the bytes stay. */
ssize_t stream_peek(struct socket *socket, void *ret_data, size_t len);

/* The peer reads the end of the stream after all that was sent. */
void stream_send_end(struct socket *socket);

#endif
