/* What can be known about a receiver before an irreversible transfer (docs/build/calls.md#receivers). Kernels and `dsn` use
 * these functions. The Python and JavaScript clients have the same rules, and tests/clients/receivers.json tests them all.
 *
 * Each function returns NULL, or the cause as a sentence for the user. */
#ifndef COMMON_WALLET_RECEIVER_H
#define COMMON_WALLET_RECEIVER_H

#include "common/wallet/address.h"
#include "common/wallet/token.h"

/* Why wallet_address_parse has refused this text. Never NULL. */
const char *wallet_address_problem(struct bytes text);

/* True for an account whose hash begins with 16 zero bytes, such as the zero address or 0x...dEaD, and for the customary
 * tz1burnburn..., tz1ZZZ..., 0xdead...42069, 0xEeee... and 0xffff.... Finding a key for one takes 2^128 attempts or more. */
bool wallet_is_burn_address(const struct dsn_address *address);

/* Why the account can never sign a call. Bit N of `schemes` is set if the rollup accepts enum wallet_scheme N. */
const char *wallet_signer_problem(const struct dsn_address *address, uint8_t schemes);

/* Why a withdrawal to this address would be lost. `token` is NULL for tez. */
const char *wallet_payout_problem(const struct dsn_address *address, const struct dsn_token *token);

#endif
