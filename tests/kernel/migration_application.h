/* What the tests of migrations and their application share. */
#ifndef TESTS_KERNEL_MIGRATION_APPLICATION_H
#define TESTS_KERNEL_MIGRATION_APPLICATION_H

#include "rollup-kernel/application/migration.h"

#define MIGRATED_ROWS     100u
#define ROWS_OF_A_CALL    40u
#define CALLS_OF_A_LAYOUT 3u

/* What a callback adds to its number when it sees all rows: 1 and the cubes of 0 to 99. */
#define SEEN   (1u + 4950u * 4950u)

#define HALTED "the rollup is halted: its migration from layout "

/* The work of a run and of a level, u64 LE each. */
#define MIGRATION_LIMITS_PATH "/readonly/limits"

/* The number `fault` in the state: what the second call from layout 1 does. */
enum migration_fault {
    FAULT_NONE,
    FAULT_FAIL,
    FAULT_CHECK,
    FAULT_LOOP,
    FAULT_TRAP, /* of the engine */
    FAULT_ENDLESS,
    FAULT_OVERWRITE, /* moves a table onto rows */
    FAULTS,
};

struct wide_row {
    uint64_t square;
    uint64_t cube;
};

/* `rows` has a u64 in layout 1, and a struct wide_row in layout 2. */
extern const struct dsn_table rows, narrow_rows, accounts, other_accounts;

#endif
