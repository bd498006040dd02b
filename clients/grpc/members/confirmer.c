#include "clients/grpc/members/confirmer.h"

#include <event2/event.h>
#include <stdlib.h>

#include "common/clock.h"

/* How often it looks at the time while claims wait, and whether its last stream has closed. */
static const struct timeval poll_time = {0, 10000};

/* The stream is closed this long after the last claim. */
static const struct timeval idle_time = {5, 0};

struct confirmer {
    struct members *members;
    const struct lineage *lineage;
    confirmer_done *done;
    void *context;
    TAILQ_HEAD(, claim) claims; /* oldest first */
    struct event *step;
    struct event *idle;
    struct members_stream *stream; /* NULL: none */
    uint64_t last;                 /* the stream goes on after this index */
    uint64_t wanted;               /* the lowest index of a claim */
    struct receipt_check *check;   /* of the last pre-block that was wanted; or NULL */
    uint32_t skip;                 /* servers that were left */
    uint32_t tries;                /* servers that were left for the oldest claim */
    uint64_t turn_us;              /* when the last one was left */
};

static void end_claim(struct confirmer *confirmer,
                      struct claim *claim,
                      enum receipt_verdict verdict)
{
    TAILQ_REMOVE(&confirmer->claims, claim, link);
    confirmer->done(confirmer->context, claim, verdict);
}

/* ---- the stream ------------------------------------------------------------------------------ */

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct confirmer *confirmer = context;

    confirmer->last = item->preblock.index;
    if (confirmer->last < confirmer->wanted) return true;
    receipt_check_free(confirmer->check);
    confirmer->check = receipt_check_new(&item->preblock, subdag);
    members_pause(confirmer->stream, true);
    event_active(confirmer->step, 0, 0);
    return true;
}

static void leave(struct confirmer *confirmer)
{
    if (confirmer->stream != NULL) members_leave(confirmer->stream);
    confirmer->stream = NULL;
}

static void on_idle(evutil_socket_t fd, short what, void *context)
{
    struct confirmer *confirmer = context;

    (void)fd;
    (void)what;
    leave(confirmer);
    receipt_check_free(confirmer->check);
    confirmer->check = NULL;
}

static void read_on(struct confirmer *confirmer, uint64_t now_us)
{
    const uint64_t since_us =
        u64_max(TAILQ_FIRST(&confirmer->claims)->since_us, confirmer->turn_us);

    if (now_us >= since_us + (confirmer->tries + 1u) * UINT64_C(1000) * RECEIPT_PATIENCE_MS) {
        confirmer->skip++;
        confirmer->tries++;
        confirmer->turn_us = now_us;
        leave(confirmer);
    }
    if (confirmer->wanted <= confirmer->last ||
        confirmer->wanted - confirmer->last > RECEIPT_READ_AHEAD_MAX)
        leave(confirmer);
    if (confirmer->stream != NULL) {
        members_pause(confirmer->stream, false);
    } else if (!members_has_auxiliary(confirmer->members)) {
        /* One at a time, or receipts in descending order could use up the client's exports. */
        const struct members_follow follow = {.from = confirmer->wanted - 1,
                                              .skip = confirmer->skip,
                                              .is_auxiliary = true,
                                              .on_item = on_item,
                                              .context = confirmer};

        confirmer->last = follow.from;
        confirmer->stream = members_follow(confirmer->members, &follow);
    }
}

/* ---- claims ---------------------------------------------------------------------------------- */

static void on_step(evutil_socket_t fd, short what, void *context)
{
    struct confirmer *confirmer = context;
    const uint64_t now_us = clock_now_us();

    (void)fd;
    (void)what;
    confirmer->wanted = UINT64_MAX;
    for (struct claim *claim = TAILQ_FIRST(&confirmer->claims), *next; claim != NULL;
         claim = next) {
        const bool has_preblock = claim->receipt.index == receipt_check_index(confirmer->check);

        next = TAILQ_NEXT(claim, link);
        if (!has_preblock && now_us < claim->since_us + CONFIRMER_TIMEOUT_US) {
            confirmer->wanted = u64_min(confirmer->wanted, claim->receipt.index);
            continue;
        }
        if (claim == TAILQ_FIRST(&confirmer->claims)) confirmer->tries = 0;
        end_claim(confirmer, claim,
                  has_preblock ? receipt_check_judge(confirmer->check, &claim->receipt,
                                                     claim->transaction, confirmer->lineage)
                               : RECEIPT_UNCONFIRMED);
    }
    if (TAILQ_EMPTY(&confirmer->claims)) {
        if (confirmer->stream != NULL) members_pause(confirmer->stream, true);
        event_add(confirmer->idle, &idle_time);
        return;
    }
    read_on(confirmer, now_us);
    event_add(confirmer->step, &poll_time);
}

void confirmer_add(struct confirmer *confirmer, struct claim *claim)
{
    CHECK(claim->receipt.index > 0);
    claim->since_us = clock_now_us();
    TAILQ_INSERT_TAIL(&confirmer->claims, claim, link);
    confirmer->wanted = u64_min(confirmer->wanted, claim->receipt.index);
    event_del(confirmer->idle);
    event_active(confirmer->step, 0, 0);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct confirmer *confirmer_new(struct event_base *base,
                                struct members *members,
                                const struct lineage *lineage,
                                confirmer_done *done,
                                void *context)
{
    struct confirmer *confirmer = malloc(sizeof *confirmer);

    CHECK(confirmer != NULL);
    *confirmer = (struct confirmer){.members = members,
                                    .lineage = lineage,
                                    .done = done,
                                    .context = context,
                                    .step = evtimer_new(base, on_step, confirmer),
                                    .idle = evtimer_new(base, on_idle, confirmer),
                                    .wanted = UINT64_MAX};
    CHECK(confirmer->step != NULL && confirmer->idle != NULL);
    TAILQ_INIT(&confirmer->claims);
    return confirmer;
}

void confirmer_free(struct confirmer *confirmer)
{
    while (!TAILQ_EMPTY(&confirmer->claims))
        end_claim(confirmer, TAILQ_FIRST(&confirmer->claims), RECEIPT_UNCONFIRMED);
    receipt_check_free(confirmer->check);
    event_free(confirmer->step);
    event_free(confirmer->idle);
    free(confirmer);
}
