#include "sequencer/held.h"

#include <event2/event.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "common/clock.h"
#include "common/http/http.h"

/* Every poll looks at each of them. */
#define CHECKS_MAX 128u

/* With the wait for the outcome that follows, this stays near the clients' timeout of one exchange. */
#define WAIT_US_MAX 5000000u
#define POLL_US     10000

struct waiting {
    TAILQ_ENTRY(waiting) link;
    struct held *held;
    held_done *done;
    void *context;
    uint32_t lane;

    /* Once it waits. */
    uint64_t deadline_us;
    uint8_t *copy;
    size_t len;
    struct wallet_call call; /* a view of `copy` */
};

/* Each poll goes through the list, with one check at a time, because a check that ends can give the next calls an obstacle. */
struct held {
    struct ahead *ahead;
    struct admission *admission;
    uint64_t *counts;
    struct event *poll;
    TAILQ_HEAD(, waiting) list;
    uint32_t count;
    struct waiting *next; /* in this pass */

    /* First checks that are open, and the number of lanes that have any. */
    uint32_t open[TURNS_LANES];
    uint32_t open_lanes;
};

static void finish(void *context, struct check *check, struct bytes transaction)
{
    struct waiting *waiting = context;

    waiting->held->counts[check->result]++;
    waiting->done(waiting->context, check, transaction);
    free(waiting->copy);
    free(waiting);
}

static struct bytes take_out(struct waiting *waiting)
{
    TAILQ_REMOVE(&waiting->held->list, waiting, link);
    waiting->held->count--;
    return (struct bytes){waiting->copy, waiting->len};
}

static void on_checked_again(void *context, struct check *check, struct bytes transaction)
{
    struct waiting *waiting = context;
    struct held *held = waiting->held;

    (void)transaction;
    held->next = TAILQ_NEXT(waiting, link);
    if (!check->may_wait) finish(waiting, check, take_out(waiting));
    event_add(held->poll, &(struct timeval){0, held->next != NULL ? 0 : POLL_US});
}

static void on_poll(evutil_socket_t fd, short what, void *context)
{
    struct held *held = context;
    struct waiting *waiting;

    (void)fd;
    (void)what;
    while ((waiting = TAILQ_FIRST(&held->list)) != NULL && clock_now_us() >= waiting->deadline_us) {
        if (held->next == waiting) held->next = NULL;
        admission_check(held->admission, waiting->lane, take_out(waiting), finish, waiting);
    }
    waiting = held->next != NULL ? held->next : TAILQ_FIRST(&held->list);
    held->next = NULL;
    while (waiting != NULL && in_flight_obstacle(ahead_in_flight(held->ahead), &waiting->call,
                                                 local_time_now()) != NULL)
        waiting = TAILQ_NEXT(waiting, link);
    if (waiting != NULL)
        admission_check(held->admission, waiting->lane, (struct bytes){waiting->copy, waiting->len},
                        on_checked_again, waiting);
    else if (held->count > 0)
        event_add(held->poll, &(struct timeval){0, POLL_US});
}

static void on_checked(void *context, struct check *check, struct bytes transaction)
{
    struct waiting *waiting = context;
    struct held *held = waiting->held;

    if (--held->open[waiting->lane] == 0) held->open_lanes--;
    if (!check->may_wait || held->count == CHECKS_MAX) {
        finish(waiting, check, transaction);
        return;
    }
    waiting->deadline_us = clock_now_us() + WAIT_US_MAX;
    waiting->len = transaction.len;
    waiting->copy = malloc(transaction.len);
    CHECK(waiting->copy != NULL);
    memcpy(waiting->copy, transaction.data, transaction.len);
    CHECK(wallet_call_decode(&waiting->call, (struct bytes){waiting->copy, waiting->len}));
    TAILQ_INSERT_TAIL(&held->list, waiting, link);
    if (held->count++ == 0) event_add(held->poll, &(struct timeval){0, POLL_US});
}

struct held *held_open(struct event_base *base, struct ahead *ahead, uint64_t counts[CHECK_RESULTS])
{
    struct held *held = calloc(1, sizeof *held);

    CHECK(held != NULL);
    held->ahead = ahead;
    held->admission = admission_open(ahead);
    held->counts = counts;
    held->poll = event_new(base, -1, 0, on_poll, held);
    CHECK(held->poll != NULL);
    TAILQ_INIT(&held->list);
    return held;
}

void held_close(struct held *held)
{
    admission_close(held->admission);
    for (struct waiting *waiting; (waiting = TAILQ_FIRST(&held->list)) != NULL;)
        finish(waiting, &CHECK_STOPPING, take_out(waiting));
    event_free(held->poll);
    free(held);
}

void held_check(struct held *held,
                uint32_t client,
                struct bytes transaction,
                held_done *done,
                void *context)
{
    struct waiting *waiting = malloc(sizeof *waiting);

    CHECK(waiting != NULL);
    *waiting = (struct waiting){
        .held = held, .done = done, .context = context, .lane = client % TURNS_LANES};
    if (held->open[waiting->lane]++ == 0) held->open_lanes++;
    admission_check(held->admission, waiting->lane, transaction, on_checked, waiting);
}

struct overload_view held_load(const struct held *held, uint32_t client)
{
    const uint32_t all = admission_open_checks(held->admission);
    const uint32_t own = held->open[client % TURNS_LANES];

    return (struct overload_view){
        .open_checks = all, .other_checks = all - own, .other_lanes = held->open_lanes - (own > 0)};
}
