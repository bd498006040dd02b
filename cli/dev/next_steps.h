/* The commands that a builder needs once `dsn dev` is ready. They fit the rollup and its ports, so they can be pasted. */
#ifndef CLI_DEV_NEXT_STEPS_H
#define CLI_DEV_NEXT_STEPS_H

#include <jansson.h>

#include "cli/dev/running.h"

/* Logs them. `rollup` and `tables` are the observer's answers to /v1/rollup and /v1/tables, or NULL. */
void next_steps_log(const struct running *running, const json_t *rollup, const json_t *tables);

#endif
