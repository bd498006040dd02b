#include "rollup-kernel/kernel/wallets/wallets.h"

#include "rollup-kernel/kernel/blake2b.h"
#include "rollup-kernel/kernel/wallets/schemes.h"
#include "rollup-kernel/kernel/work.h"

/* scripts/kernel_curves.sh sets it from WALLETS. */
#ifndef WALLETS_MASK
#define WALLETS_MASK ((1u << WALLET_SCHEMES) - 1)
#endif

/* Constant false for a scheme that is left out, so that nothing refers to its code. */
#define IS_SCHEME(call, name) ((WALLETS_MASK >> (name)&1) != 0 && (call)->scheme == (name))

#define KEY_HASH_BYTES        20u

/* Writing the fields as text, and copying the action. */
#define WORK_MESSAGE      20000u
#define WORK_MESSAGE_BYTE 4u

uint8_t wallets_schemes(void)
{
    return WALLETS_MASK;
}

void wallets_sender(struct dsn_address *ret_sender, const struct wallet_call *call)
{
    struct blake2b state;
    struct digest hash;

    if (call->scheme == WALLET_ETHEREUM) {
        ret_sender->bytes[0] = WALLET_ADDRESS_ETHEREUM;
        ret_sender->bytes[1] = 0;
        memcpy(ret_sender->bytes + 2, call->signer.data, ETHEREUM_ADDRESS_BYTES);
        return;
    }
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
    dsn_charge(WORK_MESSAGE + WORK_MESSAGE_BYTE * (uint32_t)call->action.len);
    if (IS_SCHEME(call, WALLET_ETHEREUM))
        ethereum_digest(ret_digest, call, rollup);
    else
        wallet_call_digest_tezos(ret_digest, call, rollup);
}

bool wallets_verify(const struct wallet_call *call, const struct digest *digest)
{
    const uint8_t *signer = call->signer.data;
    const uint8_t *signature = call->signature.data;

    if (IS_SCHEME(call, WALLET_TZ1)) return ed25519_verify(signer, signature, digest);
    if (IS_SCHEME(call, WALLET_TZ2)) return ecdsa_secp256k1_verify(signer, signature, digest);
    if (IS_SCHEME(call, WALLET_TZ3)) return ecdsa_p256_verify(signer, signature, digest);
    if (IS_SCHEME(call, WALLET_ETHEREUM)) return ethereum_verify(signer, signature, digest);
    return false;
}
