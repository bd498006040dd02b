/* All members are honest, and for hours the network keeps back the header that could be ordered next, in every second
 * round; then it is good for ever. What was submitted is ordered within a minute. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/core/wire.h"
#include "tests/sim/world.h"

#define NODES       7u
#define WITHHELD_US (12u * 3600u * UINT64_C(1000000))
#define GOOD_US     UINT64_C(60000000)

static struct world world;
static bool is_good;

static uint64_t route(struct world *of,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    struct reader reader = reader_make(packet->data, packet->len);

    (void)of;
    (void)from;
    (void)to;
    if (is_good || reader_u8(&reader) != WIRE_HEADER) return ROUTE_USUAL;
    authority_t author = reader_u16(&reader);
    round_t round = reader_u64(&reader);
    return round % (2 * sim_options_lanes(&world.options)) == 1 &&
                   author == adversary_leader(&world, round)
               ? ROUTE_DROP
               : ROUTE_USUAL;
}

static struct core_status status_of(authority_t node)
{
    struct core_status status;

    core_get_status(world.nodes[node].core, &status);
    return status;
}

int main(void)
{
    struct sim_options options = sim_options_steady(20000);

    options.batches_per_minute = 1;
    options.check_every = 0;
    world_open(&world, &options, NULL);
    world.route = route;
    world_run(&world, WITHHELD_US);
    const struct core_status before = status_of(0);
    is_good = true;
    world_run(&world, WITHHELD_US + GOOD_US);
    const struct core_status after = status_of(0);
    printf("12 hours without an anchor: round %llu, %llu pre-blocks; a minute later: round %llu, "
           "%llu\n",
           (unsigned long long)before.quorum_round, (unsigned long long)before.preblock_index,
           (unsigned long long)after.quorum_round, (unsigned long long)after.preblock_index);
    if (before.preblock_index > 0)
        world_fail(&world, FAILURE_SAFETY, "something was ordered without its anchor");
    if (after.preblock_index == 0)
        world_fail(&world, FAILURE_LIVENESS, "nothing is ordered in a good network");
    world_close(&world);
    return 0;
}
