/* The kernel's own code for the signatures of calls (kernel/wallets), compiled natively with all schemes. Any thread may use it. */
#ifndef HOST_SIGNATURE_H
#define HOST_SIGNATURE_H

#include "common/wallet/wallet.h"

/* `rollup` is the address as text. */
bool signature_is_valid(const struct wallet_call *call, const char *rollup);

#endif
