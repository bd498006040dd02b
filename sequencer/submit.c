#include "sequencer/submit.h"

#include <event2/event.h>
#include <stdlib.h>

#include "common/clock.h"
#include "sequencer/internal.h"

/* Every poll looks at each delayed submission. */
#define DELAYED_MAX 128u
#define POLL_US     10000

/* The operator pays for each of these transactions, and anyone can ask for them. */
#define CLOCK_INTERVAL_US 30000000u

#define RETIRING_TEXT \
    "the rollup's governance is about to replace this committee; submit to the new one"

#define UNCHECKED_TEXT "the sequencer has no state on which it can check the transaction"

struct submits {
    struct sequencer *sequencer; /* NULL: closed */
    uint32_t references;         /* the sequencer's, and one for each record */
    struct admission *admission;

    /* Each poll goes through them with one check at a time, because a check that ends can give the next calls an obstacle. */
    TAILQ_HEAD(, submit) delayed;
    uint32_t delayed_count;
    struct submit *next; /* in this pass */
    struct event *poll;
};

/* ---- the record ------------------------------------------------------------------------------ */

static struct submit *create(struct sequencer *sequencer,
                             const struct submit_route *route,
                             void *context,
                             struct http_request *request)
{
    struct submit *submit = malloc(sizeof *submit);

    CHECK(submit != NULL);
    *submit = (struct submit){
        .all = sequencer->submits, .route = route, .context = context, .request = request};
    submit->all->references++;
    return submit;
}

static void release(struct submits *all)
{
    if (--all->references == 0) free(all);
}

void submit_finish(struct submit *submit)
{
    release(submit->all);
    json_decref(submit->check.outcome);
    free(submit->memory);
    free(submit);
}

static void end(void *context,
                enum submitted result,
                const struct receipt *receipt,
                const char *text)
{
    struct submit *submit = context;
    const struct sequencer *sequencer = submit->all->sequencer;
    const bool stays = result == SUBMITTED_OK && submit->route->awaits_outcome;

    if (result == SUBMITTED_OK) {
        submit->stage = SUBMIT_ORDERED;
        submit->receipt = *receipt;
    } else if (sequencer != NULL) {
        const bool may_run = result == SUBMITTED_UNCERTAIN;

        if (!may_run) backpressure_give_back(sequencer->backpressure, &submit->reservation);
        if (submit->check.is_in_flight) {
            const struct call_key key = call_key_of(&submit->check.call);

            in_flight_fail(ahead_in_flight(sequencer->ahead), &key, may_run);
        }
    }
    submit->result = result;
    submit->text = text;
    if (submit->route->answer != NULL) submit->route->answer(submit);
    if (!stays) submit_finish(submit);
}

static void end_busy(void *submit, const char *text, uint32_t retry_ms)
{
    ((struct submit *)submit)->retry_ms = retry_ms;
    end(submit, SUBMITTED_BUSY, NULL, text);
}

/* For those who end it: the members, and the table of resends. */
static struct submission submission_of(struct submit *submit)
{
    struct submission submission = submit->submission;

    submission.done = end;
    submission.busy = end_busy;
    submission.context = submit;
    return submission;
}

static void refuse(struct submission submission, const struct verdict *verdict)
{
    if (verdict->reason == VERDICT_INVALID)
        submission.done(submission.context, SUBMITTED_REFUSED, NULL, verdict->text);
    else
        submission_end_busy(&submission, verdict->text, verdict->retry_ms);
}

/* ---- forwarding ------------------------------------------------------------------------------ */

/* Why a transaction that is ordered now would not run on L1. */
static const char *find_obstacle(const struct sequencer *sequencer)
{
    const char *closed = sequencer_closed(sequencer);
    const struct halt halt = halt_find(&sequencer->rollup, sequencer->chain);

    if (closed != NULL) return closed;
    if (sequencer_is_retiring(sequencer)) return RETIRING_TEXT;
    return halt.reason != NULL ? halt.reason : posting_blocked(sequencer->posting);
}

/* `submission` may lead through the table of resends, which must see a refusal too. */
static void forward(struct submit *submit, struct submission submission, bool is_paid)
{
    struct sequencer *sequencer = submit->all->sequencer;
    const struct bytes transaction = submit->transaction;
    const char *obstacle = find_obstacle(sequencer);

    if (obstacle != NULL) {
        submission.done(submission.context, SUBMITTED_DOWN, NULL, obstacle);
        return;
    }
    struct verdict verdict = sequencer_judge_for_guest(sequencer, transaction);
    if (verdict.reason == VERDICT_ADMIT) {
        struct backpressure_load load = sequencer_guest_load(sequencer, transaction);

        load.bytes = transaction.len;
        load.sender = submission.sender;
        load.is_paid = is_paid;
        load.is_stale = !rollup_client_is_up(sequencer->rollup.client) ||
                        rollup_view_is_behind(&sequencer->rollup);
        verdict = backpressure_judge(sequencer->backpressure, &submit->reservation, &load);
    }
    if (verdict.reason == VERDICT_ADMIT)
        consensus_submit(sequencer->options.consensus, transaction.data, transaction.len,
                         &submission);
    else
        refuse(submission, &verdict);
}

static bool has_fees(const struct sequencer *sequencer)
{
    const struct outcome_features *features = ahead_features(sequencer->ahead);

    return features != NULL && (features->flags & OUTCOME_HAS_ADMISSION) != 0 &&
           (features->fees.call > 0 || features->fees.byte > 0 || features->fees.million_steps > 0);
}

bool sequencer_is_paid_for(const struct sequencer *sequencer, size_t call_bytes)
{
    if (!has_fees(sequencer)) return false;
    const struct dsn_fees *fees = &ahead_features(sequencer->ahead)->fees;

    return backpressure_is_covered(sequencer->backpressure,
                                   fees->byte > 0 ? call_bytes : fees->call, call_bytes);
}

bool sequencer_is_call(const struct sequencer *sequencer, struct bytes transaction)
{
    const struct outcome_features *features = ahead_features(sequencer->ahead);

    return features != NULL && features->schemes != 0 && wallet_is_call(transaction);
}

bool sequencer_is_blind(const struct sequencer *sequencer)
{
    const char *reason;

    return !sequencer->rollup.has_state ||
           (!sequencer->rollup.is_wrapped && ahead_state(sequencer->ahead, &reason) == NULL);
}

const struct resends *sequencer_resends(const struct sequencer *sequencer)
{
    return sequencer->resends;
}

struct submit_queue *sequencer_queue(const struct sequencer *sequencer)
{
    return sequencer->queue;
}

static void after_check(struct submit *submit)
{
    struct sequencer *sequencer = submit->all->sequencer;
    const struct check *check = &submit->check;
    struct submission submission = submission_of(submit);

    sequencer->checks[check->result]++;
    if (check->verdict.reason != VERDICT_ADMIT) {
        refuse(submission, &check->verdict);
    } else if (check->result == CHECK_REPEATED) {
        end(submit, SUBMITTED_OK, &(struct receipt){.index = check->preblock}, "");
    } else if (check->result == CHECK_SKIPPED && submission.sender.is_public &&
               (sequencer_is_blind(sequencer) || has_fees(sequencer))) {
        const char *obstacle = find_obstacle(sequencer);

        end(submit, SUBMITTED_DOWN, NULL, obstacle != NULL ? obstacle : UNCHECKED_TEXT);
    } else {
        submit->stage = SUBMIT_FORWARDED;
        if (check->is_in_flight)
            forward(submit, submission, sequencer_is_paid_for(sequencer, submit->transaction.len));
        else if (sequencer_is_call(sequencer, submit->transaction) ||
                 !resends_attach_or_add(sequencer->resends, submit->transaction, &submission))
            forward(submit, submission, false);
    }
}

/* ---- the check, and delays ------------------------------------------------------------------- */

static void end_delay(struct submit *submit)
{
    TAILQ_REMOVE(&submit->all->delayed, submit, link);
    submit->all->delayed_count--;
    submit->stage = SUBMIT_LAST_CHECK;
}

static void on_checked(struct check *check)
{
    struct submit *submit = check->context;
    struct submits *all = submit->all;
    const bool may_wait = check->verdict.reason == VERDICT_DELAY;

    if (submit->stage == SUBMIT_DELAYED) {
        all->next = TAILQ_NEXT(submit, link);
        if (!may_wait) {
            end_delay(submit);
            after_check(submit);
        }
        event_add(all->poll, &(struct timeval){0, all->next != NULL ? 0 : POLL_US});
    } else if (submit->stage == SUBMIT_CHECKING && may_wait && all->delayed_count < DELAYED_MAX) {
        submit->stage = SUBMIT_DELAYED;
        submit->deadline_us = clock_now_us() + 1000 * (uint64_t)VERDICT_DELAY_MS_MAX;
        TAILQ_INSERT_TAIL(&all->delayed, submit, link);
        if (all->delayed_count++ == 0) event_add(all->poll, &(struct timeval){0, POLL_US});
    } else {
        after_check(submit);
    }
}

static void start_check(struct submit *submit)
{
    submit->check = (struct check){.transaction = submit->transaction,
                                   .client = submit->queued.client,
                                   .is_first = submit->stage == SUBMIT_CHECKING,
                                   .done = on_checked,
                                   .context = submit};
    admission_check(submit->all->admission, &submit->check);
}

/* It is not scheduled while a delayed submission is being checked. */
static void on_poll(evutil_socket_t fd, short what, void *context)
{
    struct submits *all = context;
    struct in_flight *in_flight = ahead_in_flight(all->sequencer->ahead);
    struct submit *submit;

    (void)fd;
    (void)what;
    while ((submit = TAILQ_FIRST(&all->delayed)) != NULL && clock_now_us() >= submit->deadline_us) {
        if (all->next == submit) all->next = NULL;
        end_delay(submit);
        start_check(submit);
    }
    submit = all->next != NULL ? all->next : TAILQ_FIRST(&all->delayed);
    all->next = NULL;
    while (submit != NULL &&
           in_flight_obstacle(in_flight, &submit->check.call, local_time_now()) != NULL)
        submit = TAILQ_NEXT(submit, link);
    if (submit != NULL)
        start_check(submit);
    else if (all->delayed_count > 0)
        event_add(all->poll, &(struct timeval){0, POLL_US});
}

/* A resend needs no check, whose answer may differ once an earlier copy has run. */
static void begin(struct submit *submit)
{
    struct sequencer *sequencer = submit->all->sequencer;
    const struct submission submission = submission_of(submit);

    submit->stage = SUBMIT_FORWARDED;
    if (!sequencer_is_call(sequencer, submit->transaction) &&
        resends_attach(sequencer->resends, submit->transaction, &submission))
        return;
    http_charge(submit->request, submit->further_messages);
    submit->stage = SUBMIT_CHECKING;
    start_check(submit);
}

/* ---- the queue ------------------------------------------------------------------------------- */

/* A wrapped kernel has no outcomes, and sequencer_judge_for_guest limits its backlog. */
static struct overload_view view_load(void *context, uint32_t client)
{
    const struct sequencer *sequencer = context;
    struct overload_view view = admission_load(sequencer->submits->admission, client);

    view.now_us = clock_now_us();
    view.admitted = sequencer->checks[CHECK_ADMITTED];
    if (ahead_features(sequencer->ahead) == NULL) return view;
    view.in_flight = in_flight_count(ahead_in_flight(sequencer->ahead));
    view.executed = ahead_executed(sequencer->ahead);
    view.executed_age_us = ahead_age_us(sequencer->ahead, view.executed);
    if (!ahead_waits_for_l1(sequencer->ahead))
        view.next_wait_us = ahead_age_us(sequencer->ahead, view.executed + 1);
    return view;
}

static void on_turn(struct queued *queued, const struct verdict *verdict)
{
    struct submit *submit = (struct submit *)queued;

    if (verdict->reason != VERDICT_ADMIT)
        refuse(submission_of(submit), verdict);
    else if (submit->route->read(submit))
        begin(submit);
    else
        submit_finish(submit);
}

/* ---- beginnings ------------------------------------------------------------------------------ */

void submit_request(struct sequencer *sequencer,
                    const struct submit_route *route,
                    void *context,
                    struct http_request *request)
{
    struct submit *submit = create(sequencer, route, context, request);

    submit->stage = SUBMIT_QUEUED;
    submit->queued.client = http_client_number(request);
    submit->queued.arrived_us = request->arrived_us;
    submit_queue_add(sequencer->queue, &submit->queued);
}

void submit_transaction(struct sequencer *sequencer,
                        const struct submit_route *route,
                        void *context,
                        struct http_request *request,
                        struct bytes transaction)
{
    struct submit *submit = create(sequencer, route, context, request);

    submit->queued.client = http_client_number(request);
    submit->memory = malloc(transaction.len);
    CHECK(submit->memory != NULL);
    submit->transaction =
        (struct bytes){memcpy(submit->memory, transaction.data, transaction.len), transaction.len};
    submit->submission =
        (struct submission){.committed = true, .sender = submission_sender(request)};
    begin(submit);
}

/* Nothing reads the transaction after `forward`, so it needs no copy. */
void submit_own(struct sequencer *sequencer,
                const struct submit_route *route,
                void *context,
                struct bytes transaction)
{
    struct submit *submit = create(sequencer, route, context, NULL);

    submit->stage = SUBMIT_FORWARDED;
    submit->transaction = transaction;
    forward(submit, submission_of(submit), true);
}

/* The kernel reads the time before it looks at the signature, so an expired call of nobody will do. */
void sequencer_advance_clock(struct sequencer *sequencer, const struct wallet_call *like)
{
    static const uint8_t nobody[64];
    static const struct submit_route unanswered;
    uint8_t memory[WALLET_CALL_BYTES_MAX];
    const struct wallet_call call = {.scheme = like->scheme,
                                     .signer = {nobody, like->signer.len},
                                     .nonce = clock_wall_ms(),
                                     .expires = 1,
                                     .signature = like->signature,
                                     .action = text_view("clock"),
                                     .version = like->version};

    if (clock_now_us() < sequencer->next_clock_us) return;
    sequencer->next_clock_us = clock_now_us() + CLOCK_INTERVAL_US;
    submit_own(sequencer, &unanswered, NULL, call_without_signature(memory, call));
}

/* ---- life ------------------------------------------------------------------------------------ */

void submit_open(struct sequencer *sequencer)
{
    struct submits *all = sequencer->submits = malloc(sizeof *all);

    CHECK(all != NULL);
    *all = (struct submits){.sequencer = sequencer,
                            .references = 1,
                            .admission = admission_open(sequencer->ahead),
                            .poll = evtimer_new(sequencer->base, on_poll, all)};
    CHECK(all->poll != NULL);
    TAILQ_INIT(&all->delayed);
    sequencer->queue = submit_queue_open(&(struct submit_queue_options){
        .base = sequencer->base, .view = view_load, .end = on_turn, .context = sequencer});
}

void submit_refuse_queued(struct sequencer *sequencer)
{
    for (struct queued *queued; (queued = submit_queue_take(sequencer->queue)) != NULL;)
        end(queued, SUBMITTED_DOWN, NULL, CHECK_STOPPING_TEXT);
}

void submit_close(struct sequencer *sequencer)
{
    struct submits *all = sequencer->submits;

    submit_queue_close(sequencer->queue);
    admission_close(all->admission);
    for (struct submit *submit = TAILQ_FIRST(&all->delayed), *next; submit != NULL; submit = next) {
        next = TAILQ_NEXT(submit, link);
        end_busy(submit, CHECK_STOPPING_TEXT, CHECK_RETRY_MS);
    }
    event_free(all->poll);
    all->sequencer = NULL;
    release(all);
}
