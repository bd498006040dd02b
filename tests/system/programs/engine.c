#include "tests/system/programs/engine.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "rollup-kernel/host/kernel_compile.h"
#include "rollup-kernel/host/kernel_module.h"
#include "rollup-kernel/host/pvm_state.h"
#include "tests/system/machine/machine.h"
#include "tests/system/machine/shim.h"

#define WASM_BYTES_MAX (1u << 20)

static struct bytes wasm;
static struct kernel_module *compiled;
static void (*on_run)(int32_t level, const struct durable *state);

/* A file beside the programs replaces the build's. */
static const char *kernel_file(const char *name, const char *built)
{
    char *path;

    CHECK(asprintf(&path, "%s/%s", sim_programs_directory(), name) > 0);
    return access(path, F_OK) == 0 ? path : built;
}

struct bytes sim_kernel_wasm(void)
{
    if (compiled != NULL) return wasm;
    const char *source = kernel_file("kernel.wasm", SIM_KERNEL_WASM);
    const char *code = kernel_file("kernel.code", SIM_KERNEL_CODE);
    FILE *file = fopen(source, "rb");
    uint8_t *data = sim_allocate(WASM_BYTES_MAX);

    if (file == NULL) sim_fail("%s: cannot be read", source);
    wasm = (struct bytes){data, fread(data, 1, WASM_BYTES_MAX, file)};
    CHECK(fclose(file) == 0);
    compiled = kernel_compile_load(code, wasm);
    if (compiled == NULL) sim_fail("%s: cannot be loaded", code);
    return wasm;
}

void sim_on_kernel_run(void (*hook)(int32_t level, const struct durable *state))
{
    on_run = hook;
}

static int run(engine_entry *shared, struct engine_call *call)
{
    engine_entry *entry = kernel_module_entry(compiled);
    const struct pvm *pvm = call->context;

    (void)shared;
    /* The engine keeps its calls in a list of the real thread, so no task may block inside a run. */
    sim_task_pin();
    const int end = entry->run(entry, call);
    sim_task_unpin();
    if (end == ENGINE_RETURNED && on_run != NULL) on_run(pvm->level, pvm->durable);
    return end;
}

static enum status new_module(struct kernel_module **ret_module,
                              struct bytes packed,
                              char *ret_error,
                              size_t error_len)
{
    const struct bytes known = sim_kernel_wasm();

    if (packed.len < known.len || memcmp(packed.data, known.data, known.len) != 0) {
        (void)snprintf(ret_error, error_len, "the simulation runs only examples/payments");
        return ERR_MALFORMED;
    }
    *ret_module = compiled;
    return OK;
}

/* Machine code differs between computers, and the hash of a run must not. */
static uint8_t *serialize(size_t *ret_len, const struct kernel_module *module)
{
    (void)module;
    *ret_len = 1;
    return sim_allocate(1);
}

static struct kernel_module *deserialize(struct bytes code)
{
    (void)code;
    return compiled;
}

static engine_entry *entry_of(const struct kernel_module *module)
{
    static engine_entry shared = {run};

    (void)module;
    return &shared;
}

static struct kernel_module *retain(engine_entry *entry)
{
    (void)entry;
    return compiled;
}

static void close_module(struct kernel_module *module)
{
    (void)module;
}

SIM_SEAM(kernel_module_new, new_module);
SIM_SEAM(kernel_module_serialize, serialize);
SIM_SEAM(kernel_module_deserialize, deserialize);
SIM_SEAM(kernel_module_entry, entry_of);
SIM_SEAM(kernel_module_retain, retain);
SIM_SEAM(kernel_module_close, close_module);
