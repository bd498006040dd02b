/* scenario_old_store [--seeds A..B | --seed N]: a member starts on an old copy of its store, or on an empty one, and is not
 * told so. The invariant of docs/spec/recovery.md:
 *
 *   If a peer that answers holds a signature that the store lacks, the member contradicts nothing that it has ever signed.
 *   It raises no alarm, and takes part again. A member with its own store does not rejoin, whatever the peers send.
 *
 * The seed chooses the committee, the lanes, the signer, the instant of the copy, and what the adversary does:
 *
 *   - It lets peers see only the member's headers, or only its votes.
 *   - It stalls the network at the copy, so that no certificate shows what the member signs afterwards.
 *   - It keeps the member away until the peers have forgotten its signatures.
 *   - Liars of stake F answer first, and claim to know nothing. They offer twins of headers that the member has voted for.
 *     Or they show it signatures of another epoch and of another round.
 *
 * Every fourth seed has a new network instead, of which only a quorum is up. check_signing.c watches all signatures. */
#include <stdio.h>
#include <stdlib.h>

#include "common/format/codec.h"
#include "consensus/core/step/state.h"
#include "tests/sim/old_copy.h"
#include "tests/sim/world.h"

#define MEMBER   0u /* the liars follow it */
#define DELAY_US 5000u
#define DRAIN_US 200000u
#define LOAD_US  300000u

enum store { STORE_OLD, STORE_EMPTY, STORE_OWN, STORE_NEW };

static struct world world;
static struct plot {
    uint8_t hidden; /* a kind of the member's messages that is lost; 0: none */
    bool stalls;
    bool is_back;
} plot;

static void expect(bool holds, const char *what)
{
    if (!holds) world_fail(&world, FAILURE_LIVENESS, "expected %s", what);
}

static uint32_t liars(void)
{
    return (world.committee.count - 1) / 3;
}

static uint64_t route(struct world *unused,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    const uint8_t kind = packet->data[0];

    (void)unused;
    if (kind == WIRE_REJOIN_ANSWER && to == MEMBER && from <= liars() &&
        world.nodes[MEMBER].core->check.is_open)
        return ROUTE_DROP;
    if (from == MEMBER && !plot.is_back) return kind == plot.hidden ? ROUTE_DROP : ROUTE_USUAL;
    return plot.stalls && kind == WIRE_VOTES ? ROUTE_DROP : ROUTE_USUAL;
}

static void deliver(authority_t peer, struct bytes body)
{
    struct sim_node *node = &world.nodes[MEMBER];
    const struct sim_event event = {.kind = SIM_CONTROL,
                                    .node = MEMBER,
                                    .peer = (uint8_t)peer,
                                    .life = node->life,
                                    .value = world.network.links[MEMBER][peer].seen,
                                    .packet = packet_new(body.data, body.len)};

    node_handle(node, &event);
    packet_unref(event.packet);
}

static void run_for(uint64_t us)
{
    world_run(&world, world.now_us + us);
}

static void run_rounds(round_t rounds)
{
    const struct core *witness = world.nodes[world.committee.count - 1].core;
    const round_t end = core_quorum_round(witness) + rounds;

    for (const uint64_t end_us = world.now_us + 120000000; core_quorum_round(witness) < end;) {
        expect(world.now_us < end_us, "more rounds");
        run_for(DELAY_US);
    }
}

/* The member's newest rows of this table are not in the copy. */
static bool has_signed_more(enum core_table table)
{
    const struct sim_node *node = &world.nodes[MEMBER];
    const struct table *now = &node->disk.tables[table], *then = &node->old_copy.disk.tables[table];

    for (size_t i = 0; i < now->count; i++) {
        const struct bytes key = table_key(now, i);
        const size_t at = table_seek(then, key);

        if (at == then->count || memcmp(table_key(then, at).data, key.data, key.len) != 0)
            return true;
    }
    return false;
}

/* A header of a liar that the member has voted for since the copy, without its payload. Round 0: there is none. */
static struct header find_twin(round_t after)
{
    const struct core *core = world.nodes[MEMBER].core;

    for (round_t round = after + 1; round <= after + 2 * core_lanes(core); round++) {
        const struct vote_record *vote = voter_find(&core->voter, round, 1);
        const struct header *header =
            vote == NULL ? NULL
                         : core_get_header(core, &(struct vertex_ref){round, 1, vote->header});

        if (header == NULL) continue;
        struct header twin = *header;
        twin.payload_count = 0;
        twin.created_at++;
        return twin;
    }
    return (struct header){0};
}

/* What the member's key may have signed elsewhere: a header of the next epoch, and votes whose list claims a later round. */
static void write_foreign_signatures(struct writer *writer)
{
    const struct core *core = world.nodes[MEMBER].core;
    struct header header = core->own_header;
    struct vote_list list = {.round = header.round + 1, .voter = MEMBER};
    struct signature signature;
    struct digest digest;

    header.round++;
    header.epoch++;
    header_digest(&list.headers[MEMBER], &header);
    crypto_sign(&signature, SCOPE_HEADER, &list.headers[MEMBER], &world.keys[MEMBER]);
    vote_list_digest(&digest, &list, &world.committee);
    crypto_sign(&list.signature, SCOPE_VOTES, &digest, &world.keys[MEMBER]);
    bcs_write_length(writer, 1);
    header_row_write(writer, &header, &signature);
    bcs_write_length(writer, 3);
    header_encode(writer, &header);
    vote_list_encode(writer, &list);
    header.epoch--;
    header_encode(writer, &header);
    vote_list_encode(writer, &list);
    /* This one fits its header, but nobody has signed it. */
    header_digest(&list.headers[MEMBER], &header);
    header_encode(writer, &header);
    vote_list_encode(writer, &list);
}

static void start_among_liars(enum store store, const struct header *twin)
{
    static uint8_t memory[WIRE_ANSWER_BYTES_MAX];
    struct sim_node *node = &world.nodes[MEMBER];

    plot.is_back = true;
    node_start(node);
    for (authority_t liar = 1; liar <= liars(); liar++) {
        struct writer writer = writer_make(memory, sizeof memory);

        while (!world.network.links[MEMBER][liar].seen_up)
            run_for(100);
        wire_write_rejoin_answer(&writer, WIRE_STORE_CHECK_NONCE, NULL);
        if (store == STORE_OWN) write_foreign_signatures(&writer);
        deliver(liar, writer_view(&writer));
    }
    if (twin->round == 0) return;
    struct known_header *known;
    struct packet *packet = adversary_sign(&world, twin, &known);
    deliver(1, (struct bytes){packet->data, packet->len});
    packet_unref(packet);
}

static void come_back(enum store store, struct random *random)
{
    static const uint8_t kinds[] = {0, WIRE_HEADER, WIRE_VOTES};
    struct sim_node *node = &world.nodes[MEMBER];
    const bool is_away = random_chance(random, 250000);

    if (store == STORE_EMPTY) old_copy_take(node);
    run_for(random_between(random, 100000, 500000));
    if (store != STORE_EMPTY) old_copy_take(node);
    const round_t copied = store == STORE_EMPTY ? 0 : core_quorum_round(node->core);
    plot.hidden = kinds[random_between(random, 0, 2)];
    plot.stalls = !is_away && random_chance(random, 600000);
    run_for(random_between(random, 20000, 100000));
    const bool is_seen = (plot.hidden != WIRE_HEADER && has_signed_more(TABLE_OWN_HEADERS)) ||
                         (plot.hidden != WIRE_VOTES && has_signed_more(TABLE_VOTES));
    const struct header twin = is_seen ? find_twin(copied) : (struct header){0};
    run_for(DRAIN_US);
    node_crash(node);
    if (is_away) run_rounds(2 * CERTIFIER_ROUNDS);
    if (store != STORE_OWN) old_copy_put_back(node);
    node->is_accountable = is_seen;
    start_among_liars(store, &twin);
    run_for(DRAIN_US);
    plot.stalls = false;
    world_recover(&world, LOAD_US);
    expect(!node->dead || !is_seen, "no alarm");
    if (store == STORE_OWN) expect(node->core->floor == 0, "no rejoin with the member's own store");
}

/* No message has been delivered yet. F members stay down, and all others start anew on empty stores. */
static void start_new_network(void)
{
    for (authority_t i = 0; i < world.committee.count; i++)
        node_crash(&world.nodes[i]);
    for (authority_t i = 0; i < world.committee.count; i++) {
        world.nodes[i].dead = i >= 1 && i <= liars();
        if (!world.nodes[i].dead) node_start(&world.nodes[i]);
    }
    run_rounds(10);
    world_lose_power(&world, DISK_KEEPS_SOME);
    world_recover(&world, LOAD_US);
    for (authority_t i = 0; i < world.committee.count; i++)
        expect(world.nodes[i].core->floor == 0, "no rejoin in a new network");
}

static void play(uint64_t seed)
{
    struct sim_options options = sim_options_steady(DELAY_US);
    struct random random = random_make(seed, 0);
    const enum store store = (enum store)(seed % 4);

    options.seed = seed;
    options.nodes = random_chance(&random, 250000) ? 7 : 4;
    options.lanes = random_chance(&random, 300000) ? 4 : 1;
    options.signer = random_chance(&random, 300000);
    options.heal_seconds = 20;
    plot = (struct plot){0};
    world_open(&world, &options, NULL);
    world.route = route;
    if (store == STORE_NEW)
        start_new_network();
    else
        come_back(store, &random);
    world_close(&world);
}

int main(int count, char **words)
{
    unsigned long long first = 1, last = 24;

    if (count == 3 && strcmp(words[1], "--seed") == 0) {
        first = last = strtoull(words[2], NULL, 10);
    } else if (count == 3 && strcmp(words[1], "--seeds") == 0 && strstr(words[2], "..") != NULL) {
        first = strtoull(words[2], NULL, 10);
        last = strtoull(strstr(words[2], "..") + 2, NULL, 10);
    } else if (count != 1) {
        fputs("Usage: scenario_old_store [--seeds A..B | --seed N]\n", stderr);
        return 2;
    }
    for (uint64_t seed = first; seed <= last; seed++)
        play(seed);
    return 0;
}
