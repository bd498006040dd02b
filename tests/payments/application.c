/* examples/payments, with calls that count their runs and can misbehave. Each action is
 *
 *   [NUMBER [trap|divide|loop|recurse]] ACTION OF THE EXAMPLE
 *
 * A call with a NUMBER adds 1 to /state/app/runs/NUMBER. A fault strikes after the example has moved the funds. The
 * action "fail" fails with control characters in its reason. A deposit of 13 units of a token traps after it is credited.
 * "mint ADDRESS..." is free, and gives each address 1,000 tez, for rollups without a bridge. */
#include "rollup-kernel/application/tables.h"

/* The example's `const struct application application` gets this type and name. */
struct example {
    void (*init)(struct bytes parameters);
    void (*deposit)(struct bytes receiver,
                    uint64_t mutez,
                    const struct application_context *context);
    void (*deposit_token)(const struct dsn_deposit *deposit,
                          const struct application_context *context);
    void (*call)(const struct dsn_call *call, const struct application_context *context);
    void (*charge)(const struct dsn_call *call, uint64_t fee);
    const struct dsn_fees *fees;
    const struct dsn_surcharges *surcharges;
    const struct dsn_table *const *tables;
    const struct dsn_table *accounts;
    bool has_exit;
    const struct dsn_unit *unit;
};

#define application example
#include "examples/payments/application.c" /* NOLINT(bugprone-suspicious-include) */
#undef application

static volatile uint64_t zero;

static uint64_t recurse(uint64_t depth) /* NOLINT(misc-no-recursion) */
{
    volatile uint64_t kept = depth;

    return zero != 0 ? 0 : recurse(depth + 1) + kept;
}

static void charge_unless_minting(const struct dsn_call *given, uint64_t fee)
{
    struct bytes action = given->action;

    if (!dsn_take(&action, "mint")) charge(given, fee);
}

static void mint(struct bytes addresses)
{
    while (addresses.len > 0) {
        const struct dsn_address address = dsn_take_address(&addresses);

        credit(&address, 1000000000);
    }
}

static void counted_call(const struct dsn_call *outer, const struct application_context *context)
{
    struct dsn_call inner = *outer;

    if (dsn_take(&inner.action, "mint")) {
        mint(inner.action);
        return;
    }
    if (inner.action.data[0] <= '9') {
        const uint64_t number = __builtin_bswap64(dsn_take_number(&inner.action, 0));

        state_put_u64("runs", KEY(number), state_get_u64("runs", KEY(number)) + 1);
    }
    const bool traps = dsn_take(&inner.action, "trap");
    const bool divides = dsn_take(&inner.action, "divide");
    const bool loops = dsn_take(&inner.action, "loop");
    const bool recurses = dsn_take(&inner.action, "recurse");

    if (dsn_take(&inner.action, "fail")) dsn_fail("\033[2J\xc2\x9b is not for a terminal");
    example.call(&inner, context);
    CHECK(!traps);
    if (divides) zero = inner.action.len / zero;
    if (recurses) zero = recurse(0);
    while (loops && zero == 0)
        continue;
}

static void unlucky_deposit(const struct dsn_deposit *given,
                            const struct application_context *context)
{
    example.deposit_token(given, context);
    CHECK(given->amount != 13);
}

const struct application application = {
    .init = init,
    .deposit = deposit,
    .deposit_token = unlucky_deposit,
    .call = counted_call,
    .charge = charge_unless_minting,
    .fees = &fees,
    .tables = TABLES(&balances, &holdings),
    .accounts = &balances,
    .has_exit = true,
};
