/* Included between libsodium's field and curve arithmetic in the plain kernel, which must fit
 * into one origination.
 *
 * Squaring calls libsodium's multiplication, and limb-wise operations are loops.
 * This removes 2 KB of code and makes a signature check slower. The plain kernel checks only the
 * committee's signatures.
 *
 * The results are the same field elements, with the same limb bounds: fe25519_mul has the
 * preconditions and postconditions of fe25519_sq. */
#ifndef KERNEL_SHIM_SMALL_FIELD_H
#define KERNEL_SHIM_SMALL_FIELD_H

#define FIELD_LIMBS (sizeof(fe25519) / sizeof(int32_t))

static const fe25519 zero_limbs;

static void add_limbs(int32_t *h, const int32_t *f, const int32_t *g)
{
    for (size_t i = 0; i < FIELD_LIMBS; i++)
        h[i] = f[i] + g[i];
}

static void subtract_limbs(int32_t *h, const int32_t *f, const int32_t *g)
{
    for (size_t i = 0; i < FIELD_LIMBS; i++)
        h[i] = f[i] - g[i];
}

#define fe25519_add        add_limbs
#define fe25519_sub        subtract_limbs
#define fe25519_neg(h, f)  subtract_limbs(h, zero_limbs, f)
#define fe25519_copy(h, f) memcpy(h, f, sizeof(fe25519))

__attribute__((noinline)) static void square(fe25519 h, const fe25519 f)
{
    fe25519_mul(h, f, f);
}

/* h = 2 * f * f. The only caller, ge25519_p2_dbl, passes a Z coordinate, which is 1 or a product.
 * Its limbs are within 1.01 * 2^25, so those of 2 * f are within the 1.65 * 2^26 that fe25519_mul
 * accepts. Doubling the product instead would break the bound that the caller needs for h. */
static void twice_square(fe25519 h, const fe25519 f)
{
    fe25519 twice;

    fe25519_add(twice, f, f);
    fe25519_mul(h, twice, f);
}

#define fe25519_sq  square
#define fe25519_sq2 twice_square

#endif
