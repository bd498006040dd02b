/* One member of four ignores its quota in namespace 1 and never votes for others, so each header needs all honest members.
 * Their clients submit all that admission allows, in both namespaces. The bad member stays within its bounds, and no honest
 * batch waits. In the last plays all four are honest, and the default limits must not hinder them. */
#include "tests/sim/quota_play.h"

/* ---- the bad member -------------------------------------------------------------------------- */

static void give_once(round_t round)
{
    name(round, stream(2), 2);
    play.attack = NULL;
}

/* Voters fetch them, and must not charge member 0. */
static void forge(round_t round)
{
    name(round, seal(BAD, 0, LIMITED, LARGE_BYTES), HONEST);
}

/* Members ask for the proof of a forged batch. They get a header of its own instead, for which they have not voted. */
static void plant(round_t round)
{
    static uint8_t body[2 + HEADER_BYTES_MAX + 64] = {WIRE_PROOF};

    if (round % 2 == 0) {
        world.clients.numbers[0] += 50; /* the number stays open for half a second */
        const uint64_t forged = seal(BAD, 0, 0, CLIENT_BYTES);
        world.clients.numbers[0] -= 50;
        name(round, forged, HONEST);
        return;
    }
    const uint64_t batch = stream(HONEST);
    name(round, batch, HONEST);
    const struct known_header *header = registry_batch(&world.registry, batch)->named_by;
    if (header == NULL) return;
    memcpy(body + 2, header->packet->data + 1, header->packet->len - 1);
    send(packet_new(body, header->packet->len + 1), HONEST, false);
}

static void claim(uint32_t nodes, round_t round, bool is_closed)
{
    send_claim(nodes, round, 1u << LIMITED, is_closed ? 1u << LIMITED : 0);
}

static void claim_to_all(round_t round)
{
    claim(HONEST, round, true);
}

static void claim_to_one(round_t round)
{
    claim(1, round, true);
}

static void claim_to_two(round_t round)
{
    claim(3, round, true);
}

static void waver(round_t round)
{
    for (uint32_t i = 0; i < 20; i++) {
        claim(HONEST, round, false);
        send_claim(HONEST, 0, 0, 0);
    }
}

/* Only member 0 locks the namespace. The others vote until its overdraft there is far exceeded, and then re-propose. */
static void lock_one(round_t round)
{
    claim(1, round, true);
    claim(2, round, false);
    if (executed_bytes(BAD) <= NODES * OVERDRAFT_BYTES)
        flood(round);
    else
        give(round);
}

/* ---- plays ----------------------------------------------------------------------------------- */

static void limit_rate(struct core_parameters *parameters)
{
    parameters->quotas[LIMITED] = (struct core_quota){RATE_BYTES * UINT64_C(86400), BURST_BYTES};
}

static void play_rate(const char *title, void (*attack)(round_t round), uint64_t bursts)
{
    begin(title, limit_rate, attack);
    run(10);
    const uint64_t bad = executed_bytes(BAD), honest = executed_bytes(0);
    expect(bad >= 2 * LARGE_BYTES && bad <= bursts * BURST_BYTES + 10 * RATE_BYTES,
           "bytes of the bad member", bad);
    expect(honest >= BURST_BYTES / 2 + 8 * RATE_BYTES, "bytes of an honest one", honest);
    end();
}

static void play_stored(const char *title, void (*attack)(round_t round), uint64_t quarters)
{
    begin(title, NULL, attack);
    run(8);
    const uint64_t bytes = bad_bytes_at(1);
    expect(bytes > ACCOUNT_STORED_BYTES_MAX / 4 &&
               bytes <= ACCOUNT_STORED_BYTES_MAX / 4 * quarters + WRITING_BYTES,
           "its bytes on another member's disk", bytes);
    expect(world.registry.top_round * LARGE_BYTES > 2 * ACCOUNT_STORED_BYTES_MAX,
           "rounds in which it sent one", world.registry.top_round);
    end();
}

static void play_full(void)
{
    begin("the namespace is full at two honest members", NULL, flood);
    play.client_bytes = LARGE_BYTES;
    run(1);
    const uint64_t before = executed_bytes(BAD);
    play.full = 3;
    run(1);
    const uint64_t honest = executed_bytes(2);
    run(3);
    const uint64_t more = executed_bytes(BAD) - before;
    expect(more <= OVERDRAFT_BYTES + 5 * LARGE_BYTES, "further bytes of the bad member", more);
    expect(executed_bytes(2) == honest, "bytes of the third honest member, which stops", honest);
    play.full = 0;
    run(1);
    expect(executed_bytes(2) > honest, "its bytes when there is room again", executed_bytes(2));
    end();
}

static void play_claims(const char *title,
                        void (*attack)(round_t round),
                        uint32_t full,
                        bool goes_on)
{
    begin(title, NULL, attack);
    play.client_bytes = LARGE_BYTES;
    play.full = full;
    run(4 * LANES);
    const uint64_t bytes = executed_bytes(2);
    expect((bytes > 2 * OVERDRAFT_BYTES) == goes_on, "bytes of a member with room", bytes);
    end();
}

static void play_one_lock(void)
{
    begin("it makes one member lock, and the others re-propose its batches", NULL, lock_one);
    play.full = 1;
    run(10);
    expect(executed_bytes(BAD) > (NODES + 1) * OVERDRAFT_BYTES, "its bytes", executed_bytes(BAD));
    end();
}

/* The buckets are as the bad member leaves them if it keeps executing other batches of the re-proposed ones' numbers. */
static void play_adopted(void)
{
    const uint64_t day_us = 86400 * SECOND_US;

    begin("it has used up what member 0 stores for member 1's re-proposals", NULL, NULL);
    play.watched = 0;
    run(1);
    struct accounts *accounts = &world.nodes[0].core->accounts;
    accounts->stored_us[BAD] = accounts->steady_us + day_us;
    accounts->adopted_us[1] = accounts->steady_us + day_us + day_us / 4;
    play.attack = give_once;
    run(8);
    expect(executed_bytes(BAD) == LARGE_BYTES, "its bytes", executed_bytes(BAD));
    end();
}

static void play_return(void)
{
    begin("a member with room loses its links, and later restarts", NULL, NULL);
    play.watched = 0;
    play.full = 3;
    run(1);
    const uint64_t before = executed_bytes(2);
    for (authority_t peer = 0; peer < NODES; peer++)
        if (peer != 2) network_set_down(&world, 2, peer, 0);
    run(FULLNESS_LAPSE_US / SECOND_US + 2);
    network_heal(&world);
    run(4);
    expect(executed_bytes(2) == before, "its bytes after the first", executed_bytes(2));
    node_crash(&world.nodes[2]);
    node_start(&world.nodes[2]);
    run(2);
    expect(executed_bytes(2) == before, "its bytes after the second", executed_bytes(2));
    end();
}

static bool is_refused_at(authority_t member)
{
    return (core_refused_namespaces(world.nodes[member].core) >> LIMITED & 1u) != 0;
}

/* If the others went on, its disk would fill too, and its exit would leave no quorum. */
static void play_exit(void)
{
    begin_with("a full member has exited, and later another one is full", NULL, NULL, 0);
    play.is_idle = true;
    node_crash(&world.nodes[BAD]);
    run(FULLNESS_LAPSE_US / SECOND_US + 2);
    expect(!is_refused_at(2), "refusals while nobody is full", is_refused_at(2));
    play.full = 1;
    run(5);
    expect(is_refused_at(2), "refusals of a member with room", is_refused_at(2));
    for (authority_t member = 0; member < BAD; member++) {
        node_crash(&world.nodes[member]);
        node_start(&world.nodes[member]);
    }
    run(FULLNESS_ABSENT_US / SECOND_US + 2);
    expect(is_refused_at(2), "the same after all have restarted", is_refused_at(2));
    node_start(&world.nodes[BAD]);
    run(3);
    expect(!is_refused_at(2), "refusals once the first is back with room", is_refused_at(2));
    end();
}

static void play_restart(void)
{
    begin("all lose power, and each member remembers what it has used", limit_rate, NULL);
    run(2);
    world.nodes[BAD].dead = true;
    world_lose_power(&world, DISK_KEEPS_SOME);
    run(3);
    expect(executed_bytes(0) <= BURST_BYTES / 2 + 6 * RATE_BYTES, "its bytes", executed_bytes(0));
    end();
}

static void play_carried(void)
{
    uint64_t last = 0;

    begin("a member carries more into the epoch than the new burst", limit_rate, NULL);
    play.client_bytes = 0;
    play.watched = 1;
    run(1);
    for (uint32_t i = 0; i < 22; i++)
        node_submit(&world.nodes[0], last = seal(0, 0, LIMITED, BURST_BYTES / 20));
    run(22);
    expect(registry_batch(&world.registry, last)->executed > 0, "bytes that are ordered",
           executed_bytes(0));
    end();
}

static uint64_t count_claims(struct world *unused,
                             authority_t from,
                             authority_t to,
                             const struct packet *packet)
{
    (void)unused;
    play.claims += from == 1 && to == 2 && packet->data[0] == WIRE_FULLNESS;
    return ROUTE_USUAL;
}

/* A real link carries 2,500 small frames a second, and consensus needs a fifth of them. */
static void play_waver(void)
{
    begin("it changes its claim thousands of times a second", NULL, waver);
    world.route = count_claims;
    play.full = 1;
    run(2);
    expect(play.claims > 2 && play.claims < 40, "claims of an honest member", play.claims);
    end();
}

/* As after batches that member 1 streamed and lost, or admitted while it did not hear of the lock. */
static void play_stalled(const char *title, bool is_locked)
{
    const uint64_t day_us = 86400 * SECOND_US;

    begin(title, NULL, NULL);
    play.watched = 0;
    play.client_bytes = 0;
    play.full = is_locked ? HONEST : 0;
    run(1);
    struct accounts *accounts = &world.nodes[0].core->accounts;
    *(is_locked ? &accounts_of(accounts, 1, LIMITED)->overdraft_us : &accounts->stored_us[1]) =
        accounts->steady_us + day_us;
    const uint64_t batch = seal(1, 1, LIMITED, LARGE_BYTES);
    node_submit(&world.nodes[1], batch);
    run(4);
    expect(executed_bytes(1) == 0, "its bytes while the quota holds", executed_bytes(1));
    run(30);
    expect(executed_bytes(1) == LARGE_BYTES, "its bytes in the end", executed_bytes(1));
    end();
}

/* Its header lists as many batches as it can. The first does not exist, so the header keeps waiting. With `lies`, it gives
 * the others an executed number, for which a voter counts no size, and a header of the next round makes it fetch them. */
static void play_stalled_flood(const char *title, bool lies)
{
    static struct header header, truthful;
    struct known_header *parents[SIM_NODES_MAX], *known;

    begin(title, NULL, flood);
    play.watched = 0;
    run(1);
    play.attack = NULL;
    run(1);
    const uint64_t before = bad_bytes_at(0);
    struct accounts *accounts = &world.nodes[0].core->accounts;
    accounts->stored_us[BAD] = accounts->steady_us + 86400 * SECOND_US;
    node_crash(&world.nodes[2]);
    run(8);
    const uint32_t count =
        registry_certified(&world, parents, world_parents_round(&world, play.round));
    struct packet *empty =
        adversary_header(&world, BAD, play.round, parents, count, UINT64_MAX, &known);
    struct reader reader = reader_make(empty->data + 1, empty->len - 1);
    header_decode(&truthful, &reader);
    packet_unref(empty);

    const uint64_t first = world.registry.batches_count;
    while (truthful.payload_count < HEADER_BATCHES_MAX) {
        const struct sim_batch *batch =
            registry_batch(&world.registry, seal(BAD, BAD, LIMITED, LARGE_BYTES));
        truthful.payload[truthful.payload_count++] = (struct batch_info){batch->digest, batch->id};
    }
    truthful.payload[0].digest.bytes[1] ^= 1;
    header = truthful;
    truthful.round++;
    for (uint32_t i = 1; lies && i < HEADER_BATCHES_MAX; i++)
        header.payload[i].id.number = 1;
    send(adversary_sign(&world, &header, &known), 1, false);
    world.nodes[0].slow_disk = 100;
    run(1);
    if (lies) send(adversary_sign(&world, &truthful, &known), 1, false);
    for (uint32_t i = 1; !lies && i < HEADER_BATCHES_MAX; i++)
        send_batch(first + i, 1);
    run(30);
    const uint64_t more = bad_bytes_at(0) - before;
    expect(more <= HEADER_PAYLOAD_BYTES_MAX + WRITING_BYTES,
           "its further bytes on another member's disk", more);
    end();
}

static void play_missed_end(void)
{
    begin_with("the namespace opens while a member's links are down", NULL, NULL, 0);
    play.client_bytes = LARGE_BYTES;
    play.full = HONEST;
    run(1);
    for (authority_t peer = 0; peer < BAD; peer++)
        network_set_down(&world, BAD, peer, 0);
    play.full = 0;
    run(1);
    network_heal(&world);
    run(1);
    node_crash(&world.nodes[2]);
    play.watched = 0;
    const uint64_t before = executed_bytes(0);
    run(3 * LANES);
    const uint64_t more = executed_bytes(0) - before;
    expect(more > 2 * OVERDRAFT_BYTES, "bytes that are ordered with its votes", more);
    end();
}

/* Its requests are slow, so it can fetch 25 MB/s. That is enough if it need not fetch what is streamed meanwhile. */
static void play_lag(void)
{
    struct sim_node *late = &world.nodes[BAD];

    begin_with("a member returns after five seconds of 60 MB/s", NULL, NULL, 0);
    play.client_bytes = LARGE_BYTES;
    run(1);
    node_crash(late);
    run(5);
    node_start(late);
    for (authority_t peer = 0; peer < BAD; peer++)
        world.network.links[peer][BAD].backlog_us = SECOND_US;
    run(25);
    const uint64_t lag = u64_minus(world.nodes[0].delivered[LIMITED], late->delivered[LIMITED]);
    expect(lag < 10, "pre-blocks that it lacks", lag);
    end();
}

int main(void)
{
    play.is_met = true;
    play_rate("it floods", flood, 1);
    play_rate("it gives each member other batches", give, NODES);
    play_rate("it plants proofs of batches without votes", plant, NODES);
    play_stored("it never names its batches", never_name, 4);
    play_stored("it makes up batches of an honest member", forge, 5);
    play_full();
    play_claims("it claims that the namespace is full", claim_to_all, 0, true);
    play_claims("it tells that to the one member that is full", claim_to_one, 1, true);
    play_claims("it tells that to one more", claim_to_two, 1, false);
    play_one_lock();
    play_adopted();
    play_return();
    play_exit();
    play_restart();
    play_carried();
    play_waver();
    play_stalled("a member's overdraft is used up at a voter", true);
    play_stalled("a voter stores no more of a member's batches", false);
    play_stalled_flood("it streams a header's batches at once in a stalled round", false);
    play_stalled_flood("it gives them an executed number", true);
    play_missed_end();
    play_lag();
    return play.is_met ? 0 : FAILURE_LIVENESS;
}
