#include "sequencer/admission_check.h"

#include <search.h>
#include <stdlib.h>

#include "common/http/http.h"

/* Checks that have taken a state. Enough to keep all threads busy for a long turn of the loop, and few enough that those states
 * are recent and hold little memory. */
#define STARTED_MAX 256u

/* Of those, for one signer. Its fee tests run one at a time, so more would only wait with older states. */
#define SIGNER_STARTED_MAX 8u

_Static_assert(sizeof VERDICT_ADMITTED.text >= 3 * OUTCOME_REASON_BYTES_MAX + 160, "a reason fits");

/* One sender's open checks. It exists while it has any. */
struct check_queue {
    struct sender_name name; /* first, for the tree */
    bool has_signer;
    STAILQ_HEAD(, check) checks;
    struct check *next; /* the first that has not started; or NULL */
    uint32_t count;
    uint32_t started_count;
    bool has_turn;
    STAILQ_ENTRY(check_queue) turn;
};

struct admission {
    struct ahead *ahead;
    void *queues;                     /* a tree of <search.h> */
    STAILQ_HEAD(, check_queue) turns; /* the queues whose next check may start */
    uint32_t started_count;
    uint32_t count;
    size_t bytes;
    uint32_t of_client[TURNS_LANES]; /* first checks, */
    uint32_t clients;                /* and how many have any */
    bool is_advancing;
    bool is_closing;
};

static void on_ran(void *context, bool is_cancelled);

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
static void refuse(struct check *check, const struct outcome *outcome, const char *own_reason)
{
    check->result = outcome->status == OUTCOME_DUPLICATE ? CHECK_REPEATED : CHECK_REFUSED;
    check->preblock = query_index(check->query);
    check->outcome = outcome_query_json(outcome, check->preblock);
    if (own_reason != NULL) json_object_set_new(check->outcome, "reason", json_string(own_reason));
    if (check->result == CHECK_REPEATED) return;
    const char *reason = json_string_value(json_object_get(check->outcome, "reason"));
    const bool fits = reason != NULL && strlen(reason) <= (size_t)3 * OUTCOME_REASON_BYTES_MAX;
    check->verdict =
        verdict_make(VERDICT_INVALID, 0, "the admission check refuses the transaction (%s)%s%s%s",
                     outcome_cause_name(outcome->cause), fits ? ": " : "", fits ? reason : "",
                     outcome->cause == OUTCOME_CAUSE_EXPIRED ? CHECK_EXPIRED_ADVICE : "");
}

static void make_busy(struct check *check, bool may_wait, const char *text)
{
    check->result = CHECK_BUSY;
    check->verdict =
        verdict_make(may_wait ? VERDICT_DELAY : VERDICT_CHECK, CHECK_RETRY_MS, "%s", text);
}

/* The kernel would run the call now. It must still do so, and take its fee, when the call is ordered. That can take a fee test. */
static void admit_call(struct check *check, struct outcome outcome)
{
    const struct ahead *ahead = check->admission->ahead;
    struct in_flight *in_flight = ahead_in_flight(ahead);

    if (check->call.expires < ahead_time_ms(ahead) / 1000 + CHECK_SECONDS_LEFT_MIN) {
        outcome.status = OUTCOME_REFUSED;
        outcome.cause = OUTCOME_CAUSE_EXPIRED;
        refuse(check, &outcome, "the call expires in less than 30 seconds");
    } else if (check->has_fees && check->fee_test == NULL &&
               (check->fee_test = in_flight_new_fee_test(in_flight, &check->call)) != NULL) {
        check->is_running = true;
        query_try(check->query, check->fee_test, on_ran, check);
    } else if (in_flight_add(in_flight, &check->call, check->has_fees, check->fee_test,
                             local_time_now())) {
        check->is_in_flight = true;
    } else {
        make_busy(check, true, IN_FLIGHT_SENDER_WAITS);
    }
}

static bool may_be_in_gap(const struct ahead *ahead, const struct outcome *outcome)
{
    return ahead_outcomes(ahead).header->has_gap &&
           (outcome->status == OUTCOME_DUPLICATE || outcome->cause == OUTCOME_CAUSE_EXPIRED);
}

static const char *find_obstacle(const struct check *check)
{
    struct in_flight *in_flight = ahead_in_flight(check->admission->ahead);

    return check->is_call ? in_flight_obstacle(in_flight, &check->call, local_time_now()) : NULL;
}

/* For a sender's oldest check. There is no result yet if that is running afterwards. */
static void judge(struct check *check)
{
    const struct ahead *ahead = check->admission->ahead;
    const struct bytes transaction = check->transaction;

    check->result = CHECK_SKIPPED;
    if (ahead_features(ahead) == NULL) return;
    const char *obstacle = check->obstacle != NULL ? check->obstacle : find_obstacle(check);
    if (obstacle != NULL) {
        if (!find_earlier_run(check, ahead, transaction)) make_busy(check, true, obstacle);
        return;
    }

    const struct outcome *outcome = check->query == NULL ? NULL : query_outcome(check->query);
    if (outcome == NULL) return;
    if (outcome->status == OUTCOME_APPLIED) {
        check->result = CHECK_ADMITTED;
        if (check->is_call) admit_call(check, *outcome);
    } else if (!check->is_call || outcome->cause == OUTCOME_CAUSE_SIGNATURE ||
               !find_earlier_run(check, ahead, transaction)) {
        if (may_be_in_gap(ahead, outcome))
            make_busy(check, check->is_call,
                      "this sequencer's history is incomplete, and it is replaying the "
                      "range in which the call may have run");
        /* It does not wait, because each poll would run it again and delay the state. */
        else if (outcome->cause != OUTCOME_CAUSE_SIGNATURE && check->is_stale)
            make_busy(check, false, "this sequencer is catching up, and cannot judge the call yet");
        else
            refuse(check, outcome, NULL);
    }
}

/* ---- the queues ------------------------------------------------------------------------------ */

static const struct outcome_features *features_with_check(const struct ahead *ahead)
{
    const struct outcome_features *features = ahead_features(ahead);

    return features != NULL && (features->flags & OUTCOME_HAS_ADMISSION) != 0 ? features : NULL;
}

static void start(struct check *check)
{
    struct ahead *ahead = check->admission->ahead;
    const struct outcome_features *features = features_with_check(ahead);

    check->settled = in_flight_settled(ahead_in_flight(ahead));
    if (features == NULL) return;
    const struct dsn_fees *fees = &features->fees;
    check->has_fees = fees->call > 0 || fees->byte > 0 || fees->million_steps > 0;
    check->is_call = wallet_call_decode(&check->call, check->transaction) &&
                     outcome_features_take(features, check->call.version);
    check->obstacle = find_obstacle(check);
    check->is_stale = ahead_is_catching_up(ahead);
    if (check->obstacle == NULL)
        check->query = ahead_query(ahead, AHEAD_FOR_ADMISSION, check->client, check->transaction);
    check->is_running = check->query != NULL;
    if (check->is_running) query_run(check->query, OUTCOME_MODE_ADMIT, on_ran, check);
}

static struct check_queue *find_queue(struct admission *admission, struct bytes transaction)
{
    struct sender_name name = {{WALLET_SCHEMES}}; /* no signer's */
    struct wallet_call call;
    const bool has_signer = wallet_call_decode(&call, transaction);

    if (has_signer) name = sender_name_of(&call);
    struct check_queue *const *found = tfind(&name, &admission->queues, sender_name_compare);
    if (found != NULL) return *found;
    struct check_queue *queue = malloc(sizeof *queue);
    CHECK(queue != NULL);
    *queue = (struct check_queue){.name = name, .has_signer = has_signer};
    STAILQ_INIT(&queue->checks);
    CHECK(tsearch(queue, &admission->queues, sender_name_compare) != NULL);
    return queue;
}

static void free_queue(struct admission *admission, struct check_queue *queue)
{
    tdelete(queue, &admission->queues, sender_name_compare);
    free(queue);
}

static void offer_turn(struct admission *admission, struct check_queue *queue)
{
    if (queue->has_turn || queue->next == NULL ||
        (queue->has_signer && queue->started_count == SIGNER_STARTED_MAX))
        return;
    queue->has_turn = true;
    STAILQ_INSERT_TAIL(&admission->turns, queue, turn);
}

static void end_first(struct admission *admission, struct check_queue *queue)
{
    struct check *check = STAILQ_FIRST(&queue->checks);

    STAILQ_REMOVE_HEAD(&queue->checks, link);
    queue->count--;
    admission->count--;
    admission->bytes -= check->transaction.len;
    if (check->is_first && --admission->of_client[check->client % TURNS_LANES] == 0)
        admission->clients--;
    fee_test_free(check->fee_test);
    query_close(check->query);
    check->done(check);
}

/* Ends the queue's first checks, as far as they have run. It may free the queue. */
static void end_checks(struct admission *admission, struct check_queue *queue)
{
    for (;;) {
        struct check *first = queue->started_count > 0 ? STAILQ_FIRST(&queue->checks) : NULL;

        in_flight_keep(ahead_in_flight(admission->ahead), &queue->name,
                       first != NULL ? first->settled : UINT64_MAX);
        if (first == NULL || first->is_running) break;
        judge(first);
        if (first->is_running) break;
        queue->started_count--;
        admission->started_count--;
        end_first(admission, queue);
    }
    offer_turn(admission, queue);
    if (queue->count == 0) free_queue(admission, queue);
}

/* `changed` is the queue of a check that has run, or NULL. A `done` can add a check, which the outer call then starts. */
static void advance(struct admission *admission, struct check_queue *changed)
{
    if (admission->is_advancing) return;
    admission->is_advancing = true;
    if (changed != NULL) end_checks(admission, changed);
    while (admission->started_count < STARTED_MAX && !STAILQ_EMPTY(&admission->turns)) {
        struct check_queue *queue = STAILQ_FIRST(&admission->turns);
        struct check *next = queue->next;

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
    struct check *check = context;

    check->is_running = false;
    if (!is_cancelled) advance(check->admission, check->queue);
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
        struct check_queue *queue = *(struct check_queue **)admission->queues; /* the root's */

        while (queue->count > 0) {
            make_busy(STAILQ_FIRST(&queue->checks), false, CHECK_STOPPING_TEXT);
            end_first(admission, queue);
        }
        free_queue(admission, queue);
    }
    free(admission);
}

static void add(struct admission *admission, struct check *check)
{
    struct check_queue *queue = find_queue(admission, check->transaction);

    check->admission = admission;
    check->queue = queue;
    STAILQ_INSERT_TAIL(&queue->checks, check, link);
    if (queue->next == NULL) queue->next = check;
    queue->count++;
    admission->count++;
    admission->bytes += check->transaction.len;
    if (check->is_first && admission->of_client[check->client % TURNS_LANES]++ == 0)
        admission->clients++;
    offer_turn(admission, queue);
    advance(admission, NULL);
}

void admission_check(struct admission *admission, struct check *check)
{
    if (admission->is_closing) {
        make_busy(check, false, CHECK_STOPPING_TEXT);
    } else if (admission->count == 0 && features_with_check(admission->ahead) == NULL) {
        check->result = CHECK_SKIPPED;
    } else if (admission->count == CHECKS_OPEN_MAX ||
               admission->bytes + check->transaction.len > CHECKS_OPEN_BYTES_MAX) {
        make_busy(check, false, "too many transactions wait for the admission check");
    } else {
        add(admission, check);
        return;
    }
    check->done(check);
}

struct overload_view admission_load(const struct admission *admission, uint32_t client)
{
    const uint32_t own = admission->of_client[client % TURNS_LANES];

    return (struct overload_view){.open_checks = admission->count,
                                  .other_checks = admission->count - own,
                                  .other_clients = admission->clients - (own > 0)};
}

const char *check_result_name(enum check_result result)
{
    static const char *const names[CHECK_RESULTS] = {"admitted", "refused", "repeated", "skipped",
                                                     "busy"};

    CHECK(result < CHECK_RESULTS);
    return names[result];
}
