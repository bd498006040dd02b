/* A rollup that is originated anew gets the committee's history again, but not the announcements of its upgrades, which were on
 * the former L1. Its kernel would wait for them at the first handover that names a kernel. So it sees a cancelled announcement
 * until it has passed those handovers, and they change only the committee. */
#ifndef DEVNET_L1_PAST_UPGRADES_H
#define DEVNET_L1_PAST_UPGRADES_H

#include "devnet/l1/rollup_store.h"

/* The last pre-block that names a kernel for this rollup, among the handovers beside the committee file. Logs a warning if there is
 * one. 0: there is none, or the kernel in `state` cannot skip it. With `asks_members`, it blocks while it asks them for later
 * handovers. */
uint64_t past_upgrades_find(const char *committee_path,
                            bool asks_members,
                            const struct rollup_identity *rollup,
                            const struct durable *state);

/* Call it before each level, until it returns false because the kernel has applied pre-block `last`. */
bool past_upgrades_skip(struct durable *state, uint64_t last);

#endif
