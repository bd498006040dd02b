/* Checks with tables against libsodium's whole verification, from the sources that the kernel is compiled from. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <sodium/crypto_core_ed25519.h>
#include <sodium/crypto_hash_sha512.h>
#include <sodium/crypto_scalarmult_ed25519.h>
#include <sodium/randombytes.h>
#include <sodium/utils.h>

#include "common/key_tables/key_tables.h"

#define ORDER_8 "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05"
#define ORDER_L "edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010"

/* `encoded` is `scalar` times B, plus a point of small order. */
struct point {
    uint8_t scalar[32];
    uint8_t encoded[32];
};

/* The same sequence in each run. */
static void fill(void *data, size_t len)
{
    static uint8_t seed[randombytes_SEEDBYTES];

    sodium_increment(seed, sizeof seed);
    randombytes_buf_deterministic(data, len, seed);
}

static void from_hex(uint8_t ret_bytes[32], const char *hex)
{
    assert_int_equal(sodium_hex2bin(ret_bytes, 32, hex, 64, NULL, NULL, NULL), 0);
}

static void add_torsion(struct point *point, unsigned count)
{
    uint8_t torsion[32];

    from_hex(torsion, ORDER_8);
    for (unsigned i = 0; i < count; i++)
        assert_int_equal(crypto_core_ed25519_add(point->encoded, point->encoded, torsion), 0);
}

static struct point random_point(unsigned torsion)
{
    struct point point;
    uint8_t wide[64];

    fill(wide, sizeof wide);
    crypto_core_ed25519_scalar_reduce(point.scalar, wide);
    assert_int_equal(crypto_scalarmult_ed25519_base_noclamp(point.encoded, point.scalar), 0);
    add_torsion(&point, torsion);
    return point;
}

static struct point small_point(unsigned torsion)
{
    struct point point = {.encoded = {1}};

    add_torsion(&point, torsion);
    return point;
}

/* s = r + ha for a random digest. The equation holds when the parts of small order cancel. */
static struct crypto_claim sign(const struct point *key, const struct point *r)
{
    struct crypto_claim claim = {.scope = SCOPE_VOTES};
    uint8_t hashed[99] = {[64] = SCOPE_VOTES, 0, 1};
    uint8_t wide[64];
    uint8_t h[32];
    uint8_t ha[32];

    fill(&claim.digest, sizeof claim.digest);
    memcpy(hashed, r->encoded, 32);
    memcpy(hashed + 32, key->encoded, 32);
    memcpy(hashed + 67, &claim.digest, 32);
    crypto_hash_sha512(wide, hashed, sizeof hashed);
    crypto_core_ed25519_scalar_reduce(h, wide);
    crypto_core_ed25519_scalar_mul(ha, h, key->scalar);
    memcpy(claim.key.bytes, key->encoded, 32);
    memcpy(claim.signature.bytes, r->encoded, 32);
    crypto_core_ed25519_scalar_add(claim.signature.bytes + 32, r->scalar, ha);
    return claim;
}

static bool has_table(const struct crypto_claim *claim)
{
    bool is_valid;

    return key_tables_recall(&is_valid, claim, NULL);
}

/* Uses the key until it must have a table, if it can have one. */
static bool gets_table(const struct crypto_claim *claim)
{
    for (unsigned i = 0; i < KEY_TABLES_USES; i++)
        if (has_table(claim)) return true;
    return has_table(claim);
}

/* The verdict of the table, which must be libsodium's. */
static bool verify_twice(const struct crypto_claim *claim)
{
    bool is_valid = false;

    assert_true(gets_table(claim) && key_tables_recall(&is_valid, claim, NULL));
    assert_int_equal(is_valid,
                     crypto_verify(claim->scope, &claim->digest, &claim->key, &claim->signature));
    return is_valid;
}

static void signatures_of_members_pass_and_no_changed_bit_does(void **state)
{
    static const enum crypto_scope scopes[] = {SCOPE_HEADER, SCOPE_VOTES, SCOPE_PREBLOCK,
                                               SCOPE_CHECKPOINT};
    struct crypto_claim claim;
    struct secret_key secret;
    uint8_t seed[32];

    (void)state;
    for (unsigned bit = 0; bit < 512; bit++) {
        if (bit % 128 == 0) fill(seed, sizeof seed);
        crypto_key_pair(&claim.key, &secret, seed);
        fill(&claim.digest, sizeof claim.digest);
        claim.scope = scopes[bit % 4];
        crypto_sign(&claim.signature, claim.scope, &claim.digest, &secret);
        assert_true(verify_twice(&claim));

        struct crypto_claim changed[] = {claim, claim, claim};
        changed[0].signature.bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
        changed[1].digest.bytes[bit / 16] ^= (uint8_t)(1U << bit % 8);
        changed[2].scope = scopes[(bit + 1) % 4];
        for (size_t i = 0; i < 3; i++)
            assert_false(verify_twice(&changed[i]));
    }
}

/* A cofactored check would accept all of these. libsodium accepts about one in eight. */
static void points_of_mixed_order_get_the_verdict_of_libsodium(void **state)
{
    unsigned accepted = 0;

    (void)state;
    for (unsigned key_torsion = 1; key_torsion <= 8; key_torsion++) {
        const struct point key = random_point(key_torsion);

        for (unsigned i = 0; i < 128; i++) {
            const struct point r = random_point(i % 8);
            const struct crypto_claim claim = sign(&key, &r);
            accepted += verify_twice(&claim);
        }
    }
    assert_in_range(accepted, 90, 170);
}

/* Under a key of mixed order, the equation holds for each such R in one try of eight. */
static void an_r_of_small_order_is_refused_in_each_encoding(void **state)
{
    const struct point key = random_point(1);

    (void)state;
    for (unsigned i = 0; i < 512; i++) {
        struct point r = small_point(i % 8);

        if (i % 32 >= 24) r.encoded[31] ^= 0x80;
        const struct crypto_claim claim = sign(&key, &r);
        assert_false(verify_twice(&claim));
    }
}

/* 2^255 - 19 + y, for y below 19, with either sign of x. */
static struct point not_canonical(unsigned number)
{
    struct point point = {0};

    memset(point.encoded, 0xff, 32);
    point.encoded[0] = (uint8_t)(0xed + number / 2);
    point.encoded[31] = number % 2 ? 0xff : 0x7f;
    return point;
}

static void an_r_or_s_that_is_not_canonical_is_refused(void **state)
{
    const struct point key = random_point(0);
    const struct point r = random_point(0);
    struct crypto_claim claim = sign(&key, &r);
    uint8_t order[32];

    (void)state;
    from_hex(order, ORDER_L);
    assert_true(verify_twice(&claim));
    for (unsigned i = 0; i < 14; i++) {
        sodium_add(claim.signature.bytes + 32, order, sizeof order);
        assert_false(verify_twice(&claim));
    }
    for (unsigned i = 0; i < 38; i++) {
        const struct point other = not_canonical(i);
        claim = sign(&key, &other);
        assert_false(verify_twice(&claim));
    }
}

static void a_key_that_libsodium_refuses_gets_no_table(void **state)
{
    const struct point r = random_point(0);
    const struct point off_curve = {.encoded = {2}};
    struct crypto_claim claim = sign(&off_curve, &r);

    (void)state;
    assert_false(gets_table(&claim));
    for (unsigned i = 0; i < 16 + 38; i++) {
        struct point key = i < 16 ? small_point(i / 2) : not_canonical(i - 16);

        if (i < 16 && i % 2) key.encoded[31] ^= 0x80;
        claim = sign(&key, &r);
        assert_false(gets_table(&claim));
        assert_false(crypto_verify(claim.scope, &claim.digest, &claim.key, &claim.signature));
    }
}

static void only_keys_of_members_evict_a_table(void **state)
{
    const struct point key = random_point(0);
    const struct point r = random_point(0);
    const struct crypto_claim claim = sign(&key, &r);
    struct crypto_claim other = claim;

    (void)state;
    for (unsigned i = 0; i < KEY_TABLES_USES; i++)
        assert_false(has_table(&claim));
    assert_true(has_table(&claim));
    for (unsigned pass = 0; pass < 3; pass++) {
        other.scope = pass == 0 ? SCOPE_ENVELOPE : SCOPE_VOTES;
        for (unsigned i = pass == 1; i < KEY_TABLES_MAX; i++) {
            fill(&other.key, sizeof other.key);
            assert_false(has_table(&other));
        }
        assert_int_equal(has_table(&claim), pass < 2);
    }
    assert_true(verify_twice(&claim));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(signatures_of_members_pass_and_no_changed_bit_does),
        cmocka_unit_test(points_of_mixed_order_get_the_verdict_of_libsodium),
        cmocka_unit_test(an_r_of_small_order_is_refused_in_each_encoding),
        cmocka_unit_test(an_r_or_s_that_is_not_canonical_is_refused),
        cmocka_unit_test(a_key_that_libsodium_refuses_gets_no_table),
        cmocka_unit_test(only_keys_of_members_evict_a_table),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
