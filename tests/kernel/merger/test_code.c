/* Rewritten code. Each case runs bare and wrapped, and both must end as the table says. Then the limits of a wrapped guest. */
#include <stdlib.h>

#include "rollup-kernel/host/kernel_module.h"
#include "rollup-kernel/host/pvm_state.h"
#include "rollup-kernel/host/wrap/merge.h"
#include "tests/kernel/merger/guests.h"

/* In the place of a value: the bare guest traps, and the wrapped one stops, or also traps in the engine. */
#define STOPS      INT64_C(-1001)
#define FAILS      INT64_C(-1002)
#define UNDONE     INT64_C(-1003) /* Tezos would stop for good */

#define I(number)  " i32.const " #number " "
#define L(number)  " i64.const " #number " "
#define WIDEN      " i64.extend_i32_s "
#define LOAD(at)   I(at) " i64.load8_u "
#define UNARY      " (param i64) (result i64) "
#define CALL(at)   L(20) I(at) " call_indirect $first (type $unary) "
#define OTHER(at)  L(20) I(at) " call_indirect $second (type $same) "
#define HIDDEN(at) I(at) " call $identity "

struct row {
    int64_t expected;
    const char *code;
};

static void expect_ending(const struct row *row, struct ending ending, bool is_wrapped)
{
    const bool traps = row->expected == STOPS || row->expected == FAILS || row->expected == UNDONE;
    const bool fails = is_wrapped ? row->expected == FAILS : traps;
    const enum wrapped_stop stop =
        is_wrapped && row->expected == UNDONE ? WRAPPED_CALL_LIMIT : WRAPPED_TRAPPED;

    if (ending.stop != (traps ? stop : WRAPPED_RETURNED) || ending.has_failed != fails ||
        (!traps && ending.value != row->expected))
        fail_msg("%s, %s: stop %d, engine's trap %d, value %lld", row->code,
                 is_wrapped ? "wrapped" : "bare", ending.stop, ending.has_failed,
                 (long long)ending.value);
}

static void compare(const char *declarations, const struct row *rows, size_t count)
{
    const char *cases[UINT8_MAX];
    struct rollup rollup;

    assert_true(count <= COUNT(cases));
    for (size_t i = 0; i < count; i++)
        cases[i] = rows[i].code;
    const struct bytes guest = assemble_cases(declarations, cases, count);
    const struct bytes kernels[] = {guest, wrap_or_fail(guest, &default_request)};

    for (size_t k = 0; k < COUNT(kernels); k++) {
        rollup_open(&rollup, kernels[k]);
        for (size_t i = 0; i < count; i++)
            expect_ending(&rows[i], rollup_run(&rollup, i), rollup.is_wrapped);
        rollup_close(&rollup);
        release(kernels[k]);
    }
}

static const struct row control_rows[] = {
    {7, "global.get $started"},
    {STOPS, "unreachable"},
    {STOPS, "call $trap_i32 i64.load offset=70000"},
    {STOPS, "call $trap_deeper" I(-1) "i64.load"},
    {STOPS, "call $trap_reference drop" L(1)},
    {UNDONE, I(1024) I(-1) "call $reveal_metadata drop" I(-1) "i64.load"},
    {1, I(0) "call $choose"},
    {2, I(1) "call $choose"},
    {3, I(9) "call $choose"},
    {5, "block (result i64)" L(4) L(5) I(1) "br_if 1 drop end"},
    {6, "loop block" L(6) "return end end unreachable"},
    {8, I(0) "if (result i64) unreachable else" L(8) "end"},
    {9, L(9) "return i32.div_s drop loop call $trap_i32 br_table 0 0 end i64.add"},
    {2, L(1) L(2) I(0) "select (result i64)"},
    {-128, L(128) "i64.extend8_s"},
    {100, "(local i64 i32) loop" I(0) "local.set 1 loop local.get 0" L(
              1) "i64.add local.set 0"
                 " local.get 1 call $identity" I(1) "i32.add local.tee 1" I(
                     10) "i32.lt_u br_if 0 end"
                         " local.get 0" L(100) "i64.lt_u br_if 0 end local.get 0"},
    {-3, I(-7) HIDDEN(2) "i32.div_s" WIDEN},
    {7, I(-7) I(-1) "i32.div_s" WIDEN},
    {-3, L(-7) HIDDEN(2) WIDEN "i64.div_s"},
    {1, L(7) HIDDEN(2) WIDEN "i64.rem_u"},
    {0, I(0x80000000) I(-1) "i32.rem_s" WIDEN},
    {0, I(0x80000000) I(-1) "i32.div_u" WIDEN},
    {0, L(0x8000000000000000) L(-1) "i64.rem_s"},
    {INT32_MIN, I(0x80000000) HIDDEN(1) "i32.div_s" WIDEN},
    {STOPS, I(0x80000000) I(-1) "i32.div_s" WIDEN},
    {STOPS, L(0x8000000000000000) L(-1) "i64.div_s"},
    {STOPS, I(1) I(0) "i32.div_s" WIDEN},
    {STOPS, I(1) HIDDEN(0) "i32.div_u" WIDEN},
    {STOPS, I(1) I(0) "i32.rem_s" WIDEN},
    {STOPS, I(1) I(0) "i32.rem_u" WIDEN},
    {STOPS, L(1) L(0) "i64.div_s"},
    {STOPS, L(1) L(0) "i64.div_u"},
    {STOPS, L(1) L(0) "i64.rem_s"},
    {STOPS, L(1) "block (result i64)" L(0) I(1) "br_if 0 drop" L(5) "end i64.rem_u"},
    {21, L(20) I(1) "call_indirect" UNARY},
    {STOPS, L(20) I(0) "call_indirect" UNARY},
    {STOPS, L(20) I(2) "call_indirect" UNARY},
    {STOPS, L(20) I(3) "call_indirect" UNARY},
    {STOPS, L(20) I(4) "call_indirect" UNARY},
};

static void control_and_division(void **state)
{
    (void)state;
    compare(
        IMPORT("reveal_metadata",
               "(param i32 i32) (result i32)") "(memory (export \"any name\") 1) (global $started "
                                               "(mut i64) (i64.const 0))"
                                               "(func $start (global.set $started (i64.const 7))) "
                                               "(start $start)"
                                               "(table 4 funcref) (elem (i32.const 1) $next $start)"
                                               "(func $next" UNARY "local.get 0" L(
                                                   1) "i64.add)"
                                                      "(func $identity (param i32) "
                                                      "(result i32) local.get 0)"
                                                      "(func $trap_i32 (result i32) "
                                                      "unreachable)"
                                                      "(func $trap_deeper call $trap_i32 "
                                                      "drop)"
                                                      "(func $trap_reference (result "
                                                      "funcref) unreachable)"
                                                      "(func $choose (param i32) (result "
                                                      "i64) block (result i64) block "
                                                      "(result i64)" L(
                                                          1) "local.get 0 br_table 2 1 0 "
                                                             "end" L(2) "i64.add return "
                                                                        "end" L(1) "i64."
                                                                                   "add)",
        control_rows, COUNT(control_rows));
}

static void memory(void **state)
{
    static const struct row rows[] = {
        {0, I(0) "i64.load"},
        {'b', LOAD(17)},
        {'z', I(65000) "i64.load8_u offset=535"},
        {5, I(8) L(5) "i64.store offset=32" LOAD(40)},
        {FAILS, LOAD(65536)},
        {FAILS, I(65529) L(5) "i64.store" L(1)},
        {FAILS, LOAD(0xffe50000)},
        {FAILS, I(-1) "i64.load8_u offset=1"},
        {STOPS, I(0) "i64.load8_u offset=0xffe50000"},
        {STOPS, I(0) L(1) "i64.store offset=0xffffffff" L(1)},
        {1, "memory.size" WIDEN},
        {1, I(2) "memory.grow" WIDEN},
        {3, I(2) "memory.grow drop memory.size" WIDEN},
        {-1, I(3) "memory.grow" WIDEN},
        {-1, I(-1) "memory.grow" WIDEN},
        {1, I(3) "memory.grow drop" I(0) "memory.grow" WIDEN},
        {9, I(1) "memory.grow drop" I(131071) I(9) I(1) "memory.fill" LOAD(131071)},
        {'c', I(40) I(16) I(3) "memory.copy" LOAD(42)},
        {1, I(65536) I(65536) I(0) "memory.copy" L(1)},
        {STOPS, I(65535) I(0) I(2) "memory.copy" L(1)},
        {STOPS, I(0) I(65535) I(2) "memory.copy" L(1)},
        {STOPS, I(0xffe50000) I(0) I(1) "memory.copy" L(1)},
        {STOPS, I(0) I(0xffe50000) I(1) "memory.copy" L(1)},
        {STOPS, I(8) I(8) I(-1) "memory.copy" L(1)},
        {STOPS, I(65537) I(0) I(0) "memory.fill" L(1)},
        {STOPS, I(-1) I(0) I(2) "memory.fill" L(1)},
        {'r', I(40) I(1) I(2) "memory.init $passive" LOAD(41)},
        {1, I(0) I(0) I(0) "memory.init $active" L(1)},
        {STOPS, I(0) I(0) I(1) "memory.init $active" L(1)},
        {STOPS, I(0) I(2) I(2) "memory.init $passive" L(1)},
        {STOPS, I(65535) I(0) I(2) "memory.init $passive" L(1)},
        {STOPS, I(0xffe50000) I(0) I(1) "memory.init $passive" L(1)},
        {STOPS, "data.drop $passive" I(0) I(0) I(1) "memory.init $passive" L(1)},
        {'p', "data.drop $active" I(0) I(0) I(1) "memory.init $passive" LOAD(0)},
    };

    (void)state;
    compare("(memory (export \"memory\") 1 3) (data $active (i32.const 16) \"abc\")"
            "(data $passive \"pqr\") (data (i32.const 65535) \"z\")",
            rows, COUNT(rows));
}

static void tables_and_references(void **state)
{
    static const struct row rows[] = {
        {21, CALL(0)},
        {40, OTHER(1)},
        {STOPS, OTHER(0)},
        {STOPS, CALL(1)},
        {STOPS, CALL(2)},
        {STOPS, CALL(3)},
        {STOPS, CALL(-1)},
        {0, I(1024) I(6) I(1) "call_indirect $first (param i32 i32) (result i32)" WIDEN},
        {STOPS, I(0) "call_indirect $first (result i64)"},
        {17, I(2) "global.get $reference table.set $first" CALL(2)},
        {19, I(2) "ref.func $exported table.set $first" CALL(2)},
        {40, I(2) I(1) "table.get $second table.set $first" CALL(2)},
        {STOPS, I(0) "ref.null func table.set $first" CALL(0)},
        {STOPS, I(3) "ref.null func table.set $first" L(1)},
        {1, I(2) "table.get $first ref.is_null" WIDEN},
        {STOPS, I(3) "table.get $first ref.is_null" WIDEN},
        {3, "table.size $first" WIDEN},
        {21, "ref.func $next" I(2) "table.grow $first drop" CALL(4)},
        {2, "ref.null func" I(2) "table.grow $second" WIDEN},
        {-1, "ref.null func" I(3) "table.grow $second" WIDEN},
        {-1, "ref.null func" I(-1) "table.grow $first" WIDEN},
        {40, I(1) "ref.func $twice" I(2) "table.fill $first" CALL(2)},
        {STOPS, I(2) "ref.null func" I(2) "table.fill $first" L(1)},
        {40, I(1) I(0) I(2) "table.copy $first $second" CALL(2)},
        {STOPS, I(0) I(0) I(3) "table.copy $first $second" L(1)},
        {STOPS, I(0) I(0) I(3) "table.copy $second $first" L(1)},
        {40, I(0) I(1) I(1) "table.init $second $passive" OTHER(0)},
        {STOPS, I(0) I(1) I(2) "table.init $second $passive" L(1)},
        {STOPS, I(1) I(0) I(2) "table.init $second $passive" L(1)},
        {STOPS, I(0) I(0) I(1) "table.init $first $active" L(1)},
        {STOPS, I(0) I(0) I(1) "table.init $first $declared" L(1)},
        {STOPS, "elem.drop $passive" I(0) I(0) I(1) "table.init $first $passive" L(1)},
    };

    (void)state;
    compare("(memory (export \"memory\") 1) (type $unary (func" UNARY ")) (type $same (func" UNARY
            "))"
            "(table $first 3 funcref) (table $second 2 4 funcref)"
            "(elem $active (i32.const 0) $next $store_has)"
            "(elem (table $second) (i32.const 0) funcref (ref.null func) (ref.func $twice))"
            "(elem $passive func $next $twice) (elem $declared declare func $next)"
            "(global $reference funcref (ref.func $less)) (export \"import\" (func $store_has))"
            "(func $next (type $same) local.get 0" L(
                1) "i64.add)"
                   "(func $twice (type $unary) local.get 0" L(
                       2) "i64.mul)"
                          "(func $less" UNARY
                          "local.get 0" L(3) "i64.sub)"
                                             "(func $exported (export \"other\")" UNARY
                                             "local.get 0" L(1) "i64.sub)",
            rows, COUNT(rows));
}

/* ---- limits ---------------------------------------------------------------------------------- */

static void open_wrapped(struct rollup *ret_rollup, struct bytes guest, uint64_t steps)
{
    const struct bytes wrapped = wrap_or_fail(guest, &(struct wrap_request){.steps = steps});

    rollup_open(ret_rollup, wrapped);
    release(wrapped);
    release(guest);
}

static void expect_stop(struct rollup *rollup, size_t number, enum wrapped_stop stop)
{
    const struct ending ending = rollup_run(rollup, number);

    if (ending.stop != stop || ending.has_failed)
        fail_msg("case %zu: stop %d, expected %d; engine's trap %d", number, ending.stop, stop,
                 ending.has_failed);
}

#define TIMES(count, code)      \
    "(local $i i32) loop " code \
    " local.get $i" I(1) "i32.add local.tee $i" I(count) "i32.lt_u br_if 0 end" L(1)

/* Each would end if its work were free. */
static void all_work_counts(void **state)
{
    static const char *const cases[] = {
        TIMES(1000000, ""),
        TIMES(2000, "call $straight"),
        TIMES(2000, "call $locals"),
        TIMES(2000, I(0) "call_indirect"),
        TIMES(2000, "call $blocks"),
        TIMES(20000, "call $short"),
        TIMES(2000, I(1024) I(6) "call $store_has drop"),
        TIMES(20, I(2048) I(0) I(60000) "memory.fill"),
        TIMES(20, I(2048) I(0) I(60000) "memory.copy"),
        TIMES(2000, I(2048) I(0) I(200) "memory.init $data"),
        TIMES(200, I(1) "ref.null func" I(1999) "table.fill"),
        TIMES(200, I(1) I(1) I(1999) "table.copy"),
        "ref.null func" I(1000000) "table.grow" WIDEN,
        I(1000) "memory.grow" WIDEN,
        I(20) "call $tree" L(1),
    };
    char *declarations = format(
        "(memory (export \"memory\") 1) (table 2000 funcref) (elem (i32.const 0) $straight_target)"
        "(data $data \"%s\") (func $straight %s) (func $straight_target %s) (func $short %s)"
        "(func $locals (local %s)) (func $blocks %s i32.const 0 br_table 0 499 %s)"
        "(func $tree (param i32) local.get 0 if local.get 0" I(1) "i32.sub local.tee 0 call $tree"
                                                                  " local.get 0 call $tree end)",
        repeat("x", 200), repeat("nop ", 1000), repeat("nop ", 1000), repeat("nop ", 100),
        repeat("i64 ", 5000), repeat("block ", 500), repeat("end ", 500));
    struct rollup rollup;

    (void)state;
    open_wrapped(&rollup, assemble_cases(declarations, cases, COUNT(cases)), 1500000);
    for (size_t i = 0; i < COUNT(cases); i++)
        expect_stop(&rollup, i, WRAPPED_STEP_LIMIT);
    rollup_close(&rollup);
    free(declarations);
}

/* Tezos would give the guest these sizes, so it must not see a failure. */
static void growth_beyond_the_engine_stops_the_guest(void **state)
{
    static const char *const cases[] = {
        I(32738) "memory.grow" WIDEN, "ref.null func" I(9999999) "table.grow" WIDEN,
        I(32739) "memory.grow" WIDEN, "ref.null func" I(10000000) "table.grow" WIDEN,
        I(65535) "memory.grow" WIDEN, "ref.null func" I(-2) "table.grow" WIDEN,
    };
    struct rollup rollup;

    (void)state;
    open_wrapped(
        &rollup,
        assemble_cases("(memory (export \"memory\") 1) (table 1 funcref)", cases, COUNT(cases)),
        WRAPPED_STEPS);
    for (size_t i = 0; i < COUNT(cases); i++)
        expect_stop(&rollup, i, i < 2 ? WRAPPED_RETURNED : WRAPPED_SIZE_LIMIT);
    rollup_close(&rollup);
}

static void steps_are_close_to_instructions(void **state)
{
    char *skips = format(TIMES(100000, I(0) "if %s end"), repeat("nop ", 5000));
    const char *const cases[] = {L(1),
                                 TIMES(100000, ""),
                                 skips,
                                 "unreachable",
                                 TIMES(100000, "") "unreachable",
                                 I(65536) "memory.grow" WIDEN};
    uint64_t steps[COUNT(cases)];
    struct rollup rollup;

    (void)state;
    open_wrapped(&rollup, assemble_cases("(memory (export \"memory\") 1)", cases, COUNT(cases)),
                 WRAPPED_STEPS);
    for (size_t i = 0; i < COUNT(cases); i++)
        steps[i] = rollup_run(&rollup, i).steps;
    /* An iteration has 7 instructions, and its check has 9. */
    assert_in_range((steps[1] - steps[0]) / 100000, 16, 20);
    assert_in_range((steps[2] - steps[0]) / 100000, 18, 35);
    /* A trap costs what was done before it. */
    assert_in_range(steps[3], 1, steps[0]);
    assert_in_range((steps[4] - steps[3]) / 100000, 16, 20);
    /* A refusal is free. */
    assert_int_equal(rollup_run(&rollup, 5).value, -1);
    assert_in_range(steps[5], steps[0], steps[0] + 1000);
    rollup_close(&rollup);
    free(skips);
}

/* Loads into 2,000 locals, and uses them after the call, so that the compiler must keep them in the frame. */
static char *keep_locals(void)
{
    char *text;
    size_t len;
    FILE *stream = open_memstream(&text, &len);

    fprintf(stream, "(local %s)", repeat("i64 ", 2000));
    for (int i = 0; i < 2000; i++)
        fprintf(stream, "(local.set %d (i64.load offset=%d (i32.const 0)))", i, 8 * i);
    fprintf(stream, "call $locals");
    for (int i = 0; i < 2000; i++)
        fprintf(stream, "(i64.store offset=%d (i32.const 8) (local.get %d))", 8 * i, i);
    fclose(stream);
    return text;
}

static void recursion_stops_before_the_stack_ends(void **state)
{
    static const char *const cases[] = {
        "call $direct" L(1),
        "call $indirect" L(1),
        "call $locals" L(1),
        "call $operands",
        "call $sum",
        I(3000) "call $down" L(1),
        TIMES(100000, I(3) "call $down"),
    };
    char *locals = keep_locals();
    char *declarations =
        format("(memory (export \"memory\") 1) (table funcref (elem $indirect))"
               "(func $direct call $direct) (func $indirect i32.const 0 call_indirect)"
               "(func $locals %s) (func $operands (result i64) %s call $operands %s)"
               "(func $sum (result i64) (local i64) %s call $sum local.get 0 i64.rotl)"
               "(func $source (result i64) i32.const 0 i64.load)"
               "(func $down (param i32) local.get 0 if local.get 0" I(1) "i32.sub call $down end)",
               locals, repeat("call $source ", 500), repeat("i64.rotl ", 500),
               repeat("local.get 0 call $source i64.rotl local.set 0 ", 500));
    struct rollup rollup;

    (void)state;
    open_wrapped(&rollup, assemble_cases(declarations, cases, COUNT(cases)), WRAPPED_STEPS);
    rollup.pvm->options.slow_vm_fallback = false; /* a larger stack would hide a low estimate */
    for (size_t i = 0; i < COUNT(cases); i++)
        expect_stop(&rollup, i, i < 5 ? WRAPPED_DEPTH_LIMIT : WRAPPED_RETURNED);
    rollup_close(&rollup);
    free(declarations);
    free(locals);
}

/* `$deep` calls itself so many times. It stores the same 1,000 products before and after the call, and the optimizer keeps them in
 * the frame, which is then six times its estimate. */
static char *keep_products(void)
{
    char *text;
    size_t len;
    FILE *stream = open_memstream(&text, &len);

    fprintf(stream, "(memory (export \"memory\") 1) (func $deep (param $left i64)");
    for (int half = 0; half < 2; half++) {
        if (half == 1)
            fprintf(stream, "local.get 0 i64.eqz br_if 0 local.get 0" L(1) "i64.sub call $deep");
        for (int i = 0; i < 1000; i++)
            fprintf(
                stream,
                " (i64.store offset=%d (i32.const 2048) (i64.mul (local.get 0) (i64.const %d)))",
                8 * i, 1001 + 2 * i);
    }
    fprintf(stream, ")");
    fclose(stream);
    return text;
}

static void a_frame_beyond_its_estimate_changes_no_result(void **state)
{
    static const char *const cases[] = {L(300) "call $deep" I(2048) "i64.load",
                                        L(-1) "call $deep" L(1), L(1)};
    char *declarations = keep_products();
    const struct bytes guest = assemble_cases(declarations, cases, COUNT(cases));
    struct rollup rollup;

    (void)state;
    rollup_open(&rollup, guest);
    assert_true(rollup_run(&rollup, 0).has_failed); /* the usual stack is too small */
    rollup_close(&rollup);

    open_wrapped(&rollup, guest, WRAPPED_STEPS);
    assert_int_equal(rollup_run(&rollup, 0).value, 300 * 1001);
    expect_stop(&rollup, 1, WRAPPED_DEPTH_LIMIT);
    expect_stop(&rollup, 2, WRAPPED_RETURNED);
    rollup_close(&rollup);
    free(declarations);
}

static void the_end_of_the_large_stack_is_no_trap(void **state)
{
    char *declarations = keep_products();
    char *text = format("%s (func (export \"kernel_run\")" L(-1) "call $deep)", declarations);
    const struct bytes wasm = assemble(text);
    struct engine_call call = {.has_large_stack = true};
    struct kernel_module *module;
    char error[256];

    (void)state;
    assert_int_equal(kernel_module_new(&module, wasm, error, sizeof error), OK);
    engine_entry *entry = kernel_module_entry(module);
    assert_int_equal(entry->run(entry, &call), ENGINE_NODE_ENDS);
    assert_string_equal(call.error, "cannot run the kernel: it needs more than 1 GiB of stack");
    kernel_module_close(module);
    release(wasm);
    free(text);
    free(declarations);
}

/* The first room is the stack less the largest frame. */
static void expect_frame(uint32_t expected, const char *code)
{
    char *text =
        format("%s (memory (export \"m\") 1) (table 1 funcref)"
               "(global $g (mut i32) (i32.const 0)) (func (export \"kernel_run\"))"
               "(func $source (result i32) unreachable) (func $sink (param i32)) (func %s)",
               IMPORT("store_has", "(param i32 i32) (result i32)"), code);
    const struct bytes guest = assemble(text), wrapped = wrap_or_fail(guest, &default_request);
    struct module module;

    assert_null(module_read(&module, wrapped));
    const int64_t found =
        STACK_BYTES - (module.globals[module.globals_count - 4].value.constant >> ROOM_SHIFT);
    if (found != expected)
        fail_msg("%.200s: %lld bytes, expected %u", code, (long long)found, expected);
    module_close(&module);
    release(wrapped);
    release(guest);
    free(text);
}

#define FRAME(locals, height, held, allowance) \
    (96 + 8 * ((locals) + 2 * (height) + (held)) + (allowance))
#define THRICE(code) code code code
#define SUM(value)   "(local i32)" THRICE(" local.get 0 " value " i32.add local.set 0")

static void each_part_of_a_frame_counts(void **state)
{
    static const struct row rows[] = {
        {FRAME(5, 0, 0, 0), "(param i32 i64) (local i32 i64 i64)"},
        {FRAME(0, 3, 0, 0), THRICE(I(0)) "return"},
        {FRAME(0, 3, 0, 0), THRICE(I(0) I(0) I(0) "select drop")},
        {FRAME(0, 3, 0, 3), THRICE(I(0) I(0) I(0) "memory.fill")},
        {FRAME(0, 2, 0, 0), THRICE(I(0) I(0) "i32.store")},
        {FRAME(0, 1, 0, 0), THRICE(I(0) "if end" I(0) "br_if 0" I(0) "global.set $g")},
        {FRAME(0, 2, 0, 9), THRICE(I(0) I(0) "i32.eq i32.eqz" I(0) "i32.add drop")},
        {FRAME(0, 2, 1, 0), THRICE(I(0) I(0) "call $store_has drop")},
        {FRAME(0, 1, 1, 0), THRICE(I(0) "call $sink ")},
        {FRAME(1, 2, 3, 3), SUM("call $source")},
        {FRAME(1, 2, 3, 3), SUM("global.get $g")},
        {FRAME(1, 2, 3, 3), SUM(I(0) "call_indirect (result i32)")},
        {FRAME(1, 2, 3, 6), SUM(I(0) "i32.load")},
        {FRAME(1, 1, 1, 3), "(local i32)" THRICE(" local.get 0 i32.load local.set 0")},
        {FRAME(2, 2, 5, 6),
         "(local i32 i32)" THRICE(" local.get 0 call $source i32.add local.tee 0 drop")
             THRICE(" local.get 1 call $source i32.add local.set 1")},
    };
    char *operators = format(I(0) "%s drop", repeat("i32.clz ", 1024 + 800));

    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++)
        expect_frame((uint32_t)rows[i].expected, rows[i].code);
    expect_frame(FRAME(0, 1, 0, 1024 + 100), operators);
    expect_frame(1000, repeat("nop ", 16000));
    free(operators);
}

static void a_start_function_that_traps_ends_the_run(void **state)
{
    const char *const cases[] = {L(1)};
    struct rollup rollup;

    (void)state;
    open_wrapped(
        &rollup,
        assemble_cases("(memory (export \"memory\") 1) (func $start unreachable) (start $start)",
                       cases, 1),
        WRAPPED_STEPS);
    expect_stop(&rollup, 0, WRAPPED_TRAPPED);
    rollup_close(&rollup);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(control_and_division),
        cmocka_unit_test(memory),
        cmocka_unit_test(tables_and_references),
        cmocka_unit_test(all_work_counts),
        cmocka_unit_test(growth_beyond_the_engine_stops_the_guest),
        cmocka_unit_test(steps_are_close_to_instructions),
        cmocka_unit_test(recursion_stops_before_the_stack_ends),
        cmocka_unit_test(a_frame_beyond_its_estimate_changes_no_result),
        cmocka_unit_test(the_end_of_the_large_stack_is_no_trap),
        cmocka_unit_test(each_part_of_a_frame_counts),
        cmocka_unit_test(a_start_function_that_traps_ends_the_run),
    };

    return cmocka_run_group_tests_name("merger_code", tests, NULL, NULL);
}
