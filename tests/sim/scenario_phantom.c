/* One member of four is bad, so that each round needs all others, and sends headers that come to nothing:
 *
 *   phantoms  whose parents never were, to a member that never hears the votes for another one's vertices, and so has to
 *             ask for a parent in each round
 *   gifts     with a batch, both to one member only, who votes, owes the batch, and names it again
 *
 * Rounds are about as quick as when it is silent. */
#include <stdio.h>

#include "consensus/core/wire.h"
#include "tests/sim/world.h"

#define NODES    4u
#define DEAF     0u
#define UNHEARD  1u
#define BAD      3u
#define DELAY_US 5000u
#define RUN_US   20000000u

static struct world world;

static uint64_t route_vote(authority_t to, round_t round, authority_t author)
{
    (void)round;
    return to == DEAF && author == UNHEARD ? ROUTE_DROP : 0;
}

static void send_phantom(round_t round)
{
    struct known_header made_up[NODES - 1] = {0}, *parents[NODES - 1], *header;

    for (uint8_t i = 0; i < NODES - 1; i++) {
        made_up[i].digest.bytes[0] = 1 + i;
        parents[i] = &made_up[i];
    }
    struct packet *packet =
        adversary_header(&world, BAD, round, parents, NODES - 1, UINT64_MAX, &header);
    network_send(&world, BAD, DEAF, packet, false);
    packet_unref(packet);
}

static void send_gift(round_t round)
{
    struct known_header *parents[SIM_NODES_MAX], *header;
    const uint32_t count = registry_certified(&world, parents, world_parents_round(&world, round));
    const uint64_t batch = clients_seal(&world, BAD);
    uint8_t body[34] = {WIRE_BATCH};

    memcpy(body + 2, registry_batch(&world.registry, batch)->digest.bytes, 32);
    struct packet *packet = packet_new(body, sizeof body);
    packet->batch = batch;
    network_send(&world, BAD, DEAF, packet, true);
    packet_unref(packet);
    packet = adversary_header(&world, BAD, round, parents, count, batch, &header);
    network_send(&world, BAD, DEAF, packet, false);
    packet_unref(packet);
}

/* `send` may be NULL. */
static round_t rounds_made(world_route_vote *route, void (*send)(round_t round), uint64_t turn_us)
{
    struct sim_options options = sim_options_steady(DELAY_US);
    struct core_status status = {0};

    options.nodes = NODES;
    options.byzantine = 1u << BAD;
    options.batches_per_minute = 3000;
    world_open(&world, &options, NULL);
    world.route_vote = route;
    while (world.now_us < RUN_US) {
        const round_t before = status.round;

        world_run(&world, world.now_us + turn_us);
        core_get_status(world.nodes[DEAF].core, &status);
        if (send != NULL && status.round > u64_max(before, 1)) send(status.round);
    }
    world_close(&world);
    return status.round;
}

static bool costs_little(const char *what,
                         world_route_vote *route,
                         void (*send)(round_t round),
                         uint64_t turn_us)
{
    const round_t without = rounds_made(route, NULL, turn_us),
                  with = rounds_made(route, send, turn_us);

    printf("%llu rounds in 20 s, and %llu with %s\n", (unsigned long long)without,
           (unsigned long long)with, what);
    return without > 200 && with * 10 >= without * 8;
}

int main(void)
{
    const bool phantoms = costs_little("phantoms", route_vote, send_phantom, 100000);
    const bool gifts = costs_little("gifts", NULL, send_gift, 1000000);

    return phantoms && gifts ? 0 : FAILURE_LIVENESS;
}
