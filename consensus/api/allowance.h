/* How many bytes a node may have taken in and not ordered: as many as are ordered soon.
 *
 * What a network cannot order stands in its queues, and makes everybody late without a transaction more. So the time
 * from sealing a batch to its pre-block is watched, in periods. The shortest of a period tells a standing queue from a
 * hiccup (CoDel, RFC 8289); the shortest ever is what the way itself takes.
 *
 *     shortest > 1.5 x the way + ALLOWANCE_QUEUE_US     the allowance falls by a fifth
 *     else, when it was used up                         it grows by a twentieth; far from that bound by half
 *
 * What is still late with the least allowance is no queue of ours: the way has become longer. Decisions only, no clock. */
#ifndef CONSENSUS_API_ALLOWANCE_H
#define CONSENSUS_API_ALLOWANCE_H

#include "common/format/format.h"

/* Time in queues that is put up with: with less, processors and disks wait for each other. */
#define ALLOWANCE_QUEUE_US 150000u

/* A period lasts so long, and until what was decided at its begin shows. */
#define ALLOWANCE_PERIOD_US 100000u

/* One batch of the usual size. */
#define ALLOWANCE_BYTES_MIN (256u * 1024u)

struct allowance {
    uint64_t bytes; /* ALLOWANCE_BYTES_MIN .. bytes_max */
    uint64_t bytes_max;
    uint64_t way_us;      /* UINT64_MAX: not known */
    uint64_t turn_us;     /* in which `bytes` are ordered: the shortest time of the last period */
    uint64_t period_us;   /* when this one began */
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
