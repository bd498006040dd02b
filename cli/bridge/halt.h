/* Whether a rollup is halted by a failed migration. It then refuses every exit, and refunds deposits only through L1. */
#ifndef CLI_BRIDGE_HALT_H
#define CLI_BRIDGE_HALT_H

#include "cli/ask.h"

/* With a line: ERR_CONFIG if it is halted at that block, ERR_IO if the rollup node does not say. */
enum status halt_check(const struct server *node,
                       const char *block,
                       const char *prefix,
                       struct error_line *error);

#endif
