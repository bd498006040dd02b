/* Multiplication modulo 2^255 - 19 on libsodium's ten limbs of 26 and 25 bits, in fewer wasm instructions than its own.
 * Each column takes the carry of the one before, and carries are rounded down, not to the nearest.
 *
 * Let the size of an element be the largest ratio of a limb to 2^26, or to 2^25 for an odd limb. A result has a size
 * below 1.001, and its limbs are not negative, except that limb 1 can be as low as -2^12. The largest column is
 * 124.5 * 2^52 times the sizes of both factors, so it fits into 63 bits while their product is at most 16.
 * libsodium's formulas for points multiply sums of at most 3 results by sums of at most 2. */
#ifndef KERNEL_WALLETS_ED25519_FIELD_H
#define KERNEL_WALLETS_ED25519_FIELD_H

#include <stdint.h>

#define FIELD_LIMBS 10u

/* Unrolled and inlined, every index and condition below is a constant, and the arrays are wasm locals. */
#define FIELD_UNROLLED _Pragma("GCC unroll 10")
#define FIELD_INLINE   __attribute__((always_inline)) static inline

/* Column k has the products of limbs i and j with i + j = k, and 19 times those with i + j = k + 10. Two odd limbs
 * count twice, because each lacks half a bit. */
FIELD_INLINE int64_t field_product_column(const int64_t *f, const int64_t *g, unsigned k)
{
    int64_t sums[2] = {0, 0};

    FIELD_UNROLLED
    for (unsigned i = 0; i < FIELD_LIMBS; i++) {
        const unsigned j = (k + FIELD_LIMBS - i) % FIELD_LIMBS;
        sums[i > k] += f[i] * (i & j & 1 ? 2 : 1) * g[j];
    }
    return sums[0] + 19 * sums[1];
}

FIELD_INLINE int64_t field_square_column(const int64_t *f, unsigned k)
{
    int64_t sums[2] = {0, 0};

    FIELD_UNROLLED
    for (unsigned i = 0; i < FIELD_LIMBS; i++) {
        const unsigned j = (k + FIELD_LIMBS - i) % FIELD_LIMBS;
        if (i <= j) sums[i > k] += f[i] * (i < j ? 2 : 1) * (f[j] * (i & j & 1 ? 2 : 1));
    }
    return sums[0] + 19 * sums[1];
}

FIELD_INLINE void field_load(int64_t *ret_wide, const int32_t *f)
{
    FIELD_UNROLLED
    for (unsigned i = 0; i < FIELD_LIMBS; i++)
        ret_wide[i] = f[i];
}

FIELD_INLINE void field_carry(int32_t *h, int64_t *columns)
{
    int64_t carry = 0;

    FIELD_UNROLLED
    for (unsigned k = 0; k < FIELD_LIMBS; k++) {
        const unsigned bits = 26 - k % 2;
        const int64_t sum = columns[k] + carry;
        columns[k] = sum & ((1 << bits) - 1);
        carry = sum >> bits;
    }
    columns[0] += 19 * carry;
    columns[1] += columns[0] >> 26;
    columns[0] &= (1 << 26) - 1;
    FIELD_UNROLLED
    for (unsigned k = 0; k < FIELD_LIMBS; k++)
        h[k] = (int32_t)columns[k];
}

static inline void field_multiply(int32_t *h, const int32_t *f, const int32_t *g)
{
    int64_t wide_f[FIELD_LIMBS];
    int64_t wide_g[FIELD_LIMBS];
    int64_t columns[FIELD_LIMBS];

    field_load(wide_f, f);
    field_load(wide_g, g);
    FIELD_UNROLLED
    for (unsigned k = 0; k < FIELD_LIMBS; k++)
        columns[k] = field_product_column(wide_f, wide_g, k);
    field_carry(h, columns);
}

FIELD_INLINE void field_square_times(int32_t *h, const int32_t *f, int64_t factor)
{
    int64_t wide[FIELD_LIMBS];
    int64_t columns[FIELD_LIMBS];

    field_load(wide, f);
    FIELD_UNROLLED
    for (unsigned k = 0; k < FIELD_LIMBS; k++)
        columns[k] = factor * field_square_column(wide, k);
    field_carry(h, columns);
}

static inline void field_square(int32_t *h, const int32_t *f)
{
    field_square_times(h, f, 1);
}

static inline void field_twice_square(int32_t *h, const int32_t *f)
{
    field_square_times(h, f, 2);
}

#endif
