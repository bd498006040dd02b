/* A rollup changes its committee, at any moment of a plan. The members keep two promises:
 *
 *   backlog    While their committee waits, a member takes no more than the backlog's limit, also right after a start.
 *   replaced   Once it was replaced, a member that could ask its rollup node gives no receipt, also after a start.
 *
 * Each step ends as a reorganization would, so that the plan can go on. */
#include <signal.h>

#include "clients/grpc/client.h"
#include "common/rollup/pressure.h"
#include "tests/system/world/clients.h"
#include "tests/system/world/stand_in.h"
#include "tests/system/world/steps.h"

#define FLOOD_BYTES 30000u

/* A member polls each second, and a poll can take a timeout of 10 s to fail. */
#define NOTICE_TIME (13 * SIM_SECOND)

/* NULL unless the step has a rollup, and a member that asks it. */
static struct machine *choose(namespace_t *ret_ns, const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));

    if (!stand_in_choose(ret_ns, step) || machine->start_flag != NULL) return NULL;
    return (world.namespaces[*ret_ns].rollup.unaware >> machine->number & 1) == 0 ? machine : NULL;
}

static void restart(struct machine *machine)
{
    const uint64_t since = sim_now();

    machine_stop(machine, &machine->node, SIGKILL, SIM_MS);
    while (machine->status.taken <= since + SIM_SECOND)
        world_keep_waiting(since, "%s does not start again", machine->name);
}

static bool gets_receipt(const struct machine *machine, namespace_t ns, int level, size_t len)
{
    const struct transaction *transaction = clients_submit(machine, ns, level, len);

    while (!transaction->is_answered)
        sim_sleep(10 * SIM_MS);
    return transaction->has_receipt;
}

/* One transaction at a time, so that the member knows its backlog. It has seen no head, so the capacity is the nominal one. */
static void flood(const struct machine *machine, namespace_t ns)
{
    const uint64_t limit =
        world.settings.backlog_levels * pressure_nominal_bytes(CONFIG_MODE_INBOX, 1);
    const uint32_t starts = machine->checkpoint_starts;
    uint64_t taken = 0;

    for (uint32_t refusals = 0; refusals < 3 && machine->checkpoint_starts == starts;) {
        if (taken > limit + FLOOD_BYTES)
            sim_fail("backlog: %s has taken %" PRIu64 " bytes in namespace %u while its committee "
                     "waits; the limit is %" PRIu64,
                     machine->name, taken, ns, limit);
        if (gets_receipt(machine, ns, CLIENT_LEVEL_COMMITTED, FLOOD_BYTES)) {
            taken += FLOOD_BYTES;
        } else {
            refusals++;
            sim_sleep(SIM_SECOND);
        }
    }
}

void replacement_wait(const struct step *step)
{
    namespace_t ns;
    struct machine *machine = choose(&ns, step);

    if (machine == NULL || world.settings.backlog_levels == 0) return;
    stand_in_follow(ns, FOLLOWS_EARLIER, step_value(step, "is_down") > 0);
    restart(machine);
    flood(machine, ns);
    stand_in_follow(ns, FOLLOWS_OURS, false);
}

/* A member with a slow disk may not catch up, and not answer, for as long as the traffic lasts. */
static void let_ask(const struct machine *machine, namespace_t ns)
{
    const uint64_t start = sim_now();

    for (uint64_t since = start; sim_now() < since + NOTICE_TIME;) {
        if (sim_now() < world.faults_end || stand_in_is_down(ns) || machine->status.taken == 0)
            since = sim_now();
        if (sim_now() > start + 2 * NOTICE_TIME) clients_hold_traffic(SIM_SECOND);
        world_keep_waiting(start, "%s does not stay up", machine->name);
    }
}

static void expect_no_receipt(const struct machine *machine, namespace_t ns)
{
    if (gets_receipt(machine, ns, CLIENT_LEVEL_ACCEPTED, 16))
        sim_fail("replaced: %s gives a receipt in namespace %u", machine->name, ns);
    if (world.namespaces_count == 1 && machine->status.is_ready)
        sim_fail("replaced: %s is ready", machine->name);
}

/* With `restart` 2, the rollup node is down after it. */
void replacement_happen(const struct step *step)
{
    namespace_t ns;
    struct machine *machine = choose(&ns, step);
    const uint64_t restarts = step_value(step, "restart");

    if (machine == NULL) return;
    stand_in_follow(ns, FOLLOWS_LATER, false);
    let_ask(machine, ns);
    expect_no_receipt(machine, ns);
    if (restarts > 0) {
        stand_in_follow(ns, FOLLOWS_LATER, restarts > 1);
        restart(machine);
        expect_no_receipt(machine, ns);
    }
    stand_in_follow(ns, FOLLOWS_OURS, false);
}
