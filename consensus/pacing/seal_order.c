#include "consensus/pacing/seal_order.h"

/* For a batch delay of zero. */
#define BEAT_US_MIN 1000u

static uint32_t refill(uint32_t left, uint64_t beats, uint64_t per_beat)
{
    return (uint32_t)u64_min(left + beats * per_beat, SEAL_BEATS_SAVED * per_beat);
}

void seal_order_tick(struct seal_order *order, uint64_t now_us, uint64_t wall_us)
{
    const struct batch_maker *maker = &order->sources[0].maker;
    const uint64_t beat_us = u64_max(maker->delay_us_max << maker->doublings, BEAT_US_MIN);
    /* Wraps around when the clock is set back or the beat grows. */
    const uint64_t beats = u64_min(wall_us / beat_us - order->beat, SEAL_BEATS_SAVED);

    order->beat = wall_us / beat_us;
    order->next_beat_us = now_us + beat_us - wall_us % beat_us;
    order->light_left = refill(order->light_left, beats, SEAL_LIGHT_PER_BEAT);
    order->partial_left = refill(order->partial_left, beats, SEAL_PARTIAL_PER_BEAT);
}

static bool is_light(const struct seal_source *source)
{
    return !source->is_full && !source->was_full && source->maker.open_bytes < SEAL_LIGHT_BYTES &&
           source->in_flight.bytes < SEAL_LIGHT_IN_FLIGHT_BYTES;
}

static bool has_room(const struct seal_order *order,
                     const struct seal_source *source,
                     uint64_t window_bytes)
{
    if (order->in_flight.batches >= SEAL_BATCHES_SHARED &&
        source->in_flight.batches >= SEAL_BATCHES_RESERVED)
        return false;
    if (is_light(source) || order->in_flight.bytes < window_bytes) return true;
    /* Light batches alone must not keep the window closed. */
    for (uint32_t ns = 0; ns < order->count; ns++)
        if (order->sources[ns].in_flight.bytes >= SEAL_LIGHT_IN_FLIGHT_BYTES + SEAL_LIGHT_BYTES)
            return false;
    return true;
}

static uint64_t due_us(const struct seal_order *order,
                       const struct seal_source *source,
                       uint64_t window_bytes)
{
    if (source->maker.open_bytes == 0 || !has_room(order, source, window_bytes)) return UINT64_MAX;
    if (source->is_full) return source->maker.opened_us;
    const uint32_t left = is_light(source) ? order->light_left : order->partial_left;

    return u64_max(batch_maker_deadline_us(&source->maker), left > 0 ? 0 : order->next_beat_us);
}

uint64_t seal_order_deadline_us(const struct seal_order *order, uint64_t window_bytes)
{
    uint64_t deadline_us = UINT64_MAX;

    for (uint32_t ns = 0; ns < order->count; ns++)
        deadline_us = u64_min(deadline_us, due_us(order, &order->sources[ns], window_bytes));
    return deadline_us;
}

static uint64_t start_bytes(const struct seal_order *order, const struct seal_source *source)
{
    return u64_max(source->sealed_bytes, order->sealed_bytes);
}

/* Light batches need no room in the window, so they go last and leave it to the others. */
static bool goes_before(const struct seal_order *order,
                        const struct seal_source *a,
                        const struct seal_source *b)
{
    if (is_light(a) != is_light(b)) return is_light(b);
    if (!is_light(a) && start_bytes(order, a) != start_bytes(order, b))
        return start_bytes(order, a) < start_bytes(order, b);
    return a->maker.opened_us < b->maker.opened_us;
}

bool seal_order_take(struct seal_order *order,
                     namespace_t *ret_ns,
                     uint64_t window_bytes,
                     uint64_t now_us)
{
    struct seal_source *next = NULL;

    CHECK(now_us < order->next_beat_us);
    for (uint32_t ns = 0; ns < order->count; ns++) {
        struct seal_source *source = &order->sources[ns];

        if (due_us(order, source, window_bytes) > now_us) continue;
        if (next == NULL || goes_before(order, source, next)) next = source;
    }
    if (next == NULL) return false;
    if (is_light(next)) {
        order->light_left--;
    } else {
        order->partial_left -= !next->is_full;
        order->sealed_bytes = start_bytes(order, next);
        next->sealed_bytes = order->sealed_bytes + next->maker.open_bytes;
    }
    next->was_full = next->is_full;
    next->is_full = false;
    *ret_ns = (namespace_t)(next - order->sources);
    return true;
}

bool seal_order_force(struct seal_order *order, namespace_t ns, uint64_t window_bytes)
{
    struct seal_source *source = &order->sources[ns];

    source->was_full = true;
    source->sealed_bytes = start_bytes(order, source) + source->maker.open_bytes;
    return has_room(order, source, window_bytes);
}
