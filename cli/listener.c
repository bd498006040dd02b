/* dsn-listener: follows the pre-blocks of one node, or of several with failover. */
#include <errno.h>
#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/connect.h"
#include "cli/fail.h"
#include "cli/load/report.h"
#include "cli/load/stamp.h"
#include "cli/output.h"
#include "cli/snapshot/saved.h"
#include "clients/grpc/client.h"
#include "clients/grpc/members/members.h"
#include "common/access/access.h"
#include "common/clock.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/log.h"
#include "common/membership/membership.h"
#include "proto/proto.h"

struct settings {
    struct config_list endpoint;
    char *from_id;
    char *from_digest;
    char *tx_output;
    bool header;
    bool json;
    bool quiet;
    bool summary_json;
    bool certified;
    bool complete;
    bool skip_pruned;
    bool verify;
    char *committee;
    uint32_t namespace;
    char *save;
    uint64_t count;
    uint64_t duration;
    uint64_t warm_up;
    uint64_t idle;
    bool trust_retired_keys;
    char *tls_ca;
    char *token_file;
    char *client_key;
};

#define FIELD(member) .offset = offsetof(struct settings, member)

static const struct config_field fields[] = {
    {"export_url", CONFIG_LIST, FIELD(endpoint), "http://127.0.0.1:64011", 0, 0, NULL,
     "export ports of members or observers; the listener moves to the next when one fails or is "
     "silent for 10 s",
     'e'},
    {"from_id", CONFIG_STRING, FIELD(from_id), "0", 0, 0, NULL,
     "start after this pre-block; tip: only new pre-blocks", 'f'},
    {"from_digest", CONFIG_STRING, FIELD(from_digest), "", 0, 0, NULL,
     "digest of pre-block --from-id; exit with code 1 if the chain has another", 0},
    {"tx_output", CONFIG_STRING, FIELD(tx_output), "", 0, 0, NULL,
     "CSV file with a row per transaction: sent_ms, received_ms, tx_len, and its pre-block's "
     "num_rounds and num_blocks (DAG certificates)",
     't'},
    {"header", CONFIG_BOOL, FIELD(header), "false", 0, 0, NULL, "begin the CSV with a header row",
     0},
    {"json", CONFIG_BOOL, FIELD(json), "false", 0, 0, NULL,
     "print one JSON object for each pre-block", 0},
    {"quiet", CONFIG_BOOL, FIELD(quiet), "false", 0, 0, NULL, "print only the summary", 'q'},
    {"summary_json", CONFIG_BOOL, FIELD(summary_json), "false", 0, 0, NULL,
     "print only the summary, as one JSON object", 0},
    {"certified", CONFIG_BOOL, FIELD(certified), "false", 0, 0, NULL,
     "deliver a pre-block only when a certificate covers it", 0},
    {"complete", CONFIG_BOOL, FIELD(complete), "false", 0, 0, NULL,
     "with --from-id 0, exit with code 1 if the first pre-blocks were pruned", 0},
    {"skip_pruned", CONFIG_BOOL, FIELD(skip_pruned), "false", 0, 0, NULL,
     "go on after any pruned pre-blocks, instead of exiting with code 1", 0},
    {"verify", CONFIG_BOOL, FIELD(verify), "false", 0, 0, NULL,
     "refuse to start without --committee", 0},
    COMMITTEE_FIELD_WITH(struct settings,
                         committee,
                         "",
                         "committee.json to verify the stream against; exit with code 1 at the "
                         "first invalid pre-block; empty: believe the server"),
    {"trust_retired_keys", CONFIG_BOOL, FIELD(trust_retired_keys), "false", 0, 0, NULL,
     "with --committee, accept pre-blocks that the keys of an earlier committee could have forged; "
     "use it only with servers that you trust",
     0},
    {"save", CONFIG_STRING, FIELD(save), "", 0, 0, NULL,
     "save the stream to this file, for dsn verify", 0},
    {"count", CONFIG_U64, FIELD(count), "0", 0, 0, NULL,
     "stop after this many pre-blocks; 0: never", 'n'},
    {"duration", CONFIG_DURATION, FIELD(duration), "0us", 0, 0, NULL,
     "stop after this time; 0: never", 'd'},
    {"warm_up", CONFIG_DURATION, FIELD(warm_up), "0us", 0, 0, NULL,
     "initial period to leave out of the summary; --duration begins after it", 0},
    {"idle", CONFIG_DURATION, FIELD(idle), "0us", 0, 0, NULL,
     "warn when no pre-block arrives for this time; 0: never", 0},
    CLIENT_ACCESS_FIELDS(struct settings),
    CLIENT_KEY_FIELD(struct settings),
    NAMESPACE_FIELD(struct settings),
};

static const struct config_program program = {
    .name = "dsn-listener",
    .about = "Follows the committed pre-blocks of a node: data on stdout, logs on stderr, a "
             "summary at the end.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* Memory of pre-blocks is used again. The C library would give it back after each, and the next would pay a fault for
 * every page. */
#define KEPT_BYTES (32 * 1024 * 1024)

struct listener {
    struct settings settings;
    struct report report;
    struct client *client;
    struct roster *roster;
    struct follower *follower;
    struct network *network; /* with --committee */
    struct saved *saved;
    struct writer passed; /* handovers of items that were not saved, as fields for the next one */
    FILE *csv;
    struct item item; /* being counted */
    uint64_t now_ms;
    uint64_t started_ms; /* wall clock */
    bool tip;            /* skip what was proposed before that */
    bool has_start;      /* --from-id names a pre-block */
    bool live;
    bool warm;        /* the warm-up is over */
    bool reached;     /* somebody exported to us */
    bool is_rotating; /* the stream was left because it was silent; no item has come since */
    int code;
};

static volatile sig_atomic_t interrupted;

static void on_signal(int number)
{
    (void)number;
    interrupted = 1;
}

/* ---- items ----------------------------------------------------------------------------------- */

static void on_transaction(void *context, struct bytes transaction, uint64_t stamp_ms)
{
    struct listener *listener = context;

    if (stamp_ms == 0) {
        if (listener->report.form == REPORT_LINES && log_is_on(LOG_LEVEL_DEBUG)) {
            char hex[2 * 32 + 1];
            hex_encode(hex, transaction.data, transaction.len < 32 ? transaction.len : 32);
            log_debug("transaction without the spammer's time: %s%s", hex,
                      transaction.len > 32 ? ".." : "");
        }
        return;
    }
    if (stamp_ms < listener->started_ms) return; /* history: it was not late, we were */
    stats_add(&listener->report.latency, u64_minus(listener->now_ms, stamp_ms) * 1000);
}

static void csv_transaction(void *context, struct bytes transaction, uint64_t stamp_ms)
{
    struct listener *listener = context;
    fprintf(listener->csv, "%" PRIu64 ",%" PRIu64 ",%zu,%" PRIu64 ",%" PRIu64 "\n", stamp_ms,
            listener->now_ms, transaction.len, listener->item.rounds, listener->item.certificates);
}

static void write_csv(struct listener *listener, struct bytes subdag)
{
    struct item item;
    if (listener->csv != NULL)
        (void)item_read(&item, subdag, listener->now_ms, csv_transaction, listener);
}

static void give_up(struct listener *listener)
{
    listener->code = EXIT_FAILURE;
    interrupted = 1;
}

static void grow(struct writer *writer, size_t more)
{
    writer->capacity = writer->len + more;
    writer->data = realloc(writer->data, writer->capacity);
    CHECK(writer->data != NULL);
}

/* Its handovers do not come again. */
static void pass_over(struct listener *listener, struct bytes subdag)
{
    struct reader cursor = reader_make(subdag.data, subdag.len);
    struct bytes handover;

    while (listener->saved != NULL && listener->passed.len < SAVED_ITEM_BYTES_MAX &&
           subdag_next_handover(&handover, &cursor)) {
        grow(&listener->passed, pb_bytes_bytes(handover.len));
        subdag_write_handover(&listener->passed, handover);
    }
}

static enum status save(struct listener *listener, struct bytes subdag)
{
    struct writer *passed = &listener->passed;

    if (passed->len > 0) {
        grow(passed, subdag.len);
        writer_copy(passed, subdag.data, subdag.len);
        subdag = writer_view(passed);
        passed->len = 0;
    }
    return saved_write(listener->saved, subdag);
}

static void show(struct listener *self, uint64_t id, struct bytes subdag)
{
    if (item_read(&self->item, subdag, self->now_ms, on_transaction, self) != OK) {
        log_error("listener: sub-DAG #%" PRIu64 " is malformed", id);
        give_up(self);
        return;
    }
    if (self->item.timestamp < self->started_ms)
        self->item.proposed_ms = self->item.proposed_count = 0; /* history, too */
    write_csv(self, subdag);
    if (self->csv != NULL && ferror(self->csv) && dsn_output_is_lost(self->csv)) give_up(self);
    if (self->saved != NULL && save(self, subdag) != OK) {
        log_error("listener: %s cannot be written", self->settings.save);
        give_up(self);
    }
    report_item(&self->report, &self->item);
    if (self->settings.count > 0 && self->report.items >= self->settings.count) interrupted = 1;
}

static bool on_verified(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct listener *listener = context;

    listener->report.verified++;
    show(listener, item->preblock.index, subdag);
    return true;
}

/* Before the stream ends or skips. */
static void report_unproven(struct listener *listener)
{
    if (!follower_awaits_handover(listener->follower)) return;
    log_error("listener: pre-blocks #%" PRIu64 " to #%" PRIu64
              " are left out: retired keys signed them, and their handover did not come",
              follower_last(listener->follower) + 1, follower_taken(listener->follower));
    listener->code = EXIT_FAILURE;
}

/* With --from-id tip, history is skipped: the stream is live once an item is at most a second old.
 */
static bool is_history(struct listener *listener, const struct client_event *event)
{
    struct item item;

    if (!listener->tip || listener->live) return false;
    if (item_read(&item, event->subdag, clock_wall_ms(), NULL, NULL) != OK) return false;
    listener->live = item.timestamp >= listener->started_ms;
    if (listener->live) listener->report.started_us = clock_now_us();
    return !listener->live;
}

/* Still in the warm-up: the end of it restarts the clock that rates are measured with. */
static bool is_warming_up(struct listener *listener)
{
    uint64_t now = clock_now_us();

    if (listener->warm) return false;
    if (now - listener->report.started_us < listener->settings.warm_up) return true;
    listener->warm = true;
    listener->report.started_us = now;
    return false;
}

/* What comes next is not kept any more. Goes on where a node says that it can, if the user has named no start and
 * nothing is shown yet. */
static bool goes_on(struct listener *listener, uint64_t oldest)
{
    const uint64_t next = follower_taken(listener->follower) + 1;

    if (listener->settings.complete || oldest <= next) return false;
    if (!listener->settings.skip_pruned && (listener->has_start || listener->report.items > 0))
        return false;
    if (!listener->tip || listener->live)
        log_warn("pre-blocks #%" PRIu64 " to #%" PRIu64
                 " are not kept any more: going on from #%" PRIu64 "%s",
                 next, oldest - 1, oldest,
                 listener->settings.verify ? ", whose link to them cannot be verified" : "");
    report_unproven(listener);
    follower_skip(listener->follower, oldest - 1);
    return true;
}

static void report_wrong(struct listener *listener, const char *text, bool is_other_chain)
{
    printf("wrong: %s\n", text);
    if (is_other_chain)
        log_error("listener: the chain has changed: the server has another pre-block #%" PRIu64,
                  follower_last(listener->follower));
    give_up(listener);
}

static void on_notice(void *context, const struct follower_notice *notice)
{
    struct listener *listener = context;

    switch (notice->kind) {
    case FOLLOWER_LOST:
        if (notice->is_replaced) {
            log_error("listener: the chain ends at pre-block #%" PRIu64 ": %s",
                      follower_last(listener->follower), notice->text);
            give_up(listener);
            break;
        }
        if (notice->code == CLIENT_NOT_FOUND) break; /* reported once, if the servers agree */
        log_warn("%s: %s: %s; reconnecting", notice->url, client_code_text(notice->code),
                 notice->text);
        break;
    case FOLLOWER_SILENT:
    case FOLLOWER_LATE:
        listener->is_rotating = listener->settings.endpoint.count > 1;
        break;
    case FOLLOWER_WRONG:
        report_wrong(listener, notice->text, notice->is_other_chain);
        break;
    case FOLLOWER_RETIRED:
        log_info("pre-block #%" PRIu64 ": " CERTIFIED_RETIRED_TEXT, notice->index);
        break;
    case FOLLOWER_ENDED:
        if (goes_on(listener, notice->oldest)) break;
        log_error("listener: %s: %s", client_code_text(notice->code), notice->text);
        give_up(listener);
        break;
    }
}

/* False if the sub-DAG must be verified first. */
static bool take_subdag(struct listener *listener, const struct client_event *event)
{
    if (listener->is_rotating)
        log_info("no pre-block for %u s; going on with %s", FOLLOWER_SILENCE_US / 1000000u,
                 roster_url(listener->roster, event->channel));
    listener->is_rotating = false;
    listener->reached = true;
    listener->now_ms = clock_wall_ms();
    if (is_history(listener, event) || is_warming_up(listener)) {
        pass_over(listener, event->subdag);
        return true;
    }
    if (listener->settings.verify) return false;
    show(listener, event->id, event->subdag);
    return true;
}

static void take_event(struct listener *listener, struct client_event *event)
{
    if (event->kind == CLIENT_EVENT_EXPORT_UP) {
        listener->reached = true;
        if (!listener->is_rotating)
            log_info("Connected to %s. Exporting subdags from #%" PRIu64 "...",
                     roster_url(listener->roster, event->channel),
                     follower_taken(listener->follower) + 1);
    }
    if (event->kind == CLIENT_EVENT_SUBDAG && !listener->settings.verify &&
        !follower_is_continued_by(listener->follower, event)) {
        report_wrong(listener, "does not chain to the pre-block before", true);
        client_event_free(listener->client, event);
    } else if (event->kind == CLIENT_EVENT_SUBDAG && take_subdag(listener, event)) {
        follower_pass(listener->follower, event, clock_now_us());
    } else {
        follower_take(listener->follower, event, clock_now_us());
    }
    while (!interrupted && follower_step(listener->follower, clock_now_us()))
        continue;
}

/* ---- life ------------------------------------------------------------------------------------ */

static int open_verify(struct listener *listener)
{
    struct error_line error;

    if (listener->settings.committee[0] == 0)
        return listener->settings.verify
                   ? dsn_failf(program.name, ERR_CONFIG, "--verify needs --committee")
                   : CONFIG_RUN;
    listener->settings.verify = true;
    /* Without vertices, only a pre-block certificate vouches for an item. */
    listener->settings.certified |= listener->settings.namespace > 0;
    listener->network = calloc(1, sizeof *listener->network);
    CHECK(listener->network != NULL);
    if (handovers_load_network(listener->network, listener->settings.committee,
                               listener->settings.namespace, &error) != OK)
        return dsn_fail(program.name, &error, ERR_CONFIG);
    return CONFIG_RUN;
}

static int open_files(struct listener *listener)
{
    const struct settings *settings = &listener->settings;
    struct error_line error;

    if (settings->tx_output[0] != 0) {
        if (output_check("--tx-output", settings->tx_output, OUTPUT_TIMES, &error) != OK)
            return dsn_fail(program.name, &error, ERR_CONFIG);
        listener->csv = output_create(settings->tx_output, &error);
        if (listener->csv == NULL)
            return dsn_failf(program.name, ERR_CONFIG, "--tx-output: %s", error.text);
        if (settings->header)
            fprintf(listener->csv, "sent_ms,received_ms,tx_len,num_rounds,num_blocks\n");
    }
    if (settings->save[0] != 0 && (saved_check_replaceable(settings->save, &error) != OK ||
                                   saved_create(&listener->saved, settings->save, &error) != OK))
        return dsn_failf(program.name, ERR_CONFIG, "--save: %s", error.text);
    return CONFIG_RUN;
}

static void open_follower(struct listener *listener, uint64_t from, const struct digest *previous)
{
    const struct network *network = listener->network;
    const struct follower_options options = {
        .client = listener->client,
        .roster = listener->roster,
        .stream = {.committee = network != NULL ? &network->first.committee : NULL,
                   .lineage = network != NULL ? network->lineage : NULL,
                   .from = from,
                   .previous = previous,
                   .takes_uncertified = !listener->settings.certified,
                   .memory_bytes = 4 * CERTIFIED_MEMORY_BYTES,
                   .on_item = on_verified,
                   .context = listener},
        .on_notice = on_notice,
        .trusts_retired = listener->settings.trust_retired_keys,
        .is_audit = true,
    };

    listener->follower = follower_open(&options, clock_now_us());
}

static int open_stream(struct listener *listener)
{
    const struct settings *settings = &listener->settings;
    size_t count = settings->endpoint.count;
    const size_t digits = strlen(settings->from_digest);
    struct digest previous;
    char *end;
    uint64_t from = strtoull(settings->from_id, &end, 10);

    listener->started_ms = clock_wall_ms();
    listener->tip = strcmp(settings->from_id, "tip") == 0;
    if (!listener->tip && (end == settings->from_id || *end != 0))
        return dsn_failf(program.name, ERR_CONFIG, "--from-id: %s: expected a number or tip",
                         settings->from_id);
    if (digits > 0 &&
        (from == 0 || !hex_decode(previous.bytes, sizeof previous, settings->from_digest, digits)))
        return dsn_failf(program.name, ERR_CONFIG,
                         "--from-digest: expected the 64 hex digits of the pre-block in --from-id");
    if (count == 0 || count > CLIENT_EXPORT_CHANNELS_MAX)
        return dsn_failf(program.name, ERR_CONFIG, "--export-url: expected 1 to 16 of them");
    struct error_line error;
    const enum status status = connect_client(&listener->client, &CONNECT_FLAGS(settings), &error);
    if (status != OK) return dsn_fail(program.name, &error, status);
    const struct network *network = connect_network() != NULL && listener->network != NULL
                                        ? listener->network
                                        : connect_network();
    const struct roster_options roster = {
        .client = listener->client,
        .port = ROSTER_PREBLOCKS,
        .urls = members_named_urls(&settings->endpoint, network != NULL),
        .lineage = network != NULL ? network->lineage : NULL,
        .first = network != NULL ? &network->first : NULL,
        .named_only = true,
        .is_uncertified = !settings->certified};
    if (roster_open(&listener->roster, &roster, &error) != OK)
        return dsn_failf(program.name, ERR_CONFIG, "--export-url: %s", error.text);
    for (size_t i = 0; i < roster.urls->count; i++)
        log_info("Connecting to %s...", settings->endpoint.items[i]);
    listener->has_start = from > 0;
    open_follower(listener, listener->tip ? 0 : from, digits > 0 ? &previous : NULL);
    return CONFIG_RUN;
}

static void listener_close(struct listener *listener)
{
    follower_close(listener->follower);
    roster_close(listener->roster);
    client_close(listener->client);
    saved_close(listener->saved);
    if (listener->csv != NULL) fclose(listener->csv);
    if (listener->network != NULL) network_close(listener->network);
    free(listener->passed.data);
    free(listener->network);
    config_free(&listener->settings, &program);
}

static void listener_run(struct listener *listener)
{
    const struct settings *settings = &listener->settings;
    uint64_t last_us = clock_now_us();
    bool warned = false;

    while (!interrupted) {
        struct client_event *event = client_wait(listener->client, 50);
        uint64_t now = clock_now_us();
        if (event != NULL) {
            if (event->kind == CLIENT_EVENT_SUBDAG) last_us = now;
            take_event(listener, event);
            if (!listener->is_rotating) warned = false;
        } else {
            (void)follower_tick(listener->follower, now);
        }
        if (settings->idle > 0 && now - last_us > settings->idle && !warned) {
            log_warn("no data for %" PRIu64 " s", (now - last_us) / 1000000u);
            warned = true;
        }
        if (settings->duration > 0 && !is_warming_up(listener) &&
            clock_now_us() - listener->report.started_us >= settings->duration)
            interrupted = 1;
    }
}

int main(int argc, char **argv)
{
    static struct listener listener;
    struct sigaction action = {.sa_handler = on_signal};
    int code = config_start(&listener.settings, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return dsn_finish(program.name, code);
    (void)mallopt(M_MMAP_THRESHOLD, KEPT_BYTES);
    (void)mallopt(M_TRIM_THRESHOLD, KEPT_BYTES);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    code = open_verify(&listener);
    if (code == CONFIG_RUN) code = open_files(&listener);
    if (code == CONFIG_RUN) {
        report_open(&listener.report, listener.settings.json,
                    listener.settings.quiet || listener.settings.summary_json);
        code = open_stream(&listener);
    }
    if (code == CONFIG_RUN) {
        listener_run(&listener);
        report_unproven(&listener);
        report_summary(&listener.report, listener.settings.summary_json);
        if (!listener.reached && listener.settings.namespace > 0)
            log_error("listener: no endpoint has served namespace %u", listener.settings.namespace);
        code = listener.reached ? listener.code : EXIT_FAILURE;
        if (listener.csv != NULL && dsn_output_is_lost(listener.csv))
            code = dsn_failf(program.name, ERR_IO,
                             "--tx-output: %s: a write failed, so it is incomplete",
                             listener.settings.tx_output);
    }
    listener_close(&listener);
    return dsn_finish(program.name, code);
}
