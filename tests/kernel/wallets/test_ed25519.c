/* test_ed25519 SEED KEYS [print]: the kernel's Ed25519 verifier, or with KEY_TABLES that of the key tables, against the
 * system's libsodium. Both include libsodium's sources, so one program cannot link both. Keys and signatures are ordinary, of
 * mixed or small order, or badly encoded.
 *
 * No search finds a hash of a given shape, so the linker lets a case replace SHA-512's result in the verifier. The verdict
 * of such a case is known from its construction. `print` writes the other cases for ed25519.mjs. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/bn.h>
#include <sodium/core.h>
#include <sodium/crypto_core_ed25519.h>
#include <sodium/crypto_hash_sha512.h>
#include <sodium/crypto_scalarmult_ed25519.h>
#include <sodium/crypto_sign_ed25519.h>
#include <sodium/randombytes.h>
#include <sodium/utils.h>

#include "common/key_tables/multiples.h"
#include "rollup-kernel/kernel/wallets/schemes.h"
#include "rollup-kernel/kernel/work.h"

#define ORDER_8 "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05"
#define ORDER_L "1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed"

enum kind { MIXED, CHANGED, LARGE_S, ODD_KEY, ODD_R, CHOSEN_H, KINDS };
enum verdict { REFUSED, VALID, EITHER };

struct number {
    uint8_t bytes[32];
};

/* `encoded` is `scalar` times B, plus `torsion` times a point of order 8. */
struct point {
    struct number scalar;
    unsigned torsion;
    struct number encoded;
};

struct claim {
    struct public_key key;
    struct signature signature;
    struct digest message;
};

static uint8_t seed[randombytes_SEEDBYTES];
static const struct number *chosen_hash;
static bool prints;
static unsigned counts[KINDS][2];
static BIGNUM *order;
static BN_CTX *context;

void dsn_charge(uint32_t instructions)
{
    (void)instructions;
}

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier) */
int __real_crypto_hash_sha512_final(crypto_hash_sha512_state *state, unsigned char *out);
int __wrap_crypto_hash_sha512_final(crypto_hash_sha512_state *state, unsigned char *out);
int __wrap_crypto_hash_sha512_final(crypto_hash_sha512_state *state, unsigned char *out)
{
    if (chosen_hash == NULL) return __real_crypto_hash_sha512_final(state, out);
    memset(out, 0, crypto_hash_sha512_BYTES);
    memcpy(out, chosen_hash, sizeof *chosen_hash);
    return 0;
}
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

#ifdef KEY_TABLES
static bool verify(const struct multiples *table, const struct claim *claim)
{
    return table != NULL &&
           multiples_verify(table, &claim->signature, (struct bytes){claim->message.bytes, 32});
}
#else
#define multiples_new(key)    ((void)(key), NULL)
#define multiples_free(table) (void)(table)

static bool verify(const struct multiples *table, const struct claim *claim)
{
    (void)table;
    return ed25519_verify(claim->key.bytes, claim->signature.bytes, &claim->message);
}
#endif

static void fill(void *data, size_t len)
{
    sodium_increment(seed + 8, sizeof seed - 8);
    randombytes_buf_deterministic(data, len, seed);
}

static unsigned below(unsigned limit)
{
    unsigned value;

    fill(&value, sizeof value);
    return value % limit;
}

static struct number random_scalar(void)
{
    uint8_t wide[64];
    struct number scalar;

    fill(wide, sizeof wide);
    crypto_core_ed25519_scalar_reduce(scalar.bytes, wide);
    return scalar;
}

static struct point point_of(struct number scalar, unsigned torsion)
{
    struct point point = {scalar, torsion % 8, {{1}}};
    uint8_t step[32];

    CHECK(sodium_hex2bin(step, sizeof step, ORDER_8, 64, NULL, NULL, NULL) == 0);
    if (!sodium_is_zero(scalar.bytes, sizeof scalar))
        CHECK(crypto_scalarmult_ed25519_base_noclamp(point.encoded.bytes, scalar.bytes) == 0);
    for (unsigned i = 0; i < point.torsion; i++)
        CHECK(crypto_core_ed25519_add(point.encoded.bytes, point.encoded.bytes, step) == 0);
    return point;
}

/* A point of small order, or a y near 0 or p, which may be no point or not canonical. The sign bit is random. */
static struct point odd_point(void)
{
    struct point point = point_of((struct number){{0}}, below(8));
    uint8_t *y = point.encoded.bytes;

    if (below(2) == 0) {
        const bool is_high = below(2) == 0;

        memset(y, is_high ? 0xff : 0, 32);
        y[0] = (uint8_t)(is_high ? 0xff - below(40) : below(20));
    }
    y[31] = (uint8_t)((y[31] & 0x7fu) | below(2) << 7);
    return point;
}

/* Below L: near a power of two, near L, or near a fraction of 8L with a short numerator, where a quotient of the kernel's
 * continued fraction is huge. */
static struct number extreme_scalar(void)
{
    BIGNUM *value = BN_new(), *divisor = BN_new();
    const struct number noise = random_scalar();
    struct number scalar;

    CHECK(BN_lebin2bn(noise.bytes, sizeof noise, divisor) != NULL);
    CHECK(BN_rshift(divisor, divisor, (int)below(252)) && BN_add_word(divisor, 9));
    const unsigned shape = below(4);
    if (shape == 0) CHECK(BN_set_bit(value, (int)below(253)));
    if (shape == 1) CHECK(BN_rshift(value, order, (int)below(3)));
    if (shape >= 2) {
        CHECK(BN_lshift(value, order, 3) &&
              BN_mul_word(value, shape == 2 ? 1 : 1 + below(1u << 30)));
        CHECK(BN_div(value, NULL, value, divisor, context));
    }
    CHECK(BN_add_word(value, below(3)) && BN_sub_word(value, 1));
    CHECK(BN_nnmod(value, value, order, context));
    CHECK(BN_bn2lebinpad(value, scalar.bytes, sizeof scalar) == sizeof scalar);
    BN_free(value);
    BN_free(divisor);
    return scalar;
}

static struct claim claim_of(const struct point *key, const struct point *r, struct number s)
{
    struct claim claim;

    memcpy(&claim.key, &key->encoded, 32);
    memcpy(claim.signature.bytes, &r->encoded, 32);
    memcpy(claim.signature.bytes + 32, &s, 32);
    fill(&claim.message, sizeof claim.message);
    return claim;
}

/* s = r + ha for a random message. The equation holds if the parts of small order cancel. */
static enum verdict sign(struct claim *ret_claim, const struct point *key, const struct point *r)
{
    uint8_t hashed[96], wide[64], h[32], ha[32];

    *ret_claim = claim_of(key, r, r->scalar);
    memcpy(hashed, &r->encoded, 32);
    memcpy(hashed + 32, &key->encoded, 32);
    memcpy(hashed + 64, &ret_claim->message, 32);
    crypto_hash_sha512(wide, hashed, sizeof hashed);
    crypto_core_ed25519_scalar_reduce(h, wide);
    crypto_core_ed25519_scalar_mul(ha, h, key->scalar.bytes);
    crypto_core_ed25519_scalar_add(ret_claim->signature.bytes + 32, r->scalar.bytes, ha);
    return (r->torsion + h[0] * key->torsion) % 8 == 0 ? VALID : REFUSED;
}

static void compare(enum kind kind,
                    const struct multiples *table,
                    const struct claim *claim,
                    enum verdict expected)
{
    const struct bytes message = {claim->message.bytes, sizeof claim->message};
    const bool ours = verify(table, claim);
    const bool reference =
        chosen_hash != NULL
            ? expected == VALID
            : crypto_sign_ed25519_verify_detached(claim->signature.bytes, message.data, message.len,
                                                  claim->key.bytes) == 0;
    char hex[2 * sizeof *claim + 1];

    sodium_bin2hex(hex, sizeof hex, (const uint8_t *)claim, sizeof *claim);
    if (ours != reference || (expected != EITHER && reference != (expected == VALID))) {
        (void)fprintf(stderr, "FAILED  kind %d: ours %d, reference %d: %s\n", kind, ours, reference,
                      hex);
        exit(EXIT_FAILURE);
    }
    counts[kind][reference]++;
    if (prints && chosen_hash == NULL) printf("%s %d\n", hex, reference);
}

static void compare_chosen_hash(const struct point *key, const struct multiples *table)
{
    const struct number h = extreme_scalar(),
                        s = below(2) == 0 ? extreme_scalar() : random_scalar();
    const unsigned excess = below(2) * below(8);
    struct number ha, nonce;

    crypto_core_ed25519_scalar_mul(ha.bytes, h.bytes, key->scalar.bytes);
    crypto_core_ed25519_scalar_sub(nonce.bytes, s.bytes, ha.bytes);
    const struct point r = point_of(nonce, excess + 7 * h.bytes[0] * key->torsion);
    const struct claim claim = claim_of(key, &r, s);
    const bool has_small_r = sodium_is_zero(nonce.bytes, sizeof nonce);

    chosen_hash = &h;
    compare(CHOSEN_H, table, &claim, excess == 0 && !has_small_r ? VALID : REFUSED);
    chosen_hash = NULL;
}

static void compare_real_hashes(const struct point *key, const struct multiples *table)
{
    const struct point r = point_of(random_scalar(), key->torsion == 0 ? 0 : below(8));
    const struct point odd = odd_point();
    struct claim claim, changed;
    struct number l;

    const enum verdict verdict = sign(&claim, key, &r);
    compare(MIXED, table, &claim, verdict);
    changed = claim;
    changed.signature.bytes[below(64)] ^= (uint8_t)(1u << below(8));
    compare(CHANGED, table, &changed, REFUSED);
    CHECK(BN_bn2lebinpad(order, l.bytes, sizeof l) == sizeof l);
    for (unsigned times = 1 + below(14); times > 0; times--)
        sodium_add(claim.signature.bytes + 32, l.bytes, sizeof l);
    compare(LARGE_S, table, &claim, REFUSED);

    (void)sign(&claim, key, &odd);
    compare(ODD_R, table, &claim, EITHER);
    (void)sign(&claim, &odd, &r);
    struct multiples *odd_table = multiples_new(&claim.key);
    compare(ODD_KEY, odd_table, &claim, EITHER);
    multiples_free(odd_table);
}

int main(int argc, char **argv)
{
    if (argc < 3 || sodium_init() < 0) return 2;
    const uint64_t number = strtoull(argv[1], NULL, 10), keys = strtoull(argv[2], NULL, 10);

    memcpy(seed, &number, sizeof number);
    prints = argc > 3;
    context = BN_CTX_new();
    CHECK(BN_hex2bn(&order, ORDER_L) > 0);
    for (uint64_t i = 0; i < keys; i++) {
        struct number secret = i % 3 == 2 ? extreme_scalar() : random_scalar();
        struct public_key encoded;

        if (sodium_is_zero(secret.bytes, sizeof secret)) secret.bytes[0] = 1;
        const struct point key = point_of(secret, (unsigned)(i % 8));
        memcpy(&encoded, &key.encoded, sizeof encoded);
        struct multiples *table = multiples_new(&encoded);
        for (unsigned round = 0; round < 48; round++)
            (round % 4 == 0 ? compare_real_hashes : compare_chosen_hash)(&key, table);
        multiples_free(table);
    }
    for (unsigned kind = 0; kind < KINDS; kind++)
        (void)fprintf(stderr, "seed %s, kind %u: %u valid, %u refused\n", argv[1], kind,
                      counts[kind][VALID], counts[kind][REFUSED]);
    BN_free(order);
    BN_CTX_free(context);
    return counts[MIXED][VALID] > 0 && counts[CHOSEN_H][VALID] > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
