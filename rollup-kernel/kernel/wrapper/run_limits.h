/* The limits of a run, by the kind of its level: docs/spec/wrapper.md#limits. */
#ifndef KERNEL_WRAPPER_RUN_LIMITS_H
#define KERNEL_WRAPPER_RUN_LIMITS_H

#include "common/wrapped/wrapped.h"

/* Runs the guest, and charges the L1 level for it. */
enum wrapped_stop limits_run_guest(void);

/* In this run. */
bool limits_has_used_extra_stack(void);

/* After an empty level or a probe. If it has needed more than the next transaction had for stored work, raises that and returns true. */
bool limits_allow_for_stored_work(void);

/* After each level that is not undone; and after one that has applied or dropped a transaction. */
void limits_end_level(void);
void limits_end_transactions(void);

/* ---- while the guest runs --------------------------------------------------------------------- */

/* These take the steps of a host call that moves so many bytes, and of calls that the wrapper adds. False if the guest has none
 * left. */
bool limits_charge_call(uint32_t bytes);
bool limits_charge_calls(uint32_t count);
bool limits_charge_undo(uint32_t count);

/* Stops the guest at a call that the wrapper cannot answer as Tezos does. */
void limits_refuse_call(void);

/* When the guest reads a transaction or End of level. */
void limits_note_read(void);

/* By the level's runs, with this one. */
uint64_t limits_used_steps(void);

/* True if a level of several transactions has used half of its steps. */
bool limits_is_half_used(void);

#endif
