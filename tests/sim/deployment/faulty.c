/* The faulty member. It runs the honest core, and its links or its absence make the fault. */
#include "consensus/core/wire.h"
#include "tests/sim/deployment/deployment.h"

/* A member in step can be so many rounds behind member 0, in each lane. */
#define IN_STEP_ROUNDS 2u

bool faulty_drops(const struct deployment *deployment,
                  authority_t from,
                  const struct packet *packet,
                  bool bulk)
{
    const struct settings *settings = &deployment->settings;
    struct reader reader = reader_make(packet->data, packet->len);

    if (from != settings->faulty || deployment->world.now_us < 1000000 * settings->fault_at)
        return false;
    if (settings->silent) return true;
    return settings->withhold > 0 && !bulk && reader_u8(&reader) == WIRE_HEADER &&
           reader_u16(&reader) == from && reader_u64(&reader) % settings->withhold == 0;
}

static void cut_links(struct deployment *deployment)
{
    const authority_t faulty = (authority_t)deployment->settings.faulty;

    for (authority_t i = 0; i < deployment->settings.cut; i++)
        network_set_down(&deployment->world, faulty, (authority_t)(i + (i >= faulty)), 1);
}

static void follow_return(struct deployment *deployment)
{
    const struct world *world = &deployment->world;
    const struct sim_node *node = &world->nodes[deployment->settings.faulty];
    const uint64_t slack = IN_STEP_ROUNDS * deployment->settings.lanes;
    struct absence *absence = &deployment->absence;

    if (!absence->has_caught_up) {
        absence->end = (struct standing){world->now_us, core_quorum_round(world->nodes[0].core),
                                         core_quorum_round(node->core)};
        absence->has_caught_up = node->ready && absence->end.own + slack >= absence->end.committee;
    }
    if (absence->has_caught_up && absence->delivered_us == 0 &&
        node->delivered[0] + slack >= world->nodes[0].delivered[0])
        absence->delivered_us = world->now_us;
}

void faulty_tick(struct deployment *deployment)
{
    const struct settings *settings = &deployment->settings;
    struct world *world = &deployment->world;
    struct sim_node *node = &world->nodes[settings->faulty];
    const uint64_t begin_us = 1000000 * settings->fault_at;
    const uint64_t back_us = begin_us + 1000000 * settings->away;
    const round_t round = core_quorum_round(world->nodes[0].core);

    if (world->now_us >= begin_us) cut_links(deployment);
    if (settings->away == 0) return;
    if (world->now_us == begin_us) {
        deployment->absence.left = (struct standing){world->now_us, round, round};
        node_crash(node);
    } else if (world->now_us == back_us) {
        node_start(node);
        deployment->absence.back =
            (struct standing){world->now_us, round, core_quorum_round(node->core)};
    } else if (world->now_us > back_us) {
        follow_return(deployment);
    }
}
