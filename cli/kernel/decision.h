/* Prints the L1 transfer by which a rollup's governance decides (common/format/governance.h), and what to do next. All errors
 * come with a line, and before any output. */
#ifndef CLI_KERNEL_DECISION_H
#define CLI_KERNEL_DECISION_H

#include "cli/kernel/deciders.h"
#include "cli/kernel/proposal.h"

struct decision_flags {
    char *governance;
    char *committee_next; /* a file, "none" to cancel, or "" for a kernel */
    uint32_t namespace;
    char *rollup_type;
};

/* Fails if the rollup would not take this kind of decision from that contract. */
enum status decision_check_sender(const struct deciders *deciders,
                                  const struct decision_flags *flags,
                                  struct error_line *error);

/* Without `committee_next` it announces `root`, or with zeros cancels the announcement. */
enum status decision_print(const struct deciders *deciders,
                           const struct proposal_flags *shared,
                           const struct decision_flags *flags,
                           struct digest root,
                           struct error_line *error);

#endif
