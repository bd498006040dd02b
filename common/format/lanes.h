/* format.h leaves this header out, because applications include format.h and may have a LANES_MAX of their own. */
#ifndef COMMON_FORMAT_LANES_H
#define COMMON_FORMAT_LANES_H

#include "common/format/format.h"

/* Interleaved DAGs of an epoch (docs/spec/lanes.md). */
#define LANES_MAX 4u

/* The payload of one round trip, by which an author sizes its admission window and voters size its token buckets. Send
 * queues and the limits on unordered batches are sized for the largest header, so lanes raise it no further. */
static inline uint32_t lanes_trip_bytes(uint32_t header_bytes, uint32_t window_scale)
{
    return (uint32_t)u64_min((uint64_t)header_bytes * window_scale, HEADER_RAISED_BYTES_MAX);
}

#endif
