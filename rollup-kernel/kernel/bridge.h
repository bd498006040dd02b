/* The way in from L1: deposits and forced transactions, which one contract sends.
 *
 *   /log        u64: how many items came                 /log/N      level u32 LE | source 21 | Micheline, as it came
 *   /forced     u64: how often the timeout struck        /forced/N   struct forcing
 *
 * The first run of a level only writes them down: nobody can send a deposit again. They are applied in the order of the log,
 * each at one of two places:
 *
 *   ordered   before the batches of the first pre-block whose `delayed` reaches it. A header that names more items than
 *             there are is not accepted, so a quorum cannot make one up.
 *   forced    where the cursor is when the oldest item has waited T levels without such a header, or 2T with one whose turn
 *             does not come. The place is written down, and that is what applying goes by: a state ahead of L1 that is given
 *             both lists comes to the same.
 *
 * docs/spec/kernel.md#the-bridge. */
#ifndef KERNEL_BRIDGE_H
#define KERNEL_BRIDGE_H

#include "common/wallet/wallet.h"
#include "rollup-kernel/kernel/config.h"
#include "rollup-kernel/kernel/dsn_kernel.h"

/* An item goes when so many later ones are applied: others read it from finalized blocks. */
#define BRIDGE_ITEMS_KEPT 4096u

/* As stored, little-endian: with `from` items done and the cursor at this place, the log is applied up to `until`. */
struct forcing {
    uint64_t index; /* of the last applied pre-block */
    uint32_t batch;
    uint32_t transaction;
    uint64_t from;
    uint64_t until;
};

/* In place of 0, if timers of the next pre-block had begun to run, but none of its transactions. The items follow all those timers. */
#define FORCING_AFTER_TIMERS UINT32_MAX

/* Behind the Micheline of a transfer. */
struct transfer_route {
    uint8_t sender[L1_HASH_BYTES];
    uint8_t source[L1_ACCOUNT_BYTES];
    uint8_t destination[L1_HASH_BYTES];
};

/* The Micheline of a transfer, if this contract has sent it to this rollup. */
static inline bool transfer_read(struct bytes *ret_value,
                                 struct bytes transfer,
                                 const uint8_t *contract,
                                 const uint8_t *rollup)
{
    if (transfer.len < sizeof(struct transfer_route)) return false;
    *ret_value = (struct bytes){transfer.data, transfer.len - sizeof(struct transfer_route)};
    const struct transfer_route *route = (const void *)(transfer.data + ret_value->len);
    return memcmp(route->destination, rollup, L1_HASH_BYTES) == 0 &&
           memcmp(route->sender, contract, L1_HASH_BYTES) == 0;
}

/* What /bridge holds. */
extern struct config_bridge bridge;
extern bool bridge_is_set;

/* The applications of the plain kernel have no money, and it is smaller without. */
#ifdef APPLICATION_OWN
#define HAS_BRIDGE bridge_is_set
#else
#define HAS_BRIDGE false
#endif

/* First in each run. All else is for a kernel that HAS_BRIDGE. */
void bridge_open(namespace_t ns);

/* A governed rollup keeps bridge_header even without a bridge. */
void bridge_load_header(namespace_t ns);

/* False for version 1 of the contract, which tells the rollup of no payment. Only the form of a deposit shows the version. If the
 * log has none left, the answer is the one that protects the exits, and anybody can correct it by a deposit. */
bool bridge_acknowledges(void);

/* ---- the first run ---------------------------------------------------------------------------- */

/* A transfer of a contract, behind its two bytes of kind. True when it was the bridge's, to this rollup. */
bool bridge_take(struct bytes transfer, const uint8_t *rollup, int32_t level);

/* True if the oldest item that is not applied has waited for more than T levels, or 2T if `is_ordered`. */
bool bridge_is_overdue(int32_t level, bool is_ordered);

/* Forces the log at the place in `here`, if its oldest item is overdue. `delayed` is of the last accepted header. */
void bridge_force(struct forcing *here, uint64_t delayed, int32_t level);

/* ---- applying --------------------------------------------------------------------------------- */

uint64_t bridge_done(void);    /* items */
bool bridge_has_forcing(void); /* that is not done */

/* True when the next item is forced at this place of the cursor. */
bool bridge_is_forced(uint64_t index, uint32_t batch, uint32_t transaction);

/* The header that items are applied under: the last one that the application saw, all zero before the first. Time never goes
 * back that way, and does not depend on which headers happen to be accepted. */
void bridge_set_header(const struct preblock *preblock);
const struct preblock *bridge_header(void); /* all zero without a bridge or a governance */

/* In a step: the next item, read into `memory` of an inbox message's size. DSN_DEPOSIT or DSN_FORCED.
 * DSN_AGAIN for a token that is refunded because the kernel allows none, and DSN_IDLE for anything else. */
enum dsn_event bridge_read(struct dsn_item *ret_item, uint8_t *memory);

/* After bridge_read has returned a deposit. */
const struct funds *bridge_deposited(void);

/* The next item cannot be applied: it is kept as /fault/log/N. */
void bridge_keep_fault(void);

/* It is done with, one way or the other. */
void bridge_advance(void);

/* Before each step is committed. */
void bridge_save(void);

#endif
