/* The contract's storage: the rollup's tickets, credits, and paid calls. */
#include <inttypes.h>
#include <stdio.h>

#include "devnet/l1/contract.h"

/* Where an amount is stored. */
struct balance {
    char path[192];
    bool is_token;
};

/* With an `owner`, its credit; without, the rollup's tickets. */
static struct balance balance_of(const struct funds *asset, const uint8_t *owner)
{
    struct balance balance = {.is_token = asset->is_token};
    char address[2 * L1_ADDRESS_BYTES + 2] = "", token[2 * TOKEN_BYTES + 2] = "";

    if (owner != NULL) {
        address[0] = '/';
        hex_encode(address + 1, owner, L1_ADDRESS_BYTES);
    }
    if (asset->is_token) {
        token[0] = '/';
        hex_encode(token + 1, (const uint8_t *)&asset->token, TOKEN_BYTES);
    }
    (void)snprintf(balance.path, sizeof balance.path, CONTRACT_ROOT "/%s%s%s%s",
                   asset->is_token ? "token_" : "", owner != NULL ? "credits" : "tickets", address,
                   token);
    return balance;
}

static dsn_amount get(const struct durable *state, const struct balance *balance)
{
    dsn_amount stored = 0;
    struct bytes value;

    if (!balance->is_token) return durable_number(state, durable_path(balance->path));
    if (durable_value(&value, state, durable_path(balance->path)) && value.len == sizeof stored)
        memcpy(&stored, value.data, sizeof stored);
    return amount_big_endian(stored);
}

static void set(struct durable *state, const struct balance *balance, dsn_amount amount)
{
    const dsn_amount stored = amount_big_endian(amount);

    if (balance->is_token)
        durable_set(state, durable_path(balance->path),
                    (struct bytes){(const uint8_t *)&stored, sizeof stored});
    else
        durable_set_number(state, durable_path(balance->path), (uint64_t)amount);
}

const char *contract_fund(struct durable *state, const struct funds *funds)
{
    const struct balance tickets = balance_of(funds, NULL);
    const dsn_amount total = get(state, &tickets) + funds->amount;

    if (total >= TOKEN_AMOUNT_LIMIT) return "the rollup holds less than 2^120 of a token";
    set(state, &tickets, total);
    return NULL;
}

/* Changes the state even if it refuses. */
static const char *credit_receivers(struct durable *state, const struct contract_call *call)
{
    struct reader reader = reader_make(call->receivers.data, call->receivers.len);
    dsn_amount left = call->funds.amount, amount;
    struct dsn_address owner;

    while (contract_read_receiver(&owner, &amount, &reader)) {
        const struct balance credit = balance_of(&call->funds, owner.bytes);
        dsn_amount total;

        if (amount > left || (owner.bytes[0] != 0 && !micheline_is_address(owner.bytes)))
            return "the ticket is not their sum";
        if (__builtin_add_overflow(get(state, &credit), amount, &total))
            return "this local L1 keeps a credit below 2^128: claim it first";
        set(state, &credit, total);
        left -= amount;
    }
    return reader.failed || left > 0 || call->funds.amount == 0 ? "the ticket is not their sum"
                                                                : NULL;
}

/* Changes the state even if it refuses. */
static const char *pay(struct durable *state, const struct contract_call *call)
{
    const struct balance tickets = balance_of(&call->funds, NULL);
    const dsn_amount held = get(state, &tickets);
    char paid[64];

    (void)snprintf(paid, sizeof paid, CONTRACT_ROOT "/paid/%" PRIu64, call->first);
    /* Tezos moves the ticket before it runs the contract. */
    if (call->funds.amount > held) return "the rollup has fewer tickets";
    if (durable_number(state, durable_path(paid)) > 0) return "paid already";
    set(state, &tickets, held - call->funds.amount);
    durable_set_number(state, durable_path(paid), 1);
    return credit_receivers(state, call);
}

static const char *pay_each(struct durable *state, const struct contract_batch *batch)
{
    const char *refusal = NULL;

    for (size_t i = 0; refusal == NULL && i < batch->count; i++)
        refusal = pay(state, &batch->calls[i]);
    return refusal;
}

const char *contract_withdraw(struct durable *state, const struct contract_batch *batch)
{
    struct durable *trial = durable_snapshot(state);
    const char *refusal = pay_each(trial, batch);

    durable_close(trial);
    return refusal != NULL ? refusal : pay_each(state, batch);
}

void contract_credit(const struct durable *state,
                     struct funds *funds,
                     const uint8_t owner[L1_ADDRESS_BYTES])
{
    const struct balance credit = balance_of(funds, owner);

    funds->amount = get(state, &credit);
}

const char *contract_claim(struct durable *state,
                           struct funds *funds,
                           const uint8_t owner[L1_ADDRESS_BYTES])
{
    const struct balance credit = balance_of(funds, owner);

    funds->amount = get(state, &credit);
    if (funds->amount == 0) return "no credit";
    set(state, &credit, 0);
    return NULL;
}
