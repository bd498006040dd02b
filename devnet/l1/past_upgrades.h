/* A rollup that is originated anew gets the committee's history again, but not the announcements of its upgrades, which were on
 * the former L1. Its kernel would wait for them at the first handover that names a kernel. So each such handover is prepared:
 *
 *   repeated   The rollup began with the same kernel when the upgrade was made. The file that it then ran was kept, and is staged
 *              where the kernel itself would stage it.
 *   left out   The author has changed the kernel since. It sees a cancelled announcement, so only the committee changes.
 *   itself     The same, for a kernel that may ignore a cancellation, or keeps it elsewhere. Its own file is staged. */
#ifndef DEVNET_L1_PAST_UPGRADES_H
#define DEVNET_L1_PAST_UPGRADES_H

#include "devnet/l1/rollup_store.h"

struct past_upgrades;

struct past_upgrades_options {
    const char *committee_path; /* the handovers are beside it */
    bool asks_members;          /* for later handovers, which blocks */
    const char *directory;      /* of the kept files: DIGEST_OF_THE_FIRST_KERNEL-ROOT.wasm */
    const char *prefix;         /* of the paths of DSN's library in a custom kernel, or "" */
};

/* For the rollup whose first state this is. Logs a warning if its history has an upgrade. NULL for a wrapped kernel, which
 * replays by its own rules. The functions below take NULL. */
struct past_upgrades *past_upgrades_open(const struct past_upgrades_options *options,
                                         const struct rollup_identity *rollup,
                                         const struct durable *state);
void past_upgrades_close(struct past_upgrades *past);

/* Before each level. It also keeps the file of a kernel that the last level has installed. */
void past_upgrades_prepare(struct past_upgrades *past, struct durable *state);

#endif
