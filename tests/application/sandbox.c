#include "tests/application/sandbox.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>

#include "rollup-kernel/kernel/runtime/fault.h"
#include "rollup-kernel/kernel/runtime/journal.h"
#include "rollup-kernel/kernel/runtime/sandbox.h"

static struct bytes kept_parameters;
static bool is_running;
static jmp_buf trap;
static uint64_t spent; /* by the running callback */

/* The application's variables, when it was compiled with variables.h; they belong to nobody who looks for overruns. */
extern char data_start[] __asm__("__start_application_data") __attribute__((weak));
extern char data_stop[] __asm__("__stop_application_data") __attribute__((weak));
extern char zeros_start[] __asm__("__start_application_zeros") __attribute__((weak));
extern char zeros_stop[] __asm__("__stop_application_zeros") __attribute__((weak));

__attribute__((no_sanitize("address"))) static void reset_variables(void)
{
    static char *initial;
    const size_t len = (size_t)(data_stop - data_start);
    volatile char *data = data_start;

    if (initial == NULL) {
        initial = malloc(len + 1);
        if (initial == NULL) abort();
        for (size_t i = 0; i < len; i++)
            initial[i] = data[i];
    }
    for (size_t i = 0; i < len; i++)
        data[i] = initial[i];
    for (volatile char *zero = zeros_start; zero < zeros_stop; zero++)
        *zero = 0;
}

void sandbox_open(struct bytes parameters)
{
    kept_parameters = parameters;
    is_running = false; /* the engine may have ended the last run inside a callback */
}

/* Here `init` runs with each callback. */
enum outcome_cause sandbox_init_failure(void)
{
    return OUTCOME_CAUSE_NONE;
}

/* STEP_LIMIT of the Makefile, which is empty for the default. If the environment lacks it or has no number, the kernel's limit is
 * unknown, and none applies. */
static uint64_t step_limit(void)
{
    const char *text = getenv("STEP_LIMIT");
    char *end;

    if (text == NULL) return UINT64_MAX;
    if (text[0] == '\0') return SANDBOX_STEPS_MAX;
    const double limit = strtod(text, &end);
    return *end == '\0' && limit >= 1 && limit <= UINT32_MAX ? (uint64_t)limit : UINT64_MAX;
}

/* The limit is checked after the callback, because nothing may interrupt the functions that spend. The result has no steps, so a
 * test's fees do not depend on them. For the same reason, the steps that a call's maximum fee pays for are no limit here. */
static struct sandbox_result finish(const struct callback *callback,
                                    uint32_t steps_max,
                                    enum outcome_cause cause)
{
    const uint64_t wanted = step_limit();
    const bool has_own_limit = callback->kind == CALLBACK_CHARGE && wanted != UINT64_MAX;
    const uint64_t limit = has_own_limit ? steps_max : wanted;

    if (spent <= limit) return (struct sandbox_result){.cause = cause};
    fprintf(stderr,
            "step_limit: a callback spent %" PRIu64
            " steps on tables and timers; its limit is %" PRIu64 "\n",
            spent, limit);
    return (struct sandbox_result){.cause = OUTCOME_CAUSE_STEP_LIMIT};
}

struct sandbox_result sandbox_run(const struct callback *callback, uint32_t steps_max)
{
    dsn_journal_host_call(JOURNAL_WRITES); /* native code does not announce its host calls */
    spent = 0;
    fault_clear();
    reset_variables();
    if (setjmp(trap) != 0) return finish(callback, steps_max, OUTCOME_CAUSE_TRAP);
    is_running = true;
    if (application.init != NULL) application.init(kept_parameters);
    spent = 0; /* in a kernel, `init` has a limit of its own */
    dsn_sandbox_entry(callback);
    is_running = false;
    return finish(callback, steps_max, OUTCOME_CAUSE_NONE);
}

void sandbox_spend(uint32_t steps)
{
    spent += steps;
}

void sandbox_trap(void)
{
    if (!is_running) return;
    is_running = false;
    longjmp(trap, 1);
}
