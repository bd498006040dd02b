/* Without a saved state, nothing shows that the stored outcomes belong to this rollup and not to an earlier one of the same name.
 * They are kept unless the rollup or the members contradict their last final pre-block. */
#include <stdio.h>

#include "common/clock.h"
#include "sequencer/ahead/internal.h"

/* Users need the sequencer also while all members are down, to leave through L1. */
#define WAIT_US 5000000u

void ahead_tend_anchor(struct ahead *ahead)
{
    if (clock_now_us() >= ahead->recording.anchor_us) ahead->recording.anchor_us = 0;
}

void ahead_stop_anchor(struct ahead *ahead)
{
    consensus_close_stream(ahead->options.consensus, ahead->recording.anchor_stream);
    ahead->recording.anchor_stream = NULL;
    ahead->recording.anchor_us = 0;
}

static void on_preblock(void *context, struct da_preblock *preblock)
{
    struct ahead *ahead = context;
    const bool is_same = digest_equal(&preblock->digest, &ahead->recording.anchor);

    da_preblock_free(preblock);
    ahead_stop_anchor(ahead);
    if (!is_same) {
        outcomes_disown(ahead->recording.outcomes);
        ahead->reports.on_foreign(ahead,
                                  "the stored outcomes belong to another chain of pre-blocks");
    }
    ahead->reports.on_news(ahead);
}

static void on_ended(void *context, const struct stream_end *end)
{
    struct ahead *ahead = context;

    (void)end;
    ahead_stop_anchor(ahead);
    ahead->reports.on_news(ahead);
}

bool ahead_check_anchor(struct ahead *ahead)
{
    const struct outcome_header *header = outcomes_view(ahead->recording.outcomes).header;
    const struct rollup_state *state = &ahead->rollup->state;

    ahead_stop_anchor(ahead);
    if ((state->accepted < header->finalized || state->forcings < header->forcings) &&
        !rollup_view_is_behind(ahead->rollup))
        return false;
    if (header->finalized == 0 || digest_is_zero(&header->anchor)) return true;
    if (state->applied == header->finalized)
        return digest_equal(&state->applied_digest, &header->anchor);
    ahead->recording.anchor = header->anchor;
    ahead->recording.anchor_us = clock_now_us() + WAIT_US;
    (void)snprintf(ahead->copy_reason, sizeof ahead->copy_reason,
                   "asking the members whether the stored outcomes belong to their chain");
    ahead->recording.anchor_stream = consensus_open_stream(
        ahead->options.consensus,
        &(struct consensus_follow){header->finalized - 1, on_preblock, on_ended, ahead, false});
    return true;
}
