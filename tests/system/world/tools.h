#ifndef TESTS_SYSTEM_WORLD_TOOLS_H
#define TESTS_SYSTEM_WORLD_TOOLS_H

#include "tests/system/world/machines.h"

/* The paths of the machine's signing keys and network keys. The caller frees the array. */
json_t *tools_key_files(const struct machine *machine);

#endif
