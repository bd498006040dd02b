/* What is timed by the next own header or votes: sealing where rounds are long (sealing.h), and the attestation that waits. */
#ifndef CONSENSUS_NODE_PACING_IN_TIME_H
#define CONSENSUS_NODE_PACING_IN_TIME_H

#include "consensus/node/pacing/cpu.h"
#include "consensus/worker/worker.h"

struct in_time;

/* Every later call except in_time_close uses the arguments. The last three belong to one epoch. */
struct in_time *in_time_open(const struct runtime *runtime,
                             const struct cpu *cpu,
                             const struct core *core,
                             struct mesh *mesh,
                             struct worker *worker);
void in_time_close(struct in_time *in_time); /* accepts NULL */

/* Before a step of the core: its `batch_due_us`. */
uint64_t in_time_batch_due_us(const struct in_time *in_time, uint64_t now_us);

/* After a step: plans when to seal the batch for the next header. `takes_batches`: clients' batches go to this epoch. */
void in_time_plan(struct in_time *in_time, bool takes_batches);

/* True when the round has ended and the next header is still to be made. */
bool in_time_is_round_over(const struct in_time *in_time);

/* To all members now; an attestation may leave a little later. Takes a reference of its own. */
void in_time_broadcast(struct in_time *in_time, struct buffer *frame);

#endif
