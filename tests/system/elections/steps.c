/* The steps of plans with an election. Each does nothing until the step `election` has opened one. */
#include "tests/system/world/steps.h"

#include <signal.h>

#include "tests/system/elections/elections.h"
#include "tests/system/world/clients.h"
#include "tests/system/world/operator.h"

/* Machines that have left keep running, which takes time to simulate. */
#define BIDDERS_MAX 5u

void election_open(struct election_terms terms)
{
    struct error_line error;

    terms.contract[0] = 5;
    terms.is_local = true;
    terms.stake = 1;
    terms.minimum_tez = ELECTION_MINIMUM_TEZ;
    election.terms = terms;
    l1_start();
    operator_set_terms(terms_encode(&election.terms));
    CHECK(network_load(&election.network, OPERATOR_COMMITTEE, &error) == OK);
    world_start(election_follow, NULL);
}

static void open_election(const struct step *step)
{
    if (election.terms.seats > 0) return;
    election_open(
        (struct election_terms){.seats = (uint8_t)u64_min(step_value(step, "seats"), 3),
                                .wrapped = NAMESPACES_MAX,
                                .period_s = (uint32_t)u64_min(step_value(step, "period_s"), 40)});
}

/* ---- candidates ------------------------------------------------------------------------------ */

static struct election_entry entry_of(const struct machine *machine)
{
    struct election_entry entry = {0};
    struct address address = {.port = machine->port_base};

    (void)operator_read_key(&entry.key, machine, "key");
    const struct secret_key network_key =
        operator_read_key(&entry.network_key, machine, "network-key");
    (void)snprintf(address.host, sizeof address.host, "%s", sim_host_address(machine->host));
    CHECK(entry_set_address(&entry, &address));
    entry_sign(&entry, &election.terms, &network_key);
    return entry;
}

void election_bid(uint64_t tez, bool is_hostile)
{
    const struct machine *machine = operator_start_candidate(is_hostile);
    const struct election_entry entry = entry_of(machine);

    election.bidders[machine->number] = (struct bidder){
        .tez = tez, .bid_level = l1_level() + 1, .notice_level = UINT64_MAX, .entry = entry};
    election.changed = sim_now();
}

static void bid(const struct step *step)
{
    if (election.terms.seats > 0 && machines_count < world.settings.members + BIDDERS_MAX)
        election_bid(step_value(step, "tez"), false);
}

/* NULL if nobody has bid. */
static struct machine *bidder_of(const struct step *step)
{
    const uint32_t first = world.settings.members;

    if (election.terms.seats == 0 || machines_count == first) return NULL;
    return &machines[first + step_value(step, "bidder") % (machines_count - first)];
}

static void give_notice(const struct step *step)
{
    const struct machine *machine = bidder_of(step);

    if (machine == NULL) return;
    uint64_t *level = &election.bidders[machine->number].notice_level;
    *level = u64_min(*level, l1_level() + 1);
    election.changed = sim_now();
}

static bool was_any_abandoned;

/* Only once, because two dead members could be more than F. */
static void abandon(const struct step *step)
{
    struct machine *machine = bidder_of(step);

    if (machine == NULL || was_any_abandoned) return;
    was_any_abandoned = machine->is_retired = true;
    machine->is_member = false;
    machine_stop(machine, &machine->node, SIGKILL, 0);
}

static void settle(const struct step *step)
{
    (void)step;
    clients_pause_traffic(true);
    election_settle();
    clients_pause_traffic(false);
}

/* A step would void the signatures by hand. */
static void remove_founder(const struct step *step)
{
    settle(step);
    if (!was_any_abandoned &&
        member_at(step_value(step, "member"))->number < world.settings.members)
        operator_remove_member(step);
}

/* ---- faults ---------------------------------------------------------------------------------- */

/* `machines` has a bit for each. Only the first machine's L1 node can be false, because it counts towards F. */
static void fail_l1(const struct step *step)
{
    const enum l1_fault fault = (enum l1_fault)u64_min(step_value(step, "kind"), L1_FALSE);
    const uint64_t end = world_fault_lasts(step_value(step, "for_ms") * SIM_MS);

    for (uint32_t i = 0; i < MACHINES_MAX; i++)
        if (fault == L1_FALSE ? i == 0 : (step_value(step, "machines") >> i & 1) != 0)
            election.l1_faults_end[i][fault] = end;
}

/* False if it has not risen within two periods. */
static bool wait_for_rise(const uint64_t *count)
{
    const uint64_t before = *count, end = sim_now() + 2 * election_period();

    while (*count == before && sim_now() < end)
        sim_sleep(10 * SIM_MS);
    return *count > before;
}

static void wait_for_motion(const struct step *step)
{
    if (wait_for_rise(&election.motion_lines)) sim_sleep(step_value(step, "and_ms") * SIM_MS);
}

static void isolate_until_next_period(void)
{
    const uint64_t left = election_period() - sim_clock_us(CLOCK_REALTIME) % election_period();

    faults_isolate_all(left + 2 * SIM_SECOND);
}

/* Votes that are in flight may decide the step after its period. */
static void interrupt_voting(const struct step *step)
{
    if (election.terms.seats == 0) return;
    wait_for_motion(step);
    isolate_until_next_period();
}

static void stop_l1_at_decision(const struct step *step)
{
    (void)step;
    if (!wait_for_rise(&election.closing_epoch)) return;
    election.is_l1_stopped = true;
    world_note("L1 has stopped");
    for (const uint64_t since = sim_now(); world.epoch <= election.closing_epoch;)
        world_keep_waiting(since, "the epoch does not end without L1");
    election.is_l1_stopped = false;
    election.changed = sim_now();
}

/* All members' ballots of this period, for a newcomer without a bond. Empty if the rules allow no such step. */
static struct bytes forge_motion(void)
{
    const struct committee *committee = &election.network.newest.committee;
    struct writer writer = writer_make(sim_allocate(MOTION_BYTES_MAX), MOTION_BYTES_MAX);
    struct election_entry entry = {0};
    struct election_terms terms = election.terms;
    struct quorum ballots = {.count = committee->count};
    struct error_line error;
    struct change change;

    crypto_key_pair(&entry.key, &(struct secret_key){{0}}, (uint8_t[KEY_SEED_BYTES]){1});
    crypto_key_pair(&entry.network_key, &(struct secret_key){{0}}, (uint8_t[KEY_SEED_BYTES]){2});
    CHECK(entry_set_address(&entry, &(struct address){.host = WORLD_ADDRESS, .port = 2000}));
    terms.period = l1_level() / terms.period_s;
    if (step_encode(&writer, &(struct election_step){STEP_NOBODY, &entry}, &election.network,
                    &terms, &error) != OK)
        return (struct bytes){0};
    struct reader reader = reader_make(writer.data, writer.len);
    change_decode(&change, &reader);
    for (uint32_t i = 0; i < machines_count; i++) {
        struct public_key key;
        const struct secret_key secret = operator_read_key(&key, &machines[i], "key");
        authority_t member;

        if (committee_file_find(&member, &election.network.newest, &key) != OK) continue;
        ballots.signers[member] = (uint8_t)member;
        ballots.signatures[member] = ballot_sign(&change.root, &secret).signature;
    }
    quorum_encode(&writer, &ballots);
    return writer_view(&writer);
}

/* Returns how many members took it. */
static uint32_t give_motion(struct bytes motion)
{
    const struct committee_file *file = &election.network.newest;
    const struct knock knock = {KNOCK_MOTION, file->committee.digest, motion};
    struct text_file refusal;
    uint32_t taken = 0;

    for (authority_t i = 0; i < file->committee.count; i++)
        taken += knock_ask(&refusal, &file->entries[i].primary, &knock) == OK && refusal.len == 0;
    return taken;
}

static void give_soon(void *motion)
{
    sim_sleep(SIM_SECOND);
    world_note("%u members hold a step that they cannot vote for yet",
               give_motion(*(struct bytes *)motion));
}

/* Each member gets a motion in its period, but learns only afterwards that the others hold it. Later it comes again. */
static void send_late_motion(const struct step *step)
{
    static struct bytes motion;

    if (election.terms.seats == 0) return;
    settle(step);
    motion = forge_motion();
    if (motion.len == 0) return;
    world_start(give_soon, &motion);
    isolate_until_next_period();
    settle(step);
    if (give_motion(motion) > 0) sim_fail("election: a member holds a step whose period is over");
}

#define BIDDER MAYBE("bidder", 0, 4, 0)
#define TEZ    AT_LEAST("tez", 80, 300)
#define LIGHT  AT_LEAST("every_ms", 700, 2000), AT_LEAST("bytes", 16, 2000)
#define NEVER(name, mode)    \
    {                        \
        name, mode, 0, NULL, \
        {                    \
            {                \
                NULL         \
            }                \
        }                    \
    }

/* clang-format off */
const struct step_kind election_step_kinds[] = {
    {"committee", STEP_SETTING, 100, setting_committee,
     {OFTEN_LOW("members", 4, 5, 80), MAYBE("signers", 1, 6, 60), MAYBE("bonded", 1, 1, 50)}},
    {"limits", STEP_SETTING, 90, setting_limits, {AT_LEAST("gc_depth", 6, 12)}},
    {"namespaces", STEP_OPENING, 25, operator_add_namespaces, {AT_LEAST("more", 1, 3)}},
    {"election", STEP_OPENING, 100, open_election, {AT_LEAST("seats", 1, 3), AT_LEAST("period_s", 20, 40)}},
    {"traffic", STEP_OPENING, 70, clients_set_traffic, {LIGHT}},
    {"traffic", STEP_BLOCKING, 3, clients_set_traffic, {LIGHT}},
    {"bid", STEP_BLOCKING, 50, bid, {TEZ}},
    {"bid", STEP_OPENING, 100, bid, {TEZ}},
    {"bid", STEP_OPENING, 70, bid, {TEZ}},
    {"wait_for_motion", STEP_OPENING, 70, wait_for_motion, {MAYBE("and_ms", 10, 1000, 30)}},
    {"notice", STEP_BLOCKING, 20, give_notice, {BIDDER}},
    {"abandon", STEP_BLOCKING, 15, abandon, {BIDDER}},
    {"settle", STEP_BLOCKING, 15, settle, {{NULL}}},
    {"remove_founder", STEP_BLOCKING, 10, remove_founder, {MAYBE("member", 0, 3, 0)}},
    {"l1_fails", STEP_BACKGROUND, 25, fail_l1,
     {AFTER, MAYBE("kind", 0, 2, 0), MAYBE("machines", 0, 1023, 0), AT_LEAST("for_ms", 10000, 70000)}},
    {"wait_for_motion", STEP_BLOCKING, 30, wait_for_motion, {MAYBE("and_ms", 10, 1000, 30)}},
    {"interrupt_voting", STEP_BLOCKING, 20, interrupt_voting, {MAYBE("and_ms", 10, 1000, 30)}},
    {"l1_stops_at_decision", STEP_BLOCKING, 10, stop_l1_at_decision, {{NULL}}},
    {"late_motion", STEP_BLOCKING, 5, send_late_motion, {{NULL}}},

    /* The operator of these steps expects no other handover meanwhile, and a dead member is already one fault. */
    NEVER("namespaces", STEP_BLOCKING), NEVER("handover", STEP_BLOCKING), NEVER("rekey", STEP_BLOCKING),
    NEVER("move_ports", STEP_BLOCKING), NEVER("move_machine", STEP_BLOCKING), NEVER("add_member", STEP_BLOCKING),
    NEVER("remove_member", STEP_BLOCKING), NEVER("destroy_old_keys", STEP_BLOCKING), NEVER("rejoin", STEP_BLOCKING),
    NEVER("rot", STEP_BLOCKING),
    {NULL, STEP_SETTING, 0, NULL, {{NULL}}},
};
/* clang-format on */
