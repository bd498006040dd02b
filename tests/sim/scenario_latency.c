/* Latency of each commit rule in message delays: seven nodes, instant disks, a batch for every header. Counted is the
 * average over all vertices and nodes, from sending the header to ordering it. With fixed delays it must be within 0.15
 * of the closed forms for rounds of two delays (votes go to everybody), D being the delays of a round:
 *
 *   Bullshark       anchors 2D, odd rounds 3D, the rest of even rounds 4D      (4 + 7 x 6 + 6 x 8) / 14 = 6.71
 *   Shoal           anchors 2D, the rest 3D                                              (4 + 6 x 6) / 7 = 5.71
 *   Shoal + fast    anchors D + 1, the rest 2D + 1                                       (3 + 6 x 5) / 7 = 4.71
 *   all anchors     D + 1                                                                                = 3.00
 *
 * With a jitter of a tenth, and with one member dead besides, a round waits for its last slot; what is measured there
 * must stay below a bound. */
#include <stdio.h>

#include "tests/sim/world.h"

#define DELAY_US  50000u
#define JITTER_US (DELAY_US / 10)
#define WARM_US   UINT64_C(40000000) /* until the dead one is excluded */
#define END_US    UINT64_C(120000000)
#define DEAD      5u

static struct world world;

struct network_kind {
    const char *name;
    bool jitter;
    bool dead;
};

/* Waits add to every round; they are kept short. */
static void adjust(struct core_parameters *parameters)
{
    parameters->anchor_wait_us_min = 1000;
    parameters->header_delay_us_min = 1000;
    parameters->beat_us = 1000;
}

static uint64_t route_jitter(struct world *unused,
                             authority_t from,
                             authority_t to,
                             const struct packet *packet)
{
    (void)unused;
    (void)from;
    (void)to;
    (void)packet;
    return DELAY_US + random_exponential(&world.random, JITTER_US);
}

/* Average in delays. */
static double measure(const struct commit_parameters *rule, const struct network_kind *network)
{
    struct sim_options options = sim_options_steady(DELAY_US);

    sim_options_set_rule(&options, rule);
    options.sync_us_mean = 1;
    world_open(&world, &options, adjust);
    if (network->jitter) world.route = route_jitter;
    world_run(&world, 1000000);
    if (network->dead) {
        node_crash(&world.nodes[DEAD]);
        world.nodes[DEAD].dead = true;
    }
    world_run(&world, WARM_US);
    world.checkers.latency_sum_us = 0;
    world.checkers.latency_count = 0;
    world_run(&world, END_US);
    const struct checkers *checkers = &world.checkers;
    if (checkers->latency_count < 1000)
        world_fail(&world, FAILURE_LIVENESS, "only %llu vertices ordered",
                   (unsigned long long)checkers->latency_count);
    const double delay_us = DELAY_US + (network->jitter ? JITTER_US : 0);
    const double average =
        (double)checkers->latency_sum_us / (double)checkers->latency_count / delay_us;
    world_close(&world);
    return average;
}

static bool check_closed_forms(void)
{
    static const struct {
        const char *name;
        struct commit_parameters rule;
        double expected;
    } rules[] = {
        {"Bullshark", {.stride = 2}, 94.0 / 14},
        {"Shoal", {.stride = 1}, 40.0 / 7},
        {"Shoal + fast", {.stride = 1, .fast = true}, 33.0 / 7},
        {"all anchors", {.stride = 1, .fast = true, .every = true}, 3},
    };
    const struct network_kind fixed = {0};
    bool good = true;

    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        const double average = measure(&rules[i].rule, &fixed);
        const bool close = average > rules[i].expected - 0.15 && average < rules[i].expected + 0.15;
        printf("%-13s %.2f delays (%.2f expected)%s\n", rules[i].name, average, rules[i].expected,
               close ? "" : "  WRONG");
        good = good && close;
    }
    return good;
}

static bool check_bounds(void)
{
    static const struct {
        struct network_kind network;
        double bound;
    } cases[] = {{{"10 % jitter", true, false}, 3.6}, {{"jitter, one dead", true, true}, 4.0}};
    const struct commit_parameters one = {.stride = 1, .fast = true};
    const struct commit_parameters all = {.stride = 1, .fast = true, .every = true};
    bool good = true;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const double before = measure(&one, &cases[i].network);
        const double average = measure(&all, &cases[i].network);
        const bool close = average < cases[i].bound;
        printf("%-17s %.2f delays (with one anchor a round %.2f), bound %.1f%s\n",
               cases[i].network.name, average, before, cases[i].bound, close ? "" : "  TOO SLOW");
        good = good && close;
    }
    return good;
}

int main(int count, char **words)
{
    if (count > 1 && strcmp(words[1], "short") == 0) return check_closed_forms() ? 0 : 1;
    const bool close = check_closed_forms();

    return check_bounds() && close ? 0 : 1;
}
