/* A member tells a client that its batch is certified, and is never seen again. The vertex that names the batch came too
 * late to be a parent, so that it is collected unordered. All others owe the batch now, and lose power: each run at
 * another time after the collection, once or again and again. The batch must be executed all the same.
 *
 * Also when nobody but its author saw the certificate, and when the epoch begins to close right then. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/format/codec.h"
#include "consensus/core/wire.h"
#include "tests/sim/registry.h"
#include "tests/sim/world.h"

#define NODES   7u
#define AUTHOR  6u
#define WARM_US 3000000u
#define LATE_US 80000u /* dozens of rounds at the delays below */
#define STEP_MS 700u
#define LAST_MS 2800u /* others name it again 2 s after the collection: BATCH_RENAME_US */
#define LOAD_US 300000u

static struct world world;
static bool hands_over;
static round_t orphan; /* round of the vertex; 0: not chosen yet */

/* The author's first header with payload after the warm-up arrives late, and none after it. */
static uint64_t route(struct world *of,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    struct reader reader = reader_make(packet->data, packet->len);
    struct header header;

    (void)to;
    if (from != AUTHOR || of->now_us < WARM_US || reader_u8(&reader) != WIRE_HEADER)
        return ROUTE_USUAL;
    header_decode(&header, &reader);
    if (reader.failed || header.author != AUTHOR) return ROUTE_USUAL;
    if (orphan == 0 && header.payload_count > 0) orphan = header.round;
    if (orphan == 0 || header.round < orphan) return ROUTE_USUAL;
    return header.round == orphan ? LATE_US : ROUTE_DROP;
}

static uint64_t route_vote(authority_t to, round_t round, authority_t author)
{
    return author == AUTHOR && round == orphan && to != AUTHOR ? ROUTE_DROP : 0;
}

static void open_world(uint64_t seed, bool is_hidden)
{
    struct sim_options options = sim_options_steady(1000);

    options.seed = seed;
    options.prune = 1;
    options.handover = hands_over;
    orphan = 0;
    world_open(&world, &options, NULL);
    world.route = route;
    world.route_vote = is_hidden ? route_vote : NULL;
    world.wish_us = UINT64_MAX / 2;
}

/* The batch that its client was told of and nothing executed. */
static const struct sim_batch *promised(void)
{
    for (uint64_t number = 0; orphan > 0 && number < world.registry.batches_count; number++) {
        const struct sim_batch *batch = registry_batch(&world.registry, number);

        if (batch->author == AUTHOR && batch->certified && batch->executed == 0 &&
            batch->sealed_us > WARM_US - LATE_US)
            return batch;
    }
    return NULL;
}

static round_t gc_round(void)
{
    struct core_status status;

    core_get_status(world.nodes[0].core, &status);
    return status.gc_round;
}

/* A vote for a round up to GC_DEPTH after the decision can still complete a promise, until that round is collected. Random
 * schedules rarely lose a batch in this way, so the scenario checks the rounds themselves. */
static void check_promises_were_awaited(void)
{
    const struct closing *closing = &world.checkers.closing;

    if (closing->ended < closing->decided + 2 * GC_DEPTH)
        world_fail(&world, FAILURE_SAFETY,
                   "the epoch ended while votes could still become promises");
}

static void play(uint64_t seed, uint64_t wait_ms, unsigned blows, bool is_hidden)
{
    open_world(seed, is_hidden);
    while (promised() == NULL) {
        if (world.now_us > 3 * WARM_US)
            world_fail(&world, FAILURE_LIVENESS, "no vertex became an orphan");
        world_run(&world, world.now_us + 50);
    }
    node_crash(&world.nodes[AUTHOR]);
    world.nodes[AUTHOR].dead = true;
    world.wish_us = 0;
    while (gc_round() < orphan && world.checkers.closing.ended == 0)
        world_run(&world, world.now_us + 1000);
    for (unsigned i = 0; i < blows; i++) {
        world_run(&world, world.now_us + 1000 * wait_ms);
        world_lose_power(&world, DISK_KEEPS_SOME);
    }
    world_recover(&world, LOAD_US); /* fails when a promise is not kept */
    if (hands_over) check_promises_were_awaited();
    world_close(&world);
}

int main(int count, char **words)
{
    const bool is_short = count == 2 && strcmp(words[1], "short") == 0;
    uint64_t seed = 1;

    if (count == 3 && strcmp(words[1], "--seed") == 0) seed = strtoull(words[2], NULL, 10);
    for (uint64_t wait_ms = 0; wait_ms <= LAST_MS; wait_ms += STEP_MS) {
        if (is_short && wait_ms != STEP_MS) continue;
        for (unsigned way = 0; way < 4; way++) {
            hands_over = way >= 2;
            play(seed, wait_ms, 1, way % 2 == 1);
            play(seed, wait_ms, 4, way % 2 == 1);
        }
    }
    printf("what the dead member promised was executed each time\n");
    return 0;
}
