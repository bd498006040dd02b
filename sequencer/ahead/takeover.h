/* The first state of a chain, above all for a sequencer that has waited for its committee to replace another one.
 *
 * The replacement's own block can force items, and later ones run pre-blocks, so a copy of any of them would lack outcomes. The
 * sequencer copies the block before, and has the kernel make the replacement here, without the items. The machine then gets those
 * from the bridge's log, as it gets all others. */
#ifndef SEQUENCER_AHEAD_TAKEOVER_H
#define SEQUENCER_AHEAD_TAKEOVER_H

#include "sequencer/ahead/shared.h"

/* Begins zero-filled. */
struct takeover {
    int32_t
        foreign_level; /* of the last head at which the rollup followed another committee; 0: none */
    uint32_t attempts;
};

/* True while the next copy should be of the block before the replacement. A rollup node may no longer have that. */
bool takeover_is_pending(const struct takeover *takeover, const struct ahead_shared *shared);

/* Answers with that block's hash. The finalized block must follow our committee. */
void takeover_find_block(struct takeover *takeover,
                         const struct ahead_shared *shared,
                         rollup_done *done,
                         void *context);

/* True if our committee waits in this state. */
bool takeover_is_ahead_of(const struct durable *state, const struct ahead_shared *shared);

/* Takes such a state, whose kernel is loaded. Returns the one right after the replacement, or NULL if the kernel makes none. */
struct durable *takeover_replace(struct durable *state, const struct ahead_shared *shared);

/* True if the state is of our chain. */
bool takeover_is_done(const struct durable *state, const struct ahead_shared *shared);

/* The first state, which the packed kernel of this block makes in its first level. NULL if it is not packed, or is another
 * network's. */
struct durable *takeover_originate(const struct durable *block, const struct ahead_shared *shared);

#endif
