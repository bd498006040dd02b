/* What remains of an upgrade that did not take place. The old kernel or the new one writes it, whichever finds out. */
#ifndef KERNEL_UPGRADE_FAILURE_H
#define KERNEL_UPGRADE_FAILURE_H

#include "common/format/upgrade_records.h"

/* The first reason for a handover stays. A sequencer relies on that to have L1's. */
void upgrade_failure_note(const struct upgrade_id *id, struct bytes reason);

/* So that no later handover holds up the rollup with the same kernel. */
void upgrade_failure_end_announcement(const struct upgrade_id *id);

#endif
