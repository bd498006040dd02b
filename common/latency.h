/* How long things took: a histogram of a handful of counters, copied with every snapshot and shown in /metrics. For
 * percentiles within 1 % there is common/stats.h, a thousand times as large. */
#ifndef COMMON_LATENCY_H
#define COMMON_LATENCY_H

#include "common/format/format.h"

/* Up to 5 ms, 10 ms, 20 ms and so on to 10.24 s: from a certificate on a local network to a client's patience. */
#define LATENCY_BUCKETS  12u
#define LATENCY_FIRST_US 5000u

/* Zeroed: empty. What took longer than the last bound is in `count` and `sum_us` only. */
struct latency {
    uint64_t counts[LATENCY_BUCKETS]; /* each time in one of them */
    uint64_t count;
    uint64_t sum_us;
};
void latency_add(struct latency *latency, uint64_t time_us);

/* From the making of pre-blocks here to their certificates. One certificate covers all pre-blocks before its own. */
#define LATENCY_PREBLOCKS (2u * UNCERTIFIED_PREBLOCKS_MAX)
struct preblock_latency {
    uint64_t made_us[LATENCY_PREBLOCKS]; /* of the newest ones, by index */
    uint64_t made;                       /* the newest, and the first that was seen */
    uint64_t first;
    uint64_t certified;
    struct latency latency;
};
void preblock_latency_made(struct preblock_latency *times, uint64_t index, uint64_t now_us);
void preblock_latency_certified(struct preblock_latency *times, uint64_t index, uint64_t now_us);

#endif
