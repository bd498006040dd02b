/* Wallet calls, tokens and outcomes in an application's tests (testing.h).
 *
 *     CHECK(!test_wallet_call(ALICE, "pay 1 tez to nobody"));
 *     CHECK(strcmp(test_reason(), "expected an address") == 0);
 *
 * These tests check no signatures. A call pays for itself and its bytes, but not for steps. The step limit counts only the work of
 * tables and timers here (docs/build/kernel.md#the-step-limit). docs/build/funds.md has a whole test. */
#ifndef TESTS_APPLICATION_CALLS_H
#define TESTS_APPLICATION_CALLS_H

#include "rollup-kernel/application/tokens.h"
#include "tests/application/testing.h"

/* The account of user 0 to 255, of the first scheme in WALLETS. Its text stays valid. */
struct dsn_address test_address(uint8_t user);
const char *test_address_text(uint8_t user);

/* False unless the call was applied. test_wallet_callf formats the action as printf does. */
bool test_wallet_call(uint8_t user, const char *action);
bool test_wallet_callf(uint8_t user, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* The same for a call that is forced through L1. */
bool dsn_test_forced_call(uint8_t user, const char *action);

/* Calls have version 2 unless this is set. */
extern bool dsn_test_signs_version_1;

/* test_deposit and test_withdrawn for a token. */
bool test_deposit_token(const struct dsn_deposit *deposit);
void test_withdrawn_token(dsn_amount *ret_amount,
                          const uint8_t address[L1_ADDRESS_BYTES],
                          const struct dsn_token *token);

/* Of the last transaction, deposit, timer or end of a pre-block. */
const struct outcome *test_outcome(void);
const char *test_reason(void);
bool test_emitted(const char *event);

#endif
