/* Bugs of the simulator's driver and checkers, which made correct runs fail. */
#include "consensus/core/step/state.h"
#include "tests/sim/perform.h"
#include "tests/sim/regressions/regressions.h"

/* The member's newest batch, which its core has not seen, is found to be corrupt. */
static uint64_t lose_newest_batch(struct sim_node *node)
{
    run_to_round(node, 5);
    const uint64_t batch = clients_seal(node->world, node->index);

    disk_put_batch(&node->disk, batch, node->index, node->index);
    disk_rot_batch(&node->disk, batch);
    disk_lose_batch(&node->disk, batch);
    return batch;
}

static void expect_next_number(struct sim_node *node, uint64_t batch)
{
    struct world *world = node->world;
    const uint64_t number = registry_batch(&world->registry, batch)->id.number;

    node_ready(node);
    const uint64_t next = clients_seal(world, node->index);
    expect(world, registry_batch(&world->registry, next)->id.number > number, "a new batch number");
}

static void corrupt_batch_keeps_its_number(struct world *world)
{
    expect_next_number(&world->nodes[0], lose_newest_batch(&world->nodes[0]));
}

static void repaired_batch_keeps_its_number(struct world *world)
{
    const uint64_t batch = lose_newest_batch(&world->nodes[0]);

    disk_put_batch(&world->nodes[0].disk, batch, 1, 0);
    expect_next_number(&world->nodes[0], batch);
}

/* Messages that were delayed before the healing block their links for longer than recovery may take. */
static void link_stalled_beyond_healing(struct world *world)
{
    const uint64_t limit_us = world->options.heal_seconds * SECOND_US;

    run_to_round(&world->nodes[0], 5);
    for (uint32_t peer = 1; peer < world->options.nodes; peer++)
        world->network.links[0][peer].last_us[0] = world->now_us + limit_us + SECOND_US;
    world_recover(world, SECOND_US);
    expect(world, world->checkers.recovered_us > limit_us, "recovery to wait for the links");
}

/* A member loses its store, then gets a peer's copy of a batch that it had only accepted. */
static void accepted_ends_with_the_store(struct world *world)
{
    struct sim_node *node = &world->nodes[0];

    run_to_round(node, 5);
    world->clients.stopped = true;
    const uint64_t batch = clients_seal(world, 0);
    registry_batch(&world->registry, batch)->accepted = true;
    world_run(world, world->now_us + SECOND_US);
    node_wipe(node);
    node_start(node);
    disk_put_batch(&node->disk, batch, 1, 0);
    world_recover(world, 0);
}

/* Orders round 1 with a bare quorum. Then makes the registry forget member 0's vote for another
 * member's header, as if its vote list had not been sent. */
static struct known_header *hide_a_vote(struct world *world)
{
    node_crash(&world->nodes[3]);
    run_to_round(&world->nodes[0], 5);
    struct known_header *header = registry_round(&world->registry, 1);

    while (header != NULL && header->author != 1)
        header = header->next_in_round;
    CHECK(header != NULL && header->ordered > 0 && header->stake == world->quorum);
    authority_set_remove(&header->voters, 0);
    header->stake--;
    return header;
}

/* A member may order a vertex whose quorum includes its own durable, unsent vote. */
static void own_vote_has_not_left(struct world *world)
{
    const struct known_header *hidden = hide_a_vote(world);

    for (round_t round = 1; round <= world->registry.top_round; round++) {
        struct known_header *header = registry_round(&world->registry, round);

        for (; header != NULL; header = header->next_in_round)
            header->ordered = 0;
    }
    world->checkers.ordered_count = world->nodes[0].ordered = 0;
    check_agreement_durable(&world->nodes[0]);
    expect(world, hidden->ordered > 0, "the records to be checked again");
}

/* The last vote of a quorum leaves its voter only inside a certificate. */
static void vote_in_a_certificate(struct world *world)
{
    const struct known_header *hidden = hide_a_vote(world);
    const struct bytes body = answer_of(&world->nodes[0], 0, world->options.nodes);
    struct packet *packet = packet_new(body.data, body.len);

    check_signing_message(&world->nodes[0], packet);
    packet_unref(packet);
    expect(world, registry_is_certified(world, hidden), "the vote to be counted");
}

/* The author's copy of an executed batch arrives late, and the batch is pruned before the acknowledgement leaves. */
static void pruned_before_its_acknowledgement(struct world *world)
{
    struct sim_node *node = &world->nodes[0];

    run_to_round(node, 5);
    world->clients.stopped = true;
    const uint64_t batch = clients_seal(world, 1);
    node_submit(&world->nodes[1], batch);
    world_recover(world, SECOND_US);
    node_post_batch(node, batch, 1, true);
    world_run(world, world->now_us + 1);
    expect(world, node->core->acks_count == 1, "the acknowledgement to wait");
    disk_drop_batch(&node->disk, batch);
    world_run(world, world->now_us + SECOND_US);
    expect(world, node->core->acks_count == 0, "the acknowledgement to leave");
}

static uint64_t withhold_deciders(struct world *world,
                                  authority_t from,
                                  authority_t to,
                                  const struct packet *packet)
{
    struct reader reader = reader_make(packet->data, packet->len);

    (void)from;
    (void)to;
    if (reader_u8(&reader) != WIRE_HEADER) return ROUTE_USUAL;
    const authority_t author = reader_u16(&reader);
    const round_t round = reader_u64(&reader);
    return round % 2 == 1 && author == adversary_leader(world, round) ? ROUTE_DROP : ROUTE_USUAL;
}

/* Stalls ordering for at least `rounds` beyond GC_DEPTH. Kills the next decider when the others begin to wait for it. */
static void kill_awaited_decider(struct world *world, round_t rounds)
{
    round_t round = 0;

    world->route = withhold_deciders;
    while (round < GC_DEPTH + rounds) {
        expect(world, world->now_us < 3600 * SECOND_US, "ordering to stall");
        world_run(world, world->now_us + SECOND_US / 10);
        world->clients.stopped = world->now_us > SECOND_US;
        round = check_progress_awaited_round(&world->nodes[0]);
    }
    world_run(world, world->now_us + SECOND_US / 10);
    expect(world, !check_progress_is_excused(world), "no excuse while the decider lives");
    struct sim_node *decider = &world->nodes[adversary_leader(world, round)];
    node_crash(decider);
    decider->dead = true;
    world->route = NULL;
}

static void dead_decider_delays_recovery(struct world *world)
{
    kill_awaited_decider(world, PROPOSER_STUCK_ROUNDS);
    world->options.heal_seconds = 5;
    world_recover(world, 0);
    expect(world, world->checkers.recovered_us > 5 * SECOND_US, "recovery to wait for the decider");
}

static void wait_for_dead_decider_has_a_limit(struct world *world)
{
    kill_awaited_decider(world, 3 * PROPOSER_STUCK_ROUNDS);
    expect(world, check_progress_is_excused(world), "an excuse at first");
    world_run(world, world->now_us + PROPOSER_DELAY_US_MAX);
    expect(world, !check_progress_is_excused(world), "no excuse after the limit");
}

static void later_wait_for_dead_decider_has_a_limit(struct world *world)
{
    const uint64_t earlier_us = 4 * SECOND_US;

    kill_awaited_decider(world, 3 * PROPOSER_STUCK_ROUNDS);
    expect(world, check_progress_is_excused(world), "an excuse at first");
    world->checkers.stalled_us -= earlier_us; /* as after another dead decider */
    world_run(world, world->now_us + PROPOSER_DELAY_US_MAX);
    expect(world, check_progress_is_excused(world), "an excuse for as long as the earlier wait");
    world_run(world, world->now_us + earlier_us);
    expect(world, !check_progress_is_excused(world), "no excuse after that");
}

/* These disks allow 32 KiB in a round, at which the batches take about 7 s. */
static void round_limit_delays_recovery(struct world *world)
{
    for (authority_t i = 0; i < world->options.nodes; i++) {
        node_crash(&world->nodes[i]);
        world->nodes[i].parameters.disk_bytes = 300000000;
        node_start(&world->nodes[i]);
    }
    run_to_round(&world->nodes[0], 20);
    world->clients.stopped = true;
    world->options.batch_bytes = 200000;
    for (int i = 0; i < 45; i++)
        node_submit(&world->nodes[0], clients_seal(world, 0));
    world->options.heal_seconds = 5;
    world_recover(world, 0);
    expect(world, world->checkers.recovered_us > 5 * SECOND_US, "recovery to wait for the limit");
}

const struct regression false_alarms[] = {
    {"corrupt-batch-keeps-its-number", corrupt_batch_keeps_its_number},
    {"repaired-batch-keeps-its-number", repaired_batch_keeps_its_number},
    {"link-stalled-beyond-healing", link_stalled_beyond_healing},
    {"accepted-ends-with-the-store", accepted_ends_with_the_store},
    {"own-vote-has-not-left", own_vote_has_not_left},
    {"vote-in-a-certificate", vote_in_a_certificate},
    {"pruned-before-its-acknowledgement", pruned_before_its_acknowledgement},
    {"dead-decider-delays-recovery", dead_decider_delays_recovery},
    {"wait-for-dead-decider-has-a-limit", wait_for_dead_decider_has_a_limit},
    {"later-wait-for-dead-decider-has-a-limit", later_wait_for_dead_decider_has_a_limit},
    {"round-limit-delays-recovery", round_limit_delays_recovery},
    {NULL, NULL},
};
