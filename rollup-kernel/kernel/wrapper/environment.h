/* The paths that the guest must not share with the wrapper: /kernel, /readonly and the wrapper's prefix.
 *
 * The guest's own versions of them are below /dsn/guest. The kernel's file and /readonly exist there only from their first use in
 * a run until its end, so that the state holds no further copies of a large file. */
#ifndef KERNEL_WRAPPER_ENVIRONMENT_H
#define KERNEL_WRAPPER_ENVIRONMENT_H

#include "common/wrapped/wrapped.h"
#include "rollup-kernel/kernel/storage.h"

#define ENVIRONMENT_ROOT    WRAPPED_PREFIX "/guest"
#define ENVIRONMENT_REBOOT  "/kernel/env/reboot"
#define ENVIRONMENT_COUNTER "/readonly/kernel/env/reboot_counter"

#define ENVIRONMENT_REBOOTS 1000u

struct environment_path {
    char text[sizeof ENVIRONMENT_ROOT + PATH_BYTES_MAX];
};

/* The path that the host gets for one of the guest: the same, or one in `memory`. `path` has at most PATH_BYTES_MAX bytes. */
struct bytes environment_map(struct environment_path *memory, struct bytes path, bool is_write);

/* What an undo must save before a write at the guest's `path`: the host's path of its top-level name, or nothing. */
struct bytes environment_find_top(struct bytes path, struct bytes mapped);

bool environment_is_readonly(struct bytes path);
bool environment_is_reboot(struct bytes path);

/* ---- after a run, in this order --------------------------------------------------------------- */

bool environment_wants_reboot(void);

/* Installs the kernel that the guest has written, or refuses it. */
void environment_upgrade(void);

/* Deletes what exists only during a run. The flags of the run say what that is, unless it was lost or undone. */
void environment_clear(bool knows_run);

#endif
