#include "rollup-kernel/host/signature.h"

#include "rollup-kernel/kernel/wallets/wallets.h"

/* The wallets' code charges its work to the kernel's run, and here there is none. The build gives dsn_charge this name. */
void signature_charge(uint32_t instructions);
void signature_charge(uint32_t instructions)
{
    (void)instructions;
}

bool signature_is_valid(const struct wallet_call *call, const char *rollup)
{
    struct digest digest;

    wallets_digest(&digest, call, rollup);
    return wallets_verify(call, &digest);
}
