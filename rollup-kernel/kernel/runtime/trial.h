/* A new kernel's way back, until it has shown that it can use the state. docs/spec/upgrades.md#the-trial has the argument.
 *
 *   activation --> /trial, with a copy of the old kernel --> migration.h --+--> trial_close
 *                                                                          +--> trial_undo --> the old kernel, which deletes /trial
 *
 * No item is applied meanwhile, and /state does not change. So undoing takes one host call, which moves the copy back. */
#ifndef KERNEL_RUNTIME_TRIAL_H
#define KERNEL_RUNTIME_TRIAL_H

#include "common/format/upgrade_records.h"

/* First in each run, before anything that could trap. False if it has put the previous kernel back, which must run next. */
bool trial_begin_run(void);

/* Last in a run that has not trapped. True if the previous kernel must run next. */
bool trial_end_run(void);

bool trial_is_open(void);
bool trial_can_undo(void);

/* True if the kernel has trapped too often to be tried again. */
bool trial_is_exhausted(void);
#define TRIAL_EXHAUSTED_TEXT "the kernel traps at every start"

/* True if the previous kernel accepted a kind of wallet that this one does not. */
bool trial_lacks_scheme(void);

/* Before another kernel is activated. */
void trial_prepare(const struct upgrade_id *id);

/* In a kernel's first run after the handover `index`. A kernel of an earlier release has not called trial_prepare. */
void trial_adopt(uint64_t index);

/* Gives up the way back. */
void trial_close(void);

/* False if there is no previous kernel. Otherwise the run must end without applying anything. */
bool trial_undo(struct bytes reason);

#endif
