/* Makes the committee of `dsn dev` order a pre-block, with the least that it takes: a wake-up (common/wallet/timers.h), or
 * for a wrapped kernel one empty message. It goes straight to a member, because an admission check would refuse it. */
#ifndef CLI_DEV_WAKE_H
#define CLI_DEV_WAKE_H

#include "cli/dev/running.h"

/* One attempt. With a line: ERR_CONFIG if another cannot help, else ERR_IO, after which it may still be ordered. */
enum status wake_order(uint64_t *ret_index,
                       const struct running *running,
                       struct error_line *error);

/* A kernel without timers reports a wake-up as a transaction. */
bool wake_is_outcome(const json_t *outcome);

#endif
