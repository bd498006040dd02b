/* No honest member votes for a header that breaks the rules of voting (docs/spec/certification.md), judged anew from what
 * was sent: parents that were certified, of the round before, of distinct authors with stake Q, none created
 * after the header; created not far in the future; batches that were sealed, that their author named, and that the voter holds, or held
 * until it was seen that they had rotted. */
#include "tests/sim/world.h"

/* The voter's clock may be read some time before the vote leaves. */
#define CLOCK_SLACK_MS 1000u

static _Noreturn void fail(const struct sim_node *node,
                           const struct known_header *header,
                           const char *what)
{
    world_fail(node->world, FAILURE_SAFETY, "node %u votes for header %u@%llu %s", node->index,
               header->author, (unsigned long long)header->round, what);
}

/* Greatest time of a parent. */
static uint64_t check_parents(const struct sim_node *node, const struct known_header *header)
{
    struct authority_set authors = {{0, 0}};
    uint64_t latest = 0;

    for (uint32_t i = 0; i < header->parents_count; i++) {
        const struct known_header *parent =
            registry_find(&node->world->registry, &header->parents[i]);
        if (parent == NULL) fail(node, header, "with a parent that nobody sent");
        if (parent->round != world_parents_round(node->world, header->round))
            fail(node, header, "with a parent of another round");
        if (!registry_is_certified(node->world, parent))
            fail(node, header, "with a parent without a quorum");
        if (parent->created_at > header->created_at) fail(node, header, "created before a parent");
        if (authority_set_has(&authors, parent->author))
            fail(node, header, "with two parents of one author");
        authority_set_add(&authors, parent->author);
        latest = u64_max(latest, parent->created_at);
    }
    if (committee_stake(&node->world->committee, &authors) < node->world->quorum)
        fail(node, header, "whose parents are no quorum");
    return latest;
}

/* A certified header names it: its voters knew that the author did, or that the number was executed. That holds for who
 * is behind them, too. */
static bool is_certified(const struct world *world, const struct digest *batch)
{
    for (round_t round = 1; round <= world->registry.top_round; round++) {
        const struct known_header *header = registry_round(&world->registry, round);

        for (; header != NULL; header = header->next_in_round) {
            if (!registry_is_certified(world, header)) continue;
            for (uint32_t i = 0; i < header->payload_count; i++)
                if (digest_equal(&header->payload[i], batch)) return true;
        }
    }
    return false;
}

static void check_batches(const struct sim_node *node, const struct known_header *header)
{
    for (uint32_t i = 0; i < header->payload_count; i++) {
        uint64_t batch = registry_find_batch(&node->world->registry, &header->payload[i]);
        if (!core_is_open(node->core, &header->ids[i])) continue; /* skipped, whatever it is */
        if (batch == UINT64_MAX) fail(node, header, "with a batch that nobody sealed");
        const struct sim_batch *content = registry_batch(&node->world->registry, batch);
        if (!batch_id_equal(&header->ids[i], &content->id))
            fail(node, header, "that says of a batch what its bytes do not");
        /* Of its own it may know from a header that had no time to leave before a crash. */
        if (content->named_by == NULL && content->author != node->index &&
            !is_certified(node->world, &content->digest))
            fail(node, header, "with a batch that its author never named");
        if (!disk_has_batch(&node->disk, batch) && !disk_batch_is_lost(&node->disk, batch))
            fail(node, header, "with a batch that it does not hold");
    }
}

/* Of the honest members': a voter may go by those of others when its own is behind. */
static uint64_t latest_clock(const struct world *world)
{
    uint64_t latest = 0;

    for (authority_t i = 0; i < world->options.nodes; i++)
        if (world_is_honest(world, i)) latest = u64_max(latest, node_wall_ms(&world->nodes[i]));
    return latest;
}

void check_votes_message(const struct sim_node *node, const struct digest *digest)
{
    const struct known_header *header = registry_find(&node->world->registry, digest);
    uint64_t latest = 0;

    if (header == NULL)
        world_fail(node->world, FAILURE_SAFETY, "node %u votes for a header that nobody sent",
                   node->index);
    if (world_parents_round(node->world, header->round) > 0) latest = check_parents(node, header);
    check_batches(node, header);
    if (sim_options_has(&node->world->options, FAULT_CLOCK)) return;
    if (header->created_at >
        u64_max(latest_clock(node->world) + node->parameters.clock_tolerance_ms + CLOCK_SLACK_MS,
                latest))
        fail(node, header, "from the future");
}
