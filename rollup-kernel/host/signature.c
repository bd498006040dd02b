#include "rollup-kernel/host/signature.h"

#include "rollup-kernel/kernel/wallets/wallets.h"

bool signature_is_valid(const struct wallet_call *call, const char *rollup)
{
    struct digest digest;

    wallets_digest(&digest, call, rollup);
    return wallets_verify(call, &digest);
}
