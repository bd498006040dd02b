/* The kernel of calls_application.c as a sequencer runs it, one pre-block in a level, with its outcomes. */
#ifndef TESTS_KERNEL_CALLS_RIG_H
#define TESTS_KERNEL_CALLS_RIG_H

#include "common/wallet/wallet.h"
#include "rollup-kernel/kernel/results.h"
#include "tests/kernel/rig.h"

/* Of the first pre-block, in seconds. */
#define CALLS_START 1700000000u

#define CALLS_POOL  1000000000u

extern struct rig calls_rig;

/* A new rollup, whose pool has CALLS_POOL. */
void calls_begin(void);
void calls_begin_with(uint8_t parameter); /* for `init` */

/* Applies the whole chain again as L1 does, in one level and without outcomes. Both states must be equal. */
void calls_end(void);

/* Ends without that comparison. */
struct results calls_end_with_results(void);

/* A tz1 call. Fields that are 0 get usable values; the nonce is then a new one. */
struct call_fields {
    const char *action;
    uint64_t nonce;
    uint32_t expires;
    bool never_expires;
    uint64_t max_fee;
    const char *rollup;
    uint8_t account;
    enum wallet_version version;
};
struct blob calls_sign(struct call_fields fields);

/* Add to the next pre-block. They copy the bytes. */
void calls_order(const struct blob *transaction);
void calls_bridge(const void *data, size_t len, uint64_t mutez);

/* The same for any Micheline from the bridge. It takes the blob. */
void calls_transfer(struct blob micheline);

/* The inbox message in which the bridge sends it. */
struct blob calls_route(const struct chain *to, const struct blob *micheline);

/* Applies that pre-block, with the timestamp `now`, and returns the number of its outcomes. */
size_t calls_apply(uint64_t now);

/* Of the last pre-block or query. */
const struct outcome *calls_outcome(size_t number);

/* One pre-block with this call alone. */
const struct outcome *calls_run(const char *action);

const struct outcome *calls_query(enum outcome_mode mode, const struct blob *transaction);

/* Big-endian, of any length; 0 if there is none. */
uint64_t calls_number(const char *path);

#endif
