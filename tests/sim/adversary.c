#include "tests/sim/adversary.h"

#include "common/format/codec.h"
#include "common/format/crypto.h"
#include "consensus/core/wire.h"
#include "tests/sim/junk.h"
#include "tests/sim/quotas.h"
#include "tests/sim/world.h"

#define BYZANTINE_FAULTS                                                                     \
    (1u << FAULT_EQUIVOCATE | 1u << FAULT_WITHHOLD | 1u << FAULT_SILENT | 1u << FAULT_JUNK | \
     1u << FAULT_FLOOD)

/* One batch in so many of its own claims to be another member's, with a number that would close all that it owes. */
#define FORGED_PPM 200000u

/* Of so many headers with a batch one says of it what its bytes do not. */
#define LIES_PPM 50000u

/* Of so many headers and vote lists one reaches some members with a signature that is none. */
#define UNSIGNED_PPM 100000u

/* ---- choosing -------------------------------------------------------------------------------- */

void adversary_choose(struct world *world)
{
    struct adversary *adversary = &world->adversary;
    struct authority_set faulty = {0};

    adversary->random = random_make(world->options.seed, 5);
    for (authority_t i = 0; i < world->options.nodes; i++) {
        if (!((uint64_t)world->options.byzantine >> i & 1)) continue;
        world->nodes[i].byzantine = true;
        adversary->members[adversary->count++] = i;
        adversary->passive = true;
    }
    if (adversary->passive) return;
    if (!(world->options.faults & BYZANTINE_FAULTS)) return;
    uint64_t wanted = random_between(&adversary->random, 1, world->options.nodes / 3 + 1);
    for (uint64_t attempt = 0; attempt < 4 * wanted && adversary->count < wanted; attempt++) {
        authority_t i = (authority_t)random_below(&adversary->random, world->options.nodes);
        struct authority_set with = faulty;
        authority_set_add(&with, i);
        if (world->nodes[i].byzantine ||
            committee_stake(&world->committee, &with) > world_fault_budget(world))
            continue;
        faulty = with;
        world->nodes[i].byzantine = true;
        adversary->members[adversary->count++] = i;
    }
}

static void schedule(struct world *world)
{
    queue_push(&world->queue,
               (struct sim_event){.time_us = world->now_us + 1000 + world->options.delay_us_min / 2,
                                  .kind = SIM_ADVERSARY});
}

void adversary_start(struct world *world)
{
    struct adversary *adversary = &world->adversary;

    if (adversary->count == 0) return;
    for (uint32_t i = 0; i < adversary->count; i++) {
        authority_t member = adversary->members[i];
        adversary->victims[member] = (uint32_t)random_u64(&adversary->random);
        for (authority_t peer = 0; peer < world->options.nodes; peer++)
            network_set_up(world, member, peer == member ? adversary->members[0] : peer, 1000);
    }
    if (!adversary->passive) schedule(world);
}

void adversary_close(struct world *world)
{
    for (size_t i = 0; i < ADVERSARY_REPLAYS; i++)
        packet_unref(world->adversary.replays[i]);
}

/* ---- sending --------------------------------------------------------------------------------- */

static bool has(const struct world *world, enum sim_fault fault)
{
    return sim_options_has(&world->options, fault);
}

/* Sends a signed message to the nodes of the set, without those the member withholds from. */
static void send_to(struct world *world, authority_t member, uint32_t nodes, struct packet *packet)
{
    struct random *random = &world->adversary.random;
    uint32_t victims = has(world, FAULT_WITHHOLD) ? world->adversary.victims[member] : 0;
    uint32_t cheated = has(world, FAULT_JUNK) && random_chance(random, UNSIGNED_PPM)
                           ? (uint32_t)random_u64(random)
                           : 0;

    if (world->adversary.silent_until_us[member] > world->now_us) return;
    struct packet *garbage = packet_new(packet->data, packet->len);
    garbage->data[garbage->len - 1] ^= 1;
    for (authority_t peer = 0; peer < world->options.nodes; peer++)
        if (peer != member && (nodes & ~victims) >> peer & 1)
            network_send(world, member, peer, cheated >> peer & 1 ? garbage : packet, false);
    packet_unref(garbage);
}

void adversary_vote(struct world *world,
                    authority_t voter,
                    const struct known_header *header,
                    uint32_t nodes)
{
    struct vote_list list = {.round = header->round, .voter = voter};
    const struct known_header *other = registry_round(&world->registry, header->round);

    for (; other != NULL; other = other->next_in_round) {
        struct digest *vote = &list.headers[other->author];

        if (!authority_set_has(&other->voters, voter)) continue;
        if (!vote_is_given(vote) ||
            (!world->adversary.passive && random_chance(&world->adversary.random, 500000)))
            *vote = other->digest;
    }
    list.headers[header->author] = header->digest;
    votes_sign(&list, world);
    struct packet *packet = votes_packet(&list);
    registry_note(world, packet);
    send_to(world, voter, nodes, packet);
    packet_unref(packet);
}

static void schedule_votes(struct world *world, const struct known_header *header)
{
    struct adversary *adversary = &world->adversary;

    for (uint32_t i = 0; i < adversary->count; i++) {
        uint64_t delay = random_below(&adversary->random, 2 * world->options.delay_us_mean) + 1;
        queue_push(&world->queue, (struct sim_event){.time_us = world->now_us + delay,
                                                     .kind = SIM_ADVERSARY,
                                                     .node = (uint8_t)adversary->members[i],
                                                     .flag = true,
                                                     .packet = packet_ref(header->packet)});
    }
}

void adversary_see(struct world *world, struct packet *packet, struct known_header *header)
{
    struct adversary *adversary = &world->adversary;

    if (adversary->count == 0 || adversary->passive) return;
    if (header != NULL) schedule_votes(world, header);
    if (!has(world, FAULT_JUNK) || !random_chance(&adversary->random, 50000)) return;
    struct packet **slot = &adversary->replays[adversary->replays_count++ % ADVERSARY_REPLAYS];
    packet_unref(*slot);
    *slot = packet_ref(packet);
}

/* ---- headers --------------------------------------------------------------------------------- */

static void fill_parents(struct world *world,
                         struct header *header,
                         struct known_header *const *parents,
                         uint32_t count)
{
    const bool is_first = world_parents_round(world, header->round) == 0;
    struct digest digests[AUTHORITIES_MAX] = {0};

    if (is_first) count = world->committee.count;
    for (uint32_t i = 0; i < count; i++) {
        struct digest digest;
        if (is_first)
            committee_genesis(&digest, &world->committee, (authority_t)i);
        else
            digest = parents[i]->digest;
        uint32_t at = i; /* sorted insertion */
        for (; at > 0 && memcmp(digests[at - 1].bytes, digest.bytes, 32) > 0; at--)
            digests[at] = digests[at - 1];
        digests[at] = digest;
    }
    header->parents_count = count;
    memcpy(header->parents, digests, count * sizeof digests[0]);
    for (uint32_t i = 0; !is_first && i < count; i++)
        header->created_at = u64_max(header->created_at, parents[i]->created_at);
}

/* An identity that some member has not given yet, and that would close all it owes. */
static struct batch_id any_id(struct world *world)
{
    struct random *random = &world->adversary.random;
    authority_t victim = (authority_t)random_below(random, world->options.nodes);
    uint64_t ahead = random_between(random, 1, 3 * EXECUTED_WINDOW);

    return (struct batch_id){.author = batch_author(victim, world->committee.epoch),
                             .number = world->clients.numbers[victim] + ahead};
}

struct packet *adversary_sign(struct world *world,
                              const struct header *header,
                              struct known_header **ret_header)
{
    static uint8_t body[1 + HEADER_BYTES_MAX + 64];
    struct digest digest;
    struct signature signature;
    struct writer writer = writer_make(body, sizeof body);

    writer_u8(&writer, WIRE_HEADER);
    header_encode(&writer, header);
    header_digest(&digest, header);
    crypto_sign(&signature, SCOPE_HEADER, &digest, &world->keys[header->author]);
    writer_copy(&writer, signature.bytes, sizeof signature.bytes);
    CHECK(!writer.failed);
    struct packet *packet = packet_new(body, writer.len);
    struct known_header *known = registry_note(world, packet);
    if (known == NULL) known = registry_find(&world->registry, &digest);
    CHECK(known != NULL);
    *ret_header = known;
    return packet;
}

struct packet *adversary_header(struct world *world,
                                authority_t author,
                                round_t round,
                                struct known_header *const *parents,
                                uint32_t parents_count,
                                uint64_t batch,
                                struct known_header **ret_header)
{
    static struct header header;

    header = (struct header){.author = author, .round = round, .epoch = world->committee.epoch};
    header.created_at = WORLD_WALL_MS + world->now_us / 1000;
    header.report = world_log_items(world, 0) * (round % 3); /* nothing, the truth, or a lie */
    if (world_last_namespace(world) > 0) /* also for a namespace that does not exist */
        header.report =
            tagged((namespace_t)(round / 3 % (world->options.namespaces + 1)), header.report);
    header.wish.bytes[0] = world->options.handover ? WORLD_BAD_WISH : 0;
    header.drained =
        world->options.handover && world->options.seed % 2 == 0; /* at once, or never */
    fill_parents(world, &header, parents, parents_count);
    if (batch != UINT64_MAX) {
        const struct sim_batch *content = registry_batch(&world->registry, batch);
        header.payload[header.payload_count++] = (struct batch_info){content->digest, content->id};
        if (random_chance(&world->adversary.random, LIES_PPM)) header.payload[0].id = any_id(world);
    }
    return adversary_sign(world, &header, ret_header);
}

/* A batch for the member's header: a new one of its own sent to most, a forged one, one of somebody else's, executed
 * or not, or none. */
static uint64_t choose_batch(struct world *world, authority_t member)
{
    struct adversary *adversary = &world->adversary;
    uint64_t choice = random_below(&adversary->random, 4);
    uint64_t count = world->registry.batches_count;

    if (choice == 0 && count > 0) {
        uint64_t back = random_chance(&adversary->random, 500000) ? u64_min(count, 10) : count;
        return count - 1 - random_below(&adversary->random, back);
    }
    if (choice != 1) return UINT64_MAX;
    uint64_t number = clients_seal(world, member);
    if (random_chance(&adversary->random, FORGED_PPM)) {
        registry_batch(&world->registry, number)->id = any_id(world);
        return number;
    }
    uint8_t body[34] = {WIRE_BATCH, 0};
    memcpy(body + 2, registry_batch(&world->registry, number)->digest.bytes, 32);
    struct packet *packet = packet_new(body, sizeof body);
    packet->batch = number;
    for (authority_t peer = 0; peer < world->options.nodes; peer++)
        if (peer != member &&
            !(has(world, FAULT_WITHHOLD) && random_chance(&adversary->random, 300000)))
            network_send(world, member, peer, packet, true);
    packet_unref(packet);
    return number;
}

/* Leaves out parents by chance as long as the rest keeps a quorum. */
static uint32_t thin_out(struct world *world, struct known_header **parents, uint32_t count)
{
    struct authority_set authors = {0};

    for (uint32_t i = 0; i < count; i++)
        authority_set_add(&authors, parents[i]->author);
    for (uint32_t i = 0; i < count;) {
        struct authority_set without = authors;
        authority_set_remove(&without, parents[i]->author);
        if (committee_stake(&world->committee, &without) < world->committee.quorum ||
            !random_chance(&world->adversary.random, 500000)) {
            i++;
            continue;
        }
        authors = without;
        parents[i] = parents[--count];
    }
    return count;
}

static void propose_one(struct world *world, authority_t member, round_t round, uint32_t nodes)
{
    struct known_header *parents[SIM_NODES_MAX], *header = NULL;
    uint32_t count = registry_certified(world, parents, world_parents_round(world, round));

    count = thin_out(world, parents, count);
    struct packet *packet = adversary_header(world, member, round, parents, count,
                                             choose_batch(world, member), &header);
    adversary_see(world, packet, header);
    send_to(world, member, nodes, packet);
    packet_unref(packet);
}

/* The round above the highest quorum of a lane. */
static round_t next_round(struct world *world, uint64_t lane)
{
    const round_t lanes = sim_options_lanes(&world->options);
    round_t round = world->registry.top_round + lanes - lane;

    while (round > lanes &&
           registry_certified_stake(world, round - lanes) < world->committee.quorum)
        round -= lanes;
    return round;
}

/* It proposes in any lane, in no order. A withholding member leaves out a lane for long, so that the others get ahead of it. */
static void propose(struct world *world, authority_t member)
{
    struct adversary *adversary = &world->adversary;
    const round_t lanes = sim_options_lanes(&world->options);
    const round_t round =
        next_round(world, lanes > 1 ? random_below(&adversary->random, lanes) : 0);
    round_t *proposed = &adversary->proposed[member][round % lanes];

    if (round <= *proposed) return;
    if (lanes > 1 && has(world, FAULT_WITHHOLD) &&
        round % lanes == adversary->victims[member] % lanes)
        return;
    if (random_chance(&adversary->random, 300000)) return; /* later, perhaps with more parents */
    *proposed = round;
    if (!has(world, FAULT_EQUIVOCATE)) {
        propose_one(world, member, round, UINT32_MAX);
        return;
    }
    uint32_t half = (uint32_t)random_u64(&adversary->random);
    propose_one(world, member, round, half);
    propose_one(world, member, round,
                random_chance(&adversary->random, 200000) ? UINT32_MAX : ~half);
    adversary->twins++;
}

/* ---- turns ----------------------------------------------------------------------------------- */

static void vote_now(struct world *world, const struct sim_event *event)
{
    struct digest digest;

    crypto_hash_one(&digest, event->packet->data + 1, event->packet->len - 1u - 64u);
    const struct known_header *header = registry_find(&world->registry, &digest);
    CHECK(header != NULL);
    adversary_vote(world, event->node, header, UINT32_MAX);
}

void adversary_turn(struct world *world, const struct sim_event *event)
{
    struct adversary *adversary = &world->adversary;

    if (event->flag) {
        vote_now(world, event);
        return;
    }
    schedule(world);
    for (uint32_t i = 0; i < adversary->count; i++) {
        authority_t member = adversary->members[i];
        if (has(world, FAULT_SILENT) && random_chance(&adversary->random, 5000))
            adversary->silent_until_us[member] =
                world->now_us + random_between(&adversary->random, 100000, 5000000);
        if (random_chance(&adversary->random, 5000))
            adversary->victims[member] = (uint32_t)random_u64(&adversary->random);
        propose(world, member);
        if (world->options.quotas) quotas_claim(world, member);
        if (has(world, FAULT_JUNK) && random_chance(&adversary->random, 200000))
            junk_send(world, member);
        if (has(world, FAULT_FLOOD) && random_chance(&adversary->random, 5000))
            junk_flood(world, member);
    }
}

/* Shows that the batch, which one of its headers names, was named by its author: if that is true. */
static void prove(struct world *world, const struct sim_event *event)
{
    static uint8_t body[2 + HEADER_BYTES_MAX + 64];
    struct digest digest;

    memcpy(digest.bytes, event->packet->data + 1, sizeof digest.bytes);
    uint64_t batch = registry_find_batch(&world->registry, &digest);
    if (batch == UINT64_MAX) return;
    const struct known_header *header = registry_batch(&world->registry, batch)->named_by;
    if (header == NULL) return;
    body[0] = WIRE_PROOF;
    body[1] = 0;
    memcpy(body + 2, header->packet->data + 1, header->packet->len - 1);
    struct packet *packet = packet_new(body, header->packet->len + 1);
    network_send(world, event->node, event->peer, packet, false);
    packet_unref(packet);
}

void adversary_control(struct world *world, const struct sim_event *event)
{
    const struct packet *packet = event->packet;

    if (packet->len == 33 && packet->data[0] == WIRE_WANT_PROOF) prove(world, event);
    if (world->adversary.passive || !has(world, FAULT_JUNK) || packet->len == 0) return;
    bool is_range = packet->data[0] == WIRE_WANT_RANGE;
    if (is_range && world->options.prune > 0)
        junk_range(world, event->node, event->peer);
    else if (is_range || packet->data[0] == WIRE_WANT)
        junk_answer(world, event->node, event->peer);
    if (packet->data[0] == WIRE_WANT_CHECKPOINT) junk_checkpoint(world, event->node, event->peer);
    if (packet->data[0] == WIRE_WANT_RECORDS) junk_record(world, event->node, event->peer, packet);
}

void adversary_bulk(struct world *world, const struct sim_event *event)
{
    uint8_t body[34] = {WIRE_BATCH, 1};
    struct digest digest;

    if (event->packet->data[0] != WIRE_WANT_BATCH) return;
    if (has(world, FAULT_WITHHOLD) && random_chance(&world->adversary.random, 500000)) return;
    memcpy(digest.bytes, event->packet->data + 2, 32);
    memcpy(body + 2, digest.bytes, 32);
    uint64_t batch = registry_find_batch(&world->registry, &digest);
    if (has(world, FAULT_JUNK) && random_chance(&world->adversary.random, 300000)) {
        body[0] = WIRE_NO_BATCH;
        batch = UINT64_MAX;
    } else if (batch == UINT64_MAX) {
        return;
    }
    struct packet *packet = packet_new(body, sizeof body);
    packet->batch = batch;
    network_send(world, event->node, event->peer, packet, true);
    packet_unref(packet);
}

authority_t adversary_leader(const struct world *world, round_t round)
{
    const struct authority_set *excluded = &world->checkers.excluded;
    uint8_t bytes[40];
    struct writer writer = writer_make(bytes, sizeof bytes);
    struct digest digest;
    uint64_t eligible = 0;
    authority_t leader = 0;

    writer_copy(&writer, world->committee.digest.bytes, 32);
    writer_u64(&writer, round);
    crypto_hash_one(&digest, bytes, sizeof bytes);
    struct reader reader = reader_make(digest.bytes, sizeof digest.bytes);
    for (authority_t i = 0; i < world->options.nodes; i++)
        eligible += !authority_set_has(excluded, i);
    uint64_t position = reader_u64(&reader) % eligible;
    while (authority_set_has(excluded, leader) || position-- > 0)
        leader++;
    return leader;
}
