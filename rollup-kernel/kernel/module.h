/* The least that a file must be to take a kernel's place. It catches the wrong file, not a wrong program. */
#ifndef KERNEL_MODULE_H
#define KERNEL_MODULE_H

#include "common/format/format.h"

/* WebAssembly's magic and version, sections whose lengths (in their shortest form) add up, and among the exports the function
 * `kernel_run` and one memory. */
bool module_is_kernel(struct bytes wasm);

#endif
