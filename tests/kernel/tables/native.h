/* Runs items natively, in steps and runs of the test's choice, on the storage of tests/application/testing.h. The program is linked
 * so that the host calls on tables are counted here. */
#ifndef TESTS_KERNEL_TABLES_NATIVE_H
#define TESTS_KERNEL_TABLES_NATIVE_H

#include "rollup-kernel/kernel/results.h"
#include "tests/application/calls.h"

#define NATIVE_START 1700000000u /* seconds */

struct native_counts {
    uint64_t reads[3]; /* by enum table_part */
    uint64_t writes[3];
    uint64_t bytes_read;
    uint64_t bytes_written;
    uint64_t others; /* all host calls outside the tables' values */
};

extern struct native_counts native_counts;

/* A new rollup, in its first step. */
void native_begin(void);

/* Commit the step, and begin another one; the second in a new run, with the given parameters. */
void native_next_step(void);
void native_next_run(const char *given);

/* As after a trap of the engine: a new run, without what this step has done. */
void native_abandon_step(void);

/* A wallet's call. Calls with equal fields are copies. */
struct native_call {
    const char *action;
    struct dsn_address sender; /* a tz1 address */
    uint64_t nonce;
    uint32_t expires;
    bool is_forced;
};

/* At the time of test_preblock. */
const struct outcome *native_call(struct native_call call);
const struct outcome *native_apply(const char *action);

#endif
