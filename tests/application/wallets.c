/* rollup-kernel/kernel/wallets/wallets.h for an application's tests, which need no curves: every signature is valid. The
 * environment has the WALLETS of the application's Makefile. */
#include "rollup-kernel/kernel/wallets/wallets.h"

#include <stdlib.h>

uint8_t wallets_schemes(void)
{
    const char *names = getenv("WALLETS");
    unsigned schemes = 0;

    for (unsigned scheme = 0; names != NULL && scheme < WALLET_SCHEMES; scheme++)
        if (strstr(names, wallet_scheme_name(scheme)) != NULL) schemes |= 1u << scheme;
    return schemes != 0 ? (uint8_t)schemes : 1u << WALLET_TZ1;
}

void wallets_sender(struct dsn_address *ret_sender, const struct wallet_call *call)
{
    const bool is_ethereum = call->scheme == WALLET_ETHEREUM;

    ret_sender->bytes[0] = is_ethereum ? WALLET_ADDRESS_ETHEREUM : 0;
    ret_sender->bytes[1] = is_ethereum ? 0 : (uint8_t)call->scheme;
    memcpy(ret_sender->bytes + 2, call->signer.data, L1_HASH_BYTES);
}

void wallets_digest(struct digest *ret_digest, const struct wallet_call *call, const char *rollup)
{
    uint8_t payload[WALLET_PAYLOAD_BYTES_MAX];
    struct writer writer = writer_make(payload, sizeof payload);

    wallet_call_write_payload(&writer, call, rollup);
    crypto_hash_one(ret_digest, payload, writer.len);
}

bool wallets_verify(const struct wallet_call *call, const struct digest *digest)
{
    (void)call;
    (void)digest;
    return true;
}
