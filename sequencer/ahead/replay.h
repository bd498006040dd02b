/* Fills the gap that a copy of the state leaves in the outcomes. docs/operate/sequencer.md#the-data-directory.
 *
 * The state of the machine that the copy replaced is kept. When a finalized block at or after the gap's end is verified, a second
 * machine runs from that state up to the block. Its outcomes count only if it arrives at the block's results.
 *
 * Giving the gap up loses its outcomes. So the replay does that only if another attempt must fail too. */
#ifndef SEQUENCER_AHEAD_REPLAY_H
#define SEQUENCER_AHEAD_REPLAY_H

#include "sequencer/ahead/shared.h"

/* The owner sets `shared`, and leaves the rest zero. */
struct replay {
    const struct ahead_shared *shared;

    struct durable *state; /* from before the gap; or NULL */
    bool is_wanted;        /* the history has a gap for it */
    struct optimistic *machine;
    struct consensus_stream *stream;
    struct event *step;
    uint64_t until;
    struct durable *target; /* the verified block after that pre-block, */
    struct durable *sample; /* and more of its values; or NULL */
    struct durable *news;   /* what `state` lacks of the bridge's lists */
    uint64_t reminder_us;   /* before which an interruption is not logged again, */
    bool is_pruned_by_some; /* unless it is the first with this cause */
    bool is_asked;
    uint64_t index_before;
    struct timers_summary timers_before;
};

/* Of a machine that stops, and whose state may be right. The oldest such state is kept, until replay_drop. */
void replay_keep(struct replay *replay, const struct saved_state *saved);
void replay_stop(struct replay *replay);
void replay_drop(struct replay *replay);

/* outcomes_start, with the offer to fill a gap from the kept state. */
void replay_start_outcomes(struct replay *replay, struct outcomes_start start);

/* A block is verified. The replay starts if it can end there. */
void replay_aim(struct replay *replay,
                const struct marks_point *point,
                const struct durable *block,
                const struct durable *sample);

/* Continues a replay that was interrupted. */
void replay_take_head(struct replay *replay);

#endif
