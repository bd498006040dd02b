/* How many bytes a node may have taken in and not ordered: as many as are ordered soon.
 *
 * What a network cannot order stands in its queues, and makes everybody late without a transaction more. So the time
 * from sealing a batch to its pre-block is watched, in periods. The shortest of a period tells a standing queue from a
 * hiccup (CoDel, RFC 8289); the shortest ever is what the way itself takes.
 *
 *     shortest > 2 x the way + the time in queues       the allowance falls by a fifth
 *     else, when it was used up                         it grows by the share of that bound that was left: a twentieth
 *                                                       to a half
 *
 * The window therefore settles at the ordered rate times that bound. Commits free it once a round, so the links stay busy only
 * if it holds a round's payload for the send queue, and another for batches that wait for a header. The shortest time ever
 * has neither of these two rounds in it, and is itself about a round and a half. So the time in queues is the way once more, and at
 * least ALLOWANCE_QUEUE_US.
 *
 * The queues are everybody's, so a member with less than three quarters of an equal share does not yield. Else it would
 * be pushed down to its least, take the others' queue for the way, and push them down in turn, until all queues are full.
 * What is still late when it yields and has the least allowance is no queue: the way has become longer.
 *
 * Decisions only, no clock. */
#ifndef CONSENSUS_PACING_ALLOWANCE_H
#define CONSENSUS_PACING_ALLOWANCE_H

#include "common/format/format.h"

/* Time in queues that is put up with: with less, processors and disks wait for each other. */
#define ALLOWANCE_QUEUE_US 100000u

/* A period lasts so long, and until what was decided at its begin shows. */
#define ALLOWANCE_PERIOD_US 100000u

/* One batch of the usual size. */
#define ALLOWANCE_BYTES_MIN (256u * 1024u)

/* The window holds at most the payload of so many DAG headers in each lane (lanes_trip_bytes). More would only wait for a
 * header. */
#define ALLOWANCE_HEADERS 3u

struct allowance {
    uint64_t bytes;      /* ALLOWANCE_BYTES_MIN .. bytes_max */
    uint64_t bytes_max;  /* the owner may change it; `bytes` follows when it next grows */
    uint64_t share_rate; /* bytes a second ordered for each member, in the mean: set by the owner */
    uint64_t way_us;     /* UINT64_MAX: not known */
    uint64_t turn_us;    /* in which `bytes` are ordered: the shortest time of the last period */
    uint64_t period_us;  /* when this one began */
    uint64_t shortest_us; /* in it; UINT64_MAX: nothing was ordered */
    bool used_up;         /* in it */
};

/* Begins at its least, so that the way is seen without a queue. */
struct allowance allowance_make(uint64_t bytes_max);

/* A batch sealed at `sealed_us` is ordered now; `in_flight` bytes were not, with it. */
void allowance_note_ordered(struct allowance *allowance,
                            uint64_t sealed_us,
                            uint64_t now_us,
                            uint64_t in_flight);

/* Milliseconds in which so many bytes are ordered at the present rate; 1 to 10,000. */
uint32_t allowance_time_ms(const struct allowance *allowance, uint64_t bytes);

#endif
