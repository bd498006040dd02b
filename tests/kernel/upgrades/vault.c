/* Keeps each user's deposits until the user exits. `clock` is the latest time that a transaction saw, and `overdue` counts those
 * that saw a time at which the timer was due. */
#include "tests/kernel/upgrades/vault.h"

#include "rollup-kernel/application/migration.h"
#include "rollup-kernel/application/timers.h"
#include "rollup-kernel/kernel/host.h"

struct account {
    uint64_t mutez;
    uint64_t count;
};

static const struct dsn_table accounts = {.name = VAULT_TABLE,
                                          .key = "user: u8",
                                          .value = VAULT_FIELDS};
static const struct dsn_table notes = {.name = VAULT_NOTES, .key = "user: u8", .value = "at: u64"};
static const volatile char behaviour[] = VAULT_BEHAVIOUR "-";

static bool behaves(char letter)
{
    return behaviour[sizeof VAULT_BEHAVIOUR - 1] == letter;
}

static void init(struct bytes parameters)
{
    (void)parameters;
    dsn_require(!behaves(VAULT_INIT_FAILS), "on purpose");
    if (behaves(VAULT_INIT_TRAPS)) (void)*(volatile uint8_t *)UINT32_MAX;
}

static void deposit(struct bytes to, uint64_t mutez, const struct application_context *context)
{
    const uint8_t user = to.data[0];
    struct account account;

    (void)context;
    (void)table_get(&accounts, &user, &account);
    account.mutez += mutez;
    account.count++;
    table_put(&accounts, &user, &account);
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    const uint64_t now = context->preblock->timestamp, due = state_get_u64("due", NO_KEY);
    const uint8_t user = transaction.data[1];
    struct account account;

    state_put_u64("clock", NO_KEY, u64_max(now, state_get_u64("clock", NO_KEY)));
    if (due != 0 && due <= now)
        state_put_u64("overdue", NO_KEY, state_get_u64("overdue", NO_KEY) + 1);
    if (transaction.data[0] == VAULT_SET_TIMER && due == 0) {
        state_put_u64("due", NO_KEY, now + 60000);
        (void)dsn_timer_set(now + 60000, NULL, 0);
    }
    if (transaction.data[0] == VAULT_WRITE_NOTE) table_put(&notes, &user, &now);
    if (transaction.data[0] != VAULT_EXIT || !table_get(&accounts, &user, &account)) return;
    (void)withdraw((const uint8_t[L1_ADDRESS_BYTES]){[2] = user}, account.mutez);
    (void)table_delete(&accounts, &user);
}

static void timer(const struct dsn_timer *due, const struct application_context *context)
{
    (void)due;
    state_put_u64("due", NO_KEY, 0);
    state_put_u64("rang", NO_KEY, context->preblock->timestamp);
}

/* One that fails has done harm by then. */
static bool migrate(struct dsn_migration *migration)
{
    const bool is_last = migration->call + 1 == VAULT_MIGRATION_CALLS;

    if (migration->call == 0 && state_get_u64("rewrite", NO_KEY) > 0)
        table_put(&accounts, &(uint8_t){1}, (&(struct account){100, 1}));
    if (behaves(VAULT_DROPS_NOTES)) dsn_table_drop(&notes);
    if (!behaves(VAULT_MIGRATION_FAILS)) return is_last;
    dsn_table_drop(&accounts);
    (void)withdraw((const uint8_t[L1_ADDRESS_BYTES]){0}, 1);
    dsn_require(!is_last, "on purpose");
    return false;
}

const struct application application = {
    .init = init,
    .apply = apply,
    .deposit = deposit,
    .tables = TABLES(&accounts, &notes),
    .timer = timer,
    .layout = VAULT_LAYOUT,
    .migrate = migrate,
};

/* tests/kernel/budget.h */
uint64_t budget_of_test(void)
{
    return store_has(VAULT_SLOW_PATH, sizeof VAULT_SLOW_PATH - 1) > 0 ? 1 : UINT64_C(4000000000);
}

uint64_t level_of_test(void)
{
    return budget_of_test();
}
