/* The command lines of this folder's programs. Each flag has a value, and sets a uint64_t of a structure. */
#ifndef TESTS_SIM_DEPLOYMENT_FLAGS_H
#define TESTS_SIM_DEPLOYMENT_FLAGS_H

#include "common/format/base.h"

struct flag {
    const char *name; /* NULL ends a list */
    size_t offset;
    uint64_t usual;
    uint64_t least;
    uint64_t most;
    const char *help;
    const char *const *words; /* for each value from `least` to `most`; NULL: it is a number */
};

/* Ends the process after --help, and with one line and code 2 after a bad flag. */
void flags_parse(void *ret_settings,
                 const struct flag *flags,
                 const char *program,
                 int count,
                 char **arguments);

#endif
