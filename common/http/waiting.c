#include "common/http/waiting.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "common/config/config.h"

#define CONNECTIONS_MAX 256u
#define BYTES_MAX       (64u * 1024u * 1024u)

struct waiting {
    struct waiting *next; /* the longest waiting first */
    struct waiting *previous;
    struct waiting_room *room;
    struct rate_address address;
    int fd;
    size_t bytes;   /* for it to take */
    bool is_served; /* or cut already */
    bool is_stream;
    const char *refusal; /* NULL: within the limits */
};

/* Invariant: `bytes` is the sum over the ring. */
struct waiting_room {
    pthread_mutex_t lock;
    struct waiting ring; /* its head */
    uint32_t most;
    size_t bytes;
};

struct waiting_room *waiting_room_new(void)
{
    struct waiting_room *room = calloc(1, sizeof *room);
    struct rlimit limit;

    CHECK(room != NULL && pthread_mutex_init(&room->lock, NULL) == 0);
    room->ring.next = room->ring.previous = &room->ring;
    /* At least half of the descriptors are for everything else; who is cut is not gone at once. */
    CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    room->most = (uint32_t)u64_min(CONNECTIONS_MAX, limit.rlim_cur / 4 + 1);
    return room;
}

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

void waiting_room_free(struct waiting_room *room)
{
    CHECK(room->ring.next == &room->ring);
    pthread_mutex_destroy(&room->lock);
    free(room);
}

static void append(struct waiting_room *room, struct waiting *waiting, size_t bytes)
{
    waiting->next = &room->ring;
    waiting->previous = room->ring.previous;
    waiting->previous->next = waiting;
    room->ring.previous = waiting;
    waiting->bytes = bytes;
    room->bytes += bytes;
}

static void leave(struct waiting_room *room, struct waiting *waiting)
{
    waiting->next->previous = waiting->previous;
    waiting->previous->next = waiting->next;
    room->bytes -= waiting->bytes;
}

static void cut(struct waiting_room *room, struct waiting *waiting)
{
    (void)shutdown(waiting->fd, SHUT_RDWR);
    waiting->is_served = true;
    room->bytes -= waiting->bytes;
    waiting->bytes = 0;
}

/* The first that waits: of one address, or of any when it is NULL. `ret_count`: how many there are, served or not. */
static struct waiting *first(struct waiting_room *room,
                             const struct rate_address *address,
                             uint32_t *ret_count)
{
    struct waiting *found = NULL;

    *ret_count = 0;
    for (struct waiting *one = room->ring.next; one != &room->ring; one = one->next) {
        if (one->refusal != NULL) continue;
        if (address != NULL && memcmp(&one->address, address, sizeof *address) != 0) continue;
        (*ret_count)++;
        if (found == NULL && !one->is_served) found = one;
    }
    return found;
}

static void limit_refused(struct waiting_room *room)
{
    uint32_t count = 0;

    for (struct waiting *one = room->ring.previous; one != &room->ring; one = one->previous) {
        if (one->refusal != NULL && ++count > room->most / 8 + 1) cut(room, one);
    }
}

/* Cuts the longest waiting, or refuses the new one when all others are being served. */
static void make_place(struct waiting_room *room, struct waiting *waiting, bool is_proxy)
{
    uint32_t count;
    struct waiting *longest = first(room, &waiting->address, &count);
    const char *refusal = "too many connections from this address";

    if (is_proxy || count <= (room->most + 1) / 2) {
        longest = first(room, NULL, &count);
        if (count <= room->most) return;
        refusal = "too many connections to this server";
    }
    if (longest == waiting) {
        waiting->refusal = refusal;
        limit_refused(room);
    } else {
        cut(room, longest);
    }
}

struct waiting *waiting_enter(struct waiting_room *room, int fd, const struct sockaddr *peer)
{
    struct waiting *waiting = calloc(1, sizeof *waiting);

    CHECK(waiting != NULL);
    waiting->room = room;
    if (peer != NULL) waiting->address = rate_address_of(peer);
    waiting->fd = fd;
    pthread_mutex_lock(&room->lock);
    append(room, waiting, 0);
    make_place(room, waiting, peer == NULL);
    pthread_mutex_unlock(&room->lock);
    return waiting;
}

void waiting_set_client(struct waiting *waiting, const struct sockaddr *client)
{
    pthread_mutex_lock(&waiting->room->lock);
    waiting->address = rate_address_of(client);
    pthread_mutex_unlock(&waiting->room->lock);
}

void waiting_leave(struct waiting *waiting)
{
    struct waiting_room *room = waiting->room;

    pthread_mutex_lock(&room->lock);
    leave(room, waiting);
    pthread_mutex_unlock(&room->lock);
    free(waiting);
}

const char *waiting_refusal(const struct waiting *waiting)
{
    return waiting->refusal;
}

void waiting_serve(struct waiting *waiting)
{
    pthread_mutex_lock(&waiting->room->lock);
    waiting->is_served = true;
    pthread_mutex_unlock(&waiting->room->lock);
}

void waiting_again(struct waiting *waiting, size_t bytes)
{
    struct waiting_room *room = waiting->room;

    pthread_mutex_lock(&room->lock);
    leave(room, waiting);
    /* One reply of any size leaves room for small ones, but not for a second like it. */
    append(room, waiting, u64_min(bytes, BYTES_MAX / 4 * 3));
    waiting->is_served = waiting->is_stream = false;
    for (struct waiting *one = room->ring.next; room->bytes > BYTES_MAX && one != waiting;
         one = one->next) {
        if (one->bytes > 0) cut(room, one);
    }
    pthread_mutex_unlock(&room->lock);
}

static const char *stream_refusal(const struct waiting_room *room,
                                  const struct rate_address *address)
{
    const uint32_t most = room->most * WAITING_STREAMS_MAX / CONNECTIONS_MAX;
    uint32_t all = 0, own = 0;

    for (const struct waiting *one = room->ring.next; one != &room->ring; one = one->next) {
        all += one->is_stream;
        own += one->is_stream && memcmp(&one->address, address, sizeof *address) == 0;
    }
    if (own >= most / 2) return "too many streams from this address";
    return all >= most ? "too many streams on this server" : NULL;
}

const char *waiting_stream(struct waiting *waiting)
{
    struct waiting_room *room = waiting->room;

    pthread_mutex_lock(&room->lock);
    const char *refusal = stream_refusal(room, &waiting->address);
    waiting->is_stream = refusal == NULL;
    pthread_mutex_unlock(&room->lock);
    return refusal;
}
