#include "clients/grpc/members/tips.h"

#include <event2/event.h>
#include <stdlib.h>

/* The other half is for streams. */
#define QUESTIONS_MAX (CLIENT_EXPORTS_MAX / 2)

static const struct timeval timeout = {.tv_sec = 3};

struct tips {
    struct event *timer;
    members_on_tip *done;
    void *context;
    struct client_export *questions[QUESTIONS_MAX]; /* NULL: ended */
    uint32_t open;
    uint32_t answers;
    uint64_t highest;
    uint64_t certified[QUESTIONS_MAX];
    stake_t seat[QUESTIONS_MAX]; /* the stake of an elected member that is not named; else 0 */
    stake_t validity;
    uint32_t elected_answers;
    struct member_claim elected_newest[QUESTIONS_MAX];
    struct member_claim elected_certified[QUESTIONS_MAX];
    char refusal[CLIENT_TEXT_BYTES];
};

static void on_timeout(evutil_socket_t fd, short what, void *context)
{
    struct tips *tips = context;

    (void)fd;
    (void)what;
    for (uint32_t i = 0; i < QUESTIONS_MAX; i++)
        client_export_close(tips->questions[i]);
}

struct tips *tips_new(struct event_base *base)
{
    struct tips *tips = calloc(1, sizeof *tips);

    CHECK(tips != NULL);
    tips->timer = event_new(base, -1, 0, on_timeout, tips);
    CHECK(tips->timer != NULL);
    return tips;
}

void tips_free(struct tips *tips)
{
    if (tips == NULL) return;
    event_free(tips->timer);
    free(tips);
}

bool tips_ask(struct tips *tips,
              struct client *client,
              struct roster *roster,
              members_on_tip *done,
              void *context)
{
    if (tips->open > 0) return false;
    *tips = (struct tips){.timer = tips->timer, .done = done, .context = context};
    const uint64_t count = u64_min(roster_count(roster), QUESTIONS_MAX);
    for (uint32_t i = 0, place = 0; i < count; i++, place++) {
        struct client_channel *channel = roster_channel(roster, &place);
        struct client_export **question = &tips->questions[i];
        if (roster_is_unchosen(roster, place)) {
            tips->seat[i] = roster_record(roster, place)->stake;
            tips->validity = roster_validity(roster);
        }
        tips->open +=
            client_export_open(question, client, &channel, 1, INT64_MAX, true, question) == OK;
    }
    event_add(tips->timer, &timeout);
    return tips->open > 0;
}

static int compare(const void *a, const void *b)
{
    const uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;

    return (left > right) - (left < right);
}

static void finish(struct tips *tips)
{
    struct members_tip tip = {0};
    const bool is_backed = member_claims_backed(&tip.highest, tips->elected_newest,
                                                tips->elected_answers, tips->validity) &&
                           member_claims_backed(&tip.certified, tips->elected_certified,
                                                tips->elected_answers, tips->validity);

    event_del(tips->timer);
    qsort(tips->certified, tips->answers, sizeof tips->certified[0], compare);
    tip.highest = u64_max(tip.highest, tips->highest);
    if (tips->answers > 0)
        tip.certified = u64_max(tip.certified, tips->certified[(tips->answers - 1) / 2]);
    tips->done(tips->context, is_backed || tips->answers > 0 ? &tip : NULL);
}

const char *tips_refusal(const struct tips *tips)
{
    return tips->refusal[0] == '\0' ? NULL : tips->refusal;
}

bool tips_take(struct tips *tips, const struct client_event *event)
{
    struct client_export **question = NULL;

    for (uint32_t i = 0; tips->open > 0 && i < QUESTIONS_MAX; i++)
        if (event->user == &tips->questions[i]) question = &tips->questions[i];
    if (question == NULL) return false;
    const stake_t seat = tips->seat[question - tips->questions];
    if (seat == 0 && (event->is_foreign || event->code == CLIENT_UNAUTHENTICATED ||
                      event->code == CLIENT_PERMISSION_DENIED))
        memcpy(tips->refusal, event->text, sizeof tips->refusal);
    if (event->has_tip && seat > 0) {
        CHECK(tips->elected_answers < QUESTIONS_MAX);
        tips->elected_newest[tips->elected_answers] =
            (struct member_claim){event->tip.newest, seat};
        tips->elected_certified[tips->elected_answers++] =
            (struct member_claim){event->tip.certified, seat};
    } else if (event->has_tip) {
        CHECK(tips->answers < QUESTIONS_MAX); /* a closed export does not connect again */
        tips->highest = u64_max(tips->highest, event->tip.newest);
        tips->certified[tips->answers++] = event->tip.certified;
    }
    if (event->kind != CLIENT_EVENT_EXPORT_DONE) {
        client_export_close(*question);
        return true;
    }
    *question = NULL;
    if (--tips->open == 0) finish(tips);
    return true;
}
