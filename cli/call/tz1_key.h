/* The tz1 account of a key file, and the wallet calls that it signs (docs/build/calls.md). */
#ifndef CLI_CALL_TZ1_KEY_H
#define CLI_CALL_TZ1_KEY_H

#include "common/config/config.h"
#include "common/wallet/wallet.h"

/* The bytes of a tz1 call without its action. */
#define TZ1_CALL_OVERHEAD_BYTES 121u

/* In hex, with the final zero. */
#define TZ1_CALL_HEX_BYTES (2 * WALLET_CALL_BYTES_MAX + 1)

struct tz1_order {
    const char *key_file;
    const char *rollup; /* sr1... */
    const char *action;
    uint64_t now_ms;      /* by the rollup's clock */
    uint64_t lifetime_us; /* 0: the call never expires */
    uint64_t max_fee;
    enum wallet_version version; /* one that the rollup takes */
    bool is_unsigned;            /* the signature is zeros, which only a dry run accepts */
};

/* account_key.h has the forms of a key file. */
enum status tz1_key_address(char ret[WALLET_ADDRESS_TEXT_MAX],
                            const char *key_file,
                            struct error_line *error);

/* A new call with a random nonce. */
enum status tz1_key_sign(char ret_hex[TZ1_CALL_HEX_BYTES],
                         const struct tz1_order *order,
                         struct error_line *error);

/* Reads the flag --max-fee. */
enum status tz1_read_max_fee(uint64_t *ret_fee, const char *text, struct error_line *error);

#endif
