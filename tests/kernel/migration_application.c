/* The application of test_migration.c. From layout 0 it fills a table, withdraws and sets a timer. From layout 1 it widens the rows. */
#include "tests/kernel/migration_application.h"

#include "rollup-kernel/application/timers.h"
#include "rollup-kernel/kernel/host.h"

const struct dsn_table rows = {.name = "rows", .key = "n: u32", .value = "square: u64, cube: u64"};
const struct dsn_table narrow_rows = {.name = "narrow", .key = "n: u32", .value = "square: u64"};
const struct dsn_table accounts = {.name = "account", .key = "owner: address"};
const struct dsn_table other_accounts = {.name = "other", .key = "owner: address"};

/* NOLINTNEXTLINE(performance-no-int-to-ptr) */
static const volatile uint8_t *const outside = (const uint8_t *)(uintptr_t)0xf0000000;

static bool fill(const struct dsn_migration *migration)
{
    const uint32_t first = migration->call * ROWS_OF_A_CALL;

    if (migration->call == 0) (void)withdraw((const uint8_t[L1_ADDRESS_BYTES]){0}, 1);
    if (migration->call < 2) (void)dsn_timer_set(1, NULL, 0);
    for (uint32_t n = first; n < first + ROWS_OF_A_CALL; n++) {
        if (n == MIGRATED_ROWS) {
            dsn_table_move(&narrow_rows, &rows);
            return true;
        }
        table_put(&narrow_rows, &n, &(uint64_t){(uint64_t)n * n});
    }
    return false;
}

static void misbehave(uint64_t fault)
{
    dsn_require(fault != FAULT_FAIL, "on purpose");
    CHECK(fault != FAULT_CHECK);
    if (fault == FAULT_TRAP) state_put_u64("byte", NO_KEY, *outside);
    if (fault == FAULT_OVERWRITE) dsn_table_move(&narrow_rows, &rows);
    for (volatile bool loops = fault == FAULT_LOOP; loops;)
        continue;
}

static bool widen(struct dsn_migration *migration)
{
    const uint64_t fault = state_get_u64("fault", NO_KEY);
    uint64_t square;
    uint32_t n;

    if (migration->call == 0) dsn_table_move(&rows, &narrow_rows);
    if (migration->call == 1) misbehave(fault);
    if (migration->call > 0 && fault == FAULT_ENDLESS) return false;
    memcpy(&n, migration->cursor, sizeof n);
    for (uint32_t i = 0; i < ROWS_OF_A_CALL; i++, n++) {
        if (!table_seek(&narrow_rows, TABLE_AT_LEAST, &n, &square)) {
            dsn_table_drop(&narrow_rows);
            return true;
        }
        table_put(&rows, &n, (&(struct wide_row){square, square * n}));
    }
    memcpy(migration->cursor, &n, sizeof n);
    return false;
}

static bool migrate(struct dsn_migration *migration)
{
    CHECK(migration->call > 0 || migration->cursor[DSN_MIGRATION_CURSOR_BYTES - 1] == 0);
    migration->cursor[DSN_MIGRATION_CURSOR_BYTES - 1] = 1;
    state_put_u64("calls", NO_KEY, state_get_u64("calls", NO_KEY) + 1);
    return migration->from == 0 ? fill(migration) : widen(migration);
}

/* Each callback adds up the cubes that it sees. */
static void look(const char *name)
{
    uint64_t sum = state_get_u64(name, NO_KEY) + 1;
    struct wide_row row;
    uint32_t n;

    for (bool found = table_first(&rows, &n, &row); found; found = table_next(&rows, &n, &row))
        sum += row.cube;
    state_put_u64(name, NO_KEY, sum);
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    if (transaction.data[0] == 'd') dsn_table_drop(&rows);
    if (transaction.data[0] == 't') (void)dsn_timer_set(context->preblock->timestamp + 1, NULL, 0);
    look("apply");
}

static void call(const struct dsn_call *wallet_call, const struct application_context *context)
{
    (void)wallet_call;
    (void)context;
}

static void deposit(struct bytes to, uint64_t mutez, const struct application_context *context)
{
    (void)to;
    (void)mutez;
    (void)context;
    look("deposit");
}

static void timer(const struct dsn_timer *due, const struct application_context *context)
{
    (void)due;
    (void)context;
    look("timer");
}

static void end_block(const struct preblock *preblock)
{
    (void)preblock;
    look("end_block");
}

const struct application application = {
    .apply = apply,
    .end_block = end_block,
    .deposit = deposit,
    .call = call,
    .tables = TABLES(&rows, &narrow_rows, &accounts, &other_accounts),
    .accounts = &accounts,
    .timer = timer,
    .layout = 2,
    .migrate = migrate,
};

#ifdef __wasm__
/* budget.h */
static uint64_t read_limit(uint32_t offset)
{
    uint64_t limit = UINT64_C(4000000000);

    store_read(MIGRATION_LIMITS_PATH, sizeof MIGRATION_LIMITS_PATH - 1, offset, &limit,
               sizeof limit);
    return limit;
}

uint64_t budget_of_test(void)
{
    return read_limit(0);
}

uint64_t level_of_test(void)
{
    return read_limit(sizeof(uint64_t));
}
#endif
