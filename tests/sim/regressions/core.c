/* Bugs of the consensus core. Member 0 is the affected one. */
#include "consensus/core/step/state.h"
#include "tests/sim/regressions/regressions.h"

static void isolate(struct world *world, bool isolated)
{
    for (uint32_t peer = 1; peer < world->options.nodes; peer++)
        world->network.links[0][peer].blocked = world->network.links[peer][0].blocked = isolated;
}

/* A Byzantine member's long answer omits the first certificate. The honest answer with it arrives
 * while the core still works on the long one. */
static void answer_behind_another(struct world *world)
{
    struct sim_node *node = &world->nodes[0];
    const size_t long_answer = 2 * (size_t)SYNC_STEP_CERTIFICATES;

    isolate(world, true);
    run_to_round(&world->nodes[1], long_answer / 3 + 1);
    deliver(node, 1, answer_of(&world->nodes[1], 1, long_answer));
    expect(world, node->core->synchronizer.chunk.state != CHUNK_EMPTY, "an unfinished answer");
    expect(world, dag_get(node->core->dag, 1, 1) == NULL, "a missing certificate");
    deliver(node, 2, answer_of(&world->nodes[2], 0, 1));
    world_run(world, world->now_us + SECOND_US);
    expect(world, status_of(node).quorum_round > 0, "the certificate of the second answer");
}

/* A member that catches up collects vertices before it has verified their signatures. It must still
 * mark them as verified in its store: it may be the last one that can serve them. */
static void verified_after_collection(struct world *world)
{
    const struct table *rows = &world->nodes[0].disk.tables[TABLE_CERTIFICATES];
    struct certificate certificate;
    bool verified;

    isolate(world, true);
    run_to_round(&world->nodes[1], 2 * (round_t)GC_DEPTH);
    world_recover(world, SECOND_US);
    for (size_t i = 0; i < rows->count; i++) {
        CHECK(certificate_row_read(&certificate, &verified, table_value(rows, i)) == OK);
        expect(world, verified, "every stored certificate to be verified");
    }
}

/* A crash left a valid certificate unverified in the store. */
static void unverified_row_is_served(struct world *world)
{
    static uint8_t memory[WIRE_ANSWER_BYTES_MAX], row[CERTIFICATE_BYTES_MAX + 1];
    const struct table *rows = &world->nodes[0].disk.tables[TABLE_CERTIFICATES];
    struct writer writer = writer_make(row, sizeof row);
    struct certificate certificate;
    struct wire_answer answer;
    bool verified;

    run_to_round(&world->nodes[0], 1);
    CHECK(certificate_row_read(&certificate, &verified, table_value(rows, 0)) == OK);
    certificate_row_write(&writer, &certificate, false);
    wire_answer_begin(&answer, memory, &world->committee);
    const bool fits = wire_answer_append(&answer, (struct bytes){row, writer.len});
    expect(world, fits && answer.count == 1, "the certificate in the answer");
}

static uint64_t drop_rejoin_queries(struct world *world,
                                    authority_t from,
                                    authority_t to,
                                    const struct packet *packet)
{
    (void)world, (void)from, (void)to;
    return packet->data[0] == WIRE_REJOIN_QUERY ? ROUTE_DROP : ROUTE_USUAL;
}

/* The first queries are lost. New rounds must not postpone the retry. */
static void rejoin_asks_again(struct world *world)
{
    struct sim_node *node = &world->nodes[0];

    run_to_round(node, 5);
    node_wipe(node);
    node->parameters.retry_delay_us = CORE_RETRY_US_MAX; /* longer than any round */
    world->route = drop_rejoin_queries;
    node_start(node);
    run_to_round(node, 20);
    expect(world, node->core->rejoin.active, "an unanswered query");
    world->route = NULL;
    world_run(world, world->now_us + CORE_RETRY_US_MAX + SECOND_US);
    expect(world, !node->core->rejoin.active, "a second query while rounds advance");
}

/* The only copy of a batch is corrupt, so nobody can vote for a header that references it. Its
 * author's later batches must still be executed. */
static void corrupt_batch_nobody_has(struct world *world)
{
    struct sim_node *node = &world->nodes[0];

    run_to_round(node, 5);
    const uint64_t batch = clients_seal(world, 0);
    isolate(world, true);
    node_submit(node, batch);
    isolate(world, false);
    world_run(world, world->now_us);
    disk_rot_batch(&node->disk, batch);
    node->rotten = true;
    run_to_round(node, 3 * (round_t)GC_DEPTH); /* it is re-proposed after each collection */
    world_recover(world, SECOND_US);
}

const struct regression core_regressions[] = {
    {"answer-behind-another", answer_behind_another},
    {"verified-after-collection", verified_after_collection},
    {"unverified-row-is-served", unverified_row_is_served},
    {"rejoin-asks-again", rejoin_asks_again},
    {"corrupt-batch-nobody-has", corrupt_batch_nobody_has},
    {NULL, NULL},
};
