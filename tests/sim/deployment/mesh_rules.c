#include "tests/sim/deployment/mesh_rules.h"

#include "consensus/mesh/mesh.h"

uint64_t mesh_rules_frame_bytes(uint64_t body_bytes)
{
    return MESH_PREFIX_BYTES + body_bytes;
}

/* The mesh also charges for a wake-up that brings little, but those cease when frames pile up. */
uint64_t mesh_rules_read_us(uint64_t *spent_us, uint64_t now_us, uint64_t bytes, bool bulk)
{
    *spent_us = u64_max(*spent_us, now_us) + 2 * MESH_PIECE_US +
                (bulk ? 0 : bytes / MESH_CONTROL_BYTES_PER_US);
    return u64_max(u64_minus(*spent_us, MESH_BUDGET_US), now_us);
}
