/* What a run measures. README.md defines each field. */
#include <stdio.h>

#include "consensus/core/records.h"
#include "tests/sim/deployment/deployment.h"

static uint64_t table_bytes(const struct table *table)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < table->count; i++)
        bytes += table_key(table, i).len + table_value(table, i).len;
    return bytes;
}

static struct readings read_all(struct deployment *deployment)
{
    struct world *world = &deployment->world;
    const struct disk *disk = &world->nodes[0].disk;
    struct core_status status;

    core_get_status(world->nodes[0].core, &status);
    struct readings readings = {
        .round = core_quorum_round(world->nodes[0].core),
        .slow_slots = status.slots[COMMIT_INDIRECT] + status.slots[COMMIT_SKIPPED],
        .certificate_bytes = table_bytes(&disk->tables[TABLE_CERTIFICATES]),
    };
    for (enum core_table table = 0; table < CORE_TABLES; table++)
        if (table_is_by_index(table)) readings.preblock_bytes += table_bytes(&disk->tables[table]);
    for (uint64_t i = 0; i < world->registry.batches_count; i++)
        if (disk_has_batch(disk, i))
            readings.batch_bytes += registry_batch(&world->registry, i)->bytes;
    for (authority_t node = 0; node < deployment->settings.nodes; node++) {
        readings.fetches += world->nodes[node].fetches;
        readings.loop_us[node] = deployment->members[node].threads[LOOP].run_us;
    }
    return readings;
}

void report_begin(struct deployment *deployment)
{
    memset(&deployment->totals, 0, sizeof deployment->totals);
    deployment->world.short_links.saved_bytes = 0;
    deployment->totals.first = read_all(deployment);
}

void report_tick(struct deployment *deployment)
{
    for (authority_t node = 0; node < deployment->settings.nodes; node++)
        if (authority_set_has(&deployment->world.checkers.excluded, node))
            authority_set_add(&deployment->totals.excluded, node);
}

static double percentile_ms(const struct totals *totals, uint64_t percent)
{
    uint64_t step = 0;

    for (uint64_t sum = totals->latencies[0]; 100 * sum < percent * totals->timed;)
        sum += totals->latencies[++step];
    return (double)step * LATENCY_STEP_US / 1000;
}

static void print_field(const char *name, int decimals, double value)
{
    printf(", \"%s\": %.*f", name, decimals, value);
}

static void print_commits(const struct deployment *deployment, round_t rounds)
{
    const struct settings *settings = &deployment->settings;
    const struct totals *totals = &deployment->totals;
    const struct pacer *pacer = &deployment->world.nodes[0].pacer;
    const double seconds = (double)settings->seconds;
    const double member_rounds = (double)(live_members(settings) * u64_max(rounds, 1));
    const uint64_t listeners = live_members(settings) - has_fault(settings);

    printf("\"tps\": %.0f", (double)totals->transactions / (double)listeners / seconds);
    print_field("p50_ms", 1, percentile_ms(totals, 50));
    print_field("p99_ms", 1, percentile_ms(totals, 99));
    print_field("cores", 3, (double)totals->cpu_us / 1e6 / seconds);
    print_field("rounds_per_s", 1, (double)rounds / seconds);
    print_field("control_bytes_per_round", 0,
                (double)(totals->control_bytes - deployment->world.short_links.saved_bytes) /
                    member_rounds);
    print_field("writes_per_round", 2, (double)totals->writes / member_rounds);
    print_field("interval_ms", 0, (double)(pacer->interval_us_min << pacer->doublings) / 1000);
    print_field("mean_ms", 1, (double)totals->latency_us / (double)totals->timed / 1000);
}

static void print_resources(const struct deployment *deployment, const struct readings *last)
{
    const struct settings *settings = &deployment->settings;
    const struct totals *totals = &deployment->totals;
    const struct readings *first = &totals->first;
    const double seconds = (double)settings->seconds;
    const double member_seconds = seconds * (double)live_members(settings);
    const uint64_t saved =
        settings->tcp == TCP_NONE ? deployment->world.short_links.saved_bytes : 0;
    uint64_t loop_us = 0;

    for (authority_t node = 0; node < settings->nodes; node++)
        loop_us = u64_max(loop_us, last->loop_us[node] - first->loop_us[node]);
    print_field("loop_cores", 3, (double)loop_us / 1e6 / seconds);
    print_field("control_bytes_per_s", 0, (double)(totals->sent[0].bytes - saved) / member_seconds);
    print_field("bulk_bytes_per_s", 0, (double)totals->sent[1].bytes / member_seconds);
    print_field("certificate_bytes_per_s", 0,
                (double)(last->certificate_bytes - first->certificate_bytes) / seconds);
    print_field("preblock_bytes_per_s", 0,
                (double)(last->preblock_bytes - first->preblock_bytes) / seconds);
    print_field("batch_bytes_per_s", 0, (double)(last->batch_bytes - first->batch_bytes) / seconds);
}

static void print_trouble(const struct deployment *deployment, const struct readings *last)
{
    const struct totals *totals = &deployment->totals;
    uint64_t excluded = 0;

    for (authority_t node = 0; node < deployment->settings.nodes; node++)
        excluded += authority_set_has(&totals->excluded, node);
    print_field("excluded", 0, (double)excluded);
    print_field("slow_slots", 0, (double)(last->slow_slots - totals->first.slow_slots));
    print_field("refused_tps", 0, (double)totals->refused / (double)deployment->settings.seconds);
    print_field("fetched_batches", 0, (double)(last->fetches - totals->first.fetches));
    print_field("deferred_frames", 0, (double)totals->deferred);
    print_field("packets", 0, (double)(totals->sent[0].packets + totals->sent[1].packets));
    print_field("lost_packets", 0, (double)(totals->sent[0].lost + totals->sent[1].lost));
    print_field("tcp_timeouts", 0, (double)(totals->sent[0].timeouts + totals->sent[1].timeouts));
}

static void print_time(const char *name, bool has_come, uint64_t us)
{
    if (has_come)
        print_field(name, 2, (double)us / 1e6);
    else
        printf(", \"%s\": null", name);
}

static void print_absence(const struct absence *absence)
{
    const double before = (double)absence->back.committee - (double)absence->back.own;
    const double after = (double)absence->end.committee - (double)absence->end.own;
    const uint64_t took_us = absence->end.at_us - absence->back.at_us;

    print_field("behind_rounds", 0, before);
    print_field("gained_rounds_per_s", 2, (before - after) * 1e6 / (double)took_us);
    print_field("committee_rounds_per_s", 2,
                (double)(absence->end.committee - absence->left.committee) * 1e6 /
                    (double)(absence->end.at_us - absence->left.at_us));
    print_time("caught_up_s", absence->has_caught_up, took_us);
    print_time("delivered_s", absence->delivered_us > 0,
               u64_minus(absence->delivered_us, absence->back.at_us));
}

void report_print(struct deployment *deployment)
{
    const struct readings last = read_all(deployment);

    printf("{");
    print_commits(deployment, last.round - deployment->totals.first.round);
    print_resources(deployment, &last);
    print_trouble(deployment, &last);
    if (deployment->settings.away > 0) print_absence(&deployment->absence);
    printf("}\n");
}
