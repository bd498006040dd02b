/* Another kernel: announced by a quorum or a governance (governance.h), activated by a handover, with time to leave in between.
 *
 *   04 kernel   number u64 | until level u32 | root 32 | quorum        signed like settings (settings.h), with scope 13
 *
 *   04 --> /upgrade --notice, exits.h--> ripe --+--> handover N names rollup and root --> /boot/N --N applied--> /kernel/boot.wasm
 *   02 --> /pages/UPGRADE_INDEX ----------------+
 *
 * The next 04 takes the place of the last one and of its pages. An announcement lapses at the level in UPGRADE_LAPSE_PATH, and its
 * root becomes zero. That level moves while exits are pending, but not beyond exits_stale_level.
 * A handover that names a kernel waits until that is the announced
 * one, ripe and complete. The handover is made without it, and /fault/upgrade says so, if the last announcement has lapsed or was
 * cancelled, if the file is no kernel (module.h), or if the kernel would not go on trial as this one does (runtime/trial.h).
 * docs/spec/upgrades.md. */
#ifndef KERNEL_UPGRADE_H
#define KERNEL_UPGRADE_H

#include "rollup-kernel/kernel/config.h"

/* First in each run. Unless they are allowed, messages 04 and the kernels that handovers name are passed over. */
void upgrade_open(bool is_allowed);

/* In the first run of a level: at its beginning; a message's body; when the table of pages is filled. */
void upgrade_begin_level(int32_t level);
void upgrade_take(struct bytes body, const struct committee *committee, int32_t level);
void upgrade_store_pages(void);

/* For a governance (governance.h), under which messages 04 are passed over. `root` has 32 bytes. */
void upgrade_announce(const uint8_t *root, int32_t level);
void upgrade_cancel(void);

/* For the handover `index`; `memory` takes UPGRADE_BYTES_MAX. False when it has to wait. */
bool upgrade_stage(uint8_t *memory, uint64_t index, const struct upgrade *named);

/* True when this kernel must apply nothing behind the pre-block `applied`. */
bool upgrade_is_due(uint64_t applied);

/* Then this is the last host call of a run, which another one must follow. */
void upgrade_activate(uint64_t applied);

#endif
