/* What L1 does around a rollup with a bridge: the contract (rollup-kernel/contracts/bridge.tz or bridge_v2.tz, here in C; the tests hold them
 * against each other), the rollup's tickets, and outbox messages until they are executed. Accounts have all the tez they want.
 *
 * Operations wait, are taken into the next block, and wait again when that is undone. What they change is in the block's own
 * tree, under /readonly/l1: so it is stored, and undone, with it. */
#ifndef ROLLUP_KERNEL_NODE_LEDGER_H
#define ROLLUP_KERNEL_NODE_LEDGER_H

#include "rollup-kernel/node/rollup_store.h"

/* Operations that wait or are not final, and of one block. */
#define LEDGER_OPERATIONS_MAX 20000u
#define LEDGER_BLOCK_MAX      2000u

/* Automatic executions in a block: Octez sends one operation of 32 KiB, and this allows 3 KB for each proof. */
#define LEDGER_EXECUTIONS_MAX 10u

struct ledger;

struct ledger_options {
    uint32_t cement_levels; /* from an outbox to the cemented commitment that has it */
    uint32_t outbox_levels; /* that its messages can be executed from then on; 0: as on Tezos */
    const char *journal;    /* file of all transfers, which a new rollup gets again; NULL: none */
    bool is_version_2;      /* of the contract */
    bool executes;          /* withdrawals, as Octez does with execute-outbox-messages-filter */
};
#define LEDGER_OUTBOX_LEVELS 151200u

/* For the bridge that the kernel of `head` was packed with, if any. ERR_IO with a line. */
enum status ledger_open(struct ledger **ret_ledger,
                        const struct ledger_options *options,
                        const struct rollup_identity *rollup,
                        const struct rollup_block *head,
                        struct error_line *error);
void ledger_close(struct ledger *ledger); /* NULL is fine */

/* Operations, tried on what `head` and those before them make. Each returns why it is refused, or NULL. ledger_transfer is any
 * contract's, as the whole inbox message. */
const char *ledger_deposit(struct ledger *ledger,
                           const uint8_t source[L1_ACCOUNT_BYTES],
                           struct bytes receiver,
                           uint64_t mutez);
const char *ledger_deposit_with_refund(struct ledger *ledger,
                                       const uint8_t source[L1_ACCOUNT_BYTES],
                                       struct bytes receiver,
                                       uint64_t mutez,
                                       const uint8_t refund[L1_ADDRESS_BYTES]);
const char *ledger_force(struct ledger *ledger,
                         const uint8_t source[L1_ACCOUNT_BYTES],
                         struct bytes transaction);
const char *ledger_transfer(struct ledger *ledger, struct bytes message);
const char *ledger_execute(struct ledger *ledger,
                           const struct rollup_block *head,
                           int32_t level,
                           uint32_t index);
const char *ledger_claim(struct ledger *ledger,
                         uint64_t *ret_mutez,
                         const struct rollup_block *head,
                         const uint8_t address[L1_ADDRESS_BYTES]);

/* The block after `head`, into its `state`; returns its inbox messages, alive until the next call. */
size_t ledger_next_block(const struct bytes **ret_messages,
                         struct ledger *ledger,
                         struct durable *state,
                         const struct rollup_block *head,
                         int32_t finalized);

/* Each outbox message that is not executed, level after level; `status` is pending, executable or lost. */
typedef void ledger_visit(void *context, int32_t level, uint32_t index, const char *status);
void ledger_pending(const struct ledger *ledger,
                    const struct rollup_block *head,
                    ledger_visit *visit,
                    void *context);

struct ledger_withdrawal {
    const uint8_t *contract; /* L1_HASH_BYTES */
    bool is_pair;            /* the ticket is written with `Pair` */
    uint64_t mutez;
    uint64_t first;
    struct bytes receivers; /* Micheline, not checked */
};

/* A message that ledger_pending lists, as views into `head`. False when it is not a withdrawal from the bridge. */
bool ledger_find_withdrawal(struct ledger_withdrawal *ret,
                            const struct ledger *ledger,
                            const struct rollup_block *head,
                            int32_t level,
                            uint32_t index);

#endif
