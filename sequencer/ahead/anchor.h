/* Without a saved state, nothing shows that the stored outcomes belong to this rollup and not to an earlier one of the same name.
 * They are kept unless the rollup or the members contradict their last final pre-block. */
#ifndef SEQUENCER_AHEAD_ANCHOR_H
#define SEQUENCER_AHEAD_ANCHOR_H

#include "sequencer/ahead/shared.h"

/* The owner sets the first two fields, and leaves the others zero. */
struct anchor {
    const struct ahead_shared *shared;
    void (*on_foreign)(void *context, const char *reason);

    bool is_checked;
    struct consensus_stream *stream;
    struct digest digest;
    uint64_t until_us; /* of the wait for the members; or 0 */
};

/* False if the rollup contradicts the stored outcomes. If the members do so later, on_foreign is called. It checks once. */
bool anchor_check(struct anchor *anchor);
void anchor_take_head(struct anchor *anchor);
void anchor_stop(struct anchor *anchor);

/* A saved state has matched the rollup, so its outcomes need no check. */
static inline void anchor_confirm(struct anchor *anchor)
{
    anchor->is_checked = true;
}

/* No state may be served meanwhile. */
static inline bool anchor_is_waiting(const struct anchor *anchor)
{
    return anchor->until_us != 0;
}

#endif
