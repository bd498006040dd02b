#include "rollup-kernel/kernel/wallets/ed25519_scalar.h"

#define LIMBS 4u

struct number {
    uint64_t limbs[LIMBS];
};

/* 8L, where L = 2^252 + 27742317777372353535851937790883648493 (RFC 8032, 5.1). */
static const struct number curve_order = {
    {0xc09318d2e7ae9f68u, 0xa6f7cef517bce6b2u, 0, 0x8000000000000000u}};

static uint32_t bit_length(const struct number *number)
{
    for (uint32_t i = LIMBS; i-- > 0;) {
        if (number->limbs[i] != 0) return 64 * i + 64 - (uint32_t)__builtin_clzll(number->limbs[i]);
    }
    return 0;
}

static bool is_less(const struct number *a, const struct number *b)
{
    for (uint32_t i = LIMBS; i-- > 0;) {
        if (a->limbs[i] != b->limbs[i]) return a->limbs[i] < b->limbs[i];
    }
    return false;
}

/* By 1 to 63 bits. */
static void shift_left(struct number *number, uint32_t bits)
{
    for (uint32_t i = LIMBS - 1; i > 0; i--)
        number->limbs[i] = number->limbs[i] << bits | number->limbs[i - 1] >> (64 - bits);
    number->limbs[0] <<= bits;
}

static void subtract(struct number *a, const struct number *b)
{
    uint64_t borrow = 0;

    for (uint32_t i = 0; i < LIMBS; i++) {
        const uint64_t partial = a->limbs[i] - b->limbs[i];
        const uint64_t next = (a->limbs[i] < b->limbs[i]) | (partial < borrow);
        a->limbs[i] = partial - borrow;
        borrow = next;
    }
}

/* A row of the extended Euclidean algorithm: remainder = factor * h modulo 8L. The factor is in two's complement. */
struct row {
    struct number remainder;
    struct number factor;
};

/* Subtracts multiples of `divisor` until the remainder of `row` is the smaller one. */
static void reduce(struct row *row, const struct row *divisor)
{
    const uint32_t divisor_bits = bit_length(&divisor->remainder);

    while (!is_less(&row->remainder, &divisor->remainder)) {
        struct row multiple = *divisor;
        for (uint32_t gap = bit_length(&row->remainder) - divisor_bits; gap > 1;) {
            const uint32_t bits = gap > 64 ? 63 : gap - 1;
            shift_left(&multiple.remainder, bits);
            shift_left(&multiple.factor, bits);
            gap -= bits;
        }
        subtract(&row->remainder, &multiple.remainder);
        subtract(&row->factor, &multiple.factor);
    }
}

/* Two consecutive rows have r0 * |t1| + r1 * |t0| = 8L, and factors without a common divisor. The loop ends with
 * r0 >= 2^128 > r1, so |t0| <= |t1| < 2^128, and one of the two is odd. */
void scalar_to_fraction(struct scalar_fraction *ret_fraction, const uint8_t h[SCALAR_BYTES])
{
    struct row rows[2] = {{.remainder = curve_order}, {.factor = {{1}}}};
    struct number magnitude = {{0}};
    uint32_t last = 1;

    memcpy(&rows[1].remainder, h, SCALAR_BYTES);
    for (; bit_length(&rows[last].remainder) > 128; last ^= 1)
        reduce(&rows[last ^ 1], &rows[last]);
    const struct row *odd = &rows[rows[last].factor.limbs[0] & 1 ? last : last ^ 1];
    ret_fraction->is_negative = odd->factor.limbs[LIMBS - 1] != 0;
    if (ret_fraction->is_negative)
        subtract(&magnitude, &odd->factor);
    else
        magnitude = odd->factor;
    memcpy(ret_fraction->numerator, &odd->remainder, SCALAR_BYTES);
    memcpy(ret_fraction->denominator, &magnitude, SCALAR_BYTES);
}

void scalar_to_digits(struct scalar_digits *ret_digits, struct bytes number, uint32_t width)
{
    uint8_t padded[SCALAR_BYTES + 2] = {0};
    uint32_t carry = 0;

    while (number.len > 0 && number.data[number.len - 1] == 0)
        number.len--;
    memcpy(padded, number.data, number.len);
    ret_digits->count = 0;
    for (uint32_t bit = 0; bit <= 8 * number.len; bit++) {
        const uint32_t rest = (padded[bit / 8] | (uint32_t)padded[bit / 8 + 1] << 8) >> bit % 8;
        if ((rest & 1) == carry) continue;
        const uint32_t window = (rest & ((1u << width) - 1)) + carry;
        carry = window >> (width - 1);
        ret_digits->items[ret_digits->count].bit = (uint16_t)bit;
        ret_digits->items[ret_digits->count++].value = (int16_t)(window - (carry << width));
        bit += width - 1;
    }
}
