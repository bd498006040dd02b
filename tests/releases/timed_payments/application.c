/* examples/payments with timers. It is built in a release's tree and in today's, each with its own example. Further actions:
 *
 *   remind MS    sets a timer whose event names the sender
 *   cancel ID    fails unless that timer is pending
 *   spread N     pays 1 mutez to each of N made-up accounts, so that the table needs several pages */
#include "rollup-kernel/application/tables.h"
#include "rollup-kernel/application/timers.h"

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

static void spread(const struct dsn_address *from, uint64_t count)
{
    debit(from, count, "the balance is too low");
    for (uint64_t i = 0; i < count; i++)
        credit(&(struct dsn_address){{0, 0, (uint8_t)i, (uint8_t)(i >> 8)}}, 1);
}

static void timed_call(const struct dsn_call *given, const struct application_context *context)
{
    struct bytes action = given->action;

    if (dsn_take(&action, "remind"))
        dsn_timer_set(context->preblock->timestamp + dsn_take_number(&action, 0), &given->sender,
                      sizeof given->sender);
    else if (dsn_take(&action, "cancel"))
        dsn_require(dsn_timer_cancel(dsn_take_number(&action, 0)), "no such timer");
    else if (dsn_take(&action, "spread"))
        spread(&given->sender, dsn_take_number(&action, 0));
    else
        example.call(given, context);
}

static void remind(const struct dsn_timer *due, const struct application_context *context)
{
    struct dsn_address account;

    (void)context;
    memcpy(&account, due->data.data, sizeof account);
    dsn_emit("reminder");
    dsn_emit_address("account", &account);
}

const struct application application = {
    .init = init,
    .deposit = deposit,
    .deposit_token = deposit_token,
    .call = timed_call,
    .charge = charge,
    .timer = remind,
    .fees = &fees,
    .surcharges = &surcharges,
    .tables = TABLES(&balances, &holdings),
    .accounts = &balances,
};
