#include "common/key_tables/multiples.h"

#include <stdlib.h>

#include "crypto_hash_sha512.h"
#include "ed25519_ref10.c" /* NOLINT(bugprone-suspicious-include): its mixed addition is static */

/* A scalar is the sum of digit[i] * 2^(DIGIT_BITS * i), with digits from 1 - DIGIT_MAX to DIGIT_MAX. */
#define DIGIT_BITS 6u
#define DIGIT_MAX  (1 << (DIGIT_BITS - 1))
#define DIGITS     43u
_Static_assert(253 < DIGITS * DIGIT_BITS, "a scalar below L leaves no carry");

/* rows[i][d - 1] is the point times d * 2^(DIGIT_BITS * i). */
struct table {
    ge25519_precomp rows[DIGITS][DIGIT_MAX];
};

struct multiples {
    struct public_key key;
    struct table of_negative;
};

static struct table of_base;
static bool has_base;

/* ge25519_p3_to_precomp for a row, with one inversion for all its points. */
static void store_row(ge25519_precomp ret_row[DIGIT_MAX], const ge25519_p3 points[DIGIT_MAX])
{
    fe25519 before[DIGIT_MAX]; /* the product of Z of the points before each */
    fe25519 inverse;

    fe25519_1(inverse);
    for (int i = 0; i < DIGIT_MAX; i++) {
        fe25519_copy(before[i], inverse);
        fe25519_mul(inverse, inverse, points[i].Z);
    }
    fe25519_invert(inverse, inverse);
    for (int i = DIGIT_MAX - 1; i >= 0; i--) {
        fe25519 inverse_z;
        fe25519 x;
        fe25519 y;

        fe25519_mul(inverse_z, inverse, before[i]);
        fe25519_mul(inverse, inverse, points[i].Z);
        fe25519_mul(x, points[i].X, inverse_z);
        fe25519_mul(y, points[i].Y, inverse_z);
        fe25519_add(ret_row[i].yplusx, y, x);
        fe25519_sub(ret_row[i].yminusx, y, x);
        fe25519_mul(ret_row[i].xy2d, x, y);
        fe25519_mul(ret_row[i].xy2d, ret_row[i].xy2d, d2);
    }
}

static void fill_table(struct table *ret_table, const ge25519_p3 *point)
{
    ge25519_p3 row[DIGIT_MAX] = {*point};
    ge25519_cached step;
    ge25519_p1p1 sum;

    for (unsigned position = 0; position < DIGITS; position++) {
        ge25519_p3_to_cached(&step, &row[0]);
        for (int i = 1; i < DIGIT_MAX; i++) {
            ge25519_add(&sum, &row[i - 1], &step);
            ge25519_p1p1_to_p3(&row[i], &sum);
        }
        store_row(ret_table->rows[position], row);
        ge25519_p3_dbl(&sum, &row[DIGIT_MAX - 1]);
        ge25519_p1p1_to_p3(&row[0], &sum);
    }
}

struct multiples *multiples_new(const struct public_key *key)
{
    ge25519_p3 point;

    if (!ge25519_is_canonical(key->bytes) || ge25519_has_small_order(key->bytes) ||
        ge25519_frombytes_negate_vartime(&point, key->bytes) != 0)
        return NULL;
    struct multiples *multiples = malloc(sizeof *multiples);
    if (multiples == NULL) return NULL;
    multiples->key = *key;
    fill_table(&multiples->of_negative, &point);
    if (!has_base) {
        ge25519_scalarmult_base(&point, (const uint8_t[32]){1});
        fill_table(&of_base, &point);
        has_base = true;
    }
    return multiples;
}

void multiples_free(struct multiples *multiples)
{
    free(multiples);
}

/* Adds the table's point times `scalar`, which is below L. */
static void add_multiple(ge25519_p3 *point, const struct table *table, const uint8_t scalar[32])
{
    uint8_t padded[33] = {0};
    int digits[DIGITS];
    int carry = 0;

    memcpy(padded, scalar, 32);
    for (unsigned i = 0; i < DIGITS; i++) {
        const unsigned bit = i * DIGIT_BITS;
        const int bits = (padded[bit / 8] | padded[bit / 8 + 1] << 8) >> bit % 8;
        const int digit = (bits & (2 * DIGIT_MAX - 1)) + carry;

        carry = digit > DIGIT_MAX;
        digits[i] = digit - carry * 2 * DIGIT_MAX;
        if (digits[i] == 0) continue;
        /* The tables of a committee exceed the CPU's caches. */
        const ge25519_precomp *entry = &table->rows[i][abs(digits[i]) - 1];
        __builtin_prefetch(entry);
        __builtin_prefetch((const char *)entry + sizeof *entry / 2);
        __builtin_prefetch((const char *)entry + sizeof *entry - 1);
    }
    CHECK(carry == 0);
    for (unsigned i = 0; i < DIGITS; i++) {
        ge25519_p1p1 sum;

        if (digits[i] == 0) continue;
        if (digits[i] > 0)
            ge25519_madd(&sum, point, &table->rows[i][digits[i] - 1]);
        else
            ge25519_msub(&sum, point, &table->rows[i][-digits[i] - 1]);
        ge25519_p1p1_to_p3(point, &sum);
    }
}

bool multiples_verify(const struct multiples *multiples,
                      const struct signature *signature,
                      struct bytes message)
{
    const uint8_t *r = signature->bytes;
    const uint8_t *s = signature->bytes + 32;
    crypto_hash_sha512_state state;
    uint8_t h[crypto_hash_sha512_BYTES];
    uint8_t encoded[32];
    ge25519_p3 point;

    if (!sc25519_is_canonical(s) || ge25519_has_small_order(r)) return false;
    crypto_hash_sha512_init(&state);
    crypto_hash_sha512_update(&state, r, 32);
    crypto_hash_sha512_update(&state, multiples->key.bytes, sizeof multiples->key.bytes);
    crypto_hash_sha512_update(&state, message.data, message.len);
    crypto_hash_sha512_final(&state, h);
    sc25519_reduce(h);

    ge25519_p3_0(&point);
    add_multiple(&point, &of_base, s);
    add_multiple(&point, &multiples->of_negative, h);
    ge25519_p3_tobytes(encoded, &point);
    return memcmp(encoded, r, sizeof encoded) == 0;
}
