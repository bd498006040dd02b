/* The calls for stream sockets, of IPv4 and UNIX, and for pipes and host names. */
#include <fcntl.h>
#include <linux/sockios.h>
#include <netdb.h>
#include <poll.h>
#include <stdarg.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/system/disk/calls.h"
#include "tests/system/machine/process.h"
#include "tests/system/machine/stream.h"

#define FREE_PORT_FIRST 32768u
#define FREE_PORTS      28232u

static struct socket *find(int fd)
{
    return descriptor_find(fd, &stream_kind);
}

static int add(struct socket *socket, int flags)
{
    return descriptor_add(process_self(), &socket->file, &stream_kind,
                          O_RDWR | (flags & O_NONBLOCK));
}

static bool blocks(const struct socket *socket, int flags)
{
    return (socket->file.flags & O_NONBLOCK) == 0 && (flags & MSG_DONTWAIT) == 0;
}

static int socket_open(int family, int type, int protocol)
{
    (void)protocol;
    if (family != AF_INET && family != AF_UNIX) return fail_with(EAFNOSUPPORT);
    if ((type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM) return fail_with(EPROTONOSUPPORT);
    return add(stream_new_socket(process_self()->host, family), type);
}

static int pipe_open(int ret_ends[2], int flags)
{
    struct socket *socket = stream_new_socket(process_self()->host, AF_UNIX);

    ret_ends[0] = add(socket, flags);
    ret_ends[1] = add(stream_connect_locally(socket, NULL), flags);
    return 0;
}

/* ---- addresses ------------------------------------------------------------------------------- */

static bool is_port_taken(const struct sim_host *host, in_port_t port)
{
    for (const struct socket *socket = host->sockets; socket; socket = socket->next_of_host) {
        if (socket->peer == NULL && socket->address.sin_port == port) return true;
    }
    return false;
}

static in_port_t take_free_port(struct sim_host *host)
{
    for (;;) {
        host->last_port = (uint16_t)((host->last_port + 1u) % FREE_PORTS);
        const in_port_t port = htons((uint16_t)(FREE_PORT_FIRST + host->last_port));

        if (!is_port_taken(host, port)) return port;
    }
}

static void give_address(__SOCKADDR_ARG ret_address, socklen_t *len, const struct socket *socket)
{
    struct sockaddr_in address = socket->address;

    if (ret_address.__sockaddr__ == NULL) return;
    address.sin_family = (sa_family_t)socket->family;
    memcpy(ret_address.__sockaddr__, &address, u64_min(*len, sizeof address));
    *len = sizeof address;
}

static int socket_bind(int fd, __CONST_SOCKADDR_ARG any, socklen_t len)
{
    struct socket *socket = find(fd);

    (void)len;
    if (socket == NULL) return -1;
    if (socket->family == AF_UNIX)
        return disk_make_socket(&socket->path_inode, any.__sockaddr_un__->sun_path);
    const struct sockaddr_in address = *any.__sockaddr_in__;
    if (host_of_ip(socket->host, address.sin_addr) != socket->host) return fail_with(EADDRNOTAVAIL);
    if (address.sin_port != 0 && is_port_taken(socket->host, address.sin_port))
        return fail_with(EADDRINUSE);
    socket->address = address;
    if (address.sin_port == 0) socket->address.sin_port = take_free_port(socket->host);
    return 0;
}

static int socket_name(int fd, __SOCKADDR_ARG ret_address, socklen_t *len)
{
    const struct socket *socket = find(fd);

    if (socket == NULL) return -1;
    give_address(ret_address, len, socket);
    return 0;
}

static int socket_peer_name(int fd, __SOCKADDR_ARG ret_address, socklen_t *len)
{
    const struct socket *socket = find(fd);

    if (socket == NULL) return -1;
    if (socket->peer == NULL) return fail_with(ENOTCONN);
    give_address(ret_address, len, socket->peer);
    return 0;
}

/* The real function only parses the host's address. */
static int resolve(const char *name,
                   const char *port,
                   const struct addrinfo *hints,
                   struct addrinfo **ret)
{
    const struct sim_host *host = sim_host_find(process_self()->host, name);
    struct addrinfo numeric = *hints;

    numeric.ai_flags = (hints->ai_flags & ~AI_ADDRCONFIG) | AI_NUMERICHOST | AI_NUMERICSERV;
    if (strcmp(name, "localhost") == 0)
        name = "127.0.0.1";
    else if (host != NULL && strcmp(name, host->name) == 0 && !(hints->ai_flags & AI_NUMERICHOST))
        name = host->address;
    return getaddrinfo(name, port, &numeric, ret);
}

static int describe_address(const struct sockaddr *address,
                            socklen_t len,
                            char *ret_host,
                            socklen_t host_size,
                            char *ret_port,
                            socklen_t port_size,
                            int flags)
{
    return getnameinfo(address, len, ret_host, host_size, ret_port, port_size,
                       flags | NI_NUMERICHOST | NI_NUMERICSERV);
}

/* ---- connections ----------------------------------------------------------------------------- */

static int socket_listen(int fd, int backlog)
{
    struct socket *socket = find(fd);

    (void)backlog;
    if (socket == NULL) return -1;
    socket->state = SOCKET_LISTENING;
    return 0;
}

static int socket_accept(int fd, __SOCKADDR_ARG ret_address, socklen_t *len, int flags)
{
    struct socket *listener = find(fd);

    if (listener == NULL) return -1;
    while (listener->backlog == NULL) {
        if (!blocks(listener, 0)) return fail_with(EAGAIN);
        (void)descriptor_watch(&listener->file, POLLIN);
        descriptor_wait(SIM_NEVER);
    }
    struct socket *socket = listener->backlog;
    listener->backlog = socket->next_in_backlog;
    give_address(ret_address, len, socket->peer);
    return add(socket, flags);
}

static int connect_to_path(struct socket *socket, const char *path)
{
    struct socket *listener = socket->host->sockets;
    struct stat64 status;

    if (disk_stat(path, &status) != 0) return -1;
    while (listener != NULL &&
           (listener->state != SOCKET_LISTENING || listener->path_inode != status.st_ino))
        listener = listener->next_of_host;
    if (listener == NULL) return fail_with(ECONNREFUSED);
    (void)stream_connect_locally(socket, listener);
    return 0;
}

static int socket_connect(int fd, __CONST_SOCKADDR_ARG any, socklen_t len)
{
    struct socket *socket = find(fd);

    (void)len;
    if (socket == NULL) return -1;
    if (socket->family == AF_UNIX) return connect_to_path(socket, any.__sockaddr_un__->sun_path);
    const struct sockaddr_in address = *any.__sockaddr_in__;
    struct sim_host *host = host_of_ip(socket->host, address.sin_addr);
    if (host == NULL) return fail_with(EHOSTUNREACH);
    socket->address.sin_addr = host == socket->host ? address.sin_addr : socket->host->ip;
    socket->address.sin_port = take_free_port(socket->host);
    stream_connect(socket, host, address);
    if (!blocks(socket, 0)) return fail_with(EINPROGRESS);
    while (descriptor_watch(&socket->file, POLLIN | POLLOUT) == 0)
        descriptor_wait(SIM_NEVER);
    return socket->error != 0 ? fail_with(socket->error) : 0;
}

static int socket_shut_down(int fd, int how)
{
    struct socket *socket = find(fd);

    if (socket == NULL) return -1;
    if (how != SHUT_RD) stream_send_end(socket);
    if (how != SHUT_WR) socket->has_received_end = true;
    descriptor_notify(&socket->file);
    return 0;
}

static ssize_t socket_send(int fd, const void *data, size_t len, int flags)
{
    struct socket *socket = find(fd);

    if (socket == NULL) return -1;
    return descriptor_write_file(&socket->file, data, len, blocks(socket, flags));
}

static ssize_t socket_receive(int fd, void *ret_data, size_t len, int flags)
{
    struct socket *socket = find(fd);

    CHECK((flags & ~(MSG_DONTWAIT | MSG_PEEK)) == 0);
    if (socket == NULL) return -1;
    if ((flags & MSG_PEEK) != 0) return stream_peek(socket, ret_data, len);
    return descriptor_read_file(&socket->file, ret_data, len, blocks(socket, flags));
}

/* ---- options --------------------------------------------------------------------------------- */

static int socket_set_option(int fd, int level, int name, const void *value, socklen_t len)
{
    (void)level, (void)name, (void)value, (void)len;
    return find(fd) != NULL ? 0 : -1;
}

static int socket_get_option(int fd, int level, int name, void *ret_value, socklen_t *len)
{
    struct socket *socket = find(fd);

    if (socket == NULL) return -1;
    if (level != SOL_SOCKET || name != SO_ERROR) return fail_with(ENOPROTOOPT);
    *(int *)ret_value = socket->error;
    *len = sizeof(int);
    socket->error = 0;
    return 0;
}

static int socket_control(int fd, unsigned long request, ...)
{
    const struct socket *socket = find(fd);
    va_list arguments;

    CHECK(request == SIOCOUTQ);
    if (socket == NULL) return -1;
    va_start(arguments, request);
    *va_arg(arguments, int *) = (int)socket->sent.bytes;
    va_end(arguments);
    return 0;
}

SIM_SEAM(accept4, socket_accept);
SIM_SEAM(bind, socket_bind);
SIM_SEAM(connect, socket_connect);
SIM_SEAM(getaddrinfo, resolve);
SIM_SEAM(getnameinfo, describe_address);
SIM_SEAM(getpeername, socket_peer_name);
SIM_SEAM(getsockname, socket_name);
SIM_SEAM(getsockopt, socket_get_option);
SIM_SEAM(ioctl, socket_control);
SIM_SEAM(listen, socket_listen);
SIM_SEAM(pipe2, pipe_open);
SIM_SEAM(recv, socket_receive);
SIM_SEAM(send, socket_send);
SIM_SEAM(setsockopt, socket_set_option);
SIM_SEAM(shutdown, socket_shut_down);
SIM_SEAM(socket, socket_open);
