#include "rollup-kernel/kernel/runtime/sandbox.h"

#include "rollup-kernel/kernel/runtime/fault.h"
#include "rollup-kernel/kernel/runtime/heap.h"
#include "rollup-kernel/kernel/work.h"

/* Calls the metered copy of dsn_sandbox_entry, and returns an enum outcome_cause or one of the two traps. */
#define STOP_DIVISION  5u
#define STOP_NULL_CALL 6u
uint32_t enter(const struct callback *callback, uint32_t steps_max) SANDBOX_GENERATED(enter);

/* Negative if the callback went beyond its limit. */
int64_t steps_left(void) SANDBOX_GENERATED(steps_left);

/* The script knows these numbers. */
_Static_assert(OUTCOME_CAUSE_TRAP == 2 && OUTCOME_CAUSE_STEP_LIMIT == 3 &&
                   OUTCOME_CAUSE_STACK_LIMIT == 4,
               "causes of scripts/kernel_meter.py");
_Static_assert(SANDBOX_STEPS_MAX > 0 && SANDBOX_STEPS_MAX <= 2000000000, "STEP_LIMIT is 1 to 2e9");

/* variables.c. The script adds memory for a copy of both ranges at the heap base. */
extern uint64_t data_begin[] __asm__("sandbox.data_begin");
extern uint64_t data_end[] __asm__("sandbox.data_end");
extern uint64_t zeros_begin[] __asm__("sandbox.zeros_begin");
extern uint64_t zeros_end[] __asm__("sandbox.zeros_end");
extern uint64_t heap_base[] __asm__("__heap_base");

static enum outcome_cause init_failure;

static size_t words_between(const uint64_t *begin, const uint64_t *end)
{
    return ((uintptr_t)end - (uintptr_t)begin) / sizeof *begin;
}

/* The marks are aligned, so `words` is even. */
static void copy_words(uint64_t *to, const uint64_t *from, size_t words)
{
    dsn_charge((uint32_t)words * 16);
    for (size_t i = 0; i < words; i += 2) {
        to[i] = from[i];
        to[i + 1] = from[i + 1];
    }
}

static void save_variables(void)
{
    const size_t data = words_between(data_begin, data_end);

    copy_words(heap_base, data_begin, data);
    copy_words(heap_base + data, zeros_begin, words_between(zeros_begin, zeros_end));
}

static void restore_variables(void)
{
    const size_t data = words_between(data_begin, data_end);

    copy_words(data_begin, heap_base, data);
    copy_words(zeros_begin, heap_base + data, words_between(zeros_begin, zeros_end));
}

static enum outcome_cause explain(uint32_t stop)
{
    if (stop == STOP_DIVISION)
        fault_set("division by zero");
    else if (stop == STOP_NULL_CALL)
        fault_set("a call through a null or invalid pointer");
    else if (stop != OUTCOME_CAUSE_TRAP)
        return stop;
    else if (fault_text().len == 0)
        fault_set("the application aborted without a message");
    return OUTCOME_CAUSE_TRAP;
}

static struct sandbox_result run_metered(const struct callback *callback, uint32_t steps_max)
{
    const uint64_t work_before = work_used();
    const enum outcome_cause cause = explain(enter(callback, steps_max));
    const int64_t left = steps_left();
    const struct sandbox_result result = {left < 0 ? OUTCOME_CAUSE_STEP_LIMIT : cause,
                                          steps_max - (left < 0 ? 0 : (uint32_t)left)};

    /* Host calls and cryptography are among the steps, and have charged the run already. */
    dsn_charge((uint32_t)u64_minus(result.steps, work_used() - work_before));
    return result;
}

void sandbox_open(struct bytes parameters)
{
    const struct callback init = {.kind = CALLBACK_INIT, .data = parameters};

    heap_open();
    if (application.init != NULL) init_failure = run_metered(&init, SANDBOX_STEPS_MAX).cause;
    save_variables();
    heap_save();
}

enum outcome_cause sandbox_init_failure(void)
{
    return init_failure;
}

struct sandbox_result sandbox_run(const struct callback *callback, uint32_t steps_max)
{
    if (init_failure != OUTCOME_CAUSE_NONE) return (struct sandbox_result){init_failure, 0};
    fault_clear();
    restore_variables();
    heap_restore();
    return run_metered(callback, steps_max);
}
