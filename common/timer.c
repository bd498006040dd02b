#include "common/timer.h"

#include "common/clock.h"
#include "common/format/format.h"

void timer_arm(struct event *timer, uint64_t deadline_us)
{
    const uint64_t wait_us = u64_minus(deadline_us, clock_now_us());
    const struct timeval timeout = {(time_t)(wait_us / 1000000u),
                                    (suseconds_t)(wait_us % 1000000u)};

    if (deadline_us == UINT64_MAX)
        evtimer_del(timer);
    else
        evtimer_add(timer, &timeout);
}

void timer_free(struct event *timer)
{
    if (timer != NULL) event_free(timer);
}
