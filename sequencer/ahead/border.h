/* Lets the machine pass a handover that names a kernel. It stores the announcement that L1 had then, and the kernel does the rest. */
#ifndef SEQUENCER_AHEAD_BORDER_H
#define SEQUENCER_AHEAD_BORDER_H

#include "rollup-kernel/host/host.h"

/* Adds the paths that the functions below read in `later`. `index` is that of the handover, or 0. */
void border_add_paths(struct durable *paths, const char *prefix, uint64_t index);

/* `later` is a state of the rollup after the handover `index`, which names the kernel `root`. If the upgrade failed there, it left
 * the state as it was, so the machine skips it. False if `later` shows neither that nor the kernel, and at the second call. */
bool border_open(struct durable *state,
                 const char *prefix,
                 uint64_t index,
                 const struct digest *root,
                 const struct durable *later);

/* True if Tezos could not load the new kernel. The old one records that in the next level. */
bool border_is_undecided(const struct durable *later);

/* Deletes the announcement and its pages. */
void border_forget(struct durable *state, const char *prefix);

#endif
