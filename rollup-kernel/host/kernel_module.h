/* A kernel that Wasmtime has compiled, and the limits under which it runs. docs/build/kernel.md#the-engine
 * compares them with Octez. */
#ifndef HOST_KERNEL_MODULE_H
#define HOST_KERNEL_MODULE_H

#include "common/format/format.h"
#include "rollup-kernel/host/engine_abi.h"

struct kernel_module;

/* The part of kernel_module_new's checks that needs no compiler: all but imports and exports. */
bool kernel_module_check(struct bytes wasm, char *ret_error, size_t error_len);

/* Checks and compiles `wasm`. ERR_MALFORMED when a rollup would refuse it, or ERR_IO when this
 * machine cannot compile it; either comes with one line in `ret_error`. */
enum status kernel_module_new(struct kernel_module **ret_module,
                              struct bytes wasm,
                              char *ret_error,
                              size_t error_len);

/* Runs the segments and the start function, up to its first call of the host. ERR_MALFORMED if they trap, or ERR_IO. */
enum status kernel_module_check_start(const struct kernel_module *module,
                                      char *ret_error,
                                      size_t error_len);

/* The machine code, which the caller frees. */
uint8_t *kernel_module_serialize(size_t *ret_len, const struct kernel_module *module);

/* `code` must be the unchanged result of kernel_module_serialize, because it runs unchecked. NULL
 * when it was made for another CPU, or another version or configuration of Wasmtime. */
struct kernel_module *kernel_module_deserialize(struct bytes code);

/* Valid until the module is closed. */
engine_entry *kernel_module_entry(const struct kernel_module *module);

/* The module of an entry, which then needs one more kernel_module_close before it is freed. */
struct kernel_module *kernel_module_retain(engine_entry *entry);

void kernel_module_close(struct kernel_module *module); /* NULL is fine */

#endif
