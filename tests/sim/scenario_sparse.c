/* The last member attests only every 40th pre-block while the attestations of F others are lost, so nobody has a certificate in
 * between. Each store must hold a stream that a rollup can take. */
#include <stdio.h>

#include "tests/sim/world.h"

#define SPARSE_EVERY 40u

static struct world world;
static authority_t sparse;
static uint64_t unheard_up_to; /* the first F members' signatures of these indexes are lost */

static bool is_unheard(authority_t member, uint64_t index)
{
    return member < world_fault_budget(&world) && index <= unheard_up_to;
}

static uint64_t route(struct world *of,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    struct reader reader = reader_make(packet->data, packet->len);
    const uint8_t kind = reader_u8(&reader);
    struct preblock header = {0};

    (void)of;
    if (kind == WIRE_PREBLOCK_CERTIFICATE)
        preblock_decode(&header, &reader);
    else if (kind == WIRE_ATTESTATION)
        header.index = reader_u64(&reader);
    if (header.index % SPARSE_EVERY == 0) return ROUTE_USUAL;
    return from == sparse || is_unheard(from, header.index) || is_unheard(to, header.index)
               ? ROUTE_DROP
               : ROUTE_USUAL;
}

static void play(uint32_t nodes, uint64_t gaps)
{
    struct sim_options options = sim_options_steady(20000);

    options.nodes = nodes;
    options.check_every = 0;
    sparse = (authority_t)(nodes - 1);
    unheard_up_to = gaps * SPARSE_EVERY;
    world_open(&world, &options, NULL);
    world.route = route;
    while (world.checkers.chains[0].last.index <= unheard_up_to) {
        if (world.now_us > 1000000 * unheard_up_to)
            world_fail(&world, FAILURE_LIVENESS, "the sparse member stops consensus");
        world_run(&world, world.now_us + 100000);
    }
    world_recover(&world, 0);
    world_run(&world, world.now_us + 100000);
    for (authority_t i = 0; i < sparse; i++) {
        const uint64_t found = check_posting_node(&world.nodes[i]);

        if (found != gaps)
            world_fail(&world, FAILURE_LIVENESS, "node %u has %llu gaps, expected %llu", i,
                       (unsigned long long)found, (unsigned long long)gaps);
    }
    printf("%u members: %llu gaps\n", nodes, (unsigned long long)gaps);
    world_close(&world);
}

int main(int count, char **words)
{
    play(4, 40);
    if (count < 2 || strcmp(words[1], "short") != 0) play(25, 2);
    return 0;
}
