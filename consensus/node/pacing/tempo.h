/* How many times longer than configured beats and rounds are, because processors are short.
 *
 * Rounds and batches cost the same whatever is in them. A node with a processor to itself makes many, and is quick. One
 * whose loop stands in line for a processor is quicker with fewer, and leaves more for payload. Stretches are powers of
 * two, so members that differ still meet at the longer beat (consensus/core/beat.h). */
#ifndef CONSENSUS_NODE_PACING_TEMPO_H
#define CONSENSUS_NODE_PACING_TEMPO_H

#include "common/format/format.h"

/* So many for a node that waits; one more for one that stays starved under a light load, as long as it waits. */
#define TEMPO_DOUBLINGS_SHORT 2u
#define TEMPO_DOUBLINGS_MAX   (TEMPO_DOUBLINGS_SHORT + 1u)

/* Percent of the time that the loop waited for a processor: above the first as many doublings more as should bring it
 * below, below the second one less. Half the beat is about twice the wait, so they are further apart than that. */
#define TEMPO_SHORT_PERCENT 24u
#define TEMPO_AMPLE_PERCENT 8u

/* From this wait on work stands in queues: to do it later and in one go is worth the delay. */
#define TEMPO_STARVED_PERCENT 55u

/* A light load, in bytes a second of one member: it is the rounds that take the time, as in a large committee. Where the
 * bytes do, a still longer beat gains nothing. */
#define TEMPO_LIGHT_BYTES (1024u * 1024u)

/* Transactions a second, of the whole network, below which there is no payload to leave processors to: a longer beat would
 * only keep the few clients waiting, and whoever keeps the machine busy could bring it about. */
#define TEMPO_LOAD_MIN 200u

/* Begins zero-filled. */
struct tempo {
    uint32_t doublings;
    bool is_starved;
    bool is_ample;  /* at the shortest beat it hardly waits, whatever the load */
    uint64_t at_us; /* of the last look; 0: none */
    uint64_t waited_us;
    uint64_t transactions; /* ordered since then: the caller adds them */
    uint64_t share_bytes;  /* likewise, for each member */
};

/* How long the calling thread has been ready to run without a processor, in all; 0 where the system does not tell. */
uint64_t tempo_waited_us(void);

/* Takes a reading, about once a second. True when `doublings` has changed. */
bool tempo_note(struct tempo *tempo, uint64_t now_us, uint64_t waited_us);

#endif
