/* Payments between wallet accounts, in tez and in any token. The actions are
 *
 *   pay 1.5 tez to ADDRESS        pay 500 of TOKEN to ADDRESS
 *   withdraw 2 tez to ADDRESS     withdraw 500 of TOKEN to ADDRESS
 *   withdraw all tez [and TOKEN]... to ADDRESS
 *   collect fees                  credits them to the owner, whose 22 bytes are the parameters
 *
 * Each change of a balance is an outcome's fee, or the `amount` or `fee` of an event. */
#include "rollup-kernel/application/tables.h"

#define DECIMALS 6

/* In mutez. */
#define WITHDRAWAL_MIN 1000000
#define WITHDRAWAL_FEE 100000
#define EXECUTION_COST 50000 /* of a withdrawal or a refund, on L1 */

/* The bridge's fee for a forced call is worth 10 withdrawals. One is kept for the tez, even if there are none, because anyone can
 * give an account a mutez. */
#define EXIT_FREE_TOKENS 9

#define NOT_AN_EXIT      "expected \"withdraw all tez [and TOKEN]... to ADDRESS\""
#define NOT_PAYABLE      "the receiver is the bridge, or of a kind that L1 may not accept yet"

DSN_RECORD(holding, (account, address), (token, token));

/* Only a rollup that began with the example of release 0.2.0 needs `moved_from`. */
static const struct dsn_table balances = {.name = "balance",
                                          .key = "account: address",
                                          .value = "balance: tez",
                                          .moved_from = "balance"};
static const struct dsn_table holdings = {.name = "token",
                                          .key = DSN_FIELDS(holding),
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

/* Reads the end of the action. */
static struct dsn_address read_receiver(struct bytes rest)
{
    dsn_require(dsn_take(&rest, "to"), "expected \"to\" before the address");
    const struct dsn_address to = dsn_take_address(&rest);
    dsn_require(rest.len == 0, "expected nothing after the address");
    return to;
}

static void emit_transfer(const char *name,
                          const struct dsn_address *from,
                          const struct dsn_address *to)
{
    dsn_emit(name);
    dsn_emit_address("from", from);
    dsn_emit_address("to", to);
}

/* ---- tez ---- */

static uint64_t tez_of(const struct dsn_address *account)
{
    uint64_t balance;

    table_get(&balances, account, &balance); /* 0 if there is no row */
    return balance;
}

/* All balances together are tez that exist, so none overflows. */
static void credit(const struct dsn_address *account, uint64_t mutez)
{
    const uint64_t balance = tez_of(account) + mutez;

    table_put(&balances, account, &balance);
}

static void debit(const struct dsn_address *account, uint64_t mutez, const char *reason)
{
    uint64_t balance = tez_of(account);

    dsn_require(mutez <= balance, reason);
    balance -= mutez;
    table_put(&balances, account, &balance);
}

static void pay_owner(uint64_t mutez)
{
    credit(&owner, mutez);
    dsn_emit("income");
    dsn_emit_address("to", &owner);
    dsn_emit_number("amount", mutez);
}

/* Ends the event of a withdrawal. The owner gets what the execution costs. Nobody gets the rest, so that the owner too pays for room
 * in the outbox. */
static void pay_for_withdrawal(const struct dsn_address *from, uint64_t fee)
{
    dsn_emit_number("fee", fee);
    if (fee == 0) return;
    debit(from, fee, "a withdrawal costs 0.1 tez");
    if (has_owner()) pay_owner(EXECUTION_COST);
}

/* The caller has debited the amount, here and for tokens. */
static void withdraw_tez(const struct dsn_address *from,
                         const struct dsn_address *to,
                         uint64_t mutez,
                         uint64_t fee)
{
    dsn_require_payable(to, NULL);
    emit_transfer("withdrawal", from, to);
    dsn_emit_number("amount", mutez);
    pay_for_withdrawal(from, fee);
    dsn_require(withdraw(to->bytes, mutez), NOT_PAYABLE);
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
    const struct dsn_address to = read_receiver(action);

    debit(from, mutez, "the balance is too low");
    if (is_payment) {
        dsn_require_signer(&to);
        credit(&to, mutez);
        emit_transfer("payment", from, &to);
        dsn_emit_number("amount", mutez);
    } else {
        dsn_require(mutez >= WITHDRAWAL_MIN, "a withdrawal is at least 1 tez");
        withdraw_tez(from, &to, mutez, WITHDRAWAL_FEE);
    }
}

/* ---- tokens ---- */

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

static void emit_tokens(dsn_amount amount, const struct dsn_token *token)
{
    dsn_emit_amount("amount", amount);
    dsn_emit_token("token", token);
}

static void withdraw_tokens(const struct holding *from,
                            const struct dsn_address *to,
                            dsn_amount amount,
                            uint64_t fee)
{
    dsn_require_payable(to, &from->token);
    emit_transfer("withdrawal", &from->account, to);
    emit_tokens(amount, &from->token);
    pay_for_withdrawal(&from->account, fee);
    dsn_require(withdraw_token(to->bytes, &from->token, amount), NOT_PAYABLE);
}

static void deposit_token(const struct dsn_deposit *given,
                          const struct application_context *context)
{
    (void)context;
    credit_token((struct holding){begin_deposit(given->receiver), given->token}, given->amount);
    emit_tokens(given->amount, &given->token);
}

static void send_token(const struct dsn_address *from, struct bytes action, bool is_payment)
{
    const dsn_amount amount = dsn_take_amount(&action);
    dsn_take(&action, "of");
    const struct dsn_token token = dsn_take_token(&action);
    const struct dsn_address to = read_receiver(action);

    debit_token((struct holding){*from, token}, amount);
    if (is_payment) {
        dsn_require_signer(&to);
        credit_token((struct holding){to, token}, amount);
        emit_transfer("payment", from, &to);
        emit_tokens(amount, &token);
    } else {
        withdraw_tokens(&(struct holding){*from, token}, &to, amount, WITHDRAWAL_FEE);
    }
}

/* ---- exits ----------------------------------------------------------------------------------- */

/* The sender names the tokens, because anyone can give an account worthless ones. An ordered exit pays for each withdrawal, and must
 * make one, because it pays no other fee. A forced one leaves the tokens that it cannot pay for. */
static void withdraw_all(const struct dsn_address *from, struct bytes action, bool is_forced)
{
    dsn_require(dsn_take(&action, "tez"), NOT_AN_EXIT);
    struct bytes rest = action;
    while (dsn_take(&rest, "and"))
        dsn_take_token(&rest);
    const struct dsn_address to = read_receiver(rest);
    uint32_t tokens = 0;

    while (dsn_take(&action, "and")) {
        const struct holding holding = {*from, dsn_take_token(&action)};
        const uint64_t fee = is_forced && tokens < EXIT_FREE_TOKENS ? 0 : WITHDRAWAL_FEE;
        dsn_amount amount;

        table_get(&holdings, &holding, &amount);
        if (amount == 0) continue;
        if (is_forced && tez_of(from) < fee) {
            dsn_emit("partial_exit");
            break;
        }
        debit_token(holding, amount);
        withdraw_tokens(&holding, &to, amount, fee);
        tokens++;
    }

    const uint64_t fee = is_forced ? 0 : WITHDRAWAL_FEE;
    const uint64_t left = u64_minus(tez_of(from), fee);
    dsn_require(left > 0 || tokens > 0, "there is nothing to withdraw");
    if (left == 0) return;
    debit(from, left, "the balance is too low");
    withdraw_tez(from, &to, left, fee);
}

/* ---- calls ---- */

static void charge(const struct dsn_call *call, uint64_t fee)
{
    debit(&call->sender, fee, "the balance does not cover the fee");
}

static void collect_fees(void)
{
    dsn_require(has_owner(), "this rollup has no owner that can sign calls");
    pay_owner(dsn_fees_total() - state_get_u64("collected", NO_KEY));
    state_put_u64("collected", NO_KEY, dsn_fees_total());
}

static void call(const struct dsn_call *call, const struct application_context *context)
{
    struct bytes action = call->action;

    if (dsn_take(&action, "collect fees")) {
        collect_fees();
        return;
    }
    if (dsn_take(&action, "withdraw all")) {
        withdraw_all(&call->sender, action, context->source != NULL);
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

static const struct dsn_unit in_tez = {.name = "tez", .decimals = DECIMALS, .fields = "amount fee"};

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
    .has_exit = true,
    .unit = &in_tez,
};
