/* A stand-in for a rollup and its rollup node, as far as members ask it. It applies the pre-blocks of the record, some time
 * after the world has seen them. It costs so little that all 32 namespaces can have one. */
#ifndef TESTS_SYSTEM_WORLD_STAND_IN_H
#define TESTS_SYSTEM_WORLD_STAND_IN_H

#include "tests/system/world/plan.h"
#include "tests/system/world/world.h"

/* Does nothing if the namespace has a rollup. `unaware` as in struct rollup. */
void stand_in_start(namespace_t ns, uint64_t lag, uint64_t unaware);

/* Repairs the rollups that the step `rollup_halts` has stopped. */
void stand_ins_resume(void);

/* The step's namespace, or the next one that has a stand-in. False if none has. */
bool stand_in_choose(namespace_t *ret_ns, const struct step *step);

/* Which committee the rollup follows: the world's, one that the world's waits to replace, or one that has replaced it. */
enum stand_in_follows { FOLLOWS_OURS, FOLLOWS_EARLIER, FOLLOWS_LATER };
void stand_in_follow(namespace_t ns, enum stand_in_follows follows, bool is_silent);

bool stand_in_is_down(namespace_t ns);

#endif
