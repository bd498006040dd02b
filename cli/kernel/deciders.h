/* Who can sign a rollup's settings and announcements. A quorum of all stake always can. In a guarded election a quorum of the
 * appointed stake can too, if the running kernel has that rule and has stored the terms (docs/spec/elections.md). */
#ifndef CLI_KERNEL_DECIDERS_H
#define CLI_KERNEL_DECIDERS_H

#include "cli/ask.h"

/* Whether the running kernel has the rule. ERR_IO or ERR_NOT_FOUND, with a line. */
enum status deciders_ask_kernel(bool *ret_has_rule,
                                const struct server *node,
                                struct error_line *error);

/* OK if the rollup accepts a quorum of the appointed stake in that epoch. ERR_MISSING with the reason and its remedy, or
 * errors of ask_values. */
enum status deciders_check(const struct server *node,
                           const char *prefix,
                           uint64_t epoch,
                           struct error_line *error);

/* Prints the stake that the rollup needs now. Prints nothing if the node does not tell. */
void deciders_print(const struct server *node, const char *prefix);

#endif
