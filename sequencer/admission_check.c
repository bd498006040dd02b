#include "sequencer/admission_check.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>

/* Checks that have taken a state. Enough to keep all threads busy for a long turn of the loop, and few enough that those states
 * are recent and hold little memory. */
#define STARTED_MAX 256u

/* Of those, for one signer. Its trials run one at a time, so more would only wait with older states. */
#define SIGNER_STARTED_MAX 8u

struct pending {
    STAILQ_ENTRY(pending) link;
    struct admission *admission;
    struct queue *queue;
    uint32_t client;
    admission_done *done;
    void *context;

    /* From its start on. */
    struct query *query; /* NULL: the kernel is not asked */
    bool is_running;
    bool is_call;
    bool has_fees;
    struct wallet_call call; /* a view of `transaction` */
    const char *obstacle;    /* that the call had then */
    uint64_t settled;        /* in_flight_settled then */
    bool is_stale;           /* the state was catching up then */
    struct trial *trial;

    size_t len;
    uint8_t transaction[];
};

/* One sender's open checks. It exists while it has any. */
struct queue {
    struct sender_name name; /* first, for the tree */
    bool has_signer;
    STAILQ_HEAD(, pending) checks;
    struct pending *next; /* the first that has not started; or NULL */
    uint32_t count;
    uint32_t started_count;
    bool has_turn;
    STAILQ_ENTRY(queue) turn;
};

struct admission {
    struct ahead *ahead;
    void *queues;               /* a tree of <search.h> */
    STAILQ_HEAD(, queue) turns; /* the queues whose next check may start */
    uint32_t started_count;
    uint32_t count;
    size_t bytes;
    bool is_advancing;
    bool is_closing;
};

static void on_ran(void *context, bool is_cancelled);

static struct bytes transaction_of(const struct pending *pending)
{
    return (struct bytes){pending->transaction, pending->len};
}

/* ---- the result of one check ----------------------------------------------------------------- */

/* The kernel forgets a call when it expires, but the history does not. */
static bool find_earlier_run(struct check *check, const struct ahead *ahead, struct bytes call)
{
    const struct outcomes_view view = ahead_outcomes(ahead);
    struct outcome_row row;

    if (!ahead_find_call(&row, ahead, call)) return false;
    check->result = CHECK_REPEATED;
    check->outcome = outcome_json(&row, &view);
    check->preblock = row.place.preblock;
    return true;
}

/* `own_reason` replaces the kernel's, unless it is NULL. */
static void refuse(struct check *check,
                   const struct query *query,
                   const struct outcome *outcome,
                   const char *own_reason)
{
    check->result = outcome->status == OUTCOME_DUPLICATE ? CHECK_REPEATED : CHECK_REFUSED;
    check->preblock = query_index(query);
    check->outcome = outcome_query_json(outcome, check->preblock);
    if (own_reason != NULL) json_object_set_new(check->outcome, "reason", json_string(own_reason));
    const char *reason = json_string_value(json_object_get(check->outcome, "reason"));
    const bool fits = reason != NULL && strlen(reason) <= (size_t)3 * OUTCOME_REASON_BYTES_MAX;
    (void)snprintf(check->text, sizeof check->text,
                   "the admission check refuses the transaction (%s)%s%s%s",
                   outcome_cause_name(outcome->cause), fits ? ": " : "", fits ? reason : "",
                   outcome->cause == OUTCOME_CAUSE_EXPIRED ? CHECK_EXPIRED_ADVICE : "");
}

static void make_busy(struct check *check, const char *obstacle)
{
    check->result = CHECK_BUSY;
    (void)snprintf(check->text, sizeof check->text, "%s", obstacle);
}

/* The kernel would run the call now. It must still do so, and take its fee, when the call is ordered. That can take a trial. */
static void admit_call(struct check *check, struct pending *pending, struct outcome outcome)
{
    const struct ahead *ahead = pending->admission->ahead;
    struct in_flight *in_flight = ahead_in_flight(ahead);

    if (pending->call.expires < ahead_time_ms(ahead) / 1000 + CHECK_SECONDS_LEFT_MIN) {
        outcome.status = OUTCOME_REFUSED;
        outcome.cause = OUTCOME_CAUSE_EXPIRED;
        refuse(check, pending->query, &outcome, "the call expires in less than 30 seconds");
    } else if (pending->has_fees && pending->trial == NULL &&
               (pending->trial = in_flight_new_trial(in_flight, &pending->call)) != NULL) {
        pending->is_running = true;
        query_try(pending->query, pending->trial, on_ran, pending);
    } else if (in_flight_add(in_flight, &pending->call, pending->has_fees, pending->trial,
                             local_time_now())) {
        check->is_in_flight = true;
    } else {
        make_busy(check, IN_FLIGHT_SENDER_WAITS);
    }
}

static bool may_be_in_gap(const struct ahead *ahead, const struct outcome *outcome)
{
    return ahead_outcomes(ahead).header->has_gap &&
           (outcome->status == OUTCOME_DUPLICATE || outcome->cause == OUTCOME_CAUSE_EXPIRED);
}

static const char *find_obstacle(const struct pending *pending)
{
    struct in_flight *in_flight = ahead_in_flight(pending->admission->ahead);

    return pending->is_call ? in_flight_obstacle(in_flight, &pending->call, local_time_now())
                            : NULL;
}

/* For a sender's oldest check. There is no result yet if that is running afterwards. */
static void judge(struct check *ret_check, struct pending *pending)
{
    const struct ahead *ahead = pending->admission->ahead;
    const struct bytes transaction = transaction_of(pending);

    *ret_check = (struct check){.result = CHECK_SKIPPED};
    if (ahead_features(ahead) == NULL) return;
    const char *obstacle = pending->obstacle != NULL ? pending->obstacle : find_obstacle(pending);
    if (obstacle != NULL) {
        if (!find_earlier_run(ret_check, ahead, transaction)) make_busy(ret_check, obstacle);
        return;
    }

    const struct outcome *outcome = pending->query == NULL ? NULL : query_outcome(pending->query);
    if (outcome == NULL) return;
    if (outcome->status == OUTCOME_APPLIED) {
        ret_check->result = CHECK_ADMITTED;
        if (pending->is_call) admit_call(ret_check, pending, *outcome);
    } else if (!pending->is_call || outcome->cause == OUTCOME_CAUSE_SIGNATURE ||
               !find_earlier_run(ret_check, ahead, transaction)) {
        if (may_be_in_gap(ahead, outcome))
            make_busy(ret_check, "this sequencer's history is incomplete, and it is replaying the "
                                 "range in which the call may have run");
        else if (outcome->cause != OUTCOME_CAUSE_SIGNATURE && pending->is_stale)
            make_busy(ret_check, "this sequencer is catching up, and cannot judge the call yet");
        else
            refuse(ret_check, pending->query, outcome, NULL);
    }
}

/* ---- the queues ------------------------------------------------------------------------------ */

static const struct outcome_features *features_with_check(const struct ahead *ahead)
{
    const struct outcome_features *features = ahead_features(ahead);

    return features != NULL && (features->flags & OUTCOME_HAS_ADMISSION) != 0 ? features : NULL;
}

static void start(struct pending *pending)
{
    struct ahead *ahead = pending->admission->ahead;
    const struct outcome_features *features = features_with_check(ahead);

    pending->settled = in_flight_settled(ahead_in_flight(ahead));
    if (features == NULL) return;
    const struct dsn_fees *fees = &features->fees;
    pending->has_fees = fees->call > 0 || fees->byte > 0 || fees->million_steps > 0;
    pending->is_call = wallet_call_decode(&pending->call, transaction_of(pending)) &&
                       outcome_features_take(features, pending->call.version);
    pending->obstacle = find_obstacle(pending);
    pending->is_stale = ahead_is_catching_up(ahead);
    if (pending->obstacle == NULL)
        pending->query =
            ahead_query(ahead, AHEAD_FOR_ADMISSION, pending->client, transaction_of(pending));
    pending->is_running = pending->query != NULL;
    if (pending->is_running) query_run(pending->query, OUTCOME_MODE_ADMIT, on_ran, pending);
}

static struct queue *find_queue(struct admission *admission, struct bytes transaction)
{
    struct sender_name name = {{WALLET_SCHEMES}}; /* no signer's */
    struct wallet_call call;
    const bool has_signer = wallet_call_decode(&call, transaction);

    if (has_signer) name = sender_name_of(&call);
    struct queue *const *found = tfind(&name, &admission->queues, sender_name_compare);
    if (found != NULL) return *found;
    struct queue *queue = malloc(sizeof *queue);
    CHECK(queue != NULL);
    *queue = (struct queue){.name = name, .has_signer = has_signer};
    STAILQ_INIT(&queue->checks);
    CHECK(tsearch(queue, &admission->queues, sender_name_compare) != NULL);
    return queue;
}

static void free_queue(struct admission *admission, struct queue *queue)
{
    tdelete(queue, &admission->queues, sender_name_compare);
    free(queue);
}

static void offer_turn(struct admission *admission, struct queue *queue)
{
    if (queue->has_turn || queue->next == NULL ||
        (queue->has_signer && queue->started_count == SIGNER_STARTED_MAX))
        return;
    queue->has_turn = true;
    STAILQ_INSERT_TAIL(&admission->turns, queue, turn);
}

static void end_first(struct admission *admission, struct queue *queue, struct check *check)
{
    struct pending *pending = STAILQ_FIRST(&queue->checks);

    STAILQ_REMOVE_HEAD(&queue->checks, link);
    queue->count--;
    admission->count--;
    admission->bytes -= pending->len;
    pending->done(pending->context, check, transaction_of(pending));
    trial_free(pending->trial);
    query_close(pending->query);
    free(pending);
}

/* Ends the queue's first checks, as far as they have run. It may free the queue. */
static void end_checks(struct admission *admission, struct queue *queue)
{
    struct check check;

    for (;;) {
        struct pending *first = queue->started_count > 0 ? STAILQ_FIRST(&queue->checks) : NULL;

        in_flight_hold(ahead_in_flight(admission->ahead), &queue->name,
                       first != NULL ? first->settled : UINT64_MAX);
        if (first == NULL || first->is_running) break;
        judge(&check, first);
        if (first->is_running) break;
        /* Each poll would run a stale check again, which delays the state that it waits for. */
        check.may_wait = check.result == CHECK_BUSY && first->is_call &&
                         (!first->is_stale || first->obstacle != NULL);
        queue->started_count--;
        admission->started_count--;
        end_first(admission, queue, &check);
    }
    offer_turn(admission, queue);
    if (queue->count == 0) free_queue(admission, queue);
}

/* `changed` is the queue of a check that has run, or NULL. A `done` can add a check, which the outer call then starts. */
static void advance(struct admission *admission, struct queue *changed)
{
    if (admission->is_advancing) return;
    admission->is_advancing = true;
    if (changed != NULL) end_checks(admission, changed);
    while (admission->started_count < STARTED_MAX && !STAILQ_EMPTY(&admission->turns)) {
        struct queue *queue = STAILQ_FIRST(&admission->turns);
        struct pending *next = queue->next;

        STAILQ_REMOVE_HEAD(&admission->turns, turn);
        queue->has_turn = false;
        queue->next = STAILQ_NEXT(next, link);
        queue->started_count++;
        admission->started_count++;
        start(next);
        end_checks(admission, queue);
    }
    admission->is_advancing = false;
}

static void on_ran(void *context, bool is_cancelled)
{
    struct pending *pending = context;

    pending->is_running = false;
    if (!is_cancelled) advance(pending->admission, pending->queue);
}

struct admission *admission_open(struct ahead *ahead)
{
    struct admission *admission = calloc(1, sizeof *admission);

    CHECK(admission != NULL);
    admission->ahead = ahead;
    STAILQ_INIT(&admission->turns);
    return admission;
}

void admission_close(struct admission *admission)
{
    admission->is_closing = true;
    ahead_cancel_queries(admission->ahead);
    while (admission->queues != NULL) {
        struct queue *queue = *(struct queue **)admission->queues; /* the root's */

        while (queue->count > 0)
            end_first(admission, queue, &CHECK_STOPPING);
        free_queue(admission, queue);
    }
    free(admission);
}

void admission_check(struct admission *admission,
                     uint32_t client,
                     struct bytes transaction,
                     admission_done *done,
                     void *context)
{
    if (admission->is_closing) {
        done(context, &CHECK_STOPPING, transaction);
        return;
    }
    if (admission->count == 0 && features_with_check(admission->ahead) == NULL) {
        done(context, &(struct check){.result = CHECK_SKIPPED}, transaction);
        return;
    }
    if (admission->count == CHECKS_OPEN_MAX ||
        admission->bytes + transaction.len > CHECKS_OPEN_BYTES_MAX) {
        done(context,
             &(struct check){.result = CHECK_BUSY,
                             .text = "too many transactions wait for the admission check"},
             transaction);
        return;
    }
    struct queue *queue = find_queue(admission, transaction);
    struct pending *pending = malloc(sizeof *pending + transaction.len);
    CHECK(pending != NULL);
    *pending = (struct pending){.admission = admission,
                                .queue = queue,
                                .client = client,
                                .done = done,
                                .context = context,
                                .len = transaction.len};
    memcpy(pending->transaction, transaction.data, transaction.len);
    STAILQ_INSERT_TAIL(&queue->checks, pending, link);
    if (queue->next == NULL) queue->next = pending;
    queue->count++;
    admission->count++;
    admission->bytes += transaction.len;
    offer_turn(admission, queue);
    advance(admission, NULL);
}

uint32_t admission_open_checks(const struct admission *admission)
{
    return admission->count;
}

const char *check_result_name(enum check_result result)
{
    static const char *const names[CHECK_RESULTS] = {"admitted", "refused", "repeated", "skipped",
                                                     "busy"};

    CHECK(result < CHECK_RESULTS);
    return names[result];
}
