/* test_kernel_wallets VECTORS: the wallet schemes against calls that Taquito and ethers signed, and the kernel's
 * Ed25519 for wallets against the system's libsodium. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <sodium/core.h>
#include <sodium/crypto_core_ed25519.h>
#include <sodium/crypto_hash_sha512.h>
#include <sodium/crypto_scalarmult_ed25519.h>
#include <sodium/crypto_sign_ed25519.h>
#include <sodium/randombytes.h>
#include <sodium/utils.h>

#include <openssl/bn.h>

#include "rollup-kernel/kernel/wallets/ed25519_field.h"
#include "rollup-kernel/kernel/wallets/ed25519_scalar.h"
#include "rollup-kernel/kernel/wallets/schemes.h"
#include "rollup-kernel/kernel/wallets/wallets.h"
#include "rollup-kernel/kernel/work.h"

static const char *vectors_path;

void dsn_charge(uint32_t instructions)
{
    (void)instructions;
}

/* The same sequence in each run. */
static void fill(void *data, size_t len)
{
    static uint8_t seed[randombytes_SEEDBYTES];

    sodium_increment(seed, sizeof seed);
    randombytes_buf_deterministic(data, len, seed);
}

static size_t from_hex(uint8_t *ret_bytes, size_t capacity, const char *hex)
{
    size_t len;

    assert_int_equal(sodium_hex2bin(ret_bytes, capacity, hex, strlen(hex), NULL, &len, NULL), 0);
    return len;
}

/* Returns the verdict, which must be libsodium's. */
static bool verify_twice(const uint8_t *key, const uint8_t *signature, const struct digest *digest)
{
    const bool is_valid = ed25519_verify(key, signature, digest);

    assert_int_equal(is_valid, crypto_sign_ed25519_verify_detached(signature, digest->bytes,
                                                                   sizeof *digest, key) == 0);
    return is_valid;
}

static void calls_of_real_wallets_have_their_verdict_and_sender(void **state)
{
    static char hex[8192];
    char name[64], expected[64], rollup[64], sender_hex[64];
    unsigned accepted[WALLET_SCHEMES] = {0};
    FILE *file = fopen(vectors_path, "r");

    (void)state;
    assert_non_null(file);
    assert_non_null(fgets(hex, sizeof hex, file));
    while (fscanf(file, "%63s %63s %63s %8191s", name, expected, rollup, hex) == 4) {
        uint8_t bytes[WALLET_CALL_BYTES_MAX];
        struct wallet_call call;
        struct dsn_address sender;
        struct digest digest, native;
        const size_t len = from_hex(bytes, sizeof bytes, hex);
        assert_true(wallet_call_decode(&call, (struct bytes){bytes, len}));
        wallets_sender(&sender, &call);
        sodium_bin2hex(sender_hex, sizeof sender_hex, sender.bytes, sizeof sender.bytes);
        wallets_digest(&digest, &call, rollup);
        wallet_call_digest(&native, &call, rollup);
        assert_memory_equal(&native, &digest, sizeof digest);
        const bool is_valid = wallets_verify(&call, &digest);
        if (strcmp(is_valid ? sender_hex : "refused", expected) != 0) fail_msg("%s", name);
        if (call.scheme == WALLET_TZ1) verify_twice(call.signer.data, call.signature.data, &digest);
        accepted[call.scheme] += is_valid;
        rollup[10] ^= 1;
        wallets_digest(&digest, &call, rollup);
        if (is_valid && wallets_verify(&call, &digest)) fail_msg("%s for another rollup", name);
    }
    fclose(file);
    for (unsigned scheme = 0; scheme < WALLET_SCHEMES; scheme++)
        assert_true(accepted[scheme] >= 9);
}

/* A random multiple of B, plus `count` times a point of order 8. */
static void make_point(uint8_t ret_point[32], uint8_t ret_scalar[32], unsigned count)
{
    uint8_t wide[64], torsion[32];

    from_hex(torsion, 32, "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05");
    fill(wide, sizeof wide);
    crypto_core_ed25519_scalar_reduce(ret_scalar, wide);
    assert_int_equal(crypto_scalarmult_ed25519_base_noclamp(ret_point, ret_scalar), 0);
    for (unsigned i = 0; i < count; i++)
        assert_int_equal(crypto_core_ed25519_add(ret_point, ret_point, torsion), 0);
}

/* In the first round both points are in the subgroup of B. In the others, the parts of small order cancel by chance. */
static void ed25519_agrees_with_libsodium_in_and_outside_the_subgroup(void **state)
{
    unsigned accepted_outside = 0;

    (void)state;
    for (unsigned i = 0; i < 2048; i++) {
        const unsigned torsion = i < 512 ? 0 : i % 64;
        uint8_t hashed[96], signature[64], a[32], r[32], wide[64], h[32], ha[32];
        uint8_t *key = hashed + 32;
        struct digest digest;
        make_point(hashed, r, torsion % 8);
        make_point(key, a, torsion / 8);
        fill(&digest, sizeof digest);
        memcpy(hashed + 64, &digest, sizeof digest);
        crypto_hash_sha512(wide, hashed, sizeof hashed);
        crypto_core_ed25519_scalar_reduce(h, wide);
        crypto_core_ed25519_scalar_mul(ha, h, a);
        memcpy(signature, hashed, 32);
        crypto_core_ed25519_scalar_add(signature + 32, r, ha);
        const bool is_valid = verify_twice(key, signature, &digest);
        assert_true(is_valid || torsion != 0);
        accepted_outside += is_valid && torsion != 0;
        if (torsion != 0) continue;
        signature[i / 8 % 64] ^= (uint8_t)(1 << i % 8);
        assert_false(verify_twice(key, signature, &digest));
    }
    assert_in_range(accepted_outside, 100, 300);
}

/* 2^bits + offset */
static BIGNUM *make_number(int bits, const char *offset)
{
    BIGNUM *number = NULL;
    BIGNUM *power = BN_new();

    assert_true(BN_dec2bn(&number, offset) && BN_set_bit(power, bits) &&
                BN_add(number, number, power));
    BN_free(power);
    return number;
}

static void check_digits(const uint8_t number[SCALAR_BYTES], uint32_t width)
{
    struct scalar_digits digits;
    BIGNUM *rest = BN_lebin2bn(number, SCALAR_BYTES, NULL);
    BIGNUM *term = BN_new();

    scalar_to_digits(&digits, (struct bytes){number, SCALAR_BYTES}, width);
    for (uint32_t i = 0; i < digits.count; i++) {
        const int value = digits.items[i].value;
        const unsigned magnitude = (unsigned)(value < 0 ? -value : value);
        assert_true(magnitude % 2 == 1 && magnitude < 1u << (width - 1));
        assert_true(i == 0 || digits.items[i].bit > digits.items[i - 1].bit);
        assert_true(BN_set_word(term, magnitude) && BN_lshift(term, term, digits.items[i].bit));
        BN_set_negative(term, value < 0);
        assert_true(BN_sub(rest, rest, term));
    }
    assert_true(BN_is_zero(rest));
    BN_free(rest);
    BN_free(term);
}

static void check_fraction(const BIGNUM *h, const BIGNUM *curve_order, BN_CTX *context)
{
    uint8_t bytes[SCALAR_BYTES];
    struct scalar_fraction fraction;

    assert_int_equal(BN_bn2lebinpad(h, bytes, sizeof bytes), sizeof bytes);
    scalar_to_fraction(&fraction, bytes);
    BIGNUM *numerator = BN_lebin2bn(fraction.numerator, SCALAR_BYTES, NULL);
    BIGNUM *product = BN_lebin2bn(fraction.denominator, SCALAR_BYTES, NULL);
    assert_true(BN_is_odd(product) && BN_num_bits(product) <= 128);
    BN_set_negative(product, fraction.is_negative);
    assert_true(BN_mod_mul(product, product, h, curve_order, context));
    assert_int_equal(BN_cmp(product, numerator), 0);
    check_digits(fraction.numerator, 4);
    check_digits(bytes, 8);
    BN_free(numerator);
    BN_free(product);
}

/* No search for a hash finds these values, which give the largest quotients and the longest numerators. */
static void scalars_of_every_shape_become_fractions_and_digits(void **state)
{
    BN_CTX *context = BN_CTX_new();
    BIGNUM *order = make_number(252, "27742317777372353535851937790883648493");
    BIGNUM *curve_order = BN_new();
    uint8_t bytes[SCALAR_BYTES];

    (void)state;
    assert_true(BN_lshift(curve_order, order, 3));
    for (int bits = 0; bits < 252; bits++) {
        BIGNUM *h = make_number(bits, "-1");
        check_fraction(h, curve_order, context);
        assert_true(BN_add_word(h, 1));
        check_fraction(h, curve_order, context);
        assert_true(BN_sub(h, order, h));
        check_fraction(h, curve_order, context);
        assert_true(BN_rshift(h, order, bits + 1));
        check_fraction(h, curve_order, context);
        BN_free(h);
    }
    for (unsigned byte = 0; byte < 256; byte++) {
        memset(bytes, (int)byte, sizeof bytes);
        check_digits(bytes, 4);
    }
    BN_free(order);
    BN_free(curve_order);
    BN_CTX_free(context);
}

static BIGNUM *from_limbs(const int32_t limbs[FIELD_LIMBS])
{
    BIGNUM *number = BN_new();

    for (unsigned i = FIELD_LIMBS; i-- > 0;) {
        const int64_t limb = limbs[i];
        assert_true(BN_lshift(number, number, 26 - (int)(i % 2)));
        assert_true(limb < 0 ? BN_sub_word(number, (BN_ULONG)-limb)
                             : BN_add_word(number, (BN_ULONG)limb));
    }
    return number;
}

static void check_product(const int32_t *h, const int32_t *f, const int32_t *g, BN_ULONG factor)
{
    BN_CTX *context = BN_CTX_new();
    BIGNUM *numbers[] = {from_limbs(h), from_limbs(f), from_limbs(g), make_number(255, "-19")};

    assert_true(BN_mul(numbers[1], numbers[1], numbers[2], context) &&
                BN_mul_word(numbers[1], factor));
    assert_true(BN_mod_sub(numbers[0], numbers[0], numbers[1], numbers[3], context));
    assert_true(BN_is_zero(numbers[0]));
    for (unsigned i = 0; i < FIELD_LIMBS; i++) {
        const int32_t slack = i == 1 ? 1 << 12 : 0;
        assert_true(h[i] >= -slack && h[i] < (1 << (26 - i % 2)) + slack);
    }
    for (unsigned i = 0; i < 4; i++)
        BN_free(numbers[i]);
    BN_CTX_free(context);
}

/* Every pattern of signs, at the sizes that ed25519_field.h allows. */
static void the_field_is_exact_at_its_largest_limbs(void **state)
{
    (void)state;
    for (unsigned signs = 0; signs < 1u << FIELD_LIMBS; signs++) {
        int32_t f[FIELD_LIMBS], g[FIELD_LIMBS], half[FIELD_LIMBS], h[FIELD_LIMBS];
        for (unsigned i = 0; i < FIELD_LIMBS; i++) {
            g[i] = (4 << (26 - i % 2)) - 1;
            f[i] = signs >> i & 1 ? -g[i] : g[i];
            half[i] = f[i] / 2;
        }
        field_multiply(h, f, g);
        check_product(h, f, g, 1);
        field_square(h, f);
        check_product(h, f, f, 1);
        field_twice_square(h, half);
        check_product(h, half, half, 2);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(calls_of_real_wallets_have_their_verdict_and_sender),
        cmocka_unit_test(ed25519_agrees_with_libsodium_in_and_outside_the_subgroup),
        cmocka_unit_test(scalars_of_every_shape_become_fractions_and_digits),
        cmocka_unit_test(the_field_is_exact_at_its_largest_limbs),
    };

    if (argc != 2 || sodium_init() < 0) return 2;
    vectors_path = argv[1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
