/* A rollup of an example, and its users' balances as the outcomes alone give them. Each level compares those with the tables. */
#ifndef TESTS_KERNEL_EXAMPLES_ACCOUNTS_H
#define TESTS_KERNEL_EXAMPLES_ACCOUNTS_H

#include "common/wallet/wallet.h"
#include "tests/kernel/changes.h"
#include "tests/unit/unit.h"

#define TEZ    UINT64_C(1000000)
#define OWNER  0u /* the user who gets the fees */
#define USERS  200u
#define ASSETS 70u /* the first is tez */

struct accounts {
    uint64_t balances[USERS][ASSETS];
    uint64_t withdrawn[USERS][ASSETS]; /* to that user on L1 */
    uint64_t unowned;                  /* fees that the owner has not got */
    uint64_t partial_exits, timers, refunds;
    struct outcome last; /* without its entries */
    char reason[OUTCOME_REASON_BYTES_MAX + 1];
};

extern struct accounts accounts;

/* border.h's `end` closes the rollup. The names are those of the tables for tez and for tokens. */
void accounts_begin(const struct blob *wasm, struct engine *engine, const char *const tables[2]);

const char *address_of(uint32_t user);
const char *token_of(uint32_t asset);
uint64_t rows_of(const char *name);

/* These add to the next level. A deposit to USERS has a receiver that is no address. */
void deposit(uint32_t user, uint32_t asset, uint64_t amount);
void order(uint32_t user, const char *format, ...) __attribute__((format(printf, 2, 3)));
void force(uint32_t user, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* The maximum fee of later calls. It begins as 1,000 mutez. */
void set_max_fee(uint64_t mutez);

/* Runs a level whose pre-block has all items and ordered calls, and is so many seconds later than the last. */
void run_preblock(uint32_t seconds);

/* Runs levels without a pre-block until L1 has forced all items. */
void run_timeout(void);

/* Upgrades the kernel. Outcomes count only from then on. */
void upgrade(const struct blob *wasm);

/* For a kernel whose outcomes do not show every change, until the upgrade. */
void ignore_outcomes(void);

#endif
