/* Counts and logs what a wrapper drops in the optimistic state (docs/spec/wrapper.md#the-undo).
 *
 * It follows the highest totals that any state has shown, so a rewind counts nothing twice. */
#ifndef SEQUENCER_AHEAD_DROPS_H
#define SEQUENCER_AHEAD_DROPS_H

#include "sequencer/ahead/guest.h"

/* Between two lines about the same kind. */
#define DROPS_LOG_US 10000000u

struct drops_kind {
    uint64_t highest; /* of the wrapper's total */
    uint64_t count;   /* since the first state */
    uint64_t logged;  /* of those */
    uint64_t next_log_us;
    struct wrapped_unread last;
};

/* Begins zero-filled. */
struct drops {
    bool has_state;
    struct drops_kind transactions;
    struct drops_kind from_l1; /* transfers and direct messages */
};

/* For each new state, and now and then for the same, because a line may be due. */
void drops_note(struct drops *drops, const struct durable *state, uint64_t now_us);

#endif
