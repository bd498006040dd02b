/* The way of a transaction from the API to a member: resends, the admission check, then backpressure. */
#include <stdlib.h>

#include "common/clock.h"
#include "sequencer/internal.h"

#define BUSY_RETRY_MS 200u

/* The operator pays for each of these transactions, and anyone can ask for them. */
#define CLOCK_INTERVAL_US 30000000u

#define RETIRING_TEXT \
    "the rollup's governance is about to replace this committee; submit to the new one"

#define UNCHECKED_TEXT "the sequencer has no state on which it can check the transaction"

/* A call in flight, until its member answers. */
struct forwarded_call {
    struct in_flight *in_flight;
    struct call_key key;
    struct submission submission;
};

/* Why a transaction that is ordered now would not run on L1. */
static const char *find_obstacle(const struct sequencer *sequencer)
{
    const char *closed = sequencer_closed(sequencer);
    const struct halt halt = halt_find(&sequencer->rollup, sequencer->chain);

    if (closed != NULL) return closed;
    if (sequencer_is_retiring(sequencer)) return RETIRING_TEXT;
    return halt.reason != NULL ? halt.reason : posting_blocked(sequencer->posting);
}

static void forward(struct sequencer *sequencer,
                    struct bytes transaction,
                    const struct submission *submission,
                    bool is_paid)
{
    const char *blocked = find_obstacle(sequencer);

    if (blocked != NULL) {
        submission->done(submission->context, SUBMITTED_DOWN, NULL, blocked);
    } else if (!sequencer_refuse_for_guest(sequencer, transaction, submission)) {
        const bool is_down = !rollup_client_is_up(sequencer->rollup.client);
        struct backpressure_load load = sequencer_guest_load(sequencer, transaction);

        load.is_paid = is_paid;
        backpressure_submit(sequencer->backpressure, sequencer->options.consensus, transaction,
                            load, submission, is_down || rollup_view_is_behind(&sequencer->rollup));
    }
}

/* Frees `call`, and returns the client's submission. */
static struct submission settle(struct forwarded_call *call, enum submitted result)
{
    const struct submission submission = call->submission;

    if (result != SUBMITTED_OK)
        in_flight_fail(call->in_flight, &call->key, result == SUBMITTED_UNCERTAIN);
    in_flight_release(call->in_flight);
    free(call);
    return submission;
}

static void on_call_done(void *context,
                         enum submitted result,
                         const struct receipt *receipt,
                         const char *text)
{
    const struct submission submission = settle(context, result);

    submission.done(submission.context, result, receipt, text);
}

static void on_call_busy(void *context, const char *text, uint32_t retry_ms)
{
    const struct submission submission = settle(context, SUBMITTED_BUSY);

    submission_end_busy(&submission, text, retry_ms);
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

bool sequencer_attach_resend(struct sequencer *sequencer,
                             struct bytes transaction,
                             const struct submission *submission)
{
    return !sequencer_is_call(sequencer, transaction) &&
           resends_attach(sequencer->resends, transaction, submission);
}

void sequencer_forward(struct sequencer *sequencer,
                       const struct check *check,
                       struct bytes transaction,
                       const struct submission *submission)
{
    struct submission wrapped = *submission;
    struct wallet_call decoded;

    if (check->result == CHECK_BUSY) {
        submission_end_busy(submission, check->text, BUSY_RETRY_MS);
    } else if (check->result == CHECK_SKIPPED && submission->sender.is_public &&
               (sequencer_is_blind(sequencer) || has_fees(sequencer))) {
        const char *blocked = find_obstacle(sequencer);

        submission->done(submission->context, SUBMITTED_DOWN, NULL,
                         blocked != NULL ? blocked : UNCHECKED_TEXT);
    } else if (check->is_in_flight) {
        struct forwarded_call *call = malloc(sizeof *call);

        CHECK(call != NULL && wallet_call_decode(&decoded, transaction));
        *call = (struct forwarded_call){in_flight_retain(ahead_in_flight(sequencer->ahead)),
                                        call_key_of(&decoded), *submission};
        wrapped.done = on_call_done;
        wrapped.busy = on_call_busy;
        wrapped.context = call;
        forward(sequencer, transaction, &wrapped,
                sequencer_is_paid_for(sequencer, transaction.len));
    } else if (sequencer_is_call(sequencer, transaction) ||
               !resends_attach_or_add(sequencer->resends, transaction, &wrapped)) {
        forward(sequencer, transaction, &wrapped, false);
    }
}

void sequencer_check(struct sequencer *sequencer,
                     uint32_t client,
                     struct bytes transaction,
                     held_done *done,
                     void *context)
{
    held_check(sequencer->held, client, transaction, done, context);
}

/* A wrapped kernel has no outcomes, and sequencer_refuse_for_guest limits its backlog. */
struct overload_view sequencer_load(const struct sequencer *sequencer, uint32_t client)
{
    struct overload_view view = held_load(sequencer->held, client);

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

struct checked_submission {
    struct sequencer *sequencer;
    struct submission submission;
};

static void on_checked(void *context, struct check *check, struct bytes transaction)
{
    struct checked_submission *checked = context;
    const struct submission *submission = &checked->submission;

    json_decref(check->outcome);
    if (check->result == CHECK_REFUSED)
        submission->done(submission->context, SUBMITTED_REFUSED, NULL, check->text);
    else if (check->result == CHECK_REPEATED)
        submission->done(submission->context, SUBMITTED_OK,
                         &(struct receipt){.index = check->preblock}, "");
    else
        sequencer_forward(checked->sequencer, check, transaction, submission);
    free(checked);
}

void sequencer_submit(struct sequencer *sequencer,
                      uint32_t client,
                      const uint8_t *transaction,
                      size_t len,
                      const struct submission *submission)
{
    if (sequencer_attach_resend(sequencer, (struct bytes){transaction, len}, submission)) return;
    struct checked_submission *checked = malloc(sizeof *checked);

    CHECK(checked != NULL);
    *checked = (struct checked_submission){sequencer, *submission};
    sequencer_check(sequencer, client, (struct bytes){transaction, len}, on_checked, checked);
}

void sequencer_forward_own(void *sequencer,
                           struct bytes transaction,
                           const struct submission *submission)
{
    forward(sequencer, transaction, submission, true);
}

static void ignore_answer(void *context,
                          enum submitted result,
                          const struct receipt *receipt,
                          const char *text)
{
    (void)context;
    (void)result;
    (void)receipt;
    (void)text;
}

/* The kernel reads the time before it looks at the signature, so an expired call of nobody will do. */
void sequencer_advance_clock(struct sequencer *sequencer, const struct wallet_call *like)
{
    static const uint8_t nobody[64];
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
    forward(sequencer, call_without_signature(memory, call),
            &(struct submission){.done = ignore_answer}, true);
}
