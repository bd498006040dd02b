/* What a wrapper has done with an ordered transaction. A guest can run for longer than a submission waits, so this also has a route. */
#include "common/served/served.h"
#include "sequencer/api/internal.h"

static json_t *answer_json(enum guest_answer answer)
{
    return answer == GUEST_UNKNOWN ? json_null() : json_boolean(answer == GUEST_YES);
}

json_t *guest_status_json(const struct http_api *api,
                          const struct receipt *receipt,
                          uint32_t wrapper,
                          bool is_last)
{
    const bool has_run = ahead_has_applied(api->ahead, receipt->index);

    waits_until(api->waits, WAIT_APPLIED, receipt->index);
    if (!has_run && !is_last && sequencer_closed(api->sequencer) == NULL) return NULL;
    const struct guest_fate fate = sequencer_guest_fate(api->sequencer, receipt, wrapper);

    return json_pack("{s:b, s:o, s:o}", "has_run", has_run, "has_read", answer_json(fate.has_read),
                     "dropped", answer_json(fate.is_dropped));
}

/* The route's pattern has both segments. */
static bool read_place(struct receipt *ret_receipt, const struct http_request *request)
{
    const char *first = request->path + strlen(SERVED_GUEST_STATUS);
    const size_t len = strcspn(first, "/");
    uint64_t index, position;

    if (first[len] != '/' ||
        !text_read_decimal(&index, (struct bytes){(const uint8_t *)first, len}, 0) ||
        !text_read_decimal(&position, text_view(first + len + 1), 0) || index == 0 ||
        index > INT64_MAX || position > INT32_MAX)
        return false;
    *ret_receipt = (struct receipt){.index = index, .position = (uint32_t)position};
    return true;
}

static bool try_status(void *owner, void *context, bool is_last)
{
    const struct http_api *api = owner;
    struct http_request *request = context;
    struct receipt receipt;

    if (!read_place(&receipt, request)) {
        http_fail(request, 400, "bad_request",
                  "expected " SERVED_GUEST_STATUS "PREBLOCK/POSITION, with a receipt's numbers");
        return true;
    }
    if (!sequencer_is_wrapped(api->sequencer)) {
        if (request_state(api, request) != NULL)
            http_fail(request, 404, "not_found", "this route is served only for a wrapped rollup");
        return true;
    }
    json_t *status = guest_status_json(api, &receipt, 0, is_last);

    if (status != NULL) http_reply_json(request, 200, status);
    return status != NULL;
}

void api_get_guest_status(void *context, struct http_request *request)
{
    request_wait(context, request, try_status);
}
