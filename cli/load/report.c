#include "cli/load/report.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <unistd.h>

#include "common/clock.h"

#define REFRESH_US 200000u

void report_print_json(const struct report_field *fields)
{
    json_t *object = json_object();

    for (; fields->name != NULL; fields++)
        if (fields->value != NULL) json_object_set_new(object, fields->name, fields->value);
    (void)json_dumpf(object, stdout, JSON_REAL_PRECISION(15));
    (void)putchar('\n');
    json_decref(object);
}

json_t *report_count(uint64_t value)
{
    return json_integer((json_int_t)u64_min(value, INT64_MAX));
}

json_t *report_real(double value, double scale)
{
    return json_real(isfinite(value) ? round(value * scale) / scale : 0);
}

void report_open(struct report *report, bool json, bool quiet)
{
    *report = (struct report){.form = REPORT_LINES};
    if (json)
        report->form = REPORT_JSON;
    else if (quiet)
        report->form = REPORT_NONE;
    else if (isatty(STDOUT_FILENO))
        report->form = REPORT_REFRESH;
    if (report->form == REPORT_LINES || report->form == REPORT_JSON)
        setvbuf(stdout, NULL, _IOLBF, 0);
    report->started_us = clock_now_us();
    report->last_us = report->started_us;
}

static double percentile(const struct report *report, uint32_t share)
{
    return (double)stats_percentile(&report->latency, share) / 1000.0;
}

static uint64_t average(uint64_t sum, uint64_t count)
{
    return count == 0 ? 0 : sum / count;
}

static uint64_t latency_of(const struct item *item)
{
    return average(item->latency_ms, item->transactions - item->foreign);
}

static void print_line(const struct item *item)
{
    char hex[2 * sizeof item->digest.bytes + 1];

    if (item->transactions == 0) {
        printf("Empty subdag #%" PRIu64 "\n", item->id);
        return;
    }
    printf("Received subdag #%" PRIu64 " (num txs %" PRIu64 ", payload size %" PRIu64 " B, ",
           item->id, item->transactions, item->bytes);
    if (item->foreign < item->transactions) /* the spammer's have their time */
        printf("avg latency %" PRIu64 " ms, ", latency_of(item));
    printf("cert delta %" PRIu64 " ms / %" PRIu64 " rounds)", item->created_ms, item->rounds);
    if (item->has_digest) {
        hex_encode(hex, item->digest.bytes, sizeof item->digest.bytes);
        printf(" digest %s", hex);
    }
    printf("\n");
}

static void print_json(const struct item *item)
{
    char hex[2 * sizeof item->digest.bytes + 1] = "";

    if (item->has_digest) hex_encode(hex, item->digest.bytes, sizeof item->digest.bytes);
    report_print_json((struct report_field[]){
        {"id", report_count(item->id)},
        {"digest", json_string(hex)},
        {"txs", report_count(item->transactions)},
        {"bytes", report_count(item->bytes)},
        {"latency_ms", report_count(latency_of(item))},
        {"foreign", report_count(item->foreign)},
        {"certs", report_count(item->certificates)},
        {"rounds", report_count(item->rounds)},
        {"timestamp", report_count(item->timestamp)},
        {NULL, NULL},
    });
}

static void refresh(struct report *report)
{
    uint64_t now = clock_now_us();
    double seconds = (double)(now - report->last_us) / 1e6;

    if (now - report->last_us < REFRESH_US) return;
    printf("\r\033[K#%" PRIu64 " | %.1fk tx/s | %.1f MB/s", report->last_id,
           (double)(report->transactions - report->last_transactions) / seconds / 1e3,
           (double)(report->bytes - report->last_bytes) / seconds / 1e6);
    if (stats_mean(&report->latency) > 0)
        printf(" | p50 %.0f ms p99 %.0f ms", percentile(report, 5000), percentile(report, 9900));
    fflush(stdout);
    report->last_us = now;
    report->last_transactions = report->transactions;
    report->last_bytes = report->bytes;
}

void report_item(struct report *report, const struct item *item)
{
    if (report->items == 0)
        report->first_id = item->id;
    else if (item->id != report->last_id + 1)
        report->gaps++;
    report->items++;
    report->last_id = item->id;
    report->transactions += item->transactions;
    report->bytes += item->bytes;
    report->foreign += item->foreign;
    report->proposed_ms += item->proposed_ms;
    report->proposed_count += item->proposed_count;
    switch (report->form) {
    case REPORT_LINES:
        print_line(item);
        break;
    case REPORT_JSON:
        print_json(item);
        break;
    case REPORT_REFRESH:
        refresh(report);
        break;
    case REPORT_NONE:
        break;
    }
}

void report_summary(struct report *report, bool json)
{
    double seconds = (double)(clock_now_us() - report->started_us) / 1e6;
    double tps = (double)report->transactions / seconds;
    double bps = (double)report->bytes / seconds;
    uint64_t mean_ms = stats_mean(&report->latency) / 1000;
    uint64_t consensus_ms = average(report->proposed_ms, report->proposed_count);

    if (report->form == REPORT_REFRESH) printf("\n");
    if (json) {
        report_print_json((struct report_field[]){
            {"items", report_count(report->items)},
            {"first_id", report_count(report->first_id)},
            {"last_id", report_count(report->last_id)},
            {"gaps", report_count(report->gaps)},
            {"transactions", report_count(report->transactions)},
            {"bytes", report_count(report->bytes)},
            {"foreign", report_count(report->foreign)},
            {"seconds", report_real(seconds, 1000)},
            {"tps", report_real(tps, 10)},
            {"bps", report_real(bps, 10)},
            {"latency_ms", report_count(mean_ms)},
            {"consensus_latency_ms", report_count(consensus_ms)},
            {"p50_ms", report_real(percentile(report, 5000), 10)},
            {"p95_ms", report_real(percentile(report, 9500), 10)},
            {"p99_ms", report_real(percentile(report, 9900), 10)},
            {"p999_ms", report_real(percentile(report, 9990), 10)},
            {NULL, NULL},
        });
    } else if (report->form != REPORT_JSON) {
        printf("%" PRIu64 " subdags (#%" PRIu64 " to #%" PRIu64 ", %" PRIu64 " gaps), %" PRIu64
               " transactions, %" PRIu64 " B in %.1f s: %.0f tx/s, %.0f B/s",
               report->items, report->first_id, report->last_id, report->gaps, report->transactions,
               report->bytes, seconds, tps, bps);
        if (stats_mean(&report->latency) > 0)
            printf("; latency p50 %.1f ms, p95 %.1f ms, p99 %.1f ms, p99.9 %.1f ms",
                   percentile(report, 5000), percentile(report, 9500), percentile(report, 9900),
                   percentile(report, 9990));
        if (report->verified > 0) printf("; %" PRIu64 " verified", report->verified);
        printf("\n");
    }
    fflush(stdout);
}
