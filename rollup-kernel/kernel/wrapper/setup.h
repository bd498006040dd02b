/* What `dsn kernel wrap` has put into the kernel's own file. common/wrapped/wrapped.h has the formats. */
#ifndef KERNEL_WRAPPER_SETUP_H
#define KERNEL_WRAPPER_SETUP_H

#include <stdint.h>

/* Into `progress.options`. */
void setup_read_options(void);

/* Carries out the instructions of --setup on the guest's storage. Like Tezos' installer, it stops at one that fails, and the
 * guest runs anyway. */
void setup_apply(void);

/* Replaces the value at the path with a part of the file. Uses the arena. */
void setup_copy_out(const char *path, uint32_t path_len, uint32_t at, uint32_t len);

#endif
