#include "tests/system/machine/shim.h"

#include "rollup-kernel/host/wasmtime_api.h"
#include "tests/system/machine/machine.h"

/* Weak, because not every program has the engine. */
extern __typeof__(wasmtime_func_call_unchecked) call_engine __asm__(
    "__real_wasmtime_func_call_unchecked") __attribute__((weak));

/* libgcc has a __wrap_pthread_create of its own, for split stacks, and the linker would prefer it to
 * one in the simulator. */
static int create_thread(pthread_t *ret_id,
                         const pthread_attr_t *attributes,
                         void *(*main)(void *),
                         void *argument)
{
    return sim_thread_create(ret_id, attributes, main, argument);
}

/* Wasmtime keeps a stack of its calls for each real thread, so calls of two tasks must not overlap. */
static wasmtime_error_t *call_kernel(wasmtime_context_t *context,
                                     const wasmtime_func_t *function,
                                     wasmtime_val_raw_t *values,
                                     size_t count,
                                     wasm_trap_t **ret_trap)
{
    sim_task_pin();
    wasmtime_error_t *error = call_engine(context, function, values, count, ret_trap);
    sim_task_unpin();
    return error;
}

SIM_SEAM(pthread_create, create_thread);
SIM_SEAM(wasmtime_func_call_unchecked, call_kernel);
