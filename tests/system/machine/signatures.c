/* Ed25519 would take half of the simulation's time, so signatures that only DSN's programs check are
 * a hash of the public key and the message. Nobody in this simulation forges one. Those that a
 * kernel checks, such as a pre-block's, are real. */
#include <sodium/crypto_shorthash.h>

#include "common/format/crypto.h"
#include "tests/system/machine/machine.h"

#define KNOWN_CLAIMS 16384u
#define KNOWN_KEYS   4096u

/* Real signatures that are valid, so that the other members need not check them again. */
static struct crypto_claim known[KNOWN_CLAIMS];

static bool has_kernels = true;

void sim_run_without_kernels(void)
{
    has_kernels = false;
}

static bool is_cheap(enum crypto_scope scope)
{
    return scope == SCOPE_HEADER || scope == SCOPE_VOTES || scope == SCOPE_CHECKPOINT ||
           scope == SCOPE_RECEIPT || (scope == SCOPE_PREBLOCK && !has_kernels);
}

/* Sets the claim's signature to a repeated hash of the rest. */
static void sign_cheaply(struct crypto_claim *claim)
{
    static const uint8_t hash_key[crypto_shorthash_KEYBYTES];
    uint8_t *bytes = claim->signature.bytes;

    (void)crypto_shorthash(bytes, (const uint8_t *)claim, offsetof(struct crypto_claim, signature),
                           hash_key);
    for (size_t len = crypto_shorthash_BYTES; len < sizeof claim->signature; len *= 2)
        memcpy(bytes + len, bytes, len);
}

static struct crypto_claim *place_of(const struct signature *signature)
{
    return &known[(signature->bytes[0] | (size_t)signature->bytes[1] << 8) % KNOWN_CLAIMS];
}

static void sign(struct signature *ret_signature,
                 enum crypto_scope scope,
                 const struct digest *digest,
                 const struct secret_key *key)
{
    struct crypto_claim claim = {.scope = scope, .digest = *digest};

    memcpy(&claim.key, key->bytes + sizeof *key - sizeof claim.key, sizeof claim.key);
    if (is_cheap(scope)) {
        sign_cheaply(&claim);
    } else {
        crypto_sign(&claim.signature, scope, digest, key);
        *place_of(&claim.signature) = claim;
    }
    *ret_signature = claim.signature;
}

static bool verify(enum crypto_scope scope,
                   const struct digest *digest,
                   const struct public_key *key,
                   const struct signature *signature)
{
    struct crypto_claim claim = {scope, *digest, *key, *signature};

    if (is_cheap(scope)) {
        sign_cheaply(&claim);
        return memcmp(&claim.signature, signature, sizeof *signature) == 0;
    }
    if (memcmp(place_of(signature), &claim, sizeof claim) == 0) return true;
    if (!crypto_verify(scope, digest, key, signature)) return false;
    *place_of(signature) = claim;
    return true;
}

/* Each reading of a committee asks again about every key. */
static bool is_key_valid(const struct public_key *key)
{
    static struct public_key valid[KNOWN_KEYS];
    struct public_key *place = &valid[(key->bytes[0] | (size_t)key->bytes[1] << 8) % KNOWN_KEYS];
    const bool is_known = memcmp(place, key, sizeof *key) == 0 &&
                          memcmp(key, &(struct public_key){{0}}, sizeof *key) != 0;

    if (!is_known && !crypto_key_is_valid(key)) return false;
    *place = *key;
    return true;
}

SIM_SEAM(crypto_key_is_valid, is_key_valid);
SIM_SEAM(crypto_sign, sign);
SIM_SEAM(crypto_verify, verify);
