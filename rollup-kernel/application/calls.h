/* For applications that take calls from wallets (docs/build/calls.md), and that report outcomes (docs/build/calls.md#outcomes).
 *
 *     static void call(const struct dsn_call *call, const struct application_context *context) { ... }
 *
 *     const struct application application = {.call = call};
 *
 * The kernel checks a call's signature and expiry, and runs it at most once. WALLETS in the Makefile lists the kinds of
 * accounts that may sign. */
#ifndef ROLLUP_KERNEL_APPLICATION_CALLS_H
#define ROLLUP_KERNEL_APPLICATION_CALLS_H

#include "common/wallet/wallet.h"
#include "rollup-kernel/application/application.h"

struct dsn_call {
    struct dsn_address sender;

    /* The words that the sender's wallet showed: 1 to 2,048 printable ASCII characters. */
    struct bytes action;
};

/* ---- outcomes: for every callback, with or without calls ------------------------------------- */

/* dsn_fail for a reason that is no C string. */
void dsn_set_failure(const uint8_t *reason, uint32_t len);

/* Ends the callback and undoes its writes, withdrawals and events. The user sees the reason. */
_Noreturn static inline void dsn_fail(const char *reason)
{
    const struct bytes text = text_view(reason);

    dsn_set_failure(text.data, (uint32_t)text.len);
#ifdef __wasm__
    __builtin_trap(); /* the caller would pay for a second text */
#else
    check_failed(__FILE__, __LINE__, reason);
#endif
}

static inline void dsn_require(bool condition, const char *reason)
{
    if (!condition) dsn_fail(reason);
}

/* Begins an event, to which the following fields belong. Names have at most 32 bytes. Users find the outcome by the event's
 * name, and by each address in it. */
void dsn_emit(const char *name);
void dsn_emit_number(const char *field, uint64_t number);
void dsn_emit_text(const char *field, const uint8_t *text, uint32_t len);
void dsn_emit_address(const char *field, const struct dsn_address *address);

/* A line for the author. It is public, and stays in the outcome after a failure. */
void dsn_debug_text(const uint8_t *line, uint32_t len);
void dsn_debug_number(const char *label, uint64_t number);

static inline void dsn_debug(const char *line)
{
    dsn_debug_text((const uint8_t *)line, (uint32_t)text_view(line).len);
}

/* ---- accounts and fees ----------------------------------------------------------------------- */

/* True for the kinds of accounts in WALLETS, except burn addresses. What any other address receives in the rollup can never be
 * moved again. */
bool dsn_can_sign(const struct dsn_address *address);

/* NULL if it can sign, or else the cause. */
const char *dsn_signer_problem(const struct dsn_address *address);

/* Call it before you credit an account. */
static inline void dsn_require_signer(const struct dsn_address *receiver)
{
    const char *problem = dsn_signer_problem(receiver);

    dsn_require(problem == NULL, problem);
}

/* Call it before a withdrawal. `token` is NULL for tez. */
static inline void dsn_require_payable(const struct dsn_address *receiver,
                                       const struct dsn_token *token)
{
    const char *problem = wallet_payout_problem(receiver, token);

    dsn_require(problem == NULL, problem);
}

/* The sum of all fees that `charge` has taken before this transaction, modulo 2^64. */
uint64_t dsn_fees_total(void);

/* ---- reading an action, word by word --------------------------------------------------------- */

/* Takes the text up to the next space, and that space. */
static inline struct bytes dsn_take_word(struct bytes *action)
{
    struct bytes word = {action->data, 0};

    while (word.len < action->len && word.data[word.len] != ' ')
        word.len++;
    const size_t taken = word.len + (word.len < action->len);
    *action = (struct bytes){action->data + taken, action->len - taken};
    return word;
}

/* Takes these words if they come next. */
static inline bool dsn_take(struct bytes *action, const char *words)
{
    const struct bytes wanted = text_view(words);

    if (action->len < wanted.len || memcmp(action->data, wanted.data, wanted.len) != 0)
        return false;
    struct bytes rest = {action->data + wanted.len, action->len - wanted.len};
    if (dsn_take_word(&rest).len > 0) return false;
    *action = rest;
    return true;
}

/* These two fail the call if something else comes. "1.5" with 6 decimals is 1,500,000. */
static inline uint64_t dsn_take_number(struct bytes *action, uint32_t decimals)
{
    const struct bytes word = dsn_take_word(action);
    uint64_t number;

    if (!text_read_decimal(&number, word, decimals)) dsn_fail(text_decimal_problem(word, decimals));
    return number;
}

static inline struct dsn_address dsn_take_address(struct bytes *action)
{
    const struct bytes word = dsn_take_word(action);
    struct dsn_address address;

    if (!wallet_address_parse(&address, word)) dsn_fail(wallet_address_problem(word));
    return address;
}

#endif
