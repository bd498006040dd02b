/* dsn snapshot fetch: the archive of a new replica, from the running ones. */
#include <event2/event.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/connect.h"
#include "cli/dsn.h"
#include "cli/snapshot/archive_copy.h"
#include "cli/snapshot/staging.h"
#include "common/clock.h"
#include "common/config/fields.h"
#include "common/log.h"

struct settings {
    struct config_list endpoint;
    char *committee;
    uint32_t namespace;
    char *data_dir;
    uint64_t keep_bytes;
    uint64_t timeout;
    uint64_t wait;
    bool first_replica;
    char *tls_ca;
    char *token_file;
};

#define FIELD(member) offsetof(struct settings, member)

static const struct config_field fields[] = {
    {"export_url", CONFIG_LIST, FIELD(endpoint), NULL, 0, 0, NULL,
     "export ports of other observers, or of their load balancer, in failover order", 'e'},
    COMMITTEE_FIELD(struct settings, committee),
    NAMESPACE_FIELD(struct settings),
    {"data_dir", CONFIG_STRING, FIELD(data_dir), NULL, 0, 0, NULL,
     "archive directory to create; an existing archive is left as it is", 0},
    {"keep_bytes", CONFIG_SIZE, FIELD(keep_bytes), "64GiB", 0, 0, NULL,
     "delete the oldest pre-blocks when the archive exceeds this size; 0: no limit", 0},
    {"timeout", CONFIG_DURATION, FIELD(timeout), "10s", 100000, 3600000000, NULL,
     "go to the next endpoint after this time without a pre-block", 0},
    {"wait", CONFIG_DURATION, FIELD(wait), "30s", 0, 0, NULL,
     "try the endpoints again until none has made progress for this time", 0},
    {"first_replica", CONFIG_BOOL, FIELD(first_replica), "false", 0, 0, NULL,
     "succeed without an archive if no endpoint is ready; the observer then starts from the "
     "members",
     0},
    CLIENT_ACCESS_FIELDS(struct settings),
};

static const struct config_program program = {
    .name = "dsn snapshot fetch",
    .about = "Creates an observer's archive from a verified snapshot of another observer's. The "
             "archive appears whole or not at all.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

struct fetch {
    struct settings settings;
    struct network network;
    struct client_access access;
    struct staging staging;
    struct event_base *base;
    struct archive *archive;
    bool has_source; /* some endpoint has named its tip */
    bool is_complete;
    size_t refusals;           /* in this round of the endpoints */
    struct error_line refusal; /* the last one */
    struct error_line error;
};

static void on_signal(evutil_socket_t number, short what, void *context)
{
    struct fetch *fetch = context;

    (void)what;
    (void)error_line_set(&fetch->error, ERR_IO, "stopped by signal %d", number);
    event_base_loopbreak(fetch->base);
}

static bool has_ended(const struct fetch *fetch)
{
    return fetch->is_complete || fetch->error.text[0] != '\0';
}

static void try_endpoint(struct fetch *fetch, char *url)
{
    const struct config_list urls = {.items = {url}, .count = 1};
    /* Members may keep less history than the replicas, so they must not stand in for one. */
    const struct members_options source = {
        .primaries = &urls,
        .named_only = true,
        .network = &fetch->network,
        .access = &fetch->access,
    };
    const enum archive_copied result =
        archive_copy(fetch->archive, fetch->base, &source, fetch->settings.timeout, &fetch->error);

    if (result == ARCHIVE_COPY_REFUSED) {
        /* Another endpoint may still serve. */
        (void)error_line_set(&fetch->refusal, ERR_CONFIG,
                             "--export-url %s: %s; check --namespace, --committee and --token-file",
                             url, fetch->error.text);
        fetch->error.text[0] = '\0';
        if (++fetch->refusals < fetch->settings.endpoint.count)
            log_warn("snapshot: %s", fetch->refusal.text);
        return;
    }
    fetch->is_complete = result == ARCHIVE_COPY_COMPLETE;
    if (result != ARCHIVE_COPY_NO_TIP) fetch->has_source = true;
    if (has_ended(fetch)) return;
    if (result == ARCHIVE_COPY_NO_TIP)
        log_warn("snapshot: %s is down or behind", url);
    else
        log_warn("snapshot: %s gave no valid pre-block after %" PRIu64, url,
                 archive_last(fetch->archive));
}

static void try_endpoints(struct fetch *fetch)
{
    const struct settings *settings = &fetch->settings;
    uint64_t progress_us = clock_now_us();

    for (;;) {
        const uint64_t before = archive_last(fetch->archive);

        fetch->refusals = 0;
        for (size_t i = 0; i < settings->endpoint.count && !has_ended(fetch); i++)
            try_endpoint(fetch, settings->endpoint.items[i]);
        if (archive_last(fetch->archive) > before) progress_us = clock_now_us();
        if (fetch->refusals == settings->endpoint.count) return;
        if (has_ended(fetch) || clock_now_us() - progress_us >= settings->wait) return;
        event_base_loopexit(fetch->base, &(struct timeval){.tv_sec = 1});
        event_base_dispatch(fetch->base);
    }
}

static enum status open_archive(struct fetch *fetch)
{
    const struct archive_options options = {
        .directory = fetch->staging.path,
        .bytes_max = fetch->settings.keep_bytes,
        .network = &fetch->network,
    };
    return archive_open(&fetch->archive, &options, &fetch->error);
}

static bool close_archive(struct fetch *fetch)
{
    const bool is_written = archive_close(fetch->archive);

    fetch->archive = NULL;
    return is_written;
}

static enum status publish(struct fetch *fetch)
{
    const uint64_t first = archive_first(fetch->archive), last = archive_last(fetch->archive);

    if (!close_archive(fetch))
        return error_line_set(&fetch->error, ERR_IO, "%s: cannot be written", fetch->staging.path);
    if (staging_publish(&fetch->staging, &fetch->error) != OK) return ERR_IO;
    if (last == 0)
        printf("the network has no pre-block yet\n");
    else
        printf("pre-blocks %" PRIu64 " to %" PRIu64 " fetched\n", first, last);
    return OK;
}

static enum status fill(struct fetch *fetch)
{
    try_endpoints(fetch);
    if (fetch->error.text[0] != '\0') return ERR_IO;
    if (fetch->is_complete) return publish(fetch);
    if (fetch->has_source)
        return error_line_set(&fetch->error, ERR_IO, "--export-url: none completed the snapshot");
    if (fetch->refusals > 0) { /* so a replica exists, and this one is not the first */
        fetch->error = fetch->refusal;
        return ERR_IO;
    }
    if (!fetch->settings.first_replica)
        return error_line_set(
            &fetch->error, ERR_IO,
            "--export-url: none is ready; if no replica exists yet, add --first-replica");
    printf("no endpoint is ready: the first replica starts from the members\n");
    return OK;
}

/* Every RocksDB has this file. */
static bool has_archive(const char *directory)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/CURRENT", directory);
    return access(path, F_OK) == 0;
}

static enum status check_endpoints(const struct config_list *urls, struct error_line *error)
{
    struct url url;

    for (size_t i = 0; i < urls->count; i++)
        if (url_read_flag(&url, "--export-url", urls->items[i], error) != OK) return ERR_CONFIG;
    return OK;
}

static enum status run(struct fetch *fetch)
{
    const struct settings *settings = &fetch->settings;
    struct error_line *error = &fetch->error;

    enum status status = check_endpoints(&settings->endpoint, error);
    if (status == OK)
        status = handovers_load_network(&fetch->network, settings->committee, settings->namespace,
                                        error);
    if (status == OK)
        status = client_access_load(&fetch->access, client_access_any_tls(&settings->endpoint),
                                    settings->tls_ca, "--token-file", settings->token_file, error);
    if (status == OK) status = archive_check_directory(settings->data_dir, true, error);
    if (status != OK) return ERR_CONFIG;
    if (has_archive(settings->data_dir)) {
        const struct directory_label label = {settings->data_dir, "archive", ARCHIVE_VERSION,
                                              fetch->network.lineage};

        if (directory_label_check(&label, error) == ERR_CONFIG) return ERR_CONFIG;
        printf("%s has an archive already\n", settings->data_dir);
        return OK;
    }
    status = staging_open(&fetch->staging, settings->data_dir, error);
    if (status == OK) status = open_archive(fetch);
    if (status == OK) status = fill(fetch);
    close_archive(fetch);
    staging_close(&fetch->staging);
    return status;
}

int dsn_snapshot_fetch(int argc, char **argv)
{
    static struct fetch fetch; /* large */
    const int code = config_start(&fetch.settings, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    (void)signal(SIGPIPE, SIG_IGN);
    fetch.base = event_base_new();
    CHECK(fetch.base != NULL);
    struct event *terminate = evsignal_new(fetch.base, SIGTERM, on_signal, &fetch);
    struct event *interrupt = evsignal_new(fetch.base, SIGINT, on_signal, &fetch);
    CHECK(terminate != NULL && interrupt != NULL);
    event_add(terminate, NULL);
    event_add(interrupt, NULL);
    const enum status status = run(&fetch);
    event_free(terminate);
    event_free(interrupt);
    event_base_free(fetch.base);
    client_access_clear(&fetch.access);
    network_close(&fetch.network);
    config_free(&fetch.settings, &program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program.name, &fetch.error, status);
}
