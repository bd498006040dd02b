/* Keeps each user's deposits until the user exits. `clock` is the latest time that a transaction saw, and `overdue` counts those
 * that saw a time at which a timer was due. The other counters are of what no kernel may do, or of timers. */
#include "tests/kernel/upgrades/vault.h"

#include "rollup-kernel/application/calls.h"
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

static void count(const char *name, bool has_happened)
{
    if (has_happened) state_put_u64(name, NO_KEY, state_get_u64(name, NO_KEY) + 1);
}

static void see(const struct preblock *preblock)
{
    count("index_fell", preblock->index < state_get_u64("index", NO_KEY));
    count("time_fell", preblock->timestamp < state_get_u64("time", NO_KEY));
    state_put_u64("index", NO_KEY, preblock->index);
    state_put_u64("time", NO_KEY, preblock->timestamp);
}

static void trap_if_asked(void)
{
    if (state_get_u64("traps", NO_KEY) > 0) (void)*(volatile uint8_t *)UINT32_MAX;
}

static void end_block(const struct preblock *preblock)
{
    trap_if_asked();
    see(preblock);
    count("misplaced", preblock->index != state_get_u64("ended", NO_KEY) + 1);
    state_put_u64("ended", NO_KEY, preblock->index);
}

static void deposit(struct bytes to, uint64_t mutez, const struct application_context *context)
{
    const uint8_t user = to.data[0];
    struct account account;

    dsn_require(to.len == 1, "expected a user");
    see(context->preblock);
    (void)table_get(&accounts, &user, &account);
    account.mutez += mutez;
    account.count++;
    table_put(&accounts, &user, &account);
}

static void pay_out(uint8_t user)
{
    struct account account;

    if (!table_get(&accounts, &user, &account)) return;
    (void)withdraw((const uint8_t[L1_ADDRESS_BYTES]){[2] = user}, account.mutez);
    (void)table_delete(&accounts, &user);
}

static void flood(uint8_t withdrawals)
{
    const uint8_t user = VAULT_ANNOUNCER;
    struct account account;

    dsn_require(table_get(&accounts, &user, &account) && account.mutez >= withdrawals, "no funds");
    account.mutez -= withdrawals;
    table_put(&accounts, &user, &account);
    while (withdrawals-- > 0)
        (void)withdraw((const uint8_t[L1_ADDRESS_BYTES]){[2] = user}, 1);
}

static void call(const struct dsn_call *signed_call, const struct application_context *context)
{
    see(context->preblock);
    pay_out((uint8_t)(signed_call->action.data[0] - 'a'));
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    const uint64_t now = context->preblock->timestamp, due = state_get_u64("due", NO_KEY);
    const uint8_t user = transaction.data[1];

    see(context->preblock);
    state_put_u64("clock", NO_KEY, u64_max(now, state_get_u64("clock", NO_KEY)));
    count("overdue", due != 0 && due <= now);
    if (context->source == NULL) {
        count("misplaced", context->preblock->index != state_get_u64("ended", NO_KEY) + 1);
        count("repeated", state_get_u64("ran", transaction) > 0);
        state_put_u64("ran", transaction, 1);
    }
    if (transaction.data[0] == VAULT_SET_TIMER && due == 0) {
        const uint64_t time = now + 60000 + user * UINT64_C(86400000);

        state_put_u64("due", NO_KEY, time);
        for (uint32_t i = 0; i < VAULT_TIMERS; i++)
            count("timers_set", dsn_timer_set(time, NULL, 0) > 0);
    }
    if (transaction.data[0] == VAULT_WRITE_NOTE) table_put(&notes, &user, &now);
    if (transaction.data[0] == VAULT_EXIT) pay_out(user);
    if (transaction.data[0] == VAULT_FLOOD) flood(user);
}

static void timer(const struct dsn_timer *due, const struct application_context *context)
{
    (void)due;
    trap_if_asked();
    see(context->preblock);
    count("timers_run", true);
    if (state_get_u64("timers_run", NO_KEY) == state_get_u64("timers_set", NO_KEY))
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
    (void)dsn_timer_set(0, NULL, 0);
    (void)withdraw((const uint8_t[L1_ADDRESS_BYTES]){0}, 1);
    dsn_require(!is_last, "on purpose");
    return false;
}

const struct application application = {
    .init = init,
    .apply = apply,
    .call = call,
    .deposit = deposit,
    .end_block = end_block,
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
