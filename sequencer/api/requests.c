/* Parameters and conditions that several routes have in common. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "sequencer/api/internal.h"

/* Below the silence after which the server and common proxies close a connection. */
#define TIMEOUT_MS_DEFAULT 10000u
#define TIMEOUT_MS_MAX     20000u

/* Each holds a state. */
#define QUERIES_MAX 256u

/* The rollup node answers two of their requests at a time, and each read keeps what it has fetched. */
#define ROLLUP_READS_MAX 256u

bool request_number(uint64_t *number,
                    struct http_request *request,
                    const char *name,
                    uint64_t min,
                    uint64_t max)
{
    const char *text = http_query(request, name);

    if (text == NULL ||
        (text_read_decimal(number, text_view(text), 0) && *number >= min && *number <= max))
        return true;
    http_fail(request, 400, "bad_request", "%s: expected a number from %" PRIu64 " to %" PRIu64,
              name, min, max);
    return false;
}

bool request_choice(int *choice,
                    struct http_request *request,
                    const char *name,
                    const char *first,
                    const char *second)
{
    const char *text = http_query(request, name);

    if (text == NULL) return true;
    *choice = strcmp(text, second) == 0;
    if (*choice || strcmp(text, first) == 0) return true;
    http_fail(request, 400, "bad_request", "%s: expected %s or %s", name, first, second);
    return false;
}

const struct durable *request_state(const struct http_api *api, struct http_request *request)
{
    const char *reason;
    const struct durable *state = ahead_state(api->ahead, &reason);

    if (state == NULL) http_fail(request, 503, "no_state", "%s", reason);
    return state;
}

bool request_outcomes(const struct http_api *api, struct http_request *request)
{
    if (request_state(api, request) == NULL) return false;
    if (ahead_features(api->ahead) != NULL) return true;
    http_fail(request, 501, "no_outcomes", "the rollup's kernel reports no outcomes%s",
              sequencer_is_wrapped(api->sequencer)
                  ? ", because it is wrapped; read its results at /v1/state"
                  : "");
    return false;
}

bool request_has_place(struct http_request *request, uint32_t used, uint32_t most, const char *what)
{
    char text[64];

    if (used < (http_client_requests(request) > most / 2 ? most / 2 : most)) return true;
    (void)snprintf(text, sizeof text, "too many requests wait for %s", what);
    http_fail_busy(request, text, 1000);
    return false;
}

bool request_may_ask_rollup(const struct http_api *api, struct http_request *request)
{
    return request_has_place(request, rollup_client_guests(sequencer_rollup(api->sequencer)),
                             ROLLUP_READS_MAX, "the rollup node");
}

struct api_query *request_open_query(struct http_api *api, struct http_request *request)
{
    if (!request_has_place(request, api->queries, QUERIES_MAX, "the kernel")) return NULL;
    struct query *query =
        ahead_query(api->ahead, AHEAD_FOR_READER, http_client_number(request), request->body);
    if (query == NULL) {
        http_fail(request, 503, "no_state", REQUEST_NO_KERNEL_TEXT);
        return NULL;
    }
    struct api_query *asked = malloc(sizeof *asked);
    CHECK(asked != NULL);
    *asked = (struct api_query){.api = api, .request = request, .query = query};
    api->queries++;
    return asked;
}

bool request_end_query(struct api_query *asked, bool is_cancelled)
{
    if (is_cancelled) {
        http_fail(asked->request, 503, "no_state", "the sequencer is stopping");
        request_free_query(asked);
    } else {
        asked->api->queries--;
    }
    return !is_cancelled;
}

void request_free_query(struct api_query *asked)
{
    query_close(asked->query);
    free(asked);
}

bool request_may_wait(struct http_request *request)
{
    if (http_may_wait(request)) return true;
    http_fail_busy(request, "too many requests are waiting", 1000);
    return false;
}

void request_wait_for(struct http_api *api,
                      struct http_request *request,
                      waiter_answer *answer,
                      uint32_t timeout_ms)
{
    if (!waits_ask(api->waits, answer, request, timeout_ms == 0) && request_may_wait(request))
        waits_add(api->waits, request, answer, request, timeout_ms);
}

void request_wait(struct http_api *api, struct http_request *request, waiter_answer *answer)
{
    uint64_t timeout_ms = TIMEOUT_MS_DEFAULT;

    if (request_number(&timeout_ms, request, "timeout_ms", 0, TIMEOUT_MS_MAX))
        request_wait_for(api, request, answer, (uint32_t)timeout_ms);
}

enum request_progress request_after(const struct http_api *api,
                                    struct http_request *request,
                                    bool is_final,
                                    bool is_last)
{
    const struct rollup_state *rollup = sequencer_state(api->sequencer);
    uint64_t after = 0;

    if (http_query(request, "after") == NULL) return REQUEST_READY;
    if (!request_number(&after, request, "after", 0, INT64_MAX)) return REQUEST_FAILED;
    const uint64_t finalized = rollup == NULL ? 0 : rollup->finalized;
    if (is_final ? finalized >= after : ahead_has_applied(api->ahead, after)) return REQUEST_READY;
    waits_until(api->waits, is_final ? WAIT_FINALIZED : WAIT_APPLIED, after);
    if (!is_last) return REQUEST_WAITS;
    if (!is_final && request_state(api, request) == NULL) return REQUEST_FAILED;
    const uint64_t index = is_final ? finalized : ahead_figures(api->ahead).optimistic;
    if (index >= after)
        http_fail(request, 503, "behind", "after: forced items are being applied");
    else
        http_fail(request, 503, "behind",
                  "after: the %s state is at pre-block %" PRIu64 ", expected %" PRIu64,
                  is_final ? "final" : "optimistic", index, after);
    return REQUEST_FAILED;
}
