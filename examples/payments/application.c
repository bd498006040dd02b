/* Payments in tez between wallet accounts. Balances are in mutez. The actions are
 *
 *   pay 1.5 tez to ADDRESS
 *   withdraw 2 tez to ADDRESS
 *   collect fees                  credits them to the owner, whose 22 bytes are the parameters */
#include "rollup-kernel/application/calls.h"

#define DECIMALS       6
#define WITHDRAWAL_MIN 1000000 /* room in the outbox is scarce */

static struct bytes owner;

static void init(struct bytes parameters)
{
    owner = parameters;
}

/* All balances together are tez that exist, so none overflows. */
static void credit(struct bytes account, uint64_t mutez)
{
    state_put_u64("balance", account, state_get_u64("balance", account) + mutez);
}

static void debit(struct bytes account, uint64_t mutez, const char *reason)
{
    const uint64_t balance = state_get_u64("balance", account);

    dsn_require(mutez <= balance, reason);
    state_put_u64("balance", account, balance - mutez);
}

static void deposit(struct bytes receiver,
                    uint64_t mutez,
                    const struct application_context *context)
{
    struct dsn_address to;

    (void)context;
    dsn_require(receiver.len == sizeof to, "the receiver is no address");
    memcpy(&to, receiver.data, sizeof to);
    dsn_require(dsn_can_sign(&to), "the receiver cannot sign calls");
    credit(KEY(to), mutez);
    dsn_emit("deposit");
    dsn_emit_address("to", &to);
    dsn_emit_number("amount", mutez);
}

static void charge(const struct dsn_call *call, uint64_t fee)
{
    debit(KEY(call->sender), fee, "the balance does not cover the fee");
}

static void collect_fees(void)
{
    dsn_require(owner.len == sizeof(struct dsn_address), "this rollup has no owner");
    credit(owner, dsn_fees_total() - state_get_u64("collected", NO_KEY));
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
    const uint64_t mutez = dsn_take_number(&action, DECIMALS);
    dsn_require(dsn_take(&action, "tez to"), "expected \"tez to\" after the amount");
    const struct dsn_address to = dsn_take_address(&action);
    dsn_require(action.len == 0, "expected nothing after the address");

    debit(KEY(call->sender), mutez, "the balance is too low");
    if (is_payment) {
        dsn_require(dsn_can_sign(&to), "the receiver cannot sign calls");
        credit(KEY(to), mutez);
    } else {
        dsn_require(mutez >= WITHDRAWAL_MIN, "a withdrawal is at least 1 tez");
        dsn_require(withdraw(to.bytes, mutez), "the receiver is no address on Tezos");
    }
    dsn_emit(is_payment ? "payment" : "withdrawal");
    dsn_emit_address("from", &call->sender);
    dsn_emit_address("to", &to);
    dsn_emit_number("amount", mutez);
}

/* L1 takes about one mutez for each byte in its inbox. */
static const struct dsn_fees fees = {.call = 20, .byte = 1, .million_steps = 10};

const struct application application = {
    .init = init,
    .deposit = deposit,
    .call = call,
    .charge = charge,
    .fees = &fees,
};
