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

/* After a run, and with `has_crashed` after one that lost the wrapper's variables. True if the guest has asked for a reboot.
 * Installs the kernel that the guest has written, or refuses it. */
bool environment_end_run(bool has_crashed);

#endif
