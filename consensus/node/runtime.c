#include "consensus/node/runtime.h"

#include "common/log.h"

void runtime_stop(struct runtime *runtime, enum status result, const char *why)
{
    if (runtime->stopping) return;
    runtime->stopping = true;
    runtime->result = result;
    if (result == OK)
        log_info("node: stopping: %s", why);
    else
        log_error("node: stopping: %s", why);
    event_base_loopbreak(runtime->base);
}

void runtime_wake(struct runtime *runtime)
{
    event_active(runtime->succession, EV_TIMEOUT, 0);
}
