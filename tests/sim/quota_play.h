/* What the scenarios of quotas share. One member of four is faulty and never votes for others, so each header needs all honest
 * members. Their clients submit all that admission allows, in two namespaces. */
#ifndef TESTS_SIM_QUOTA_PLAY_H
#define TESTS_SIM_QUOTA_PLAY_H

#include <stdio.h>

#include "common/format/lanes.h"
#include "common/quota.h"
#include "consensus/core/accounts.h"
#include "consensus/core/step/state.h"
#include "consensus/core/wire.h"
#include "tests/sim/world.h"

#define NODES        4u
#define BAD          3u
#define HONEST       7u /* a bit for each */
#define LIMITED      1u /* the namespace */

#define DELAY_US     5000u
#define SECOND_US    UINT64_C(1000000)
#define TURN_US      1000u
#define CLIENT_US    20000u

#define RATE_BYTES   20000u /* a second */
#define BURST_BYTES  (1024u * 1024u)
#define LARGE_BYTES  400000u
#define CLIENT_BYTES 10000u

/* A batch is charged once it is written, and so many of one author are fetched at once. */
#define WRITING_BYTES (BATCH_FETCHES_MIN / NODES * LARGE_BYTES)

/* accounts.c, with the usual headers and scaled windows. */
#define LANES           ((uint32_t)sim_options_lanes(&world.options))
#define TRIP_BYTES      ((uint64_t)lanes_trip_bytes(HEADER_PAYLOAD_BYTES_MAX, LANES))
#define OVERDRAFT_BYTES (2 * (3 * TRIP_BYTES + ACCOUNT_WINDOW_EXTRA_BYTES))

static struct world world;

static struct {
    void (*attack)(round_t round); /* in each round; may be NULL */
    uint32_t full;                 /* members at which the namespace is full */
    uint32_t client_bytes;         /* of a batch in the namespace; 0: none is submitted */
    round_t round;
    uint64_t first_open;  /* no honest batch below this number is unordered */
    uint64_t wait_us;     /* the longest of an honest batch */
    uint32_t watched;     /* namespaces for which that is measured */
    uint64_t claims;      /* FULLNESS messages from member 1 to member 2 */
    uint64_t quota_waits; /* turns in which an honest header waited for a quota */
    bool is_idle;         /* clients submit nothing */
    bool is_met;
} play;

static inline void expect(bool holds, const char *what, uint64_t value)
{
    printf("%s %s: %llu\n", holds ? "ok    " : "FAILED", what, (unsigned long long)value);
    play.is_met = play.is_met && holds;
}

/* In the name of `author`. The digest gives the namespace (world_batch_namespace). */
static inline uint64_t seal(authority_t sealer, authority_t author, namespace_t ns, uint32_t bytes)
{
    const uint64_t seed = world.registry.batches_count;
    struct sim_batch batch = {
        .author = sealer, .sealed_us = world.now_us, .bytes = bytes, .transactions = 1};

    crypto_hash_one(&batch.digest, &seed, sizeof seed);
    batch.digest.bytes[0] = (uint8_t)((batch.digest.bytes[0] & 0xfe) | (ns == 0));
    /* A forged one has a number that the author's stream is about to pass, so it is fetched at once. */
    batch.id = (struct batch_id){batch_author(author, world.committee.epoch),
                                 sealer == author ? ++world.clients.numbers[author]
                                                  : world.clients.numbers[author] + 2};
    return registry_add_batch(&world.registry, &batch);
}

static inline uint64_t executed_bytes(authority_t author)
{
    uint64_t bytes = 0;

    for (uint64_t i = 0; i < world.registry.batches_count; i++) {
        const struct sim_batch *batch = registry_batch(&world.registry, i);

        if (batch->author == author && batch->executed > 0 &&
            world_batch_namespace(&world, batch) == LIMITED)
            bytes += batch->bytes;
    }
    return bytes;
}

static inline uint64_t bad_bytes_at(authority_t node)
{
    uint64_t bytes = 0;

    for (uint64_t i = 0; i < world.registry.batches_count; i++)
        if (registry_batch(&world.registry, i)->author == BAD &&
            disk_has_batch(&world.nodes[node].disk, i))
            bytes += registry_batch(&world.registry, i)->bytes;
    return bytes;
}

/* ---- the bad member -------------------------------------------------------------------------- */

static inline void send(struct packet *packet, uint32_t nodes, bool bulk)
{
    for (authority_t to = 0; to < BAD; to++)
        if (nodes >> to & 1) network_send(&world, BAD, to, packet, bulk);
    packet_unref(packet);
}

static inline void send_batch(uint64_t batch, uint32_t nodes)
{
    uint8_t body[34] = {WIRE_BATCH};

    memcpy(body + 2, registry_batch(&world.registry, batch)->digest.bytes, 32);
    struct packet *packet = packet_new(body, sizeof body);
    packet->batch = batch;
    send(packet, nodes, true);
}

static inline uint64_t stream(uint32_t nodes)
{
    const uint64_t batch = seal(BAD, BAD, LIMITED, LARGE_BYTES);

    send_batch(batch, nodes);
    return batch;
}

static inline void name(round_t round, uint64_t batch, uint32_t nodes)
{
    struct known_header *parents[SIM_NODES_MAX], *header;
    const uint32_t count = registry_certified(&world, parents, world_parents_round(&world, round));

    send(adversary_header(&world, BAD, round, parents, count, batch, &header), nodes, false);
    adversary_vote(&world, BAD, header, nodes);
}

static inline void flood(round_t round)
{
    name(round, stream(HONEST), HONEST);
}

/* Each member votes for other batches, and must propose them again. */
static inline void give(round_t round)
{
    const uint32_t to = 1u << round % BAD;

    name(round, stream(to), to);
}

static inline void never_name(round_t round)
{
    (void)round;
    (void)stream(HONEST);
}

static inline void send_claim(uint32_t nodes, round_t round, uint64_t full, uint64_t closed)
{
    uint8_t body[FULLNESS_BYTES];
    struct writer writer = writer_make(body, sizeof body);

    writer_u8(&writer, WIRE_FULLNESS);
    writer_u64(&writer, full);
    writer_u64(&writer, closed);
    writer_u64(&writer, round);
    send(packet_new(body, sizeof body), nodes, false);
}

/* ---- honest members -------------------------------------------------------------------------- */

static inline void tell_fullness(const struct sim_node *node, struct core_event *event)
{
    event->full = (play.full >> node->index & 1) << LIMITED;
}

static inline bool is_unordered(const struct sim_batch *batch)
{
    if (batch->author == BAD || !batch->accepted) return false;
    return batch->executed == 0 ||
           tagged_number(batch->executed) >
               world.nodes[batch->author].delivered[world_batch_namespace(&world, batch)];
}

static inline void submit(authority_t index, namespace_t ns, uint32_t bytes)
{
    struct sim_node *node = &world.nodes[index];
    struct quota_request request = {.bytes = bytes};

    if (!node->up || !node->ready || bytes == 0) return;
    const struct quota_view view = {
        .state = core_refused_namespaces(node->core) >> ns & 1 ? QUOTA_CLOSED : QUOTA_OPEN,
        .daily_bytes = core_own_quota(node->core, ns).daily_bytes,
        .burst_bytes = core_own_quota(node->core, ns).burst_bytes,
        .used_bytes = core_used_bytes(node->core, ns),
    };
    for (uint64_t i = play.first_open; i < world.registry.batches_count; i++) {
        const struct sim_batch *batch = registry_batch(&world.registry, i);

        if (batch->author != index || world_batch_namespace(&world, batch) != ns ||
            !is_unordered(batch))
            continue;
        request.unordered_bytes += batch->bytes;
        request.unordered_batches++;
    }
    if (request.unordered_bytes < ALLOWANCE_HEADERS * HEADER_PAYLOAD_BYTES_MAX &&
        quota_judge(&view, &request).retry_ms == 0)
        node_submit(node, seal(index, index, ns, bytes));
}

static inline void watch_batches(void)
{
    for (uint64_t i = play.first_open; i < world.registry.batches_count; i++) {
        const struct sim_batch *batch = registry_batch(&world.registry, i);

        if (!is_unordered(batch))
            play.first_open += i == play.first_open;
        else if (play.watched >> world_batch_namespace(&world, batch) & 1)
            play.wait_us = u64_max(play.wait_us, world.now_us - batch->sealed_us);
    }
}

static inline void watch_votes(void)
{
    for (authority_t node = 0; node < BAD; node++) {
        const struct core *core = world.nodes[node].core;

        for (uint32_t i = 0; world.nodes[node].up && i < core->candidates_count; i++)
            play.quota_waits +=
                core->candidates[i].author != BAD && core->candidates[i].verdict == VOTE_WAIT_QUOTA;
    }
}

/* ---- plays ----------------------------------------------------------------------------------- */

static inline void run(uint64_t seconds)
{
    for (const uint64_t end_us = world.now_us + seconds * SECOND_US; world.now_us < end_us;) {
        struct core_status status = {0};

        world_run(&world, world.now_us + TURN_US);
        if (world.nodes[0].up) core_get_status(world.nodes[0].core, &status);
        if (play.attack != NULL &&
            status.round > u64_max(play.round, sim_options_lanes(&world.options)))
            play.attack(status.round);
        play.round = u64_max(play.round, status.round);
        watch_votes();
        if (world.now_us % CLIENT_US != 0 || play.is_idle) continue;
        watch_batches();
        for (authority_t node = 0; node < BAD; node++) {
            submit(node, 0, CLIENT_BYTES);
            submit(node, LIMITED, play.client_bytes);
        }
    }
}

static inline void begin_with(const char *title,
                              void (*adjust)(struct core_parameters *),
                              void (*attack)(round_t round),
                              uint32_t byzantine)
{
    struct sim_options options = sim_options_steady(DELAY_US);

    printf("%s\n", title);
    options.nodes = NODES;
    options.namespaces = 2;
    options.byzantine = byzantine;
    play.attack = attack;
    play.client_bytes = CLIENT_BYTES;
    play.watched = 3;
    play.full = 0;
    play.is_idle = false;
    play.round = play.first_open = play.wait_us = play.quota_waits = 0;
    world_open(&world, &options, adjust);
    world.clients.stopped = true;
    world.edit_event = tell_fullness;
}

static inline void begin(const char *title,
                         void (*adjust)(struct core_parameters *),
                         void (*attack)(round_t round))
{
    begin_with(title, adjust, attack, 1u << BAD);
}

static inline void end(void)
{
    expect(play.wait_us < SECOND_US, "longest wait of an honest batch, us", play.wait_us);
    world_close(&world);
}

#endif
