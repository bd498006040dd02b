/* Rot stays where it is: no batch that has rotted leaves a node (for certificates: check_shown.c), and what was seen to
 * have rotted is fetched again from whoever has it. */
#include "tests/sim/world.h"

void check_rot_batch(const struct sim_node *node, uint64_t batch)
{
    if (disk_batch_is_rotten(&node->disk, batch))
        world_fail(node->world, FAILURE_SAFETY, "node %u sends batch %llu, which has rotted",
                   node->index, (unsigned long long)batch);
}

void check_rot_given_up(const struct sim_node *node, uint64_t batch)
{
    struct world *world = node->world;
    struct authority_set lacking = registry_batch(&world->registry, batch)->deniers;

    authority_set_add(&lacking, node->index);
    if (committee_stake(&world->committee, &lacking) < world->quorum)
        world_fail(world, FAILURE_LIVENESS, "node %u gives up batch %llu, which no quorum denied",
                   node->index, (unsigned long long)batch);
}

static bool is_held_elsewhere(const struct sim_node *node, uint64_t batch)
{
    for (authority_t i = 0; i < node->world->options.nodes; i++) {
        const struct sim_node *other = &node->world->nodes[i];

        if (other->byzantine || !other->up || !disk_has_batch(&other->disk, batch)) continue;
        if (!disk_batch_is_rotten(&other->disk, batch)) return true;
    }
    return false;
}

bool check_rot_is_repaired(const struct sim_node *node)
{
    if (!node->rotten) return true;
    for (uint64_t batch = 0; batch < node->disk.batches_capacity; batch++)
        if (disk_batch_is_lost(&node->disk, batch) && is_held_elsewhere(node, batch) &&
            !authority_set_has(&registry_batch(&node->world->registry, batch)->given_up_by,
                               node->index))
            return false;
    return true;
}
