/* The token bucket of every rate limit.
 *
 * A bucket is one number: the time at which it has regained all that was taken, 0 at first. Its size and all costs are times too, in
 * the unit of the caller's clock. Taking never fails, so a caller that asks first may overdraw the bucket by one cost. */
#ifndef COMMON_FORMAT_BUCKET_H
#define COMMON_FORMAT_BUCKET_H

#include "common/format/base.h"

/* The time in which it regains `amount`, at `rate` in each `period`. Rounded up, so that rounding never exceeds the rate. */
static inline uint64_t bucket_cost(uint64_t amount, uint64_t rate, uint64_t period)
{
    return (amount * period + rate - 1) / rate;
}

static inline uint64_t bucket_used(uint64_t bucket, uint64_t now)
{
    return u64_minus(bucket, now);
}

/* The time until at most `size` is used. */
static inline uint64_t bucket_wait(uint64_t bucket, uint64_t size, uint64_t now)
{
    return u64_minus(bucket_used(bucket, now), size);
}

static inline void bucket_take(uint64_t *bucket, uint64_t cost, uint64_t now)
{
    *bucket = u64_max(*bucket, now) + cost;
}

static inline void bucket_give_back(uint64_t *bucket, uint64_t cost)
{
    *bucket = u64_minus(*bucket, cost);
}

#endif
