/* libdsn_kernel.a: a network's transactions inside any kernel of a Tezos smart rollup (wasm32). The kernel hands over the
 * messages of its inbox, and gets the transactions that the network's committee has certified: in order, each once.
 *
 *     if (!dsn_open("/dsn")) ...                                    nothing was packed with this kernel
 *     while ((len = read_input(&info, message, sizeof message)) > 0)
 *         if (!dsn_message(info.level, message, len)) ...           one of the kernel's own
 *     while ((event = dsn_next(&item)) >= DSN_TRANSACTION)
 *         ...                                                       what the transaction does
 *
 * The kernel sets the reboot flag (/kernel/env/reboot) before all that, and removes it when dsn_next has said DSN_IDLE.
 * The first run of a level has the messages, and dsn_next says at once whether to run again. Later runs have the
 * transactions, so a trap in one of them costs no message.
 *
 * Storage. All that the library keeps is under the prefix, for reading only, but for one place: what the kernel keeps under
 * PREFIX/stage/app (any paths) is committed together with the transactions it comes from, and undone together with them
 * after a trap; between runs it is at PREFIX/state/app. So each transaction counts once, and one that traps costs itself
 * alone. A kernel whose state is elsewhere may get transactions again after a trap: it keeps the place of the last one
 * (index, batch, transaction) with its state, and skips what is not behind it.
 *
 * The first committee is what `dsn kernel pack --application own` puts behind the kernel; the parameters given there are the value
 * of PREFIX/application from its second byte on.
 *
 * With a governance (docs/spec/governance.md), a replacement of the committee can cut a pre-block short. Its DSN_END_PREBLOCK
 * still comes, but with batch 0 and transaction 0, so only the index tells a repeated end. An item's index goes on across the
 * replacement, while PREFIX/index begins again. The governance's decisions are the library's messages, and it announces a kernel
 * only if dsn_allow_upgrades is called.
 *
 * What a kernel must not do, or nodes come to different states, or stand still: keep a message from dsn_message; remove the
 * reboot flag while dsn_next says DSN_AGAIN; let what transactions do depend on the level, the time, or how they fall into
 * runs. Messages in the frame of the rollup (00, its address) whose next byte is 1 to 8 are the library's. */
#ifndef ROLLUP_KERNEL_KERNEL_DSN_KERNEL_H
#define ROLLUP_KERNEL_KERNEL_DSN_KERNEL_H

#include <stdbool.h>
#include <stdint.h>

/* Longest prefix, without the zero at its end. */
#define DSN_PREFIX_BYTES_MAX 80u

enum dsn_event {
    DSN_IDLE,         /* nothing is left to do in this level */
    DSN_AGAIN,        /* there is more: the kernel has to run again in this level */
    DSN_TRANSACTION,  /* the item is one */
    DSN_END_PREBLOCK, /* the item is the end of a pre-block, behind its last transaction */
    DSN_DEPOSIT,      /* through the bridge: `mutez` for whom the data names, in 0 to 256 bytes */
    DSN_FORCED,       /* a transaction that came through the bridge */
};

struct dsn_item {
    const uint8_t *data;  /* the transaction, until dsn_next is called again */
    uint32_t len;         /* 1 to 262,144 bytes; 0 at the end of a pre-block */
    uint32_t batch;       /* its place, from 0 on: batch in the pre-block, */
    uint32_t transaction; /* and transaction in the batch */
    uint32_t
        is_last; /* 1: what comes up to here is committed next: what is still in variables has to be written */
    uint64_t index;     /* of the pre-block, from 1 on */
    uint64_t timestamp; /* of the pre-block, in ms: the time that a transaction may see */
    const struct preblock *preblock; /* all of its header: common/format/preblock.h */

    /* Of what came through the bridge; else 0. Its pre-block is the last one that has begun: all zero before the first. */
    const uint8_t *source; /* the account that signed on L1, 21 bytes */
    uint64_t number;       /* in the bridge's log, from 1 on: what tells a repeat */
    uint64_t mutez;
};

/* First in each run. `prefix`: "", or a path. False when no committee was packed with the kernel. */
bool dsn_open(const char *prefix);

/* Right after it, in each run, by a kernel that wants it: the committee may replace the WHOLE kernel, after notice
 * (docs/spec/upgrades.md). dsn_next then writes /kernel/boot.wasm and says DSN_AGAIN. The next kernel must
 * use the same prefix. Without this call the committee only orders transactions, and hands that over to the next one. */
void dsn_allow_upgrades(void);

/* After dsn_open, in each run, by a kernel that calls dsn_deposited_token for each deposit. Without this call the library refunds every FA2 token
 * and ticket (docs/build/bridge.md#tokens). */
void dsn_allow_tokens(void);

/* After dsn_open, in each run, by a kernel that gives dsn_add_result all that each item does. The library then keeps a digest of
 * it, which a sequencer compares with L1's (docs/spec/kernel.md#the-digest-of-results). Without this call a sequencer compares a sample of values. */
void dsn_keep_results(void);

/* While the kernel has an item: adds bytes to that digest, such as the path and the value of a write. They must depend on the
 * items alone, and not on `is_last`. */
void dsn_add_result(const void *data, uint32_t len);

/* A message as read_input gave it. True when it was for the library. */
bool dsn_message(int32_t level, const void *message, uint32_t len);

/* What comes next. The kernel is done with the item before it. */
enum dsn_event dsn_next(struct dsn_item *ret_item);

/* Declares work that the kernel does for the current item, in WebAssembly instructions; count 100,000 for a host call. The
 * library adds its own work, and ends runs and levels by the sum (docs/build/kernel.md#work-limits). */
void dsn_charge(uint32_t instructions);

/* Ends a run before its time, between two items, for a kernel whose transactions take long: it goes on from there in the next
 * run, for which the reboot flag stays. Commits like an item with `is_last`. */
void dsn_stop(void);

/* While the kernel has an item: sends deposited tez back to L1, once, if that item is committed. `address` is 22 bytes as in
 * Micheline. False for what is no address, for 0, and for more than was deposited in all. They leave in the first run of a
 * level, and share its 100 outbox messages with the kernel's.
 *
 * Only for a kernel whose balances are under PREFIX/stage/app: a trap later in the batch undoes the withdrawal, and must undo the
 * debit with it. */
bool dsn_withdraw(const uint8_t *address, const uint64_t *mutez);

/* During a DSN_DEPOSIT: false for tez. For a token, `mutez` is 0, and this gives the token's 41 bytes (common/wallet/token.h) and
 * the amount as 16 bytes, little-endian. */
bool dsn_deposited_token(uint8_t *ret_token, uint8_t *ret_amount);

/* dsn_withdraw for a token, with the same bytes. */
bool dsn_withdraw_token(const uint8_t *address, const uint8_t *token, const uint8_t *amount);

/* During a DSN_DEPOSIT: the 22 bytes to pass to dsn_withdraw for a refund. Version 2 of the contract names the address. With
 * version 1, and during a DSN_FORCED, it is the account that signed on L1. Undefined during other events. */
const uint8_t *dsn_refund_address(void);

#endif
