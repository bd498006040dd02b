/* Faults of processes, links, disks and clocks. Each ends by itself, and none destroys synced data, so any number of them
 * may overlap. They spare a node that is still creating its store, because the operator could not tell which flag its next
 * start needs. */
#include <signal.h>

#include "clients/grpc/client.h"
#include "tests/system/world/checkers/checkers.h"
#include "tests/system/world/clients.h"
#include "tests/system/world/machines.h"
#include "tests/system/world/steps.h"

/* A node notices within this time that its signer is away or that a write has failed. */
#define AFTERMATH (35 * SIM_SECOND)

/* An idle network makes few rounds. */
#define ABSENCE_MAX (90 * SIM_SECOND)

/* How many partitions cut each direction. */
static uint32_t cuts[MACHINES_MAX][MACHINES_MAX];

/* NULL if it must be spared. */
static struct machine *victim(const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));

    return machine->start_flag == NULL ? machine : NULL;
}

static uint64_t down_time(const struct step *step)
{
    return step_value(step, "down_ms") * SIM_MS;
}

static void last(const struct step *step)
{
    sim_sleep(world_fault_lasts(step_value(step, "for_ms") * SIM_MS) - sim_now());
}

static void allow_failure(struct machine *machine, uint64_t duration)
{
    machine->may_fail_until = u64_max(machine->may_fail_until, sim_now() + duration + AFTERMATH);
}

/* ---- processes ------------------------------------------------------------------------------- */

void fault_restart(const struct step *step)
{
    struct machine *machine = victim(step);

    if (machine != NULL) machine_stop(machine, &machine->node, SIGTERM, down_time(step));
}

void fault_kill(const struct step *step)
{
    struct machine *machine = victim(step);

    if (machine != NULL) machine_stop(machine, &machine->node, SIGKILL, down_time(step));
}

static void cut_power(struct machine *machine, uint64_t duration)
{
    sim_host_cut_power(machine->host);
    machine_stop(machine, &machine->node, SIGKILL, duration);
    machine_stop(machine, &machine->signer, SIGKILL, duration);
}

void fault_power_cut(const struct step *step)
{
    struct machine *machine = victim(step);

    if (machine != NULL) cut_power(machine, down_time(step));
}

void fault_blackout(const struct step *step)
{
    for (struct machine *machine = machines; machine < machines + machines_count; machine++)
        if (machine->start_flag == NULL) cut_power(machine, down_time(step));
}

/* Keeps a member away while the others make so many rounds. */
void fault_absence(const struct step *step)
{
    struct machine *machine = victim(step);
    const struct machine *other = member_at(step_value(step, "member") + 1);
    const uint64_t end = sim_now() + ABSENCE_MAX;
    uint64_t passed = 0, round = other->status.round;

    while (machine != NULL && passed < step_value(step, "rounds") && sim_now() < end) {
        machine_stop(machine, &machine->node, SIGKILL, 2 * SIM_SECOND);
        sim_sleep(SIM_SECOND);
        if (round > 0) passed += u64_minus(other->status.round, round);
        round = other->status.round;
    }
}

void fault_kill_signer(const struct step *step)
{
    struct machine *machine = victim(step);

    if (machine == NULL || !machine->has_signer) return;
    allow_failure(machine, down_time(step));
    machine_stop(machine, &machine->signer, SIGKILL, down_time(step));
}

void fault_pause(const struct step *step)
{
    struct machine *machine = victim(step);
    struct sim_process *process = machine != NULL ? machine->node.process : NULL;

    if (process == NULL) return;
    /* Its timeout for the signer may pass meanwhile. */
    if (machine->has_signer) allow_failure(machine, step_value(step, "for_ms") * SIM_MS);
    sim_process_signal(process, SIGSTOP);
    last(step);
    sim_process_signal(process, SIGCONT);
}

/* ---- links ----------------------------------------------------------------------------------- */

static void count_cut(uint32_t from, uint32_t to, int change)
{
    cuts[from][to] += (uint32_t)change;
    sim_network_set_cut(machines[from].host, machines[to].host, cuts[from][to] > 0);
}

static void count_cuts(const struct step *step, uint32_t count, int change)
{
    const uint64_t side = step_value(step, "side");

    for (uint32_t from = 0; from < count; from++) {
        for (uint32_t to = 0; to < count; to++) {
            const bool leaves = (side >> from % MEMBERS_MAX & 1) > (side >> to % MEMBERS_MAX & 1);
            const bool enters = (side >> from % MEMBERS_MAX & 1) < (side >> to % MEMBERS_MAX & 1);

            if (!leaves && (!enters || step_value(step, "one_way") > 0)) continue;
            count_cut(from, to, change);
        }
    }
}

/* `side` has a bit for each machine on one side. Clients still reach both. */
void fault_partition(const struct step *step)
{
    const uint32_t count = machines_count;

    count_cuts(step, count, 1);
    last(step);
    count_cuts(step, count, -1);
}

static void count_all_cuts(int change)
{
    for (uint32_t from = 0; from < machines_count; from++)
        for (uint32_t to = 0; to < machines_count; to++)
            if (from != to) count_cut(from, to, change);
}

void faults_isolate_all(uint64_t duration)
{
    count_all_cuts(1);
    sim_sleep(world_fault_lasts(duration) - sim_now());
    count_all_cuts(-1);
}

/* The member accepts transactions that no peer receives, so only its own disk has them. */
void fault_kill_isolated(const struct step *step)
{
    count_all_cuts(1);
    for (uint32_t i = 0; i < 5; i++) {
        (void)clients_submit(member_at(step_value(step, "member")), 0, CLIENT_LEVEL_ACCEPTED, 100);
        sim_sleep(world_fault_lasts(200 * SIM_MS) - sim_now());
    }
    fault_kill(step);
    count_all_cuts(-1);
}

void fault_reset(const struct step *step)
{
    const struct machine *machine = member_at(step_value(step, "member"));

    (void)world_fault_lasts(0);
    sim_network_reset(machine->host, world.host);
    for (const struct machine *other = machines; other < machines + machines_count; other++)
        if (other != machine) sim_network_reset(machine->host, other->host);
}

void fault_slow_links(const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));

    machine_set_link_delay(machine, step_value(step, "ms") * SIM_MS);
    last(step);
    machine_set_link_delay(machine, world.settings.link_us);
}

/* ---- disks and clocks ------------------------------------------------------------------------ */

void fault_slow_disk(const struct step *step)
{
    struct sim_disk_faults *faults = sim_disk_faults(member_at(step_value(step, "member"))->host);

    faults->sync_us = step_value(step, "ms") * SIM_MS;
    last(step);
    faults->sync_us = world.settings.sync_us;
}

void fault_slow_reads(const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));

    sim_disk_faults(machine->host)->read_us = step_value(step, "ms") * SIM_MS;
    last(step);
    machine_set_retention(machine, machine->retention);
}

void fault_disk_errors(const struct step *step)
{
    struct machine *machine = victim(step);

    if (machine == NULL) return;
    struct sim_disk_faults *faults = sim_disk_faults(machine->host);
    allow_failure(machine, step_value(step, "for_ms") * SIM_MS);
    faults->write_error_ppm = faults->sync_error_ppm = (uint32_t)step_value(step, "ppm");
    last(step);
    faults->write_error_ppm = faults->sync_error_ppm = 0;
}

/* Another program takes the free space for a while. */
void fault_full_disk(const struct step *step)
{
    struct machine *machine = victim(step);

    if (machine == NULL) return;
    allow_failure(machine, step_value(step, "for_ms") * SIM_MS);
    sim_disk_resize(machine->host,
                    sim_disk_used(machine->host, "/") + step_value(step, "free_kib") * KIB);
    checkers_on_status(machine);
    last(step);
    checkers_on_status(machine);
    sim_disk_resize(machine->host, sim_disk_used(machine->host, "/") + world.settings.disk_bytes);
}

void fault_wrong_clock(const struct step *step)
{
    struct sim_host *host = member_at(step_value(step, "member"))->host;
    const int64_t skew = (int64_t)(step_value(step, "ms") * SIM_MS);

    sim_host_skew_clock(host, step_value(step, "behind") > 0 ? -skew : skew);
    last(step);
    sim_host_skew_clock(host, 0);
}
