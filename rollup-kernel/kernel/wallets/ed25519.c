/* Ed25519 from libsodium's checks and formulas for points, with half the doublings. Certificates do not use this file.
 *
 * libsodium accepts (R, s) if R is the encoding of sB - hA. With h = n / d modulo 8L, where n and d have about 128 bits
 * (Pornin, "Optimized Lattice Basis Reduction In Dimension 2, and Fast Schnorr and EdDSA Signature Verification"),
 * this file tests
 *
 *     (ds mod L) B - nA - dR = 0
 *
 * The left side is d (sB - hA - R). As d is odd and below L, it has no common divisor with the curve's order 8L.
 * So both tests agree on every input, also on points outside the subgroup of B. */
#include "rollup-kernel/kernel/wallets/ed25519_field.h"
#include "rollup-kernel/kernel/wallets/ed25519_scalar.h"
#include "rollup-kernel/kernel/wallets/schemes.h"
#include "rollup-kernel/kernel/work.h"

#include "crypto_verify_32.h"
#include "utils.h"

/* A kernel has other functions with the same names, for certificates. */
#ifdef __wasm__
#pragma clang attribute push(__attribute__((internal_linkage)), apply_to = function)
#include "hash_sha512_cp.c" /* NOLINT(bugprone-suspicious-include): faster than the kernel's own */
#endif
#include "crypto_hash_sha512.h"
#include "ed25519_ref10.h"
#ifdef HAVE_TI_MODE /* in a sequencer: libsodium's five limbs of 51 bits, which need 128-bit products */
#define LIMB(low, high) ((low) + ((uint64_t)(high) << 26))
#define ELEMENT(a, b, c, d, e, f, g, h, i, j)                      \
    {                                                              \
        LIMB(a, b), LIMB(c, d), LIMB(e, f), LIMB(g, h), LIMB(i, j) \
    }
#else
#define ELEMENT(...) \
    {                \
        __VA_ARGS__  \
    }
#define fe25519_mul field_multiply
#define fe25519_sq  field_square
#define fe25519_sq2 field_twice_square
#endif
#include "ed25519_ref10.c" /* NOLINT(bugprone-suspicious-include) */
#ifdef __wasm__
#pragma clang attribute pop
#endif

#define WORK_FIXED    600000u /* all but the two below */
#define WORK_DOUBLING 4200u
#define WORK_ADDITION 5600u

/* Digits of a width use the odd multiples below 2^(width - 1). */
#define WIDTH          4u
#define MULTIPLES      4u
#define WIDTH_OF_B     8u
#define MULTIPLES_OF_B 64u

/* The sum has four terms: ds is split at bit 128. */
enum { TERM_A, TERM_R, TERM_B_LOW, TERM_B_HIGH, TERMS };

struct terms {
    struct scalar_digits digits[TERMS];
    ge25519_cached multiples[TERM_B_LOW][MULTIPLES];
};

static const ge25519_precomp multiples_of_b[2][MULTIPLES_OF_B] = {
#include "ed25519_multiples.h" /* written by scripts/kernel_multiples.py */
};

/* The odd multiples of a point's negative, or of the point. False for what libsodium refuses as a key or as R. */
static bool find_multiples(ge25519_cached ret_multiples[MULTIPLES],
                           const uint8_t encoded[32],
                           bool negate)
{
    ge25519_p3 point;
    ge25519_p3 twice;
    ge25519_p1p1 sum;

    if (!ge25519_is_canonical(encoded) || ge25519_has_small_order(encoded) ||
        ge25519_frombytes_negate_vartime(&point, encoded) != 0)
        return false;
    if (!negate) {
        fe25519_neg(point.X, point.X);
        fe25519_neg(point.T, point.T);
    }
    ge25519_p3_to_cached(&ret_multiples[0], &point);
    ge25519_p3_dbl(&sum, &point);
    ge25519_p1p1_to_p3(&twice, &sum);
    for (unsigned i = 1; i < MULTIPLES; i++) {
        ge25519_add(&sum, &twice, &ret_multiples[i - 1]);
        ge25519_p1p1_to_p3(&point, &sum);
        ge25519_p3_to_cached(&ret_multiples[i], &point);
    }
    return true;
}

static void add_term(ge25519_p1p1 *sum, const struct terms *terms, unsigned term, int digit)
{
    const unsigned index = (unsigned)(digit < 0 ? -digit : digit) / 2;
    ge25519_p3 point;

    ge25519_p1p1_to_p3(&point, sum);
    if (term < TERM_B_LOW) {
        if (digit > 0)
            ge25519_add(sum, &point, &terms->multiples[term][index]);
        else
            ge25519_sub(sum, &point, &terms->multiples[term][index]);
        return;
    }
    const ge25519_precomp *table = multiples_of_b[term - TERM_B_LOW];
    if (digit > 0)
        ge25519_madd(sum, &point, &table[index]);
    else
        ge25519_msub(sum, &point, &table[index]);
}

/* Uses up the digits. */
static bool sum_is_zero(struct terms *terms)
{
    ge25519_p2 point;
    ge25519_p1p1 sum;
    uint32_t len = 0;
    uint32_t additions = 0;

    for (unsigned term = 0; term < TERMS; term++) {
        const struct scalar_digits *digits = &terms->digits[term];
        if (digits->count > 0 && digits->items[digits->count - 1].bit >= len)
            len = digits->items[digits->count - 1].bit + 1u;
        additions += digits->count;
    }
    dsn_charge(len * WORK_DOUBLING + additions * WORK_ADDITION);
    ge25519_p2_0(&point);
    for (uint32_t bit = len; bit-- > 0;) {
        ge25519_p2_dbl(&sum, &point);
        for (unsigned term = 0; term < TERMS; term++) {
            struct scalar_digits *digits = &terms->digits[term];
            if (digits->count > 0 && digits->items[digits->count - 1].bit == bit)
                add_term(&sum, terms, term, digits->items[--digits->count].value);
        }
        ge25519_p1p1_to_p2(&point, &sum);
    }
    fe25519_sub(point.Y, point.Y, point.Z);
    return fe25519_iszero(point.X) && fe25519_iszero(point.Y);
}

bool ed25519_verify(const uint8_t key[32], const uint8_t signature[64], const struct digest *digest)
{
    const uint8_t *s = signature + 32;
    const size_t half = SCALAR_BYTES / 2;
    crypto_hash_sha512_state state;
    uint8_t h[crypto_hash_sha512_BYTES];
    uint8_t ds[SCALAR_BYTES];
    struct scalar_fraction fraction;
    struct terms terms;

    dsn_charge(WORK_FIXED);
    if (!sc25519_is_canonical(s)) return false;
    crypto_hash_sha512_init(&state);
    crypto_hash_sha512_update(&state, signature, 32);
    crypto_hash_sha512_update(&state, key, 32);
    crypto_hash_sha512_update(&state, digest->bytes, sizeof digest->bytes);
    crypto_hash_sha512_final(&state, h);
    sc25519_reduce(h);
    scalar_to_fraction(&fraction, h);
    if (!find_multiples(terms.multiples[TERM_A], key, !fraction.is_negative) ||
        !find_multiples(terms.multiples[TERM_R], signature, true))
        return false;
    sc25519_mul(ds, fraction.denominator, s);
    scalar_to_digits(&terms.digits[TERM_A], (struct bytes){fraction.numerator, SCALAR_BYTES},
                     WIDTH);
    scalar_to_digits(&terms.digits[TERM_R], (struct bytes){fraction.denominator, half}, WIDTH);
    scalar_to_digits(&terms.digits[TERM_B_LOW], (struct bytes){ds, half}, WIDTH_OF_B);
    scalar_to_digits(&terms.digits[TERM_B_HIGH], (struct bytes){ds + half, half}, WIDTH_OF_B);
    return sum_is_zero(&terms);
}
