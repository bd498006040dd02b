#include "consensus/pacing/batch_maker.h"

enum status batch_maker_init(struct batch_maker *maker,
                             size_t batch_bytes,
                             uint64_t delay_us_min,
                             uint64_t delay_us_max)
{
    if (batch_bytes == 0 || batch_bytes > BATCH_BYTES_MAX) return ERR_CONFIG;
    if (delay_us_min > delay_us_max || delay_us_max > BATCH_MAKER_DELAY_US_MAX) return ERR_CONFIG;
    *maker = (struct batch_maker){
        .batch_bytes = batch_bytes,
        .delay_us_min = delay_us_min,
        .delay_us_max = delay_us_max,
    };
    batch_maker_check(maker);
    return OK;
}

size_t batch_maker_target(const struct batch_maker *maker)
{
    return (size_t)u64_min(maker->batch_bytes << maker->doublings, BATCH_ENTRIES_BYTES_MAX);
}

bool batch_maker_would_overflow(const struct batch_maker *maker, size_t bytes)
{
    if (maker->open_bytes == 0) return false;
    return bytes > u64_minus(batch_maker_target(maker), maker->open_bytes);
}

/* Of a batch that is opened now. */
static uint64_t delay_us(const struct batch_maker *maker, uint64_t now_us)
{
    const uint64_t beat_us = maker->delay_us_max << maker->doublings;

    if (!maker->any || now_us - maker->opened_us >= 2 * beat_us) return maker->delay_us_min;
    return u64_max(maker->delay_us_min, beat_us - (now_us + maker->wall_ahead_us) % beat_us);
}

void batch_maker_add(struct batch_maker *maker, uint64_t now_us, size_t bytes)
{
    CHECK(bytes >= 1);
    CHECK(bytes <= BATCH_ENTRIES_BYTES_MAX - maker->open_bytes);
    CHECK(now_us >= maker->opened_us);
    if (maker->open_bytes == 0) {
        maker->deadline_us = now_us + delay_us(maker, now_us);
        CHECK(maker->deadline_us <= now_us + (maker->delay_us_max << maker->doublings));
        maker->any = true;
        maker->opened_us = now_us;
    }
    maker->open_bytes += bytes;
    /* If the next message had to seal this batch, it could be left alone in a new one when the admission window closes. */
    if (batch_maker_would_overflow(maker, bytes)) {
        maker->deadline_us = maker->opened_us;
        maker->hurried = true;
    }
    batch_maker_check(maker);
}

void batch_maker_hold(struct batch_maker *maker,
                      uint64_t now_us,
                      uint64_t until_us,
                      uint32_t makers)
{
    const uint64_t batches =
        u64_min(BATCH_MAKER_HELD_BATCHES, BATCH_MAKER_HELD_BATCHES_SHARED / makers);
    const uint64_t least_us =
        u64_max(BATCH_MAKER_HELD_AGE_US_MIN, maker->delay_us_max << maker->doublings);

    maker->held_us = until_us;
    maker->held_age_us = u64_max(u64_minus(until_us, now_us) / batches, least_us);
}

/* Until when the open batch is held. */
static uint64_t release_us(const struct batch_maker *maker)
{
    const uint64_t aged_us = maker->opened_us + maker->held_age_us;
    const bool is_header_near = aged_us + maker->held_age_us > maker->held_us;

    if (maker->hurried) return 0;
    return maker->open_bytes < BATCH_MAKER_HELD_BYTES_MIN || is_header_near ? maker->held_us
                                                                            : aged_us;
}

uint64_t batch_maker_deadline_us(const struct batch_maker *maker)
{
    if (maker->open_bytes == 0) return UINT64_MAX;
    return u64_max(maker->deadline_us, release_us(maker));
}

bool batch_maker_is_due(const struct batch_maker *maker, uint64_t now_us)
{
    return batch_maker_deadline_us(maker) <= now_us;
}

void batch_maker_seal(struct batch_maker *maker)
{
    CHECK(maker->open_bytes > 0);
    maker->open_bytes = 0;
    maker->hurried = false;
    batch_maker_check(maker);
}

void batch_maker_set_clock(struct batch_maker *maker, uint64_t now_us, uint64_t wall_us)
{
    maker->wall_ahead_us = wall_us - now_us;
}

void batch_maker_check(const struct batch_maker *maker)
{
    CHECK(maker->batch_bytes >= 1);
    CHECK(maker->batch_bytes <= BATCH_BYTES_MAX);
    CHECK(maker->delay_us_min <= maker->delay_us_max);
    CHECK(maker->open_bytes <= BATCH_ENTRIES_BYTES_MAX);
    if (maker->open_bytes > 0) {
        CHECK(maker->any);
        CHECK(maker->deadline_us >= maker->opened_us);
    }
}
