/* Timers: an application asks to be woken at a time, also when nobody sends anything (docs/build/rollup.md#timers).
 *
 *     static void timer(const struct dsn_timer *timer, const struct application_context *context) { ... }
 *
 *     const uint64_t id = dsn_timer_set(context->preblock->timestamp + 5000, &round, sizeof round);
 *
 *     const struct application application = {.call = call, .timer = timer};
 *
 * Times are in ms since 1970, like the timestamp of a pre-block. A timer runs once, first in the first pre-block whose timestamp
 * has reached its time. So it runs before every call, deposit or forced transaction that sees that time or a later one. Timers run
 * in the order of their times, and those of one time in the order in which they were set.
 *
 * Each timer is an item with its own outcome and step limit. If it fails or traps, its writes are undone, and it does not run
 * again. So handle a bounded number of rows, and set another timer for the rest (docs/build/rollup.md#many-rows-in-a-timer).
 * A timer pays no fee, so charge the call that sets it: calls and exits wait while due timers run.
 *
 * A sequencer's admission check and dry run do not run timers. Until the next pre-block, they see the state before a due timer, so
 * a call that can pay its fee only from that timer's refund is refused, and must be sent again. */
#ifndef ROLLUP_KERNEL_APPLICATION_TIMERS_H
#define ROLLUP_KERNEL_APPLICATION_TIMERS_H

#include "rollup-kernel/application/calls.h"

#define DSN_TIMER_BYTES_MAX 64u

/* That may be pending at once. With the next limit, it bounds how long due timers can delay a forced item. */
#define DSN_TIMERS_MAX 100000u

/* In one pre-block: see dsn_timer_set. */
#define DSN_TIMER_CATCH_UP_MAX 1000u

struct dsn_timer {
    uint64_t id;
    uint64_t time; /* for which it was set; the pre-block's timestamp can be much later */
    struct bytes data;
};

/* Returns the timer's id, which is never 0 and never used again. Like any write, it is undone if the callback fails. It fails the
 * callback if the application has no `timer`, for more than DSN_TIMER_BYTES_MAX bytes, and if DSN_TIMERS_MAX are pending, so let
 * no user set that many. A running timer does not count, so it can set itself again. `init` must not call it.
 * It takes about 250,000 steps, as does a cancellation.
 *
 * A time that is not after the pre-block's timestamp becomes that timestamp + 1, which means the next pre-block. There is one
 * exception, so that a timer that repeats can catch up after a pause. A timer's callback may set a time between its own and the
 * timestamp, and that timer runs in the same pre-block. One pre-block takes DSN_TIMER_CATCH_UP_MAX of those. */
uint64_t dsn_timer_set(uint64_t time, const void *data, uint32_t len);

/* False if the timer has run, is running, was cancelled or never existed. */
bool dsn_timer_cancel(uint64_t id);

#endif
