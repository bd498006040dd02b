/* A member rejoins, and the only honest peer among its answers that saw its last rounds has forgotten them.
 *
 * The two lagging members stop in an early round, so each later quorum has the other five. The two liars run honest
 * cores, and the test sends their Byzantine messages: an empty REJOIN_ANSWER, and the certificates of the early rounds
 * alone. check_signing.c then detects a second header of the rejoiner. */
#include "consensus/core/step/state.h"
#include "tests/sim/regressions/regressions.h"

enum { REJOINER, FORGETFUL, INTACT, LIAR_A, LIAR_B, LAGGING_A, LAGGING_B };

#define EARLY_ROUND 5u
#define LATE_ROUND  20u
#define STEP_US     1000u
#define RETRY_US    (CORE_RETRY_US_MAX + SECOND_US)

/* One bit for each member. */
static uint32_t cut_off;    /* sends and receives only the two rejoin messages */
static uint32_t unanswered; /* its answers are lost */

static uint8_t early_memory[WIRE_ANSWER_BYTES_MAX];
static struct bytes early_certificates;

static uint64_t route(struct world *world,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    bool is_lost = (cut_off >> from | cut_off >> to) & 1;

    (void)world;
    if (packet->data[0] == WIRE_REJOIN_QUERY) is_lost = false;
    if (packet->data[0] == WIRE_REJOIN_ANSWER) is_lost = unanswered >> from & 1;
    return is_lost ? ROUTE_DROP : ROUTE_USUAL;
}

/* They end at the watermark that the lagging members' answers give: a later one would raise the rejoiner's alarm. */
static void keep_early_certificates(const struct world *world)
{
    const struct sim_node *liar = &world->nodes[LIAR_A];
    const round_t last = u64_max(world->nodes[LAGGING_A].core->proof.header.round,
                                 world->nodes[LAGGING_B].core->proof.header.round) +
                         2;
    uint8_t key[CORE_KEY_BYTES_MAX];
    const struct bytes after = {key, key_of_slot(key, last + 1, 0)};
    const struct bytes answer =
        answer_of(liar, 0, table_seek(&liar->disk.tables[TABLE_CERTIFICATES], after));

    memcpy(early_memory, answer.data, answer.len);
    early_certificates = (struct bytes){early_memory, answer.len};
}

static void leave_two_behind(struct world *world)
{
    cut_off = unanswered = 0;
    world->route = route;
    run_to_round(&world->nodes[REJOINER], EARLY_ROUND);
    cut_off = 1u << LAGGING_A | 1u << LAGGING_B;
    run_to_round(&world->nodes[REJOINER], LATE_ROUND);
    keep_early_certificates(world);
}

static void start_without_store(struct world *world, authority_t member)
{
    cut_off |= 1u << member;
    node_wipe(&world->nodes[member]);
    node_start(&world->nodes[member]);
    world_run(world, world->now_us + SECOND_US);
}

/* The liars and the lagging members answer. Only the forgetful member can complete the quorum. */
static void rejoin_among_liars(struct world *world)
{
    struct sim_node *node = &world->nodes[REJOINER];
    uint8_t memory[16];
    struct writer writer = writer_make(memory, sizeof memory);

    unanswered = 1u << INTACT | 1u << LIAR_A | 1u << LIAR_B;
    start_without_store(world, REJOINER);
    wire_write_rejoin_answer(&writer, node->core->rejoin.nonce, NULL);
    deliver(node, LIAR_A, (struct bytes){memory, writer.len});
    deliver(node, LIAR_B, (struct bytes){memory, writer.len});
    expect(world, committee_stake(&world->committee, &node->core->rejoin.answered) >= 4,
           "the answers of the liars and the lagging members");
}

static void invite_second_header(struct world *world)
{
    struct sim_node *node = &world->nodes[REJOINER];

    world_run(world, world->now_us + RETRY_US);
    deliver(node, LIAR_A, early_certificates);
    world_run(world, world->now_us + RETRY_US);
    expect(world, status_of(node).quorum_round > EARLY_ROUND, "the early certificates");
    expect(world, node->core->rejoin.active, "no answer of the forgetful member");
}

/* Also without load, the forgetful member catches up, and then its answer ends the rejoin. */
static void finish_rejoin(struct world *world)
{
    struct sim_node *node = &world->nodes[REJOINER];

    cut_off = 0;
    unanswered = 1u << INTACT;
    world_run(world, world->now_us + 2 * RETRY_US);
    expect(world, status_of(node).floor > LATE_ROUND, "a watermark above the rejoiner's past");
    world_recover(world, 0);
}

static void answer_below_watermark(struct world *world)
{
    leave_two_behind(world);
    world->clients.stopped = true;
    start_without_store(world, FORGETFUL);
    expect(world, status_of(&world->nodes[FORGETFUL]).floor > LATE_ROUND, "the first watermark");
    rejoin_among_liars(world);
    invite_second_header(world);
    finish_rejoin(world);
}

/* Only one store is lost. A start from a checkpoint leaves the forgetful member without a certificate. */
static void answer_after_checkpoint(struct world *world)
{
    const uint32_t rejoiner = 1u << REJOINER, both = rejoiner | 1u << FORGETFUL;

    world->options.prune = 1;
    leave_two_behind(world);
    node_crash(&world->nodes[FORGETFUL]);
    rejoin_among_liars(world);
    cut_off = both;
    run_to_round(&world->nodes[INTACT], 2 * (round_t)CHECKPOINT_INTERVAL + LATE_ROUND);
    world->clients.stopped = true;
    cut_off = rejoiner;
    unanswered |= 1u << FORGETFUL;
    node_start(&world->nodes[FORGETFUL]);
    for (const uint64_t end_us = world->now_us + RETRY_US; world->faults.restores == 0;) {
        expect(world, world->now_us < end_us, "a start from a checkpoint");
        world_run(world, world->now_us + STEP_US);
    }
    cut_off = both;
    unanswered &= ~(1u << FORGETFUL);
    invite_second_header(world);
    finish_rejoin(world);
}

const struct regression rejoin_regressions[] = {
    {"answer-below-watermark", answer_below_watermark},
    {"answer-after-checkpoint", answer_after_checkpoint},
    {NULL, NULL},
};
