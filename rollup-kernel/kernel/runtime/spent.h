/* What the kernel remembers of wallet calls. docs/spec/kernel.md has the rules, and why they hold.
 *
 *   /state/spent/MINUTE/ID   a call that ran, under the minute of its expiry (0: never). Empty, or cause u8 | reason
 *   /state/calls             struct calls_summary
 *   /state/forgotten         u64: the last minute that was deleted under /state/spent
 *
 * With application.accounts, most ids are in their senders' pages instead (docs/spec/tables.md#ids-of-calls). */
#ifndef KERNEL_RUNTIME_SPENT_H
#define KERNEL_RUNTIME_SPENT_H

#include "rollup-kernel/application/calls.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/tables/ids.h"

/* Only a forced call may expire later. */
#define SPENT_LIFETIME_SECONDS_MAX (24u * 3600u)

struct spent_call {
    const struct dsn_address *sender;
    const struct digest *signed_hash;
    uint32_t expires;

    /* A sequencer learns a call's id by a query on a state without /state/calls. The id is then stored under /state/spent. */
    bool is_query;
};

struct spent_id {
    struct paged_id id;
    const char *table; /* NULL: it is under /state/spent */
};

/* Of a call's first run: nothing if it was applied, or else cause u8 | reason. */
struct spent_result {
    uint32_t len;
    uint8_t bytes[1 + OUTCOME_REASON_BYTES_MAX];
};

/* First in each run that has calls. */
void spent_open(void);

/* Advances the clock to a pre-block's timestamp, unless it is later already, and deletes expired ids. Returns it in seconds. */
uint64_t spent_advance_clock(uint64_t timestamp_ms);

/* True if the ids of this expiry may be deleted. The clock has then passed it, unless another kernel has set the clock back. */
bool spent_may_have_forgotten(uint32_t expires);

/* Stores the id of a call that has not expired, before its item begins. False, with `ret_earlier`, if it was there. */
bool spent_add(struct spent_id *ret_id,
               struct spent_result *ret_earlier,
               const struct spent_call *call);

/* For later copies of a failed call. The call's writes must be undone or committed already. */
void spent_write_failure(const struct spent_id *id, enum outcome_cause cause, struct bytes reason);

void spent_add_fee(uint64_t fee);

/* Before each step is committed. */
void spent_save(void);

#endif
