/* libsecp256k1, with its static context and without an allocator. */
#include "rollup-kernel/kernel/wallets/schemes.h"
#include "rollup-kernel/kernel/work.h"

/* Two tables of 4 KB. The default of 15 takes 1 MB. */
#define ECMULT_WINDOW_SIZE 8
/* The smallest table for signing, which no kernel links. */
#define COMB_BLOCKS 2
#define COMB_TEETH  5
/* The arithmetic of wasm32, also in native tests. */
#define USE_FORCE_WIDEMUL_INT64        1
#define USE_EXTERNAL_DEFAULT_CALLBACKS 1
#define ENABLE_MODULE_RECOVERY         1

#undef CHECK /* the library has its own */
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "secp256k1.c"

#include "precomputed_ecmult.c"
#include "precomputed_ecmult_gen.c"
/* NOLINTEND(bugprone-suspicious-include) */

#define WORK_VERIFY  2200000u
#define WORK_RECOVER 2200000u

/* The library calls these for a null pointer or a broken context, never for a bad key or signature. */
void secp256k1_default_illegal_callback_fn(const char *str, void *data)
{
    (void)str;
    (void)data;
    __builtin_trap();
}

void secp256k1_default_error_callback_fn(const char *str, void *data)
{
    secp256k1_default_illegal_callback_fn(str, data);
}

bool ecdsa_secp256k1_verify(const uint8_t key[33],
                            const uint8_t signature[64],
                            const struct digest *digest)
{
    const secp256k1_context *context = secp256k1_context_static;
    secp256k1_ecdsa_signature parsed;
    secp256k1_pubkey point;

    dsn_charge(WORK_VERIFY);
    return secp256k1_ecdsa_signature_parse_compact(context, &parsed, signature) &&
           secp256k1_ec_pubkey_parse(context, &point, key, 33) &&
           secp256k1_ecdsa_verify(context, &parsed, digest->bytes, &point);
}

bool ecdsa_secp256k1_recover(uint8_t ret_point[64],
                             const uint8_t signature[65],
                             const struct digest *digest)
{
    const secp256k1_context *context = secp256k1_context_static;
    const int parity = signature[64] - 27;
    secp256k1_ecdsa_recoverable_signature parsed;
    secp256k1_ecdsa_signature plain;
    secp256k1_pubkey point;
    uint8_t encoded[65];
    size_t len = sizeof encoded;

    dsn_charge(WORK_RECOVER);
    if (parity != 0 && parity != 1) return false;
    if (!secp256k1_ecdsa_recoverable_signature_parse_compact(context, &parsed, signature, parity))
        return false;
    secp256k1_ecdsa_recoverable_signature_convert(context, &plain, &parsed);
    const bool is_high = secp256k1_ecdsa_signature_normalize(context, NULL, &plain);
    if (is_high || !secp256k1_ecdsa_recover(context, &point, &parsed, digest->bytes)) return false;
    secp256k1_ec_pubkey_serialize(context, encoded, &len, &point, SECP256K1_EC_UNCOMPRESSED);
    memcpy(ret_point, encoded + 1, 64);
    return true;
}
