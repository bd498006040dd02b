/* Each step has a cause in the true bonds, a period has one step at most, and a step that is owed is taken. It does not
 * use the product's line. */
#include <stdlib.h>

#include "tests/system/elections/elections.h"
#include "tests/system/world/checkers/checkers.h"

#define NOBODY MACHINES_MAX

struct election election;

static uint64_t fault_time; /* how long any fault has lasted, in all */

static bool is_in(const struct committee *committee, const struct bidder *bidder)
{
    for (authority_t i = 0; i < committee->count; i++)
        if (memcmp(&committee->members[i].key, &bidder->entry.key, sizeof bidder->entry.key) == 0)
            return true;
    return false;
}

/* 0: a seat is free. */
static uint64_t lowest_tez(uint64_t level)
{
    uint64_t lowest = UINT64_MAX;
    uint32_t seated = 0;

    for (uint32_t i = 0; i < machines_count; i++) {
        if (!election.bidders[i].is_seated) continue;
        seated++;
        lowest = u64_min(lowest, l1_bond_tez(&election.bidders[i], level));
    }
    return seated < election.terms.seats ? 0 : lowest;
}

static bool is_candidate(const struct bidder *bidder, uint64_t level)
{
    return !bidder->was_seated && l1_bond_tez(bidder, level) >= ELECTION_MINIMUM_TEZ;
}

static bool has_cause(uint32_t newcomer, uint32_t leaver, uint64_t level)
{
    if (newcomer != NOBODY && !is_candidate(&election.bidders[newcomer], level)) return false;
    if (leaver == NOBODY) return newcomer != NOBODY && lowest_tez(level) == 0;
    const uint64_t tez = l1_bond_tez(&election.bidders[leaver], level);
    const bool may_be_silent = machines[leaver].is_retired || machines[leaver].is_hostile ||
                               fault_time >= election_period() / 2;

    return tez == 0 || may_be_silent ||
           (newcomer != NOBODY && tez == lowest_tez(level) &&
            10 * election.bidders[newcomer].tez >= 11 * tez);
}

static void take_step(const struct committee *next, uint64_t period)
{
    uint32_t newcomer = NOBODY, leaver = NOBODY;

    for (uint32_t i = 0; i < machines_count; i++) {
        const bool is_seated = is_in(next, &election.bidders[i]);

        if (is_seated && !election.bidders[i].is_seated) newcomer = i;
        if (!is_seated && election.bidders[i].is_seated) leaver = i;
    }
    world_note("epoch %" PRIu64 " has begun: %s joins, and %s leaves", next->epoch,
               newcomer != NOBODY ? machines[newcomer].name : "nobody",
               leaver != NOBODY ? machines[leaver].name : "nobody");
    if (period <= election.terms.period ||
        !has_cause(newcomer, leaver, period * election.terms.period_s))
        sim_fail("election: the step to epoch %" PRIu64
                 " has no cause, or is the second of its period",
                 next->epoch);
    if (leaver != NOBODY) election.bidders[leaver].is_seated = machines[leaver].is_member = false;
    if (newcomer != NOBODY) {
        election.bidders[newcomer].is_seated = election.bidders[newcomer].was_seated = true;
        machines[newcomer].is_member =
            !machines[newcomer].is_retired && !machines[newcomer].is_hostile;
    }
    election.terms.period = period;
    election.changed = sim_now();
    election.steps++;
    world.epoch = next->epoch;
}

void election_follow(void *unused)
{
    uint64_t epoch = world.epoch;
    struct election_terms terms;
    struct error_line error;

    (void)unused;
    for (uint64_t before = sim_now();; sim_sleep(SIM_SECOND)) {
        const struct handover *end;

        (void)network_ask(&election.network, &error);
        fault_time += u64_minus(u64_min(sim_now(), world.faults_end), before);
        before = sim_now();
        for (; (end = lineage_end(election.network.lineage, epoch)) != NULL; epoch++)
            if (terms_decode(&terms, &end->change.upgrade, &error) == OK)
                take_step(&end->change.next, terms.period);
    }
}

bool election_owes_step(void)
{
    const uint64_t level = l1_level();
    bool has_leaver = false;
    uint64_t best_tez = 0;

    for (uint32_t i = 0; i < machines_count; i++) {
        const struct bidder *bidder = &election.bidders[i];

        has_leaver |= bidder->is_seated && (machines[i].is_retired || bidder->is_idle ||
                                            l1_bond_tez(bidder, level) == 0);
        if (is_candidate(bidder, level) && !machines[i].is_retired)
            best_tez = u64_max(best_tez, bidder->tez);
    }
    if (best_tez == 0) return has_leaver && election.network.newest.committee.count > MEMBERS_MIN;
    return has_leaver || 10 * best_tez >= 11 * lowest_tez(level);
}

void election_settle(void)
{
    if (election.terms.seats == 0) return;
    while (world.background_steps > 0 || election_owes_step() ||
           sim_now() < u64_max(election.changed, world.faults_end) + 2 * election_period())
        world_keep_waiting(election_owes_step() ? election.changed + election_period() : sim_now(),
                           "a step of the election is owed");
}

static void on_log(const struct machine *machine, const char *line)
{
    (void)machine;
    election.motion_lines += strstr(line, "the election asks to end") != NULL;
    if (strstr(line, "is closing since") != NULL)
        election.closing_epoch = u64_max(
            election.closing_epoch, strtoull(strstr(line, "epoch") + strlen("epoch"), NULL, 10));
}

static void report(FILE *out)
{
    if (election.terms.seats > 0)
        (void)fprintf(out, "election steps %" PRIu64 ", ", election.steps);
}

const struct checker election_checker = {.on_log = on_log,
                                         .at_pause = election_settle,
                                         .report = report};
