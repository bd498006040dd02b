#include "rollup-kernel/host/kernel_imports.h"

#include <errno.h>

#include "common/format/format.h"
#include "rollup-kernel/host/kernel_memory.h"

#define MODULE         "smart_rollup_core"
#define PARAMETERS_MAX 5u

enum function {
    READ_INPUT,
    WRITE_OUTPUT,
    WRITE_DEBUG,
    STORE_HAS,
    STORE_EXISTS,
    STORE_DELETE,
    STORE_DELETE_VALUE,
    STORE_COPY,
    STORE_MOVE,
    STORE_VALUE_SIZE,
    STORE_LIST_SIZE,
    STORE_GET_NTH_KEY,
    STORE_READ,
    STORE_WRITE,
    STORE_CREATE,
    STORE_GET_HASH,
    REVEAL_PREIMAGE,
    REVEAL_METADATA,
    REVEAL,
};

/* In the types, `i` is i32 and `I` is i64. */
static struct import {
    const char *name;
    const char *parameters;
    const char *result;
} functions[] = {
    [READ_INPUT] = {"read_input", "iii", "i"},
    [WRITE_OUTPUT] = {"write_output", "ii", "i"},
    [WRITE_DEBUG] = {"write_debug", "ii", ""},
    [STORE_HAS] = {"store_has", "ii", "i"},
    [STORE_EXISTS] = {"store_exists", "ii", "i"},
    [STORE_DELETE] = {"store_delete", "ii", "i"},
    [STORE_DELETE_VALUE] = {"store_delete_value", "ii", "i"},
    [STORE_COPY] = {"store_copy", "iiii", "i"},
    [STORE_MOVE] = {"store_move", "iiii", "i"},
    [STORE_VALUE_SIZE] = {"store_value_size", "ii", "i"},
    [STORE_LIST_SIZE] = {"store_list_size", "ii", "I"},
    [STORE_GET_NTH_KEY] = {"store_get_nth_key", "iiIii", "i"},
    [STORE_READ] = {"store_read", "iiiii", "i"},
    [STORE_WRITE] = {"store_write", "iiiii", "i"},
    [STORE_CREATE] = {"store_create", "iii", "i"},
    [STORE_GET_HASH] = {"__internal_store_get_hash", "iiii", "i"},
    [REVEAL_PREIMAGE] = {"reveal_preimage", "iiii", "i"},
    [REVEAL_METADATA] = {"reveal_metadata", "ii", "i"},
    [REVEAL] = {"reveal", "iiii", "i"},
};

static uint64_t forward(struct engine_call *call,
                        const struct import *import,
                        const wasmtime_val_raw_t *values)
{
    const struct engine_host *host = call->host;
    uint32_t words[PARAMETERS_MAX] = {0};

    for (size_t i = 0; import->parameters[i] != '\0'; i++) {
        words[i] = (uint32_t)values[i].i32;
    }
    switch ((enum function)(import - functions)) {
    case READ_INPUT:
        return host->read_input(call, words[0], words[1], words[2]);
    case WRITE_OUTPUT:
        return host->write_output(call, words[0], words[1]);
    case WRITE_DEBUG:
        host->write_debug(call, words[0], words[1]);
        return 0;
    case STORE_HAS:
        return host->store_has(call, words[0], words[1]);
    case STORE_EXISTS:
        return host->store_exists(call, words[0], words[1]);
    case STORE_DELETE:
        return host->store_delete(call, words[0], words[1]);
    case STORE_DELETE_VALUE:
        return host->store_delete_value(call, words[0], words[1]);
    case STORE_COPY:
        return host->store_copy(call, words[0], words[1], words[2], words[3]);
    case STORE_MOVE:
        return host->store_move(call, words[0], words[1], words[2], words[3]);
    case STORE_VALUE_SIZE:
        return host->store_value_size(call, words[0], words[1]);
    case STORE_LIST_SIZE:
        return host->store_list_size(call, words[0], words[1]);
    case STORE_GET_NTH_KEY:
        return host->store_get_nth_key(call, words[0], words[1], (uint64_t)values[2].i64, words[3],
                                       words[4]);
    case STORE_READ:
        return host->store_read(call, words[0], words[1], words[2], words[3], words[4]);
    case STORE_WRITE:
        return host->store_write(call, words[0], words[1], words[2], words[3], words[4]);
    case STORE_CREATE:
        return host->store_create(call, words[0], words[1], words[2]);
    case STORE_GET_HASH:
        return host->store_get_hash(call, words[0], words[1], words[2], words[3]);
    case REVEAL_PREIMAGE:
        return host->reveal_preimage(call, words[0], words[1], words[2], words[3]);
    case REVEAL_METADATA:
        return host->reveal_metadata(call, words[0], words[1]);
    case REVEAL:
        return host->reveal(call, words[0], words[1], words[2], words[3]);
    }
    return 0;
}

/* A host function ends a run with longjmp. That must not cross Wasmtime's frames, so it lands here. */
static enum engine_end forward_and_catch(struct engine_call *call,
                                         const struct import *import,
                                         wasmtime_val_raw_t *values)
{
    const int end = setjmp(call->end);

    if (end != ENGINE_RETURNED) return (enum engine_end)end;
    if (call->only_starts) return ENGINE_SUSPENDED;
    values[0].i64 = (int64_t)forward(call, import, values); /* an i32 is the low half */
    return ENGINE_RETURNED;
}

bool kernel_imports_check_shortage(struct kernel_imports *imports)
{
    const int failure = kernel_memory_take_failure();

    /* Tables come from malloc. Wasmtime's C API has no callback for them, so errno is the only trace. */
    if (errno == ENOMEM) imports->shortage = ENOMEM;
    if (failure != 0) imports->shortage = failure;
    return imports->shortage != 0;
}

static wasm_trap_t *on_call(void *import,
                            wasmtime_caller_t *caller,
                            wasmtime_val_raw_t *values,
                            size_t count)
{
    static const char ended[] = "ended by the host";
    wasmtime_context_t *context = wasmtime_caller_context(caller);
    struct kernel_imports *imports = wasmtime_context_get_data(context);

    (void)count;
    if (kernel_imports_check_shortage(imports)) return wasmtime_trap_new(ended, sizeof ended - 1);
    if (!imports->has_memory) {
        imports->has_memory = wasmtime_caller_export_get(
            caller, imports->memory_name->data, imports->memory_name->size, &imports->memory);
        CHECK(imports->has_memory);
    }
    /* The memory may have grown and moved since the last call. */
    imports->call->memory = wasmtime_memory_data(context, &imports->memory.of.memory);
    imports->call->memory_bytes = wasmtime_memory_data_size(context, &imports->memory.of.memory);
    imports->end = forward_and_catch(imports->call, import, values);
    errno = 0;
    return imports->end == ENGINE_RETURNED ? NULL : wasmtime_trap_new(ended, sizeof ended - 1);
}

static wasm_valtype_vec_t make_types(const char *letters)
{
    wasm_valtype_t *types[PARAMETERS_MAX] = {NULL};
    wasm_valtype_vec_t vector;
    const size_t count = strlen(letters);

    CHECK(count <= PARAMETERS_MAX);
    for (size_t i = 0; i < count; i++) {
        types[i] = wasm_valtype_new(letters[i] == 'I' ? WASM_I64 : WASM_I32);
    }
    wasm_valtype_vec_new(&vector, count, types);
    return vector;
}

void kernel_imports_define(wasmtime_linker_t *linker)
{
    for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        struct import *import = &functions[i];
        wasm_valtype_vec_t parameters = make_types(import->parameters);
        wasm_valtype_vec_t result = make_types(import->result);
        wasm_functype_t *type = wasm_functype_new(&parameters, &result);
        const wasmtime_error_t *error = wasmtime_linker_define_func_unchecked(
            linker, MODULE, strlen(MODULE), import->name, strlen(import->name), type, on_call,
            import, NULL);

        CHECK(error == NULL);
        wasm_functype_delete(type);
    }
}
