/* Finds what Octez refuses in a kernel and Wasmtime's C API cannot switch off: floating point, even
 * in code that never runs, arithmetic in constant expressions, and tables that are too many or too large. */
#ifndef HOST_KERNEL_SCAN_H
#define HOST_KERNEL_SCAN_H

#include "common/format/format.h"

/* The name of the first such feature and its offset in the file, or NULL. `wasm` must have passed
 * validation as WebAssembly 2.0 without SIMD. */
const char *kernel_scan(size_t *ret_offset, struct bytes wasm);

#endif
