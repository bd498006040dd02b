/* The next kernel of examples/payments, for indexer.py. Its migration changes the fields of the table `token`, and fills another
 * table. It also writes that one in timers, and at the end of each pre-block, where it reports nothing. */
#include "rollup-kernel/application/migration.h"
#include "rollup-kernel/application/timers.h"

#define NOTES 600u /* three parts of changes */

static const struct dsn_table notes = {.name = "note", .key = "number: u32", .value = "time: u64"};
static const struct dsn_table renamed = {.name = "token",
                                         .key = "owner: address, token: token",
                                         .value = "units: u128"};

static void note(uint32_t number, uint64_t time)
{
    table_put(&notes, &number, &time);
}

static bool migrate(struct dsn_migration *migration)
{
    for (uint32_t number = migration->call; number < NOTES; number += 3)
        note(number, 0);
    if (migration->call == 0) (void)dsn_timer_set(1, NULL, 0);
    return migration->call == 2;
}

static void timer(const struct dsn_timer *due, const struct application_context *context)
{
    (void)context;
    note(NOTES, due->time);
}

static void end_block(const struct preblock *preblock)
{
    table_delete(&notes, &(uint32_t){(uint32_t)preblock->index});
}

/* Adds to the example's `application`, whose own list of tables is left out. */
#undef TABLES
#define TABLES(...)                                                       \
    (const struct dsn_table *const[]){&balances, &renamed, &notes, NULL}, \
        .layout = 1, .migrate = migrate, .timer = timer, .end_block = end_block
#include "examples/payments/application.c" /* NOLINT(bugprone-suspicious-include) */
