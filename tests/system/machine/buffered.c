/* The parts of libevent that move bytes between a descriptor and an evbuffer. The evbuffer itself
 * is the real one. */
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <stdlib.h>

#include "tests/system/machine/descriptor.h"

/* As libevent reads at once. */
#define READ_BYTES_MAX 4096u

struct bufferevent {
    struct event *readable;
    struct event *writable;
    struct evbuffer *input;
    struct evbuffer *output;
    bufferevent_data_cb on_input;
    bufferevent_event_cb on_end;
    void *argument;
};

int evutil_closesocket(evutil_socket_t sock)
{
    return descriptor_close(sock);
}

int evbuffer_write(struct evbuffer *buffer, evutil_socket_t fd)
{
    const ssize_t written =
        descriptor_write(fd, evbuffer_pullup(buffer, -1), evbuffer_get_length(buffer));

    if (written > 0) CHECK(evbuffer_drain(buffer, (size_t)written) == 0);
    return (int)written;
}

static void on_readable(evutil_socket_t fd, short what, void *argument)
{
    struct bufferevent *connection = argument;
    uint8_t data[READ_BYTES_MAX];
    const ssize_t got = descriptor_read(fd, data, sizeof data);

    (void)what;
    if (got > 0) {
        CHECK(evbuffer_add(connection->input, data, (size_t)got) == 0);
        connection->on_input(connection, connection->argument);
    } else if (got == 0 || errno != EAGAIN) {
        (void)event_del(connection->readable);
        connection->on_end(connection,
                           BEV_EVENT_READING | (got == 0 ? BEV_EVENT_EOF : BEV_EVENT_ERROR),
                           connection->argument);
    }
}

static void on_writable(evutil_socket_t fd, short what, void *argument)
{
    struct bufferevent *connection = argument;

    (void)what;
    if (evbuffer_write(connection->output, fd) < 0 && errno != EAGAIN)
        connection->on_end(connection, BEV_EVENT_WRITING | BEV_EVENT_ERROR, connection->argument);
    else if (evbuffer_get_length(connection->output) > 0)
        (void)event_add(connection->writable, NULL);
}

struct bufferevent *bufferevent_socket_new(struct event_base *base, evutil_socket_t fd, int options)
{
    struct bufferevent *connection = sim_allocate(sizeof *connection);

    CHECK(options == BEV_OPT_CLOSE_ON_FREE);
    connection->readable = event_new(base, fd, EV_READ | EV_PERSIST, on_readable, connection);
    connection->writable = event_new(base, fd, EV_WRITE, on_writable, connection);
    connection->input = evbuffer_new();
    connection->output = evbuffer_new();
    return connection;
}

void bufferevent_setcb(struct bufferevent *bufev,
                       bufferevent_data_cb readcb,
                       bufferevent_data_cb writecb,
                       bufferevent_event_cb eventcb,
                       void *cbarg)
{
    CHECK(writecb == NULL);
    bufev->on_input = readcb;
    bufev->on_end = eventcb;
    bufev->argument = cbarg;
}

int bufferevent_enable(struct bufferevent *bufev, short event)
{
    CHECK(event == EV_READ);
    return event_add(bufev->readable, NULL);
}

struct evbuffer *bufferevent_get_input(struct bufferevent *bufev)
{
    return bufev->input;
}

size_t bufferevent_read(struct bufferevent *bufev, void *ret_data, size_t size)
{
    return (size_t)evbuffer_remove(bufev->input, ret_data, size);
}

int bufferevent_write(struct bufferevent *bufev, const void *data, size_t size)
{
    (void)event_add(bufev->writable, NULL);
    return evbuffer_add(bufev->output, data, size);
}

static void release(void *argument)
{
    struct bufferevent *connection = argument;

    evbuffer_free(connection->input);
    evbuffer_free(connection->output);
    free(connection);
}

/* As in libevent, a callback that frees the connection may use it until it returns. */
void bufferevent_free(struct bufferevent *bufev)
{
    sim_loop_post(event_get_base(bufev->readable), release, bufev);
    (void)descriptor_close(event_get_fd(bufev->readable));
    event_free(bufev->readable);
    event_free(bufev->writable);
}
