/* One Byzantine member against one that was away and comes back. Fixed delays, so that the same instants
 * are met in each run.
 *
 *   late-record    the one that comes back needs a checkpoint. It is given the older of the two final ones, and the last
 *                  ordering record that it asks for only after certificates that let it order that record itself
 *   small-answers  its questions for ranges are answered with one round each, quickly, by a member that claims the
 *                  highest round
 *   forged         it hears of no checkpoint until it has asked that member, who forges the checkpoint or the records
 *                  below it, as the seed says (junk_checkpoint.c)
 *   skips          it has no room for what it has missed, and the first checkpoint that it asks for is withheld. It must
 *                  fetch nothing meanwhile
 *   cannot-skip    the same, but every checkpoint is withheld. It must fetch what it has missed after all
 *
 * In the first three it must be in step with the others again within BACK_US. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/format/bcs.h"
#include "common/format/codec.h"
#include "common/format/crypto.h"
#include "consensus/core/checkpoint.h"
#include "consensus/core/wire.h"
#include "tests/sim/junk.h"
#include "tests/sim/registry.h"
#include "tests/sim/table.h"
#include "tests/sim/world.h"

#define NODES     7u
#define VICTIM    6u
#define FEEDER    5u /* small-answers, forged: the Byzantine member */
#define BACK_US   5000000u
#define NEAR      10u /* rounds */
#define HOLD_US   400000u
#define ANSWER_US 60000u

static struct world world;

/* late-record */
static struct {
    bool on;
    authority_t liar; /* whoever is asked for a checkpoint first; NODES: nobody yet */
    bool lies;
    uint64_t ordered; /* by the victim, when it came back */
    uint64_t held_us; /* when the last record was held back */
} late = {.liar = NODES};

/* small-answers */
static struct {
    uint64_t due_us;
    round_t after;
} asked;

static struct core_status status_of(authority_t node)
{
    struct core_status status;

    core_get_status(world.nodes[node].core, &status);
    return status;
}

static void send(authority_t from, const struct writer *writer)
{
    struct packet *packet = packet_new(writer->data, writer->len);

    CHECK(!writer->failed);
    network_send(&world, from, VICTIM, packet, false);
    packet_unref(packet);
}

/* ---- certificates that there are ------------------------------------------------------------- */

static void append_certificate(struct writer *writer, const struct known_header *known)
{
    static struct certificate certificate;
    struct reader reader = reader_make(known->packet->data + 1, known->packet->len - 1u);
    struct signature signature;

    header_decode(&certificate.header, &reader);
    certificate_begin(&certificate, &world.committee);
    for (authority_t a = 0; a < NODES; a++) {
        if (!authority_set_has(&known->voters, a)) continue;
        crypto_sign(&signature, SCOPE_HEADER, &known->digest, &world.keys[a]);
        certificate_add(&certificate, a, &signature, NULL);
    }
    certificate_encode(writer, &certificate);
}

/* The certificates of rounds first .. last, at most `each` of the last one. */
static void send_certificates(authority_t from, round_t first, round_t last, uint32_t each)
{
    static uint8_t memory[1u << 18];
    struct writer writer = writer_make(memory, sizeof memory);
    struct known_header *chosen[4 * SIM_NODES_MAX];
    uint32_t count = 0;

    for (round_t round = first; round <= last; round++) {
        uint32_t found = registry_certified(&world, chosen + count, round);

        count += round == last && found > each ? each : found;
    }
    if (count == 0) return;
    writer_u8(&writer, WIRE_CERTIFICATES);
    writer_u8(&writer, 0);
    bcs_write_length(&writer, count);
    for (uint32_t i = 0; i < count; i++)
        append_certificate(&writer, chosen[i]);
    send(from, &writer);
}

/* ---- late-record ----------------------------------------------------------------------------- */

static uint64_t route_records(struct world *unused,
                              authority_t from,
                              authority_t to,
                              const struct packet *packet)
{
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);

    (void)unused;
    if (!late.on || to != VICTIM) return ROUTE_USUAL;
    if (packet->data[0] == WIRE_CHECKPOINT && late.liar == NODES) {
        late.liar = from;
        return ROUTE_DROP;
    }
    if (packet->data[0] != WIRE_RECORD || from != late.liar) return ROUTE_USUAL;
    if (reader_u64(&reader) != late.ordered + 1) return ROUTE_USUAL;
    if (late.held_us == 0) late.held_us = world.now_us;
    return HOLD_US;
}

/* The older final checkpoint, as the liar's own store has it. */
static void send_older_checkpoint(void)
{
    static uint8_t memory[1 + CHECKPOINT_ROW_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    struct bytes row = table_value(&world.nodes[late.liar].disk.tables[TABLE_CHECKPOINTS], 0);

    writer_u8(&writer, WIRE_CHECKPOINT);
    writer_copy(&writer, row.data, row.len);
    late.on = false;
    send(late.liar, &writer);
    late.on = true;
    late.lies = true;
    late.ordered = status_of(VICTIM).anchor_round;
}

static void lie(void)
{
    static bool fed;
    round_t round = status_of(VICTIM).quorum_round;

    if (late.liar != NODES && !late.lies) send_older_checkpoint();
    if (fed || late.held_us == 0 || world.now_us < late.held_us + HOLD_US / 4) return;
    fed = true;
    send_certificates(late.liar == 1 ? 2 : 1, round, round + 1, 4);
}

/* ---- small-answers --------------------------------------------------------------------------- */

static uint64_t route_questions(struct world *unused,
                                authority_t from,
                                authority_t to,
                                const struct packet *packet)
{
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);

    (void)unused;
    if (from != VICTIM || to != FEEDER || packet->data[0] != WIRE_WANT_RANGE) return ROUTE_USUAL;
    asked.due_us = world.now_us + ANSWER_US;
    asked.after = reader_u64(&reader);
    return ROUTE_USUAL;
}

static void feed(void)
{
    uint8_t memory[64];
    struct writer writer = writer_make(memory, sizeof memory);
    struct wire_position position = {.quorum_round = UINT64_MAX / 2};

    wire_write_position(&writer, &position);
    send(FEEDER, &writer);
    if (asked.due_us == 0 || world.now_us < asked.due_us) return;
    asked.due_us = 0;
    send_certificates(FEEDER, asked.after + 1, asked.after + 2, NODES);
}

/* ---- forged ---------------------------------------------------------------------------------- */

static bool forged_one;

static uint64_t route_forged(struct world *unused,
                             authority_t from,
                             authority_t to,
                             const struct packet *packet)
{
    const uint8_t kind = packet->data[0];

    (void)unused;
    if (kind == WIRE_CHECKPOINT && to == VICTIM && !forged_one) return ROUTE_DROP;
    if (from != VICTIM || to != FEEDER) return ROUTE_USUAL;
    if (kind == WIRE_WANT_RANGE) junk_range(&world, FEEDER, VICTIM);
    if (kind == WIRE_WANT_RECORDS) junk_record(&world, FEEDER, VICTIM, packet);
    if (kind != WIRE_WANT_CHECKPOINT) return ROUTE_USUAL;
    forged_one = true;
    junk_checkpoint(&world, FEEDER, VICTIM);
    return ROUTE_USUAL;
}

/* ---- skips, cannot-skip ---------------------------------------------------------------------- */

#define CAUGHT_UP_US 30000000u

static uint32_t checkpoints_to_drop;

static uint64_t route_checkpoints(struct world *unused,
                                  authority_t from,
                                  authority_t to,
                                  const struct packet *packet)
{
    (void)unused, (void)from;
    if (to != VICTIM || packet->data[0] != WIRE_CHECKPOINT || checkpoints_to_drop == 0)
        return ROUTE_USUAL;
    checkpoints_to_drop--;
    return ROUTE_DROP;
}

/* ---- all ------------------------------------------------------------------------------------- */

static void open_world(bool fast, int prune, uint32_t byzantine)
{
    struct sim_options options = sim_options_steady(5000);

    options.fast = fast;
    options.prune = prune;
    options.byzantine = byzantine;
    world_open(&world, &options, NULL);
}

static void come_back(void)
{
    struct sim_node *victim = &world.nodes[VICTIM];

    queue_push(&world.queue, (struct sim_event){.time_us = world.now_us + 1000,
                                                .kind = SIM_RESTART,
                                                .node = VICTIM,
                                                .life = victim->life});
    world_run(&world, world.now_us + 1001);
}

static int in_step_within(void (*attack)(void))
{
    const uint64_t begin_us = world.now_us;

    while (!world.nodes[VICTIM].up ||
           status_of(VICTIM).quorum_round + NEAR < status_of(0).quorum_round) {
        if (world.now_us > begin_us + BACK_US)
            world_fail(&world, FAILURE_LIVENESS, "one member keeps another out: round %llu of %llu",
                       (unsigned long long)status_of(VICTIM).quorum_round,
                       (unsigned long long)status_of(0).quorum_round);
        attack();
        world_run(&world, world.now_us + 1000);
    }
    printf("in step again at round %llu after %.1f s\n",
           (unsigned long long)status_of(VICTIM).quorum_round,
           (double)(world.now_us - begin_us) / 1e6);
    return 0;
}

static int late_record(void)
{
    open_world(false, 1, 0);
    world.route = route_records;
    while (status_of(VICTIM).anchor_round < 2 * CHECKPOINT_INTERVAL + 22)
        world_run(&world, world.now_us + 1000);
    node_crash(&world.nodes[VICTIM]);
    while (status_of(0).checkpoint < 4 * CHECKPOINT_INTERVAL)
        world_run(&world, world.now_us + 1000);
    world_run(&world, world.now_us + 300000);
    come_back();
    late.on = true;
    return in_step_within(lie);
}

static int small_answers(void)
{
    open_world(true, 0, 1u << FEEDER);
    world.route = route_questions;
    world_run(&world, 1000000);
    node_crash(&world.nodes[VICTIM]);
    world_run(&world, 21000000);
    come_back();
    return in_step_within(feed);
}

static int forged(uint64_t seed)
{
    open_world(true, 1, 1u << FEEDER);
    world.adversary.random = random_make(seed, 5);
    world.route = route_forged;
    world_run(&world, 1000000);
    node_crash(&world.nodes[VICTIM]);
    world_run(&world, 20000000 + seed % 16 * 1000000);
    come_back();
    while (!forged_one) {
        if (world.now_us > 100000000)
            world_fail(&world, FAILURE_CRASH, "the attack did not happen");
        feed();
        world_run(&world, world.now_us + 1000);
    }
    world_run(&world, world.now_us + BACK_US); /* who lies is given up after so long */
    return in_step_within(feed);
}

static int without_room(bool gets_checkpoint)
{
    open_world(true, 0, 0);
    world.options.skip = 1;
    world.route = route_checkpoints;
    world_run(&world, 1000000);
    const round_t left = status_of(VICTIM).anchor_round;
    node_crash(&world.nodes[VICTIM]);
    while (status_of(0).checkpoint < left + 4 * CHECKPOINT_INTERVAL)
        world_run(&world, world.now_us + 100000);
    const uint64_t missed = status_of(0).preblock_index;
    checkpoints_to_drop = gets_checkpoint ? 1 : UINT32_MAX;
    come_back();
    const uint64_t end_us = world.now_us + CAUGHT_UP_US, first = status_of(VICTIM).preblock_index;

    for (uint64_t made; (made = status_of(VICTIM).preblock_index) < missed;) {
        if (gets_checkpoint && world.faults.restores == 0 && made > first + (missed - first) / 4)
            world_fail(&world, FAILURE_SAFETY, "a member fetches what it has no room for");
        if (world.now_us > end_us)
            world_fail(&world, FAILURE_LIVENESS, "a member without room stays at pre-block %llu",
                       (unsigned long long)made);
        world_run(&world, world.now_us + 1000);
    }
    CHECK(world.faults.restores == gets_checkpoint);
    return 0;
}

int main(int count, char **words)
{
    if (count == 2 && strcmp(words[1], "late-record") == 0) return late_record();
    if (count == 2 && strcmp(words[1], "small-answers") == 0) return small_answers();
    if (count == 2 && strcmp(words[1], "skips") == 0) return without_room(true);
    if (count == 2 && strcmp(words[1], "cannot-skip") == 0) return without_room(false);
    if (count == 4 && strcmp(words[1], "forged") == 0) return forged(strtoull(words[3], NULL, 10));
    fprintf(stderr, "usage: scenario_return late-record | small-answers | skips | cannot-skip | "
                    "forged --seed S\n");
    return 2;
}
