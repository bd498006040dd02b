/* Runs a new kernel's trial (docs/spec/upgrades.md#the-trial) in this process, on a copy of a rollup's state. */
#ifndef CLI_KERNEL_LOCAL_TRIAL_H
#define CLI_KERNEL_LOCAL_TRIAL_H

#include "rollup-kernel/host/host.h"

struct local_trial {
    const struct durable *before; /* as sequencer/rollup/copy.h makes it */
    struct bytes kernel;
    uint8_t address[PVM_ADDRESS_BYTES];
    uint8_t schemes; /* of wallets, which the running kernel accepts */
};

/* The caller closes `*ret_after`, the state at the end of the trial. It took `*ret_levels` levels of L1.
 * ERR_CONFLICT with the reason if the upgrade would fail. */
enum status local_trial_run(struct durable **ret_after,
                            uint32_t *ret_levels,
                            const struct local_trial *trial,
                            struct error_line *error);

#endif
