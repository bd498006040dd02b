/* A compiled kernel in a file:
 *
 *     Wasmtime's code (ELF) | "DSNCODE1" | BLAKE2b-256 of the kernel's wasm and of all before
 *
 * The hash detects damage and another kernel's file. It is no protection against somebody who can
 * write the file. */
#ifndef HOST_KERNEL_COMPILE_H
#define HOST_KERNEL_COMPILE_H

#include "common/format/format.h"
#include "rollup-kernel/host/kernel_module.h"

/* Compiles `wasm` into the file `output`, which appears whole or not at all. ERR_MALFORMED for a
 * kernel that a rollup would refuse, or ERR_IO, and one line about it in `ret_error`. */
enum status kernel_compile(const char *output,
                           struct bytes wasm,
                           char *ret_error,
                           size_t error_len);

/* Its second step, for the module of `wasm`. ERR_IO. */
enum status kernel_compile_write(const char *output,
                                 const struct kernel_module *module,
                                 struct bytes wasm,
                                 char *ret_error,
                                 size_t error_len);

/* What kernel_compile made of `wasm`. NULL when the file is missing, damaged or not for this
 * machine: compile it again. */
struct kernel_module *kernel_compile_load(const char *path, struct bytes wasm);

#endif
