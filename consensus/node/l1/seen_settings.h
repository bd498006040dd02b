/* Whether a rollup may have been in mode reveal since its cemented block. Payload of that mode is not on L1, so members must
 * keep it until it is cemented, even if the rollup has left the mode.
 *
 * A kernel numbers its settings 0, 1, 2 and so on. A member therefore knows when it has missed some, and assumes that they had
 * mode reveal, unless the rollup has a bridge, which forbids that mode. A wrapped kernel always has a bridge's log, and forbids the
 * mode unless it was packed for it. */
#ifndef CONSENSUS_NODE_L1_SEEN_SETTINGS_H
#define CONSENSUS_NODE_L1_SEEN_SETTINGS_H

#include "common/rollup/rollup.h"

#define SEEN_SETTINGS_KEYS (ROLLUP_SETTINGS | ROLLUP_BRIDGE)

/* Begins zero-filled. The settings numbered from `first` to before `end` had another mode than reveal, and end with the newest. */
struct seen_settings {
    uint64_t first;
    uint64_t end;
    bool is_wrapped; /* the finalized block's kernel */
};

/* The read has succeeded. */
void seen_settings_note(struct seen_settings *seen, const struct rollup_read *finalized);

/* What the cemented block says about the chain of the finalized one; NULL: nothing can be concluded.
 *
 * A wrapped kernel begins its chain at the first pre-block. Whatever came before it, a bare guest or another committee, has
 * therefore applied none, even if its keys say so. After the guest has left DSN, its keys say nothing either. */
const struct rollup_values *seen_settings_cemented(const struct seen_settings *seen,
                                                   const struct rollup_read *cemented);

/* `cemented` has no settings if nothing is cemented, or if the kernel had not run by then. */
bool seen_settings_may_reveal(const struct seen_settings *seen,
                              const struct rollup_values *cemented);

#endif
