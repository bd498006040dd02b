/* The bridge's contract (rollup-kernel/contracts) in C, with the rollup's tickets; the tests hold it against the Michelson.
 * Its storage is in a block's tree, in big-endian numbers of 8 bytes for tez and 16 for tokens:
 *
 *   /readonly/l1/tickets          /readonly/l1/token_tickets/TOKEN            what the rollup holds
 *   /readonly/l1/credits/OWNER    /readonly/l1/token_credits/OWNER/TOKEN      what an address can claim
 *   /readonly/l1/version                                                      of the contract (ledger.c)
 *   /readonly/l1/paid/FIRST                                                   1 once that call is paid
 *
 * A function that returns text returns why the contract refuses, or NULL. A refusal changes nothing. */
#ifndef DEVNET_L1_CONTRACT_H
#define DEVNET_L1_CONTRACT_H

#include "common/wallet/wallet.h"
#include "rollup-kernel/host/host.h"

#define CONTRACT_ROOT "/readonly/l1"

/* Calls in an outbox message. The kernel writes at most 16, and no more than 48 fit. */
#define CONTRACT_CALLS_MAX 48u

struct contract {
    uint32_t version;
    uint8_t hash[L1_HASH_BYTES];
    uint8_t rollup[L1_HASH_BYTES];
};

/* ---- into the rollup: each `write` makes a whole inbox message ---- */

struct contract_deposit {
    const uint8_t *source; /* L1_ACCOUNT_BYTES */
    const uint8_t *refund; /* L1_ADDRESS_BYTES */
    struct bytes receiver;
    struct funds funds;
};

const char *contract_write_deposit(const struct contract *contract,
                                   struct writer *writer,
                                   const struct contract_deposit *deposit);
const char *contract_write_force(const struct contract *contract,
                                 struct writer *writer,
                                 const uint8_t source[L1_ACCOUNT_BYTES],
                                 struct bytes transaction);
void contract_write_acknowledgement(const struct contract *contract,
                                    struct writer *writer,
                                    uint64_t first);

/* False unless the inbox message is this contract's deposit of a token. */
bool contract_read_token_deposit(const struct contract *contract,
                                 struct funds *ret_funds,
                                 struct bytes message);

/* Gives the rollup the ticket of a deposit. */
const char *contract_fund(struct durable *state, const struct funds *funds);

/* ---- out of the rollup ---- */

struct contract_call {
    struct funds funds;
    uint64_t first;
    struct bytes receivers; /* Micheline, not checked */
};

struct contract_batch {
    size_t count;
    struct contract_call calls[CONTRACT_CALLS_MAX];
};

/* False unless the outbox message is one or more calls of this contract's `withdraw`. The batch has views into it. */
bool contract_read_batch(const struct contract *contract,
                         struct contract_batch *ret_batch,
                         struct bytes message);

/* The next of a call's receivers. False at their end, and if the reader fails. */
bool contract_read_receiver(struct dsn_address *ret_address,
                            dsn_amount *ret_amount,
                            struct reader *reader);

/* Pays all calls or none. */
const char *contract_withdraw(struct durable *state, const struct contract_batch *batch);

/* These two take the asset from `funds`, and set its amount. */
void contract_credit(const struct durable *state,
                     struct funds *funds,
                     const uint8_t owner[L1_ADDRESS_BYTES]);
const char *contract_claim(struct durable *state,
                           struct funds *funds,
                           const uint8_t owner[L1_ADDRESS_BYTES]);

#endif
