/* Environment variables that begin with DSN_ and that the program does not read. */
#ifndef COMMON_CONFIG_VARIABLES_H
#define COMMON_CONFIG_VARIABLES_H

#include "common/config/config.h"

/* A variable that is set, and may be meant for `field`; or NULL. */
const char *variables_mistaken_for(const struct config_field *field);

/* Logs a warning for each that belongs to no DSN program or script, with its name and never its value. */
void variables_warn_unknown(const struct config_program *program);

#endif
