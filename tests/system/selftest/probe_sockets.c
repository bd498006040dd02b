/* The ways in which a connection on loopback begins and ends. Each step waits for its effect. */
#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/system/selftest/probe.h"

#define TYPE (SOCK_STREAM | SOCK_NONBLOCK)

static struct sockaddr_in address;
static uint8_t data[1 << 16];

static void wait_for(int fd, short events)
{
    struct pollfd entry = {.fd = fd, .events = events};

    CHECK(poll(&entry, 1, -1) == 1);
    printf("poll: %x\n", (unsigned)entry.revents);
}

static int dial(void)
{
    const int fd = socket(AF_INET, TYPE, 0);
    int error;

    show("connect", connect(fd, (struct sockaddr *)&address, sizeof address));
    wait_for(fd, POLLOUT);
    (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
    puts(strerror(error));
    return fd;
}

static void open_pair(int *ret_client, int *ret_server, int listener)
{
    *ret_client = dial();
    wait_for(listener, POLLIN);
    *ret_server = accept4(listener, NULL, NULL, SOCK_NONBLOCK);
    show("recv", recv(*ret_server, data, 1, 0));
    show("send", send(*ret_client, "hello", 5, MSG_NOSIGNAL));
    wait_for(*ret_server, POLLIN);
    show("peek", recv(*ret_server, data, 1, MSG_PEEK));
}

static void end_in_order(int listener)
{
    int client, server;

    open_pair(&client, &server, listener);
    show("recv", recv(server, data, sizeof data, 0));
    show("close", close(client));
    wait_for(server, POLLIN);
    show("recv at the end", recv(server, data, sizeof data, 0));
    show("send to nobody", send(server, "x", 1, MSG_NOSIGNAL));
    wait_for(server, 0);
    show("send again", send(server, "x", 1, MSG_NOSIGNAL));
    (void)close(server);
}

static void end_with_unread_data(int listener)
{
    int client, server;

    open_pair(&client, &server, listener);
    show("close", close(server));
    wait_for(client, 0);
    show("recv", recv(client, data, sizeof data, 0));
    show("recv again", recv(client, data, sizeof data, 0));
    show("send", send(client, "x", 1, MSG_NOSIGNAL));
    (void)close(client);
}

/* How much fits differs, but all of it arrives. */
static void fill_and_drain(int listener)
{
    int client, server;
    ssize_t count, missing = 5;

    open_pair(&client, &server, listener);
    while ((count = send(client, data, sizeof data, MSG_NOSIGNAL)) > 0)
        missing += count;
    show("send when full", count);
    show("shutdown", shutdown(client, SHUT_WR));
    while (poll(&(struct pollfd){.fd = server, .events = POLLIN}, 1, -1) == 1 &&
           (count = recv(server, data, sizeof data, 0)) > 0)
        missing -= count;
    show("missing", missing);
    (void)close(client);
    (void)close(server);
}

static void use_path(const char *directory)
{
    struct sockaddr_un path = {.sun_family = AF_UNIX};
    const struct sockaddr *any = (const struct sockaddr *)&path;
    const int listener = socket(AF_UNIX, TYPE, 0), client = socket(AF_UNIX, TYPE, 0);
    const int other = socket(AF_UNIX, TYPE, 0);

    (void)snprintf(path.sun_path, sizeof path.sun_path, "%s/socket", directory);
    show("connect to nothing", connect(client, any, sizeof path));
    show("bind", bind(listener, any, sizeof path));
    show("listen", listen(listener, 1));
    show("connect", connect(client, any, sizeof path));
    show("close", close(listener));
    show("connect to a stale path", connect(other, any, sizeof path));
    show("bind to a stale path", bind(other, any, sizeof path));
}

void probe_sockets(const char *directory)
{
    const int listener = socket(AF_INET, TYPE, 0), second = socket(AF_INET, TYPE, 0);

    address =
        (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    show("bind", bind(listener, (struct sockaddr *)&address, sizeof address));
    (void)getsockname(listener, (struct sockaddr *)&address, &(socklen_t){sizeof address});
    (void)close(dial()); /* the port is ours, but nobody listens yet */
    show("listen", listen(listener, 1));
    show("bind again", bind(second, (struct sockaddr *)&address, sizeof address));
    show("accept", accept4(listener, NULL, NULL, 0));
    end_in_order(listener);
    end_with_unread_data(listener);
    fill_and_drain(listener);
    use_path(directory);
}
