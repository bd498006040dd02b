/* Applies the backpressure policy (common/pressure.h) to a received message. */
#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "consensus/api/submit.h"

bool backpressure_admit(struct submit *submit, struct refusal *refusal, size_t len)
{
    struct api *api = submit->call->api;
    const struct api_pressure *pressure = &call_chain(submit->call)->pressure;

    if (pressure->members == 0) return true;
    if (submit->judged_us == 0) submit->judged_us = api->now_us;
    const struct pressure_request request = {
        /* A single transaction that is larger is refused later, as invalid. */
        .bytes = submit->kind == SUBMIT_BATCHES ? len : u64_min(len, TRANSACTION_BYTES_MAX),
        .unordered_bytes = intake_unordered_bytes(call_intake(submit->call)),
        .members = pressure->members,
        .self = pressure->self,
        .wall_ms = clock_wall_ms(),
        .delayed_ms = (api->now_us - submit->judged_us) / 1000u,
    };
    const struct pressure_verdict verdict = pressure_judge(&pressure->view, &request);

    if (verdict.action == PRESSURE_ADMIT) {
        submit->judged_us = 0;
        return true;
    }
    api->counters.refused_backlog += verdict.action == PRESSURE_REFUSE_BACKLOG;
    api->counters.refused_budget += verdict.action == PRESSURE_REFUSE_BUDGET;
    *refusal = (struct refusal){.code = GRPC_STATUS_RESOURCE_EXHAUSTED,
                                .retry_ms = verdict.retry_ms,
                                .pressure = verdict.action};
    /* The client sees the text of a delay only if there is no memory left to hold its message. */
    const char *text = verdict.action == PRESSURE_DELAY
                           ? "rollup backlog: too many submissions are waiting"
                           : verdict.text;
    if (submit_is_unary(submit))
        (void)snprintf(refusal->text, sizeof refusal->text, "%s", text);
    else
        (void)snprintf(refusal->text, sizeof refusal->text,
                       "%s; the stream's first %" PRIu64 " transactions were taken", text,
                       submit->accepted);
    return false;
}
