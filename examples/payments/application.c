/* Payments between wallet accounts, in tez and in any token. The actions are
 *
 *   pay 1.5 tez to ADDRESS        pay 500 of TOKEN to ADDRESS
 *   withdraw 2 tez to ADDRESS     withdraw 500 of TOKEN to ADDRESS
 *   collect fees                  credits them to the owner, whose 22 bytes are the parameters */
#include "rollup-kernel/application/tables.h"

#define DECIMALS 6

/* In mutez. */
#define WITHDRAWAL_MIN 1000000
#define WITHDRAWAL_FEE 100000
#define EXECUTION_COST 50000 /* of a withdrawal or a refund, on L1 */

#define NOT_PAYABLE    "the receiver is the bridge, or of a kind that L1 may not accept yet"

/* Only a rollup that began with the example of release 0.2.0 needs `moved_from`. */
static const struct dsn_table balances = {.name = "balance",
                                          .key = "account: address",
                                          .value = "balance: tez",
                                          .moved_from = "balance"};
static const struct dsn_table holdings = {.name = "token",
                                          .key = "account: address, token: token",
                                          .value = "amount: u128",
                                          .moved_from = "token"};

static struct dsn_address owner;
static bool is_owner_given;

static void init(struct bytes parameters)
{
    is_owner_given = parameters.len == sizeof owner;
    if (is_owner_given) memcpy(&owner, parameters.data, sizeof owner);
}

/* Fees stay uncollected unless the owner could spend them. */
static bool has_owner(void)
{
    return is_owner_given && dsn_can_sign(&owner);
}

static struct dsn_address begin_deposit(struct bytes receiver)
{
    struct dsn_address to;

    dsn_require(receiver.len == sizeof to, "the receiver is no address");
    memcpy(&to, receiver.data, sizeof to);
    dsn_require_signer(&to);
    dsn_emit("deposit");
    dsn_emit_address("to", &to);
    return to;
}

/* Reads the end of the action, and begins the event. */
static struct dsn_address begin_transfer(const struct dsn_address *from,
                                         struct bytes rest,
                                         bool is_payment)
{
    dsn_require(dsn_take(&rest, "to"), "expected \"to\" before the address");
    const struct dsn_address to = dsn_take_address(&rest);
    dsn_require(rest.len == 0, "expected nothing after the address");
    dsn_emit(is_payment ? "payment" : "withdrawal");
    dsn_emit_address("from", from);
    dsn_emit_address("to", &to);
    return to;
}

/* ---- tez ---- */

/* All balances together are tez that exist, so none overflows. */
static void credit(const struct dsn_address *account, uint64_t mutez)
{
    uint64_t balance;

    table_get(&balances, account, &balance); /* 0 if there is no row */
    balance += mutez;
    table_put(&balances, account, &balance);
}

static void debit(const struct dsn_address *account, uint64_t mutez, const char *reason)
{
    uint64_t balance;

    table_get(&balances, account, &balance);
    dsn_require(mutez <= balance, reason);
    balance -= mutez;
    table_put(&balances, account, &balance);
}

/* The owner gets what the execution costs. Nobody gets the rest, so that the owner too pays for room in the outbox. */
static void pay_for_withdrawal(const struct dsn_address *from)
{
    debit(from, WITHDRAWAL_FEE, "a withdrawal costs 0.1 tez");
    if (has_owner()) credit(&owner, EXECUTION_COST);
}

static void deposit(struct bytes receiver,
                    uint64_t mutez,
                    const struct application_context *context)
{
    const struct dsn_address to = begin_deposit(receiver);

    (void)context;
    credit(&to, mutez);
    dsn_emit_number("amount", mutez);
}

static void send_tez(const struct dsn_address *from, struct bytes action, bool is_payment)
{
    const uint64_t mutez = dsn_take_number(&action, DECIMALS);
    dsn_require(dsn_take(&action, "tez"), "expected \"tez\" or \"of\" after the amount");
    const struct dsn_address to = begin_transfer(from, action, is_payment);

    debit(from, mutez, "the balance is too low");
    if (is_payment) {
        dsn_require_signer(&to);
        credit(&to, mutez);
    } else {
        dsn_require(mutez >= WITHDRAWAL_MIN, "a withdrawal is at least 1 tez");
        dsn_require_payable(&to, NULL);
        pay_for_withdrawal(from);
        dsn_require(withdraw(to.bytes, mutez), NOT_PAYABLE);
    }
    dsn_emit_number("amount", mutez);
}

/* ---- tokens ---- */

struct holding {
    struct dsn_address account;
    struct dsn_token token;
};

static void credit_token(struct holding holding, dsn_amount amount)
{
    dsn_amount balance;

    table_get(&holdings, &holding, &balance);
    balance += amount;
    table_put(&holdings, &holding, &balance);
}

static void debit_token(struct holding holding, dsn_amount amount)
{
    dsn_amount balance;

    table_get(&holdings, &holding, &balance);
    dsn_require(amount > 0, "the amount is at least 1");
    dsn_require(amount <= balance, "the balance is too low");
    balance -= amount;
    table_put(&holdings, &holding, &balance);
}

static void deposit_token(const struct dsn_deposit *given,
                          const struct application_context *context)
{
    (void)context;
    credit_token((struct holding){begin_deposit(given->receiver), given->token}, given->amount);
    dsn_emit_amount("amount", given->amount);
    dsn_emit_token("token", &given->token);
}

static void send_token(const struct dsn_address *from, struct bytes action, bool is_payment)
{
    const dsn_amount amount = dsn_take_amount(&action);
    dsn_take(&action, "of");
    const struct dsn_token token = dsn_take_token(&action);
    const struct dsn_address to = begin_transfer(from, action, is_payment);

    debit_token((struct holding){*from, token}, amount);
    if (is_payment) {
        dsn_require_signer(&to);
        credit_token((struct holding){to, token}, amount);
    } else {
        dsn_require_payable(&to, &token);
        pay_for_withdrawal(from);
        dsn_require(withdraw_token(to.bytes, &token, amount), NOT_PAYABLE);
    }
    dsn_emit_amount("amount", amount);
    dsn_emit_token("token", &token);
}

/* ---- calls ---- */

static void charge(const struct dsn_call *call, uint64_t fee)
{
    debit(&call->sender, fee, "the balance does not cover the fee");
}

static void collect_fees(void)
{
    dsn_require(has_owner(), "this rollup has no owner that can sign calls");
    credit(&owner, dsn_fees_total() - state_get_u64("collected", NO_KEY));
    state_put_u64("collected", NO_KEY, dsn_fees_total());
}

static void call(const struct dsn_call *call, const struct application_context *context)
{
    struct bytes action = call->action;

    (void)context;
    if (dsn_take(&action, "collect fees")) {
        collect_fees();
        return;
    }
    const bool is_payment = dsn_take(&action, "pay");
    dsn_require(is_payment || dsn_take(&action, "withdraw"), "expected pay or withdraw");

    struct bytes unit = action;
    dsn_take_word(&unit); /* the amount */
    if (dsn_take(&unit, "of"))
        send_token(&call->sender, action, is_payment);
    else
        send_tez(&call->sender, action, is_payment);
}

/* L1 takes about one mutez for each byte in its inbox. */
static const struct dsn_fees fees = {.call = 20, .byte = 1, .million_steps = 10};

/* 5 mutez for each million instructions that a signature takes more than one of tz1. */
static const struct dsn_surcharges surcharges = {
    .scheme = {[WALLET_TZ2] = 3, [WALLET_TZ3] = 82, [WALLET_ETHEREUM] = 5},
    .refund = EXECUTION_COST,
};

const struct application application = {
    .init = init,
    .deposit = deposit,
    .deposit_token = deposit_token,
    .call = call,
    .charge = charge,
    .fees = &fees,
    .surcharges = &surcharges,
    .tables = TABLES(&balances, &holdings),
    .accounts = &balances,
};
