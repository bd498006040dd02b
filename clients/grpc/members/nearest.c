#include "clients/grpc/members/nearest.h"

#include <event2/event.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"

/* Later places of the roster are not probed. */
#define PLACES_MAX 64u

#define TIMEOUT_MS 1500u
#define AVOID_US   60000000u

/* Another server must be nearer by this much, so that equally near ones do not take turns. */
#define MARGIN_US 5000u

#define NO_ANSWER UINT64_MAX

static const struct timeval period = {2, 0};

struct server {
    struct nearest *nearest;
    uint64_t took_us[2]; /* in this round and the one before */
    uint64_t avoided_until_us;
};

struct nearest {
    struct roster *workers;
    uint32_t *place;
    struct event *tick;
    uint64_t asked_us;
    uint32_t open; /* probes */
    struct server servers[PLACES_MAX];
};

/* One slow answer does not make a server distant. */
static uint64_t distance_us(const struct nearest *nearest, uint32_t place)
{
    if (place >= PLACES_MAX) return NO_ANSWER;
    const struct server *server = &nearest->servers[place];

    if (server->took_us[0] == NO_ANSWER || clock_now_us() < server->avoided_until_us)
        return NO_ANSWER;
    return u64_min(server->took_us[0], server->took_us[1]);
}

static void choose(struct nearest *nearest)
{
    uint32_t best = 0;

    for (uint32_t place = 1; place < PLACES_MAX; place++)
        if (distance_us(nearest, place) < distance_us(nearest, best)) best = place;
    (void)roster_channel(nearest->workers, nearest->place); /* brings it into the roster's range */
    if (u64_minus(distance_us(nearest, *nearest->place), distance_us(nearest, best)) <= MARGIN_US)
        return;
    *nearest->place = best;
    log_info("consensus: submitting to %s, the nearest member that is ready",
             roster_url(nearest->workers, best));
}

void nearest_take(const struct client_event *event)
{
    struct server *server = event->user;
    struct nearest *nearest = server->nearest;

    if (event->code == CLIENT_OK) server->took_us[0] = clock_now_us() - nearest->asked_us;
    if (--nearest->open == 0) choose(nearest);
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct nearest *nearest = context;
    const uint32_t count = roster_count(nearest->workers);

    (void)fd;
    (void)what;
    if (nearest->open > 0 || count < 2) return;
    nearest->asked_us = clock_now_us();
    for (struct server *one = nearest->servers; one < nearest->servers + PLACES_MAX; one++) {
        one->took_us[1] = one->took_us[0];
        one->took_us[0] = NO_ANSWER;
    }
    for (uint32_t i = 0, place = 0; i < count; i++, place++) {
        struct client_channel *channel = roster_channel(nearest->workers, &place);
        struct client_stream *probe;

        if (place >= PLACES_MAX || client_stream_open(&probe, channel, CLIENT_STREAM_BATCHED, 1,
                                                      TIMEOUT_MS, &nearest->servers[place]) != OK)
            continue;
        client_stream_finish(probe);
        nearest->open++;
    }
}

void nearest_avoid(struct nearest *nearest, uint32_t place)
{
    if (place < PLACES_MAX) nearest->servers[place].avoided_until_us = clock_now_us() + AVOID_US;
}

struct nearest *nearest_new(struct event_base *base, struct roster *workers, uint32_t *place)
{
    struct nearest *nearest = calloc(1, sizeof *nearest);

    CHECK(nearest != NULL);
    nearest->workers = workers;
    nearest->place = place;
    for (uint32_t i = 0; i < PLACES_MAX; i++)
        nearest->servers[i] = (struct server){nearest, {NO_ANSWER, NO_ANSWER}, 0};
    nearest->tick = event_new(base, -1, EV_PERSIST, on_tick, nearest);
    CHECK(nearest->tick != NULL);
    event_add(nearest->tick, &period);
    on_tick(-1, 0, nearest);
    return nearest;
}

void nearest_free(struct nearest *nearest)
{
    if (nearest == NULL) return;
    event_free(nearest->tick);
    free(nearest);
}
