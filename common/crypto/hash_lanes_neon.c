/* Two lanes, in the compiler's vector types. These become NEON instructions on arm64. An x86 CPU runs this file only in
 * tests, and only if it has AVX2. */
#include "common/crypto/hash_lanes.h"

#define LANES HASH_LANES_NEON

typedef uint64_t words __attribute__((vector_size(16)));
typedef uint8_t octets __attribute__((vector_size(16)));

static inline words both(uint64_t word)
{
    return (words){word, word};
}

/* Rotates each word to the right by n bytes, with one table lookup. */
#define WORD_FROM(at, n)                                                              \
    (at) + (n) % 8, (at) + ((n) + 1) % 8, (at) + ((n) + 2) % 8, (at) + ((n) + 3) % 8, \
        (at) + ((n) + 4) % 8, (at) + ((n) + 5) % 8, (at) + ((n) + 6) % 8, (at) + ((n) + 7) % 8
#define ROTATE_BYTES(x, n) \
    ((words)__builtin_shufflevector((octets)(x), (octets)(x), WORD_FROM(0, n), WORD_FROM(8, n)))

/* RFC 7693's G. */
__attribute__((always_inline)) static inline void mix(words *a,
                                                      words *b,
                                                      words *c,
                                                      words *d,
                                                      words x,
                                                      words y)
{
    *a = *a + x + *b;
    *d = ROTATE_BYTES(*d ^ *a, 4);
    *c += *d;
    *b = ROTATE_BYTES(*b ^ *c, 3);
    *a = *a + y + *b;
    *d = ROTATE_BYTES(*d ^ *a, 2);
    *c += *d;
    *b ^= *c;
    *b = (*b + *b) + (*b >> 63);
}

#define ROUND(s0, s1, s2, s3, s4, s5, s6, s7, s8, s9, s10, s11, s12, s13, s14, s15) \
    mix(v + 0, v + 4, v + 8, v + 12, m[s0], m[s1]);                                 \
    mix(v + 1, v + 5, v + 9, v + 13, m[s2], m[s3]);                                 \
    mix(v + 2, v + 6, v + 10, v + 14, m[s4], m[s5]);                                \
    mix(v + 3, v + 7, v + 11, v + 15, m[s6], m[s7]);                                \
    mix(v + 0, v + 5, v + 10, v + 15, m[s8], m[s9]);                                \
    mix(v + 1, v + 6, v + 11, v + 12, m[s10], m[s11]);                              \
    mix(v + 2, v + 7, v + 8, v + 13, m[s12], m[s13]);                               \
    mix(v + 3, v + 4, v + 9, v + 14, m[s14], m[s15]);

/* One block of both lanes. The second lane is never the longer one, and keeps its state when it is through. */
static void compress(words *h, struct lane *lanes, uint32_t block)
{
    const uint8_t *rows[LANES] = {lane_block(&lanes[0], block), lane_block(&lanes[1], block)};
    const words active = {UINT64_MAX, block < lanes[1].blocks ? UINT64_MAX : 0};
    words m[BLAKE2B_WORDS];
    words v[BLAKE2B_WORDS];

    for (size_t i = 0; i < BLAKE2B_WORDS; i += 2) {
        words first;
        words second;

        memcpy(&first, rows[0] + 8 * i, sizeof first);
        memcpy(&second, rows[1] + 8 * i, sizeof second);
        m[i] = __builtin_shufflevector(first, second, 0, 2);
        m[i + 1] = __builtin_shufflevector(first, second, 1, 3);
    }
    for (size_t i = 0; i < 8; i++) {
        v[i] = h[i];
        v[8 + i] = both(blake2b_iv[i]);
    }
    v[12] ^= (words){lane_counter(&lanes[0], block), lane_counter(&lanes[1], block)};
    v[14] ^= (words){lane_final(&lanes[0], block), lane_final(&lanes[1], block)};
    BLAKE2B_ROUNDS(ROUND)
    for (size_t i = 0; i < 8; i++)
        h[i] ^= (v[i] ^ v[8 + i]) & active;
}

void hash_lanes_neon(struct digest *ret_digests, const uint8_t *data, size_t len)
{
    struct lane lanes[LANES];
    const uint32_t blocks = lanes_cut(lanes, LANES, data, len);
    words h[8];

    for (size_t i = 0; i < 8; i++)
        h[i] = both(blake2b_iv[i]);
    h[0] ^= both(BLAKE2B_256_PARAMETERS);
    for (uint32_t block = 0; block < blocks; block++)
        compress(h, lanes, block);
    for (uint32_t lane = 0; lane < LANES && lanes[lane].blocks > 0; lane++) {
        const uint64_t digest[4] = {h[0][lane], h[1][lane], h[2][lane], h[3][lane]};

        memcpy(&ret_digests[lane], digest, sizeof digest);
    }
}
