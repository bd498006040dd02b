#include "rollup-kernel/kernel/blake2b.h"

#include "rollup-kernel/kernel/work.h"

const uint64_t blake2b_iv[8] = {
    0x6a09e667f3bcc908u, 0xbb67ae8584caa73bu, 0x3c6ef372fe94f82bu, 0xa54ff53a5f1d36f1u,
    0x510e527fade682d1u, 0x9b05688c2b3e6c1fu, 0x1f83d9abfb41bd6bu, 0x5be0cd19137e2179u,
};

/* Where in the block, in bytes, each round finds the sixteen words that it takes, in this order. */
static const uint8_t blake2b_sigma[10][16] = {
    {0, 8, 16, 24, 32, 40, 48, 56, 64, 72, 80, 88, 96, 104, 112, 120},
    {112, 80, 32, 64, 72, 120, 104, 48, 8, 96, 0, 16, 88, 56, 40, 24},
    {88, 64, 96, 0, 40, 16, 120, 104, 80, 112, 24, 48, 56, 8, 72, 32},
    {56, 72, 24, 8, 104, 96, 88, 112, 16, 48, 40, 80, 32, 0, 120, 64},
    {72, 0, 40, 56, 16, 32, 80, 120, 112, 8, 88, 96, 48, 64, 24, 104},
    {16, 96, 48, 80, 0, 88, 64, 24, 32, 104, 56, 40, 120, 112, 8, 72},
    {96, 40, 8, 120, 112, 104, 32, 80, 0, 56, 48, 24, 72, 16, 64, 88},
    {104, 88, 56, 112, 96, 8, 24, 72, 40, 0, 120, 32, 64, 48, 16, 80},
    {48, 120, 112, 72, 88, 24, 0, 64, 96, 16, 104, 56, 8, 32, 80, 40},
    {80, 16, 64, 32, 56, 48, 8, 40, 120, 88, 72, 112, 24, 96, 104, 0},
};

static inline uint64_t rotate_right(uint64_t value, unsigned bits)
{
    return value >> bits | value << (64 - bits);
}

/* A word of the block; little-endian, as wasm and every node is. */
static inline uint64_t word_at(const uint8_t *block, uint8_t offset)
{
    uint64_t word;

    __builtin_memcpy(&word, block + offset, sizeof word);
    return word;
}

/* Inlined, so that `v` of the round is in locals and not in memory: that is most of its speed. */
__attribute__((always_inline)) static inline void mix(uint64_t *v,
                                                      unsigned a,
                                                      unsigned b,
                                                      unsigned c,
                                                      unsigned d,
                                                      uint64_t x,
                                                      uint64_t y)
{
    v[a] += v[b] + x;
    v[d] = rotate_right(v[d] ^ v[a], 32);
    v[c] += v[d];
    v[b] = rotate_right(v[b] ^ v[c], 24);
    v[a] += v[b] + y;
    v[d] = rotate_right(v[d] ^ v[a], 16);
    v[c] += v[d];
    v[b] = rotate_right(v[b] ^ v[c], 63);
}

/* Compresses `block`, of which `used` bytes are input; `last`: all ones for the last block, 0 for others. */
static void compress(struct blake2b *state, const uint8_t *block, uint32_t used, uint64_t last)
{
    uint64_t *chain = state->chain;

    dsn_charge(WORK_HASH_BLOCK);
    state->total += used;
    uint64_t v[16] = {
        chain[0],      chain[1],      chain[2],      chain[3],      chain[4],      chain[5],
        chain[6],      chain[7],      blake2b_iv[0], blake2b_iv[1], blake2b_iv[2], blake2b_iv[3],
        blake2b_iv[4], blake2b_iv[5], blake2b_iv[6], blake2b_iv[7],
    };
    v[12] ^= state->total;
    v[14] ^= last;
    for (unsigned round = 0; round < 12; round++) {
        const uint8_t *at = blake2b_sigma[round % 10];
        mix(v, 0, 4, 8, 12, word_at(block, at[0]), word_at(block, at[1]));
        mix(v, 1, 5, 9, 13, word_at(block, at[2]), word_at(block, at[3]));
        mix(v, 2, 6, 10, 14, word_at(block, at[4]), word_at(block, at[5]));
        mix(v, 3, 7, 11, 15, word_at(block, at[6]), word_at(block, at[7]));
        mix(v, 0, 5, 10, 15, word_at(block, at[8]), word_at(block, at[9]));
        mix(v, 1, 6, 11, 12, word_at(block, at[10]), word_at(block, at[11]));
        mix(v, 2, 7, 8, 13, word_at(block, at[12]), word_at(block, at[13]));
        mix(v, 3, 4, 9, 14, word_at(block, at[14]), word_at(block, at[15]));
    }
    chain[0] ^= v[0] ^ v[8];
    chain[1] ^= v[1] ^ v[9];
    chain[2] ^= v[2] ^ v[10];
    chain[3] ^= v[3] ^ v[11];
    chain[4] ^= v[4] ^ v[12];
    chain[5] ^= v[5] ^ v[13];
    chain[6] ^= v[6] ^ v[14];
    chain[7] ^= v[7] ^ v[15];
}

void blake2b_init(struct blake2b *state)
{
    memset(state, 0, sizeof *state);
    memcpy(state->chain, blake2b_iv, sizeof state->chain);
    state->chain[0] ^= 0x01010020u; /* parameters: digest 32, no key, fanout 1, depth 1 */
}

void blake2b_update(struct blake2b *state, const void *data, size_t len)
{
    const uint8_t *next = data;

    while (len > 0) {
        if (state->used == sizeof state->block) {
            compress(state, state->block, state->used, 0);
            state->used = 0;
        }
        if (state->used == 0 && len > sizeof state->block) { /* more follows: no need to keep it */
            compress(state, next, sizeof state->block, 0);
            next += sizeof state->block;
            len -= sizeof state->block;
            continue;
        }
        uint32_t take = (uint32_t)u64_min(sizeof state->block - state->used, len);
        memcpy(state->block + state->used, next, take);
        state->used += take;
        next += take;
        len -= take;
    }
}

void blake2b_final(struct digest *ret_digest, struct blake2b *state)
{
    memset(state->block + state->used, 0, sizeof state->block - state->used);
    compress(state, state->block, state->used, UINT64_MAX);
    memcpy(ret_digest->bytes, state->chain, sizeof ret_digest->bytes);
}
