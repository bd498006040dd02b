/* Nobody submits anything for an hour, then for a day: hardly a round is made and hardly a row written. The first batch
 * after it is committed as soon as one that follows others, and who lost its store meanwhile is back in seconds. */
#include <stdio.h>

#include "tests/sim/world.h"

#define DELAY_US  20000u
#define SECOND_US UINT64_C(1000000)
#define HOUR_US   (3600 * SECOND_US)

/* Rounds and synced writes of a day: the idle tick is doubled 15 times. */
#define ROUNDS_MAX 80u
#define WRITES_MAX (60u * ROUNDS_MAX)

#define BACK_US    (10 * SECOND_US)

static struct world world;

static void run_for(uint64_t duration_us)
{
    world_run(&world, world.now_us + duration_us);
}

static struct core_status status_of(authority_t node)
{
    struct core_status status;

    core_get_status(world.nodes[node].core, &status);
    return status;
}

static bool is_committed(authority_t node, uint64_t batch)
{
    const uint64_t index = registry_batch(&world.registry, batch)->executed;

    return index > 0 && status_of(node).certified_index >= index;
}

/* Time until a batch sealed at `node` is in a certified pre-block there. */
static uint64_t commit_us(authority_t node)
{
    const uint64_t begin_us = world.now_us;
    const uint64_t batch = clients_seal(&world, node);

    node_submit(&world.nodes[node], batch);
    while (!is_committed(node, batch)) {
        if (world.now_us > begin_us + 60 * SECOND_US)
            world_fail(&world, FAILURE_LIVENESS, "a batch is not committed within a minute");
        run_for(1000);
    }
    return world.now_us - begin_us;
}

/* The longest of some that come every half second: the network is never idle between them. */
static uint64_t lanes(void)
{
    return sim_options_lanes(&world.options);
}

static uint64_t usual_commit_us(void)
{
    uint64_t longest = 0;

    for (authority_t node = 0; node < world.options.nodes; node++) {
        run_for(SECOND_US / 2);
        longest = u64_max(longest, commit_us(node));
    }
    return longest;
}

static void stay_idle(uint64_t duration_us, uint64_t usual_us)
{
    const struct core_status before = status_of(0);
    const uint64_t written = world.nodes[0].disk.durable;

    run_for(duration_us);
    const struct core_status after = status_of(0);
    const uint64_t rounds = after.quorum_round - before.quorum_round;
    const uint64_t writes = world.nodes[0].disk.durable - written;
    const uint64_t first_us = commit_us(3);
    printf("%llu hours idle: %llu rounds, %llu synced writes; the next batch is committed after "
           "%.0f ms (usual: %.0f ms)\n",
           (unsigned long long)(duration_us / HOUR_US), (unsigned long long)rounds,
           (unsigned long long)writes, (double)first_us / 1000, (double)usual_us / 1000);
    if (rounds > ROUNDS_MAX * lanes() || writes > WRITES_MAX * lanes())
        world_fail(&world, FAILURE_LIVENESS, "an idle network fills the disks");
    if (first_us > usual_us + DELAY_US / 2)
        world_fail(&world, FAILURE_LIVENESS, "the first batch after an idle time is slow");
}

static void come_back(const char *how)
{
    struct sim_node *node = &world.nodes[5];
    const uint64_t begin_us = world.now_us;

    queue_push(&world.queue, (struct sim_event){.time_us = world.now_us + 1000,
                                                .kind = SIM_RESTART,
                                                .node = (uint8_t)node->index,
                                                .life = node->life});
    while (!node->up || !node->ready) {
        if (world.now_us > begin_us + BACK_US)
            world_fail(&world, FAILURE_LIVENESS, "%s in an idle network: not ready in 10 s", how);
        run_for(1000);
    }
    printf("%s, ready after %.1f s\n", how, (double)(world.now_us - begin_us) / SECOND_US);
}

/* Nobody takes its headers in time until it has learned how far it is ahead; and others do not go on because of it. */
static void live_with_a_clock_that_is_ahead(void)
{
    struct core_status status;

    world.nodes[4].wall_skew_ms = 10000;
    run_for(HOUR_US);
    const uint64_t first_us = commit_us(4);
    const uint64_t next_us = commit_us(4);
    const round_t round = status_of(0).quorum_round;
    run_for(HOUR_US);
    core_get_status(world.nodes[4].core, &status);
    printf("a clock 10 s ahead: batches committed after %.0f and %.0f ms, %llu rounds in the next "
           "hour\n",
           (double)first_us / 1000, (double)next_us / 1000,
           (unsigned long long)(status.quorum_round - round));
    if (first_us > 2 * SECOND_US || next_us > SECOND_US ||
        status.quorum_round - round > ROUNDS_MAX * lanes())
        world_fail(&world, FAILURE_LIVENESS, "a clock that is ahead is in the way");
    if (status.clock_fast_ms < 9000 || status.clock_fast_ms > 11000)
        world_fail(&world, FAILURE_LIVENESS, "it says that it is ahead by %llu ms",
                   (unsigned long long)status.clock_fast_ms);
}

/* So many that no quorum is without one of them. */
static void live_with_clocks_that_are_behind(uint64_t usual_us)
{
    for (authority_t i = 0; i < 3; i++)
        world.nodes[i].wall_skew_ms = -10000;
    run_for(HOUR_US);
    for (authority_t i = 2; i < 4; i++) {
        const uint64_t took_us = commit_us(i);
        printf("three clocks 10 s behind: a batch of node %u is committed after %.0f ms\n", i,
               (double)took_us / 1000);
        if (took_us > 2 * usual_us)
            world_fail(&world, FAILURE_LIVENESS, "clocks that are behind are in the way");
    }
}

int main(void)
{
    struct sim_options options = sim_options_steady(DELAY_US);

    world_open(&world, &options, NULL);
    run_for(5 * SECOND_US);
    world.clients.stopped = true;
    const uint64_t usual_us = usual_commit_us();
    stay_idle(HOUR_US, usual_us);
    stay_idle(24 * HOUR_US, usual_us);
    run_for(HOUR_US);
    node_crash(&world.nodes[5]);
    run_for(HOUR_US);
    come_back("started again");
    run_for(HOUR_US);
    node_wipe(&world.nodes[5]);
    run_for(HOUR_US);
    come_back("lost its store");
    (void)commit_us(5);
    live_with_a_clock_that_is_ahead();
    world.nodes[4].wall_skew_ms = 0;
    live_with_clocks_that_are_behind(usual_us);
    world_close(&world);
    return 0;
}
