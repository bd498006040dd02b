/* Environment variables that begin with DSN_ and belong to no DSN program or script. */
#ifndef COMMON_CONFIG_VARIABLES_H
#define COMMON_CONFIG_VARIABLES_H

#include "common/config/config.h"

/* Logs a warning for each, with its name and never its value. */
void variables_warn_unknown(const struct config_program *program);

#endif
