/* Subscribers first: while processors are short, a new pre-block has them to itself for a moment.
 *
 *     round with payload | headers of the next | ordered, handed out | its votes, attestations, checks | (quiet)
 *                                              |------- hush --------|
 *
 * What follows a beat's pre-block has most of the beat's signatures, and nothing needs it before the next beat. So it waits a
 * sixteenth of the beat; so does the next pre-block, if one follows at once. Where every round makes one, no further hush
 * begins. Decisions only, no clock; times are monotonic, microseconds. */
#ifndef CONSENSUS_NODE_PACING_HUSH_H
#define CONSENSUS_NODE_PACING_HUSH_H

#include "common/format/format.h"

/* Begins zero-filled. */
struct hush {
    uint64_t until_us; /* so long records wait, and the broadcasts in the outbox */
    round_t round;     /* of the last pre-block */
};

/* A pre-block of `round` is delivered. With a `beat_us` of 0 no hush begins, nor within half a beat of the last one's end. */
void hush_note_preblock(struct hush *hush, round_t round, uint64_t beat_us, uint64_t now_us);

#endif
