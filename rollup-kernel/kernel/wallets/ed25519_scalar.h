/* The integers of ed25519.c. All are public, so the time may depend on them. Bytes are little-endian. */
#ifndef KERNEL_WALLETS_ED25519_SCALAR_H
#define KERNEL_WALLETS_ED25519_SCALAR_H

#include "common/format/format.h"

#define SCALAR_BYTES      32u
#define SCALAR_DIGITS_MAX (2 * SCALAR_BYTES + 1)

/* numerator = denominator * h modulo 8L, or its negative. 8L is the number of points on the curve. */
struct scalar_fraction {
    uint8_t numerator[SCALAR_BYTES];   /* usually about 128 bits */
    uint8_t denominator[SCALAR_BYTES]; /* odd, and below 2^128 */
    bool is_negative;
};

/* `h` is below L. */
void scalar_to_fraction(struct scalar_fraction *ret_fraction, const uint8_t h[SCALAR_BYTES]);

/* The non-adjacent form, without its zeros: the number is the sum of value * 2^bit. */
struct scalar_digits {
    struct {
        uint16_t bit;  /* ascending */
        int16_t value; /* odd, and below 2^(width - 1) in magnitude */
    } items[SCALAR_DIGITS_MAX];
    uint32_t count;
};

/* `number` has at most SCALAR_BYTES, and `width` is from 4 to 8. */
void scalar_to_digits(struct scalar_digits *ret_digits, struct bytes number, uint32_t width);

#endif
