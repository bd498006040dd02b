/* The verdicts of common/format/crypto.h on Ed25519, from the sources of libsodium that the kernel is compiled from. Members and
 * the kernel must agree on them, and the system's library does not promise that: its versions differ on signatures and keys
 * that have a part of small order. meson.build gives libsodium's functions other names here. */
#include "common/crypto/ed25519.h"

#include "crypto_hash_sha512.h"
#include "ed25519_ref10.c" /* NOLINT(bugprone-suspicious-include): its product with the group's order is static */
#include "open.c" /* NOLINT(bugprone-suspicious-include) */

/* libsodium defines this beside its signing. DSN does not use the prehashed variant. */
void _crypto_sign_ed25519_ref10_hinit(crypto_hash_sha512_state *hs, int prehashed) /* NOLINT */
{
    (void)prehashed;
    crypto_hash_sha512_init(hs);
}

bool pinned_verify(const struct public_key *key,
                   const struct signature *signature,
                   struct bytes message)
{
    return crypto_sign_ed25519_verify_detached(signature->bytes, message.data, message.len,
                                               key->bytes) == 0;
}

/* These sources' own test of the subgroup looks only at x, so it accepts a key with a part of order 2. */
bool pinned_key_is_valid(const struct public_key *key)
{
    static const uint8_t neutral[32] = {1};
    uint8_t encoded[32];
    ge25519_p3 point;
    ge25519_p3 product;

    if (!ge25519_is_canonical(key->bytes) || ge25519_has_small_order(key->bytes) ||
        ge25519_frombytes(&point, key->bytes) != 0)
        return false;
    ge25519_mul_l(&product, &point);
    ge25519_p3_tobytes(encoded, &product);
    return memcmp(encoded, neutral, sizeof encoded) == 0;
}
