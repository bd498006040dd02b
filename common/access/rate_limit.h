/* Limits on transactions and bytes a second, each a token bucket (common/format/bucket.h) of one second's worth.
 *
 * Something is let in while neither bucket is empty, and then takes its whole cost. So a message larger than a bucket passes now and
 * then, and the average holds. Time is in nanoseconds of any clock that does not go back. */
#ifndef COMMON_ACCESS_RATE_LIMIT_H
#define COMMON_ACCESS_RATE_LIMIT_H

#include "common/format/format.h"

/* What is let through per second; 0: everything. At most RATE_MAX. */
struct rates {
    uint64_t transactions;
    uint64_t bytes;
};

/* One second's worth at this rate is counted without overflow. */
#define RATE_MAX 1000000000000u

/* What something costs. At most RATE_COST_MAX each. */
struct rate_cost {
    uint64_t transactions;
    uint64_t bytes;
};

#define RATE_COST_MAX 1000000000u

struct rate_bucket {
    uint64_t full_ns[2]; /* transactions, bytes; 0: full */
};

/* 0: something may be let in now. Else how long to wait, nanoseconds. */
uint64_t rate_bucket_wait_ns(const struct rate_bucket *bucket,
                             const struct rates *rates,
                             uint64_t now_ns);

void rate_bucket_take(struct rate_bucket *bucket,
                      const struct rates *rates,
                      const struct rate_cost *cost,
                      uint64_t now_ns);

/* Undoes rate_bucket_take. */
void rate_bucket_give_back(struct rate_bucket *bucket,
                           const struct rates *rates,
                           const struct rate_cost *cost);

/* ---- many ------------------------------------------------------------------------------------ */

/* Buckets of equal rates by address. The table has a fixed size. A bucket that is full says nothing
 * and makes room for a new address; while there is none, new addresses share one bucket, so that
 * somebody with many of them gains nothing. */
struct rate_table;

/* Addresses remembered while their buckets are not full. 16,384 entries are 768 KiB. */
#define RATE_TABLE_ENTRIES 16384u

/* An IPv6 client is its /64 network: it has all the addresses in it. */
struct rate_address {
    uint8_t bytes[16];
};

struct sockaddr;
struct rate_address rate_address_of(const struct sockaddr *peer);

/* The same from gRPC's text: "ipv4:127.0.0.1:5000", "ipv6:[::1]:5000", the brackets perhaps as %5B and
 * %5D. What is neither is one client, as what is neither in the other function. */
struct rate_address rate_address_parse(const char *peer);

struct rate_table *rate_table_new(const struct rates *rates);
void rate_table_free(struct rate_table *table); /* NULL is fine */

uint64_t rate_table_wait_ns(struct rate_table *table,
                            const struct rate_address *address,
                            uint64_t now_ns);

void rate_table_take(struct rate_table *table,
                     const struct rate_address *address,
                     const struct rate_cost *cost,
                     uint64_t now_ns);

void rate_table_give_back(struct rate_table *table,
                          const struct rate_address *address,
                          const struct rate_cost *cost,
                          uint64_t now_ns);

#endif
