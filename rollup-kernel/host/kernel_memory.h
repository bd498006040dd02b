/* The linear memories of kernels. Each run has a new instance, and mapping its memory anew costs as much as a short run. So one
 * small memory is cleared and kept for the next run of any thread. */
#ifndef HOST_KERNEL_MEMORY_H
#define HOST_KERNEL_MEMORY_H

#include "rollup-kernel/host/wasmtime_api.h"

/* The configuration must ask for no guard pages. */
void kernel_memory_configure(wasm_config_t *config);

#endif
