/* Payload sets the pace, in beats of the wall clock.
 *
 *     beat      |                                        |
 *     batches   |sealed, spread                          |sealed, spread
 *     rounds    |    names them | orders that | (quiet)  |    names them | ...
 *
 * A round costs the same whatever is in it, and one with payload needs one more to be ordered. So all members under load
 * seal a batch when a beat begins (consensus/pacing/batch_maker.h) and name payload once in it: the payload of all meets in
 * one round, the next one follows at the speed of the network, and then it is quiet.
 *
 * Clocks only make members meet; nobody can move another's beat. Where they differ, or jump, it costs rounds and nothing
 * else. Where a round takes longer than a beat, every header has payload. */
#ifndef CONSENSUS_CORE_BEAT_H
#define CONSENSUS_CORE_BEAT_H

#include "common/format/format.h"

/* Beats are numbered by the wall clock. */
struct beat {
    uint64_t length_ms;
    uint64_t
        named; /* in this one an own header was in a round with payload, and named all there was */
};

/* Before anything else. Lengths count in whole milliseconds, one at least. */
void beat_set_length(struct beat *beat, uint64_t length_us, uint32_t doublings);

void beat_note_named(struct beat *beat, uint64_t wall_ms);

/* How long until payload may be named; 0: now. */
uint64_t beat_payload_wait_us(const struct beat *beat, uint64_t wall_ms);

#endif
