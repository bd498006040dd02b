#include "sequencer/ahead/reports.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/format/governance.h"
#include "sequencer/ahead/tracing.h"

/* The kernel's copies of /state, which a run that traps leaves behind. */
static const char *const copies[] = {"/stage/outcomes", "/undo/outcomes"};

static bool write_request(struct durable *durable, struct bytes request)
{
    if (durable_has(durable, durable_path(OUTCOME_REQUEST_PATH)) != 0) return false;
    durable_set(durable, durable_path(OUTCOME_REQUEST_PATH), request);
    return true;
}

bool reports_ask(struct durable *durable)
{
    static const uint8_t request[] = {OUTCOME_MODE_RECORD, OUTCOME_VERSION_TIMERS};

    return write_request(durable, (struct bytes){request, sizeof request});
}

void reports_list_call(struct durable *list, const struct digest *hash)
{
    char path[2 + 2 * sizeof *hash] = "/";

    hex_encode(path + 1, hash->bytes, sizeof hash->bytes);
    durable_set(list, durable_path(path), text_view(""));
}

uint64_t reports_index(const struct durable *durable)
{
    struct reader reader = durable_reader(durable, "/state/cursor");

    return reader_u64_be(&reader);
}

struct timers_summary reports_timers(const struct durable *durable)
{
    struct timers_summary summary;
    struct reader reader = durable_reader(durable, TIMERS_PATH);

    summary.earliest = reader_u64(&reader);
    summary.last_id = reader_u64(&reader);
    summary.preblock = reader_u64(&reader);
    summary.count = reader_u64(&reader);
    summary.caught_up = reader_u64(&reader);
    summary.has_given_up = reader_u64(&reader);

    /* The kernel stores the index that the application sees, which goes on across a replacement of the committee. */
    reader = durable_reader(durable, SUCCESSOR_BASE_PATH);
    summary.preblock = u64_minus(summary.preblock, reader_u64(&reader));
    return summary;
}

bool reports_features(struct outcome_features *ret_features, const struct durable *durable)
{
    struct bytes value;

    if (!durable_value(&value, durable, durable_path(OUTCOME_FEATURES_PATH)) ||
        !outcome_decode_features(ret_features, value))
        return false;
    if (durable_value(&value, durable, durable_path(OUTCOME_SURCHARGES_PATH))) {
        struct reader reader = reader_make(value.data, value.len);

        for (enum wallet_scheme scheme = 0; scheme < WALLET_SCHEMES; scheme++)
            ret_features->surcharges.scheme[scheme] = reader_u64(&reader);
        ret_features->surcharges.refund = reader_u64(&reader);
    }
    if (durable_value(&value, durable, durable_path(DSN_UNIT_PATH)) &&
        value.len == sizeof ret_features->unit)
        memcpy(&ret_features->unit, value.data, value.len);
    return true;
}

static bool read_numbered(struct bytes *ret_value,
                          const struct durable *durable,
                          const char *list,
                          uint64_t number)
{
    char path[64];

    (void)snprintf(path, sizeof path, "%s/%" PRIu64, list, number);
    return durable_value(ret_value, durable, durable_path(path));
}

/* Each entry of /forced ends with the items that were done before it, and its last item. */
static bool is_forced(const struct durable *durable, uint64_t item)
{
    struct bytes forcing;

    for (uint64_t number = durable_number(durable, durable_path("/forced"));
         number > 0 && read_numbered(&forcing, durable, "/forced", number); number--) {
        struct reader reader = reader_make(forcing.data, forcing.len);

        (void)reader_view(&reader, u64_minus(forcing.len, 2 * sizeof item));
        if (item > reader_u64(&reader)) return item <= reader_u64(&reader);
    }
    return false;
}

/* The next value of tracing.h. */
struct traced {
    uint64_t number;
    uint64_t records; /* UINT64_MAX: there is none */
    struct outcome_report report;
};

static struct traced read_traced(const struct durable *durable, uint64_t number)
{
    struct traced traced = {
        number, UINT64_MAX, {.outcome = {.kind = OUTCOME_END_BLOCK, .entries = text_view("")}}};
    struct bytes value;

    if (!read_numbered(&value, durable, TRACING_PATH, number)) return traced;
    struct reader reader = reader_make(value.data, value.len);
    traced.report.origin = reader_u8(&reader);
    traced.records = reader_u64(&reader);
    traced.report.outcome.preblock = reader_u64(&reader);
    traced.report.outcome.position = reader_u32(&reader);
    traced.report.changes = (struct bytes){reader.next, reader.left};
    return traced;
}

static uint32_t give_reports(const struct durable *durable, reports_take *take, void *context)
{
    struct traced traced = read_traced(durable, 0);
    uint32_t malformed = 0;
    struct bytes record;

    for (uint64_t given = 0;; given++) {
        struct outcome_report report = {0};

        for (; traced.records <= given; traced = read_traced(durable, traced.number + 1))
            if (traced.report.origin != OUTCOME_ORDERED) take(context, &traced.report);
        if (!read_numbered(&record, durable, OUTCOME_RECORDS_PATH, given)) return malformed;
        if (!outcome_decode(&report.outcome, record)) {
            malformed++;
            continue;
        }
        if (report.outcome.item > 0 && is_forced(durable, report.outcome.item))
            report.origin = OUTCOME_FORCED_BY_L1;
        if (traced.records == given + 1 && traced.report.origin == OUTCOME_ORDERED)
            report.changes = traced.report.changes;
        take(context, &report);
    }
}

uint32_t reports_drain(struct durable *durable, reports_take *take, void *context)
{
    const uint32_t malformed = take == NULL ? 0 : give_reports(durable, take, context);

    durable_delete(durable, durable_path(OUTCOME_REQUEST_PATH));
    durable_delete(durable, durable_path(OUTCOME_RECORDS_PATH));
    for (size_t i = 0; i < sizeof copies / sizeof copies[0]; i++)
        durable_delete(durable, durable_path(copies[i]));
    return malformed;
}

static void read_answer(struct report *report,
                        const struct durable *durable,
                        struct bytes transaction)
{
    struct bytes record;

    if (read_numbered(&record, durable, OUTCOME_RECORDS_PATH, 0) &&
        record.len <= sizeof report->record) {
        memcpy(report->record, record.data, record.len);
        if (outcome_decode(&report->outcome, (struct bytes){report->record, record.len})) return;
    }
    /* The engine stopped the run. */
    report->outcome = (struct outcome){
        .status = OUTCOME_FAILED, .cause = OUTCOME_CAUSE_TRAP, .entries = {report->record, 0}};
    crypto_hash(&report->outcome.hash, &transaction, 1);
}

static void list_as_verified(struct durable *state, struct bytes call)
{
    struct durable *list = durable_new();
    struct digest hash;

    crypto_hash(&hash, &call, 1);
    reports_list_call(list, &hash);
    durable_set_tree(state, durable_path(OUTCOME_VERIFIED_PATH), list);
    durable_close(list);
}

bool reports_run(struct report *ret_report,
                 struct pvm *pvm,
                 struct durable *state,
                 const struct report_query *query)
{
    uint8_t head[1 + sizeof query->timestamp_ms];
    struct writer writer = writer_make(head, sizeof head);

    writer_u8(&writer, (uint8_t)query->mode);
    writer_u64(&writer, query->timestamp_ms);
    if (!write_request(state, writer_view(&writer))) return false;
    if (query->is_verified) list_as_verified(state, query->transaction);
    const bool is_reported = durable_write(state, durable_path(OUTCOME_REQUEST_PATH), sizeof head,
                                           query->transaction) == 0 &&
                             pvm_run_alone(pvm, state) &&
                             reports_features(&ret_report->features, state);
    if (is_reported) read_answer(ret_report, state, query->transaction);
    return is_reported;
}

bool reports_query(struct report *ret_report,
                   struct pvm *pvm,
                   const struct durable *state,
                   const struct report_query *query)
{
    struct durable *copy = durable_snapshot(state);
    const bool is_reported = reports_run(ret_report, pvm, copy, query);

    durable_close(copy);
    return is_reported;
}
