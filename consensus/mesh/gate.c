#include "consensus/mesh/internal.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <event2/event.h>

#include "common/access/access.h"
#include "common/clock.h"
#include "common/congestion.h"
#include "common/format/bucket.h"
#include "common/log.h"

/* Connections taken per call, so that a flood of them does not hold up the loop. */
#define ACCEPTS_PER_TURN 16u

/* Connections the kernel completes while we are busy: every peer at once, and strangers. */
#define BACKLOG 256

/* An answer uses up so many times its own time of the budget. */
#define ANSWER_PRICE 10u

/* As much again is shared out among the addresses, in so many parts: a flood leaves those of the others. */
#define RESERVES 61u

static const struct timeval tick = {.tv_usec = 500000};

enum visit_state { VISIT_NEW, VISIT_HEAD, VISIT_BODY, VISIT_WAITING, VISIT_ANSWER };

struct visit {
    struct gate *gate;
    struct event *event; /* on its socket */
    enum mesh_link kind;
    enum visit_state state;
    struct sockaddr_storage address;
    uint64_t deadline_us;
    struct knock knock;
    uint8_t *data; /* what comes or goes in this state */
    size_t len;
    size_t done;
};

struct gate {
    struct gate_options options;
    struct event *listeners[MESH_LINKS];
    struct event *tick;                     /* while somebody is here, or a listener rests */
    struct visit *visits[MESH_PENDING_MAX]; /* oldest first */
    size_t visits_count;
    uint64_t spent_us; /* until when answers have used up their budget */
    uint64_t reserves_us[RESERVES];
    uint64_t refused;
};

/* ---- one visit ------------------------------------------------------------------------------- */

/* Into the mesh, or with NULL out. */
static void leave(struct visit *visit, struct mesh *mesh)
{
    struct gate *gate = visit->gate;
    const int fd = event_get_fd(visit->event);
    size_t at = 0;

    while (gate->visits[at] != visit)
        at++;
    memmove(&gate->visits[at], &gate->visits[at + 1], (--gate->visits_count - at) * sizeof visit);
    event_free(visit->event);
    if (mesh != NULL)
        mesh_accept(mesh, visit->kind, fd, &visit->address);
    else
        (void)close(fd);
    gate->refused += mesh == NULL && visit->state < VISIT_WAITING;
    free(visit->data);
    free(visit);
}

static void expect(struct visit *visit, enum visit_state state, size_t len)
{
    free(visit->data);
    visit->data = malloc(len + 1);
    CHECK(visit->data != NULL);
    visit->state = state;
    visit->len = len;
    visit->done = 0;
}

static void on_visit(evutil_socket_t fd, short what, void *context);

static uint64_t *reserve_of(const struct visit *visit)
{
    const struct rate_address address = rate_address_of((const struct sockaddr *)&visit->address);
    uint32_t part = 0;

    for (size_t i = 0; i < sizeof address.bytes; i++)
        part = (part * 256 + address.bytes[i]) % RESERVES;
    return &visit->gate->reserves_us[part];
}

static bool begin_answer(struct visit *visit)
{
    struct gate *gate = visit->gate;
    const uint64_t begun_us = clock_now_us();
    const bool is_flood = bucket_used(gate->spent_us, begun_us) > MESH_BUDGET_US;
    const uint64_t price = is_flood ? ANSWER_PRICE * RESERVES : ANSWER_PRICE;
    uint64_t *spent_us = is_flood ? reserve_of(visit) : &gate->spent_us;

    if (bucket_used(*spent_us, begun_us) > MESH_BUDGET_US) return false;
    struct writer answer = writer_make(malloc(KNOCK_BYTES_MAX), KNOCK_BYTES_MAX);
    CHECK(answer.data != NULL);
    visit->knock.body.data = visit->data;
    const bool answers = gate->options.answer(gate->options.context, &answer, &visit->knock);
    if (answers) {
        expect(visit, VISIT_ANSWER, sizeof(uint32_t) + answer.len);
        struct writer writer = writer_make(visit->data, visit->len);
        writer_u32(&writer, (uint32_t)answer.len);
        writer_copy(&writer, answer.data, answer.len);
        (void)event_del(visit->event);
        (void)event_assign(visit->event, gate->options.base, event_get_fd(visit->event),
                           EV_WRITE | EV_PERSIST, on_visit, visit);
        (void)event_add(visit->event, NULL);
    }
    free(answer.data);
    bucket_take(spent_us, u64_min(price * (clock_now_us() - begun_us), MESH_BUDGET_US / 2),
                begun_us);
    return answers;
}

/* All bytes of its state have come or gone. False: the visit is over. */
static bool go_on(struct visit *visit)
{
    if (visit->state == VISIT_ANSWER) return false;
    if (visit->state == VISIT_BODY) return begin_answer(visit);
    if (!knock_read_head(&visit->knock, visit->data)) return false;
    if (visit->knock.kind != KNOCK_LINK) {
        expect(visit, VISIT_BODY, visit->knock.body.len);
        return visit->len > 0 || begin_answer(visit);
    }
    visit->state = VISIT_WAITING;
    (void)event_del(visit->event);
    return true;
}

static void on_visit(evutil_socket_t fd, short what, void *context)
{
    struct visit *visit = context;
    struct gate *gate = visit->gate;
    char first = 0;
    (void)what;

    if (visit->state == VISIT_NEW) {
        if (recv(fd, &first, 1, MSG_PEEK) < 0 && errno == EAGAIN) return;
        if (first != KNOCK_MAGIC[0]) {
            leave(visit, gate->options.find(gate->options.context, NULL));
            return;
        }
        expect(visit, VISIT_HEAD, KNOCK_HEAD_BYTES);
    }
    uint8_t *at = visit->data + visit->done;
    const size_t left = visit->len - visit->done;
    const ssize_t count =
        visit->state == VISIT_ANSWER ? send(fd, at, left, MSG_NOSIGNAL) : recv(fd, at, left, 0);

    if (count < 0 && errno == EAGAIN) return;
    if (count > 0) visit->done += (size_t)count;
    if (count <= 0 || (visit->done == visit->len && !go_on(visit)))
        leave(visit, NULL);
    else if (visit->state == VISIT_WAITING)
        gate_admit(gate);
}

void gate_admit(struct gate *gate)
{
    for (size_t i = gate->visits_count; i > 0; i--) {
        struct visit *visit = gate->visits[i - 1];

        if (visit->state != VISIT_WAITING) continue;
        struct mesh *mesh = gate->options.find(gate->options.context, &visit->knock.committee);
        if (mesh != NULL) leave(visit, mesh);
    }
}

/* ---- the ports ------------------------------------------------------------------------------- */

static void begin_visit(struct gate *gate,
                        enum mesh_link kind,
                        int fd,
                        const struct sockaddr_storage *address)
{
    const struct sockaddr_storage *addresses[MESH_PENDING_MAX];
    struct visit *visit = malloc(sizeof *visit);

    if (gate->visits_count == MESH_PENDING_MAX) {
        for (size_t i = 0; i < MESH_PENDING_MAX; i++)
            addresses[i] = &gate->visits[i]->address;
        leave(gate->visits[mesh_most_crowding(addresses, MESH_PENDING_MAX)], NULL);
    }
    CHECK(visit != NULL);
    *visit = (struct visit){.gate = gate,
                            .kind = kind,
                            .address = *address,
                            .deadline_us = clock_now_us() + MESH_HANDSHAKE_US_MAX};
    visit->event = event_new(gate->options.base, fd, EV_READ | EV_PERSIST, on_visit, visit);
    CHECK(visit->event != NULL);
    (void)event_add(visit->event, NULL);
    gate->visits[gate->visits_count++] = visit;
}

/* The oldest stranger gives its descriptor back; the listener rests until the next tick. */
static void rest(struct gate *gate, enum mesh_link kind)
{
    log_warn("mesh: cannot accept a connection: %s", strerror(errno));
    struct mesh *mesh = gate->options.find(gate->options.context, NULL);

    if (gate->visits_count > 0)
        leave(gate->visits[0], NULL);
    else if (mesh != NULL && !TAILQ_EMPTY(&mesh->pending))
        mesh_connection_kill(TAILQ_FIRST(&mesh->pending), "its descriptor is needed");
    (void)event_del(gate->listeners[kind]);
}

static void on_connection(evutil_socket_t listener, short what, void *context)
{
    struct gate *gate = context;
    const enum mesh_link kind =
        listener == event_get_fd(gate->listeners[MESH_BULK]) ? MESH_BULK : MESH_CONTROL;
    (void)what;

    if (!evtimer_pending(gate->tick, NULL)) (void)evtimer_add(gate->tick, &tick);
    for (uint32_t i = 0; i < ACCEPTS_PER_TURN; i++) {
        struct sockaddr_storage address = {0};
        socklen_t len = sizeof address;
        const int fd =
            accept4(listener, (struct sockaddr *)&address, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM))
            rest(gate, kind);
        if (fd < 0) return;
        if (gate->options.answer != NULL)
            begin_visit(gate, kind, fd, &address);
        else
            mesh_accept(gate->options.find(gate->options.context, NULL), kind, fd, &address);
    }
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct gate *gate = context;
    (void)fd, (void)what;

    for (uint32_t kind = 0; kind < MESH_LINKS; kind++)
        (void)event_add(gate->listeners[kind], NULL);
    while (gate->visits_count > 0 && gate->visits[0]->deadline_us < clock_now_us())
        leave(gate->visits[0], NULL);
    if (gate->visits_count > 0) (void)evtimer_add(gate->tick, &tick);
}

static void close_listener(struct event *listener)
{
    if (listener == NULL) return;
    const int fd = event_get_fd(listener);
    event_free(listener);
    (void)close(fd);
}

enum status gate_listen(struct gate *gate,
                        enum mesh_link link,
                        const struct sockaddr_storage *address,
                        char *error,
                        size_t error_len)
{
    socklen_t len =
        address->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    char text[MESH_ADDRESS_BYTES];
    const int one = 1;

    if (gate->listeners[link] != NULL && memcmp(address, &gate->options.listen[link], len) == 0)
        return OK;
    const int fd = socket(address->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0) congestion_begin(fd);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) != 0 ||
        bind(fd, (const struct sockaddr *)address, len) != 0 || listen(fd, BACKLOG) != 0 ||
        getsockname(fd, (struct sockaddr *)&gate->options.listen[link], &len) != 0) {
        snprintf(error, error_len, "%s: cannot listen on %s: %s",
                 link == MESH_CONTROL ? "primary_listen" : "worker_listen",
                 mesh_address_text(text, address), strerror(errno));
        if (fd >= 0) (void)close(fd);
        return ERR_IO;
    }
    close_listener(gate->listeners[link]);
    gate->listeners[link] =
        event_new(gate->options.base, fd, EV_READ | EV_PERSIST, on_connection, gate);
    CHECK(gate->listeners[link] != NULL);
    (void)event_add(gate->listeners[link], NULL);
    return OK;
}

enum status gate_open(struct gate **ret_gate,
                      const struct gate_options *options,
                      char *error,
                      size_t error_len)
{
    struct gate *gate = calloc(1, sizeof *gate);
    enum status status = OK;

    CHECK(gate != NULL);
    gate->options = *options;
    gate->tick = evtimer_new(options->base, on_tick, gate);
    CHECK(gate->tick != NULL);
    for (uint32_t kind = 0; status == OK && kind < MESH_LINKS; kind++)
        status = gate_listen(gate, (enum mesh_link)kind, &options->listen[kind], error, error_len);
    if (status == OK)
        *ret_gate = gate;
    else
        gate_close(gate);
    return status;
}

void gate_close(struct gate *gate)
{
    if (gate == NULL) return;
    while (gate->visits_count > 0)
        leave(gate->visits[0], NULL);
    for (uint32_t kind = 0; kind < MESH_LINKS; kind++)
        close_listener(gate->listeners[kind]);
    event_free(gate->tick);
    free(gate);
}

const struct sockaddr_storage *gate_address(const struct gate *gate, enum mesh_link link)
{
    return &gate->options.listen[link];
}

uint64_t gate_refused(const struct gate *gate)
{
    return gate->refused;
}
