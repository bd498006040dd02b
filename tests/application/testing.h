/* An application's tests, natively: what a rollup would do with its transactions, one after the other.
 *
 *     test_begin(NO_PARAMETERS);
 *     CHECK(test_apply("hello", 5));
 *     test_end_block();
 *     CHECK(state_get_u64("count", NO_KEY) == 1);
 *
 * Each transaction is a run of the kernel: variables of the application begin anew. CHECK is for tests, too: outside of the
 * application it ends the program. */
#ifndef TESTS_APPLICATION_TESTING_H
#define TESTS_APPLICATION_TESTING_H

#include "rollup-kernel/application/application.h"

#define NO_PARAMETERS ((struct bytes){NULL, 0})

/* Each byte of the rollup's address, for which calls are signed. */
#define TEST_ROLLUP 20

/* The header of the pre-block at hand, which the application sees: a test may change its `timestamp`. */
extern struct preblock test_preblock;

/* A new rollup, with nothing in its state. */
void test_begin(struct bytes parameters);

/* Writes a value as state_put of an earlier kernel did, for a table with `moved_from`. */
void test_put_earlier(const char *name,
                      const void *key,
                      size_t key_len,
                      const void *value,
                      size_t len);

/* False when the application trapped or failed, and so did nothing. calls.h has wallet calls and outcomes. */
bool test_apply(const void *transaction, size_t len);

/* The same for a transaction that is forced through L1. */
bool dsn_test_force(const void *transaction, size_t len);

/* The same for the end of the pre-block. The next one is a second later. */
bool test_end_block(void);

/* Ends the pre-block, begins one that is `ms` later, and runs the timers that are due then. Returns how many ran. Due timers also
 * run before each transaction, deposit and end of a pre-block. */
uint32_t test_pass_time(uint64_t ms);

/* Takes the state for one of the layout `from`, and migrates it as an upgrade would (migration.h). Returns how many calls of `migrate`
 * that took, or 0 if it failed; test_reason then says why. Before it, write the old state with the functions for states and tables. */
uint32_t test_migrate(uint32_t from);

/* test_apply for a deposit, of the account whose bytes are all 0, which gets the refund; and what was withdrawn to an address so far, in mutez.
 * For a `struct dsn_address alice`, pass `KEY(alice)` as the receiver and `alice.bytes` as the address. */
bool test_deposit(struct bytes receiver, uint64_t mutez);
uint64_t test_withdrawn(const uint8_t address[L1_ADDRESS_BYTES]);

/* Message `number` to L1, from 1 on, of the pre-blocks that have ended; its length, 0 when there is none. */
size_t test_message(uint64_t number, void *ret_message, size_t capacity);

/* All of the storage, for tests of DSN itself. */
struct durable;
const struct durable *test_storage(void);

#endif
