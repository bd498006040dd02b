/* A contract on L1 that announces kernels in place of the quorum, and replaces the committee (successor.h).
 * docs/spec/governance.md has the rules, and common/format/governance.h the bytes.
 *
 * A governance can do nothing to the funds that a quorum cannot do without one: its kernel takes the path of upgrade.h. */
#ifndef KERNEL_GOVERNANCE_H
#define KERNEL_GOVERNANCE_H

#include "common/format/governance.h"

/* The plain kernel has no room for this. */
#ifdef APPLICATION_OWN
#define HAS_GOVERNANCE true
#else
#define HAS_GOVERNANCE false
#endif

extern bool governance_is_set;
#define IS_GOVERNED (HAS_GOVERNANCE && governance_is_set)

/* In each run, after the chain and the bridge are loaded. */
void governance_open(void);

/* Takes the governance that the running kernel was packed with, if any. Only for a kernel that cannot be undone any more, and
 * while the arena is free. */
void governance_adopt(void);

/* A transfer of a contract, behind its two bytes of kind. True if it is a decision of the governance, even an invalid one. */
bool governance_take(struct bytes transfer, int32_t level);

#endif
