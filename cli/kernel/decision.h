/* Prints the L1 transfer by which a rollup's governance decides (common/format/governance.h), and what to do next. All errors
 * come with a line, and before any output. */
#ifndef CLI_KERNEL_DECISION_H
#define CLI_KERNEL_DECISION_H

#include "cli/kernel/deciders.h"
#include "cli/kernel/proposal.h"

struct decision_flags {
    char *governance;
    char *committee_next; /* a file, or "none" */
    uint32_t namespace;
    char *rollup_type;
};

/* A root of zeros cancels the announcement. */
enum status decision_print_kernel(const struct deciders *deciders,
                                  const struct proposal_flags *shared,
                                  const struct decision_flags *flags,
                                  struct digest root,
                                  struct error_line *error);

/* Refuses a committee that the kernel would ignore, or whose members could be slashed. */
enum status decision_print_committee(const struct deciders *deciders,
                                     const struct proposal_flags *shared,
                                     const struct decision_flags *flags,
                                     struct error_line *error);

#endif
