#include "clients/grpc/members/submitter.h"

#include <event2/event.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "clients/grpc/members/confirmer.h"
#include "clients/grpc/members/doubts.h"
#include "clients/grpc/members/nearest.h"
#include "common/clock.h"
#include "common/log.h"

/* For one node to answer a submission. Committing takes a second at the most when the network is well. */
#define SUBMIT_TIMEOUT_MS 10000u

/* A member's proxy counts a message of 8 KiB as an upload, and allows few of those at once (docker/grpc-proxy.cfg). */
#define CALL_BYTES_MAX 8000u

/* Transactions gather until so long after the last call, for each call that is unanswered. An idle submitter so adds no delay, and
 * a busy one a small part of the members' own: 2 ms to 20 ms, or 7 ms to 250 ms. */
#define GAP_US_EACH 200u
#define GAP_US_MAX  20000u

_Static_assert(SUBMIT_TIMEOUT_MS * 1000u / GAP_US_MAX < SUBMITTER_CALLS_MAX,
               "a silent member does not use up the calls");

struct pending {
    struct claim claim; /* first */
    STAILQ_ENTRY(pending) link;
    struct submission submission;
    struct retry retry;
    size_t len;
    uint8_t data[];
};

/* Its transactions have the same level and place. */
struct call {
    LIST_ENTRY(call) link;
    STAILQ_HEAD(, pending) pendings;
    uint32_t count;
    size_t bytes;   /* encoded */
    uint64_t known; /* members_delivered, when it was sent */
    bool has_id;    /* somebody watches for the loss of one of them */
    struct recoverable recoverable;
};

struct submitter {
    struct members *members;
    struct confirmer *confirmer;
    struct doubts *doubts;
    struct roster *workers;
    uint32_t worker;         /* that is asked first */
    struct nearest *nearest; /* which may change that; or NULL */
    struct call *gathering;  /* NULL: none */
    struct event *due;       /* of that call */
    LIST_HEAD(, call) calls;
    uint32_t calls_count;
    uint64_t sent_us; /* of the last gathered call */
    members_on_receipt *watch;
    void *watch_context;
    bool is_stopping;
};

static void log_server(const char *url, const char *text)
{
    log_warn("consensus: %s: %s", url, text);
}

static void pending_end(struct pending *pending,
                        enum submitted result,
                        const struct receipt *receipt,
                        const char *text)
{
    if (result == SUBMITTED_BUSY)
        submission_end_busy(&pending->submission, text, pending->retry.retry_ms);
    else
        pending->submission.done(pending->submission.context, result, receipt, text);
    free(pending);
}

/* ---- calls ----------------------------------------------------------------------------------- */

static struct call *call_new(void)
{
    struct call *call = calloc(1, sizeof *call);

    CHECK(call != NULL);
    STAILQ_INIT(&call->pendings);
    return call;
}

static void call_add(struct call *call, struct pending *pending)
{
    STAILQ_INSERT_TAIL(&call->pendings, pending, link);
    call->count++;
    call->has_id |= pending->submission.loss.tell != NULL;
    call->bytes += pb_bytes_bytes(pending->len);
}

/* NULL: none is left. */
static struct pending *call_take(struct call *call)
{
    struct pending *pending = STAILQ_FIRST(&call->pendings);

    if (pending != NULL) STAILQ_REMOVE_HEAD(&call->pendings, link);
    return pending;
}

static void call_fail(struct call *call, enum submitted result, const char *text)
{
    for (struct pending *pending; (pending = call_take(call)) != NULL;)
        pending_end(pending, result, NULL, text);
    free(call);
}

/* To the next server of its first transaction. */
static void call_send(struct submitter *submitter, struct call *call)
{
    struct pending *first = STAILQ_FIRST(&call->pendings);
    struct client_channel *worker = retry_channel(&first->retry);
    const enum client_level level = first->submission.committed || first->retry.needs_check
                                        ? CLIENT_LEVEL_COMMITTED
                                        : CLIENT_LEVEL_DEFAULT;
    struct bytes transactions[SUBMIT_MANY_MAX];
    uint32_t count = 0;

    for (struct pending *one = first; one != NULL; one = STAILQ_NEXT(one, link)) {
        if (one != first) one->retry = first->retry; /* none of them has an answer yet */
        transactions[count++] = one->retry.transaction = (struct bytes){one->data, one->len};
    }
    call->known = members_delivered(submitter->members);
    if (call->has_id) call->recoverable = recoverable_new();
    call->recoverable.is_new = true;
    const enum status status =
        client_submit_all(worker, level, transactions, count,
                          call->has_id ? &call->recoverable : NULL, SUBMIT_TIMEOUT_MS, call);
    if (status == OK) {
        LIST_INSERT_HEAD(&submitter->calls, call, link);
        submitter->calls_count++;
    } else if (status == ERR_FULL) {
        call_fail(call, SUBMITTED_BUSY, "too many transactions are on their way");
    } else {
        call_fail(call, SUBMITTED_REFUSED, status_text(status));
    }
}

static void send_alone(struct submitter *submitter, struct pending *pending)
{
    struct call *call = call_new();

    call_add(call, pending);
    call_send(submitter, call);
}

/* ---- gathering ------------------------------------------------------------------------------- */

static void send_gathered(struct submitter *submitter)
{
    struct call *call = submitter->gathering;
    struct pending *first = STAILQ_FIRST(&call->pendings);

    submitter->gathering = NULL;
    submitter->sent_us = clock_now_us();
    event_del(submitter->due);
    first->retry.place = submitter->nearest != NULL && first->submission.committed
                             ? nearest_next(submitter->nearest)
                             : submitter->worker;
    call_send(submitter, call);
}

static void on_due(evutil_socket_t fd, short what, void *submitter)
{
    (void)fd;
    (void)what;
    send_gathered(submitter);
}

static bool fits(const struct call *call, const struct pending *pending)
{
    return call->count < SUBMIT_MANY_MAX &&
           call->bytes + pb_bytes_bytes(pending->len) <= CALL_BYTES_MAX &&
           STAILQ_FIRST(&call->pendings)->submission.committed == pending->submission.committed;
}

void submitter_submit(struct submitter *submitter,
                      struct bytes transaction,
                      const struct submission *submission)
{
    struct pending *pending = malloc(sizeof *pending + transaction.len);

    CHECK(pending != NULL);
    *pending = (struct pending){.submission = *submission,
                                .retry = {.roster = submitter->workers, .log = log_server},
                                .len = transaction.len};
    memcpy(pending->data, transaction.data, transaction.len);
    /* A loop, because the callback of a submission that fails may submit another. */
    while (submitter->gathering != NULL && !fits(submitter->gathering, pending))
        send_gathered(submitter);
    if (submitter->gathering == NULL) submitter->gathering = call_new();
    call_add(submitter->gathering, pending);

    const uint64_t now_us = clock_now_us();
    const uint64_t due_us =
        submitter->sent_us + u64_min((uint64_t)submitter->calls_count * GAP_US_EACH, GAP_US_MAX);
    if (now_us >= due_us || submitter->gathering->bytes > CALL_BYTES_MAX)
        send_gathered(submitter);
    else if (submitter->gathering->count == 1)
        event_add(submitter->due, &(struct timeval){0, (suseconds_t)(due_us - now_us)});
}

/* ---- answers --------------------------------------------------------------------------------- */

/* After the retry rule has judged an answer. */
static void go_on(struct submitter *submitter,
                  struct pending *pending,
                  const struct receipt *receipt,
                  bool is_foreign)
{
    static const enum submitted results[] = {
        [RETRY_UNREACHABLE] = SUBMITTED_DOWN,    [RETRY_DENIED] = SUBMITTED_REFUSED,
        [RETRY_BUSY] = SUBMITTED_BUSY,           [RETRY_REJECTED] = SUBMITTED_REFUSED,
        [RETRY_UNCERTAIN] = SUBMITTED_UNCERTAIN,
    };
    struct retry *retry = &pending->retry;

    if (!retry->is_over) {
        send_alone(submitter, pending);
    } else if (retry->outcome == RETRY_ACCEPTED) {
        /* A call that was on its way must not undo the choice of a nearer member. */
        if (submitter->nearest == NULL || retry->answers > 1) submitter->worker = retry->place;
        if (submitter->nearest != NULL && pending->submission.committed)
            nearest_note_commit(submitter->nearest, retry->place);
        pending_end(pending, SUBMITTED_OK, receipt, "");
    } else {
        /* A node of another network or namespace, or a refused token, is the operator's mistake, not the sender's. */
        const bool is_misdirected =
            retry->outcome == RETRY_DENIED && (is_foreign || retry->code == CLIENT_NOT_FOUND ||
                                               client_is_not_admitted(retry->code, retry->text));

        if (retry->outcome == RETRY_UNCERTAIN) submitter->worker = retry->place + 1;
        if (retry->outcome == RETRY_UNCERTAIN && submitter->nearest != NULL)
            nearest_avoid(submitter->nearest, retry->place);
        pending_end(pending, is_misdirected ? SUBMITTED_DOWN : results[retry->outcome], NULL,
                    retry->text[0] != '\0' ? retry->text : client_code_text(retry->code));
    }
}

static void on_verdict(void *context, struct claim *claim, enum receipt_verdict verdict)
{
    struct submitter *submitter = context;
    struct pending *pending = (struct pending *)claim;

    if (submitter->is_stopping) {
        pending_end(pending, SUBMITTED_UNCERTAIN, NULL, "stopping");
        return;
    }
    (void)retry_judge_receipt(&pending->retry, verdict);
    go_on(submitter, pending, &claim->receipt, false);
}

static void judge(struct submitter *submitter,
                  struct pending *pending,
                  const struct client_event *event,
                  const struct receipt *receipt)
{
    const struct call *call = event->user;

    if (event->code == CLIENT_OK && submitter->watch != NULL)
        submitter->watch(submitter->watch_context, receipt);
    if (event->code != CLIENT_OK || !pending->retry.needs_check) {
        (void)retry_judge(&pending->retry, event);
        go_on(submitter, pending, receipt, event->is_foreign);
        return;
    }
    pending->claim = (struct claim){.receipt = *receipt, .transaction = pending->retry.transaction};
    if (receipt_check_is_possible(receipt, call->known))
        confirmer_add(submitter->confirmer, &pending->claim);
    else
        on_verdict(submitter, &pending->claim, RECEIPT_FALSE);
}

/* With each of these codes the server has taken nothing. A limit or an envelope's key can be one transaction's. */
static bool may_differ_alone(const struct client_event *event)
{
    return !event->is_foreign && !client_is_not_admitted(event->code, event->text) &&
           (event->code == CLIENT_INVALID_ARGUMENT || event->code == CLIENT_FAILED_PRECONDITION ||
            event->code == CLIENT_ALREADY_EXISTS || event->code == CLIENT_RESOURCE_EXHAUSTED ||
            event->code == CLIENT_UNAUTHENTICATED || event->code == CLIENT_PERMISSION_DENIED);
}

static void doubt(struct submitter *submitter, const struct call *call)
{
    const struct pending *first = STAILQ_FIRST(&call->pendings);
    struct loss_watch losses[SUBMIT_MANY_MAX];
    uint32_t count = 0;

    for (const struct pending *one = first; one != NULL; one = STAILQ_NEXT(one, link))
        if (one->submission.loss.tell != NULL) losses[count++] = one->submission.loss;
    doubts_add(submitter->doubts, first->retry.place, &call->recoverable, losses, count);
}

void submitter_take(struct submitter *submitter, const struct client_event *event)
{
    if (doubts_take(submitter->doubts, event)) return;
    struct call *call = event->user;
    const bool is_split = call->count > 1 && may_differ_alone(event);
    struct pending *pending;

    LIST_REMOVE(call, link);
    submitter->calls_count--;
    if (call->has_id && retry_classify(event) == RETRY_UNCERTAIN) doubt(submitter, call);
    for (uint32_t i = 0; (pending = call_take(call)) != NULL; i++) {
        if (is_split)
            send_alone(submitter, pending);
        else
            judge(submitter, pending, event,
                  event->receipts != NULL ? &event->receipts[i] : &event->receipt);
    }
    free(call);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct submitter *submitter_new(struct event_base *base,
                                struct members *members,
                                const struct lineage *lineage,
                                struct roster *workers)
{
    struct submitter *submitter = calloc(1, sizeof *submitter);

    CHECK(submitter != NULL);
    submitter->members = members;
    submitter->confirmer = confirmer_new(base, members, lineage, on_verdict, submitter);
    submitter->doubts = doubts_new(base, workers);
    submitter->workers = workers;
    submitter->due = evtimer_new(base, on_due, submitter);
    CHECK(submitter->due != NULL);
    return submitter;
}

void submitter_prefer_nearest(struct submitter *submitter)
{
    submitter->nearest =
        nearest_new(event_get_base(submitter->due), submitter->workers, &submitter->worker);
}

void submitter_watch(struct submitter *submitter, members_on_receipt *watch, void *context)
{
    submitter->watch = watch;
    submitter->watch_context = context;
}

void submitter_free(struct submitter *submitter)
{
    if (submitter == NULL) return;
    if (submitter->gathering != NULL) call_fail(submitter->gathering, SUBMITTED_DOWN, "stopping");
    for (struct call *call = LIST_FIRST(&submitter->calls), *next; call != NULL; call = next) {
        next = LIST_NEXT(call, link);
        call_fail(call, SUBMITTED_UNCERTAIN, "stopping");
    }
    submitter->is_stopping = true;
    confirmer_free(submitter->confirmer);
    doubts_free(submitter->doubts);
    nearest_free(submitter->nearest);
    event_free(submitter->due);
    free(submitter);
}
