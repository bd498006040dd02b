/* One member of four only makes headers whose parents never were, which wait for ever. Another one never hears the votes
 * for a third one's vertices, so each round needs it to ask for a parent. Rounds are as quick as without the phantoms. */
#include <stdio.h>

#include "tests/sim/world.h"

#define NODES    4u
#define DEAF     0u
#define UNHEARD  1u
#define BAD      3u
#define DELAY_US 5000u
#define TURN_US  100000u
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

static round_t rounds_made(bool has_phantoms)
{
    struct sim_options options = sim_options_steady(DELAY_US);
    struct core_status status = {0};

    options.nodes = NODES;
    options.byzantine = 1u << BAD;
    options.batches_per_minute = 3000;
    world_open(&world, &options, NULL);
    world.route_vote = route_vote;
    while (world.now_us < RUN_US) {
        const round_t before = status.round;

        world_run(&world, world.now_us + TURN_US);
        core_get_status(world.nodes[DEAF].core, &status);
        if (has_phantoms && status.round > u64_max(before, 1)) send_phantom(status.round);
    }
    world_close(&world);
    return status.round;
}

int main(void)
{
    const round_t without = rounds_made(false), with = rounds_made(true);

    printf("%llu rounds in 20 s, and %llu among phantoms\n", (unsigned long long)without,
           (unsigned long long)with);
    return without > 200 && with * 10 >= without * 9 ? 0 : FAILURE_LIVENESS;
}
