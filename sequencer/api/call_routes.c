/* The one answer that tells a sender whether to sign again: docs/build/calls.md#signing-again. */
#include "sequencer/api/internal.h"

/* A pre-block that is made so long after the expiry has a later timestamp, also if the members' clocks differ a little. */
#define CLOCK_MARGIN_SECONDS 2u

/* Takes `outcome` over. */
static void reply(struct http_request *request,
                  const char *status,
                  const char *message,
                  json_t *outcome)
{
    json_t *answer =
        json_pack("{s:s, s:s, s:o}", "status", status, "message", message, "outcome", outcome);
    struct digest hash;
    char hex[2 * sizeof hash + 1];

    crypto_hash(&hash, &request->body, 1);
    hex_encode(hex, hash.bytes, sizeof hash.bytes);
    json_object_set_new(answer, "hash", json_string(hex));
    http_reply_json(request, 200, answer);
}

static void reply_outcome(const struct http_api *api,
                          struct http_request *request,
                          const struct outcome_row *row)
{
    const struct outcomes_view view = ahead_outcomes(api->ahead);
    json_t *outcome = outcome_json(row, &view);

    if (strcmp(json_string_value(json_object_get(outcome, "finality")), "final") != 0)
        reply(request, "pending", "the call ran, and its outcome can still change", outcome);
    else if (row->outcome.cause == OUTCOME_CAUSE_NONE)
        reply(request, "applied", "the call was applied", outcome);
    else
        reply(request, "failed", "the call failed, and cannot run again", outcome);
}

static void reply_pending(const struct http_api *api,
                          struct http_request *request,
                          const struct wallet_call *call)
{
    const char *reason;
    const bool is_overdue =
        call->expires != WALLET_NEVER_EXPIRES &&
        (uint64_t)call->expires + CLOCK_MARGIN_SECONDS <= ahead_time_ms(api->ahead) / 1000;

    /* Only calls move the kernel's clock, so on an idle rollup this one would stay valid. */
    if (is_overdue && call_kernel_clock(ahead_state(api->ahead, &reason)) < call->expires)
        sequencer_advance_clock(api->sequencer, call);
    reply(request, "pending",
          is_overdue ? "the call can still run, until a pre-block after its expiry is final"
                     : "the call can still run",
          json_null());
}

/* False if that takes the kernel. */
static bool reply_if_known(struct wallet_call *ret_call,
                           const struct http_api *api,
                           struct http_request *request)
{
    struct outcome_row row;

    if (!request_outcomes(api, request)) return true;
    if (!wallet_call_decode(ret_call, request->body))
        http_fail(request, 400, "bad_transaction", "expected the bytes of a signed wallet call");
    else if (ahead_features(api->ahead)->schemes == 0)
        http_fail(request, 400, "bad_transaction", "this rollup takes no wallet calls");
    else if (ahead_find_call(&row, api->ahead, request->body))
        reply_outcome(api, request, &row);
    else if (!outcome_features_take(ahead_features(api->ahead), ret_call->version))
        http_fail(request, 400, "bad_transaction",
                  "expected a call of version 1; this rollup's kernel takes no other");
    else
        return false;
    return true;
}

static void reply_fate(const struct http_api *api,
                       struct http_request *request,
                       const struct call_probe *probe)
{
    struct wallet_call call;

    /* The call may have run during the probe. */
    if (reply_if_known(&call, api, request)) return;
    switch (ahead_judge_call(api->ahead, request->body, probe)) {
    case CALL_PENDING:
        reply_pending(api, request, &call);
        break;
    case CALL_NEVER:
        reply(request, "never", "the call did not run, and can never run", json_null());
        break;
    case CALL_SPENT:
        reply(request, "unknown", "the call ran, and this sequencer lacks its outcome",
              json_null());
        break;
    case CALL_UNKNOWN:
        reply(request, "unknown",
              "the call has expired, and this sequencer lacks the history to tell whether it ran",
              json_null());
        break;
    case CALL_INVALID:
        http_fail(request, 400, "bad_transaction",
                  "expected a call of this rollup; the kernel refuses it (%s)",
                  outcome_cause_name(probe->invalid));
        break;
    }
}

static void on_probed(void *context, bool is_cancelled)
{
    struct api_query *asked = context;

    if (!request_end_query(asked, is_cancelled)) return;
    reply_fate(asked->api, asked->request, &asked->probe);
    request_free_query(asked);
}

void api_post_call_status(void *context, struct http_request *request)
{
    struct wallet_call call;

    if (reply_if_known(&call, context, request)) return;
    struct api_query *asked = request_open_query(context, request);
    if (asked != NULL) query_probe(asked->query, &asked->probe, on_probed, asked);
}
