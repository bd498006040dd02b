/* Refuses machine code that is so large that Wasmtime's compiler, Cranelift, may have got it wrong. Up to Wasmtime 51.0.0
 * it does not check two of its limits, and a kernel could leave its sandbox through either:
 *
 * - Jumps have 32 bits, and wrap at 2 GiB (GHSA-wpp4-fx5c-2pjv). Smaller code has no such distance.
 * - The number of a function's spill slot wraps near 2^24 (GHSA-grwg-pjfq-cww7). Wasmtime does not tell a frame's size,
 *   but each slot has a store. That takes at least 7 bytes at such offsets, so 4 MiB of code has under 600,000 slots.
 *
 * Without floats and SIMD a slot has 8 bytes, so these take 4.6 MiB. A stack of 8 MiB has that left, which it needs, because a
 * function touches its whole frame before it checks the stack limit.
 *
 * The kernel's own size bounds neither. A br_table with L labels that each move V locals takes 15 L V bytes of code. */
#ifndef HOST_KERNEL_CODE_H
#define HOST_KERNEL_CODE_H

#include "common/format/format.h"

#define KERNEL_CODE_BYTES_MAX          ((size_t)INT32_MAX)
#define KERNEL_CODE_FUNCTION_BYTES_MAX ((size_t)4 << 20)

/* What is too large in `image`, the ELF file that Wasmtime has made of a kernel, or NULL. */
const char *kernel_code_excess(struct bytes image);

#endif
