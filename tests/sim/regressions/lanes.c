/* Schedules in which one lane falls behind the others, or a member knows as little as lanes allow. They hold for any
 * number of lanes, which SIM_LANES sets. The two liars run honest cores, and the test drops or forges their messages. */
#include "common/format/lanes.h"
#include "consensus/core/step/state.h"
#include "tests/sim/regressions/regressions.h"

enum { REJOINER, BEHIND, INTACT, LIAR_A, LIAR_B, LAGGING_A, LAGGING_B };

#define LIARS       (1u << LIAR_A | 1u << LIAR_B)
#define LAGGING     (1u << LAGGING_A | 1u << LAGGING_B)
#define EVERYBODY   0x7fu
#define EARLY_ROUND 5u
#define CHOSEN      40u
#define RETRY_US    (CORE_RETRY_US_MAX + SECOND_US)

/* One bit for each member. */
static struct {
    uint32_t cut_off;     /* sends and receives only the two rejoin messages */
    uint32_t unanswered;  /* its answers to a rejoin are lost */
    uint32_t withholding; /* its header of round CHOSEN is lost */
    uint32_t behind;      /* gets no certificate above round CHOSEN */
} script;

static uint64_t route(struct world *world,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);
    bool is_lost = (script.cut_off >> from | script.cut_off >> to) & 1;
    const bool is_behind = script.behind >> to & 1;
    struct vote_list list;
    struct header header;

    (void)world;
    switch (packet->data[0]) {
    case WIRE_REJOIN_QUERY:
        return ROUTE_USUAL;
    case WIRE_REJOIN_ANSWER:
        return script.unanswered >> from & 1 ? ROUTE_DROP : ROUTE_USUAL;
    case WIRE_HEADER:
        header_decode(&header, &reader);
        is_lost = is_lost || (header.round == CHOSEN && script.withholding >> header.author & 1);
        break;
    case WIRE_VOTES:
        vote_list_decode(&list, &reader);
        is_lost = is_lost || (is_behind && list.round > CHOSEN);
        break;
    case WIRE_CERTIFICATES:
        is_lost = is_lost || is_behind;
        break;
    default:
        break;
    }
    return is_lost ? ROUTE_DROP : ROUTE_USUAL;
}

/* Runs until the script has stopped all progress. */
static void run_into_stall(struct world *world, uint32_t cut_off)
{
    world->route = route;
    run_to_round(&world->nodes[REJOINER], EARLY_ROUND);
    script.cut_off = cut_off;
    world_run(world, world->now_us + 2 * RETRY_US);
}

static void expect_progress(struct world *world)
{
    run_to_round(&world->nodes[INTACT], 2 * (round_t)CHOSEN);
    memset(&script, 0, sizeof script);
    world_recover(world, 0);
}

/* The round's headers are no member's newest when the network recovers. */
static void lost_round(struct world *world)
{
    script.withholding = EVERYBODY;
    run_into_stall(world, 0);
    expect(world,
           status_of(&world->nodes[INTACT]).round + 1 ==
               CHOSEN + sim_options_lanes(&world->options),
           "headers in all other lanes");
    script.withholding = 0;
    expect_progress(world);
}

/* The lagging members return to quorums above a round that needs their headers. */
static void omitted_round(struct world *world)
{
    script.withholding = LIARS;
    run_into_stall(world, LAGGING);
    script.cut_off = 0;
    expect_progress(world);
}

/* The only honest answer that is not from the early rounds is two rounds of each lane below the rejoiner's header. */
static void lowest_answer(struct world *world)
{
    const round_t signed_round = CHOSEN + 2 * sim_options_lanes(&world->options);
    struct sim_node *node = &world->nodes[REJOINER];
    uint8_t memory[16];
    struct writer writer = writer_make(memory, sizeof memory);

    script.behind = 1u << BEHIND;
    run_into_stall(world, LAGGING);
    expect(world, status_of(node).round == signed_round, "the rejoiner's highest possible header");
    expect(world, world->nodes[BEHIND].core->proof.header.round == CHOSEN, "the lowest answer");
    script.cut_off |= 1u << REJOINER;
    script.unanswered = 1u << INTACT | LIARS;
    node_wipe(node);
    node_start(node);
    world_run(world, world->now_us + SECOND_US);
    wire_write_rejoin_answer(&writer, node->core->rejoin.nonce, NULL);
    deliver(node, LIAR_A, (struct bytes){memory, writer.len});
    deliver(node, LIAR_B, (struct bytes){memory, writer.len});
    expect(world, !node->core->rejoin.active, "the end of the rejoin");
    script.cut_off = LAGGING;
    world_run(world, world->now_us + 2 * RETRY_US);
    memset(&script, 0, sizeof script);
    expect_progress(world);
}

/* The range that member BEHIND has asked for last. */
static struct {
    bool is_open;
    authority_t peer;
    round_t after;
} asked;

static uint64_t route_ranges(struct world *world,
                             authority_t from,
                             authority_t to,
                             const struct packet *packet)
{
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);

    (void)world;
    if (from != BEHIND) return ROUTE_USUAL;
    if (packet->data[0] != WIRE_WANT_RANGE)
        return packet->data[0] == WIRE_POSITION ? ROUTE_DROP : ROUTE_USUAL;
    asked.is_open = true;
    asked.peer = to;
    asked.after = reader_u64(&reader);
    return ROUTE_DROP;
}

static size_t first_row(const struct sim_node *node, round_t round)
{
    uint8_t key[CORE_KEY_BYTES_MAX];

    return table_seek(&node->disk.tables[TABLE_CERTIFICATES],
                      (struct bytes){key, key_of_slot(key, round, 0)});
}

/* Among 70 members, one round of certificates fills an answer. */
static void answer_with_one_round(struct sim_node *node)
{
    static uint8_t cut[WIRE_ANSWER_BYTES_MAX];
    const struct sim_node *peer = &node->world->nodes[asked.peer];
    const struct bytes whole =
        answer_of(peer, first_row(peer, asked.after + 1), first_row(peer, asked.after + 2));

    memcpy(cut, whole.data, whole.len);
    cut[1] = 0; /* the field `last` */
    asked.is_open = false;
    deliver(node, asked.peer, (struct bytes){cut, whole.len});
}

/* The others need a member that has been away, and each answer to a range holds only a round that it has. */
static void short_answers(struct world *world)
{
    struct sim_node *node = &world->nodes[BEHIND];

    run_to_round(node, EARLY_ROUND);
    node_crash(node);
    run_to_round(&world->nodes[INTACT], 2 * (round_t)CHOSEN);
    node_crash(&world->nodes[LAGGING_A]);
    node_crash(&world->nodes[LAGGING_B]);
    world->route = route_ranges;
    node_start(node);
    for (const uint64_t end_us = world->now_us + 40 * RETRY_US;
         status_of(node).quorum_round < 2 * (round_t)CHOSEN - 2 * (round_t)LANES_MAX;) {
        expect(world, world->now_us < end_us, "progress by range sync");
        world_run(world, world->now_us + SECOND_US / 20);
        if (asked.is_open) answer_with_one_round(node);
    }
}

const struct regression lane_regressions[] = {
    {"lost-round", lost_round},
    {"omitted-round", omitted_round},
    {"lowest-answer", lowest_answer},
    {"short-answers", short_answers},
    {NULL, NULL},
};
