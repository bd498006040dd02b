/* A stand-in for a rollup and its rollup node, as far as members ask it. It applies the pre-blocks of the record, some time
 * after the world has seen them. It costs so little that all 32 namespaces can have one. */
#ifndef TESTS_SYSTEM_WORLD_STAND_IN_H
#define TESTS_SYSTEM_WORLD_STAND_IN_H

#include "tests/system/world/world.h"

/* Does nothing if the namespace has a rollup. `unaware` as in struct rollup. */
void stand_in_start(namespace_t ns, uint64_t lag, uint64_t unaware);

/* Repairs the rollups that the step `rollup_halts` has stopped. */
void stand_ins_resume(void);

#endif
