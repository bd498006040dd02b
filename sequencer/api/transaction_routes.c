/* Submissions that are answered with their outcome, and dry runs. */
#include <stdlib.h>

#include "proto/json/json.h"
#include "sequencer/api/internal.h"

/* From the receipt on. */
#define OUTCOME_TIMEOUT_MS 10000u

struct posted {
    struct http_api *api;
    struct sequencer *sequencer;
    struct http_request *request;
    struct submission submission;
    struct receipt receipt;
    uint32_t wrapper; /* at the submission; it can change before the answer */
};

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
static json_t *find_outcome(const struct posted *posted)
{
    const struct outcomes_view view = ahead_outcomes(posted->api->ahead);
    const struct bytes transaction = posted->request->body;
    const struct place own = {posted->receipt.index, posted->receipt.position, 0};
    struct outcome_id id = {.type = OUTCOME_ID_HASH};
    struct outcome_row row;

    crypto_hash(&id.hash, &transaction, 1);
    const bool is_own =
        outcome_store_get(&row, view.store,
                          (struct place){own.preblock, own.position, PLACE_NO_ITEM}) &&
        digest_equal(&row.outcome.hash, &id.hash) &&
        (row.outcome.status == OUTCOME_APPLIED || row.outcome.status == OUTCOME_FAILED);
    if (is_own ||
        (wallet_is_call(transaction) && ahead_find_call(&row, posted->api->ahead, transaction)) ||
        outcomes_find(&row, &view, &id, wallet_is_call(transaction) ? (struct place){0} : own))
        return view.header->has_gap && outcomes_may_lack(&view, &row) ? json_null()
                                                                      : outcome_json(&row, &view);
    return json_null();
}

/* A guest has no outcomes, so the answer says only what the wrapper has done with the transaction. */
static bool answer_for_guest(void *owner, void *context, bool is_last)
{
    const struct http_api *api = owner;
    struct posted *posted = context;
    json_t *status = guest_status_json(api, &posted->receipt, posted->wrapper, is_last);

    if (status == NULL) return false;
    json_t *answer = receipt_to_answer(posted->request->body, &posted->receipt);
    json_object_set_new(answer, "outcome", json_null());
    json_object_update_new(answer, status);
    http_reply_json(posted->request, 200, answer);
    free(posted);
    return true;
}

static bool answer_posted(void *owner, void *context, bool is_last)
{
    struct http_api *api = owner;
    struct posted *posted = context;
    const char *reason;
    const bool is_reported = ahead_features(api->ahead) != NULL;
    const bool is_applied = is_reported && ahead_has_applied(api->ahead, posted->receipt.index);
    /* Without a state it is unknown whether the kernel reports outcomes, but only such kernels take calls. */
    const bool may_come = is_reported || (ahead_state(api->ahead, &reason) == NULL &&
                                          wallet_is_call(posted->request->body));

    waits_until(api->waits, WAIT_APPLIED, posted->receipt.index);
    if (!is_applied && may_come && !is_last) return false;
    reply_ordered(posted->request, &posted->receipt,
                  is_applied ? find_outcome(posted) : json_null());
    free(posted);
    return true;
}

static void on_ordered(void *context,
                       enum submitted result,
                       const struct receipt *receipt,
                       const char *text)
{
    struct posted *posted = context;

    if (result != SUBMITTED_OK) { /* this also comes after the API is closed */
        submission_fail(posted->request, result, text);
        free(posted);
        return;
    }
    posted->receipt = *receipt;
    waiter_answer *answer =
        sequencer_is_wrapped(posted->sequencer) ? answer_for_guest : answer_posted;
    if (!waits_ask(posted->api->waits, answer, posted, false))
        waits_add(posted->api->waits, posted->request, answer, posted, OUTCOME_TIMEOUT_MS);
}

static void on_busy(void *context, const char *text, uint32_t retry_ms)
{
    struct posted *posted = context;

    http_fail_busy(posted->request, text, retry_ms);
    free(posted);
}

/* Only CHECK_BUSY comes after the API is closed. */
static void on_checked(void *context, struct check *check, struct bytes transaction)
{
    struct posted *posted = context;
    const struct submission submission = posted->submission;

    if (check->result == CHECK_REPEATED) {
        reply_ordered(posted->request, &(struct receipt){.index = check->preblock}, check->outcome);
        free(posted);
    } else if (check->result == CHECK_REFUSED) {
        http_reply_json(posted->request, 422,
                        json_pack("{s:s, s:s, s:o}", "code", "refused", "message", check->text,
                                  "outcome", check->outcome));
        free(posted);
    } else {
        sequencer_forward(posted->sequencer, check, transaction, &submission);
    }
}

void api_post_transaction(void *context, struct http_request *request)
{
    struct http_api *api = context;
    struct submission submission;

    if (!submission_of_post(&submission, request) ||
        (!sequencer_is_call(api->sequencer, request->body) &&
         resends_refuse_stale(sequencer_resends(api->sequencer), request, &submission.ticket)))
        return;
    struct posted *posted = malloc(sizeof *posted);
    CHECK(posted != NULL);
    submission.done = on_ordered;
    submission.busy = on_busy;
    submission.context = posted;
    *posted = (struct posted){
        .api = api, .sequencer = api->sequencer, .request = request, .submission = submission};
    posted->wrapper = sequencer_wrapper(api->sequencer);
    if (sequencer_attach_resend(api->sequencer, request->body, &submission)) return;
    http_charge(request, submission_messages(request->body, posted->wrapper) - 1);
    sequencer_check(api->sequencer, http_client_number(request), request->body, on_checked, posted);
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
