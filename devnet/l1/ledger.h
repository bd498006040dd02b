/* What L1 does around a rollup with a bridge: operations on the contract (contract.h), and outbox messages until they are
 * executed. Accounts have all the tez, tokens and tickets that they want. For a rollup without DSN's bridge, every contract
 * exists and accepts every call.
 *
 * Operations wait, are taken into the next block, and are lost or wait again when that is undone. What they change is in the block's own
 * tree, under /readonly/l1: so it is stored, and undone, with it. */
#ifndef DEVNET_L1_LEDGER_H
#define DEVNET_L1_LEDGER_H

#include "devnet/l1/contract.h"
#include "devnet/l1/faults.h"
#include "devnet/l1/rollup_store.h"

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
    uint32_t version; /* of the contract; 0: the rollup's, or the newest that its kernel supports */
    bool executes;    /* withdrawals, as Octez does with execute-outbox-messages-filter */
    uint32_t unrecorded_version; /* of a stored rollup that records none; 0: the newest supported */
};
#define LEDGER_OUTBOX_LEVELS 151200u

/* For the bridge that the kernel of `head` was packed with, if any. ERR_IO with a line. */
enum status ledger_open(struct ledger **ret_ledger,
                        const struct ledger_options *options,
                        const struct rollup_identity *rollup,
                        const struct rollup_block *head,
                        struct error_line *error);
void ledger_close(struct ledger *ledger); /* NULL is fine */

/* Drops the transfers that were sent after this time from a journal that no ledger has open. ERR_IO with a line. */
enum status ledger_cut_journal(const char *journal, uint64_t time_ms, struct error_line *error);

/* Operations, tried on what `head` and those before them make. Each returns why it is refused, or NULL. ledger_transfer is any
 * contract's, as the whole inbox message. ledger_call makes that message from the parameter, in binary Micheline. */
const char *ledger_deposit(struct ledger *ledger,
                           const struct rollup_block *head,
                           const struct contract_deposit *deposit);
const char *ledger_force(struct ledger *ledger,
                         const uint8_t source[L1_ACCOUNT_BYTES],
                         struct bytes transaction);
const char *ledger_transfer(struct ledger *ledger, struct bytes message);
const char *ledger_call(struct ledger *ledger,
                        const uint8_t sender[L1_HASH_BYTES],
                        const uint8_t source[L1_ACCOUNT_BYTES],
                        struct bytes parameter);
const char *ledger_execute(struct ledger *ledger,
                           const struct rollup_block *head,
                           int32_t level,
                           uint32_t index);
const char *ledger_claim(struct ledger *ledger,
                         struct funds *funds, /* names the asset, and gets the amount */
                         const struct rollup_block *head,
                         const uint8_t address[L1_ADDRESS_BYTES]);

/* The direct messages of one request that share the last block so far. It starts as zeros. */
struct ledger_request {
    uint32_t count;
    size_t bytes;
};

/* With a journal, takes an external message that is a direct message to a wrapped kernel, because a new rollup needs the same
 * items in its log. For that, a block has the direct messages of only one request, as far as they fit, after its transfers. False
 * if the message is left to the batcher. */
bool ledger_take_direct(struct ledger *ledger,
                        struct ledger_request *request,
                        struct bytes external);

/* The block after `head`, into its `state`; returns its inbox messages, alive until the next call. */
size_t ledger_next_block(const struct bytes **ret_messages,
                         struct ledger *ledger,
                         struct durable *state,
                         const struct rollup_block *head,
                         int32_t finalized);

/* The blocks after `level` are undone. Each of their operations is lost or waits again, and all that wait get a new order. Both
 * follow from the seed of `faults`. ERR_IO with a line if the journal cannot be written. */
enum status ledger_undo(struct ledger *ledger,
                        struct faults *faults,
                        int32_t level,
                        struct error_line *error);

/* Each outbox message that is not executed, level after level; `status` is pending, executable or lost. */
typedef void ledger_visit(void *context, int32_t level, uint32_t index, const char *status);
void ledger_pending(const struct ledger *ledger,
                    const struct rollup_block *head,
                    ledger_visit *visit,
                    void *context);

/* A message that ledger_pending lists, as a view into `head`. */
struct bytes ledger_message(const struct rollup_block *head, int32_t level, uint32_t index);

#endif
