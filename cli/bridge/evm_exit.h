/* Follows the withdrawals of an EVM rollup's block through the guest's queue and the wrapper's, into L1's outbox. */
#ifndef CLI_BRIDGE_EVM_EXIT_H
#define CLI_BRIDGE_EVM_EXIT_H

#include "cli/bridge/bridge_session.h"

/* For a finalized block. The session fails unless they have all left within --timeout, with a line that says what they wait for. */
void evm_exit_await(struct session *session, uint64_t block);

#endif
