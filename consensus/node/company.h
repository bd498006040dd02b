/* Small batches of one beat share a synced write.
 *
 * Members seal when a beat begins (consensus/core/beat.h), so their batches come within milliseconds, and our votes need
 * all of them. A write costs the same for one as for all. So while processors are short a peer's batch waits for those of
 * the others who had one in the last beat. Decisions only, no clock; times are monotonic, microseconds. */
#ifndef CONSENSUS_NODE_COMPANY_H
#define CONSENSUS_NODE_COMPANY_H

#include "common/format/format.h"

/* A batch of this size is worth a write of its own. */
#define COMPANY_BATCH_BYTES (64u * 1024u)

/* Begins zero-filled. */
struct company {
    uint64_t came_us[AUTHORITIES_MAX]; /* by peer: its last batch; 0: none */
};

/* A batch of `peer` has come. Returns how long it waits for others at the most, which is a quarter of the beat; 0: it
 * does not. With a `beat_us` of 0 nothing waits. */
uint64_t company_note_batch(struct company *company,
                            authority_t peer,
                            uint32_t bytes,
                            uint64_t beat_us,
                            uint64_t now_us);

#endif
