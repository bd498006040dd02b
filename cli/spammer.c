/* dsn-spammer: sends transactions, one at a time like a person, or many at a rate. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "cli/connect.h"
#include "cli/fail.h"
#include "cli/load/load.h"
#include "cli/load/report.h"
#include "cli/load/signer.h"
#include "cli/load/stamp.h"
#include "common/access/access.h"
#include "common/clock.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/format/format.h"
#include "common/log.h"
#include "common/stats.h"

struct settings {
    struct config_list endpoint;
    uint64_t sleep;
    uint64_t min_size;
    uint64_t max_size;
    uint64_t size;
    uint64_t rate;
    bool max_rate;
    uint32_t connections;
    uint32_t group;
    uint64_t window;
    uint64_t duration;
    uint64_t count;
    uint32_t level;
    bool json;
    char *tls_ca;
    char *token_file;
    char *client_key;
    char *sign_key;
    char *committee;
    uint32_t namespace;
};

#define FIELD(member) .offset = offsetof(struct settings, member)

enum { LEVEL_PLAIN, LEVEL_ACCEPTED, LEVEL_CERTIFIED, LEVEL_COMMITTED };
static const char *const levels[] = {"plain", "accepted", "certified", "committed", NULL};

static const struct config_field fields[] = {
    {"transactions_url", CONFIG_LIST, FIELD(endpoint), "http://127.0.0.1:64012", 0, 0, NULL,
     "transaction ports of members; connections use them in turn", 'e'},
    {"sleep", CONFIG_U64, FIELD(sleep), "1000", 0, 0, NULL,
     "milliseconds between two transactions, when no --rate is given", 's'},
    {"min_size", CONFIG_SIZE, FIELD(min_size), "1024", STAMP_BYTES, TRANSACTION_BYTES_MAX, NULL,
     "smallest transaction size", 0},
    {"max_size", CONFIG_SIZE, FIELD(max_size), "32768", STAMP_BYTES, TRANSACTION_BYTES_MAX, NULL,
     "largest transaction size", 0},
    {"size", CONFIG_SIZE, FIELD(size), "0", 0, TRANSACTION_BYTES_MAX, NULL,
     "size of every transaction; 0: between --min-size and --max-size", 0},
    {"rate", CONFIG_U64, FIELD(rate), "0", 0, 0, NULL,
     "transactions per second over all connections; 0: one at a time (see --sleep)", 'r'},
    {"max_rate", CONFIG_BOOL, FIELD(max_rate), "false", 0, 0, NULL,
     "send as fast as the nodes accept", 0},
    {"connections", CONFIG_U32, FIELD(connections), "1", 1, LOAD_STREAMS_MAX, NULL,
     "number of gRPC streams, with --rate or --max-rate", 'c'},
    {"group", CONFIG_U32, FIELD(group), "100", 1, 10000, NULL,
     "transactions per message, with --rate or --max-rate", 0},
    {"window", CONFIG_SIZE, FIELD(window), "128KiB", 65536, 67108864, NULL,
     "bytes in flight per stream", 0},
    {"duration", CONFIG_DURATION, FIELD(duration), "0us", 0, 0, NULL,
     "stop after this time; 0: never", 'd'},
    {"count", CONFIG_U64, FIELD(count), "0", 0, 0, NULL,
     "stop after this many transactions, without --rate; 0: never", 'n'},
    {"level", CONFIG_CHOICE, FIELD(level), "plain", 0, 0, levels,
     "stage of finality at which the node acknowledges a transaction; plain: the node's default. "
     "With any other value, --rate makes one call per transaction and measures its latency",
     0},
    {"json", CONFIG_BOOL, FIELD(json), "false", 0, 0, NULL, "print the summary as one JSON object",
     0},
    CLIENT_ACCESS_FIELDS(struct settings),
    CLIENT_KEY_FIELD(struct settings),
    {"sign_key", CONFIG_STRING, FIELD(sign_key), "", 0, 0, NULL,
     "key file from dsn keygen that signs each transaction's envelope; needs --committee", 0},
    COMMITTEE_FIELD_WITH(struct settings,
                         committee,
                         "",
                         "committee.json; a node of another network then refuses the calls"),
    NAMESPACE_FIELD(struct settings),
};

static const struct config_program program = {
    .name = "dsn-spammer",
    .about = "Generates load. Each transaction begins with its send time, so that dsn-listener can "
             "measure latency.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* How the spammer presents itself; signer NULL: transactions go bare. */
struct presence {
    struct client *client;
    struct signer signer;
    bool signs;
};

static volatile sig_atomic_t interrupted;

static void on_signal(int number)
{
    (void)number;
    interrupted = 1;
}

static bool is_over(const struct settings *settings, uint64_t started_us)
{
    return interrupted ||
           (settings->duration > 0 && clock_now_us() - started_us >= settings->duration);
}

/* ---- many ------------------------------------------------------------------------------------ */

static void print_load(const struct load *load, uint64_t started_us, bool json)
{
    struct load_counters counters;
    double seconds = (double)(clock_now_us() - started_us) / 1e6;

    load_get_counters(load, &counters);
    if (json)
        report_print_json((struct report_field[]){
            {"sent", report_count(counters.sent)},
            {"sent_bytes", report_count(counters.sent_bytes)},
            {"acknowledged", report_count(counters.acknowledged)},
            {"failed", report_count(counters.failed)},
            {"stream_errors", report_count(counters.stream_errors)},
            {"late", report_count(counters.late)},
            {"dropped", report_count(counters.dropped)},
            {"seconds", report_real(seconds, 1000)},
            {"tps", report_real((double)counters.sent / seconds, 10)},
            {NULL, NULL},
        });
    else
        printf("sent %" PRIu64 " transactions (%" PRIu64
               " B) in %.1f s: %.0f tx/s; acknowledged %" PRIu64 ", failed %" PRIu64
               ", stream errors %" PRIu64 ", late ticks %" PRIu64 "\n",
               counters.sent, counters.sent_bytes, seconds, (double)counters.sent / seconds,
               counters.acknowledged, counters.failed, counters.stream_errors, counters.late);
    if (counters.dropped > 0)
        log_warn("spammer: dropped %" PRIu64 " transactions because of overload", counters.dropped);
    if (counters.stream_errors > 0) log_warn("spammer: last error: %s", load_last_error(load));
    fflush(stdout);
}

static int run_load(const struct settings *settings, struct presence *presence)
{
    const char *endpoints[CONFIG_LIST_MAX];
    struct error_line error;
    struct load *load;
    struct load_counters counters;
    uint64_t started_us = clock_now_us();
    uint64_t seen = 0;
    struct load_options options = {
        .endpoints = endpoints,
        .endpoints_count = (uint32_t)settings->endpoint.count,
        .streams = settings->connections,
        .rate = settings->max_rate ? 0 : settings->rate,
        .size_min = (uint32_t)(settings->size > 0 ? settings->size : settings->min_size),
        .size_max = (uint32_t)(settings->size > 0 ? settings->size : settings->max_size),
        .group = settings->group,
        .window_bytes = settings->window,
        .namespace = (namespace_t)settings->namespace,
        .client = presence->client,
        .signer = presence->signs ? &presence->signer : NULL,
    };

    for (size_t i = 0; i < settings->endpoint.count; i++)
        endpoints[i] = settings->endpoint.items[i];
    if (getrandom(&options.seed, sizeof options.seed, 0) != sizeof options.seed) options.seed = 1;
    if (load_open(&load, &options, &error) != OK) return dsn_fail(program.name, &error, ERR_CONFIG);
    while (!is_over(settings, started_us) && !load_lacks_namespace(load)) {
        load_run(load, 250);
        load_get_counters(load, &counters);
        if (isatty(STDERR_FILENO)) {
            fprintf(stderr, "\r\033[Ksent %" PRIu64 " | %.1fk tx/s", counters.sent,
                    (double)(counters.sent - seen) / 250.0);
            seen = counters.sent;
        }
    }
    if (isatty(STDERR_FILENO)) fprintf(stderr, "\n");
    load_finish(load, 5000);
    print_load(load, started_us, settings->json);
    load_get_counters(load, &counters);
    load_close(load);
    if (settings->namespace > 0 && counters.sent == 0) return EXIT_FAILURE;
    return counters.sent > 0 && counters.failed == counters.sent ? EXIT_FAILURE : EXIT_SUCCESS;
}

/* ---- single calls ---------------------------------------------------------------------------- */

#define ANSWER_MS 30000u

struct single {
    struct presence *presence;
    struct client *client;
    struct client_channel *channels[CONFIG_LIST_MAX];
    struct stats latency;
    uint64_t sent;
    uint64_t acknowledged;
    uint64_t failed;
    uint64_t lacking; /* answers in a row from servers that do not have the namespace */
};

/* A line for each step, as for a person who watches. */
static bool is_talkative(const struct settings *settings)
{
    return !settings->json && settings->rate == 0;
}

static void sleep_ms(const struct settings *settings, uint64_t started_us)
{
    uint64_t end = clock_now_us() + settings->sleep * 1000;
    while (clock_now_us() < end && !is_over(settings, started_us))
        usleep((useconds_t)u64_min(50000, end - clock_now_us()));
}

static uint32_t make_transaction(uint8_t *ret, const struct settings *settings, uint64_t now_ms)
{
    uint64_t span = settings->size > 0 ? 1 : settings->max_size - settings->min_size + 1;
    uint64_t random = 0;
    uint32_t size;

    CHECK(getrandom(&random, sizeof random, 0) == sizeof random);
    size = (uint32_t)((settings->size > 0 ? settings->size : settings->min_size) + random % span);
    for (uint32_t at = STAMP_BYTES; at < size;
         at += 256) /* getrandom gives up to 256 bytes whole */
        CHECK(getrandom(ret + at, size - at < 256 ? size - at : 256, 0) > 0);
    stamp_write(ret, now_ms);
    return size;
}

/* Its time counts from `due_us`. */
static void submit(struct single *single,
                   const struct settings *settings,
                   struct client_channel *channel,
                   uint64_t due_us)
{
    static uint8_t payload[TRANSACTION_BYTES_MAX];
    static uint8_t envelope[ENVELOPE_BYTES_MAX];
    static const enum client_level level_of[] = {CLIENT_LEVEL_PLAIN, CLIENT_LEVEL_ACCEPTED,
                                                 CLIENT_LEVEL_CERTIFIED, CLIENT_LEVEL_COMMITTED};
    const uint64_t late_us = clock_now_us() - due_us;
    const uint64_t due_ms = clock_wall_ms() - late_us / 1000;
    const uint32_t size = make_transaction(payload, settings, due_ms);
    struct bytes transaction = {payload, size};

    if (is_talkative(settings))
        printf("Sending transaction (size %u, timestamp %" PRIu64 " ms)\n", size, due_ms);
    if (single->presence->signs)
        transaction =
            (struct bytes){envelope, signer_wrap(&single->presence->signer, envelope, transaction)};
    single->sent++;
    const enum status status =
        client_submit(channel, level_of[settings->level], transaction.data, transaction.len,
                      ANSWER_MS, (void *)(uintptr_t)late_us);
    if (status != OK && (single->failed++ == 0 || settings->rate == 0))
        log_warn("spammer: %s", status_text(status));
}

static uint64_t unanswered(const struct single *single)
{
    return single->sent - single->acknowledged - single->failed;
}

/* Counts the next answer, if one comes in time. */
static void take_answer(struct single *single, const struct settings *settings, int timeout_ms)
{
    struct client_event *event = client_wait(single->client, timeout_ms);

    if (event == NULL) return;
    single->lacking = client_lacks_namespace(event) ? single->lacking + 1 : 0;
    if (event->code == CLIENT_OK) {
        single->acknowledged++;
        stats_add(&single->latency, (uintptr_t)event->user + event->elapsed_us);
        if (is_talkative(settings) && settings->level == LEVEL_COMMITTED)
            printf("Committed in pre-block %" PRIu64 " at position %u\n", event->receipt.index,
                   event->receipt.position);
        if (is_talkative(settings)) printf("Done. Sleep for %" PRIu64 "ms\n", settings->sleep);
    } else if (single->failed++ == 0 || settings->rate == 0) {
        log_warn("spammer: %s: %s", client_code_text(event->code), event->text);
    }
    client_event_free(single->client, event);
}

static void await_answers(struct single *single, const struct settings *settings)
{
    while (unanswered(single) > 0 && !interrupted)
        take_answer(single, settings, 100);
    if (unanswered(single) == 0) return;
    log_warn("spammer: interrupted before %" PRIu64 " answers", unanswered(single));
    single->failed += unanswered(single);
}

static void send_in_turn(struct single *single,
                         const struct settings *settings,
                         uint64_t started_us)
{
    if (is_talkative(settings)) printf("Connecting to %s...\n", settings->endpoint.items[0]);
    while (!is_over(settings, started_us)) {
        submit(single, settings, single->channels[0], clock_now_us());
        await_answers(single, settings);
        if (single->lacking > 0) break;
        if (settings->count > 0 && single->sent >= settings->count) break;
        sleep_ms(settings, started_us);
    }
}

/* Each when it is due, whatever became of those before. */
static void send_at_rate(struct single *single,
                         const struct settings *settings,
                         uint64_t started_us)
{
    while (!is_over(settings, started_us)) {
        /* Refusals come faster than acknowledgements, so only an idle client knows that all servers refuse. */
        if (single->acknowledged == 0 && single->lacking >= settings->endpoint.count) {
            await_answers(single, settings);
            if (single->acknowledged == 0) break;
        }
        const uint64_t due_us = started_us + single->sent * 1000000 / settings->rate;
        const uint64_t wait_us = u64_minus(due_us, clock_now_us());

        if (wait_us == 0)
            submit(single, settings, single->channels[single->sent % settings->endpoint.count],
                   due_us);
        take_answer(single, settings, (int)u64_min((wait_us + 999) / 1000, 100));
    }
    await_answers(single, settings);
}

static void print_single(const struct single *single, uint64_t started_us, bool json)
{
    double seconds = (double)(clock_now_us() - started_us) / 1e6;
    double p50 = (double)stats_percentile(&single->latency, 5000u) / 1000.0;
    double p95 = (double)stats_percentile(&single->latency, 9500u) / 1000.0;
    double p99 = (double)stats_percentile(&single->latency, 9900u) / 1000.0;
    double p999 = (double)stats_percentile(&single->latency, 9990u) / 1000.0;

    if (json)
        report_print_json((struct report_field[]){
            {"sent", report_count(single->sent)},
            {"acknowledged", report_count(single->acknowledged)},
            {"failed", report_count(single->failed)},
            {"seconds", report_real(seconds, 1000)},
            {"p50_ms", report_real(p50, 10)},
            {"p95_ms", report_real(p95, 10)},
            {"p99_ms", report_real(p99, 10)},
            {"p999_ms", report_real(p999, 10)},
            {NULL, NULL},
        });
    else if (single->acknowledged == 0)
        printf("sent %" PRIu64 ", acknowledged 0, failed %" PRIu64 " in %.1f s\n", single->sent,
               single->failed, seconds);
    else
        printf("sent %" PRIu64 ", acknowledged %" PRIu64 ", failed %" PRIu64
               " in %.1f s; acknowledgement p50 %.1f ms, p95 %.1f ms, p99 %.1f ms, p99.9 %.1f ms\n",
               single->sent, single->acknowledged, single->failed, seconds, p50, p95, p99, p999);
    fflush(stdout);
}

static int open_channels(struct single *single, const struct config_list *endpoints)
{
    struct error_line error;

    for (size_t i = 0; i < endpoints->count; i++) {
        if (connect_channel(&single->channels[i], single->client, endpoints->items[i], &error) !=
            OK)
            return dsn_fail(program.name, &error, ERR_CONFIG);
    }
    return CONFIG_RUN;
}

static int run_single(const struct settings *settings, struct presence *presence)
{
    static struct single single;

    single.presence = presence;
    single.client = presence->client;
    int code = open_channels(&single, &settings->endpoint);
    if (code == CONFIG_RUN) {
        const uint64_t started_us = clock_now_us();

        (settings->rate > 0 ? send_at_rate : send_in_turn)(&single, settings, started_us);
        print_single(&single, started_us, settings->json);
        code = single.sent > 0 && single.acknowledged == 0 ? EXIT_FAILURE : EXIT_SUCCESS;
    }
    for (size_t i = 0; i < settings->endpoint.count; i++)
        client_channel_close(single.channels[i]);
    return code;
}

/* Reads the files that say who we are; an exit code with the line printed when they do not. */
static int open_presence(struct presence *presence, struct settings *settings)
{
    struct error_line error;
    uint64_t largest = settings->size > 0 ? settings->size : settings->max_size;

    enum status status = connect_client(&presence->client, &CONNECT_FLAGS(settings), &error);
    if (status == OK)
        status =
            connect_find_members(&settings->endpoint, CONFIG_LIST_MAX, presence->client, &error);
    if (status != OK) return dsn_fail(program.name, &error, status);
    presence->signs = settings->sign_key[0] != '\0';
    if (!presence->signs) return CONFIG_RUN;
    if (largest > SIGNER_PAYLOAD_BYTES_MAX)
        return dsn_failf(program.name, ERR_CONFIG,
                         "--size, --max-size: at most 261996 bytes with --sign-key");
    if (signer_open(&presence->signer, settings->sign_key, settings->committee, &error) != OK)
        return dsn_fail(program.name, &error, ERR_CONFIG);
    signer_set_namespace(&presence->signer, (namespace_t)settings->namespace);
    return CONFIG_RUN;
}

static int run(struct settings *settings)
{
    static struct presence presence;
    const bool streams =
        settings->max_rate || (settings->rate > 0 && settings->level == LEVEL_PLAIN);
    int code = open_presence(&presence, settings);

    if (code == CONFIG_RUN)
        code = streams ? run_load(settings, &presence) : run_single(settings, &presence);
    client_close(presence.client);
    return code;
}

int main(int argc, char **argv)
{
    struct settings settings;
    struct sigaction action = {.sa_handler = on_signal};
    int code = config_start(&settings, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return dsn_finish(program.name, code);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (settings.min_size > settings.max_size)
        code = dsn_failf(program.name, ERR_CONFIG, "--min-size: is over --max-size");
    else if (settings.size > 0 && settings.size < STAMP_BYTES)
        code = dsn_failf(program.name, ERR_CONFIG,
                         "--size: expected at least 16 bytes, for the time stamp");
    else if (settings.endpoint.count == 0)
        code = dsn_failf(program.name, ERR_CONFIG, "--transactions-url: expected at least one");
    else
        code = run(&settings);
    config_free(&settings, &program);
    return dsn_finish(program.name, code);
}
