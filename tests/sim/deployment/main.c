/* Runs one deployment at one offered rate, and prints what it measured as a JSON object. */
#include <stdio.h>

#include "common/format/lanes.h"
#include "tests/sim/deployment/deployment.h"
#include "tests/sim/deployment/flags.h"

/* How often the faulty member and the schedule are looked at. It divides a second. */
#define TICK_US 10000u

static const char *const controls[] =
    {[TCP_NONE] = "none", [TCP_CUBIC] = "cubic", [TCP_BBR] = "bbr"};

#define FIELD(name) offsetof(struct settings, name)
static const struct flag flags[] = {
    {"--nodes", FIELD(nodes), 7, 1, SIM_NODES_MAX, "members", NULL},
    {"--down", FIELD(down), 0, 0, SIM_NODES_MAX, "members that never start, from the last", NULL},
    {"--rate", FIELD(rate), 2000, 1, 10000000, "transactions offered a second", NULL},
    {"--size", FIELD(size), 512, 1, 100000, "bytes of a transaction", NULL},
    {"--duration", FIELD(seconds), 10, 1, 600, "seconds measured", NULL},
    {"--warm-up", FIELD(warm_up), 5, 1, 600, "seconds before", NULL},
    {"--seed", FIELD(seed), 1, 0, UINT32_MAX, "of the variation of costs, losses and jitter", NULL},
    {"--cpus", FIELD(cpus), 4, 1, 1024, "CPUs of each member", NULL},
    {"--shared-cpus", FIELD(shared_cpus), 0, 0, 1024,
     "CPUs of one machine for all; 0: each has its own", NULL},
    {"--regions", FIELD(regions), 0, 0, REGIONS, "regions to spread the members over", NULL},
    {"--link-delay", FIELD(link_delay), 0, 0, 1000, "ms, one way, unless the regions differ", NULL},
    {"--bandwidth", FIELD(bandwidth), 0, 0, 1000000, "Mbit/s that a member sends; 0: no limit",
     NULL},
    {"--tcp", FIELD(tcp), TCP_NONE, TCP_NONE, TCP_BBR, "model of TCP: none, cubic or bbr",
     controls},
    {"--loss", FIELD(loss), 0, 0, 200000, "packets lost in a million, on links with a delay", NULL},
    {"--burst", FIELD(burst), 1, 1, 1000, "consecutive packets that are lost together", NULL},
    {"--jitter", FIELD(jitter), 0, 0, 1000000, "microseconds added to a delay, on average", NULL},
    {"--faulty", FIELD(faulty), 3, 1, SIM_NODES_MAX - 1,
     "the member, from 0, that has the faults below", NULL},
    {"--slow", FIELD(slow), 0, 0, 10000, "its links are so many ms longer, each way", NULL},
    {"--fault-at", FIELD(fault_at), 1, 0, 1200, "the second in which the others begin", NULL},
    {"--silent", FIELD(silent), 0, 0, 1, "1: it stays connected, and sends nothing", NULL},
    {"--cut", FIELD(cut), 0, 0, SIM_NODES_MAX - 1,
     "it has no link to so many members, from the first", NULL},
    {"--withhold", FIELD(withhold), 0, 0, 1000000,
     "it withholds its DAG header in one round of so many", NULL},
    {"--away", FIELD(away), 0, 0, 1200, "it stops, and starts again after so many seconds", NULL},
    {"--disk", FIELD(disk), 500, 1, 1000000, "MB/s that a machine writes", NULL},
    {"--lanes", FIELD(lanes), 1, 1, LANES_MAX, "lanes of the DAG", NULL},
    {"--fixed-windows", FIELD(fixed_windows), 0, 0, 1, "1: no window grows with the lanes", NULL},
    {"--header-bytes", FIELD(header_bytes), HEADER_PAYLOAD_BYTES_MAX, HEADER_PAYLOAD_BYTES_MAX,
     HEADER_RAISED_BYTES_MAX, "limit on the payload of a DAG header", NULL},
    {"--check-us", FIELD(check_us), 84, 0, 100000, "yardstick: an Ed25519 check", NULL},
    {"--hash-mb-us", FIELD(hash_mb_us), 1368, 1, 100000, "yardstick: 1 MB hashed", NULL},
    {"--encrypt-mb-us", FIELD(encrypt_mb_us), 460, 0, 100000, "yardstick: 1 MB encrypted", NULL},
    {"--sync-us", FIELD(sync_us), 191, 0, 1000000, "yardstick: 4 KB written and synced", NULL},
    {0},
};

static struct deployment deployment;

/* What is wrong with a combination of flags; NULL: nothing. */
static const char *conflict(const struct settings *settings)
{
    if (3 * settings->down >= settings->nodes)
        return "--down: expected less than a third of --nodes";
    if (settings->loss > 0 && settings->tcp == TCP_NONE)
        return "--loss: expected --tcp cubic or --tcp bbr with it";
    if (!has_fault(settings)) return NULL;
    if (settings->faulty >= live_members(settings))
        return "--faulty: expected less than --nodes minus --down";
    if (settings->cut >= settings->nodes) return "--cut: expected less than --nodes";
    if (settings->fault_at + settings->away >= settings->warm_up + settings->seconds)
        return "--fault-at plus --away: expected less than --warm-up plus --duration";
    return NULL;
}

static void run_for(uint64_t seconds)
{
    struct world *world = &deployment.world;

    for (uint64_t tick = 0; tick < seconds * (1000000 / TICK_US); tick++) {
        faulty_tick(&deployment);
        world_run(world, world->now_us + TICK_US);
        report_tick(&deployment);
    }
}

int main(int count, char **words)
{
    flags_parse(&deployment.settings, flags, "sim_deployment", count, words);
    if (conflict(&deployment.settings) != NULL) {
        fprintf(stderr, "sim_deployment: %s\n", conflict(&deployment.settings));
        return 2;
    }
    machines_open(&deployment);
    run_for(deployment.settings.warm_up);
    report_begin(&deployment);
    run_for(deployment.settings.seconds);
    if (deployment.totals.timed == 0)
        world_fail(&deployment.world, FAILURE_LIVENESS, "no listener received a transaction");
    report_print(&deployment);
    machines_close(&deployment);
    return 0;
}
