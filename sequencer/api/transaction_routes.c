/* Submissions that are answered with their outcome, and dry runs. */
#include "proto/json/json.h"
#include "sequencer/api/internal.h"

/* From the receipt on. */
#define OUTCOME_TIMEOUT_MS 10000u

/* `outcome` is taken over. */
static void reply_ordered(struct http_request *request,
                          const struct receipt *receipt,
                          json_t *outcome)
{
    json_t *answer = receipt_to_answer(request->body, receipt);

    json_object_set_new(answer, "outcome", outcome);
    http_reply_json(request, 200, answer);
}

/* Of a call, the copy that ran. Any other transaction runs each time, so it is the copy of the receipt. */
static json_t *find_outcome(const struct http_api *api, const struct submit *submit)
{
    const struct outcomes_view view = ahead_outcomes(api->ahead);
    const struct bytes transaction = submit->request->body;
    const struct place own = {submit->receipt.index, submit->receipt.position, 0};
    struct outcome_id id = {.type = OUTCOME_ID_HASH};
    struct outcome_row row;

    crypto_hash(&id.hash, &transaction, 1);
    const bool is_own =
        outcome_store_get(&row, view.store,
                          (struct place){own.preblock, own.position, PLACE_NO_ITEM}) &&
        digest_equal(&row.outcome.hash, &id.hash) &&
        (row.outcome.status == OUTCOME_APPLIED || row.outcome.status == OUTCOME_FAILED);
    if (is_own || (wallet_is_call(transaction) && ahead_find_call(&row, api->ahead, transaction)) ||
        outcomes_find(&row, &view, &id, wallet_is_call(transaction) ? (struct place){0} : own))
        return view.header->has_gap && outcomes_may_lack(&view, &row) ? json_null()
                                                                      : outcome_json(&row, &view);
    return json_null();
}

/* A guest has no outcomes, so the answer says only what the wrapper has done with the transaction. */
static bool answer_for_guest(void *owner, void *context, bool is_last)
{
    const struct http_api *api = owner;
    struct submit *submit = context;
    json_t *status = guest_status_json(api, &submit->receipt, submit->wrapper, is_last);

    if (status == NULL) return false;
    json_t *answer = receipt_to_answer(submit->request->body, &submit->receipt);
    json_object_set_new(answer, "outcome", json_null());
    json_object_update_new(answer, status);
    http_reply_json(submit->request, 200, answer);
    submit_finish(submit);
    return true;
}

static bool answer_outcome(void *owner, void *context, bool is_last)
{
    struct http_api *api = owner;
    struct submit *submit = context;
    const char *reason;
    const bool is_reported = ahead_features(api->ahead) != NULL;
    const bool is_applied = is_reported && ahead_has_applied(api->ahead, submit->receipt.index);
    /* Without a state it is unknown whether the kernel reports outcomes, but only such kernels take calls. */
    const bool may_come = is_reported || (ahead_state(api->ahead, &reason) == NULL &&
                                          wallet_is_call(submit->request->body));

    waits_until(api->waits, WAIT_APPLIED, submit->receipt.index);
    if (!is_applied && may_come && !is_last) return false;
    reply_ordered(submit->request, &submit->receipt,
                  is_applied ? find_outcome(api, submit) : json_null());
    submit_finish(submit);
    return true;
}

void api_fail_submit(struct submit *submit)
{
    if (submit->stage == SUBMIT_QUEUED && submit->result == SUBMITTED_BUSY)
        ((struct http_api *)submit->context)->overload_refusals++;
    if (submit->retry_ms > 0)
        http_fail_busy(submit->request, submit->text, submit->retry_ms);
    else
        submission_fail(submit->request, submit->result, submit->text);
}

static void answer_post(struct submit *submit)
{
    if (submit->check.result == CHECK_REFUSED) {
        http_reply_json(submit->request, 422,
                        json_pack("{s:s, s:s, s:O}", "code", "refused", "message", submit->text,
                                  "outcome", submit->check.outcome));
    } else if (submit->result != SUBMITTED_OK) {
        api_fail_submit(submit);
    } else if (submit->check.result == CHECK_REPEATED) {
        reply_ordered(submit->request, &submit->receipt, json_incref(submit->check.outcome));
        submit_finish(submit);
    } else {
        const struct http_api *api = submit->context;
        waiter_answer *answer =
            sequencer_is_wrapped(api->sequencer) ? answer_for_guest : answer_outcome;

        if (!waits_ask(api->waits, answer, submit, false))
            waits_add(api->waits, submit->request, answer, submit, OUTCOME_TIMEOUT_MS);
    }
}

static bool read_post(struct submit *submit)
{
    const struct http_api *api = submit->context;
    struct http_request *request = submit->request;

    if (!submission_of_post(&submit->submission, request) ||
        (!sequencer_is_call(api->sequencer, request->body) &&
         resends_refuse_stale(sequencer_resends(api->sequencer), request,
                              &submit->submission.ticket)))
        return false;
    submit->transaction = request->body;
    submit->wrapper = sequencer_wrapper(api->sequencer);
    submit->further_messages = submission_messages(request->body, submit->wrapper) - 1;
    return true;
}

void api_post_transaction(void *context, struct http_request *request)
{
    static const struct submit_route route = {read_post, answer_post, .awaits_outcome = true};

    submit_request(((struct http_api *)context)->sequencer, &route, context, request);
}

static void on_dry_run(void *context, bool is_cancelled)
{
    struct api_query *asked = context;

    if (!request_end_query(asked, is_cancelled)) return;
    const struct outcome *outcome = query_outcome(asked->query);
    const uint64_t index = query_index(asked->query);
    if (outcome == NULL)
        http_fail(asked->request, 503, "no_state", REQUEST_NO_KERNEL_TEXT);
    else
        http_reply_json(asked->request, 200,
                        json_pack("{s:I, s:o}", "preblock", (json_int_t)index, "outcome",
                                  outcome_query_json(outcome, index)));
    request_free_query(asked);
}

static bool answer_dry_run(void *owner, void *context, bool is_last)
{
    struct http_api *api = owner;
    struct http_request *request = context;
    const enum request_progress progress = request_after(api, request, false, is_last);

    if (progress != REQUEST_READY) return progress == REQUEST_FAILED;
    if (!request_outcomes(api, request)) return true;
    struct api_query *asked = request_open_query(api, request);
    if (asked != NULL) query_run(asked->query, OUTCOME_MODE_DRY_RUN, on_dry_run, asked);
    return true;
}

void api_post_dry_run(void *context, struct http_request *request)
{
    struct submission unused;

    if (submission_of_post(&unused, request)) request_wait(context, request, answer_dry_run);
}
