/* The simulated programs run one kernel, examples/payments, on the real WebAssembly engine. Compiling it would take longer
 * than a seed, so the build does that, and all processes share the code. */
#ifndef TESTS_SYSTEM_PROGRAMS_ENGINE_H
#define TESTS_SYSTEM_PROGRAMS_ENGINE_H

#include "rollup-kernel/host/pvm.h"

/* The kernel before it is packed. */
struct bytes sim_kernel_wasm(void);

/* Calls the hook after each complete run of the kernel, in the task that ran it. The hook may block. */
void sim_on_kernel_run(void (*hook)(int32_t level, const struct durable *state));

#endif
