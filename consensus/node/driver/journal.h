/* Connects an epoch's pacer (consensus/pacing) to the clock, the storage threads and the gRPC thread. */
#ifndef CONSENSUS_NODE_DRIVER_JOURNAL_H
#define CONSENSUS_NODE_DRIVER_JOURNAL_H

#include "consensus/node/epochs/list.h"
#include "consensus/pacing/pacing.h"

struct journal {
    struct epoch *epoch;
    struct pacer pacer;
    struct store_batch *batch; /* records of the next write */
    struct event *timer;       /* pacer_deadline_us */
};

/* The epoch outlives it. */
struct journal *journal_open(struct epoch *epoch, uint32_t doublings);

/* Drops the held actions and the records that were not submitted. Accepts NULL. */
void journal_close(struct journal *journal);

/* Sets the timer. Call it after the pacer. */
void journal_schedule(struct journal *journal);

/* Submits the next write even if it is not due, unless the storage queue is full. Only journal_close may follow. */
void journal_flush(struct journal *journal);

/* The write with this token is durable. Performs the actions that waited for it. */
void journal_committed(struct journal *journal, uint64_t token);

/* Gives the pacer the CPU time of the calling thread. */
void journal_measure(struct journal *journal);

#endif
