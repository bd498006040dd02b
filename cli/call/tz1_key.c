#include "cli/call/tz1_key.h"

#include <sodium/crypto_generichash.h>
#include <sodium/crypto_sign_ed25519.h>
#include <sodium/randombytes.h>

#include "cli/call/account_key.h"

static enum status read_key(struct public_key *ret_public,
                            struct secret_key *ret_secret,
                            const char *path,
                            struct error_line *error)
{
    uint8_t seed[KEY_SEED_BYTES];
    const enum status status = account_key_read(seed, path, error);

    if (status == OK) crypto_key_pair(ret_public, ret_secret, seed);
    explicit_bzero(seed, sizeof seed);
    return status;
}

enum status tz1_key_address(char ret[WALLET_ADDRESS_TEXT_MAX],
                            const char *key_file,
                            struct error_line *error)
{
    struct dsn_address address = {{0}};
    struct public_key key;
    struct secret_key secret;
    const enum status status = read_key(&key, &secret, key_file, error);

    explicit_bzero(&secret, sizeof secret);
    if (status != OK) return status;
    CHECK(crypto_generichash(address.bytes + 2, L1_HASH_BYTES, key.bytes, sizeof key.bytes, NULL,
                             0) == 0);
    CHECK(wallet_address_text(ret, &address));
    return OK;
}

enum status tz1_key_sign(char ret_hex[TZ1_CALL_HEX_BYTES],
                         const struct tz1_order *order,
                         struct error_line *error)
{
    uint8_t memory[WALLET_CALL_BYTES_MAX], signature[crypto_sign_ed25519_BYTES] = {0};
    struct writer writer = writer_make(memory, sizeof memory);
    struct public_key key;
    struct secret_key secret;
    struct digest digest;
    struct wallet_call call = {
        .scheme = WALLET_TZ1,
        .signer = {key.bytes, sizeof key.bytes},
        .expires = order->lifetime_us == 0
                       ? WALLET_NEVER_EXPIRES
                       : (uint32_t)((order->now_ms + order->lifetime_us / 1000) / 1000),
        .max_fee = order->max_fee,
        .signature = {signature, sizeof signature},
        .action = text_view(order->action),
        .version = order->version,
    };

    if (call.action.len == 0 || call.action.len > WALLET_ACTION_BYTES_MAX ||
        !text_is_printable(call.action))
        return error_line_set(error, ERR_CONFIG,
                              "--action: expected 1 to %u printable ASCII characters",
                              WALLET_ACTION_BYTES_MAX);
    const enum status status = read_key(&key, &secret, order->key_file, error);
    if (status != OK) return status;
    randombytes_buf(&call.nonce, sizeof call.nonce);
    wallet_call_digest(&digest, &call, order->rollup);
    if (!order->is_unsigned)
        CHECK(crypto_sign_ed25519_detached(signature, NULL, digest.bytes, sizeof digest.bytes,
                                           secret.bytes) == 0);
    explicit_bzero(&secret, sizeof secret);
    wallet_call_encode(&writer, &call);
    CHECK(!writer.failed && writer.len == TZ1_CALL_OVERHEAD_BYTES + call.action.len);
    hex_encode(ret_hex, memory, writer.len);
    return OK;
}

enum status tz1_read_max_fee(uint64_t *ret_fee, const char *text, struct error_line *error)
{
    if (text_read_decimal(ret_fee, text_view(text), 0)) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--max-fee: expected a whole number in the application's unit");
}
