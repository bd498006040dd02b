/* Applies the quota (common/quota.h), the backpressure policy (common/rollup/pressure.h) and the throttle
 * (consensus/pacing/throttle.h) to a received message. */
#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "consensus/api/submit.h"

/* A member that starts after its replacement learns of it from its rollup node's first answer. */
#define FIRST_ANSWER_MS_MAX  2000u
#define FIRST_ANSWER_POLL_MS 20u

static struct verdict judge_pressure(const struct submit *submit,
                                     uint64_t bytes,
                                     uint64_t delayed_ms)
{
    const struct api_pressure *pressure = &call_chain(submit->call)->pressure;

    if (pressure->members == 0) return VERDICT_ADMITTED;
    if (pressure->view.awaits_answer && delayed_ms < FIRST_ANSWER_MS_MAX)
        return (struct verdict){.reason = VERDICT_DELAY, .retry_ms = FIRST_ANSWER_POLL_MS};
    const struct pressure_request request = {
        .bytes = bytes,
        .unordered_bytes = intake_unordered_bytes(call_intake(submit->call)),
        .members = pressure->members,
        .self = pressure->self,
        .wall_ms = clock_wall_ms(),
        .delayed_ms = delayed_ms,
    };
    return pressure_judge(&pressure->view, &request);
}

static struct verdict judge_quota(const struct submit *submit, uint64_t bytes, uint64_t delayed_ms)
{
    const struct quota_request request = {
        .bytes = bytes,
        .unordered_bytes = intake_unordered_bytes(call_intake(submit->call)),
        .unordered_batches = intake_unordered_batches(call_intake(submit->call)),
        .now_us = submit->call->api->now_us,
        .delayed_ms = delayed_ms,
    };
    return quota_judge(&call_chain(submit->call)->quota, &request);
}

/* It never delays: behind a delayed message, a stream's others would wait unseen for many seconds. */
static struct verdict judge_throttle(const struct submit *submit, uint64_t bytes)
{
    const uint32_t wait_ms =
        intake_throttle_ms(call_intake(submit->call), bytes, submit->call->api->now_us);

    if (wait_ms == 0) return VERDICT_ADMITTED;
    return (struct verdict){VERDICT_THROTTLE, wait_ms,
                            "overload: the links between the members carry no more"};
}

static bool refuse(const struct submit *submit, struct refusal *refusal, const char *text)
{
    if (submit_is_unary(submit))
        (void)snprintf(refusal->text, sizeof refusal->text, "%.160s", text);
    else
        (void)snprintf(refusal->text, sizeof refusal->text,
                       "%.160s; the stream's first %" PRIu64 " transactions were taken", text,
                       submit->accepted);
    return false;
}

static void count_quota_refusal(const struct submit *submit)
{
    struct api_counters *counters = &submit->call->api->counters;

    counters->refused_quota++;
    counters->refused_quota_of[submit->call->namespace]++;
}

bool backpressure_admit(struct submit *submit, struct refusal *refusal, size_t len)
{
    struct api *api = submit->call->api;
    /* A single transaction that is larger is refused later, as invalid. */
    const uint64_t bytes =
        submit->kind == SUBMIT_BATCHES ? len : u64_min(len, TRANSACTION_BYTES_MAX);
    const uint64_t largest = quota_largest_bytes(&call_chain(submit->call)->quota);

    if (call_chain(submit->call)->pressure.view.is_replaced) {
        *refusal = (struct refusal){.code = GRPC_STATUS_UNAVAILABLE};
        return refuse(submit, refusal, ANSWER_REPLACED);
    }
    if (bytes > largest) {
        char text[64];

        (void)snprintf(text, sizeof text, "quota: send at most %" PRIu64 " bytes in one message",
                       largest);
        count_quota_refusal(submit);
        *refusal = (struct refusal){.code = GRPC_STATUS_INVALID_ARGUMENT};
        return refuse(submit, refusal, text);
    }
    if (submit->judged_us == 0) submit->judged_us = api->now_us;
    const uint64_t delayed_ms = (api->now_us - submit->judged_us) / 1000u;
    struct verdict verdict = judge_pressure(submit, bytes, delayed_ms);

    /* The client sees the text of a delay only if there is no memory left to hold its message. */
    if (verdict.reason == VERDICT_DELAY)
        verdict = verdict_make(VERDICT_DELAY, verdict.retry_ms,
                               "rollup backlog: too many submissions are waiting");
    if (verdict.reason == VERDICT_ADMIT) verdict = judge_quota(submit, bytes, delayed_ms);
    if (verdict.reason == VERDICT_ADMIT) verdict = judge_throttle(submit, bytes);
    api->counters.refused_backlog += verdict.reason == VERDICT_BACKLOG;
    api->counters.refused_budget += verdict.reason == VERDICT_BUDGET;
    if (verdict.reason == VERDICT_QUOTA) count_quota_refusal(submit);
    if (verdict.reason == VERDICT_ADMIT) {
        submit->judged_us = 0;
        return true;
    }
    *refusal = (struct refusal){.code = GRPC_STATUS_RESOURCE_EXHAUSTED,
                                .retry_ms = verdict.retry_ms,
                                .verdict = verdict.reason};
    return refuse(submit, refusal, verdict.text);
}
