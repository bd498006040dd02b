/* Faulty members neither force the end of an epoch nor prevent it. They run real cores, and differ in what their drivers
 * tell them.
 *
 *   unsigned  three of seven decide a change that has no motion: the others go on ordering, at a low idle rate
 *   attested  five of seven end the epoch with it: the other two sign the handover only once they hold a motion
 *   distant   one member is far away, and another never reports `drained`: the epoch ends
 *   rejoin    a member makes the handover while it rejoins, and a quorum needs its attestation
 *   late      two members rejoin in turn after the last round: the second gets no watermark, but every handover */
#include <stdio.h>

#include "tests/sim/world.h"

#define DELAY_US   1000u
#define PATIENT_US 60000000u

static struct world world;
static uint32_t holders;    /* of the motion, a bit for each member */
static uint32_t attesters;  /* of the handover */
static bool drops_handover; /* its attestations */
static bool drops_answers;  /* to a member that rejoins */

static void edit_event(const struct sim_node *node, struct core_event *event)
{
    if (holders >> node->index & 1) return;
    event->wish = event->approved = (struct digest){{0}};
}

static uint64_t route(struct world *of,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);
    struct wire_attestation attestation;
    struct core_status status;

    (void)of, (void)to;
    if (packet->data[0] == WIRE_REJOIN_ANSWER && drops_answers) return ROUTE_DROP;
    if (packet->data[0] != WIRE_ATTESTATION || !world.nodes[from].up) return ROUTE_USUAL;
    wire_read_attestation(&attestation, &reader);
    core_get_status(world.nodes[from].core, &status);
    if (attestation.index != status.handover_index) return ROUTE_USUAL;
    if (!(holders >> from & 1))
        world_fail(&world, FAILURE_SAFETY, "node %u signs a handover without a motion", from);
    attesters |= 1u << from;
    return drops_handover ? ROUTE_DROP : ROUTE_USUAL;
}

static void open_world(uint32_t nodes, uint32_t holding, int signer, uint32_t namespaces)
{
    struct sim_options options = sim_options_steady(DELAY_US);

    options.nodes = nodes;
    options.steady = false; /* so that links can be slow */
    options.delay_us_mean = DELAY_US + DELAY_US / 20;
    options.handover = options.bridge = 1;
    options.signer = signer;
    options.namespaces = namespaces;
    holders = holding;
    attesters = 0;
    drops_handover = drops_answers = false;
    world_open(&world, &options, NULL);
    world.wish_us = 300000;
    world.edit_event = edit_event;
    world.route = route;
}

static void run_for(uint64_t duration_us)
{
    world_run(&world, world.now_us + duration_us);
}

static void run_until_made(authority_t member)
{
    struct core_status status = {0};

    for (const uint64_t end_us = world.now_us + PATIENT_US; status.handover_index == 0;) {
        if (world.now_us > end_us) world_fail(&world, FAILURE_LIVENESS, "the epoch does not end");
        run_for(10000);
        if (world.nodes[member].up) core_get_status(world.nodes[member].core, &status);
    }
}

static void finish(void)
{
    drops_handover = drops_answers = false;
    world_recover(&world, 0);
    world_close(&world);
}

static void play_unsigned(void)
{
    open_world(7, 0x07, 0, 1);
    run_for(3000000);
    const uint64_t preblocks = world.checkers.chains[0].last.index;
    CHECK(world.checkers.closing.decided > 0);
    run_for(1000000);
    if (world.checkers.closing.ended > 0 || world.checkers.chains[0].last.index == preblocks)
        world_fail(&world, FAILURE_LIVENESS, "a change without a motion stops the network");
    world.clients.stopped = true;
    run_for(30000000);
    const uint64_t rounds = world.checkers.ordered_count;
    run_for(10000000);
    if (world.checkers.ordered_count - rounds > 200)
        world_fail(&world, FAILURE_LIVENESS, "an idle epoch closes at full speed");
    holders = UINT32_MAX;
    finish();
}

static void play_attested(int signer)
{
    open_world(7, 0x1f, signer, 1);
    drops_handover = true;
    run_until_made(6);
    run_for(1000000);
    world_lose_power(&world, DISK_KEEPS_ALL);
    run_for(3000000);
    holders = UINT32_MAX;
    run_for(6000000);
    if (attesters != 0x7f)
        world_fail(&world, FAILURE_LIVENESS, "a motion that comes late is not attested");
    finish();
}

static void play_distant(uint32_t nodes, uint32_t faulty, uint32_t delay_ms)
{
    open_world(nodes, UINT32_MAX << faulty, 0, 1);
    for (uint32_t i = 0; i < nodes; i++)
        world.network.links[nodes - 1][i].slow = world.network.links[i][nodes - 1].slow = delay_ms;
    world.wish_us = 1500000;
    run_until_made((authority_t)faulty);
    CHECK(world.checkers.chains[0].last.delayed >
          world.after[0].delayed); /* bridge reports are ordered too */
    printf("%u members, one %u ms away: decided in round %llu, ended in round %llu at %llu ms\n",
           nodes, delay_ms, (unsigned long long)world.checkers.closing.decided,
           (unsigned long long)world.checkers.closing.ended,
           (unsigned long long)(world.now_us / 1000));
    finish();
}

static void play_rejoin(int signer)
{
    open_world(4, UINT32_MAX, signer, 1);
    drops_handover = drops_answers = true;
    run_for(200000);
    node_wipe(&world.nodes[3]);
    node_start(&world.nodes[3]);
    run_until_made(3);
    CHECK(!(attesters >> 3 & 1));
    drops_answers = false;
    run_for(10000000);
    if (attesters != 0x0f)
        world_fail(&world, FAILURE_LIVENESS, "the member that rejoined does not attest");
    finish();
}

static round_t rejoin_for_a_while(struct sim_node *node)
{
    struct core_status status;

    node_wipe(node);
    node_start(node);
    run_for(15000000);
    core_get_status(node->core, &status);
    return status.floor;
}

/* No round reaches the first member's watermark, so it never answers the second. */
static void play_late(void)
{
    struct preblock last;
    struct quorum quorum;

    open_world(4, UINT32_MAX, 0, 2);
    run_until_made(0);
    world.clients.stopped = true;
    run_for(3000000);
    CHECK(rejoin_for_a_while(&world.nodes[3]) > 0);
    CHECK(rejoin_for_a_while(&world.nodes[2]) == 0);
    for (namespace_t ns = 0; ns <= world_last_namespace(&world); ns++)
        if (!core_get_handover(world.nodes[2].core, ns, &last, &quorum))
            world_fail(&world, FAILURE_LIVENESS, "no certified handover in namespace %u", ns);
    world_close(&world);
}

static bool is_chosen(int count, char **words, const char *name)
{
    return count < 2 || strcmp(words[1], name) == 0;
}

int main(int count, char **words)
{
    if (is_chosen(count, words, "unsigned")) play_unsigned();
    for (int signer = 0; signer < 2; signer++) {
        if (is_chosen(count, words, "attested")) play_attested(signer);
        if (is_chosen(count, words, "rejoin")) play_rejoin(signer);
    }
    if (is_chosen(count, words, "late")) play_late();
    if (is_chosen(count, words, "distant")) {
        play_distant(4, 1, 20);
        play_distant(4, 1, 100);
        play_distant(7, 2, 100);
    }
    return 0;
}
