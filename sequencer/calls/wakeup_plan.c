#include "sequencer/calls/wakeup_plan.h"

void wakeup_plan_note_preblock(struct wakeup_plan *plan,
                               const struct preblock *header,
                               struct local_time now)
{
    if (header->index <= plan->index) return;
    plan->index = header->index;
    plan->timestamp_ms = header->timestamp;
    plan->seen_ms = now.monotonic;
    plan->is_answered = plan->has_sent;
}

void wakeup_plan_note_sent(struct wakeup_plan *plan, struct local_time now)
{
    plan->has_sent = true;
    plan->is_answered = false;
    plan->sent = now;
}

void wakeup_plan_note_failed(struct wakeup_plan *plan)
{
    plan->sent.wall = 0;
}

static uint64_t sum(uint64_t a, uint64_t b)
{
    return a + u64_min(b, UINT64_MAX - a);
}

/* The timestamp that a pre-block would get now. It is at least the last one plus the time since. Otherwise it is this machine's time,
 * unless the last wake-up got a timestamp from before it was sent. */
static uint64_t committee_time(const struct wakeup_plan *plan, struct local_time now)
{
    const bool knows_lag =
        plan->is_answered && now.monotonic - plan->sent.monotonic < WAKEUP_LAG_LIFE_MS;
    const uint64_t lag_ms = knows_lag ? u64_minus(plan->sent.wall, plan->timestamp_ms) : 0;
    const uint64_t least =
        plan->index == 0 ? 0 : sum(plan->timestamp_ms, now.monotonic - plan->seen_ms);

    return u64_max(least, u64_minus(now.wall, lag_ms));
}

uint64_t wakeup_plan_wait_ms(const struct wakeup_plan *plan, uint64_t timer, struct local_time now)
{
    const uint64_t turn_ms = plan->rank * plan->interval_ms;
    const uint64_t pause_ms =
        plan->is_answered ? plan->interval_ms : u64_max(plan->interval_ms, WAKEUP_RETRY_MS);
    uint64_t wait_ms = u64_minus(sum(timer, turn_ms), committee_time(plan, now));

    /* These two limits use the monotonic clock, so they hold whatever any wall clock says. */
    if (plan->index > 0)
        wait_ms =
            u64_max(wait_ms, u64_minus(plan->seen_ms + plan->interval_ms + turn_ms, now.monotonic));
    if (plan->has_sent)
        wait_ms = u64_max(wait_ms, u64_minus(plan->sent.monotonic + pause_ms, now.monotonic));
    return wait_ms;
}
