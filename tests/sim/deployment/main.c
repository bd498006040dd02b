/* Runs one deployment at one offered rate, and prints what it measured as a JSON object. */
#include <stdio.h>
#include <stdlib.h>

#include "common/format/lanes.h"
#include "tests/sim/deployment/deployment.h"

struct flag {
    const char *name;
    size_t offset;
    uint64_t usual;
    uint64_t least;
    uint64_t most;
    const char *help;
};

#define FIELD(name) offsetof(struct settings, name)
static const struct flag flags[] = {
    {"--nodes", FIELD(nodes), 7, 1, SIM_NODES_MAX, "members"},
    {"--down", FIELD(down), 0, 0, SIM_NODES_MAX, "members that never start, from the last"},
    {"--rate", FIELD(rate), 2000, 1, 10000000, "transactions offered a second"},
    {"--size", FIELD(size), 512, 1, 100000, "bytes of a transaction"},
    {"--duration", FIELD(seconds), 10, 1, 600, "seconds measured"},
    {"--warm-up", FIELD(warm_up), 5, 1, 600, "seconds before"},
    {"--seed", FIELD(seed), 1, 0, UINT32_MAX, "of the variation of costs"},
    {"--cpus", FIELD(cpus), 4, 1, 1024, "CPUs of each member"},
    {"--shared-cpus", FIELD(shared_cpus), 0, 0, 1024,
     "CPUs of one machine for all; 0: each has its own"},
    {"--regions", FIELD(regions), 0, 0, REGIONS, "regions to spread the members over"},
    {"--link-delay", FIELD(link_delay), 0, 0, 1000, "ms, one way, unless the regions differ"},
    {"--bandwidth", FIELD(bandwidth), 0, 0, 1000000, "Mbit/s that a member sends; 0: no limit"},
    {"--disk", FIELD(disk), 500, 1, 1000000, "MB/s that a machine writes"},
    {"--lanes", FIELD(lanes), 1, 1, LANES_MAX, "lanes of the DAG"},
    {"--header-bytes", FIELD(header_bytes), HEADER_PAYLOAD_BYTES_MAX, HEADER_PAYLOAD_BYTES_MAX,
     HEADER_RAISED_BYTES_MAX, "limit on the payload of a DAG header"},
    {"--check-us", FIELD(check_us), 84, 0, 100000, "yardstick: an Ed25519 check"},
    {"--hash-mb-us", FIELD(hash_mb_us), 1368, 1, 100000, "yardstick: 1 MB hashed"},
    {"--encrypt-mb-us", FIELD(encrypt_mb_us), 460, 0, 100000, "yardstick: 1 MB encrypted"},
    {"--sync-us", FIELD(sync_us), 191, 0, 1000000, "yardstick: 4 KB written and synced"},
};
#define FLAGS (sizeof flags / sizeof flags[0])

static struct deployment deployment;

static uint64_t *field_of(const struct flag *flag)
{
    return (uint64_t *)(void *)((char *)&deployment.settings + flag->offset);
}

static void print_help(void)
{
    printf("usage: sim_deployment [FLAG NUMBER]...\n");
    for (size_t i = 0; i < FLAGS; i++)
        printf("  %-16s %s (%llu)\n", flags[i].name, flags[i].help,
               (unsigned long long)flags[i].usual);
}

/* False after printing one line. */
static bool parse_flag(const char *name, const char *text)
{
    for (const struct flag *flag = flags; flag < flags + FLAGS; flag++) {
        char *end;

        if (strcmp(name, flag->name) != 0) continue;
        const uint64_t value = strtoull(text, &end, 10);
        *field_of(flag) = value;
        if (end != text && *end == 0 && value >= flag->least && value <= flag->most) return true;
        fprintf(stderr, "sim_deployment: %s is \"%s\": expected a number from %llu to %llu\n", name,
                text, (unsigned long long)flag->least, (unsigned long long)flag->most);
        return false;
    }
    fprintf(stderr, "sim_deployment: unknown flag %s: expected one of those in --help\n", name);
    return false;
}

static double percentile_ms(uint64_t percent)
{
    const struct totals *totals = &deployment.totals;
    uint64_t step = 0;

    for (uint64_t sum = totals->latencies[0]; 100 * sum < percent * totals->transactions;)
        sum += totals->latencies[++step];
    return (double)step * LATENCY_STEP_US / 1000;
}

static void print_result(round_t rounds)
{
    const struct settings *settings = &deployment.settings;
    const struct totals *totals = &deployment.totals;
    const struct pacer *pacer = &deployment.world.nodes[0].pacer;
    const double seconds = (double)settings->seconds;
    const double member_rounds = (double)(live_members(settings) * u64_max(rounds, 1));

    printf(
        "{\"tps\": %.0f, \"p50_ms\": %.1f, \"p99_ms\": %.1f, \"cores\": %.3f, \"rounds_per_s\": "
        "%.1f, "
        "\"control_bytes_per_round\": %.0f, \"writes_per_round\": %.2f, \"interval_ms\": %llu}\n",
        (double)totals->transactions / (double)live_members(settings) / seconds, percentile_ms(50),
        percentile_ms(99), (double)totals->cpu_us / 1e6 / seconds, (double)rounds / seconds,
        (double)(totals->control_bytes - deployment.world.short_links.saved_bytes) / member_rounds,
        (double)totals->writes / member_rounds,
        (unsigned long long)(pacer->interval_us_min << pacer->doublings) / 1000);
}

int main(int count, char **words)
{
    struct world *world = &deployment.world;

    if (count == 2 && strcmp(words[1], "--help") == 0) {
        print_help();
        return 0;
    }
    for (size_t i = 0; i < FLAGS; i++)
        *field_of(&flags[i]) = flags[i].usual;
    for (int i = 1; i < count; i += 2)
        if (!parse_flag(words[i], i + 1 < count ? words[i + 1] : "")) return 2;
    if (3 * deployment.settings.down >= deployment.settings.nodes) {
        fprintf(stderr, "sim_deployment: --down: expected less than a third of --nodes\n");
        return 2;
    }
    machines_open(&deployment);
    world_run(world, 1000000 * deployment.settings.warm_up);
    memset(&deployment.totals, 0, sizeof deployment.totals);
    world->short_links.saved_bytes = 0;
    const round_t first = core_quorum_round(world->nodes[0].core);
    world_run(world, world->now_us + 1000000 * deployment.settings.seconds);
    if (deployment.totals.transactions == 0)
        world_fail(world, FAILURE_LIVENESS, "no listener received a transaction");
    print_result(core_quorum_round(world->nodes[0].core) - first);
    machines_close(&deployment);
    return 0;
}
