#include <signal.h>

#include "common/election/seat_quota.h"
#include "common/rollup/pressure.h"
#include "tests/system/programs/hostile/conduct.h"
#include "tests/system/rollups/wallets.h"
#include "tests/system/seats/seats.h"
#include "tests/system/world/checkers/checkers.h"
#include "tests/system/world/operator.h"

#define BACKLOG_LEVELS 14u
#define PERIOD_S       20u
#define BID_TEZ        200u

/* Of what one batching key posts, the seats get this much from `dsn election open`. */
#define GUARDED_PERCENT 5u
#define OPEN_PERCENT    45u

enum stop { STOP_ORDERLY, STOP_KILL, STOP_PAUSE, STOPS };

struct seats seats;

void setting_guide(const struct step *step)
{
    (void)step;
    world.settings.backlog_levels = rollup_settings.backlog_levels = BACKLOG_LEVELS;
    rollup_settings.block_us = 86400 * SIM_SECOND / PRESSURE_LEVELS_A_DAY;
    rollup_settings.lifetime_s = 3600;
}

/* ---- the election ---------------------------------------------------------------------------- */

static void open_election(uint32_t count)
{
    const uint64_t posted = pressure_nominal_bytes(CONFIG_MODE_INBOX, 1) * PRESSURE_LEVELS_A_DAY;
    const uint64_t percent = seats.is_guarded ? GUARDED_PERCENT : OPEN_PERCENT;

    election_open(
        (struct election_terms){.seats = (uint8_t)count,
                                .wrapped = !seats.is_guarded,
                                .period_s = PERIOD_S,
                                .quota_kb = (uint32_t)(posted * percent / 100 / count / 1000)});
}

static void note_limits(void)
{
    const struct election_terms *terms = &election.terms;
    const struct committee_file *file = &election.network.newest;

    while (file->committee.epoch < world.epoch)
        sim_sleep(SIM_SECOND);
    CHECK(terms_are_guarded(terms, file) == seats.is_guarded);
    seats.burst_bytes_max = seat_quotas_burst_bytes_max(terms, file, 0);
    seats.daily_bytes = UINT64_C(1000) * terms->quota_kb * terms->seats;
    seats.daily_bytes_max = seat_quotas_daily_bytes_max(terms, file, 0);
    seats.members_max = seat_quotas_members_max(terms, file);
}

/* A guarded network has as many seats as it may, and the adversary wins all. In a fully open one it has the stake F. */
void seats_elect(const struct step *step)
{
    const uint32_t open_seats = (uint32_t)u64_min(step_value(step, "open"), MEMBERS_MAX);
    const uint32_t founders = step_value(step, "founders") > 0;
    const uint32_t count = open_seats > 0 ? open_seats : (members_count() - 1) / 2;
    const uint32_t hostile = open_seats > 0 ? (count + founders - 1) / 3 : count;

    if (election.terms.seats > 0 || rollups_count == 0 || rollup_settings.backlog_levels == 0 ||
        machines_count + count > MACHINES_MAX)
        return;
    /* `dsn kernel pack` would refuse a fully open network. */
    while (rollups[0].chain.highest == 0)
        sim_sleep(SIM_SECOND);
    seats.is_guarded = open_seats == 0;
    conduct.random = sim_random("conduct");
    open_election(count);
    for (uint32_t i = 0; i < count; i++)
        election_bid(BID_TEZ, i < hostile);
    while (election.steps < count)
        world_keep_waiting(election.changed, "a seat stays empty");
    if (!seats.is_guarded) operator_remove_founders(founders);
    members_wait_complete();
    (void)command_insist(world.host, "dsn committee update --committee " OPERATOR_COMMITTEE);
    note_limits();
    seats.are_taken = true;
    users_start();
}

bool seats_is_hostile_author(struct bytes batch)
{
    const struct batch_id id = batch_get_id(batch.data, batch.len);
    const struct committee *committee =
        lineage_committee(election.network.lineage, id.author >> 16);
    const struct public_key *key = &committee->members[batch_member(&id)].key;

    for (uint32_t i = 0; i < machines_count; i++)
        if (memcmp(&election.bidders[i].entry.key, key, sizeof *key) == 0)
            return machines[i].is_hostile;
    return false;
}

/* ---- the operators --------------------------------------------------------------------------- */

static void interrupt(struct machine *machine, enum stop how, uint64_t duration)
{
    struct sim_process *paused = how == STOP_PAUSE ? machine->node.process : NULL;

    world_note("%s stops for %" PRIu64 " ms", machine->name, duration / SIM_MS);
    seats.restarts += paused == NULL;
    if (paused != NULL)
        sim_process_signal(paused, SIGSTOP);
    else
        machine_stop(machine, &machine->node, how == STOP_KILL ? SIGKILL : SIGTERM, duration);
    sim_sleep(world_fault_lasts(duration) - sim_now());
    if (paused != NULL) sim_process_signal(paused, SIGCONT);
}

/* As in a rolling upgrade, each honest member waits until the one before is complete again. */
void seats_restart_in_turn(const struct step *step)
{
    for (uint32_t i = 0; seats.are_taken && i < members_count(); i++) {
        interrupt(member_at(step_value(step, "member") + i),
                  (enum stop)(step_value(step, "how") % STOPS),
                  step_value(step, "down_ms") * SIM_MS);
        members_wait_complete();
        (void)world_fault_lasts(0);
    }
}

/* They ask every member, and may report a hostile one as unwell. */
void seats_run_tools(const struct step *step)
{
    static const char *const commands[] = {"committee update", "status", "election status"};

    (void)step;
    for (size_t i = 0; seats.are_taken && i < sizeof commands / sizeof commands[0]; i++) {
        const struct sim_process *process =
            command_run(world.host, text("dsn %s --committee " OPERATOR_COMMITTEE, commands[i]));

        if (sim_process_status(process) > (i > 0))
            sim_fail("exit: dsn %s ended with status %d: %s", commands[i],
                     sim_process_status(process), command_last_line(process));
    }
}

/* ---- the end --------------------------------------------------------------------------------- */

/* All promises about the seats must hold while the adversary acts. It then leaves, because the other checkers need a
 * network that orders nothing more. */
static void at_pause(void)
{
    if (!seats.are_taken) return;
    users_finish();
    election_settle();
    world_note("the adversary leaves");
    for (struct machine *machine = machines; machine < machines + machines_count; machine++) {
        if (!machine->is_hostile) continue;
        machine->is_retired = true;
        machine_stop(machine, &machine->node, SIGKILL, 0);
    }
    cost_wait_for_l1();
}

static void report(FILE *out)
{
    if (!seats.are_taken) return;
    fprintf(out, "%s, lies told", seats.is_guarded ? "guarded" : "fully open");
    for (uint32_t port = 0; port < LYING_PORTS; port++)
        fprintf(out, "%c%" PRIu64, port == 0 ? ' ' : '+', conduct.ports[port].told);
    fputs(", ", out);
}

const struct checker seats_checker = {.at_pause = at_pause, .report = report};
