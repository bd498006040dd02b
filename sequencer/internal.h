/* The inside of struct sequencer: sequencer.c follows heads, and the other files answer the API. */
#ifndef SEQUENCER_INTERNAL_H
#define SEQUENCER_INTERNAL_H

#include "common/log.h"
#include "sequencer/guest_inputs.h"
#include "sequencer/sequencer.h"

struct sequencer {
    struct event_base *base;
    struct sequencer_options options;
    struct rollup_view rollup;
    struct rollup_monitor *monitor;
    struct rollup_constants *constants;
    struct rollup_protocol *protocol;
    struct backpressure *backpressure;
    struct resends *resends;
    struct inputs inputs; /* of a pre-block, for `resends` */
    struct chain *chain;
    struct posting *posting;
    struct ahead *ahead;
    struct guest_inputs *guest_inputs; /* NULL unless the kernel is wrapped */
    struct submits *submits;
    struct submit_queue *queue; /* theirs */
    struct wakeups *wakeups;
    uint64_t checks[CHECK_RESULTS];
    uint64_t next_clock_us; /* sequencer_advance_clock does nothing before */
    uint64_t lag_since_us;  /* 0: it does not lag */

    /* heads */
    char head_hash[ROLLUP_HASH_BYTES];
    bool head_waits; /* to be read */
    bool reading;
    uint64_t head_us;
    uint64_t level_us;
    int32_t timed_level;
    struct log_change read_logged;
    enum halt_cause halt_logged;
    bool was_behind; /* at the previous head, for the log */
};

/* The kernel has an admission check, and its fee for a call of that length pays for posting it. */
bool sequencer_is_paid_for(const struct sequencer *sequencer, size_t call_bytes);

/* The wrapper that runs this pre-block has at least this version; 0: not known. */
uint32_t sequencer_least_wrapper(const struct sequencer *sequencer, uint64_t index);

/* Whether a guest can take the transaction, and can now. */
struct verdict sequencer_judge_for_guest(const struct sequencer *sequencer,
                                         struct bytes transaction);
struct backpressure_load sequencer_guest_load(const struct sequencer *sequencer,
                                              struct bytes transaction);

/* Why the sequencer is not ready; NULL when it is. */
const char *sequencer_unready(const struct rollup_view *rollup,
                              const struct sequencer_status *status);

#endif
