/* What the files of the pacer share. */
#ifndef CONSENSUS_PACING_INTERNAL_H
#define CONSENSUS_PACING_INTERNAL_H

#include "consensus/pacing/pacing.h"

static inline uint64_t pacer_interval_us(const struct pacer *pacer)
{
    return pacer->interval_us_min << pacer->doublings;
}

/* Notes an own batch that is durable. Returns the event's `batch_due_us`. */
uint64_t pacer_batches_before_step(struct pacer *pacer,
                                   const struct core_event *event,
                                   uint64_t next_batch_us);

/* After a step: plans when to seal the batch for the next header. */
void pacer_plan(struct pacer *pacer, uint64_t now_us);

uint64_t pacer_batches_deadline_us(const struct pacer *pacer);
void pacer_batches_tick(struct pacer *pacer, uint64_t now_us);

#endif
