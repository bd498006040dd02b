/* A vertex is late for everybody but one member, who alone names it as a parent. Another member is cut off when it has a
 * quorum of the round above, without the vertex and without the one that names it, and comes back when the others have
 * collected both. All that it asks for from its quorum round on rests on the hole below, of which it knows a digest but no
 * author: nobody finds that by name any more. It must ask for the round, and be in step again.
 *
 * With an argument it restarts after a final checkpoint, and each peer's answer to its POSITION arrives while it waits
 * for that peer's lower range. `slow`: the ranges follow, so it must keep its history. `pruned`: the peers have nothing
 * below its quorum round, so it must start from the checkpoint. */
#include <stdio.h>

#include "common/format/codec.h"
#include "consensus/core/wire.h"
#include "tests/sim/world.h"

#define AUTHOR  5u /* of the vertex */
#define FRIEND  4u /* the one that names it */
#define VICTIM  0u
#define WARM_US 1000000u
#define LATE_US \
    20000u /* a round and a bit: after the headers of the next round, before its votes */
#define LOAD_US 300000u

static struct world world;
static round_t low; /* round of the vertex; 0: not chosen yet */
static bool away;

#define STAGGER_US 20000u
#define SLOW_US    900000u

/* By then every peer has noticed a crash (network_node_down), so all links return at the same moment. */
#define NOTICE_US 500000u

static bool has_restarted, is_pruned;
static uint32_t answers[SIM_NODES_MAX];

/* Votes for the vertex, until the headers of the next round are out. */
static struct {
    authority_t from;
    authority_t to;
    struct packet *packet;
} held[SIM_NODES_MAX * SIM_NODES_MAX];
static uint32_t held_count;
static bool released;

static struct core_status status_of(authority_t node)
{
    struct core_status status;

    core_get_status(world.nodes[node].core, &status);
    return status;
}

/* The round whose headers may reference the vertex as a parent. */
static round_t above(void)
{
    return low + sim_options_lanes(&world.options);
}

static void choose_round(const struct packet *packet)
{
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);
    struct header header;

    header_decode(&header, &reader);
    if (!reader.failed) low = header.round;
}

static void hold(authority_t from, authority_t to, const struct packet *packet)
{
    CHECK(held_count < sizeof held / sizeof held[0]);
    held[held_count].from = from;
    held[held_count].to = to;
    held[held_count++].packet = packet_new(packet->data, packet->len);
}

static void release(void)
{
    released = true;
    for (uint32_t i = 0; i < held_count; i++) {
        network_send(&world, held[i].from, held[i].to, held[i].packet, false);
        packet_unref(held[i].packet);
    }
}

static uint64_t route_after_restart(authority_t from, authority_t to, const struct packet *packet)
{
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);
    uint8_t body[9];
    struct writer writer = writer_make(body, sizeof body);

    if (to == VICTIM && packet->data[0] == WIRE_CERTIFICATES && !released) {
        if (answers[from]++ == 0) return from * STAGGER_US;
        hold(from, to, packet); /* a slow disk: answers from memory overtake it */
        return ROUTE_DROP;
    }
    if (is_pruned && packet->data[0] == WIRE_WANT) {
        (void)bcs_read_length(&reader, WIRE_WANT_REFS_MAX);
        return reader_u64(&reader) <= low ? ROUTE_DROP : ROUTE_USUAL; /* the lowest name's round */
    }
    if (!is_pruned || packet->data[0] != WIRE_WANT_RANGE || reader_u64(&reader) >= low)
        return ROUTE_USUAL;
    wire_write_want_range(&writer, low);
    struct packet *higher = packet_new(body, sizeof body);
    network_send(&world, from, to, higher, false);
    packet_unref(higher);
    return ROUTE_DROP;
}

static void restart_after_a_checkpoint(void)
{
    node_crash(&world.nodes[VICTIM]);
    world_run(&world, world.now_us + NOTICE_US);
    while (status_of(1).checkpoint <= low)
        world_run(&world, world.now_us + 10000);
    has_restarted = true;
    released = false;
    held_count = 0;
    node_start(&world.nodes[VICTIM]);
    world_run(&world, world.now_us + SLOW_US);
    release();
}

static uint64_t route(struct world *unused,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    struct vote_list list;

    (void)unused;
    if (has_restarted) return route_after_restart(from, to, packet);
    if (low == 0 && from == AUTHOR && world.now_us > WARM_US && packet->data[0] == WIRE_HEADER)
        choose_round(packet);
    if (away && (from == VICTIM || to == VICTIM)) return ROUTE_DROP;
    if (from == AUTHOR && to == VICTIM && low > 0 && !released) return ROUTE_DROP;
    if (!released && to != VICTIM && votes_read(&list, packet) && list.round == low)
        hold(from, to, packet);
    return ROUTE_USUAL;
}

static uint64_t route_vote(authority_t to, round_t round, authority_t author)
{
    if (low > 0 && author == FRIEND && round == above() && to == VICTIM) return ROUTE_DROP;
    if (author != AUTHOR || round != low || to == FRIEND) return 0;
    return to != VICTIM && released ? 0 : ROUTE_DROP;
}

static bool all_have_gone_on(void)
{
    for (authority_t i = 0; i < world.options.nodes; i++)
        if (status_of(i).round < above()) return false;
    return true;
}

int main(int argc, char **argv)
{
    struct sim_options options = sim_options_steady(1000);
    bool suspended = false;

    is_pruned = argc > 1 && strcmp(argv[1], "pruned") == 0;
    CHECK(argc == 1 || is_pruned || strcmp(argv[1], "slow") == 0);
    world_open(&world, &options, NULL);
    world.route = route;
    world.route_vote = route_vote;
    while (low == 0 || !all_have_gone_on())
        world_run(&world, world.now_us + 100);
    release();
    while (status_of(VICTIM).quorum_round < above())
        world_run(&world, world.now_us + 100);
    away = true;
    while (status_of(1).gc_round < above() + 1)
        world_run(&world, world.now_us + 1000);
    if (status_of(VICTIM).quorum_round != above())
        world_fail(&world, FAILURE_LIVENESS, "the one that is cut off is not above the hole");
    away = false;
    if (argc > 1) restart_after_a_checkpoint();
    for (uint32_t i = 0; i < 1000 && !suspended; i++) {
        world_run(&world, world.now_us + 500);
        suspended = status_of(VICTIM).suspended > 0;
    }
    if (!suspended && world.faults.restores == 0)
        world_fail(&world, FAILURE_LIVENESS, "there is no hole");
    while (has_restarted && status_of(VICTIM).gc_round < low && world.now_us < 60000000)
        world_run(&world, world.now_us + 10000);
    if (world.faults.restores != is_pruned)
        world_fail(&world, FAILURE_LIVENESS,
                   "it needs a checkpoint exactly when peers have pruned");
    world_recover(&world, LOAD_US); /* fails when it stays behind */
    world_close(&world);
    printf("a hole below the quorum round is found\n");
    return 0;
}
