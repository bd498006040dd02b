/* One slow member costs its own latency and hardly anybody else's; and its own is a few times what its slowness explains,
 * though none of its vertices is ever a parent. Seven members, each with a batch in every beat; one has a disk, or links,
 * that take a multiple of the others' time. Counted is the mean time from sealing a batch until its member has the
 * pre-block. For the others the worst is one that is a little slow: it is waited for (docs/spec/batches.md).
 * Or its link from one other member is cut, and it has to ask for that one's batches; or they come late, and it must not.
 * Or it is connected, but sends no control message. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/sim/world.h"

#define NODES                7u
#define SLOW                 3u
#define SYNC_US              400u
#define WARM_BEATS           300u
#define BEATS                200u
#define LAST_BEATS           200u /* without new batches */
#define LOOKS                16u  /* in a beat, at what is committed */

#define BACKLOG_US           300000u
#define NEEDLESS_FETCHES_MAX 50u /* a tenth of one member's batches */

enum stream { WHOLE, LATE, CUT, SILENT };

struct trouble {
    uint32_t disk; /* times as long */
    uint32_t links;
    enum stream stream; /* from member 0 */
};

struct latencies {
    double own_ms; /* of the slow member */
    double others_ms;
};

/* The batches of one member, by beat. */
struct client {
    uint64_t batches[WARM_BEATS + BEATS];
    uint32_t sealed;
    uint32_t committed;
    uint64_t sum_us; /* of those after the warm-up */
};

static struct world world;
static struct client clients[NODES];

static void look(authority_t member)
{
    struct client *client = &clients[member];
    struct core_status status;

    core_get_status(world.nodes[member].core, &status);
    for (; client->committed < client->sealed; client->committed++) {
        const struct sim_batch *batch =
            registry_batch(&world.registry, client->batches[client->committed]);

        if (batch->executed == 0 || batch->executed > status.preblock_index) return;
        if (client->committed >= WARM_BEATS) client->sum_us += world.now_us - batch->sealed_us;
    }
}

static void run_beat(void)
{
    for (authority_t i = 0; i < NODES; i++) {
        struct client *client = &clients[i];

        if (client->sealed == WARM_BEATS + BEATS) continue;
        client->batches[client->sealed] = clients_seal(&world, i);
        node_submit(&world.nodes[i], client->batches[client->sealed++]);
    }
    for (uint32_t step = 0; step < LOOKS; step++) {
        world_run(&world, world.now_us + world.nodes[0].parameters.beat_us / LOOKS);
        for (authority_t i = 0; i < NODES; i++)
            look(i);
    }
}

static uint64_t route_silent(struct world *unused,
                             authority_t from,
                             authority_t to,
                             const struct packet *packet)
{
    (void)unused, (void)to, (void)packet;
    return from == SLOW ? ROUTE_DROP : ROUTE_USUAL;
}

static void open_world(uint64_t delay_us, struct trouble trouble)
{
    struct sim_options options = sim_options_steady(delay_us);

    options.steady = false;
    options.delay_us_mean = delay_us + delay_us / 20;
    options.sync_us_mean = SYNC_US;
    options.check_every = 100000;
    world_open(&world, &options, NULL);
    world.clients.stopped = true;
    world_run(&world, 20 * world.nodes[0].parameters.beat_us);
    world.nodes[SLOW].slow_disk = trouble.disk;
    for (authority_t i = 0; i < NODES; i++)
        world.network.links[SLOW][i].slow = world.network.links[i][SLOW].slow = trouble.links;
    world.network.links[SLOW][0].blocked = trouble.stream == CUT;
    world.network.links[SLOW][0].backlog_us = trouble.stream == LATE ? BACKLOG_US : 0;
    if (trouble.stream == SILENT) world.route = route_silent;
    memset(clients, 0, sizeof clients);
}

static struct latencies measure(uint64_t delay_us, struct trouble trouble)
{
    struct latencies mean = {0};

    open_world(delay_us, trouble);
    for (uint32_t beat = 0; beat < WARM_BEATS + BEATS + LAST_BEATS; beat++)
        run_beat();
    for (authority_t i = 0; i < NODES; i++) {
        const double ms = (double)clients[i].sum_us / 1000 / BEATS;

        if (i == SLOW && trouble.stream == SILENT) continue;
        if (clients[i].committed < WARM_BEATS + BEATS)
            world_fail(&world, FAILURE_LIVENESS, "batches of member %u are not committed", i);
        if (i == SLOW)
            mean.own_ms = ms;
        else
            mean.others_ms += ms / (NODES - 1);
    }
    const unsigned long long fetches = world.nodes[SLOW].fetches;
    if (trouble.stream != CUT && fetches > NEEDLESS_FETCHES_MAX)
        world_fail(&world, FAILURE_LIVENESS, "%llu questions for batches that were on their way",
                   fetches);
    world_close(&world);
    return mean;
}

/* With a number, only that case runs, counted from 1. */
int main(int count, char **words)
{
    static const char *const streams[] = {
        [WHOLE] = "", [LATE] = ", one late", [CUT] = ", one cut", [SILENT] = ", silent"};
    static const struct {
        uint32_t delay_ms;
        struct trouble trouble;
        struct latencies most;
    } cases[] = {
        {1, {1, 1, WHOLE}, {8, 8}},        {1, {10, 1, WHOLE}, {70, 13}},
        {1, {100, 1, WHOLE}, {600, 13}},   {1, {1, 10, WHOLE}, {80, 13}},
        {50, {1, 1, WHOLE}, {230, 230}},   {50, {30, 1, WHOLE}, {400, 270}},
        {50, {100, 1, WHOLE}, {900, 235}}, {50, {1, 2, WHOLE}, {700, 235}},
        {50, {1, 10, WHOLE}, {1800, 235}}, {1, {1, 1, CUT}, {250, 13}},
        {50, {1, 1, CUT}, {1000, 250}},    {1, {1, 1, LATE}, {400, 13}},
        {50, {1, 1, SILENT}, {0, 235}},
    };
    const size_t only = count > 1 ? strtoul(words[1], NULL, 10) : 0;

    if (count > 1 && (only == 0 || only > sizeof cases / sizeof cases[0])) {
        fprintf(stderr, "scenario_slow: %s: expected the number of a case\n", words[1]);
        return 2;
    }
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (only != 0 && only != i + 1) continue;
        const struct latencies mean = measure(1000 * cases[i].delay_ms, cases[i].trouble);

        printf(
            "links of %2u ms; its disk x %3u, its links x %2u%s: own %6.1f ms, others %5.1f ms\n",
            cases[i].delay_ms, cases[i].trouble.disk, cases[i].trouble.links,
            streams[cases[i].trouble.stream], mean.own_ms, mean.others_ms);
        if (mean.own_ms <= cases[i].most.own_ms && mean.others_ms <= cases[i].most.others_ms)
            continue;
        fprintf(stderr, "sim: LIVENESS: %s wait too long\n",
                mean.own_ms > cases[i].most.own_ms ? "the slow member's clients" : "the others");
        return FAILURE_LIVENESS;
    }
    return 0;
}
