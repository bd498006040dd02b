#include "rollup-kernel/kernel/wallets/wallets.h"

#include "rollup-kernel/kernel/blake2b.h"
#include "rollup-kernel/kernel/work.h"

/* libsodium's. The kernel has no system headers. */
int crypto_sign_ed25519_verify_detached(const unsigned char *signature,
                                        const unsigned char *message,
                                        unsigned long long message_len,
                                        const unsigned char *key);

#define KEY_HASH_BYTES 20u

uint8_t wallets_schemes(void)
{
    return 1u << WALLET_TZ1;
}

void wallets_sender(struct dsn_address *ret_sender, const struct wallet_call *call)
{
    struct blake2b state;
    struct digest hash;

    blake2b_init(&state);
    state.chain[0] ^= sizeof hash.bytes ^ KEY_HASH_BYTES; /* the digest's length is a parameter */
    blake2b_update(&state, call->signer.data, call->signer.len);
    blake2b_final(&hash, &state);
    ret_sender->bytes[0] = 0;
    ret_sender->bytes[1] = (uint8_t)call->scheme;
    memcpy(ret_sender->bytes + 2, hash.bytes, KEY_HASH_BYTES);
}

void wallets_digest(struct digest *ret_digest, const struct wallet_call *call, const char *rollup)
{
    uint8_t memory[WALLET_PAYLOAD_BYTES_MAX];
    struct writer payload = writer_make(memory, sizeof memory);

    wallet_call_write_payload(&payload, call, rollup);
    CHECK(!payload.failed);
    crypto_hash_one(ret_digest, payload.data, payload.len);
}

bool wallets_verify(const struct wallet_call *call, const struct digest *digest)
{
    CHECK(call->scheme == WALLET_TZ1);
    dsn_charge(WORK_SIGNATURE);
    return crypto_sign_ed25519_verify_detached(call->signature.data, digest->bytes,
                                               sizeof digest->bytes, call->signer.data) == 0;
}
