/* The simulator's executable. It runs each plan in a child process, so a run cannot affect the next. */
#ifndef TESTS_SYSTEM_WORLD_RUNNER_RUNNER_H
#define TESTS_SYSTEM_WORLD_RUNNER_RUNNER_H

#include "tests/system/machine/machine.h"

/* Far more than the longest plan needs. */
#define RUN_TIME_MAX (3600 * SIM_SECOND)

enum trace { TRACE_NOTHING, TRACE_STEPS, TRACE_LOGS };

struct outcome {
    bool has_failed;
    uint64_t simulated_us, cpu_us, hash;
    char text[8192]; /* the world's output, or the failure */
};

/* ---- child.c ---- */

/* The caller frees it. */
char *child_draw(uint64_t seed, uint64_t steps_max);

/* As plan_normalize. A plan that is malformed or too long stays as it is. The caller frees it. */
char *child_normalize(const char *plan);

void child_run(struct outcome *ret, const char *plan, enum trace trace, uint64_t simulated_us_max);

/* ---- shrink.c ---- */

/* Returns the smallest plan that it finds within `cpu_us` and that fails in the same way. The caller frees it. */
char *shrink(const char *plan, const struct outcome *failure, uint64_t cpu_us);

#endif
