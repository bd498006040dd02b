/* Follows a forced withdrawal of an application until it is in the outbox. It needs only a rollup node. */
#ifndef CLI_BRIDGE_FORCED_EXIT_H
#define CLI_BRIDGE_FORCED_EXIT_H

#include "cli/bridge/bridge_session.h"
#include "common/wallet/wallet.h"

/* By its action's first word. */
bool forced_exit_is_one(const struct wallet_call *call);

/* `item` is the call's number in the log. The session fails unless the withdrawal is in the outbox by then, with a line that says
 * why it failed or what it waits for. */
void forced_exit_await(struct session *session,
                       const struct wallet_call *call,
                       uint64_t item,
                       uint64_t deadline_us);

#endif
