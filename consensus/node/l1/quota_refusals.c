#include "consensus/node/l1/quota_refusals.h"

#include <inttypes.h>

#include "common/log.h"

#define LOG_PERIOD_US UINT64_C(60000000)
#define RECENT_US     UINT64_C(300000000)

static const char *const causes[] = {
    [QUOTA_OPEN] = "its quota daily or burst",
    [QUOTA_FULL] = "its held bytes",
    [QUOTA_SPENT] = "its fee budget",
    [QUOTA_CLOSED] = "its held bytes or fee budget at other members",
};

void quota_refusals_note(struct quota_refusals *refusals,
                         namespace_t ns,
                         uint64_t count,
                         const struct quota_view *view,
                         uint64_t now_us)
{
    const bool has_daily = view->daily_bytes > 0;

    if (count > refusals->count) {
        /* Without a daily quota, an open namespace was closed a moment ago. */
        refusals->state = view->state == QUOTA_OPEN && !has_daily ? QUOTA_CLOSED : view->state;
        if (refusals->state == QUOTA_OPEN) refusals->daily_until_us = now_us + RECENT_US;
        refusals->count = count;
    }
    if (!has_daily) refusals->daily_until_us = 0;
    if (refusals->count == refusals->logged_count || now_us < refusals->next_log_us) return;
    log_warn("quota: namespace %u refuses submissions because of %s: %" PRIu64 " more, %" PRIu64
             " since the start",
             ns, causes[refusals->state], count - refusals->logged_count, count);
    refusals->logged_count = count;
    refusals->next_log_us = now_us + LOG_PERIOD_US;
}

bool quota_refusals_is_over_daily(const struct quota_refusals *refusals, uint64_t now_us)
{
    return now_us < refusals->daily_until_us;
}
