#include "cli/dev/control.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define BACKLOG 8

/* Both sides are one program, so the structs travel as they are. The name has the version of their layout. */
struct control_reply {
    enum status status;
    struct error_line line;
};

static socklen_t make_address(struct sockaddr_un *ret, uint32_t rollup_port)
{
    *ret = (struct sockaddr_un){.sun_family = AF_UNIX};
    const int len =
        snprintf(ret->sun_path + 1, sizeof ret->sun_path - 1, "dsn-dev-1:%u", rollup_port);

    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len);
}

int control_listen(uint32_t rollup_port)
{
    struct sockaddr_un address;
    const socklen_t len = make_address(&address, rollup_port);
    const int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0 || (bind(fd, (struct sockaddr *)&address, len) == 0 && listen(fd, BACKLOG) == 0))
        return fd;
    const int cause = errno;
    (void)close(fd);
    errno = cause;
    return -1;
}

int control_accept(struct control_request *ret_request, int listener)
{
    static const struct timeval patience = {.tv_sec = 1};
    const int fd = listener < 0 ? -1 : accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    struct ucred peer;
    socklen_t len = sizeof peer;

    if (fd < 0) return -1;
    const bool is_allowed = getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 &&
                            (peer.uid == geteuid() || peer.uid == 0);

    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    if (recv(fd, ret_request, sizeof *ret_request, 0) != sizeof *ret_request)
        control_answer(fd, ERR_CONFIG, &(struct error_line){"dsn dev got no request"});
    else if (!is_allowed)
        control_answer(fd, ERR_CONFIG, &(struct error_line){"dsn dev runs as another user"});
    else
        return fd;
    return -1;
}

bool control_is_abandoned(int connection)
{
    return poll(&(struct pollfd){.fd = connection, .events = POLLRDHUP}, 1, 0) > 0;
}

void control_answer(int connection, enum status status, const struct error_line *line)
{
    struct control_reply reply = {.status = status};

    (void)snprintf(reply.line.text, sizeof reply.line.text, "%s", line->text);
    (void)send(connection, &reply, sizeof reply, MSG_NOSIGNAL | MSG_DONTWAIT);
    (void)close(connection);
}

enum status control_ask(uint32_t rollup_port,
                        struct control_request request,
                        struct error_line *line)
{
    struct sockaddr_un address;
    const socklen_t len = make_address(&address, rollup_port);
    const int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    struct control_reply reply = {.status = ERR_IO};

    if (fd < 0 || connect(fd, (struct sockaddr *)&address, len) != 0)
        (void)error_line_set(&reply.line, ERR_IO,
                             "no dsn dev is ready on this machine with --rollup-port %u; start "
                             "one, or name its rollup node in --rollup-node-url",
                             rollup_port);
    else if (send(fd, &request, sizeof request, MSG_NOSIGNAL) != sizeof request ||
             recv(fd, &reply, sizeof reply, 0) != sizeof reply)
        reply = (struct control_reply){ERR_IO, {"dsn dev has stopped; its terminal says why"}};
    if (fd >= 0) (void)close(fd);
    (void)snprintf(line->text, sizeof line->text, "%.*s", (int)sizeof line->text - 1,
                   reply.line.text);
    return reply.status;
}
