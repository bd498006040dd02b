/* Once the faults end, every member becomes ready and complete, every namespace orders transactions, every member serves
 * them, and the idle network slows down. */
#include "clients/grpc/client.h"
#include "tests/system/world/checkers/checkers.h"

#define PROBE_BYTES 16u

/* An idle network makes at most one round a second. The rest of the allowance is for the rounds after the last report of
 * deposits. */
#define IDLE_TIME       (5 * SIM_SECOND)
#define IDLE_ROUNDS_MAX 10u

/* A network that has made so many rounds without traffic is not just finishing its work. */
#define BUSY_ROUNDS_MAX 1000u

/* A namespace without a rollup stays full for good, and so does one whose rollup some members do not know. */
static bool may_stay_full(namespace_t ns, const struct transaction *refused)
{
    const struct rollup *rollup = &world.namespaces[ns].rollup;
    const bool is_held =
        world.namespaces[ns].held_quota > 0 ||
        (ns > 0 ? world.settings.early_bytes == 0 : world.settings.small_disks != 0);

    return is_held && (rollup->url[0] == '\0' || rollup->unaware != 0) &&
           strstr(refused->refusal, "RESOURCE_EXHAUSTED") != NULL;
}

static void commit_probe(const struct machine *machine, namespace_t ns, uint64_t since)
{
    for (;; sim_sleep(SIM_SECOND)) {
        const struct transaction *probe =
            clients_submit(machine, ns, CLIENT_LEVEL_COMMITTED, PROBE_BYTES);

        while (!probe->is_answered)
            sim_sleep(10 * SIM_MS);
        if (probe->has_receipt || may_stay_full(ns, probe)) return;
        world_keep_waiting(since, "%s commits nothing in namespace %u: %s", machine->name, ns,
                           probe->refusal);
    }
}

/* Of all members, because one that has just started may not know yet how far behind it is. */
static uint64_t highest_round(void)
{
    uint64_t round = 0;

    for (uint32_t i = 0; i < members_count(); i++)
        round = u64_max(round, member_at(i)->status.round);
    return round;
}

static void wait_until_idle(void)
{
    const uint64_t first = highest_round();

    for (const uint64_t since = sim_now();;) {
        const uint64_t before = highest_round();

        sim_sleep(IDLE_TIME);
        const uint64_t round = highest_round();
        if (round <= before + IDLE_ROUNDS_MAX) return;
        if (round > first + BUSY_ROUNDS_MAX)
            sim_fail("progress: the network has made %" PRIu64 " rounds without traffic",
                     round - first);
        world_keep_waiting(since, "the idle network still made %" PRIu64 " rounds in %" PRIu64 " s",
                           round - before, IDLE_TIME / SIM_SECOND);
    }
}

static void wait_until_served(const struct machine *machine, namespace_t ns)
{
    uint64_t since = sim_now(), at;

    while ((at = clients_read_position(machine, ns)) <
           u64_max(record_tip(ns), machine->status.made[ns])) {
        world_keep_waiting(since, "%s does not serve pre-block %" PRIu64 " of namespace %u",
                           machine->name, at + 1, ns);
        /* A long history takes long to read from a slow disk. */
        if (clients_read_position(machine, ns) > at) since = sim_now();
    }
}

static void at_rest(void)
{
    members_wait_complete();
    const uint64_t since = sim_now();
    for (uint32_t i = 0; i < u64_max(members_count(), world.namespaces_count); i++)
        commit_probe(member_at(i), (namespace_t)(i % world.namespaces_count), since);
    wait_until_idle();
    members_wait_complete();
    for (uint32_t i = 0; i < members_count(); i++)
        for (namespace_t ns = 0; ns < world.namespaces_count; ns++)
            wait_until_served(member_at(i), ns);
}

const struct checker progress_checker = {.at_rest = at_rest};
