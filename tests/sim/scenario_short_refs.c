/* Short references against what makes a receiver's headers differ from the sender's. One member of seven is faulty. It
 * behaves until its headers are omitted everywhere, and then attacks:
 *
 *   twins     it sends one header to half of the others, and another one to the rest
 *   withheld  it sends its header to half of the others
 *   turns     twins in one round, as soon as each pause has ended
 *   detours   no attack, but jitter, and a link of honest members that is five times as slow as a detour
 *
 * No message is expanded to other bytes (short_links.c), rounds are about as frequent as with full messages, and many
 * messages stay short. An argument chooses one case. */
#include <stdio.h>

#include "consensus/core/core.h"
#include "tests/sim/world.h"

#define NODES       7U
#define FAULTY      6U
#define LINKS       ((uint64_t)FAULTY * (FAULTY - 1)) /* of honest members, in each direction */
#define DELAY_US    20000U
#define RUN_US      14000000U
#define FIRST_ROUND 40U /* of an attack */
#define TURN_ROUNDS (SHORT_REFS_PAUSE_LISTS + 2 * SHORT_REFS_ALLOW_LISTS)

enum attack { TWINS, WITHHELD, TURNS, DETOURS, ATTACKS };

static struct world world;

static uint64_t route(struct world *unused,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    (void)unused, (void)packet;
    return (from == 0 && to == 1 ? 10 * DELAY_US : DELAY_US) +
           random_exponential(&world.random, DELAY_US / 4);
}

static void propose(enum attack attack, round_t round)
{
    const bool attacks = attack == TURNS ? round % TURN_ROUNDS == FIRST_ROUND
                                         : attack != DETOURS && round >= FIRST_ROUND;
    struct known_header *parents[SIM_NODES_MAX];
    struct known_header *header;
    const uint32_t count = registry_certified(&world, parents, world_parents_round(&world, round));

    if (count < world.committee.quorum) return;
    for (unsigned half = 0; half < (attacks && attack == WITHHELD ? 1 : 2); half++) {
        const uint64_t batch = attacks && half == 1 ? clients_seal(&world, FAULTY) : UINT64_MAX;
        struct packet *packet =
            adversary_header(&world, FAULTY, round, parents, count, batch, &header);

        for (authority_t to = (authority_t)half; to < FAULTY; to += 2)
            network_send(&world, FAULTY, to, packet, false);
        packet_unref(packet);
    }
}

static round_t rounds_made(struct short_links *ret_links, enum attack attack, bool is_short)
{
    struct sim_options options = sim_options_steady(DELAY_US);
    struct core_status status = {0};

    options.nodes = NODES;
    options.byzantine = 1U << FAULTY;
    options.batches_per_minute = 1200;
    options.short_links = is_short;
    options.check_every = 1000;
    world_open(&world, &options, NULL);
    world.route = attack == DETOURS ? route : NULL;
    while (world.now_us < RUN_US) {
        const round_t before = status.round;

        world_run(&world, world.now_us + DELAY_US / 4);
        core_get_status(world.nodes[2].core, &status);
        if (status.round > u64_max(before, 1)) propose(attack, status.round);
    }
    *ret_links = world.short_links;
    world_close(&world);
    return status.anchor_round;
}

int main(int count, char **words)
{
    static const char *const names[ATTACKS] = {"twins", "withheld", "turns", "detours"};
    bool is_good = true;

    for (enum attack attack = TWINS; attack < ATTACKS; attack++) {
        struct short_links links;

        if (count > 1 && strcmp(words[1], names[attack]) != 0) continue;
        const round_t full = rounds_made(&links, attack, false);
        const round_t rounds = rounds_made(&links, attack, true);
        const uint64_t messages = 2 * rounds * LINKS;

        printf("%s: %llu rounds, %llu with full messages; %llu messages short, %llu missed\n",
               names[attack], (unsigned long long)rounds, (unsigned long long)full,
               (unsigned long long)links.shortened, (unsigned long long)links.missed);
        is_good = is_good && full > SHORT_REFS_PAUSE_LISTS && rounds * 100 >= full * 94 &&
                  (attack == DETOURS || links.missed > 0) &&
                  (attack > WITHHELD || links.missed <= LINKS) && links.missed * 50 < messages &&
                  links.shortened * 4 > messages;
    }
    return is_good ? 0 : FAILURE_LIVENESS;
}
