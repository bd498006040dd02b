/* The linear memories of kernels. Each run has a new instance, and mapping its memory anew costs as much as a short run. So the
 * start of a memory is cleared and kept for the next run of the same thread. */
#ifndef HOST_KERNEL_MEMORY_H
#define HOST_KERNEL_MEMORY_H

#include "rollup-kernel/host/wasmtime_api.h"

/* The configuration must ask for no guard pages. */
void kernel_memory_configure(wasm_config_t *config);

/* The errno of a memory that could not grow on this thread since the last call, or 0. Wasmtime tells only the kernel, as -1. */
int kernel_memory_take_failure(void);

#endif
