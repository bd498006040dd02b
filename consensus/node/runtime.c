#include "consensus/node/runtime.h"

#include <stdio.h>

#include "common/log.h"

void runtime_stop(struct runtime *runtime, enum status result, const char *why)
{
    if (runtime->stopping) return;
    runtime->stopping = true;
    runtime->result = result;
    snprintf(runtime->reason, sizeof runtime->reason, "%s", why);
    if (result == OK)
        log_info("node: stopping: %s", why);
    else
        log_error("node: stopping: %s", why);
    event_base_loopbreak(runtime->base);
}

void runtime_repeat_failure(const struct runtime *runtime)
{
    if (runtime->result != OK) log_error("node: stopped: %s", runtime->reason);
}

void runtime_wake(struct runtime *runtime)
{
    event_active(runtime->succession, EV_TIMEOUT, 0);
}
