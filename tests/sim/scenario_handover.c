/* Everybody loses power at each step of the end of an epoch, and at each instant of the round after it; all members, or
 * with two dead. The epoch ends all the same, at one place, with all that was promised. */
#include <stdio.h>

#include "tests/sim/world.h"

#define DELAY_US   1000u
#define INSTANT_US 700u
#define INSTANTS   8u

enum step { WISHED, DECIDED, FIRST_DRAINED, DRAINED, ENDED, MADE, STEPS };

static struct world world;

static bool is_at(enum step step)
{
    const struct closing *closing = core_closing(world.nodes[0].core); /* before it is durable */

    switch (step) {
    case WISHED:
        return world.now_us >= world.wish_us;
    case DECIDED:
        return closing->decided > 0;
    case FIRST_DRAINED:
        return !authority_set_is_empty(&closing->drained);
    case DRAINED:
        return closing_is_drained(closing, &world.committee);
    case ENDED:
        return closing->ended > 0;
    case MADE:
    case STEPS:
        break;
    }
    return world.checkers.chains[0].last.index > world.after[0].index &&
           preblock_is_handover(&world.checkers.chains[0].last);
}

static void play(enum step step, unsigned instant, authority_t dead, enum disk_keeps keeps)
{
    struct sim_options options = sim_options_steady(DELAY_US);

    options.seed = 1 + instant;
    options.handover = 1;
    options.steady = false; /* so that disks take time */
    options.sync_us_mean = DELAY_US;
    world_open(&world, &options, NULL);
    world.wish_us = 300000;
    for (authority_t i = 1; i <= dead; i++) {
        node_crash(&world.nodes[i]);
        world.nodes[i].dead = true;
    }
    while (!is_at(step)) {
        if (world.now_us > 60000000)
            world_fail(&world, FAILURE_LIVENESS, "step %d does not come", (int)step);
        world_run(&world, world.now_us + 100);
    }
    world_run(&world, world.now_us + instant * INSTANT_US);
    world_lose_power(&world, keeps);
    world_recover(&world, 2000000); /* fails when a promise is not kept */
    world_close(&world);
}

static uint64_t route(struct world *of,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    (void)of, (void)to;
    return packet->data[0] == WIRE_ATTESTATION && core_closing(world.nodes[from].core)->ended > 0
               ? ROUTE_DROP
               : ROUTE_USUAL;
}

/* The epoch ends shortly before a checkpoint is due, and no attestation of the handover comes before the power goes. */
static void play_checkpoint(void)
{
    struct sim_options options = sim_options_steady(DELAY_US);

    options.handover = 1;
    world_open(&world, &options, NULL);
    world.wish_us = UINT64_MAX / 2;
    world.route = route;
    while (world.checkers.ordered_count < 2 * CHECKPOINT_INTERVAL - 20)
        world_run(&world, world.now_us + 100);
    world.wish_us = 0;
    world_run(&world, world.now_us + 5000000);
    CHECK(world.checkers.closing.ended < 3 * CHECKPOINT_INTERVAL);
    CHECK(world.checkers.ordered_count > 3 * CHECKPOINT_INTERVAL);
    world_lose_power(&world, DISK_KEEPS_ALL);
    world.route = NULL;
    world_recover(&world, 0);
    world_close(&world);
}

int main(int count, char **words)
{
    const unsigned instants = count > 1 && strcmp(words[1], "short") == 0 ? 1 : INSTANTS;

    play_checkpoint();
    if (count > 1 && strcmp(words[1], "checkpoint") == 0) return 0;
    for (enum step step = WISHED; step < STEPS; step++) {
        for (unsigned instant = 0; instant < instants; instant++) {
            play(step, instant, 0, instant % 2 == 0 ? DISK_KEEPS_NOTHING : DISK_KEEPS_SOME);
            play(step, instant, 2, instant % 2 == 0 ? DISK_KEEPS_SOME : DISK_KEEPS_NOTHING);
        }
    }
    printf("%u losses of power, and as many handovers\n", 2 * STEPS * instants);
    return 0;
}
