#include "common/http/waiting.h"

#include <fcntl.h>
#include <pthread.h>
#include <search.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/config/config.h"

#define CONNECTIONS_DEFAULT 256u
#define REFUSED_MAX         33u
#define BYTES_MAX           (64u * 1024u * 1024u)

/* An observer has a second descriptor for each request that it forwards. */
#define DESCRIPTORS_MAX (4u * WAITING_CONNECTIONS_MAX)

#define ADDRESS_IS_FULL "too many connections from this address"

TAILQ_HEAD(queue, waiting); /* the longest waiting first */

struct client {
    struct rate_address address; /* first: the tree's key */
    uint32_t number;
    uint32_t references;
    uint32_t connections; /* that it has opened itself, without the refused ones */
    uint32_t served;
    uint32_t streams;
    struct queue idle;
};

enum state { IDLE, SERVED, REFUSED, CUT };

struct waiting {
    TAILQ_ENTRY(waiting) in_room; /* in `idle` or `refused` */
    TAILQ_ENTRY(waiting) in_peer; /* in `idle` */
    TAILQ_ENTRY(waiting) in_owing;
    struct waiting_room *room;
    struct client *peer;   /* NULL: a trusted proxy */
    struct client *client; /* of its request; NULL: not named */
    int fd;
    enum state state;
    size_t bytes; /* for it to take */
    bool is_stream;
    const char *refusal; /* NULL: within the limits */
};

/* Invariants: `owing` has those with bytes, and `bytes` is their sum. A cut connection counts until it leaves. */
struct waiting_room {
    pthread_mutex_t lock;
    uint32_t most;
    uint32_t most_of_address;
    void *clients; /* a tree */
    uint32_t next_number;
    struct queue idle, refused, owing;
    uint32_t connections; /* without the refused ones */
    uint32_t refused_count;
    uint32_t served;
    uint32_t streams;
    size_t bytes;
};

/* ---- descriptors ----------------------------------------------------------------------------- */

enum status waiting_check_descriptors(struct error_line *error)
{
    struct rlimit limit;

    CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    if (limit.rlim_cur < WAITING_DESCRIPTORS_MIN && limit.rlim_max >= WAITING_DESCRIPTORS_MIN) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
    if (limit.rlim_cur >= WAITING_DESCRIPTORS_MIN) return OK;
    return error_line_set(
        error, ERR_IO,
        "this process may open %llu files, and needs %u: raise the limit (ulimit -n, "
        "LimitNOFILE)",
        (unsigned long long)limit.rlim_cur, WAITING_DESCRIPTORS_MIN);
}

uint32_t waiting_raise_descriptors(void)
{
    struct rlimit limit;

    CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    const struct rlimit raised = {u64_min(limit.rlim_max, DESCRIPTORS_MAX), limit.rlim_max};
    if (raised.rlim_cur > limit.rlim_cur && setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
    return (uint32_t)u64_min(limit.rlim_cur, DESCRIPTORS_MAX);
}

int waiting_move_descriptor(int fd, int min)
{
    const int copy = fd >= 0 && fd < min ? fcntl(fd, F_DUPFD_CLOEXEC, min) : -1;

    if (copy < 0) return fd;
    (void)close(fd);
    return copy;
}

/* ---- the room -------------------------------------------------------------------------------- */

struct waiting_room *waiting_room_new(uint32_t connections)
{
    struct waiting_room *room = calloc(1, sizeof *room);
    struct rlimit limit;

    CHECK(room != NULL && pthread_mutex_init(&room->lock, NULL) == 0);
    TAILQ_INIT(&room->idle);
    TAILQ_INIT(&room->refused);
    TAILQ_INIT(&room->owing);
    if (connections > 0) {
        room->most = (uint32_t)u64_min(connections, WAITING_CONNECTIONS_MAX);
        room->most_of_address = room->most - room->most * 3 / 32;
        return room;
    }
    /* At least half of the descriptors are for everything else; who is cut is not gone at once. */
    CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    room->most = (uint32_t)u64_min(CONNECTIONS_DEFAULT, limit.rlim_cur / 4 + 1);
    room->most_of_address = (room->most + 1) / 2;
    return room;
}

void waiting_room_free(struct waiting_room *room)
{
    CHECK(room->clients == NULL && room->connections == 0);
    pthread_mutex_destroy(&room->lock);
    free(room);
}

uint32_t waiting_room_places(const struct waiting_room *room)
{
    return room->most;
}

uint32_t waiting_room_client_places(const struct waiting_room *room)
{
    return room->most - room->most / 8;
}

/* ---- clients --------------------------------------------------------------------------------- */

static int compare_addresses(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct rate_address));
}

static struct client *client_retain(struct waiting_room *room, const struct sockaddr *socket)
{
    const struct rate_address address = rate_address_of(socket);
    struct client *const *found = tfind(&address, &room->clients, compare_addresses);
    struct client *client = found != NULL ? *found : calloc(1, sizeof *client);

    CHECK(client != NULL);
    if (client->references++ > 0) return client;
    client->address = address;
    client->number = room->next_number++;
    TAILQ_INIT(&client->idle);
    CHECK(tsearch(client, &room->clients, compare_addresses) != NULL);
    return client;
}

static void client_release(struct waiting_room *room, struct client *client)
{
    if (client == NULL || --client->references > 0) return;
    (void)tdelete(client, &room->clients, compare_addresses);
    free(client);
}

/* ---- connections ----------------------------------------------------------------------------- */

/* Takes it out of the queues and counts of its state, which becomes CUT. */
static void unlist(struct waiting_room *room, struct waiting *waiting)
{
    if (waiting->bytes > 0) TAILQ_REMOVE(&room->owing, waiting, in_owing);
    room->bytes -= waiting->bytes;
    waiting->bytes = 0;
    if (waiting->state == IDLE) {
        TAILQ_REMOVE(&room->idle, waiting, in_room);
        if (waiting->peer != NULL) TAILQ_REMOVE(&waiting->peer->idle, waiting, in_peer);
    } else if (waiting->state == REFUSED) {
        TAILQ_REMOVE(&room->refused, waiting, in_room);
        room->refused_count--;
    } else if (waiting->state == SERVED) {
        room->served--;
        room->streams -= waiting->is_stream;
        waiting->client->served--;
        waiting->client->streams -= waiting->is_stream;
        waiting->is_stream = false;
    }
    waiting->state = CUT;
}

static void list_as_idle(struct waiting_room *room, struct waiting *waiting)
{
    waiting->state = IDLE;
    TAILQ_INSERT_TAIL(&room->idle, waiting, in_room);
    if (waiting->peer != NULL) TAILQ_INSERT_TAIL(&waiting->peer->idle, waiting, in_peer);
}

static void cut(struct waiting_room *room, struct waiting *waiting)
{
    (void)shutdown(waiting->fd, SHUT_RDWR);
    unlist(room, waiting);
}

/* Cuts the longest waiting. Returns the refusal of the new one when all others are being served. */
static const char *make_place(struct waiting_room *room, const struct client *peer)
{
    const bool is_address_full = peer != NULL && peer->connections >= room->most_of_address;
    struct waiting *longest = TAILQ_FIRST(is_address_full ? &peer->idle : &room->idle);

    if (!is_address_full && room->connections < room->most) return NULL;
    if (longest == NULL)
        return is_address_full ? ADDRESS_IS_FULL : "too many connections to this server";
    cut(room, longest);
    return NULL;
}

struct waiting *waiting_enter(struct waiting_room *room, int fd, const struct sockaddr *peer)
{
    struct waiting *waiting = calloc(1, sizeof *waiting);

    CHECK(waiting != NULL);
    waiting->room = room;
    waiting->fd = fd;
    pthread_mutex_lock(&room->lock);
    if (peer != NULL) waiting->peer = client_retain(room, peer);
    waiting->refusal = make_place(room, waiting->peer);
    if (waiting->refusal == NULL) {
        room->connections++;
        if (waiting->peer != NULL) waiting->peer->connections++;
        list_as_idle(room, waiting);
    } else {
        waiting->state = REFUSED;
        TAILQ_INSERT_TAIL(&room->refused, waiting, in_room);
        if (++room->refused_count > u64_min(room->most / 8 + 1, REFUSED_MAX))
            cut(room, TAILQ_FIRST(&room->refused));
    }
    pthread_mutex_unlock(&room->lock);
    return waiting;
}

void waiting_set_client(struct waiting *waiting, const struct sockaddr *client)
{
    struct waiting_room *room = waiting->room;

    pthread_mutex_lock(&room->lock);
    CHECK(waiting->state != SERVED);
    struct client *before = waiting->client;
    waiting->client = client_retain(room, client);
    client_release(room, before);
    pthread_mutex_unlock(&room->lock);
}

void waiting_leave(struct waiting *waiting)
{
    struct waiting_room *room = waiting->room;

    pthread_mutex_lock(&room->lock);
    unlist(room, waiting);
    room->connections -= waiting->refusal == NULL;
    if (waiting->peer != NULL) waiting->peer->connections -= waiting->refusal == NULL;
    client_release(room, waiting->peer);
    client_release(room, waiting->client);
    pthread_mutex_unlock(&room->lock);
    free(waiting);
}

const char *waiting_refusal(const struct waiting *waiting)
{
    return waiting->refusal;
}

const char *waiting_serve(struct waiting *waiting)
{
    struct waiting_room *room = waiting->room;
    const char *refusal = NULL;

    CHECK(waiting->client != NULL);
    pthread_mutex_lock(&room->lock);
    if (waiting->state != IDLE) {
        refusal = "this connection has waited too long";
    } else if (waiting->client->served >= room->most_of_address) {
        refusal = ADDRESS_IS_FULL;
    } else {
        unlist(room, waiting);
        waiting->state = SERVED;
        waiting->client->served++;
        room->served++;
    }
    pthread_mutex_unlock(&room->lock);
    return refusal;
}

void waiting_again(struct waiting *waiting, size_t bytes)
{
    struct waiting_room *room = waiting->room;

    pthread_mutex_lock(&room->lock);
    if (waiting->state == IDLE || waiting->state == SERVED) {
        unlist(room, waiting);
        list_as_idle(room, waiting);
        /* One reply of any size leaves room for small ones, but not for a second like it. */
        waiting->bytes = u64_min(bytes, BYTES_MAX / 4 * 3);
        room->bytes += waiting->bytes;
        while (room->bytes > BYTES_MAX)
            cut(room, TAILQ_FIRST(&room->owing));
        if (bytes > 0) TAILQ_INSERT_TAIL(&room->owing, waiting, in_owing);
    }
    pthread_mutex_unlock(&room->lock);
}

bool waiting_may_stay(const struct waiting *waiting)
{
    struct waiting_room *room = waiting->room;

    pthread_mutex_lock(&room->lock);
    const bool may_stay = waiting->client->served <= waiting_room_client_places(room) &&
                          room->served <= room->most - room->most / 32;
    pthread_mutex_unlock(&room->lock);
    return may_stay;
}

uint32_t waiting_client_number(const struct waiting *waiting)
{
    return waiting->client->number;
}

uint32_t waiting_client_served(const struct waiting *waiting)
{
    pthread_mutex_lock(&waiting->room->lock);
    const uint32_t served = waiting->client->served;
    pthread_mutex_unlock(&waiting->room->lock);
    return served;
}

uint32_t waiting_client_streams(const struct waiting *waiting)
{
    pthread_mutex_lock(&waiting->room->lock);
    const uint32_t streams = waiting->client->streams;
    pthread_mutex_unlock(&waiting->room->lock);
    return streams;
}

static const char *judge_stream(const struct waiting *waiting, bool is_local)
{
    const struct waiting_room *room = waiting->room;
    const uint64_t kept = u64_max(room->most / 8, u64_min(room->most, CONNECTIONS_DEFAULT) / 4);
    const uint64_t most = room->most - kept;

    if (!is_local && waiting->client->streams >= most / 2)
        return "too many streams from this address";
    return room->streams >= most ? "too many streams on this server" : NULL;
}

const char *waiting_stream_refusal(const struct waiting *waiting, bool is_local)
{
    pthread_mutex_lock(&waiting->room->lock);
    const char *refusal = judge_stream(waiting, is_local);
    pthread_mutex_unlock(&waiting->room->lock);
    return refusal;
}

const char *waiting_stream(struct waiting *waiting, bool is_local)
{
    struct waiting_room *room = waiting->room;

    pthread_mutex_lock(&room->lock);
    CHECK(waiting->state == SERVED);
    const char *refusal = judge_stream(waiting, is_local);
    waiting->is_stream = refusal == NULL;
    waiting->client->streams += waiting->is_stream;
    room->streams += waiting->is_stream;
    pthread_mutex_unlock(&room->lock);
    return refusal;
}
