/* The engine on small kernels in the text format: what it accepts, how runs end, and its cache.
 * The test runs with an empty PATH, so no compiler can help. */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "rollup-kernel/host/engine.h"
#include "rollup-kernel/host/kernel_compile.h"
#include "rollup-kernel/host/pvm.h"
#include "rollup-kernel/host/wasmtime_api.h"

wasmtime_error_t *wasmtime_wat2wasm(const char *, size_t, wasm_byte_vec_t *);

#define COUNT(array)       (sizeof(array) / sizeof(array)[0])
#define MEMORY             "(memory (export \"m\") 1)"
#define RUN(body)          "(func (export \"kernel_run\") " body ")"
#define KERNEL(body)       MEMORY RUN(body)
#define IMPORT(name, type) "(import \"smart_rollup_core\" \"" name "\" (func $host " type "))"
#define DEBUG              IMPORT("write_debug", "(param i32 i32)")
#define EXPECT(number)     " i32.const " #number " i32.ne if unreachable end "
#define RECURSE(depth)                                                                         \
    "(func $f (param i32) (if (local.get 0) (then (call $f (i32.sub (local.get 0) (i32.const " \
    "1))))))" KERNEL("i32.const " #depth " call $f")

/* Valid until the next call. */
static struct bytes assemble(const char *text)
{
    static wasm_byte_vec_t wasm;

    if (wasm.data != NULL) wasm_byte_vec_delete(&wasm);
    if (wasmtime_wat2wasm(text, strlen(text), &wasm) != NULL) fail_msg("bad text: %s", text);
    return (struct bytes){(const uint8_t *)wasm.data, wasm.size};
}

/* Ends the run with `end`, or else increments the last byte of the memory. */
static void write_debug(struct engine_call *call, uint32_t end, uint32_t unused)
{
    (void)unused;
    if (end != ENGINE_RETURNED) longjmp(call->end, (int)end);
    call->memory[call->memory_bytes - 1]++;
}

static uint32_t get_nth_key(struct engine_call *call,
                            uint32_t path,
                            uint32_t len,
                            uint64_t n,
                            uint32_t to,
                            uint32_t max)
{
    (void)call;
    return path == 1 && len == 2 && n == 0x300000004 && to == 5 && max == UINT32_MAX;
}

static uint64_t list_size(struct engine_call *call, uint32_t path, uint32_t len)
{
    (void)call;
    return (uint64_t)path << 32 | len;
}

static int run(engine_entry *entry)
{
    static const struct engine_host host = {
        .write_debug = write_debug, .store_get_nth_key = get_nth_key, .store_list_size = list_size};
    struct engine_call call = {.host = &host};

    return entry->run(entry, &call);
}

/* Twice, because a run must leave nothing behind. */
static void expect_end(enum engine_end expected, const char *text)
{
    struct kernel_module *module;
    char error[512];

    if (kernel_module_new(&module, assemble(text), error, sizeof error) != OK)
        fail_msg("%s: %s", text, error);
    for (int i = 0; i < 2; i++) {
        const int end = run(kernel_module_entry(module));
        if (end != (int)expected) fail_msg("%s: ended with %d, expected %d", text, end, expected);
    }
    kernel_module_close(module);
}

static void expect_refusal(const char *words, const char *text)
{
    struct kernel_module *module;
    char error[512] = "";

    if (kernel_module_new(&module, assemble(text), error, sizeof error) != ERR_MALFORMED ||
        strstr(error, words) == NULL || strchr(error, '\n') != NULL)
        fail_msg("%s: \"%s\", expected \"%s\"", text, error, words);
}

static void traps_and_failures_are_told_apart(void **state)
{
    (void)state;
    expect_end(ENGINE_TRAPPED, KERNEL("unreachable"));
    expect_end(ENGINE_RETURNED, KERNEL("i32.const 65532 i32.load drop"));
    expect_end(ENGINE_TRAPPED, KERNEL("i32.const 65533 i32.load drop"));
    expect_end(ENGINE_TRAPPED, KERNEL("i32.const 1 i32.const 0 i32.const 65536 memory.fill"));
    expect_end(ENGINE_TRAPPED, KERNEL("i32.const 1 i32.const 0 i32.rem_u drop"));
    expect_end(ENGINE_TRAPPED,
               "(table funcref (elem 0)) (func (param i32))" KERNEL("i32.const 0 call_indirect"));
    expect_end(ENGINE_STUCK, "(table 1 funcref)" KERNEL("i32.const 0 call_indirect"));
    expect_end(ENGINE_STUCK, "(table 1 funcref)" KERNEL("i32.const 1 call_indirect"));
    expect_end(ENGINE_NOT_STARTED, KERNEL("") "(data (i32.const 65536) \"x\")");
    expect_end(ENGINE_NOT_STARTED, KERNEL("unreachable") "(start 0)");
    expect_end(ENGINE_FAILED, KERNEL("i32.const 0x80000000 i32.const -1 i32.div_s drop"));
    expect_end(ENGINE_RETURNED, KERNEL("i32.const 0x80000000 i32.const -1 i32.rem_s drop"));
}

static void calls_memory_and_tables_are_limited(void **state)
{
    (void)state;
    expect_end(ENGINE_RETURNED, RECURSE(2000));
    expect_end(ENGINE_FAILED, RECURSE(59999));
    expect_end(ENGINE_RETURNED, KERNEL("i32.const 65535 memory.grow" EXPECT(1)));
    expect_end(ENGINE_RETURNED, KERNEL("i32.const 65536 memory.grow" EXPECT(-1)));
    expect_end(ENGINE_RETURNED, "(table 1 funcref)" KERNEL(
                                    "ref.null func i32.const 10000000 table.grow" EXPECT(-1)));
    expect_end(ENGINE_NODE_ENDS, "(table 10000001 funcref)" KERNEL(""));
}

#define LOAD(address) " i32.const " #address " i32.load8_u"
#define MARK(address) " i32.const " #address " i32.const 7 i32.store8 "
#define USE(address)  LOAD(address) EXPECT(0) MARK(address)
#define GROW(pages)   " i32.const " #pages " memory.grow drop "

static void each_run_has_a_fresh_memory(void **state)
{
    (void)state;
    for (unsigned page = 0; page < 40; page += 3) { /* where no earlier run has written */
        char text[512];

        (void)snprintf(text, sizeof text,
                       "(memory (export \"m\") 40)" RUN(
                           "i32.const %u i32.load" EXPECT(0) "i32.const %u i32.const 7 i32.store"),
                       page * 65536 + 5000, page * 65536 + 5000);
        expect_end(ENGINE_RETURNED, text);
    }
    expect_end(ENGINE_RETURNED, KERNEL(USE(0) USE(65535) GROW(2) USE(65536) USE(196607)));
    expect_end(ENGINE_RETURNED, KERNEL("memory.size" EXPECT(1)));
    expect_end(ENGINE_TRAPPED, KERNEL(USE(4096) "i32.const 65536 i32.load8_u drop"));
    expect_end(ENGINE_RETURNED, "(memory (export \"m\") 3)" RUN(USE(4096) USE(196607)));
    for (int i = 0; i < 2; i++) /* on both sides of what is kept */
        expect_end(ENGINE_RETURNED, KERNEL(GROW(300) USE(0xffffff) USE(0x1000000) USE(0x12cffff)));
    expect_end(ENGINE_RETURNED, KERNEL(USE(9) GROW(4096) USE(0x1000ffff) GROW(8192) LOAD(9)
                                           EXPECT(7) USE(0x3000ffff)));
}

/* Under ASan, too, malloc must fail instead of ending the test. */
const char *__asan_default_options(void); /* NOLINT(clang-diagnostic-reserved-identifier) */
const char *__asan_default_options(void)  /* NOLINT(clang-diagnostic-reserved-identifier) */
{
    return "allocator_may_return_null=1";
}

/* The kernel runs with 32 MiB of address space to spare, and then without a limit. */
static void expect_shortage(const char *text)
{
    struct kernel_module *module;
    struct rlimit usual;
    char line[512];

    expect_end(ENGINE_RETURNED, KERNEL(""));
    assert_int_equal(kernel_module_new(&module, assemble(text), line, sizeof line), OK);
    FILE *sizes = fopen("/proc/self/statm", "r");
    assert_true(sizes != NULL && fgets(line, sizeof line, sizes) != NULL && fclose(sizes) == 0);
    const rlim_t used = (rlim_t)(strtol(line, NULL, 10) * getpagesize());

    assert_int_equal(getrlimit(RLIMIT_AS, &usual), 0);
    assert_int_equal(setrlimit(RLIMIT_AS, &(struct rlimit){used + (32 << 20), usual.rlim_max}), 0);
    const int end = run(kernel_module_entry(module));
    assert_int_equal(setrlimit(RLIMIT_AS, &usual), 0);
    if (end != ENGINE_NODE_ENDS) fail_msg("%s: ended with %d", text, end);
    assert_int_equal(run(kernel_module_entry(module)), ENGINE_RETURNED);
    kernel_module_close(module);
}

#define GROW_TABLE " ref.null func i32.const 9999999 table.grow "

static void a_lack_of_memory_does_not_change_the_result(void **state)
{
    (void)state;
    expect_shortage(KERNEL(GROW(8192)));
    expect_shortage(KERNEL("i32.const 8192 memory.grow" EXPECT(1)));
    expect_shortage(DEBUG KERNEL(GROW(8192) "i32.const 0 i32.const 0 call $host"));
    expect_shortage("(table 1 funcref)" KERNEL(GROW_TABLE EXPECT(1)));
    expect_shortage(
        DEBUG "(table 1 funcref)" KERNEL(GROW_TABLE "drop i32.const 0 i32.const 0 call $host"));
}

static void host_functions_get_arguments_and_memory(void **state)
{
    (void)state;
    expect_end(ENGINE_SUSPENDED, DEBUG KERNEL("i32.const 2 i32.const 0 call $host unreachable"));
    expect_end(
        ENGINE_RETURNED,
        DEBUG "(func $s i32.const 0 i32.const 0 call $host) (start $s)" KERNEL(
            "i32.const 65535 i32.load8_u" EXPECT(1) "i32.const 8191 memory.grow drop call $s "
                                                    "i32.const 0x1fffffff i32.load8_u" EXPECT(1)));
    expect_end(ENGINE_RETURNED,
               IMPORT("store_get_nth_key", "(param i32 i32 i64 i32 i32) (result i32)")
                   KERNEL("i32.const 1 i32.const 2 i64.const 0x300000004 i32.const 5 i32.const -1 "
                          "call $host" EXPECT(1)));
    expect_end(ENGINE_RETURNED,
               IMPORT("store_list_size", "(param i32 i32) (result i64)") KERNEL(
                   "i32.const 1 i32.const 2 call $host i64.const 0x100000002 i64.eq" EXPECT(1)));
}

static void a_host_function_cannot_be_the_entry(void **state)
{
    (void)state;
    expect_refusal("kernel_run", DEBUG MEMORY "(export \"kernel_run\" (func $host))");
}

/* A kernel that ends with `count` times `item`. Valid until the next call. */
static const char *repeat(const char *kernel, const char *item, size_t count)
{
    static char text[2 << 20];

    assert_true(strlen(kernel) + count * strlen(item) < sizeof text);
    for (char *end = stpcpy(text, kernel); count > 0; count--)
        end = stpcpy(end, item);
    return text;
}

static void many_data_segments_do_not_abort_the_compiler(void **state)
{
    (void)state;
    expect_end(ENGINE_RETURNED,
               repeat(KERNEL(LOAD(9) EXPECT(120)), "(data (i32.const 9) \"x\")", 40000));
}

static void what_octez_refuses_is_refused(void **state)
{
    (void)state;
    expect_refusal("its memory", "(memory 1)" RUN(""));
    expect_refusal("kernel_run", KERNEL("(result i32) i32.const 0"));
    expect_refusal("store_nothing", IMPORT("store_nothing", "") KERNEL(""));
    expect_refusal("store_has", IMPORT("store_has", "(param i32)") KERNEL(""));
    expect_refusal("not valid", KERNEL("return_call 0"));
    expect_refusal("not valid", KERNEL("") "(memory 1)");
    expect_refusal("not valid", KERNEL("") "(tag)");
    expect_refusal("not valid", KERNEL("") "(type (struct))");
    expect_refusal("not valid", KERNEL("") "(type (func (result i32 i32)))");
    expect_refusal("not valid", KERNEL("atomic.fence"));
    expect_refusal("not valid", KERNEL("(local v128)"));
    expect_refusal("not valid", RUN("") "(memory (export \"m\") i64 1)");
    expect_refusal("not valid", KERNEL("unreachable i64.add128 unreachable"));
    expect_refusal("not valid", RUN("") "(memory (export \"m\") 1 (pagesize 1))");
    expect_refusal("compact", "(import \"m\" (item \"f\" (func)))" KERNEL(""));
    expect_end(ENGINE_RETURNED, repeat(KERNEL(""), "(table 1 funcref)", 100));
    expect_refusal("more than 100 tables", repeat(KERNEL(""), "(table 1 funcref)", 101));
    expect_end(ENGINE_RETURNED, KERNEL("") "(table 1 134217728 funcref)");
    expect_refusal("maximum above", KERNEL("") "(table 1 134217729 funcref)");
    expect_refusal("constant", KERNEL("") "(global i32 (i32.add (i32.const 1) (i32.const 1)))");
    expect_refusal("floating point", KERNEL("") "(type (func (result f32)))");
    expect_refusal("floating point", KERNEL("") "(global f64 (f64.const 0))");
    expect_refusal("floating point", KERNEL("(local f32)"));
}

/* The number 67 has the byte of f32.const. */
static void floats_are_found_behind_any_instruction(void **state)
{
    static const char *const integers[] = {"i64.const 67",
                                           "i64.const 0x8000000000000000",
                                           "i32.load offset=67 align=1",
                                           "i64.store32 offset=67 align=1",
                                           "br_table 0 0 0",
                                           "call_indirect",
                                           "select (result i32)",
                                           "memory.copy",
                                           "memory.fill",
                                           "memory.init 0",
                                           "data.drop 0",
                                           "table.copy",
                                           "table.init 0",
                                           "table.size",
                                           "ref.func 0",
                                           "ref.null extern",
                                           "i64.extend32_s",
                                           "i32.wrap_i64",
                                           "i64.extend_i32_u",
                                           "i64.rotr",
                                           "i64.ge_u"};
    static const char *const floats[] = {"f32.load",
                                         "f64.load",
                                         "f32.store",
                                         "f64.store",
                                         "f32.const 0",
                                         "f64.const 0",
                                         "f32.eq",
                                         "f64.ge",
                                         "f32.abs",
                                         "f64.copysign",
                                         "i32.trunc_f32_s",
                                         "i32.trunc_f64_u",
                                         "i64.trunc_f32_s",
                                         "f64.reinterpret_i64",
                                         "i64.trunc_sat_f64_u",
                                         "select (result f32)",
                                         "block (result f64) unreachable end"};
    static const char format[] =
        KERNEL("return %s return %s return") "(table 1 funcref) (elem func 0) (elem (i32.const 0) "
                                             "funcref (ref.null func)) (data \"C\")";
    char text[512];

    (void)state;
    for (size_t i = 0; i < COUNT(integers); i++) {
        (void)snprintf(text, sizeof text, format, integers[i], "");
        expect_end(ENGINE_RETURNED, text);
        for (size_t j = 0; j < COUNT(floats); j++) {
            (void)snprintf(text, sizeof text, format, integers[i], floats[j]);
            expect_refusal("floating point", text);
        }
    }
}

/* Runs `wasm` in a new engine; -1 when it is refused. */
static int run_cached(const char *cache, struct bytes wasm, bool may_compile)
{
    struct engine *engine = engine_new(cache);
    engine_entry *entry;
    const char *error;

    if (!may_compile) engine_stop_compiling(engine);
    const int end = engine_find(&entry, &error, engine, wasm) == OK ? run(entry) : -1;
    engine_close(engine);
    return end;
}

static ino_t inode(const char *path)
{
    struct stat found;

    assert_int_equal(stat(path, &found), 0);
    return found.st_ino;
}

static enum status find(struct engine *engine, const char *text, bool waits)
{
    engine_entry *entry;
    const char *error;
    const enum status status = engine_find(&entry, &error, engine, assemble(text));

    while (waits && engine_is_compiling(engine))
        usleep(ENGINE_POLL_US);
    return status;
}

static void a_loaded_kernel_neither_waits_for_another_nor_hides_its_failure(void **state)
{
    struct engine *engine = engine_new(NULL);

    (void)state;
    engine_compile_in_memory(engine);
    engine_use_thread(engine);
    assert_int_equal(find(engine, KERNEL(""), true), ENGINE_COMPILING);
    assert_int_equal(find(engine, KERNEL(""), false), OK);
    assert_int_equal(find(engine, MEMORY, false), ENGINE_COMPILING);
    assert_int_equal(find(engine, KERNEL(""), true), OK);
    assert_int_equal(find(engine, KERNEL(""), false), OK);
    assert_int_equal(find(engine, MEMORY, false), ERR_MALFORMED);
    engine_close(engine);
}

static void run_level(struct pvm *pvm)
{
    pvm_begin(pvm, &(struct pvm_level){.level = 1}, NULL, 0);
    assert_int_equal(pvm_finish(pvm), PVM_LEVEL_DONE);
}

static void a_machine_keeps_its_kernel_while_another_upgrades_many_times(void **state)
{
    struct engine *engine = engine_new(NULL);
    struct pvm *idle =
        pvm_new(&(struct pvm_options){0}, engine, pvm_originate(assemble(KERNEL("unreachable"))));
    struct pvm *busy = pvm_new(&(struct pvm_options){0}, engine, durable_new());
    char text[200];

    (void)state;
    engine_compile_in_memory(engine);
    run_level(idle);
    for (unsigned i = 0; i < 40; i++) { /* every other one traps, and the first ones come again */
        (void)snprintf(text, sizeof text, KERNEL("i32.const %u i32.const %u i32.div_u drop"),
                       i % 36, i % 2);
        durable_set(pvm_durable(busy), durable_path("/kernel/boot.wasm"), assemble(text));
        run_level(busy);
        assert_int_equal(pvm_traps(busy), i / 2 + 1);
    }
    run_level(idle);
    assert_int_equal(pvm_traps(idle), 2);
    pvm_close(idle);
    pvm_close(busy);
    engine_close(engine);
}

static void the_cache_is_used_and_repaired(void **state)
{
    char cache[] = "/tmp/dsn-engine-XXXXXX", path[128], hex[65], error[256];
    struct bytes wasm = assemble(KERNEL(""));
    struct digest digest;

    (void)state;
    assert_non_null(mkdtemp(cache));
    crypto_hash(&digest, &wasm, 1);
    hex_encode(hex, digest.bytes, sizeof digest.bytes);
    (void)snprintf(path, sizeof path, "%s/%s.cwasm", cache, hex);

    assert_int_equal(run_cached(cache, wasm, false), -1);
    assert_int_equal(run_cached(cache, wasm, true), ENGINE_RETURNED);
    const ino_t first = inode(path);
    assert_int_equal(run_cached(cache, wasm, false), ENGINE_RETURNED);
    assert_int_equal(inode(path), first);

    for (off_t len = 0; len <= 1000; len += 1000) {
        assert_int_equal(truncate(path, len), 0);
        assert_int_equal(run_cached(cache, wasm, false), ENGINE_RETURNED);
    }
    assert_int_equal(kernel_compile(path, assemble(KERNEL("unreachable")), error, sizeof error),
                     OK);
    assert_int_equal(run_cached(cache, assemble(KERNEL("")), false), ENGINE_RETURNED);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(cache), 0);
}

/* What systemd's MemoryDenyWriteExecute does to mprotect. */
static bool forbid_generated_code(void)
{
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_mprotect, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[2])),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, PROT_EXEC, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog program = {COUNT(filter), filter};

    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(traps_and_failures_are_told_apart),
        cmocka_unit_test(calls_memory_and_tables_are_limited),
        cmocka_unit_test(each_run_has_a_fresh_memory),
        cmocka_unit_test(a_lack_of_memory_does_not_change_the_result),
        cmocka_unit_test(host_functions_get_arguments_and_memory),
        cmocka_unit_test(a_host_function_cannot_be_the_entry),
        cmocka_unit_test(what_octez_refuses_is_refused),
        cmocka_unit_test(floats_are_found_behind_any_instruction),
        cmocka_unit_test(a_loaded_kernel_neither_waits_for_another_nor_hides_its_failure),
        cmocka_unit_test(a_machine_keeps_its_kernel_while_another_upgrades_many_times),
        cmocka_unit_test(the_cache_is_used_and_repaired),
    };
    const struct CMUnitTest slow_tests[] = {
        cmocka_unit_test(many_data_segments_do_not_abort_the_compiler),
    };

    if (argc > 1 && strcmp(argv[1], "--slow") == 0)
        return cmocka_run_group_tests(slow_tests, NULL, NULL);
    if (argc > 1 && strcmp(argv[1], "--no-generated-code") == 0 && !forbid_generated_code()) {
        perror("SKIPPED: seccomp");
        return 77;
    }
    setenv("PATH", "/nonexistent", 1);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
