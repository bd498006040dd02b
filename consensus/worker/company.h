/* Batches share a synced write while processors are short, and where rounds are long.
 *
 * Members seal when a beat begins (consensus/core/beat.h), so their batches come within milliseconds, and our votes need
 * all of them. A write costs the same for one as for all. So a small batch, ours too, waits for those of the others who had
 * one in the last beat. Large ones come at all times, and wait for whatever comes, but only where the node is starved
 * (tempo.h). Where rounds take the place of beats (sealing.h), small ones meet in the same way, each a little ahead of its
 * header. Decisions only, no clock; times are monotonic, microseconds. */
#ifndef CONSENSUS_WORKER_COMPANY_H
#define CONSENSUS_WORKER_COMPANY_H

#include "common/format/format.h"

#define COMPANY_LARGE_BYTES (64u * 1024u)

/* The wait in a long round: about what a batch is ahead of its header, so one that does not come costs the votes little. */
#define COMPANY_ROUND_WAIT_US 3000u

/* Begins zero-filled. */
struct company {
    uint64_t beat_us;                  /* while it is stretched, else 0. Set by the owner */
    bool is_starved;                   /* the same */
    uint64_t round_us;                 /* of a long round, */
    uint64_t round_end_us;             /* until then */
    uint64_t came_us[AUTHORITIES_MAX]; /* by member: its last batch; 0: none */
};

/* A long round begins with the own header; the next one is expected at `end_us`. */
void company_note_round(struct company *company, uint64_t end_us, uint64_t now_us);

/* A batch of `member` has come, or was sealed here. Returns how long it waits for others at the most: a quarter of the
 * beat, or COMPANY_ROUND_WAIT_US; 0: it does not, nor do those before it. */
uint64_t company_note_batch(struct company *company,
                            authority_t member,
                            uint32_t bytes,
                            uint64_t now_us);

#endif
