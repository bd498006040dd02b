/* Ethereum's accounts, and the work of Keccak. */
#include "rollup-kernel/kernel/wallets/schemes.h"
#include "rollup-kernel/kernel/work.h"

#define KECCAK_BLOCK_BYTES 136u
#define WORK_KECCAK_BLOCK  30000u

/* What EIP-712 hashes besides the action: two types, four short strings, the domain, the call in two blocks, and both together. */
#define TYPED_DATA_BLOCKS 10u

void ethereum_digest(struct digest *ret_digest, const struct wallet_call *call, const char *rollup)
{
    const uint32_t action_blocks = (uint32_t)(call->action.len / KECCAK_BLOCK_BYTES + 1);

    dsn_charge(WORK_KECCAK_BLOCK * (TYPED_DATA_BLOCKS + action_blocks));
    wallet_call_digest_ethereum(ret_digest, call, rollup);
}

bool ethereum_verify(const uint8_t address[ETHEREUM_ADDRESS_BYTES],
                     const uint8_t signature[65],
                     const struct digest *digest)
{
    uint8_t point[64];

    if (!ecdsa_secp256k1_recover(point, signature, digest)) return false;
    dsn_charge(WORK_KECCAK_BLOCK);
    const struct digest hash = wallet_keccak(point, sizeof point);
    return memcmp(hash.bytes + sizeof hash - ETHEREUM_ADDRESS_BYTES, address,
                  ETHEREUM_ADDRESS_BYTES) == 0;
}
