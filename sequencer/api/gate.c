/* What every request passes first: it must be meant for this chain, and its answer must not come from a stale state. */
#include <inttypes.h>
#include <stdio.h>

#include "common/dev_clock.h"
#include "sequencer/api/octez.h"

static bool is_for_other_chain(const struct http_api *api, const struct http_request *request)
{
    const char *wanted = http_header(request, HTTP_CHAIN_HEADER);
    char own[2 * HTTP_CHAIN_BYTES + 1];

    hex_encode(own, chain_digest(sequencer_chain(api->sequencer), 0)->bytes, HTTP_CHAIN_BYTES);
    return wanted != NULL && strcmp(wanted, own) != 0;
}

void api_history(char ret_text[HTTP_HEADER_BYTES_MAX + 1], const struct http_api *api)
{
    const uint32_t rewinds = sequencer_rewinds(api->sequencer);
    const size_t len = 2 * (size_t)HTTP_CHAIN_BYTES;

    hex_encode(ret_text, chain_digest(sequencer_chain(api->sequencer), 0)->bytes, HTTP_CHAIN_BYTES);
    if (rewinds > 0)
        (void)snprintf(ret_text + len, HTTP_HEADER_BYTES_MAX + 1 - len, ".%" PRIu32, rewinds);
}

/* False with the reply made, if the request's indexes or its table's cursor are of another history. */
static bool name_history(const struct http_api *api, struct http_request *request)
{
    const char *wanted = http_query(request, "history"), *cursor = http_query(request, "cursor");
    const char *dot = cursor == NULL ? NULL : strchr(cursor, '.');
    char own[HTTP_HEADER_BYTES_MAX + 1];

    api_history(own, api);
    http_set_header(request, HTTP_HISTORY_HEADER, own);
    if ((wanted == NULL || strcmp(wanted, own) == 0) && (dot == NULL || strcmp(dot + 1, own) == 0))
        return true;
    /* A client that has moved on can still come here by a pooled connection, and must try again. */
    if (sequencer_is_replaced(api->sequencer))
        http_fail(request, 503, "no_state", "%s", sequencer_closed(api->sequencer));
    else
        http_fail(request, 409, "wrong_chain",
                  "history: the rollup's chain has changed; it is %s here", own);
    return false;
}

static bool is_submission(const struct http_request *request)
{
    return strcmp(request->path, "/v1/transactions") == 0 ||
           strcmp(request->path, SERVED_INJECTION) == 0 ||
           strcmp(request->path, "/broadcast") == 0 || strcmp(request->path, "/operations") == 0;
}

/* Only the body shows whether a JSON-RPC call is a submission. */
static bool may_submit(const struct http_request *request)
{
    return is_submission(request) || strcmp(request->path, "/") == 0;
}

/* Without a state, each route has its own answer. */
static bool uses_optimistic_state(const struct http_api *api, const struct http_request *request)
{
    const char *final = http_query(request, "final"), *reason;

    if (ahead_state(api->ahead, &reason) == NULL) return false;
    if (is_submission(request)) return ahead_features(api->ahead) != NULL; /* for admission */
    if (served_reads_head(request->path)) return true;
    if (strcmp(request->path, "/state/final") == 0 || (final != NULL && strcmp(final, "true") == 0))
        return false;
    return strncmp(request->path, "/v1/", 4) == 0 || strncmp(request->path, "/state/", 7) == 0;
}

void api_name_rollup(void *context, struct http_request *request)
{
    const struct http_api *api = context;
    const uint8_t *address = sequencer_address(api->sequencer);
    char text[BASE58_TEXT_MAX];

    if (dev_clock_is_used()) http_set_unexposed_header(request, DEV_HTTP_HEADER, "1");
    if (address == NULL) return;
    base58_encode(text, BASE58_ROLLUP, address);
    http_set_header(request, HTTP_ROLLUP_HEADER, text);
}

static bool answer_when_current(void *owner, void *context, bool is_last)
{
    struct http_api *api = owner;
    struct http_request *request = context;
    const uint64_t lag_us =
        uses_optimistic_state(api, request) ? sequencer_lag_us(api->sequencer) : 0;

    waits_until(api->waits, WAIT_CURRENT, 0);
    /* A sequencer that has just started soon has its state. */
    if (!is_last && is_submission(request) && sequencer_is_blind(api->sequencer) &&
        submission_sender(request).is_public)
        return false;
    if (lag_us == 0)
        http_handle(request);
    else if (!is_last && lag_us <= SEQUENCER_LAG_US_MAX)
        return false;
    else if (is_submission(request)) /* this code tells clients that nothing was ordered */
        submission_fail(request, SUBMITTED_DOWN, SEQUENCER_LAG_TEXT);
    else
        http_fail(request, 503, "behind", SEQUENCER_LAG_TEXT);
    return true;
}

bool api_gate(void *context, struct http_request *request)
{
    struct http_api *api = context;

    if (sequencer_is_replaced(api->sequencer)) http_close_after(request);
    if (is_for_other_chain(api, request)) {
        http_fail(request, 421, "wrong_chain",
                  HTTP_CHAIN_HEADER ": this sequencer belongs to another network or namespace");
        return true;
    }
    if (!name_history(api, request)) return true;
    if (served_is_node_path(request->path) && !octez_may_serve(api, request)) return true;
    /* A submission cannot be refused once a member has it. */
    if (!may_submit(request) || request_may_wait(request))
        request_wait_for(api, request, answer_when_current, SEQUENCER_LAG_US_MAX / 1000);
    return true;
}
