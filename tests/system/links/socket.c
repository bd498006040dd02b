#include "tests/system/links/socket.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#define READ_BYTES (64u * 1024u)

static void fail(struct link_socket *link, int error)
{
    link->error = error;
    link->has_ended = true;
}

void link_socket_open(struct link_socket *ret, int fd)
{
    *ret = (struct link_socket){.fd = fd, .input = evbuffer_new(), .output = evbuffer_new()};
    CHECK(ret->input != NULL && ret->output != NULL);
}

void link_socket_dial(struct link_socket *ret, const struct address *address)
{
    struct address_list found;

    link_socket_open(ret, socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    CHECK(ret->fd >= 0);
    ret->is_connecting = true;
    if (address_resolve_all(&found, address) != OK)
        fail(ret, EHOSTUNREACH);
    else if (connect(ret->fd, (const struct sockaddr *)&found.items[0],
                     address_socket_len(&found.items[0])) != 0 &&
             errno != EINPROGRESS)
        fail(ret, errno);
}

void link_socket_close(struct link_socket *link)
{
    (void)close(link->fd);
    evbuffer_free(link->input);
    evbuffer_free(link->output);
}

short link_socket_events(const struct link_socket *link)
{
    if (link->is_connecting) return POLLOUT;
    return evbuffer_get_length(link->output) > 0 ? POLLIN | POLLOUT : POLLIN;
}

void link_socket_flush(struct link_socket *link)
{
    struct evbuffer_iovec piece;

    while (!link->is_connecting && link->error == 0 && evbuffer_get_length(link->output) > 0) {
        CHECK(evbuffer_peek(link->output, -1, NULL, &piece, 1) > 0);
        const ssize_t sent = send(link->fd, piece.iov_base, piece.iov_len, MSG_NOSIGNAL);

        if (sent < 0 && errno != EAGAIN) fail(link, errno);
        if (sent < 0) return;
        CHECK(evbuffer_drain(link->output, (size_t)sent) == 0);
    }
}

static void finish_connecting(struct link_socket *link)
{
    int error = 0;
    socklen_t len = sizeof error;

    CHECK(getsockopt(link->fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0);
    if (error != 0)
        fail(link, error);
    else
        link->is_connecting = false;
}

static void fill(struct link_socket *link)
{
    uint8_t data[READ_BYTES];
    const ssize_t len = recv(link->fd, data, sizeof data, 0);

    if (len > 0) CHECK(evbuffer_add(link->input, data, (size_t)len) == 0);
    if (len == 0) link->has_ended = true;
    if (len < 0 && errno != EAGAIN) fail(link, errno);
}

void link_socket_transfer(struct link_socket *link, short revents)
{
    if (revents == 0 || link->error != 0) return;
    if (link->is_connecting)
        finish_connecting(link);
    else if ((revents & ~POLLOUT) != 0)
        fill(link);
    link_socket_flush(link);
}

bool link_socket_wait(struct link_socket *link, int timeout_ms)
{
    struct pollfd watched = {.fd = link->fd, .events = link_socket_events(link)};

    if (poll(&watched, 1, timeout_ms) == 0) return false;
    link_socket_transfer(link, watched.revents);
    return true;
}
