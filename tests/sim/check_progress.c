/* Progress: after healing, all honest nodes that are to live reach one state. They have the same
 * last pre-block, with its certificate, every batch that was sealed at a living node is executed,
 * and nothing is missing anywhere. Members that started from an old copy and met no signature that they do not
 * know are among them: they are where one is that was away for that long. */
#include <stdio.h>

#include "consensus/core/step/state.h"
#include "tests/sim/world.h"

static bool is_expected(const struct sim_node *node)
{
    return !node->byzantine && !node->dead;
}

static bool is_open(const struct world *world, uint64_t number)
{
    const struct sim_batch *batch = &world->registry.batches[number];
    const struct sim_node *author = &world->nodes[batch->author];
    /* "Accepted" is the promise of one store, and ends with it, even if the next one comes by a copy of the batch. */
    const bool is_kept =
        batch->sealed_us >= author->wiped_us[0] && disk_has_batch(&author->disk, number);
    /* What its author finds open at the end of an epoch, it seals again in the next. */
    const bool is_carried =
        world->options.handover && author->up && core_is_open(author->core, &batch->id);
    const bool owed =
        batch->certified || (batch->accepted && is_expected(author) && is_kept && !is_carried);

    if (!owed || batch->executed > 0) return false;
    return node_owes(author, batch);
}

static uint64_t batches_open(const struct world *world)
{
    uint64_t open = 0;

    for (uint64_t number = 0; number < world->registry.batches_count; number++)
        open += is_open(world, number);
    return open;
}

static void print_open(const struct world *world)
{

    for (uint64_t number = 0; number < world->registry.batches_count; number++) {
        const struct sim_batch *batch = &world->registry.batches[number];
        char name[9];
        if (!is_open(world, number)) continue;
        hex_encode(name, batch->digest.bytes, 4);
        fprintf(stderr, "  batch %llu (%s) of node %u, sealed at %llu ms, is open\n",
                (unsigned long long)number, name, batch->author,
                (unsigned long long)(batch->sealed_us / 1000));
        check_print_batch(world, batch);
    }
}

static bool has_all_certified(const struct world *world, const struct sim_node *node)
{
    for (namespace_t ns = 0; ns <= world_last_namespace(world); ns++) {
        const struct chain_status chain = core_chain_status(node->core, ns);
        const uint64_t last = world->checkers.chains[ns].last.index;

        if (node->delivered[ns] != last || chain.made != last || chain.certified != last)
            return false;
    }
    return true;
}

static bool are_logs_ordered(const struct world *world)
{
    for (namespace_t ns = 0; ns <= world_last_namespace(world); ns++)
        if (world->checkers.chains[ns].last.delayed != world_namespace_items(world, ns, 0))
            return false;
    return true;
}

static bool nodes_agree(const struct world *world)
{
    for (authority_t i = 0; i < world->options.nodes; i++) {
        const struct sim_node *node = &world->nodes[i];
        struct core_status status;
        if (!is_expected(node)) continue;
        if (!node->up || node->wiped) return false;
        core_get_status(node->core, &status);
        if (!has_all_certified(world, node)) return false;
        /* Batches that a Byzantine header names and nobody has stay missing until they are too old. */
        if (status.missing_batches > 0 && world->adversary.count == 0) return false;
        if (status.syncing || !status.ready) return false;
        if (!check_rot_is_repaired(node)) return false;
    }
    return true;
}

/* Stake V must be able to tell the handover, and all who kept their memory: who rejoins an epoch that is over never
 * becomes ready in it, and is told of the next. */
static bool has_handed_over(const struct world *world)
{
    static struct quorum quorum;
    struct preblock last;
    stake_t stake = 0;

    for (authority_t i = 0; i < world->options.nodes; i++) {
        const struct sim_node *node = &world->nodes[i];

        if (!is_expected(node) || (node->up && node->wiped)) continue;
        if (!node->up || !has_all_certified(world, node)) return false;
        for (namespace_t ns = 0; ns <= world_last_namespace(world); ns++)
            if (!core_get_handover(node->core, ns, &last, &quorum)) return false;
        stake += world->committee.members[i].stake;
    }
    return stake >= world->committee.validity;
}

static bool is_at_rest(const struct world *world)
{
    return world->options.handover ? has_handed_over(world) : nodes_agree(world);
}

bool check_progress_reached(struct world *world)
{
    return is_at_rest(world) && batches_open(world) == 0 &&
           (world->options.handover || are_logs_ordered(world));
}

static bool is_stalled(const struct sim_node *node)
{
    return node->up && proposer_is_stuck(&node->core->proposer, orderer_round(node->core->orderer));
}

round_t check_progress_awaited_round(const struct sim_node *node)
{
    if (!is_stalled(node)) return 0;
    const struct core *core = node->core;
    const round_t round = core_parents_round(core);
    const round_t distance = u64_minus(round, orderer_round(core->orderer));
    const authority_t leader = schedule_leader(orderer_schedule(core->orderer), round);

    if (distance % commit_rule_decider_step(core->dag) != 1) return 0;
    return dag_get(core->dag, round, leader) == NULL ? round : 0;
}

bool check_progress_is_excused(struct world *world)
{
    struct checkers *checkers = &world->checkers;
    round_t round = 0, ordered = 0;

    for (authority_t i = 0; i < world->options.nodes; i++) {
        const struct sim_node *node = &world->nodes[i];

        if (!is_expected(node)) continue;
        round = check_progress_awaited_round(node);
        if (round == 0) return false;
        if (!world->nodes[schedule_leader(orderer_schedule(node->core->orderer), round)].dead)
            return false;
        ordered = orderer_round(node->core->orderer);
    }
    if (round > checkers->awaited_round) {
        if (checkers->awaited_round == 0 || ordered != checkers->stalled_round)
            checkers->stalled_us = world->now_us;
        checkers->stalled_round = ordered;
        checkers->awaited_round = round;
        checkers->awaited_us = world->now_us;
    }
    const uint64_t earlier_us = checkers->awaited_us - checkers->stalled_us;

    return world->now_us - checkers->awaited_us < PROPOSER_DELAY_US_MAX + earlier_us;
}

bool check_progress_is_limited(const struct world *world)
{
    for (authority_t i = 0; i < world->options.nodes; i++) {
        const struct sim_node *node = &world->nodes[i];

        if (is_expected(node) && node->up && node->core->batches.unnamed_bytes[i] > 0 &&
            accounts_is_at_own_limit(&node->core->accounts, &node->core->batches))
            return true;
    }
    return false;
}

static bool has_stalled_member(const struct world *world)
{
    for (authority_t i = 0; i < world->options.nodes; i++)
        if (is_expected(&world->nodes[i]) && is_stalled(&world->nodes[i])) return true;
    return false;
}

void check_progress_fail(struct world *world)
{
    if (is_at_rest(world) && !has_stalled_member(world))
        check_clients_end(world); /* at rest, and something acknowledged is lost */
    print_open(world);
    world_fail(world, FAILURE_LIVENESS,
               "no common state %u s after healing: %llu pre-blocks, %llu batches open",
               world->options.heal_seconds,
               (unsigned long long)world->checkers.chains[0].last.index,
               (unsigned long long)batches_open(world));
}
