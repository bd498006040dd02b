/* BearSSL's P-256. It reads no compressed keys, so this file finds y with its field arithmetic. */
#include "rollup-kernel/kernel/wallets/schemes.h"
#include "rollup-kernel/kernel/work.h"

/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "ccopy.c"
#include "ec_secp256r1.c"
#include "ec_secp384r1.c"
#include "ec_secp521r1.c"
#include "ecdsa_i31_bits.c"
#include "ecdsa_i31_vrfy_raw.c"
#include "i31_add.c"
#include "i31_bitlen.c"
#include "i31_decmod.c"
#include "i31_decode.c"
#include "i31_encode.c"
#include "i31_fmont.c"
#include "i31_iszero.c"
#include "i31_modpow.c"
#include "i31_montmul.c"
#include "i31_muladd.c"
#include "i31_ninv31.c"
#include "i31_rshift.c"
#include "i31_sub.c"
#include "i31_tmont.c"
#include "i32_div32.c"

/* Two of the files have private constants with these names. */
#define P256_G P256_M31_G
#define P256_N P256_M31_N
#include "ec_p256_m31.c"
/* NOLINTEND(bugprone-suspicious-include) */

#define WORK_VERIFY      18000000u

#define LIMBS            9u
#define COORDINATE_BYTES 32u

/* A square root, if there is one: the power (p + 1) / 4 = (2^32 - 1) * 2^222 + 2^190 + 2^94. */
static void square_root(uint32_t ret_root[LIMBS], const uint32_t square[LIMBS])
{
    memcpy(ret_root, square, LIMBS * sizeof *square);
    for (unsigned bit = 253; bit-- > 0;) {
        square_f256(ret_root, ret_root);
        if (bit >= 222 || bit == 190 || bit == 94) mul_f256(ret_root, ret_root, square);
    }
}

/* Solves y^2 = x^3 - 3x + b. The library later refuses an x from p on, and a point that is not on the curve. */
static void decompress(uint8_t ret_point[65], const uint8_t key[33])
{
    const uint32_t zero[LIMBS] = {0};
    uint32_t x[LIMBS];
    uint32_t y[LIMBS];
    uint32_t square[LIMBS];

    x[LIMBS - 1] = be8_to_le30(x, key + 1, COORDINATE_BYTES);
    square_f256(square, x);
    mul_f256(square, square, x);
    for (unsigned i = 0; i < 3; i++)
        sub_f256(square, square, x);
    add_f256(square, square, P256_B);
    square_root(y, square);
    reduce_final_f256(y);
    if ((y[0] ^ key[0]) & 1) {
        sub_f256(y, zero, y);
        reduce_final_f256(y);
    }
    ret_point[0] = 4;
    memcpy(ret_point + 1, key + 1, COORDINATE_BYTES);
    le30_to_be8(ret_point + 1 + COORDINATE_BYTES, COORDINATE_BYTES, y);
}

bool ecdsa_p256_verify(const uint8_t key[33],
                       const uint8_t signature[64],
                       const struct digest *digest)
{
    const uint8_t zero[COORDINATE_BYTES] = {0};
    uint8_t point[65];
    const br_ec_public_key public_key = {BR_EC_secp256r1, point, sizeof point};

    dsn_charge(WORK_VERIFY);
    if (key[0] != 2 && key[0] != 3) return false;
    if (memcmp(signature, zero, sizeof zero) == 0) return false; /* the library checks only s */
    decompress(point, key);
    return br_ecdsa_i31_vrfy_raw(&br_ec_p256_m31, digest->bytes, sizeof digest->bytes, &public_key,
                                 signature, 64) == 1;
}
