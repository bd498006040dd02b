/* Runs one callback of the application within the limits of docs/build/kernel.md#work-limits.
 *
 * After linking, scripts/kernel_meter.py copies every function that dsn_sandbox_entry can reach, the kernel's included, and adds
 * a step counter to the copies. A copy that traps or exceeds a limit returns through all its callers to sandbox_run. So the engine
 * sees no trap, and the run goes on. An access out of bounds still traps the engine (apply.h).
 *
 * Results and steps must not depend on where runs end, or on what a sequencer records or skips. Three rules ensure that. Every
 * callback starts with the variables and the heap (heap.h) that `init` left. It has a stack of its own, which starts as zeros. Code
 * that reads other state of the run is a SANDBOX_BOUNDARY, which has fixed prices and runs on the kernel's stack.
 *
 * tests/application/sandbox.c implements this header natively, and counts only what sandbox_spend gets. */
#ifndef KERNEL_RUNTIME_SANDBOX_H
#define KERNEL_RUNTIME_SANDBOX_H

#include "rollup-kernel/application/migration.h"
#include "rollup-kernel/application/timers.h"
#include "rollup-kernel/application/tokens.h"
#include "rollup-kernel/kernel/runtime/boundary.h"

/* Of one callback. STEP_LIMIT in the application's Makefile sets it. */
#ifndef SANDBOX_STEPS_MAX
#define SANDBOX_STEPS_MAX 500000000u
#endif

enum callback_kind {
    CALLBACK_INIT,
    CALLBACK_APPLY,
    CALLBACK_ADMIT,
    CALLBACK_END_BLOCK,
    CALLBACK_DEPOSIT,
    CALLBACK_DEPOSIT_TOKEN,
    CALLBACK_CALL,
    CALLBACK_CHARGE,
    CALLBACK_TIMER,
    CALLBACK_MIGRATE,
};

/* The argument of `migrate`, and its result. */
struct runtime_migration {
    struct dsn_migration request;
    bool is_done;
};

/* A callback with its arguments. */
struct callback {
    enum callback_kind kind;
    struct bytes data; /* parameters, transaction or receiver */
    uint64_t amount;   /* deposit or fee */
    const struct dsn_call *call;
    const struct application_context *context;
    const struct dsn_deposit *deposit; /* of a token */
    const struct dsn_timer *timer;
    struct runtime_migration *migration;
};

struct sandbox_result {
    enum outcome_cause cause; /* NONE, TRAP (fault.h has its text), STEP_LIMIT or STACK_LIMIT */
    uint32_t steps;
};

/* First in each run that has callbacks. The parameters must stay valid. If `init` fails, every callback fails with its cause. */
void sandbox_open(struct bytes parameters);
enum outcome_cause sandbox_init_failure(void);

struct sandbox_result sandbox_run(const struct callback *callback, uint32_t steps_max);

/* For a boundary function: adds its price to the steps of the callback. */
void sandbox_spend(uint32_t steps) SANDBOX_GENERATED(spend);

/* Calls the callback, then `save`. Only sandbox_run may use it. */
SANDBOX_BOUNDARY(entry) void dsn_sandbox_entry(const struct callback *callback);

#endif
