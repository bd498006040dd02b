/* Quotas in random runs (--quotas 1). The last namespace has a daily quota. Namespace 0 is full at some members, which change
 * until the faults end, and Byzantine members claim whatever they like. With --quotas 2, a third of the members are capped,
 * as the seats of a guarded network are. */
#ifndef TESTS_SIM_QUOTAS_H
#define TESTS_SIM_QUOTAS_H

#include "tests/sim/world.h"

void quotas_set(struct core_parameters *parameters, const struct world *world);

/* With odd seeds, members have disks of different sizes, most of them small. */
uint64_t quotas_disk_bytes(const struct world *world, authority_t member);

/* A bit for each namespace that is full at the node. */
uint32_t quotas_full(const struct sim_node *node);

/* As a member's API decides. */
bool quotas_admit(const struct sim_node *node, const struct sim_batch *batch);

/* A Byzantine member may tell one peer something. */
void quotas_claim(struct world *world, authority_t member);

#endif
