/* When a sequencer submits a wake-up (common/wallet/timers.h), so that a pre-block exists in which a due timer runs. Reads no clock.
 *
 * The operator pays to post each pre-block, so a wake-up follows the last pre-block, whoever caused that, by at least the interval.
 * Other traffic therefore replaces wake-ups. Several sequencers wait an interval longer than the one before them, so that only the
 * first one that is running sends any. */
#ifndef SEQUENCER_CALLS_WAKEUP_PLAN_H
#define SEQUENCER_CALLS_WAKEUP_PLAN_H

#include "common/format/format.h"
#include "sequencer/calls/committee_clock.h"

/* After a wake-up that no pre-block has followed. */
#define WAKEUP_RETRY_MS 5000u

/* For how long the plan believes that the members' clocks are behind, before it tries again. */
#define WAKEUP_LAG_LIFE_MS 60000u

/* Begins zero-filled but for the first two fields. */
struct wakeup_plan {
    uint64_t interval_ms;
    uint32_t rank; /* among the sequencers, from 0 */

    uint64_t index; /* of the newest pre-block, */
    uint64_t timestamp_ms;
    uint64_t seen_ms; /* and the monotonic time of its arrival */

    bool has_sent;
    bool is_answered; /* by a pre-block since then */
    struct local_time sent;
};

void wakeup_plan_note_preblock(struct wakeup_plan *plan,
                               const struct preblock *header,
                               struct local_time now);
void wakeup_plan_note_sent(struct wakeup_plan *plan, struct local_time now);

/* No member has taken the last wake-up, so the pre-blocks that follow it do not show how far the members' clocks are behind. */
void wakeup_plan_note_failed(struct wakeup_plan *plan);

/* The time until a wake-up is due, in ms; 0: now. `timer` is the earliest one in a state that has the newest pre-block. */
uint64_t wakeup_plan_wait_ms(const struct wakeup_plan *plan, uint64_t timer, struct local_time now);

#endif
