/* Linked into dsn-node. The product never walks the core's invariants, because that takes long. */
#include "consensus/core/core.h"
#include "tests/system/machine/machine.h"

/* A prime, so that the checks follow no period of the core. */
#define CHECK_INTERVAL 499u

extern __typeof__(core_step) real_step __asm__("__real_core_step");

static struct core_actions step(struct core *core, const struct core_event *event)
{
    static uint32_t steps;
    const struct core_actions actions = real_step(core, event);

    if (++steps % CHECK_INTERVAL == 0) core_check(core);
    return actions;
}

SIM_SEAM(core_step, step);
