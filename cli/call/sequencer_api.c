#include "cli/call/sequencer_api.h"

#include <inttypes.h>

#include "cli/call/outcome_text.h"
#include "common/clock.h"
#include "common/json_fields.h"

/* A sequencer answers within 10 s of a receipt. */
#define ATTEMPT_US 15000000u

struct sequencer_api sequencer_api_make(struct server server)
{
    return (struct sequencer_api){server, clock_now_us() + server.timeout_us};
}

static struct server next_attempt(const struct sequencer_api *api)
{
    struct server server = api->server;

    server.timeout_us = u64_minus(api->deadline_us, clock_now_us()) + 1000;
    if (server.timeout_us > ATTEMPT_US) server.timeout_us = ATTEMPT_US;
    return server;
}

enum status sequencer_api_read(struct answer *ret_answer,
                               const struct sequencer_api *api,
                               const char *path,
                               struct bytes body,
                               struct error_line *error)
{
    for (struct server server = api->server;; server = next_attempt(api)) {
        const enum status status = ask_bytes(ret_answer, &server, path, body, error);
        const bool may_pass =
            json_has_text(ret_answer->json, "code", "no_state") || ask_is_passing(ret_answer);

        if (!may_pass || !ask_pause(ret_answer, api->deadline_us)) return status;
        json_decref(ret_answer->json);
    }
}

static bool is_transient(int code)
{
    return code == 0 || code == 200 || code == 408 || code == 429 || (code >= 500 && code != 501);
}

/* These refusals also hold for a copy that is still on its way. One for the fee does not: a deposit may come first. */
static bool refuses_every_copy(const json_t *refusal)
{
    const json_t *outcome = json_object_get(refusal, "outcome");

    return json_has_text(outcome, "cause", "malformed") ||
           json_has_text(outcome, "cause", "signature");
}

/* The request had no effect. */
static bool is_untaken(const struct answer *answer)
{
    return answer->code == 429 || json_has_text(answer->json, "code", "consensus_down") ||
           json_has_text(answer->json, "code", "sequencer_down");
}

enum submission sequencer_api_submit(json_t **ret_json,
                                     const struct sequencer_api *api,
                                     struct bytes transaction,
                                     void (*on_resend)(struct bytes transaction),
                                     struct error_line *error)
{
    bool may_run = false, is_resent = false;

    for (;;) {
        const struct server server = next_attempt(api);
        struct answer answer;

        if (may_run && !is_resent) on_resend(transaction);
        is_resent = may_run;
        const enum status status =
            ask_bytes(&answer, &server, "/v1/transactions", transaction, error);
        *ret_json = answer.json;
        if (answer.code == 200 && json_is_integer(json_object_get(answer.json, "preblock")))
            return SUBMISSION_ORDERED;
        if (answer.code == 200)
            (void)error_line_set(error, ERR_IO, "%s: the answer is no receipt", server.flag);
        const bool is_refusal = status != OK || !is_transient(answer.code);
        if (is_refusal && (!may_run || refuses_every_copy(answer.json))) return SUBMISSION_REFUSED;
        may_run = may_run || !is_untaken(&answer);
        if (!ask_pause(&answer, api->deadline_us))
            return may_run ? SUBMISSION_UNKNOWN : SUBMISSION_REFUSED;
        json_decref(answer.json);
    }
}

enum status sequencer_api_outcome(json_t **ret_outcome,
                                  const struct sequencer_api *api,
                                  const char *id,
                                  bool is_final,
                                  struct error_line *error)
{
    *ret_outcome = NULL;
    for (bool goes_on = true; goes_on;) {
        struct server server = next_attempt(api);
        struct answer answer;
        char path[192];

        snprintf(path, sizeof path, "/v1/outcomes/%.100s?wait=%s&timeout_ms=%" PRIu64, id,
                 is_final ? "final" : "optimistic", server.timeout_us / 1000);
        server.timeout_us += ATTEMPT_US; /* the sequencer ends the wait */
        if (ask_bytes(&answer, &server, path, (struct bytes){NULL, 0}, error) != OK)
            return ERR_CONFIG;
        const bool is_early = answer.code == 503 && json_has_text(answer.json, "code", "behind");
        json_t *outcome = is_early ? json_object_get(answer.json, "outcome") : answer.json;
        const bool is_found =
            (answer.code == 200 || is_early) && json_is_string(json_object_get(outcome, "status"));
        if (is_found) {
            json_decref(*ret_outcome);
            *ret_outcome = json_incref(outcome);
        }
        const bool is_done = is_found && (!is_final || json_has_text(outcome, "finality", "final"));
        const bool is_refusal = !is_transient(answer.code) && answer.code != 404;
        goes_on = !is_done && !is_refusal && ask_pause(&answer, api->deadline_us);
        json_decref(answer.json);
        if (is_done) return OK;
        if (is_refusal) return answer.code == 400 ? ERR_CONFIG : ERR_IO;
        if (is_found || answer.code == 200 || answer.code == 404)
            (void)error_line_set(error, ERR_NOT_FOUND, "%s: no%s outcome within --timeout", id,
                                 *ret_outcome != NULL ? " final" : "");
    }
    return ERR_NOT_FOUND;
}

/* A status counts only for this transaction, and with the outcome that belongs to it. */
static enum call_status read_call_status(const json_t *answer, struct bytes transaction)
{
    const json_t *outcome = json_object_get(answer, "outcome");
    const bool is_success = outcome_text_is_success(outcome);
    struct digest hash;
    char hex[2 * sizeof hash + 1];

    crypto_hash_one(&hash, transaction.data, transaction.len);
    hex_encode(hex, hash.bytes, sizeof hash);
    if (!json_has_text(answer, "hash", hex)) return CALL_STATUS_UNDECIDED;
    if (json_is_null(outcome) && json_has_text(answer, "status", "never")) return CALL_STATUS_NEVER;
    if (!outcome_text_is_settled(outcome) ||
        !json_has_text(answer, "status", is_success ? "applied" : "failed"))
        return CALL_STATUS_UNDECIDED;
    return is_success ? CALL_STATUS_APPLIED : CALL_STATUS_FAILED;
}

enum call_status sequencer_api_call_status(json_t **ret_outcome,
                                           const struct sequencer_api *api,
                                           struct bytes transaction,
                                           struct error_line *error)
{
    for (;;) {
        const struct server server = next_attempt(api);
        struct answer answer;
        const enum status asked =
            ask_bytes(&answer, &server, "/v1/call-status", transaction, error);
        const enum call_status status =
            answer.code == 200 ? read_call_status(answer.json, transaction) : CALL_STATUS_UNDECIDED;
        const bool is_unknown = json_has_text(answer.json, "status", "unknown");

        if (answer.code == 200)
            (void)error_line_set(error, ERR_IO, "%s",
                                 is_unknown ? "unknown: this sequencer lacks the history to tell"
                                            : "pending: no final answer within --timeout");
        const bool is_done = status != CALL_STATUS_UNDECIDED || asked != OK || is_unknown ||
                             !is_transient(answer.code) || !ask_pause(&answer, api->deadline_us);
        *ret_outcome = is_done && status != CALL_STATUS_UNDECIDED && status != CALL_STATUS_NEVER
                           ? json_incref(json_object_get(answer.json, "outcome"))
                           : NULL;
        json_decref(answer.json);
        if (is_done) return status;
    }
}
