#include "cli/bridge/signed_data.h"

#include "cli/call/account_key.h"
#include "common/clock.h"

#define DATA_BYTES_MAX (TRANSACTION_BYTES_MAX - SIGNED_CALL_OVERHEAD_BYTES)

enum status signed_data_make(const char **ret_hex,
                             const char *key_file,
                             const uint8_t rollup[SIGNED_CALL_ROLLUP_BYTES],
                             const char *text,
                             struct error_line *error)
{
    static uint8_t data[DATA_BYTES_MAX], transaction[TRANSACTION_BYTES_MAX];
    static char hex[2 * TRANSACTION_BYTES_MAX + 1];
    const char *digits = text_hex_digits(text);
    struct signed_call call = {.nonce = clock_wall_us(), .data = {data, strlen(digits) / 2}};
    struct writer writer = writer_make(transaction, sizeof transaction);
    uint8_t seed[KEY_SEED_BYTES];
    struct secret_key secret;
    struct digest digest;

    if (call.data.len > sizeof data || !hex_decode(data, call.data.len, digits, strlen(digits)))
        return error_line_set(error, ERR_CONFIG,
                              "DATA: expected hex of at most %u bytes; pass words with --action",
                              DATA_BYTES_MAX);
    const enum status status = account_key_read(seed, key_file, error);
    if (status != OK) return status;
    crypto_key_pair(&call.sender, &secret, seed);
    signed_call_digest(&digest, &call, rollup);
    crypto_sign(&call.signature, SCOPE_CALL, &digest, &secret);
    signed_call_encode(&writer, &call);
    CHECK(!writer.failed);
    hex_encode(hex, transaction, writer.len);
    *ret_hex = hex;
    return OK;
}
