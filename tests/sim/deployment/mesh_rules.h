/* What the model takes from consensus/mesh/mesh.h, whose type names clash with the simulator's. */
#ifndef TESTS_SIM_DEPLOYMENT_MESH_RULES_H
#define TESTS_SIM_DEPLOYMENT_MESH_RULES_H

#include "common/format/base.h"

uint64_t mesh_rules_frame_bytes(uint64_t body_bytes);

/* Charges a frame that arrives now to its link's rate limit, and returns when the receiver may read it. */
uint64_t mesh_rules_read_us(uint64_t *spent_us, uint64_t now_us, uint64_t bytes, bool bulk);

#endif
