/* What these steps set lasts until another step changes it. It does not count as a fault, because the seats have at most
 * the stake F. */
#include <signal.h>
#include <stdlib.h>

#include "clients/grpc/client.h"
#include "tests/system/programs/hostile/conduct.h"
#include "tests/system/seats/seats.h"
#include "tests/system/world/clients.h"

/* Of one step, to bound the time that the simulation takes. */
#define JUNK_BYTES_MAX (1 * MIB)

/* An idle seat runs for this part of each period. */
#define BRIEF_DIVISOR 8u

void adversary_lie(const struct step *step)
{
    const uint64_t port = step_value(step, "port") % LYING_PORTS;

    if (!seats.are_taken) return;
    conduct.ports[port].lie = step_value(step, "lie");
    conduct.ports[port].percent = 100 - u64_min(step_value(step, "true_percent"), 100);
    if (port == LYING_STREAMS) conduct.late_us = step_value(step, "late_ms") * SIM_MS;
}

void adversary_withhold(const struct step *step)
{
    if (!seats.are_taken) return;
    conduct.withheld = step_value(step, "frames");
    conduct.spared = step_value(step, "spared");
}

/* `bytes` 0: copies of the users' transactions. */
void adversary_order_junk(const struct step *step)
{
    const uint64_t end = sim_now() + step_value(step, "for_ms") * SIM_MS;
    const size_t len = u64_min(step_value(step, "bytes"), TRANSACTION_BYTES_MAX);

    if (!seats.are_taken) return;
    uint8_t *noise = sim_allocate(len + 1);
    seats.has_junk = true;
    conduct.greed = (enum greed)(step_value(step, "greed") % GREEDS);
    for (uint64_t sent = 0; sim_now() < end && sent < JUNK_BYTES_MAX;
         sim_sleep(step_value(step, "every_ms") * SIM_MS)) {
        const struct bytes junk = len > 0 ? (struct bytes){noise, len} : users_any_transaction();

        for (uint32_t i = 0; i < machines_count && junk.len > 0; i++) {
            if (!machines[i].is_hostile || machines[i].is_retired) continue;
            clients_send(&machines[i], 0, CLIENT_LEVEL_PLAIN, junk);
            sent += junk.len;
        }
    }
    free(noise);
}

/* machine_stop would count as a fault, during which no step of the election is owed. */
static void run_briefly(void *argument)
{
    struct machine *machine = argument;
    const uint64_t brief = election_period() / BRIEF_DIVISOR;

    for (; !machine->is_retired && election.bidders[machine->number].is_seated;
         sim_sleep(election_period() / 2 + brief)) {
        machine->node.down_until = sim_now() + election_period() / 2;
        if (machine->node.process != NULL) sim_process_signal(machine->node.process, SIGKILL);
    }
}

/* The seats attest nothing, or run only briefly, until they have lost their seats. Both still send headers and votes in
 * each period. Nobody owes attestations while nothing is ordered, so the users must not be held up by junk. */
void adversary_idle(const struct step *step)
{
    const bool is_brief = step_value(step, "briefly") > 0;

    if (!seats.are_taken || !seats.has_users) return;
    while (world.background_steps > 0)
        sim_sleep(SIM_SECOND);
    cost_wait_for_l1();
    conduct.is_idle = !is_brief;
    election.changed = sim_now();
    for (uint32_t i = 0; i < machines_count; i++) {
        election.bidders[i].is_idle = machines[i].is_hostile;
        if (is_brief && machines[i].is_hostile) world_start(run_briefly, &machines[i]);
    }
    while (election_owes_step())
        world_keep_waiting(election.changed + election_period(), "an idle member keeps its seat");
}
