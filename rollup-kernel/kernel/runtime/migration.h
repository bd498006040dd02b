/* Converts the state to the application's layout. docs/build/migration.md has the rules, and why they hold.
 *
 *   /state --copy--> /migration --copy--> /stage --one call of `migrate`--+--move--> /migration     not done
 *                                                                         +--move--> /state         done
 *                                                                         +--------> trial_undo, or else /fault/migration
 *
 * A new kernel with the same layout takes this way too, without a call, because the checks at its end are that kernel's trial.
 * /state changes only at the end, so /migration may be deleted at any time: the migration then begins again, with the same result.
 * A run that migrates does nothing else, because its caches describe /migration. */
#ifndef KERNEL_RUNTIME_MIGRATION_H
#define KERNEL_RUNTIME_MIGRATION_H

#include "common/format/format.h"

/* First in a run whose status is LAYOUT_MIGRATING. */
void migration_open(void);

/* In place of runtime_open, if the trial is exhausted. */
void migration_give_up(void);

/* After runtime_open: one call of `migrate`, with its commit. False when the migration is done or has failed.
 * `applied` is the last applied pre-block, and `header` the one that a forced item would see now. */
bool migration_advance(uint64_t applied, const struct preblock *header);

#endif
