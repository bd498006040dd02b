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
    uint64_t trial_us;   /* when an avoided server may next get a call; 0: it is not avoided */
    bool is_on_trial;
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
static uint64_t measured_us(const struct server *server)
{
    return server->took_us[0] == NO_ANSWER ? NO_ANSWER
                                           : u64_min(server->took_us[0], server->took_us[1]);
}

static uint64_t distance_us(const struct nearest *nearest, uint32_t place)
{
    return place >= PLACES_MAX || nearest->servers[place].trial_us != 0
               ? NO_ANSWER
               : measured_us(&nearest->servers[place]);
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

        if (place >= PLACES_MAX || roster_is_unchosen(nearest->workers, place) ||
            client_stream_open(&probe, channel, CLIENT_STREAM_BATCHED, 1, TIMEOUT_MS,
                               &nearest->servers[place]) != OK)
            continue;
        client_stream_finish(probe);
        nearest->open++;
    }
}

void nearest_avoid(struct nearest *nearest, uint32_t place)
{
    if (place >= PLACES_MAX) return;
    nearest->servers[place].trial_us = clock_now_us() + AVOID_US;
    nearest->servers[place].is_on_trial = false;
}

uint32_t nearest_next(struct nearest *nearest)
{
    const uint64_t now_us = clock_now_us(), chosen_us = distance_us(nearest, *nearest->place);

    /* While probes are open, the chosen server may have no distance yet. */
    for (uint32_t place = 0; nearest->open == 0 && place < PLACES_MAX; place++) {
        struct server *server = &nearest->servers[place];

        if (server->trial_us == 0 || now_us < server->trial_us ||
            u64_minus(chosen_us, measured_us(server)) <= MARGIN_US)
            continue;
        server->trial_us = now_us + AVOID_US;
        server->is_on_trial = true;
        return place;
    }
    return *nearest->place;
}

void nearest_note_commit(struct nearest *nearest, uint32_t place)
{
    if (place < PLACES_MAX && nearest->servers[place].is_on_trial)
        nearest->servers[place].trial_us = 0;
}

struct nearest *nearest_new(struct event_base *base, struct roster *workers, uint32_t *place)
{
    struct nearest *nearest = calloc(1, sizeof *nearest);

    CHECK(nearest != NULL);
    nearest->workers = workers;
    nearest->place = place;
    for (uint32_t i = 0; i < PLACES_MAX; i++)
        nearest->servers[i] =
            (struct server){.nearest = nearest, .took_us = {NO_ANSWER, NO_ANSWER}};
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
