#include "clients/grpc/members/doubts.h"

#include <event2/event.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "common/clock.h"

#define ASK_TIMEOUT_MS 5000u

/* A member that stays away longer has probably lost its memory. */
#define AGE_US_MAX UINT64_C(600000000)

struct doubt {
    STAILQ_ENTRY(doubt) link;
    struct recoverable recoverable;
    char *url; /* a new committee can give its place to another server */
    uint32_t count;
    struct loss_watch losses[];
};

struct queue_of_place {
    STAILQ_HEAD(, doubt) doubts;
    bool is_asking; /* about the first */
};

struct doubts {
    struct roster *workers;
    struct event *pause;
    struct queue_of_place of[ROSTER_PLACES_MAX];
};

static void drop_first(struct queue_of_place *queue)
{
    struct doubt *doubt = STAILQ_FIRST(&queue->doubts);

    STAILQ_REMOVE_HEAD(&queue->doubts, link);
    free(doubt->url);
    free(doubt);
}

static void ask_later(struct doubts *doubts)
{
    if (!evtimer_pending(doubts->pause, NULL)) event_add(doubts->pause, &(struct timeval){1, 0});
}

static void ask(struct doubts *doubts, uint32_t place)
{
    struct queue_of_place *queue = &doubts->of[place];

    while (!queue->is_asking && !STAILQ_EMPTY(&queue->doubts)) {
        const struct doubt *doubt = STAILQ_FIRST(&queue->doubts);
        uint32_t found = place;
        struct client_channel *channel = roster_channel(doubts->workers, &found);

        if (strcmp(roster_url(doubts->workers, found), doubt->url) != 0 ||
            clock_now_us() - doubt->recoverable.sent_us > AGE_US_MAX) {
            drop_first(queue);
            continue;
        }
        queue->is_asking =
            client_submit_with_id(channel, CLIENT_LEVEL_ACCEPTED, (struct bytes){NULL, 0},
                                  &doubt->recoverable, ASK_TIMEOUT_MS, queue) == OK;
        if (!queue->is_asking) ask_later(doubts);
        return;
    }
}

static void on_pause_end(evutil_socket_t fd, short what, void *doubts)
{
    (void)fd;
    (void)what;
    for (uint32_t place = 0; place < ROSTER_PLACES_MAX; place++)
        ask(doubts, place);
}

void doubts_add(struct doubts *doubts,
                uint32_t place,
                const struct recoverable *recoverable,
                const struct loss_watch *losses,
                uint32_t count)
{
    struct doubt *doubt = malloc(sizeof *doubt + count * sizeof *losses);

    CHECK(doubt != NULL);
    *doubt = (struct doubt){.recoverable = *recoverable,
                            .url = strdup(roster_url(doubts->workers, place)),
                            .count = count};
    CHECK(doubt->url != NULL);
    memcpy(doubt->losses, losses, count * sizeof *losses);
    STAILQ_INSERT_TAIL(&doubts->of[place].doubts, doubt, link);
    ask_later(doubts);
}

bool doubts_take(struct doubts *doubts, const struct client_event *event)
{
    const uintptr_t place = ((uintptr_t)event->user - (uintptr_t)doubts->of) / sizeof doubts->of[0];

    if (place >= ROSTER_PLACES_MAX) return false;
    struct queue_of_place *queue = &doubts->of[place];
    const struct doubt *doubt = STAILQ_FIRST(&queue->doubts);
    const enum recovery recovery = recovery_of(event, &doubt->recoverable);

    for (uint32_t i = 0; recovery == RECOVERY_UNTAKEN && i < doubt->count; i++)
        doubt->losses[i].tell(&doubt->losses[i]);
    queue->is_asking = false;
    if (recovery == RECOVERY_UNANSWERED) {
        ask_later(doubts);
    } else {
        drop_first(queue);
        ask(doubts, (uint32_t)place);
    }
    return true;
}

struct doubts *doubts_new(struct event_base *base, struct roster *workers)
{
    struct doubts *doubts = calloc(1, sizeof *doubts);

    CHECK(doubts != NULL);
    doubts->workers = workers;
    doubts->pause = evtimer_new(base, on_pause_end, doubts);
    CHECK(doubts->pause != NULL);
    for (uint32_t place = 0; place < ROSTER_PLACES_MAX; place++)
        STAILQ_INIT(&doubts->of[place].doubts);
    return doubts;
}

void doubts_free(struct doubts *doubts)
{
    for (uint32_t place = 0; place < ROSTER_PLACES_MAX; place++)
        while (!STAILQ_EMPTY(&doubts->of[place].doubts))
            drop_first(&doubts->of[place]);
    event_free(doubts->pause);
    free(doubts);
}
