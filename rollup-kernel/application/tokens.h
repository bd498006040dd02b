/* For applications that hold FA2 tokens and tickets (docs/build/bridge.md#tokens).
 *
 *     static void deposit_token(const struct dsn_deposit *deposit, const struct application_context *context) { ... }
 *
 *     const struct application application = {.call = call, .deposit_token = deposit_token};
 *
 * Anyone can make a token and deposit any amount of it. The total of each token in the rollup is below 2^120, so no sum of
 * balances overflows. */
#ifndef ROLLUP_KERNEL_APPLICATION_TOKENS_H
#define ROLLUP_KERNEL_APPLICATION_TOKENS_H

#include "rollup-kernel/application/calls.h"

struct dsn_deposit {
    dsn_amount amount;
    struct bytes receiver; /* 0 to 256 bytes that the depositor chose */
    struct dsn_token token;
};

/* withdraw_token with the amount as 16 bytes, little-endian. */
bool dsn_withdraw_token(const uint8_t *address, const uint8_t *token, const uint8_t *amount);

/* As `withdraw` does for tez. Each withdrawal costs its executor L1 fees, and a token may be worthless: charge for it in tez. */
static inline bool withdraw_token(const uint8_t address[L1_ADDRESS_BYTES],
                                  const struct dsn_token *token,
                                  dsn_amount amount)
{
    return dsn_withdraw_token(address, (const uint8_t *)token, (const uint8_t *)&amount);
}

/* a * b / divisor, for a price, a share or a swap. The product cannot overflow. Round against the user: DSN_AMOUNT_ROUND_DOWN for
 * what the user gets, and DSN_AMOUNT_ROUND_UP for what the user pays. Returns DSN_AMOUNT_OK, or else DSN_AMOUNT_DIVISION_BY_ZERO or,
 * for a quotient of 2^128 or more, DSN_AMOUNT_TOO_LARGE. */
__attribute__((warn_unused_result)) static inline enum dsn_amount_result dsn_mul_div(
    dsn_amount *ret_quotient,
    dsn_amount a,
    dsn_amount b,
    dsn_amount divisor,
    enum dsn_amount_rounding rounding)
{
    return dsn_amount_mul_div(ret_quotient, &a, &b, &divisor, rounding);
}

/* Amounts in the state, as 16 bytes big-endian; 0 when there is none. */
static inline dsn_amount state_get_amount(const char *name, struct bytes key)
{
    dsn_amount value = 0;

    state_get(name, key, &value, sizeof value);
    return amount_big_endian(value);
}

static inline void state_put_amount(const char *name, struct bytes key, dsn_amount amount)
{
    const dsn_amount value = amount_big_endian(amount);

    state_put(name, key, &value, sizeof value);
}

/* Fields of an event. */
void dsn_emit_token(const char *field, const struct dsn_token *token);
void dsn_emit_amount_bytes(const char *field, const uint8_t little_endian[sizeof(dsn_amount)]);

static inline void dsn_emit_amount(const char *field, dsn_amount amount)
{
    dsn_emit_amount_bytes(field, (const uint8_t *)&amount);
}

/* These two fail the call if something else comes. */
static inline dsn_amount dsn_take_amount(struct bytes *action)
{
    const struct bytes word = dsn_take_word(action);
    dsn_amount amount;

    if (!amount_parse(&amount, word)) dsn_fail(text_decimal_problem(word, 0));
    return amount;
}

static inline struct dsn_token dsn_take_token(struct bytes *action)
{
    struct dsn_token token;

    dsn_require(token_parse(&token, dsn_take_word(action)), "expected a token");
    return token;
}

#endif
