#include "common/http/conduit.h"

#include <event2/buffer.h>
#include <event2/event.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdlib.h>

#include "common/http/exchange.h"
#include "common/mailbox.h"

/* Without a limit, the kernel keeps megabytes for each client that reads nothing. Bytes in flight do not count. */
#define UNSENT_BYTES_MAX 32768

struct conduit {
    TAILQ_ENTRY(conduit) link; /* in `changed` */
    TAILQ_ENTRY(conduit) in_due;
    struct conduits *conduits;
    struct event *event;       /* NULL: the writer has closed */
    struct exchange *exchange; /* NULL: the client has left */
    struct evbuffer *bytes;
    uint64_t taken;
    bool is_full;
    bool is_suspended; /* the connection */
    bool is_changed;
    bool is_due;
};

struct conduits {
    pthread_mutex_t lock;          /* also of each conduit */
    TAILQ_HEAD(, conduit) changed; /* whose writers have yet to be told */
    size_t bytes;
    struct mailbox *bell;
    struct event *ring;

    /* Their connections resume together after the loop's present callbacks, which takes far fewer turns of the poller. */
    TAILQ_HEAD(, conduit) due;
    struct event *resuming;
};

/* With the lock. */
static void resume(struct conduit *conduit)
{
    if (conduit->is_due) TAILQ_REMOVE(&conduit->conduits->due, conduit, in_due);
    if (conduit->is_suspended && conduit->exchange != NULL)
        poller_resume(conduit->exchange->server->poller, &conduit->exchange->suspension);
    conduit->is_suspended = conduit->is_due = false;
}

static void on_resuming(evutil_socket_t fd, short what, void *context)
{
    struct conduits *conduits = context;

    (void)fd;
    (void)what;
    pthread_mutex_lock(&conduits->lock);
    while (!TAILQ_EMPTY(&conduits->due))
        resume(TAILQ_FIRST(&conduits->due));
    pthread_mutex_unlock(&conduits->lock);
}

static void on_ring(evutil_socket_t fd, short what, void *context)
{
    struct conduits *conduits = context;
    struct conduit *conduit;

    (void)fd;
    (void)what;
    mailbox_drain_fd(conduits->bell);
    pthread_mutex_lock(&conduits->lock);
    while (mailbox_take(conduits->bell) != NULL) {
    }
    while ((conduit = TAILQ_FIRST(&conduits->changed)) != NULL) {
        TAILQ_REMOVE(&conduits->changed, conduit, link);
        conduit->is_changed = false;
        event_active(conduit->event, EV_TIMEOUT, 0);
    }
    pthread_mutex_unlock(&conduits->lock);
}

struct conduits *conduits_new(struct event_base *base)
{
    struct conduits *conduits = calloc(1, sizeof *conduits);

    CHECK(conduits != NULL && pthread_mutex_init(&conduits->lock, NULL) == 0);
    TAILQ_INIT(&conduits->changed);
    TAILQ_INIT(&conduits->due);
    CHECK((conduits->resuming = event_new(base, -1, 0, on_resuming, conduits)) != NULL);
    CHECK(mailbox_open(&conduits->bell, 1) == OK);
    conduits->ring =
        event_new(base, mailbox_fd(conduits->bell), EV_READ | EV_PERSIST, on_ring, conduits);
    CHECK(conduits->ring != NULL && event_add(conduits->ring, NULL) == 0);
    return conduits;
}

void conduits_free(struct conduits *conduits)
{
    if (conduits == NULL) return;
    event_free(conduits->ring);
    event_free(conduits->resuming);
    mailbox_close(conduits->bell);
    pthread_mutex_destroy(&conduits->lock);
    free(conduits);
}

/* ---- with the lock --------------------------------------------------------------------------- */

static void tell_writer(struct conduit *conduit)
{
    if (conduit->is_changed || conduit->event == NULL) return;
    conduit->is_changed = true;
    TAILQ_INSERT_TAIL(&conduit->conduits->changed, conduit, link);
    (void)mailbox_post(conduit->conduits->bell, conduit->conduits); /* full: it rings already */
}

static struct conduit_state judge(struct conduit *conduit)
{
    const size_t held = evbuffer_get_length(conduit->bytes);
    const size_t most =
        conduit->conduits->bytes < CONDUITS_AMPLE_BYTES_MAX ? CONDUIT_BYTES_MAX : CONDUIT_BYTES_MIN;

    conduit->is_full |= held >= most;
    return (struct conduit_state){.is_left = conduit->exchange == NULL,
                                  .room = conduit->is_full ? 0 : most - held,
                                  .taken = conduit->taken};
}

/* Frees the conduit if both ends are gone. */
static void unlock(struct conduit *conduit)
{
    const bool is_over = conduit->event == NULL && conduit->exchange == NULL;

    pthread_mutex_unlock(&conduit->conduits->lock);
    if (!is_over) return;
    evbuffer_free(conduit->bytes);
    free(conduit);
}

/* ---- the connection's end -------------------------------------------------------------------- */

static ssize_t read_body(void *context, uint64_t position, char *buffer, size_t capacity)
{
    struct exchange *exchange = context;
    struct conduit *conduit = exchange->conduit;

    (void)position;
    pthread_mutex_lock(&conduit->conduits->lock);
    ssize_t len = evbuffer_remove(conduit->bytes, buffer, capacity);
    CHECK(len >= 0);
    conduit->conduits->bytes -= (size_t)len;
    conduit->taken += (uint64_t)len;
    if (len > 0) {
        exchange->has_newline = buffer[len - 1] == '\n';
    } else if (conduit->event == NULL) {
        len = exchange->is_json && !exchange->has_newline ? MHD_CONTENT_READER_END_WITH_ERROR
                                                          : MHD_CONTENT_READER_END_OF_STREAM;
    } else {
        conduit->is_suspended = true;
        poller_suspend(exchange->server->poller, &exchange->suspension, exchange->connection);
    }
    if (conduit->is_full) {
        conduit->is_full = evbuffer_get_length(conduit->bytes) > 0;
        if (!conduit->is_full) tell_writer(conduit);
    }
    pthread_mutex_unlock(&conduit->conduits->lock);
    return len;
}

void conduit_leave(struct conduit *conduit)
{
    if (conduit == NULL) return;
    pthread_mutex_lock(&conduit->conduits->lock);
    const size_t held = evbuffer_get_length(conduit->bytes);
    conduit->conduits->bytes -= held;
    CHECK(evbuffer_drain(conduit->bytes, held) == 0);
    conduit->exchange = NULL;
    tell_writer(conduit);
    unlock(conduit);
}

/* ---- the writer's end ------------------------------------------------------------------------ */

struct conduit *conduit_open(struct http_request *request, bool is_json, struct event *event)
{
    struct exchange *exchange = request->exchange;

    if (exchange->is_left) {
        exchange_free(exchange);
        return NULL;
    }
    struct conduit *conduit = malloc(sizeof *conduit);
    CHECK(conduit != NULL && exchange->is_with_handler);
    *conduit = (struct conduit){.conduits = exchange->server->conduits,
                                .event = event,
                                .exchange = exchange,
                                .bytes = evbuffer_new()};
    CHECK(conduit->bytes != NULL);
    (void)setsockopt(
        MHD_get_connection_info(exchange->connection, MHD_CONNECTION_INFO_CONNECTION_FD)
            ->connect_fd,
        IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){UNSENT_BYTES_MAX}, sizeof(int));
    exchange->conduit = conduit;
    exchange->is_json = is_json;
    exchange_reply_stream(exchange, is_json ? "application/json" : "text/event-stream", read_body);
    return conduit;
}

void conduit_close(struct conduit *conduit)
{
    pthread_mutex_lock(&conduit->conduits->lock);
    if (conduit->is_changed) TAILQ_REMOVE(&conduit->conduits->changed, conduit, link);
    conduit->event = NULL;
    resume(conduit);
    unlock(conduit);
}

struct conduit_state conduit_write(struct conduit *conduit, struct evbuffer *bytes)
{
    const size_t len = evbuffer_get_length(bytes);

    pthread_mutex_lock(&conduit->conduits->lock);
    if (conduit->exchange == NULL) {
        CHECK(evbuffer_drain(bytes, len) == 0);
    } else if (len > 0) {
        CHECK(evbuffer_add_buffer(conduit->bytes, bytes) == 0);
        conduit->conduits->bytes += len;
        if (conduit->is_suspended && !conduit->is_due) {
            conduit->is_due = true;
            TAILQ_INSERT_TAIL(&conduit->conduits->due, conduit, in_due);
            event_active(conduit->conduits->resuming, EV_TIMEOUT, 0);
        }
    }
    const struct conduit_state state = judge(conduit);
    pthread_mutex_unlock(&conduit->conduits->lock);
    return state;
}

struct conduit_state conduit_state(struct conduit *conduit)
{
    pthread_mutex_lock(&conduit->conduits->lock);
    const struct conduit_state state = judge(conduit);
    pthread_mutex_unlock(&conduit->conduits->lock);
    return state;
}
