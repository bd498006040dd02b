/* The module smart_rollup_core for Wasmtime: each import forwards to struct engine_host. */
#ifndef HOST_KERNEL_IMPORTS_H
#define HOST_KERNEL_IMPORTS_H

#include "rollup-kernel/host/engine_abi.h"
#include "rollup-kernel/host/wasmtime_api.h"

/* The data of the store in which a kernel runs. */
struct kernel_imports {
    struct engine_call *call;
    const wasm_byte_vec_t *memory_name; /* of the kernel's export */
    bool has_memory;                    /* looked up at the first host call */
    wasmtime_extern_t memory;
    enum engine_end end; /* ENGINE_RETURNED unless a host function ended the run */
    int shortage;        /* an errno: this machine lacked memory for the kernel */
};

/* Call it whenever the kernel's code stops running, and clear errno before it goes on. Sets `shortage` and returns true if a
 * memory.grow or table.grow has failed for lack of memory on this machine. */
bool kernel_imports_check_shortage(struct kernel_imports *imports);

void kernel_imports_define(wasmtime_linker_t *linker);

#endif
