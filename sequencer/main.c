/* dsn-sequencer: from certified pre-blocks to the rollup's inbox. */
#include <errno.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/access/access.h"
#include "common/config/alarm_file.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/directory.h"
#include "common/file.h"
#include "common/hangup.h"
#include "common/http/http.h"
#include "common/key_tables/key_tables.h"
#include "common/log.h"
#include "common/service/service.h"
#include "devnet/mocks/mocks.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/api/http_api.h"
#include "sequencer/kernel_flag.h"
#include "sequencer/scratch.h"
#include "sequencer/sequencer.h"
#include "sequencer/settings.h"
#include "sequencer/source/source.h"

struct program {
    struct settings settings;
    struct event_base *base;
    struct network network;
    const struct committee *start; /* of the namespace; NULL if no member could be asked */
    struct consensus *consensus;
    struct balance *balance;
    struct preimages *preimages;
    struct sequencer *sequencer;
    struct http_api *api;
    struct server_access access;        /* to us */
    struct client_access client_access; /* of us to others */
    struct mocks *mocks;
    char directory[MOCKS_DIRECTORY_BYTES]; /* of the mocks, and of compiled kernels */
    char kernel_cache[1024 + 16];
    char state_directory[1024 + 16];
    char copy_directory[1024 + 16];
    char outcome_directory[1024 + 16];
    char calls_directory[1024 + 16];
    char fees_path[1024 + 16];
    struct spending earlier_fees;
    int scratch_lock; /* if `temporary` */
    bool has_unstored_alarm;
    bool temporary; /* it is removed at the end */
};

static enum status parse_publisher(struct sequencer_options *options,
                                   const char *url,
                                   const struct tls_roots *roots,
                                   struct error_line *error)
{
    enum status status = url_read_flag(&options->publisher, "--publisher-url", url, error);
    options->publisher_tls = options->publisher.is_https ? roots : NULL;
    return status;
}

static bool is_set(const char *text)
{
    return text[0] != '\0';
}

/* The directory of the mocks: the one asked for, or a temporary one. */
static enum status open_directory(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;

    if (is_set(settings->data_dir)) {
        if (strlen(settings->data_dir) >= sizeof program->directory)
            return error_line_set(error, ERR_CONFIG, "--data-dir: too long");
        memcpy(program->directory, settings->data_dir, strlen(settings->data_dir) + 1);
        if (directory_make(program->directory, 0755)) return OK;
        return error_line_set(error, file_blame(ERR_IO), "--data-dir: %s: %s", program->directory,
                              strerror(errno));
    }
    if (!mocks_are_used(program->mocks) && !is_set(settings->kernel) &&
        !is_set(settings->next_kernel))
        return OK;
    program->scratch_lock = scratch_open(program->directory, sizeof program->directory);
    if (program->scratch_lock < 0)
        return error_line_set(error, ERR_IO, "%s: %s", program->directory, strerror(errno));
    program->temporary = true;
    return OK;
}

/* Only a mock rollup needs the members' answer. Otherwise their gRPC ports refuse an unknown namespace later. */
static enum status open_namespace(struct program *program, struct error_line *error)
{
    const namespace_t ns = (namespace_t)program->settings.namespace;

    const enum status status = namespace_start(&program->start, &program->network, ns, error);
    if (status != ERR_IO || program->settings.mock_rollup) return status;
    log_warn("%s; continuing", error->text);
    return OK;
}

static bool uses_tls(const struct settings *settings)
{
    return client_access_any_tls(&settings->export_url) ||
           client_access_any_tls(&settings->transactions_url) ||
           client_access_any_tls(&settings->own_node_url) ||
           strncmp(settings->rollup_node_url, "https://", 8) == 0 ||
           strncmp(settings->batcher_url, "https://", 8) == 0 ||
           strncmp(settings->l1_node_url, "https://", 8) == 0 ||
           strncmp(settings->publisher_url, "https://", 8) == 0;
}

static enum status open_consensus(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    const struct members_options options = {
        .primaries = &settings->export_url,
        .workers = &settings->transactions_url,
        .own = &settings->own_node_url,
        .trusts_retired = settings->trust_retired_keys,
        .network = &program->network,
        .contents_only = true,
        .skips_handovers = true,
        .access = &program->client_access,
        .checks_reading = true,
        .checks_submitting = true,
        .tls = settings->members_tls || (is_set(settings->tls_ca) && !uses_tls(settings)),
    };

    enum status status = mocks_open_committee(program->mocks, &program->consensus, error);
    if (status != OK) return status;
    if (program->consensus != NULL) {
        program->start = &program->network.first.committee;
        return OK;
    }
    if (!is_set(settings->committee))
        return error_line_set(error, ERR_CONFIG, "--committee: required without --mock-consensus");
    status =
        handovers_load_network(&program->network, settings->committee, settings->namespace, error);
    if (status != OK) return file_blame(status);
    status = open_namespace(program, error);
    if (status != OK) return status;
    return consensus_client_open(&program->consensus, program->base, &options, error);
}

/* Which packed kernel belongs here, if any; the mocks need one. */
static enum status open_kernel(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    const char *cache = program->kernel_cache, *kernel = "";
    enum status status = OK;

    if (is_set(program->directory))
        snprintf(program->kernel_cache, sizeof program->kernel_cache, "%s/kernels",
                 program->directory);
    if (is_set(settings->next_kernel))
        status = kernel_flag_compile(cache, "--next-kernel", settings->next_kernel, error);
    if (status == OK) status = mocks_pack_kernel(program->mocks, &kernel, program->start, error);
    if (status != OK || !is_set(kernel)) return status;
    status = kernel_flag_check(kernel, &program->network.first.committee,
                               (namespace_t)settings->namespace, error);
    return status == OK ? kernel_flag_compile(cache, "--kernel", kernel, error) : status;
}

/* Only with --data-dir does anything outlast the process. */
static void name_stores(struct program *program, struct sequencer_options *options)
{
    if (program->kernel_cache[0] != '\0') options->kernel_cache = program->kernel_cache;
    if (!is_set(program->settings.data_dir)) return;
    snprintf(program->state_directory, sizeof program->state_directory, "%s/optimistic",
             program->directory);
    (void)snprintf(program->copy_directory, sizeof program->copy_directory, "%s/optimistic.part",
                   program->directory);
    snprintf(program->outcome_directory, sizeof program->outcome_directory, "%s/outcomes",
             program->directory);
    (void)snprintf(program->calls_directory, sizeof program->calls_directory, "%s/calls",
                   program->directory);
    options->state_directory = program->state_directory;
    options->copy_directory = program->copy_directory;
    options->outcome_directory = program->outcome_directory;
    options->calls_directory = program->calls_directory;
}

static enum status read_fees(struct program *program,
                             struct sequencer_options *options,
                             struct error_line *error)
{
    if (!is_set(program->settings.data_dir) || program->settings.budget_tez == 0) return OK;
    (void)snprintf(program->fees_path, sizeof program->fees_path, "%s/" SPENDING_FILE,
                   program->directory);
    options->fees_path = program->fees_path;
    options->earlier_fees = &program->earlier_fees;
    return spending_read(&program->earlier_fees, program->fees_path, error);
}

static enum status open_rollup(struct program *program,
                               struct sequencer_options *options,
                               struct error_line *error)
{
    const struct settings *settings = &program->settings;

    if (settings->mock_rollup) return mocks_open_rollup(program->mocks, options, error);
    enum status status =
        url_read_flag(&options->rollup_node, "--rollup-node-url", settings->rollup_node_url, error);
    if (status == OK && options->rollup_node.is_https)
        options->rollup_node_tls = program->client_access.roots;
    options->batcher = options->rollup_node;
    options->batcher_tls = options->rollup_node_tls;
    if (status == OK && is_set(settings->batcher_url)) {
        status = url_read_flag(&options->batcher, "--batcher-url", settings->batcher_url, error);
        options->batcher_tls = options->batcher.is_https ? program->client_access.roots : NULL;
    }
    options->publisher = options->batcher;
    options->publisher_tls = options->batcher_tls;
    if (status != OK || !is_set(settings->publisher_url)) return status;
    return parse_publisher(options, settings->publisher_url, program->client_access.roots, error);
}

static enum status open_l1(struct program *program,
                           struct sequencer_options *options,
                           struct error_line *error)
{
    const struct settings *settings = &program->settings;
    const bool has_accounts = settings->fee_accounts.count > 0;
    const char *url = is_set(settings->l1_node_url) ? settings->l1_node_url : L1_NODE_URL_LOCAL;

    if (!has_accounts && !is_set(settings->l1_node_url)) return OK;
    const enum status status = url_read_flag(&options->l1_node, "--l1-node-url", url, error);
    if (status != OK) return status;
    if (options->l1_node.is_https) options->l1_node_tls = program->client_access.roots;
    const struct balance_options balance = {options->l1_node, options->l1_node_tls,
                                            &settings->fee_accounts};
    if (has_accounts) program->balance = balance_open(program->base, &balance);
    return OK;
}

/* Reads the files of both sides: who may come to us, and how we come to others. */
static enum status open_access(struct program *program,
                               const struct address *address,
                               struct error_line *error)
{
    const struct settings *settings = &program->settings;
    char text[ADDRESS_TEXT_BYTES_MAX];

    address_format(text, address);
    enum status status = service_open_access(&program->access, &settings->access,
                                             (namespace_t)settings->namespace, text, error);
    if (status != OK) return status;
    status = client_access_load(&program->client_access, uses_tls(settings), settings->tls_ca,
                                "--node-token-file", settings->node_token_file, error);
    if (status != OK) return status;
    return client_access_add_key(&program->client_access, settings->client_key, error);
}

static enum status open_wakeups(struct wakeups_settings *wakeups,
                                const struct settings *settings,
                                struct error_line *error)
{
    uint8_t seed[KEY_SEED_BYTES];
    struct error_line unread;

    wakeups->interval_us = settings->wakeup_interval;
    wakeups->has_key = is_set(settings->wakeup_key);
    if (!wakeups->has_key) return OK;
    const enum status status = key_file_read(seed, settings->wakeup_key, &unread);
    if (status != OK)
        return error_line_set(error, file_blame(status), "--wakeup-key: %s", unread.text);
    crypto_key_pair(&wakeups->key, &wakeups->secret, seed);
    return OK;
}

static void keep_alarm(void *context, const char *text)
{
    struct program *program = context;

    if (is_set(program->settings.data_dir))
        alarm_file_write(program->directory, 0, text);
    else
        program->has_unstored_alarm = true;
}

static enum status check_alarm(const struct program *program, struct error_line *error)
{
    struct stored_alarm alarm;

    if (!is_set(program->settings.data_dir) || alarm_file_read(&alarm, program->directory) != OK)
        return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%.200s: has stopped with a safety alarm: %s. Remove its cause "
                          "(docs/operate/runbook.md#safety-alarms), then delete the file \"alarm\"",
                          program->directory, alarm.reason);
}

static enum status open_program(void *context, struct event_base *base, struct error_line *error)
{
    struct program *program = context;
    const struct settings *settings = &program->settings;
    struct sequencer_options options = {
        .committee = &program->network.first.committee,
        .namespace = (namespace_t)settings->namespace,
        .own_urls = settings->own_node_url,
        .batching_keys = settings->batching_keys,
        .pressure = {settings->backlog_levels, settings->budget_tez, settings->batching_keys},
        .kernel_state = settings->kernel_state,
        .kernel_is_pinned = is_set(settings->kernel),
        .sequencers = settings->sequencers,
        .self = settings->node_id - 1,
        .outcome_bytes_max = settings->outcome_bytes,
        .rebuilds_outcomes = settings->rebuild_outcomes,
        .on_alarm = keep_alarm,
        .context = program,
    };
    const struct address address = settings->http_listen;

    if (settings->sequencers > 1 && settings->node_id > settings->sequencers)
        return error_line_set(error, ERR_CONFIG, "--node-id: %u, but --sequencers is %u",
                              settings->node_id, settings->sequencers);
    if (settings->sequencers == 1) options.self = 0;
    program->base = base;
    mocks_begin(program->mocks, (struct mocks_run){base, program->directory, program->kernel_cache,
                                                   &program->network});
    enum status status = open_access(program, &address, error);
    if (status == OK) status = open_wakeups(&options.wakeups, settings, error);
    if (status == OK) status = open_directory(program, error);
    if (status == OK) status = check_alarm(program, error);
    if (status == OK && is_set(settings->preimages))
        status = preimages_open(&program->preimages, settings->preimages, NULL, error);
    if (status == OK) status = open_consensus(program, error);
    if (status == OK) status = open_kernel(program, error);
    name_stores(program, &options);
    if (status == OK) status = read_fees(program, &options, error);
    if (status == OK) status = open_rollup(program, &options, error);
    if (status == OK) status = open_l1(program, &options, error);
    if (status != OK) return status;
    options.consensus = program->consensus;
    options.balance = program->balance;
    options.preimages = program->preimages;
    program->sequencer = sequencer_open(program->base, &options);
    const struct http_api_options api = {settings->allow_any_host, settings->max_subkeys};
    status = http_api_open(&program->api, program->base, &address, program->sequencer,
                           &program->access, api, error);
    return status == OK ? OK : ERR_IO;
}

static void close_program(void *context)
{
    struct program *program = context;

    http_api_close(program->api);
    server_access_close(&program->access);
    sequencer_close(program->sequencer);
    balance_close(program->balance);
    preimages_close(program->preimages);
    consensus_close(program->consensus);
    mocks_close(program->mocks);
    network_close(&program->network);
    client_access_clear(&program->client_access);
    if (program->temporary) scratch_close(program->scratch_lock, program->directory);
}

static int run(void *context)
{
    struct program *program = context;
    const struct service_reload reload = {.access = &program->access};

    mocks_serve(program->mocks, program->sequencer);
    service_serve(program->base, &reload, "sequencer: API on port %u", http_api_port(program->api));
    const enum mocks_end end = mocks_end(program->mocks);
    if (program->has_unstored_alarm) return EXIT_USAGE; /* which the units do not restart */
    if (end == MOCKS_END_FAILED || sequencer_has_stopped(program->sequencer)) return EXIT_FAILURE;
    if (end == MOCKS_END_NONE) log_info("sequencer: stopped");
    return EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
    static struct program program; /* large */
    const struct service service = {settings_program.name, open_program, run, close_program};
    struct settings given = {0};

    hangup_defer();
    int code = config_start(&given, NULL, &settings_program, argc, argv);
    if (code != CONFIG_RUN) return code;
    static char local_committee[] = LOCAL_COMMITTEE;
    struct settings settings = given;
    if (given.mock_rollup && !given.mock_consensus && !is_set(given.committee))
        settings.committee = local_committee;
    hangup_choose(service_has_access_files(&settings.access));
    crypto_set_recall(key_tables_recall,
                      NULL); /* the loop checks a certificate for each pre-block */
    struct mocks *mocks = mocks_new(&settings);
    do {
        memset(&program, 0, sizeof program);
        program.settings = settings;
        program.mocks = mocks;
        code = service_run(&service, &program);
    } while (code == EXIT_SUCCESS && mocks_end(mocks) == MOCKS_END_RELOAD);
    mocks_free(mocks);
    config_free(&given, &settings_program);
    return code;
}
