#include "common/quota.h"

#include <inttypes.h>

#define DAY_US UINT64_C(86400000000)

/* Above what voters add to a batch's transactions: its identity, its namespace and its pre-block. */
#define BATCH_OVERHEAD_BYTES 96u

#define RETRY_MS_UNKNOWN     30000u
#define RETRY_MS_MAX         86400000u

uint64_t quota_burst_bytes(const struct quota *quota)
{
    if (quota->daily_bytes == 0) return 0;
    if (quota->burst_bytes > 0) return quota->burst_bytes;
    return u64_min(u64_max(quota->daily_bytes / 24, QUOTA_BURST_BYTES_MIN), QUOTA_BURST_BYTES_MAX);
}

const struct quota_field *quota_field(size_t number)
{
    static const struct quota_field fields[] = {
        {"held_bytes", offsetof(struct quota, held_bytes), QUOTA_BYTES_MIN, QUOTA_BYTES_MAX},
        {"daily_bytes", offsetof(struct quota, daily_bytes), QUOTA_BYTES_MIN, QUOTA_BYTES_MAX},
        {"burst_bytes", offsetof(struct quota, burst_bytes), QUOTA_BURST_BYTES_MIN,
         QUOTA_BURST_BYTES_MAX},
    };

    return number < sizeof fields / sizeof fields[0] ? &fields[number] : NULL;
}

uint64_t quota_get(const struct quota *quota, const struct quota_field *field)
{
    uint64_t bytes;

    memcpy(&bytes, (const uint8_t *)quota + field->offset, sizeof bytes);
    return bytes;
}

void quota_set(struct quota *quota, const struct quota_field *field, uint64_t bytes)
{
    memcpy((uint8_t *)quota + field->offset, &bytes, sizeof bytes);
}

uint64_t quota_largest_bytes(const struct quota_view *view)
{
    return view->daily_bytes > 0 ? u64_minus(view->burst_bytes / 2, BATCH_OVERHEAD_BYTES)
                                 : UINT64_MAX;
}

static struct verdict judge_rate(const struct quota_view *view, const struct quota_request *request)
{
    const double bytes_per_us = (double)view->daily_bytes / (double)DAY_US;
    const double regained = (double)u64_minus(request->now_us, view->at_us) * bytes_per_us;
    const uint64_t used =
        regained < (double)view->used_bytes ? view->used_bytes - (uint64_t)regained : 0;
    const uint64_t excess =
        u64_minus(used + request->unordered_bytes +
                      request->unordered_batches * BATCH_OVERHEAD_BYTES + request->bytes,
                  quota_largest_bytes(view));

    if (excess == 0) return VERDICT_ADMITTED;
    const uint64_t retry_ms =
        u64_min((uint64_t)((double)excess / bytes_per_us / 1000) + 1, RETRY_MS_MAX);
    return verdict_retry(
        request->delayed_ms + retry_ms <= VERDICT_DELAY_MS_MAX ? VERDICT_DELAY : VERDICT_QUOTA,
        (uint32_t)retry_ms, "quota: this member may order %" PRIu64 " bytes a day in the namespace",
        view->daily_bytes);
}

struct verdict quota_judge(const struct quota_view *view, const struct quota_request *request)
{
    switch (view->state) {
    case QUOTA_FULL:
        return verdict_retry(
            VERDICT_QUOTA, RETRY_MS_UNKNOWN,
            "quota: this member holds as many bytes for the namespace's rollup as it may");
    case QUOTA_SPENT:
        return verdict_retry(VERDICT_QUOTA, RETRY_MS_UNKNOWN,
                             "quota: the namespace's fee budget is spent");
    case QUOTA_CLOSED:
        return verdict_retry(
            VERDICT_QUOTA, RETRY_MS_UNKNOWN,
            "quota: the namespace is over its held bytes or its fee budget at other members");
    case QUOTA_OPEN:
        break;
    }
    return view->daily_bytes > 0 ? judge_rate(view, request) : VERDICT_ADMITTED;
}
