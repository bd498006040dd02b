/* A network that knows the commit rule: in each round it picks a member or two, by preference the leader, whose vertex
 * comes to most others just after they went on without it, and to some of them rounds later. So vertices are named by
 * few, members see different ones become direct first, and what decides about them is found in different rounds.
 * Members restart now and then, with some slots of a round decided and others not.
 *
 *     scenario_shunned [--seeds N]     all seeds, each in a child, under each rule; exit 1 when one fails
 *     scenario_shunned --seed S        one, here; the exit code is the simulator's
 *     scenario_shunned slow --seed S   one member is always late, so that two name it and it is reached, but never
 *                                      direct: it must lose its slots, and nobody waits for it then */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "consensus/core/wire.h"
#include "tests/sim/world.h"

#define DELAY_US        10000u
#define LATE_US         3000u /* behind the quorum: who was waited for a millisecond has gone on */
#define RESTART_US      UINT64_C(700000)
#define RUN_US          UINT64_C(8000000)
#define SLOW_RUN_US     UINT64_C(20000000)
#define SLOW            3u
#define SLOW_DELAYS_MAX 4.5

static struct world world;
static bool slow; /* always the same member */

static void adjust(struct core_parameters *parameters)
{
    parameters->header_delay_us_min = 1000;
    parameters->beat_us = 1000;
    parameters->header_delay_us_max = 1000;
    parameters->anchor_wait_us_min = 1000;
}

/* The same for the same words, in one run. */
static uint64_t chance(uint64_t a, uint64_t b, uint64_t c)
{
    struct random random = random_make(world.options.seed << 40 ^ a << 16 ^ b << 8 ^ c, 11);

    return random_u64(&random);
}

/* At most F members in a round, one of them the leader in half of the rounds. */
static bool is_shunned(round_t round, authority_t author)
{
    const uint32_t nodes = world.options.nodes;

    if (slow) return author == SLOW;
    if (chance(round, 1, 0) % 2 == 0 && author == adversary_leader(&world, round)) return true;
    return author == chance(round, 2, 0) % nodes;
}

/* How much later than usual `to` hears votes for the vertex. */
static uint64_t lateness(authority_t to, round_t round, authority_t author)
{
    const uint64_t draw = chance(round, author, 16 + to) % 100;

    if (to == author || !is_shunned(round, author)) return 0;
    if (slow) return to == SLOW + 1 ? 0 : LATE_US;
    if (draw < 65) return LATE_US;
    return draw < 85 ? LATE_US + chance(round, author, 64 + to) % (8 * DELAY_US) : 0;
}

static void open_world(uint64_t seed, uint32_t nodes, const struct commit_parameters *rule)
{
    struct sim_options options = sim_options_steady(DELAY_US);

    options.seed = seed;
    options.nodes = nodes;
    options.faults = 1u << FAULT_REORDER; /* what is late holds nothing else up */
    options.batches_per_minute = 3000;    /* one for each header */
    sim_options_set_rule(&options, rule);
    world_open(&world, &options, adjust);
    world.route_vote = lateness;
}

static void restart(struct sim_node *node)
{
    node_crash(node);
    queue_push(&world.queue, (struct sim_event){.time_us = world.now_us + 2 * DELAY_US,
                                                .kind = SIM_RESTART,
                                                .node = (uint8_t)node->index,
                                                .life = node->life});
}

static void run(uint64_t seed, const struct commit_parameters *rule)
{
    struct core_status status;

    open_world(seed, seed % 2 == 0 ? 4 : 7, rule);
    for (uint64_t i = 1; i * RESTART_US < RUN_US; i++) {
        world_run(&world, i * RESTART_US);
        restart(&world.nodes[chance(i, 3, 0) % world.options.nodes]);
    }
    world_run(&world, RUN_US);
    core_get_status(world.nodes[0].core, &status);
    if (status.anchor_round < 100)
        world_fail(&world, FAILURE_LIVENESS, "shunned: only %llu rounds are ordered",
                   (unsigned long long)status.anchor_round);
    world_close(&world);
}

/* Exit code of one seed. */
static int run_child(uint64_t seed, const struct commit_parameters *rule)
{
    int status = 0;

    fflush(stdout);
    const pid_t child = fork();
    CHECK(child >= 0);
    if (child == 0) {
        run(seed, rule);
        _exit(0);
    }
    CHECK(waitpid(child, &status, 0) == child);
    return WIFEXITED(status) ? WEXITSTATUS(status) : FAILURE_CRASH;
}

static const struct commit_parameters all = {.stride = 1, .fast = true, .every = true};

static int run_seeds(uint64_t seeds)
{
    static const struct commit_parameters rules[] = {
        {.stride = 1, .fast = true, .every = true},
        {.stride = 1, .every = true},
        {.stride = 1, .fast = true},
        {.stride = 2},
    };
    uint64_t failed = 0;

    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++)
        for (uint64_t seed = 1; seed <= seeds; seed++)
            failed += run_child(seed, &rules[i]) != 0;
    printf("%llu seeds under each of %zu rules, %llu failed\n", (unsigned long long)seeds,
           sizeof rules / sizeof rules[0], (unsigned long long)failed);
    return failed > 0;
}

static int run_slow(uint64_t seed)
{
    slow = true;
    open_world(seed, 7, &all);
    world_run(&world, SLOW_RUN_US);
    const double average =
        (double)world.checkers.latency_sum_us / (double)world.checkers.latency_count / DELAY_US;
    printf("one member always just late: %.2f delays until a vertex is ordered\n", average);
    if (average > SLOW_DELAYS_MAX)
        world_fail(&world, FAILURE_LIVENESS, "shunned: everybody waits for one");
    world_close(&world);
    return 0;
}

int main(int count, char **words)
{
    const char *scale = getenv("SIM_SEEDS");
    uint64_t seeds = 20;

    if (count == 4 && strcmp(words[1], "slow") == 0) return run_slow(strtoull(words[3], NULL, 10));
    if (count == 3 && strcmp(words[1], "--seed") == 0) {
        run(strtoull(words[2], NULL, 10), &all);
        return 0;
    }
    if (count == 3 && strcmp(words[1], "--seeds") == 0)
        return run_seeds(strtoull(words[2], NULL, 10));
    if (count != 1) {
        fprintf(stderr, "usage: scenario_shunned [--seeds N | --seed S | slow --seed S]\n");
        return 2;
    }
    if (scale != NULL && atoi(scale) > 0) seeds = 1 + seeds * (unsigned)atoi(scale) / 100;
    return run_seeds(seeds);
}
