#include "tests/kernel/merger/guests.h"

#include <stdlib.h>

#include "rollup-kernel/host/wasmtime_api.h"

wasmtime_error_t *wasmtime_wat2wasm(const char *, size_t, wasm_byte_vec_t *);

const struct wrap_request default_request = {.steps = WRAPPED_STEPS,
                                             .level_seconds = WRAPPED_LEVEL_SECONDS};

char *format(const char *pattern, ...)
{
    va_list arguments;
    char *text;

    va_start(arguments, pattern);
    assert_true(vasprintf(&text, pattern, arguments) >= 0);
    va_end(arguments);
    return text;
}

const char *repeat(const char *piece, size_t count)
{
    static char *kept[8];
    static size_t next;
    const size_t len = strlen(piece);
    char **text = &kept[next++ % COUNT(kept)];

    *text = realloc(*text, len * count + 1);
    for (size_t i = 0; i < count; i++)
        memcpy(*text + i * len, piece, len);
    (*text)[len * count] = '\0';
    return *text;
}

struct bytes assemble(const char *text)
{
    wasm_byte_vec_t wasm;
    const wasmtime_error_t *error = wasmtime_wat2wasm(text, strlen(text), &wasm);

    if (error != NULL) {
        wasmtime_error_message(error, &wasm);
        fail_msg("%.*s", (int)u64_min(wasm.size, 400), wasm.data);
    }
    const struct bytes copy = {memcpy(malloc(wasm.size), wasm.data, wasm.size), wasm.size};

    wasm_byte_vec_delete(&wasm);
    return copy;
}

void release(struct bytes bytes)
{
    free((void *)(uintptr_t)bytes.data);
}

struct bytes wrap_or_fail(struct bytes guest, const struct wrap_request *request)
{
    struct error_line error;
    uint8_t *wrapped = NULL;
    size_t len = 0;

    if (wrap_kernel(&wrapped, &len, guest, request, &error) != OK) fail_msg("%s", error.text);
    return (struct bytes){wrapped, len};
}

/* Its own memory is from 1024 to 1280. */
static const char frame[] = IMPORT("read_input", "(param i32 i32 i32) (result i32)")
    IMPORT("store_write", "(param i32 i32 i32 i32 i32) (result i32)") IMPORT(
        "store_has",
        "(param i32 i32) (result i32)") "%s (data (i32.const 1024) \"/value\")"
                                        "(func $store (param i64)"
                                        "  (i64.store (i32.const 1040) (local.get 0))"
                                        "  (drop (call $store_write (i32.const 1024) (i32.const 6) "
                                        "(i32.const 0) (i32.const 1040) (i32.const 8))))"
                                        "%s"
                                        "(func (export \"kernel_run\")"
                                        "  (loop (br_if 1 (i32.eqz (call $read_input (i32.const "
                                        "1056) "
                                        "(i32.const 1088) (i32.const 64))))"
                                        "    (br_if 0 (i32.ne (i32.load8_u (i32.const 1088)) "
                                        "(i32.const 1))))"
                                        "  %s)";

struct bytes assemble_cases(const char *declarations, const char *const *cases, size_t count)
{
    char *functions, *calls;
    size_t functions_len, calls_len;
    FILE *functions_stream = open_memstream(&functions, &functions_len);
    FILE *calls_stream = open_memstream(&calls, &calls_len);

    for (size_t i = 0; i < count; i++) {
        fprintf(functions_stream, "(func $case%zu (result i64) %s)\n", i, cases[i]);
        fprintf(calls_stream,
                "(if (i32.eq (i32.load8_u (i32.const 1089)) (i32.const %zu))"
                "  (then (call $store (call $case%zu)) return))\n",
                i + 1, i);
    }
    fclose(functions_stream);
    fclose(calls_stream);
    char *text = format(frame, declarations, functions, calls);
    const struct bytes wasm = assemble(text);

    free(functions);
    free(calls);
    free(text);
    return wasm;
}

static void keep_debug(void *context, struct bytes text)
{
    struct rollup *rollup = context;
    const size_t len = u64_min(text.len, sizeof rollup->debug - 1 - rollup->debug_len);

    memcpy(rollup->debug + rollup->debug_len, text.data, len);
    rollup->debug_len += len;
    rollup->debug[rollup->debug_len] = '\0';
}

static void run_level(struct rollup *rollup, const struct bytes *message, size_t count)
{
    rollup->level++;
    pvm_begin(rollup->pvm, &(struct pvm_level){.level = rollup->level, .predecessor_timestamp = 6},
              message, count);
    if (pvm_finish(rollup->pvm) != PVM_LEVEL_DONE) fail_msg("%s", pvm_error(rollup->pvm));
}

void rollup_open(struct rollup *ret_rollup, struct bytes kernel)
{
    const struct pvm_options options = {
        .debug = keep_debug, .context = ret_rollup, .slow_vm_fallback = true};

    *ret_rollup =
        (struct rollup){.engine = engine_new(NULL), .is_wrapped = pack_is_wrapped(kernel)};
    engine_compile_in_memory(ret_rollup->engine);
    ret_rollup->pvm = pvm_new(&options, ret_rollup->engine, pvm_originate(kernel));
    if (ret_rollup->is_wrapped) run_level(ret_rollup, NULL, 0);
}

void rollup_close(struct rollup *rollup)
{
    pvm_close(rollup->pvm);
    engine_close(rollup->engine);
}

static struct wrapped_progress read_progress(struct rollup *rollup)
{
    struct wrapped_progress progress = {.magic = 0};
    struct bytes value;

    if (!rollup->is_wrapped) return progress;
    assert_true(
        durable_value(&value, pvm_durable(rollup->pvm), durable_path(WRAPPED_PROGRESS_PATH)));
    assert_int_equal(value.len, sizeof progress);
    memcpy(&progress, value.data, sizeof progress);
    return progress;
}

/* The message is the case's number plus one, because the wrapper's probe has zeros. A kernel that is not packed has no
 * committee, so L1 forces a direct message at once. */
struct ending rollup_run(struct rollup *rollup, size_t number)
{
    const uint8_t direct[] = {[1 + PVM_ADDRESS_BYTES] = WRAPPED_TAG_DIRECT, (uint8_t)(number + 1)};
    const size_t skipped = rollup->is_wrapped ? 0 : sizeof direct - 1;
    const struct wrapped_progress before = read_progress(rollup);
    const uint64_t traps = pvm_traps(rollup->pvm);
    struct bytes value;

    durable_delete(pvm_durable(rollup->pvm), durable_path("/value"));
    if (rollup->is_wrapped) /* so that each case has the same limits */
        durable_write(pvm_durable(rollup->pvm), durable_path(WRAPPED_PROGRESS_PATH),
                      offsetof(struct wrapped_progress, exceeded),
                      (struct bytes){(const uint8_t[4]){0}, 4});
    rollup->debug[rollup->debug_len = 0] = '\0';
    run_level(rollup, &(struct bytes){direct + skipped, sizeof direct - skipped}, 1);
    const struct wrapped_progress after = read_progress(rollup);
    struct ending ending = {.has_failed = pvm_traps(rollup->pvm) > traps, .steps = after.l1_work};

    if (ending.has_failed || after.traps > before.traps) ending.stop = WRAPPED_TRAPPED;
    if (strstr(rollup->debug, "step limit") != NULL) ending.stop = WRAPPED_STEP_LIMIT;
    if (strstr(rollup->debug, "recursion limit") != NULL) ending.stop = WRAPPED_DEPTH_LIMIT;
    if (strstr(rollup->debug, "memory or a table") != NULL) ending.stop = WRAPPED_SIZE_LIMIT;
    if (strstr(rollup->debug, "a host call") != NULL) ending.stop = WRAPPED_CALL_LIMIT;
    assert_int_equal(after.levels - before.levels,
                     after.misses > 0 ? after.misses - before.misses : rollup->is_wrapped);
    assert_int_equal(after.dropped_items - before.dropped_items, ending.stop > WRAPPED_TRAPPED);
    const bool has_value = durable_value(&value, pvm_durable(rollup->pvm), durable_path("/value"));

    if (has_value != (ending.stop == WRAPPED_RETURNED))
        fail_msg("case %zu ended with %d, and has %s value", number, ending.stop,
                 has_value ? "a" : "no");
    if (has_value) memcpy(&ending.value, value.data, sizeof ending.value);
    return ending;
}
