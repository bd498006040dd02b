/* Whether anyone may stake on a rollup. An origination can name the only stakers, whose false state nobody could then refute.
 * L1 never gives a whitelist to a rollup without one. */
#ifndef CLI_BRIDGE_WHITELIST_H
#define CLI_BRIDGE_WHITELIST_H

#include "cli/bridge/origination.h"

enum whitelist_verdict { WHITELIST_NONE, WHITELIST_SET, WHITELIST_UNKNOWN };

/* `ret_line` gives the verdict and its reason. */
enum whitelist_verdict whitelist_inspect(struct error_line *ret_line,
                                         const struct l1_node *l1,
                                         const char *rollup);

#endif
