/* Migrations: a new kernel converts the state that an earlier kernel has left. docs/build/migration.md has a guide and the rules.
 *
 *     static bool migrate(struct dsn_migration *migration) { ... }
 *
 *     const struct application application = {.call = call, .layout = 1, .migrate = migrate};
 *
 * The kernel stores the number of the state's layout. While that is below `application.layout`, it calls `migrate` again and again,
 * and nothing else sees the state. Each call has the usual step limit, so convert a few hundred rows in it, and return true when the
 * state has the layout `from` + 1. The state of a new rollup has `application.layout` from the start.
 *
 * If a call fails or traps, the whole migration is undone, and the previous kernel returns. Nothing undoes wrong values, so rehearse
 * every upgrade with `make run UPGRADE_FROM=old.wasm` and `dsn upgrade rehearse`. */
#ifndef ROLLUP_KERNEL_APPLICATION_MIGRATION_H
#define ROLLUP_KERNEL_APPLICATION_MIGRATION_H

#include "rollup-kernel/application/tables.h"

/* A migration that needs more calls fails, so that one that never ends cannot keep a corrected kernel out. */
#define DSN_MIGRATION_CALLS_MAX 100000u

/* The key of any table fits. */
#define DSN_MIGRATION_CURSOR_BYTES 64u

struct dsn_migration {
    /* The application's own, to note where the next call continues. It is all zeros when `call` is 0. */
    uint8_t cursor[DSN_MIGRATION_CURSOR_BYTES];

    uint32_t from; /* the layout to convert to the next one */
    uint32_t call; /* how many calls this conversion has had */
};

/* These two take the same time for a table of any size, and fail every callback but `migrate`. Tests may call them directly.
 *
 * The first gives the rows of `from` to `to`, which must have none. It looks only at the names. So to change the fields of a table,
 * move its rows to a table that is declared with the old fields, and then put each of them back in the new form. */
void dsn_table_move(const struct dsn_table *from, const struct dsn_table *to);

/* Deletes all rows. The table can then be used with other sizes of key and value. */
void dsn_table_drop(const struct dsn_table *table);

#endif
