#include "common/crypto/hash_lanes.h"

#include <immintrin.h>

#define LANES HASH_LANES_AVX2

static inline __m256i load(const void *from)
{
    __m256i value;
    memcpy(&value, from, sizeof value);
    return value;
}

/* Four rows of four words become four columns: word j of all lanes in column j. */
static inline void transpose(__m256i *ret_columns, const uint8_t *const *rows, size_t at)
{
    __m256i row[LANES];
    for (size_t i = 0; i < LANES; i++) {
        row[i] = load(rows[i] + at);
    }
    __m256i even01 = _mm256_unpacklo_epi64(row[0], row[1]);
    __m256i odd01 = _mm256_unpackhi_epi64(row[0], row[1]);
    __m256i even23 = _mm256_unpacklo_epi64(row[2], row[3]);
    __m256i odd23 = _mm256_unpackhi_epi64(row[2], row[3]);
    ret_columns[0] = _mm256_permute2x128_si256(even01, even23, 0x20);
    ret_columns[1] = _mm256_permute2x128_si256(odd01, odd23, 0x20);
    ret_columns[2] = _mm256_permute2x128_si256(even01, even23, 0x31);
    ret_columns[3] = _mm256_permute2x128_si256(odd01, odd23, 0x31);
}

#define ROTATE_32(x) _mm256_shuffle_epi32(x, _MM_SHUFFLE(2, 3, 0, 1))
#define ROTATE_24(x) _mm256_shuffle_epi8(x, rotate_24)
#define ROTATE_16(x) _mm256_shuffle_epi8(x, rotate_16)
#define ROTATE_63(x) _mm256_or_si256(_mm256_srli_epi64(x, 63), _mm256_add_epi64(x, x))

/* A quarter of RFC 7693's G each. The word of the message comes first: it waits for nothing. */
#define STEP_AD(a, b, c, d, ROTATE, ...)                                               \
    v[a] = _mm256_add_epi64(_mm256_add_epi64(v[a], m[(int[]){__VA_ARGS__}[a]]), v[b]); \
    v[d] = ROTATE(_mm256_xor_si256(v[d], v[a]));
#define STEP_CB(a, b, c, d, ROTATE)      \
    v[c] = _mm256_add_epi64(v[c], v[d]); \
    v[b] = _mm256_xor_si256(v[b], v[c]); \
    v[b] = ROTATE(v[b]);

#define COLUMNS(STEP, ...)          \
    STEP(0, 4, 8, 12, __VA_ARGS__)  \
    STEP(1, 5, 9, 13, __VA_ARGS__)  \
    STEP(2, 6, 10, 14, __VA_ARGS__) \
    STEP(3, 7, 11, 15, __VA_ARGS__)
#define DIAGONALS(STEP, ...)        \
    STEP(0, 5, 10, 15, __VA_ARGS__) \
    STEP(1, 6, 11, 12, __VA_ARGS__) \
    STEP(2, 7, 8, 13, __VA_ARGS__)  \
    STEP(3, 4, 9, 14, __VA_ARGS__)

/* Four times G, step by step side by side: within one, each instruction waits for the one before. */
#define MIX(FOUR, s0, s1, s2, s3, s4, s5, s6, s7) \
    FOUR(STEP_AD, ROTATE_32, s0, s2, s4, s6)      \
    FOUR(STEP_CB, ROTATE_24)                      \
    FOUR(STEP_AD, ROTATE_16, s1, s3, s5, s7)      \
    FOUR(STEP_CB, ROTATE_63)

#define ROUND(s0, s1, s2, s3, s4, s5, s6, s7, ...) \
    MIX(COLUMNS, s0, s1, s2, s3, s4, s5, s6, s7)   \
    MIX(DIAGONALS, __VA_ARGS__)

/* One block of every lane; lanes outside `active` (all ones or zero) keep their state. */
static inline void compress(__m256i *h,
                            const uint8_t *const *rows,
                            __m256i counter,
                            __m256i final,
                            __m256i active)
{
    const __m256i rotate_24 =
        _mm256_setr_epi8(3, 4, 5, 6, 7, 0, 1, 2, 11, 12, 13, 14, 15, 8, 9, 10, 3, 4, 5, 6, 7, 0, 1,
                         2, 11, 12, 13, 14, 15, 8, 9, 10);
    const __m256i rotate_16 =
        _mm256_setr_epi8(2, 3, 4, 5, 6, 7, 0, 1, 10, 11, 12, 13, 14, 15, 8, 9, 2, 3, 4, 5, 6, 7, 0,
                         1, 10, 11, 12, 13, 14, 15, 8, 9);
    __m256i m[BLAKE2B_WORDS];
    __m256i v[BLAKE2B_WORDS];

    for (size_t i = 0; i < 4; i++) {
        transpose(m + 4 * i, rows, 32 * i);
    }
    for (size_t i = 0; i < 8; i++) {
        v[i] = h[i];
        v[8 + i] = _mm256_set1_epi64x((long long)blake2b_iv[i]);
    }
    v[12] = _mm256_xor_si256(v[12], counter);
    v[14] = _mm256_xor_si256(v[14], final);
    BLAKE2B_ROUNDS(ROUND)
    for (size_t i = 0; i < 8; i++) {
        __m256i both = _mm256_and_si256(_mm256_xor_si256(v[i], v[8 + i]), active);
        h[i] = _mm256_xor_si256(h[i], both);
    }
}

static inline void compress_inner(__m256i *h, const struct lane *lanes, uint32_t block)
{
    const long long counter = (block + 1) * BLAKE2B_BLOCK_BYTES;
    const uint8_t *rows[LANES];

    for (uint32_t i = 0; i < LANES; i++) {
        rows[i] = lane_inner_block(&lanes[i], block);
    }
    compress(h, rows, _mm256_set1_epi64x(counter), _mm256_setzero_si256(), _mm256_set1_epi64x(-1));
}

static inline void compress_edge(__m256i *h, struct lane *lanes, uint32_t block)
{
    const uint8_t *rows[LANES];
    uint64_t counter[LANES];
    uint64_t final[LANES];
    uint64_t active[LANES];

    for (uint32_t i = 0; i < LANES; i++) {
        rows[i] = lane_block(&lanes[i], block);
        counter[i] = lane_counter(&lanes[i], block);
        final[i] = lane_final(&lanes[i], block);
        active[i] = block < lanes[i].blocks ? ~(uint64_t)0 : 0;
    }
    compress(h, rows, load(counter), load(final), load(active));
}

void hash_lanes_avx2(struct digest *ret_digests, const uint8_t *data, size_t len)
{
    struct lane lanes[LANES];
    uint32_t blocks = lanes_cut(lanes, LANES, data, len);
    __m256i h[8];

    for (size_t i = 0; i < 8; i++) {
        h[i] = _mm256_set1_epi64x((long long)blake2b_iv[i]);
    }
    h[0] = _mm256_xor_si256(h[0], _mm256_set1_epi64x(BLAKE2B_256_PARAMETERS));

    for (uint32_t block = 0; block < blocks; block++) {
        lanes_prefetch(data, LANES, block);
        if (lanes_are_inner(lanes, LANES, block))
            compress_inner(h, lanes, block);
        else
            compress_edge(h, lanes, block);
    }

    uint64_t words[4][LANES];
    for (size_t i = 0; i < 4; i++) {
        memcpy(words[i], &h[i], sizeof words[i]);
    }
    for (uint32_t lane = 0; lane < LANES && lanes[lane].blocks > 0; lane++) {
        for (size_t i = 0; i < 4; i++) {
            memcpy(ret_digests[lane].bytes + 8 * i, &words[i][lane], 8);
        }
    }
}
