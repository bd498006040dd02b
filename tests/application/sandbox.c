#include "tests/application/sandbox.h"

#include <setjmp.h>
#include <stdlib.h>

#include "rollup-kernel/kernel/runtime/fault.h"
#include "rollup-kernel/kernel/runtime/journal.h"
#include "rollup-kernel/kernel/runtime/sandbox.h"

static struct bytes kept_parameters;
static bool is_running;
static jmp_buf trap;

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

struct sandbox_result sandbox_run(const struct callback *callback, uint32_t steps_max)
{
    (void)steps_max;
    dsn_journal_host_call(JOURNAL_WRITES); /* native code does not announce its host calls */
    fault_clear();
    reset_variables();
    if (setjmp(trap) != 0) return (struct sandbox_result){.cause = OUTCOME_CAUSE_TRAP};
    is_running = true;
    if (application.init != NULL) application.init(kept_parameters);
    dsn_sandbox_entry(callback);
    is_running = false;
    return (struct sandbox_result){.cause = OUTCOME_CAUSE_NONE};
}

void sandbox_spend(uint32_t steps)
{
    (void)steps;
}

void sandbox_trap(void)
{
    if (!is_running) return;
    is_running = false;
    longjmp(trap, 1);
}
