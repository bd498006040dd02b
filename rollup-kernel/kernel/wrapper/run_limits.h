/* The limits on steps and stack, which Tezos lacks, and how they rise so that they stop no guest for good: docs/spec/wrapper.md#limits. */
#ifndef KERNEL_WRAPPER_RUN_LIMITS_H
#define KERNEL_WRAPPER_RUN_LIMITS_H

#include "common/wrapped/wrapped.h"

/* Finds the limits of the guest's level. Before the other functions, in each run. */
void limits_open(bool is_transfer);

/* Runs the guest, and charges the L1 level for it. */
enum wrapped_stop limits_run_guest(void);

bool limits_has_used_extra_stack(void);

/* Sets `progress.retries`, which is 0 unless the guest must get another level with higher limits. */
void limits_end_level(void);

/* ---- while the guest runs --------------------------------------------------------------------- */

/* Takes the steps of a host call that moves so many bytes. False if the guest has none left. */
bool limits_charge_call(uint32_t bytes);

/* Gives the guest its whole limit again, so that no transaction pays for those before it. At End of level the guest may
 * still have to apply all that it has read in this run, so it gets a limit for each. */
void limits_renew(bool is_transaction);

/* True if the run has taken more steps than its limit, or than half of what Tezos allows. */
bool limits_is_run_long(void);

#endif
