/* What a kernel takes from libraries, for the recorded rollups, which may contain no fetched code.
 * Every signature is valid, so a kernel with this file must never hold anything of value. */
#include "common/wallet/keccak.h"
#include "rollup-kernel/kernel/wallets/schemes.h"

/* The constants of SHA-256 are the upper halves of those of SHA-512. */
#define crypto_hash_sha512_init   unused_sha512_init
#define crypto_hash_sha512_update unused_sha512_update
#define crypto_hash_sha512_final  unused_sha512_final
#include "rollup-kernel/kernel/sha512.c" /* NOLINT(bugprone-suspicious-include) */

bool ed25519_verify(const uint8_t key[32], const uint8_t signature[64], const struct digest *digest)
{
    return true;
}

/* Only Ethereum's addresses need it. */
struct digest wallet_keccak(const void *data, size_t len)
{
    __builtin_trap();
}

#define TURN __builtin_rotateright32

static void sha256_block(uint32_t chain[8], const uint8_t block[64])
{
    uint32_t w[64], v[8];

    for (size_t i = 0; i < 16; i++) {
        memcpy(&w[i], block + 4 * i, 4);
        w[i] = __builtin_bswap32(w[i]);
    }
    for (size_t i = 16; i < 64; i++)
        w[i] = w[i - 16] + (TURN(w[i - 15], 7) ^ TURN(w[i - 15], 18) ^ w[i - 15] >> 3) + w[i - 7] +
               (TURN(w[i - 2], 17) ^ TURN(w[i - 2], 19) ^ w[i - 2] >> 10);
    memcpy(v, chain, sizeof v);
    for (size_t i = 0; i < 64; i++) {
        const uint32_t first = v[7] + (TURN(v[4], 6) ^ TURN(v[4], 11) ^ TURN(v[4], 25)) +
                               ((v[4] & v[5]) ^ (~v[4] & v[6])) + (uint32_t)(sha512_k[i] >> 32) +
                               w[i];
        const uint32_t second = (TURN(v[0], 2) ^ TURN(v[0], 13) ^ TURN(v[0], 22)) +
                                ((v[0] & v[1]) ^ (v[0] & v[2]) ^ (v[1] & v[2]));

        for (size_t j = 7; j > 0; j--)
            v[j] = v[j - 1];
        v[4] += first;
        v[0] = first + second;
    }
    for (size_t i = 0; i < 8; i++)
        chain[i] += v[i];
}

/* For the checksum of an address, which fits into one block. */
int crypto_hash_sha256(uint8_t *ret_hash, const uint8_t *data, unsigned long long len)
{
    uint8_t block[64] = {[62] = (uint8_t)(len >> 5), [63] = (uint8_t)(len << 3)};
    uint32_t chain[8];

    if (len > 55) __builtin_trap();
    memcpy(block, data, (size_t)len);
    block[len] = 0x80;
    for (size_t i = 0; i < 8; i++)
        chain[i] = (uint32_t)(blake2b_iv[i] >> 32);
    sha256_block(chain, block);
    for (size_t i = 0; i < 32; i++)
        ret_hash[i] = (uint8_t)(chain[i / 4] >> (24 - 8 * (i % 4)));
    return 0;
}
