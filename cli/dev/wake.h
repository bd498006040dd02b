/* Makes the committee of `dsn dev` order a pre-block, with a transaction that DSN's part of the kernel keeps from the application: a
 * wake-up (common/wallet/timers.h), or for a wrapped kernel a list without messages. It goes straight to a member, because an
 * admission check would refuse it. */
#ifndef CLI_DEV_WAKE_H
#define CLI_DEV_WAKE_H

#include "cli/dev/running.h"

/* One attempt. ERR_MISSING if the kernel has no such transaction. Else with a line: ERR_CONFIG if another attempt cannot help, or
 * ERR_IO, after which it may still be ordered. */
enum status wake_order(uint64_t *ret_index,
                       const struct running *running,
                       struct error_line *error);

#endif
