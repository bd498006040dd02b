#include "rollup-kernel/host/kernel_module.h"

#include <ctype.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "common/log.h"
#include "rollup-kernel/host/kernel_code.h"
#include "rollup-kernel/host/kernel_imports.h"
#include "rollup-kernel/host/kernel_memory.h"
#include "rollup-kernel/host/kernel_scan.h"

#define RUN_EXPORT "kernel_run"

/* A call takes at least 16 bytes, so a kernel cannot reach the 60,000 nested calls at which Octez'
 * interpreter stops. The calling thread must have this much stack to spare. */
#define STACK_BYTES_MAX ((size_t)896 * 1024)
_Static_assert(STACK_BYTES_MAX / 16 < 60000, "deeper than Octez");

/* For a run with `has_large_stack`, which gets a thread. wrap/README.md#depth has the reason for the size. */
#define LARGE_STACK_BYTES  ((size_t)1 << 30)
#define HOST_STACK_BYTES   ((size_t)8 << 20)

#define FAILURE_BYTES      512u

#define MEMORY_BYTES_MAX   ((int64_t)65536 * 65536)
#define TABLE_ELEMENTS_MAX 10000000
#define DEFAULT_LIMIT      (-1)

/* Address space in which a memory grows without being copied. */
#define RESERVED_BYTES ((uint64_t)256 << 20)

/* Wasmtime fixes the stack limit for a whole engine. */
struct runtime {
    wasm_engine_t *engine;
    wasmtime_linker_t *linker;
};

struct kernel_module {
    struct engine_entry entry; /* first: run() casts it back */
    const struct runtime *runtime;
    atomic_uint refs;
    wasmtime_module_t *code;
    wasmtime_instance_pre_t *linked;
    wasm_exporttype_vec_t exports;
    const wasm_byte_vec_t *memory_name; /* in `exports` */
};

/* Shared by all modules until the process ends. */
static pthread_once_t started = PTHREAD_ONCE_INIT;
static pthread_once_t large_started = PTHREAD_ONCE_INIT;
static struct runtime usual, large;

static int run(engine_entry *entry, struct engine_call *call);

static bool may_generate_code(void)
{
    void *page = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    CHECK(page != MAP_FAILED);
    const bool allowed = mprotect(page, 1, PROT_READ | PROT_EXEC) == 0;
    munmap(page, 1);
    return allowed;
}

static void disable_features(wasm_config_t *config)
{
    wasmtime_config_wasm_exceptions_set(config, false);
    wasmtime_config_wasm_function_references_set(config, false);
    wasmtime_config_wasm_gc_set(config, false);
    wasmtime_config_wasm_memory64_set(config, false);
    wasmtime_config_wasm_multi_memory_set(config, false);
    wasmtime_config_wasm_multi_value_set(config, false);
    wasmtime_config_wasm_relaxed_simd_set(config, false);
    wasmtime_config_wasm_simd_set(config, false);
    wasmtime_config_wasm_tail_call_set(config, false);
    wasmtime_config_wasm_threads_set(config, false);
    wasmtime_config_wasm_wide_arithmetic_set(config, false);
}

static void start_runtime(struct runtime *ret_runtime, size_t stack_bytes)
{
    wasm_config_t *config = wasm_config_new();

    disable_features(config);
    wasmtime_config_max_wasm_stack_set(config, stack_bytes);
    wasmtime_config_async_stack_size_set(config, stack_bytes); /* unused, but must not be less */
    /* Signal handlers and threads belong to the program. */
    wasmtime_config_signals_based_traps_set(config, false);
    wasmtime_config_parallel_compilation_set(config, false);
    /* Without signals the code checks each access, and the default reservation of 4 GiB is of no use. */
    wasmtime_config_memory_reservation_set(config, RESERVED_BYTES);
    wasmtime_config_memory_reservation_for_growth_set(config, RESERVED_BYTES);
    wasmtime_config_memory_guard_size_set(config, 0);
    wasmtime_config_memory_init_cow_set(config, false);
    kernel_memory_configure(config);
    if (!may_generate_code()) {
        log_warn("kernel: this process may not generate code, so kernels are interpreted and run "
                 "slowly; under systemd, set MemoryDenyWriteExecute=no");
        const wasmtime_error_t *error = wasmtime_config_target_set(config, "pulley64");
        CHECK(error == NULL);
    }
    ret_runtime->engine = wasm_engine_new_with_config(config);
    ret_runtime->linker = wasmtime_linker_new(ret_runtime->engine);
    kernel_imports_define(ret_runtime->linker);
}

static void start_wasmtime(void)
{
    start_runtime(&usual, STACK_BYTES_MAX);
}

static void start_large(void)
{
    start_runtime(&large, LARGE_STACK_BYTES);
}

/* Writes "WHAT: MESSAGE" as one printable line, and deletes the error. */
static void take_error(char *ret_line, size_t len, const char *what, wasmtime_error_t *error)
{
    wasm_byte_vec_t message;
    size_t kept = 0;

    wasmtime_error_message(error, &message);
    for (size_t i = 0; i < message.size; i++) {
        if (isgraph((unsigned char)message.data[i]))
            message.data[kept++] = message.data[i];
        else if (kept > 0 && message.data[kept - 1] != ' ')
            message.data[kept++] = ' ';
    }
    (void)snprintf(ret_line, len, "%s: %.*s", what, (int)kept, message.data);
    wasm_byte_vec_delete(&message);
    wasmtime_error_delete(error);
}

/* Octez' fast engine takes four kinds for a trap (lib_scoru_wasm/fast/exec.ml). Its interpreter raises an error where call_indirect
 * finds no function (lib_webassembly/exec/eval.ml). A table instruction out of bounds is only a trap there, but Wasmtime gives it the
 * same code. */
static enum engine_end classify(struct engine_call *call, const wasm_trap_t *trap)
{
    uint8_t code;

    if (!wasmtime_trap_code(trap, &code)) return ENGINE_FAILED;
    call->has_overflowed = code == WASMTIME_TRAP_CODE_STACK_OVERFLOW;
    switch (code) {
    case WASMTIME_TRAP_CODE_UNREACHABLE_CODE_REACHED:
    case WASMTIME_TRAP_CODE_MEMORY_OUT_OF_BOUNDS:
    case WASMTIME_TRAP_CODE_INTEGER_DIVISION_BY_ZERO:
    case WASMTIME_TRAP_CODE_BAD_SIGNATURE:
        return ENGINE_TRAPPED;
    case WASMTIME_TRAP_CODE_TABLE_OUT_OF_BOUNDS:
    case WASMTIME_TRAP_CODE_INDIRECT_CALL_TO_NULL:
        return ENGINE_STUCK;
    default:
        return ENGINE_FAILED;
    }
}

static wasmtime_error_t *instantiate_and_call(wasm_trap_t **ret_trap,
                                              bool *ret_has_started,
                                              const struct kernel_module *module,
                                              wasmtime_context_t *context,
                                              bool only_starts)
{
    wasmtime_instance_t instance;
    wasmtime_extern_t function;
    wasmtime_val_raw_t no_values;
    wasmtime_error_t *error =
        wasmtime_instance_pre_instantiate(module->linked, context, &instance, ret_trap);

    *ret_has_started = error == NULL && *ret_trap == NULL;
    if (!*ret_has_started || only_starts) return error;
    const bool found =
        wasmtime_instance_export_get(context, &instance, RUN_EXPORT, strlen(RUN_EXPORT), &function);
    CHECK(found);
    return wasmtime_func_call_unchecked(context, &function.of.func, &no_values, 0, ret_trap);
}

static enum engine_end cannot_run(struct engine_call *call, char *failure, const char *reason)
{
    (void)snprintf(failure, FAILURE_BYTES, "cannot run the kernel: %s", reason);
    call->error = failure;
    return ENGINE_NODE_ENDS;
}

/* `failure` has FAILURE_BYTES for `call->error`. */
static enum engine_end run_module(const struct kernel_module *module,
                                  struct engine_call *call,
                                  char *failure)
{
    struct kernel_imports imports = {.call = call, .memory_name = module->memory_name};
    wasmtime_store_t *store = wasmtime_store_new(module->runtime->engine, &imports, NULL);
    wasm_trap_t *trap = NULL;
    bool has_started;

    wasmtime_store_limiter(store, MEMORY_BYTES_MAX, TABLE_ELEMENTS_MAX, DEFAULT_LIMIT,
                           DEFAULT_LIMIT, DEFAULT_LIMIT);
    errno = 0;
    wasmtime_error_t *error = instantiate_and_call(
        &trap, &has_started, module, wasmtime_store_context(store), call->only_starts);
    enum engine_end end = imports.end;

    /* A lack of memory on this machine must not become a trap or a -1 in the rollup's state. */
    if (kernel_imports_check_shortage(&imports))
        end = cannot_run(call, failure, strerror(imports.shortage));
    if (end == ENGINE_RETURNED && trap != NULL)
        end = has_started ? classify(call, trap) : ENGINE_NOT_STARTED;
    if (end == ENGINE_RETURNED && error != NULL) {
        take_error(failure, FAILURE_BYTES, "cannot run the kernel", error);
        call->error = failure;
        end = ENGINE_NODE_ENDS;
    } else if (error != NULL) {
        wasmtime_error_delete(error);
    }
    if (trap != NULL) wasm_trap_delete(trap);
    wasmtime_store_delete(store);
    return end;
}

enum status kernel_module_check_start(const struct kernel_module *module,
                                      char *ret_error,
                                      size_t error_len)
{
    struct engine_call call = {.only_starts = true};
    char failure[FAILURE_BYTES];
    const enum engine_end end = run_module(module, &call, failure);

    if (end == ENGINE_RETURNED || end == ENGINE_SUSPENDED) return OK;
    (void)snprintf(ret_error, error_len, "%s",
                   call.error != NULL
                       ? call.error
                       : "the kernel traps before kernel_run, in a segment or its start function");
    return end == ENGINE_NOT_STARTED ? ERR_MALFORMED : ERR_IO;
}

static bool is_run_function(const wasm_exporttype_t *export)
{
    const wasm_byte_vec_t *name = wasm_exporttype_name(export);
    const wasm_externtype_t *type = wasm_exporttype_type(export);

    if (name->size != strlen(RUN_EXPORT) || memcmp(name->data, RUN_EXPORT, name->size) != 0 ||
        wasm_externtype_kind(type) != WASM_EXTERN_FUNC)
        return false;
    const wasm_functype_t *function = wasm_externtype_as_functype_const(type);
    return wasm_functype_params(function)->size == 0 && wasm_functype_results(function)->size == 0;
}

/* Returns the export that is missing, or NULL. */
static const char *find_exports(struct kernel_module *module)
{
    bool has_run = false;

    wasmtime_module_exports(module->code, &module->exports);
    for (size_t i = 0; i < module->exports.size; i++) {
        const wasm_exporttype_t *export = module->exports.data[i];

        has_run = has_run || is_run_function(export);
        if (wasm_externtype_kind(wasm_exporttype_type(export)) == WASM_EXTERN_MEMORY)
            module->memory_name = wasm_exporttype_name(export);
    }
    if (!has_run) return RUN_EXPORT " as a function without parameters or results";
    return module->memory_name == NULL ? "its memory" : NULL;
}

/* Takes `code`. NULL when its imports or exports are not those of a kernel. */
static struct kernel_module *link_module(const struct runtime *runtime,
                                         wasmtime_module_t *code,
                                         char *ret_error,
                                         size_t error_len)
{
    struct kernel_module *module = calloc(1, sizeof *module);

    CHECK(module != NULL);
    module->entry.run = run;
    module->runtime = runtime;
    atomic_init(&module->refs, 1);
    module->code = code;
    const char *missing = find_exports(module);
    wasmtime_error_t *error =
        wasmtime_linker_instantiate_pre(runtime->linker, code, &module->linked);

    if (error == NULL && missing == NULL) return module;
    if (error != NULL)
        take_error(ret_error, error_len, "the kernel imports what a rollup does not have", error);
    else
        (void)snprintf(ret_error, error_len, "the kernel does not export %s", missing);
    kernel_module_close(module);
    return NULL;
}

bool kernel_module_check(struct bytes wasm, char *ret_error, size_t error_len)
{
    static const uint8_t header[] = {0, 'a', 's', 'm', 1, 0, 0, 0};
    size_t offset;

    pthread_once(&started, start_wasmtime);
    if (wasm.len < sizeof header || memcmp(wasm.data, header, sizeof header) != 0) {
        (void)snprintf(ret_error, error_len, "the kernel is not a WebAssembly module (.wasm)");
        return false;
    }
    wasmtime_error_t *error = wasmtime_module_validate(usual.engine, wasm.data, wasm.len);
    if (error != NULL) {
        take_error(ret_error, error_len, "the kernel is not valid for a rollup", error);
        return false;
    }
    const char *feature = kernel_scan(&offset, wasm);
    if (feature != NULL)
        (void)snprintf(ret_error, error_len, "the kernel uses %s (at offset 0x%zx)", feature,
                       offset);
    return feature == NULL;
}

/* Wasmtime's validator reads compact imports although they are disabled. Only its compiler refuses them. */
static bool blames_kernel(const char *error)
{
    return strstr(error, "failed to parse WebAssembly module") != NULL;
}

/* Deletes `code` if it must not run. */
static bool keep_code(wasmtime_module_t *code, char *ret_error, size_t error_len)
{
    void *start;
    void *end;

    wasmtime_module_image_range(code, &start, &end);
    const char *excess =
        kernel_code_excess((struct bytes){start, (size_t)((uint8_t *)end - (uint8_t *)start)});

    if (excess == NULL) return true;
    (void)snprintf(ret_error, error_len, "cannot compile the kernel: %s", excess);
    wasmtime_module_delete(code);
    return false;
}

enum status kernel_module_new(struct kernel_module **ret_module,
                              struct bytes wasm,
                              char *ret_error,
                              size_t error_len)
{
    wasmtime_module_t *code;

    if (!kernel_module_check(wasm, ret_error, error_len)) return ERR_MALFORMED;
    wasmtime_error_t *error = wasmtime_module_new(usual.engine, wasm.data, wasm.len, &code);
    if (error != NULL) {
        take_error(ret_error, error_len, "cannot compile the kernel", error);
        return blames_kernel(ret_error) ? ERR_MALFORMED : ERR_IO;
    }
    /* Not ERR_MALFORMED, because Octez may run this kernel. */
    if (!keep_code(code, ret_error, error_len)) return ERR_IO;
    struct kernel_module *module = link_module(&usual, code, ret_error, error_len);
    if (module == NULL) return ERR_MALFORMED;
    *ret_module = module;
    return OK;
}

uint8_t *kernel_module_serialize(size_t *ret_len, const struct kernel_module *module)
{
    wasm_byte_vec_t code;
    const wasmtime_error_t *error = wasmtime_module_serialize(module->code, &code);

    CHECK(error == NULL);
    uint8_t *copy = malloc(code.size);
    CHECK(copy != NULL);
    memcpy(copy, code.data, code.size);
    *ret_len = code.size;
    wasm_byte_vec_delete(&code);
    return copy;
}

static struct kernel_module *deserialize(const struct runtime *runtime, struct bytes code)
{
    wasmtime_module_t *loaded;
    char unused[256];

    wasmtime_error_t *error =
        wasmtime_module_deserialize(runtime->engine, code.data, code.len, &loaded);
    if (error != NULL) {
        wasmtime_error_delete(error);
        return NULL;
    }
    if (!keep_code(loaded, unused, sizeof unused)) return NULL;
    return link_module(runtime, loaded, unused, sizeof unused);
}

struct kernel_module *kernel_module_deserialize(struct bytes code)
{
    pthread_once(&started, start_wasmtime);
    return deserialize(&usual, code);
}

struct large_run {
    struct kernel_module *module;
    struct engine_call *call;
    char *failure;
    enum engine_end end;
};

static void *run_on_thread(void *context)
{
    struct large_run *job = context;

    job->end = run_module(job->module, job->call, job->failure);
    return NULL;
}

/* The copy of the code and the stack exist only during the run, because no ordinary kernel needs them. */
static enum engine_end run_with_large_stack(const struct kernel_module *module,
                                            struct engine_call *call,
                                            char *failure)
{
    pthread_attr_t attributes;
    pthread_t thread;
    size_t len;

    pthread_once(&large_started, start_large);
    uint8_t *code = kernel_module_serialize(&len, module);
    struct large_run job = {
        .module = deserialize(&large, (struct bytes){code, len}), .call = call, .failure = failure};

    free(code);
    CHECK(pthread_attr_init(&attributes) == 0);
    CHECK(pthread_attr_setstacksize(&attributes, LARGE_STACK_BYTES + HOST_STACK_BYTES) == 0);
    const bool has_started =
        job.module != NULL && pthread_create(&thread, &attributes, run_on_thread, &job) == 0;

    if (has_started) CHECK(pthread_join(thread, NULL) == 0);
    CHECK(pthread_attr_destroy(&attributes) == 0);
    kernel_module_close(job.module);
    if (!has_started) return cannot_run(call, failure, "no memory for a stack of 1 GiB");
    if (call->has_overflowed) return cannot_run(call, failure, "it needs more than 1 GiB of stack");
    return job.end;
}

static int run(engine_entry *entry, struct engine_call *call)
{
    static _Thread_local char failure[FAILURE_BYTES];
    const struct kernel_module *module = (const struct kernel_module *)entry;

    return (int)(call->has_large_stack ? run_with_large_stack(module, call, failure)
                                       : run_module(module, call, failure));
}

engine_entry *kernel_module_entry(const struct kernel_module *module)
{
    return &module->entry;
}

struct kernel_module *kernel_module_retain(engine_entry *entry)
{
    struct kernel_module *module = (struct kernel_module *)(uintptr_t)entry;

    CHECK(entry->run == run);
    atomic_fetch_add(&module->refs, 1);
    return module;
}

void kernel_module_close(struct kernel_module *module)
{
    if (module == NULL || atomic_fetch_sub(&module->refs, 1) > 1) return;
    if (module->linked != NULL) wasmtime_instance_pre_delete(module->linked);
    wasm_exporttype_vec_delete(&module->exports);
    wasmtime_module_delete(module->code);
    free(module);
}
