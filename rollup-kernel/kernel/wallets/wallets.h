/* Verifies the signatures of wallet calls. A kernel has code only for the schemes that it was built with.
 * Sequencers run this code natively. If you change a verdict or a digest, see OUTCOME_HAS_STANDARD_VERDICTS. */
#ifndef KERNEL_WALLETS_WALLETS_H
#define KERNEL_WALLETS_WALLETS_H

#include "common/wallet/wallet.h"

/* Bit N is set for enum wallet_scheme N. */
uint8_t wallets_schemes(void);

/* The functions below need a call of such a scheme, and charge their work. */

void wallets_sender(struct dsn_address *ret_sender, const struct wallet_call *call);

/* The hash that the wallet signs. `rollup` is the address as text. */
void wallets_digest(struct digest *ret_digest, const struct wallet_call *call, const char *rollup);

bool wallets_verify(const struct wallet_call *call, const struct digest *digest);

#endif
