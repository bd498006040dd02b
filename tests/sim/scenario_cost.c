/* What a node does for a round, and how that grows with the committee: signatures checked and made, control messages
 * and their bytes. Links of a millisecond with a tenth of jitter; in each beat every member seals one batch, as nodes under
 * load do, and together they bring the same whatever their number. Prints a table as CSV; fails above a bound. */
#include <stdio.h>

#include "tests/sim/world.h"

#define DELAY_US   1000u
#define BEAT_BYTES 250000u
#define WARM_BEATS 20u
#define BEATS      40u

enum { CHECKS, SIGNATURES, MESSAGES, BYTES, ROUNDS, COUNTS };

static struct world world;
static uint64_t counts[COUNTS];

static uint64_t route(struct world *unused,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    (void)unused, (void)from, (void)to;
    counts[MESSAGES]++;
    counts[BYTES] += packet->len;
    return DELAY_US + random_exponential(&world.random, DELAY_US / 10);
}

static void run_beats(uint32_t beats)
{
    struct core_status status;

    while (beats-- > 0) {
        for (authority_t i = 0; i < world.options.nodes; i++)
            if (world.nodes[i].up) node_submit(&world.nodes[i], clients_seal(&world, i));
        world_run(&world, world.now_us + world.nodes[0].parameters.beat_us);
    }
    core_get_status(world.nodes[0].core, &status);
    counts[ROUNDS] = status.anchor_round;
    counts[BYTES] -= world.short_links.saved_bytes;
    world.short_links.saved_bytes = 0;
    check_work_signatures(&counts[CHECKS], &counts[SIGNATURES]);
}

static bool measure(uint32_t nodes, uint32_t down)
{
    struct sim_options options = sim_options_steady(DELAY_US);
    uint64_t before[COUNTS];
    double each[COUNTS]; /* round and node */

    options.nodes = nodes;
    options.short_links = nodes >= SHORT_REFS_MEMBERS_MIN;
    options.batch_bytes = BEAT_BYTES / (nodes - down);
    options.check_every = 100000;
    world_open(&world, &options, NULL);
    world.route = route;
    world.clients.stopped = true;
    world_run(&world, 100000);
    for (uint32_t i = nodes - down; i < nodes; i++) {
        node_crash(&world.nodes[i]);
        world.nodes[i].dead = true;
    }
    run_beats(WARM_BEATS);
    memcpy(before, counts, sizeof counts);
    run_beats(BEATS);
    const double rounds = (double)(counts[ROUNDS] - before[ROUNDS]);
    for (size_t i = 0; i < ROUNDS; i++)
        each[i] = (double)(counts[i] - before[i]) / rounds / (nodes - down);
    printf("%u,%u,%.2f,%.1f,%.2f,%.1f,%.0f,%.1f\n", nodes, down, rounds / BEATS, each[CHECKS],
           each[SIGNATURES], each[MESSAGES], each[BYTES], rounds * 1e6 / (BEATS * BEAT_BYTES));
    world_close(&world);
    return rounds < 2.2 * BEATS && each[CHECKS] < 1.35 * nodes - 1 && each[SIGNATURES] < 2.6 &&
           each[MESSAGES] < 3.0 * nodes && (!options.short_links || each[BYTES] < 400.0 * nodes);
}

int main(int count, char **words)
{
    static const uint32_t committees[][2] = {{4, 0}, {7, 0}, {7, 2}, {13, 0}, {25, 0}, {50, 0}};

    printf("nodes,down,rounds_per_beat,checks,signatures,messages,bytes,rounds_per_mb\n");
    for (size_t i = 0; i < sizeof committees / sizeof committees[0]; i++) {
        if (count > 1 && strcmp(words[1], "short") == 0 && committees[i][0] > 13) break;
        if (measure(committees[i][0], committees[i][1])) continue;
        fprintf(stderr, "scenario_cost: that is too much\n");
        return 1;
    }
    return 0;
}
