/* `dsn bridge` for a guest that is the EVM example (docs/reference/evm-chain.md#forced-transactions). */
#ifndef CLI_BRIDGE_BRIDGE_EVM_H
#define CLI_BRIDGE_BRIDGE_EVM_H

#include "cli/bridge/bridge_session.h"

/* True for such a guest that has a bridge. `contract` and `bridge.contract` of the session then name it. */
bool bridge_evm_find(struct session *session);

/* The commands, after bridge_evm_find. */
void bridge_evm_deposit(struct session *session, const char *const *arguments);
void bridge_evm_force(struct session *session, const char *const *arguments);
void bridge_evm_outcome(struct session *session, const char *const *arguments);

#endif
