#include "sequencer/ahead/anchor.h"

#include "common/clock.h"

/* Users need the sequencer also while all members are down, to leave through L1. */
#define WAIT_US 5000000u

void anchor_take_head(struct anchor *anchor)
{
    if (clock_now_us() >= anchor->until_us) anchor->until_us = 0;
}

void anchor_stop(struct anchor *anchor)
{
    consensus_close_stream(anchor->shared->options.consensus, anchor->stream);
    anchor->stream = NULL;
    anchor->until_us = 0;
}

static void on_preblock(void *context, struct da_preblock *preblock)
{
    struct anchor *anchor = context;
    const bool is_same = digest_equal(&preblock->digest, &anchor->digest);

    da_preblock_free(preblock);
    anchor_stop(anchor);
    if (!is_same) {
        outcomes_disown(anchor->shared->outcomes);
        anchor->on_foreign(anchor->shared->context,
                           "the stored outcomes belong to another chain of pre-blocks");
    }
    shared_announce(anchor->shared);
}

static void on_ended(void *context, const struct stream_end *end)
{
    struct anchor *anchor = context;

    (void)end;
    anchor_stop(anchor);
    shared_announce(anchor->shared);
}

bool anchor_check(struct anchor *anchor)
{
    const struct outcome_header *header = outcomes_view(anchor->shared->outcomes).header;
    const struct rollup_state *state = &anchor->shared->rollup->state;

    if (anchor->is_checked) return true;
    anchor->is_checked = true;
    anchor_stop(anchor);
    if ((state->accepted < header->finalized || state->forcings < header->forcings) &&
        !rollup_view_is_behind(anchor->shared->rollup))
        return false;
    if (header->finalized == 0 || digest_is_zero(&header->anchor)) return true;
    if (state->applied == header->finalized)
        return digest_equal(&state->applied_digest, &header->anchor);
    anchor->digest = header->anchor;
    anchor->until_us = clock_now_us() + WAIT_US;
    anchor->stream = consensus_open_stream(
        anchor->shared->options.consensus,
        &(struct consensus_follow){header->finalized - 1, on_preblock, on_ended, anchor, false});
    return true;
}
