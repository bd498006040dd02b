/* The users of the rollups. Each call has a receiver of its own, so L1's state tells how often that very call was applied. */
#ifndef TESTS_SYSTEM_ROLLUPS_WALLETS_H
#define TESTS_SYSTEM_ROLLUPS_WALLETS_H

#include "tests/system/rollups/rollups.h"

#define WALLETS_MAX 8u

#define TEZ         UINT64_C(1000000)

/* What examples/payments takes for a withdrawal. Without an owner, nobody gets it. */
#define WITHDRAWAL_FEE (TEZ / 10)

struct wallet {
    struct payments *rollup;
    struct public_key public_key;
    struct secret_key secret_key;
    struct dsn_address address;
    struct random random;
    uint32_t open_orders;
};

/* What a user wants done once. */
struct order {
    struct wallet *wallet;
    uint64_t mutez;
    bool is_withdrawal;
    bool is_forced; /* through L1, with calls that never expire */
    const struct call *applied;
};

/* One signature of an order. */
struct call {
    uint32_t number;
    struct order *order;
    struct dsn_address receiver;
    struct bytes bytes;
    const char *hash;
    const char *cleared_by; /* the sequencer whose status allowed a new signature; or NULL */
    bool is_never;          /* that status was `never` */
    bool is_unsent;         /* only a liar has it */
    json_t *outcome;        /* the first final one; or NULL */
    uint64_t applications;  /* in L1's final state */
};

void wallets_start(struct payments *rollup);

/* A wallet that does nothing by itself. */
struct wallet *wallets_add(struct payments *rollup);

/* The receiver is the first `len` bytes of the wallet's address. */
void wallets_deposit(struct wallet *wallet, uint64_t mutez, size_t len);

/* Of one tez. The caller sends it. */
struct call *wallets_sign_payment(struct wallet *wallet);

/* A payment that only the caller gets. The rollup must have wallets. */
struct call *wallets_sign_unsent(const struct payments *rollup);

/* By their numbers from 0. NULL after the last. */
struct call *wallets_call(uint64_t number);

/* The call that has this receiver, or NULL. */
struct call *wallets_call_to(const uint8_t receiver[L1_ADDRESS_BYTES]);

#endif
