#include "tests/system/machine/stream.h"

#include <poll.h>
#include <stdlib.h>

#include "tests/system/machine/process.h"

/* What the buffers of both ends hold together. */
#define WINDOW_BYTES (1024u * 1024u)

/* A closed socket stops sending after this time, as with tcp_fin_timeout. */
#define LINGER (60 * SIM_SECOND)

enum segment_kind { SEGMENT_CONNECT, SEGMENT_ACCEPT, SEGMENT_DATA, SEGMENT_END, SEGMENT_RESET };

struct segment {
    enum segment_kind kind;
    uint64_t arrival;
    size_t begin; /* of what is not read yet */
    size_t len;
    struct segment *next;
    uint8_t data[];
};

static void push(struct segments *list, struct segment *segment)
{
    segment->next = NULL;
    *(list->first != NULL ? &list->last->next : &list->first) = segment;
    list->last = segment;
    list->bytes += segment->len;
}

static struct segment *pop(struct segments *list)
{
    struct segment *segment = list->first;

    list->first = segment->next;
    list->bytes -= segment->len - segment->begin;
    return segment;
}

static void clear(struct segments *list)
{
    while (list->first != NULL)
        free(pop(list));
}

/* ---- sending --------------------------------------------------------------------------------- */

static void send_segment(struct socket *socket, enum segment_kind kind, struct bytes data)
{
    const uint64_t delay = sim_network_delay(socket->host, socket->peer->host);
    struct segment *segment = malloc(sizeof *segment + data.len);

    CHECK(segment != NULL);
    *segment =
        (struct segment){.kind = kind,
                         .arrival = sim_now() + (delay == SIM_NEVER ? SIM_RETRANSMIT : delay),
                         .len = data.len};
    if (data.len > 0) memcpy(segment->data, data.data, data.len);
    if (socket->sent.first == NULL) sim_timer_set(&socket->arrival, segment->arrival);
    push(&socket->sent, segment);
}

/* The connection ends here, without a word to the peer. */
static void die(struct socket *socket, int error)
{
    if (socket->state == SOCKET_DEAD) return;
    socket->state = SOCKET_DEAD;
    socket->error = error;
    clear(&socket->sent);
    sim_timer_set(&socket->arrival, SIM_NEVER);
    descriptor_notify(&socket->file);
}

static void send_reset(struct socket *socket)
{
    die(socket, ECONNRESET);
    if (socket->sent.first == NULL) send_segment(socket, SEGMENT_RESET, (struct bytes){0});
}

void stream_send_end(struct socket *socket)
{
    if (socket->state != SOCKET_OPEN || socket->has_sent_end) return;
    socket->has_sent_end = true;
    send_segment(socket, SEGMENT_END, (struct bytes){0});
}

/* ---- arriving -------------------------------------------------------------------------------- */

static void enter_backlog(struct socket *listener, struct socket *socket)
{
    struct socket **link = &listener->backlog;

    while (*link != NULL)
        link = &(*link)->next_in_backlog;
    *link = socket;
    descriptor_notify(&listener->file);
}

static bool listens_at(const struct socket *socket, const struct sockaddr_in *address)
{
    const in_addr_t ip = socket->address.sin_addr.s_addr;

    return socket->state == SOCKET_LISTENING && socket->family == AF_INET &&
           socket->address.sin_port == address->sin_port &&
           (ip == INADDR_ANY || ip == address->sin_addr.s_addr);
}

static void enter_host(struct socket *socket)
{
    socket->next_of_host = socket->host->sockets;
    socket->host->sockets = socket;
}

static void take_connection(struct socket *socket)
{
    struct socket *listener = socket->host->sockets;

    while (listener != NULL && !listens_at(listener, &socket->address))
        listener = listener->next_of_host;
    if (listener == NULL) {
        send_reset(socket);
        return;
    }
    socket->state = SOCKET_OPEN;
    socket->closed_at = SIM_NEVER;
    enter_host(socket);
    enter_backlog(listener, socket);
    send_segment(socket, SEGMENT_ACCEPT, (struct bytes){0});
}

static int error_of_reset(const struct socket *socket)
{
    if (socket->state == SOCKET_CONNECTING) return ECONNREFUSED;
    return socket->has_received_end ? EPIPE : ECONNRESET;
}

static void receive(struct socket *socket, struct segment *segment)
{
    const enum segment_kind kind = segment->kind;
    const bool is_closed = socket->closed_at != SIM_NEVER;

    if (kind == SEGMENT_CONNECT) {
        take_connection(socket);
    } else if (kind == SEGMENT_RESET) {
        die(socket, error_of_reset(socket));
    } else if (socket->state == SOCKET_DEAD || (is_closed && kind != SEGMENT_END)) {
        send_reset(socket);
    } else if (kind == SEGMENT_DATA) {
        push(&socket->received, segment);
        segment = NULL;
    } else {
        socket->state = SOCKET_OPEN;
        socket->has_received_end = kind == SEGMENT_END;
    }
    free(segment);
    descriptor_notify(&socket->file);
}

static void on_arrival(void *argument)
{
    struct socket *socket = argument;

    if (sim_network_delay(socket->host, socket->peer->host) == SIM_NEVER) {
        if (u64_minus(sim_now(), socket->closed_at) < LINGER) {
            sim_timer_set(&socket->arrival, sim_now() + SIM_RETRANSMIT);
        } else {
            die(socket, ETIMEDOUT);
            clear(&socket->sent);
        }
        return;
    }
    while (socket->sent.first != NULL && socket->sent.first->arrival <= sim_now())
        receive(socket->peer, pop(&socket->sent));
    if (socket->sent.first != NULL) sim_timer_set(&socket->arrival, socket->sent.first->arrival);
}

/* ---- connecting ------------------------------------------------------------------------------ */

static struct socket *allocate_socket(struct sim_host *host, int family)
{
    struct socket *socket = sim_allocate(sizeof *socket);

    socket->host = host;
    socket->family = family;
    socket->address.sin_family = AF_INET;
    socket->arrival = (struct sim_timer){.callback = on_arrival, .argument = socket};
    return socket;
}

struct socket *stream_new_socket(struct sim_host *host, int family)
{
    struct socket *socket = allocate_socket(host, family);

    socket->closed_at = SIM_NEVER;
    enter_host(socket);
    return socket;
}

void stream_connect(struct socket *socket, struct sim_host *host, struct sockaddr_in address)
{
    socket->state = SOCKET_CONNECTING;
    socket->peer = allocate_socket(host, AF_INET);
    socket->peer->peer = socket;
    socket->peer->address = address;
    socket->peer->closed_at = sim_now();
    send_segment(socket, SEGMENT_CONNECT, (struct bytes){0});
}

struct socket *stream_connect_locally(struct socket *socket, struct socket *listener)
{
    struct socket *peer = stream_new_socket(socket->host, AF_UNIX);

    socket->peer = peer;
    peer->peer = socket;
    socket->state = peer->state = SOCKET_OPEN;
    if (listener != NULL) enter_backlog(listener, peer);
    return peer;
}

static void reset_toward(struct sim_host *host, const struct sim_host *other)
{
    for (struct socket *socket = host->sockets; socket != NULL; socket = socket->next_of_host) {
        if (socket->family == AF_INET && socket->peer != NULL && socket->peer->host == other)
            die(socket, ECONNRESET);
    }
}

void sim_network_reset(struct sim_host *one, struct sim_host *other)
{
    reset_toward(one, other);
    reset_toward(other, one);
}

/* ---- as a descriptor ------------------------------------------------------------------------- */

static size_t room_of(const struct socket *socket)
{
    return u64_minus(WINDOW_BYTES, socket->sent.bytes + socket->peer->received.bytes);
}

static int take_error(struct socket *socket)
{
    const int error = socket->error;

    socket->error = 0;
    return fail_with(error);
}

static ssize_t stream_read(struct sim_file *file, void *ret_data, size_t len)
{
    struct socket *socket = (struct socket *)file;
    struct segments *list = &socket->received;
    size_t done = 0;

    if (socket->peer == NULL) return fail_with(ENOTCONN);
    if (list->first == NULL) {
        if (socket->error != 0 && !socket->has_received_end) return take_error(socket);
        return socket->has_received_end || socket->state == SOCKET_DEAD ? 0 : fail_with(EAGAIN);
    }
    if (room_of(socket->peer) == 0) descriptor_notify(&socket->peer->file);
    while (done < len && list->first != NULL) {
        struct segment *segment = list->first;
        const size_t count = u64_min(len - done, segment->len - segment->begin);

        memcpy((uint8_t *)ret_data + done, segment->data + segment->begin, count);
        done += count;
        segment->begin += count;
        list->bytes -= count;
        if (segment->begin == segment->len) free(pop(list));
    }
    return (ssize_t)done;
}

ssize_t stream_peek(struct socket *socket, void *ret_data, size_t len)
{
    const struct segment *segment = socket->received.first;

    if (segment == NULL) return stream_read(&socket->file, ret_data, len);
    const size_t count = u64_min(len, segment->len - segment->begin);
    memcpy(ret_data, segment->data + segment->begin, count);
    return (ssize_t)count;
}

static ssize_t stream_write(struct sim_file *file, const void *data, size_t len)
{
    struct socket *socket = (struct socket *)file;

    if (socket->error != 0) return take_error(socket);
    if (socket->peer == NULL) return fail_with(ENOTCONN);
    if (socket->state == SOCKET_DEAD || socket->has_sent_end) return fail_with(EPIPE);
    if (socket->state == SOCKET_CONNECTING || room_of(socket) == 0) return fail_with(EAGAIN);
    const size_t count = u64_min(len, room_of(socket));
    sim_hash_add(data, count);
    if (count > 0) send_segment(socket, SEGMENT_DATA, (struct bytes){data, count});
    return (ssize_t)count;
}

static int stream_ready(const struct sim_file *file)
{
    const struct socket *socket = (const struct socket *)file;
    const bool has_input = socket->received.first != NULL || socket->has_received_end;

    if (socket->state == SOCKET_DEAD)
        return POLLIN | POLLOUT | POLLHUP | (socket->error != 0 ? POLLERR : 0);
    if (socket->state != SOCKET_OPEN) return socket->backlog != NULL ? POLLIN : 0;
    return (has_input ? POLLIN : 0) | (room_of(socket) > 0 ? POLLOUT : 0);
}

static void leave_host(struct socket *socket)
{
    struct socket **link = &socket->host->sockets;

    while (*link != socket)
        link = &(*link)->next_of_host;
    *link = socket->next_of_host;
    socket->closed_at = sim_now();
}

/* As on Linux, closing with unread data resets the connection. */
static void hang_up(struct socket *socket, bool has_lost_power)
{
    leave_host(socket);
    if (has_lost_power || socket->state != SOCKET_OPEN)
        die(socket, ECONNRESET);
    else if (socket->received.first != NULL)
        send_reset(socket);
    else
        stream_send_end(socket);
    clear(&socket->received);
    if (socket->peer != NULL) descriptor_notify(&socket->peer->file);
}

static void stream_close(struct sim_file *file)
{
    struct socket *socket = (struct socket *)file;

    for (struct socket *waiting = socket->backlog; waiting; waiting = waiting->next_in_backlog)
        hang_up(waiting, file->process->has_lost_power);
    hang_up(socket, file->process->has_lost_power);
}

const struct file_kind stream_kind = {.read = stream_read,
                                      .write = stream_write,
                                      .ready = stream_ready,
                                      .close = stream_close};
