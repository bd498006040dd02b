/* Recovery times in simulated time, with default parameters and 10 ms links. When two of seven
 * members crash, the certified stream pauses for at most 2 s. After a restart they catch up within
 * 10 s. `make bench-recovery` measures the same with real processes. */
#include <stdio.h>

#include "tests/sim/world.h"

#define DELAY_US        10000u
#define WARM_US         1000000u
#define DOWN_US         5000000u
#define PAUSE_US_MAX    2000000u
#define CATCH_UP_US_MAX 10000000u

static struct world world;

static uint64_t certified(uint32_t node)
{
    struct core_status status;

    core_get_status(world.nodes[node].core, &status);
    return status.ready ? status.certified_index : 0;
}

/* The time until the node has certified a pre-block beyond member 0's newest. */
static uint64_t advance_us(uint32_t node, uint64_t since_us, uint64_t limit_us)
{
    const uint64_t index = certified(0);

    while (certified(node) <= index) {
        world_run(&world, world.now_us + 1000);
        if (world.now_us - since_us > limit_us)
            world_fail(&world, FAILURE_LIVENESS, "node %u has no new pre-block after %.0f s", node,
                       (double)limit_us / 1e6);
    }
    return world.now_us - since_us;
}

static void play(uint32_t first, uint32_t second)
{
    const struct sim_options options = sim_options_steady(DELAY_US);
    uint64_t pause_us = 0;

    world_open(&world, &options, NULL);
    world_run(&world, WARM_US);
    node_crash(&world.nodes[first]);
    node_crash(&world.nodes[second]);
    while (world.now_us < WARM_US + DOWN_US)
        pause_us = u64_max(pause_us, advance_us(0, world.now_us, PAUSE_US_MAX));

    const uint64_t restart_us = world.now_us;
    node_start(&world.nodes[first]);
    node_start(&world.nodes[second]);
    (void)advance_us(first, restart_us, CATCH_UP_US_MAX);
    const uint64_t catch_up_us = advance_us(second, restart_us, CATCH_UP_US_MAX);
    printf("members %u and %u crash: longest pause %.2f s, caught up in %.2f s\n", first, second,
           (double)pause_us / 1e6, (double)catch_up_us / 1e6);
    world_close(&world);
}

int main(void)
{
    play(5, 6);
    play(1, 3);
    return 0;
}
