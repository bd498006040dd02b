/* What a sequencer currently knows of its rollup. sequencer.c writes it; the other modules get a const pointer. */
#ifndef SEQUENCER_ROLLUP_VIEW_H
#define SEQUENCER_ROLLUP_VIEW_H

#include "common/clock.h"
#include "common/wrapped/wrapped.h"
#include "sequencer/rollup/state.h"

struct rollup_view {
    struct rollup_client *client;
    const char *prefix; /* of the kernel's paths */
    bool is_wrapped;    /* set before the first state, and then for good */
    bool is_governed;   /* for good, from the first head that shows it */
    bool has_address;
    uint8_t address[L1_HASH_BYTES];
    int32_t head_level;  /* of the newest head, which may be unread */
    int32_t l1_level;    /* of L1's head, as the rollup node knows it; 0: unknown */
    uint64_t post_at_us; /* the time to post in this level */
    struct rollup_health health;
    struct tezos_slots slots; /* constants.c writes these two */
    struct tezos_inbox inbox;
    bool has_state;
    struct rollup_state state; /* at the last head that was read */
    uint64_t l1_time_read_us;  /* when its `l1_seconds` was first read */
    int32_t progress_level;    /* of the last head that applied a pre-block, or had none to apply */
    char closed[256];          /* `closed` of a later head; there is no state meanwhile */
    bool has_replaced;         /* of that head too */
    bool stopped;              /* after an alarm, or while closing: start no request */
};

/* True while the rollup node catches up with L1. Nothing is posted then, as most of it would be there already. */
static inline bool rollup_view_is_behind(const struct rollup_view *view)
{
    return view->health.is_degraded || view->health.blocks_late > ROLLUP_HEALTH_LATE_MAX ||
           (int64_t)view->l1_level - view->head_level > ROLLUP_HEALTH_LATE_MAX;
}

/* True if the rollup may follow another chain in one block than in the next. */
static inline bool rollup_view_may_change_chain(const struct rollup_view *view)
{
    return view->is_wrapped || view->is_governed;
}

static inline bool rollup_view_takes_posts(const struct rollup_view *view)
{
    return view->closed[0] == '\0' && !rollup_view_is_behind(view);
}

_Static_assert(WRAPPED_AHEAD_SECONDS_MAX == L1_TIME_AHEAD_SECONDS_MAX, "one rule for both kernels");

/* True while the kernel on L1 would hold back a header of this date. This machine's date may be as wrong as the members',
 * so it counts only while the rollup node's head is known to be old. */
static inline bool rollup_view_is_early(const struct rollup_view *view, uint64_t timestamp_ms)
{
    const uint64_t since_us = clock_now_us() - view->l1_time_read_us;
    const uint64_t now = u64_max(view->state.l1_seconds + since_us / 1000000,
                                 rollup_view_is_behind(view) ? clock_wall_ms() / 1000 : 0);

    return view->state.l1_seconds > 0 &&
           u64_minus(timestamp_ms / 1000, now) > L1_TIME_AHEAD_SECONDS_MAX;
}

/* The mode to post in: the rollup's, or `inbox` while Tezos' constants leave it no usable slots. */
static inline uint8_t rollup_view_mode(const struct rollup_view *view)
{
    const uint8_t mode = view->state.settings.mode;

    return mode == CONFIG_MODE_DAL && view->slots.capacity == 0 ? CONFIG_MODE_INBOX : mode;
}

#endif
