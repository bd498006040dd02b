/* A member of thirteen, with four lanes, returns after an absence of many answers' worth of rounds. Up to four of its peers are
 * faulty suppliers. It must gain twice the committee's pace all the same, and stop asking those that fail it. An answer to a
 * range is cut to less than one round, as it is among 89 members.
 *
 *   scenario_catch_up FAULT...             the faults of the peers that it asks first
 *   scenario_catch_up --seeds FIRST LAST   each seed draws the peers and their faults */
#include <stdio.h>
#include <stdlib.h>

#include "common/format/codec.h"
#include "consensus/core/prefetch.h"
#include "tests/sim/world.h"

#define MEMBERS   13u
#define FAULTY    4u
#define RETURNING 0u
#define DELAY_US  150000u
#define STEP_US   100000u
#define AWAY_US   100000000u

/* A supplier may be asked again before the answer that fails it has entered the DAG. */
#define SLICES_OF_A_FAULTY_MAX 3u

enum fault { NONE, SILENT, SLOW, EMPTY, SHORT, OMITTING, FORGING, FAULTS };
static const char *const fault_names[FAULTS] = {"none",  "silent",   "slow",   "empty",
                                                "short", "omitting", "forging"};

static struct world world;
static enum fault faults[MEMBERS];
static uint32_t slices[MEMBERS];   /* requested from each */
static struct authority_set asked; /* for a range or by name */
static bool is_editing;

static round_t round_of(authority_t node)
{
    struct core_status status;

    core_get_status(world.nodes[node].core, &status);
    return status.quorum_round;
}

static bool is_kept(enum fault fault,
                    bool is_complete,
                    authority_t author,
                    uint32_t i,
                    uint32_t count)
{
    if (!is_complete && i >= MEMBERS * 3 / 4) return false;
    if (fault == EMPTY) return false;
    if (fault == SHORT) return i == 0;
    return fault != OMITTING || i < count / 2 || author != MEMBERS - 1;
}

static void send_edited(authority_t from, const struct packet *packet)
{
    static uint8_t memory[WIRE_ANSWER_BYTES_MAX];
    static uint8_t row[CERTIFICATE_BYTES_MAX + 1];
    struct reader reader = reader_make(packet->data + 2, packet->len - 2u);
    const uint32_t count = bcs_read_length(&reader, WIRE_ANSWER_CERTIFICATES_MAX);
    const bool is_complete = packet->data[1] == 1;
    struct certificate certificate;
    struct wire_answer answer;

    wire_answer_begin(&answer, memory, &world.committee);
    for (uint32_t i = 0; i < count; i++) {
        struct writer writer = writer_make(row, sizeof row);

        certificate_decode(&certificate, &reader);
        if (faults[from] == FORGING && i == count / 2)
            certificate.quorum.signatures[0].bytes[0] ^= 1;
        certificate_row_write(&writer, &certificate, true);
        if (is_kept(faults[from], is_complete, certificate.header.author, i, count))
            CHECK(wire_answer_append(&answer, writer_view(&writer)));
    }
    const struct bytes body = wire_answer_finish(&answer, is_complete && faults[from] != SHORT);
    struct packet *edited = packet_new(body.data, body.len);

    is_editing = true;
    network_send(&world, from, RETURNING, edited, false);
    is_editing = false;
    packet_unref(edited);
}

/* Other questions name the parents of one header, or what is lacking of a few rounds. */
static bool is_slice_request(const struct packet *packet)
{
    return packet->data[0] == WIRE_WANT && packet->len > 8 * MEMBERS * WIRE_VERTEX_BYTES;
}

static uint64_t route(struct world *unused,
                      authority_t from,
                      authority_t to,
                      const struct packet *packet)
{
    (void)unused;
    if (from == RETURNING && is_slice_request(packet)) slices[to]++;
    if (from == RETURNING && (packet->data[0] == WIRE_WANT || packet->data[0] == WIRE_WANT_RANGE))
        authority_set_add(&asked, to);
    if (to != RETURNING || packet->data[0] != WIRE_CERTIFICATES || is_editing) return ROUTE_USUAL;
    if (from > SYNC_POSITION_ANSWERS && !authority_set_has(&asked, from))
        world_fail(&world, FAILURE_LIVENESS, "member %u answers a POSITION with a range", from);
    if (faults[from] == SLOW) return SYNC_TIMEOUT_US * 9 / 10;
    if (faults[from] != SILENT) send_edited(from, packet);
    return ROUTE_DROP;
}

static void check_suppliers(void)
{
    uint32_t used = 0;

    for (authority_t a = 0; a < MEMBERS; a++) {
        used += faults[a] == NONE && slices[a] > 0;
        if (faults[a] != NONE && slices[a] > SLICES_OF_A_FAULTY_MAX)
            world_fail(&world, FAILURE_LIVENESS, "the %s member %u is asked for %u slices",
                       fault_names[faults[a]], a, slices[a]);
    }
    if (used < FAULTY)
        world_fail(&world, FAILURE_LIVENESS, "only %u honest members supply slices", used);
}

static void play(uint64_t seed)
{
    struct sim_options options = sim_options_steady(DELAY_US);

    options.seed = seed;
    options.nodes = MEMBERS;
    options.lanes = LANES_MAX;
    options.batches_per_minute = 60;
    options.check_every = 0;
    memset(slices, 0, sizeof slices);
    asked = (struct authority_set){{0, 0}};
    world_open(&world, &options, NULL);
    for (authority_t a = 0; a < MEMBERS; a++)
        if (faults[a] == FORGING) authority_set_add(&world.forgers, a);
    world_run(&world, 1000000);
    node_crash(&world.nodes[RETURNING]);
    world_run(&world, world.now_us + AWAY_US);
    world.route = route;
    node_start(&world.nodes[RETURNING]);

    const uint64_t start_us = world.now_us;
    const round_t tip = round_of(1), lag = tip - round_of(RETURNING);

    while (round_of(RETURNING) + SYNC_AHEAD_ROUNDS * LANES_MAX < round_of(1)) {
        if (2 * (round_of(1) - tip) > lag)
            world_fail(&world, FAILURE_LIVENESS, "it gains less than twice the committee's pace");
        world_run(&world, world.now_us + STEP_US);
    }
    printf("seed %llu: %llu rounds behind, in step after %llu ms\n", (unsigned long long)seed,
           (unsigned long long)lag, (unsigned long long)(world.now_us - start_us) / 1000);
    check_suppliers();
    world.route = NULL;
    world_recover(&world, 1000000);
    world_close(&world);
}

static void draw_faults(uint64_t seed)
{
    struct random random = random_make(seed, 0);

    memset(faults, 0, sizeof faults);
    for (uint32_t i = 0; i < FAULTY; i++)
        faults[random_between(&random, 1, MEMBERS - 1)] =
            (enum fault)random_between(&random, SILENT, FAULTS - 1);
}

static enum fault fault_named(const char *name)
{
    enum fault fault = NONE;

    while (strcmp(name, fault_names[fault]) != 0) {
        fault++;
        CHECK(fault < FAULTS);
    }
    return fault;
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "--seeds") == 0) {
        const uint64_t last = strtoull(argv[3], NULL, 10);

        for (uint64_t seed = strtoull(argv[2], NULL, 10); seed <= last; seed++) {
            draw_faults(seed);
            play(seed);
        }
        return 0;
    }
    CHECK((uint32_t)argc <= 1 + FAULTY);
    for (int i = 1; i < argc; i++)
        faults[i] = fault_named(argv[i]);
    play(1);
    return 0;
}
