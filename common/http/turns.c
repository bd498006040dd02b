#include "common/http/turns.h"

#include <event2/event.h>
#include <stdlib.h>

#include "common/clock.h"

/* After so long, the loop's other events get their turn. Jobs can come as fast as they are done. */
#define TURN_US 1000u

struct turns {
    struct event *event;
    turn_run *run;
    turn_may_run *may_run; /* NULL: always */
    void *context;
    TAILQ_HEAD(, turn) lanes[TURNS_LANES];
    uint32_t lane; /* that ran last */
    uint32_t count;
    bool is_scheduled; /* or running */
};

void turns_remove(struct turns *turns, struct turn *turn)
{
    CHECK(turns->count > 0);
    TAILQ_REMOVE(&turns->lanes[turn->lane], turn, link);
    turns->count--;
}

struct turn *turns_first(const struct turns *turns, uint32_t client)
{
    return TAILQ_FIRST(&turns->lanes[client % TURNS_LANES]);
}

static struct turn *take_next(struct turns *turns, turn_may_run *may_run)
{
    for (uint32_t i = 1; i <= TURNS_LANES; i++) {
        struct turn *turn = turns_first(turns, turns->lane + i);

        if (turn == NULL || (may_run != NULL && !may_run(turns->context, turn))) continue;
        turns->lane = turn->lane;
        turns_remove(turns, turn);
        return turn;
    }
    return NULL;
}

struct turn *turns_take(struct turns *turns)
{
    return take_next(turns, NULL);
}

static void on_turn(evutil_socket_t fd, short what, void *context)
{
    const uint64_t until_us = clock_now_us() + TURN_US;
    struct turns *turns = context;
    bool is_paused = false;

    (void)fd;
    (void)what;
    while (turns->count > 0) {
        struct turn *turn = take_next(turns, turns->may_run);

        is_paused = turn == NULL;
        if (is_paused) break;
        turns->run(turns->context, turn);
        if (clock_now_us() >= until_us) break;
    }
    turns->is_scheduled = turns->count > 0;
    /* Unlike an active event, a timeout lets the loop poll first. */
    if (turns->is_scheduled) event_add(turns->event, &(struct timeval){0, is_paused ? TURN_US : 0});
}

void turns_add(struct turns *turns, struct turn *turn, uint32_t client)
{
    turn->lane = client % TURNS_LANES;
    TAILQ_INSERT_TAIL(&turns->lanes[turn->lane], turn, link);
    turns->count++;
    if (!turns->is_scheduled) event_active(turns->event, EV_TIMEOUT, 0);
    turns->is_scheduled = true;
}

struct turns *turns_new(struct event_base *base, turn_run *run, void *context)
{
    struct turns *turns = calloc(1, sizeof *turns);

    CHECK(turns != NULL);
    turns->event = event_new(base, -1, 0, on_turn, turns);
    CHECK(turns->event != NULL);
    turns->run = run;
    turns->context = context;
    for (uint32_t lane = 0; lane < TURNS_LANES; lane++)
        TAILQ_INIT(&turns->lanes[lane]);
    return turns;
}

void turns_run_only_if(struct turns *turns, turn_may_run *may_run)
{
    turns->may_run = may_run;
}

void turns_free(struct turns *turns)
{
    if (turns != NULL) event_free(turns->event);
    free(turns);
}
