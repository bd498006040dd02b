/* dsn-sequencer: from certified pre-blocks to the rollup's inbox. */
#include <errno.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/access/access.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/directory.h"
#include "common/file.h"
#include "common/hangup.h"
#include "common/http/http.h"
#include "common/key_tables/key_tables.h"
#include "common/log.h"
#include "common/service/service.h"
#include "devnet/committee/mock_consensus.h"
#include "devnet/committee/mock_kernel.h"
#include "devnet/l1/local_rollup.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/api/http_api.h"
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
    struct local_rollup *rollup;
    bool rollup_failed;
    char directory[1024]; /* of the mocks, and of compiled kernels */
    char kernel_cache[1024 + 16];
    char state_directory[1024 + 16];
    char copy_directory[1024 + 16];
    char outcome_directory[1024 + 16];
    char calls_directory[1024 + 16];
    int scratch_lock; /* if `temporary` */
    bool temporary;   /* it is removed at the end */
    char kernel[2048];
    bool is_built;             /* and not packed: --kernel is under construction */
    bool is_wrapped;           /* that one */
    struct mock_kernel *watch; /* of it */
    struct engine *compiler;   /* of its next version, or NULL */
    bool again;                /* there is a new one */
    bool is_reloaded;          /* this run began with a new one */
};

/* The mock's log line says why. */
static void on_rollup_failed(void *context)
{
    struct program *program = context;

    program->rollup_failed = true;
    event_base_loopbreak(program->base);
}

static enum status parse_publisher(struct sequencer_options *options,
                                   const char *url,
                                   const struct tls_roots *roots,
                                   struct error_line *error)
{
    bool tls;
    enum status status =
        address_read_flag(&options->publisher, &tls, "--publisher-url", url, error);
    options->publisher_path = ""; /* the address carries the path */
    options->publisher_tls = tls ? roots : NULL;
    return status;
}

static bool is_set(const char *text)
{
    return text[0] != '\0';
}

/* The packed kernel must have been made for this committee and namespace. */
static enum status check_kernel(const char *path,
                                const struct committee *committee,
                                namespace_t ns,
                                struct error_line *error)
{
    static struct config config;
    struct error_line unread;
    uint8_t *data;
    size_t len;

    enum status status = kernel_file_read(&data, &len, path, &unread);
    if (status != OK) return error_line_set(error, file_blame(status), "--kernel: %s", unread.text);
    status = pack_read_config(&config, (struct bytes){data, len});
    free(data);
    if (status != OK)
        return error_line_set(error, ERR_CONFIG, "--kernel: %s: %s", path,
                              status == ERR_NOT_FOUND ? "not packed (dsn kernel pack)"
                                                      : status_text(status));
    if (config.namespace.number != ns)
        return error_line_set(error, ERR_CONFIG,
                              "--kernel: %s: packed for namespace %u; expected namespace %u", path,
                              config.namespace.number, ns);
    const struct digest id = namespace_chain_id(&committee->digest, ns);
    const bool is_same_chain = ns == 0 ? config.committee.epoch == committee->epoch
                                       : digest_equal(&config.namespace.chain_id, &id);
    const struct network_name found = network_name_of(&config.committee),
                              own = network_name_of(committee);
    struct error_line line = {"it is of another epoch"};
    if (ns > 0) line = (struct error_line){"it has another chain id"};
    if (network_name_check(&found, &own, "it", &line) == OK && is_same_chain) return OK;
    return error_line_set(error, ERR_CONFIG, "--kernel: %s: packed for another committee: %s", path,
                          line.text);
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
    if (!settings->mock_consensus && !settings->mock_rollup && !is_set(settings->kernel) &&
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

static enum status open_consensus(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    const struct members_options options = {
        .primaries = &settings->primary_node_url,
        .workers = &settings->worker_node_url,
        .own = &settings->own_node_url,
        .trusts_retired = settings->trust_retired_keys,
        .network = &program->network,
        .contents_only = true,
        .skips_handovers = true,
        .access = &program->client_access,
    };

    if (settings->mock_consensus && settings->namespace > 0)
        return error_line_set(
            error, ERR_CONFIG,
            "--namespace: unknown namespace %u; --mock-consensus has only namespace 0",
            settings->namespace);
    if (settings->mock_consensus && settings->own_node_url.count > 0)
        return error_line_set(error, ERR_CONFIG, "--own-node-url: --mock-consensus has no members");
    if (settings->mock_consensus) {
        program->start = &program->network.first.committee;
        return mock_consensus_open(&program->consensus, &program->network.first, program->base,
                                   program->directory, error);
    }
    if (!is_set(settings->committee))
        return error_line_set(error, ERR_CONFIG, "--committee: required without --mock-consensus");
    enum status status =
        handovers_load_network(&program->network, settings->committee, settings->namespace, error);
    if (status != OK) return file_blame(status);
    status = open_namespace(program, error);
    if (status != OK) return status;
    return consensus_client_open(&program->consensus, program->base, &options, error);
}

static enum status find_kernel(struct engine *engine,
                               const char *flag,
                               const char *kernel,
                               struct error_line *error)
{
    struct error_line unread;
    uint8_t *data;
    size_t len;
    engine_entry *entry;
    const char *reason;

    enum status status = kernel_file_read(&data, &len, kernel, &unread);
    if (status != OK) return error_line_set(error, file_blame(status), "%s: %s", flag, unread.text);
    status = engine_find(&entry, &reason, engine, (struct bytes){data, len});
    if (status != OK) (void)error_line_set(error, status, "%s: %s: %s", flag, kernel, reason);
    free(data);
    return status;
}

/* Before the sequencer serves, so that a kernel that cannot run ends the start. */
static enum status compile_kernel(struct program *program,
                                  const char *flag,
                                  const char *kernel,
                                  struct error_line *error)
{
    struct engine *engine = engine_new(program->kernel_cache);
    const enum status status = find_kernel(engine, flag, kernel, error);

    engine_close(engine);
    return status;
}

static enum status pack_mock_kernel(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    const struct config_namespace ns =
        pack_namespace(&program->network.first.committee, (namespace_t)settings->namespace);
    const struct mock_kernel_source source = {program->is_built ? settings->kernel : NULL,
                                              settings->parameters,
                                              settings->setup,
                                              settings->preimages,
                                              settings->wrapping,
                                              settings->kernel_state.count > 0};

    return mock_kernel_pack(&program->is_wrapped, program->kernel, &source, program->start, ns,
                            error);
}

/* Which packed kernel belongs here, if any; the mocks need one. */
static enum status open_kernel(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    const struct committee *committee = &program->network.first.committee;
    const namespace_t ns = (namespace_t)settings->namespace;
    enum status status = OK;

    if (is_set(program->directory))
        snprintf(program->kernel_cache, sizeof program->kernel_cache, "%s/kernels",
                 program->directory);
    if (is_set(settings->next_kernel))
        status = compile_kernel(program, "--next-kernel", settings->next_kernel, error);
    if (status != OK) return status;
    program->is_built = settings->mock_rollup && mock_kernel_is_built(settings->kernel);
    if (!program->is_built &&
        mock_kernel_refuse_wrapping(settings->setup, &settings->wrapping, error) != OK)
        return ERR_CONFIG;
    if (is_set(settings->kernel) && !program->is_built) {
        snprintf(program->kernel, sizeof program->kernel, "%s", settings->kernel);
    } else {
        if (!settings->mock_consensus && !settings->mock_rollup) return OK;
        snprintf(program->kernel, sizeof program->kernel, "%s/kernel.wasm", program->directory);
        status = pack_mock_kernel(program, error);
    }
    if (status == OK) status = check_kernel(program->kernel, committee, ns, error);
    return status == OK ? compile_kernel(program, "--kernel", program->kernel, error) : status;
}

static enum status open_mock_rollup(struct program *program,
                                    struct sequencer_options *options,
                                    struct error_line *error)
{
    const struct settings *settings = &program->settings;
    char directory[sizeof program->directory + 16];
    char journal[sizeof directory];
    char address[BASE58_TEXT_MAX];
    struct local_rollup_options mock = {
        .node = {.data_directory = directory,
                 .kernel = program->kernel,
                 .kernel_cache = program->kernel_cache,
                 .preimages = is_set(settings->preimages) ? settings->preimages : NULL,
                 .logs_debug = program->is_wrapped,
                 .slow_vm_fallback = program->is_wrapped, /* for a guest's extra stack */
                 .ledger.cement_levels = ROLLUP_FINALITY,
                 .batching_keys = settings->batching_keys},
        .address = {"127.0.0.1", (uint16_t)settings->mock_rollup_port},
        .any_host = settings->allow_any_host,
        .block_time_us = settings->block_time,
        .committee_path = settings->mock_consensus ? NULL : settings->committee,
        .asks_members = program->is_reloaded, /* a start must not wait for them */
        .network = options->committee->digest,
        .on_failed = on_rollup_failed,
        .context = program,
    };

    snprintf(directory, sizeof directory, "%s/rollup", program->directory);
    if (program->is_built) { /* another kernel, but the same rollup to who signs for it */
        /* Calls are signed for an address, so each namespace needs its own. */
        const struct digest id =
            namespace_chain_id(&options->committee->digest, options->namespace);

        scratch_delete_tree(directory);
        base58_encode(address, BASE58_ROLLUP, id.bytes);
        mock.node.rollup_address = address;
        snprintf(journal, sizeof journal, "%s/transfers.log", program->directory);
        mock.node.ledger.journal = journal;
    }
    enum status status = local_rollup_open(&program->rollup, program->base, &mock, error);
    if (status != OK) return status;
    options->rollup_node = mock.address;
    options->rollup_node.port = local_rollup_port(program->rollup);
    options->batcher = options->publisher = options->rollup_node;
    options->publisher_path = "/publisher/1"; /* its separate node for DAL slots */
    return OK;
}

static enum status open_rollup(struct program *program,
                               struct sequencer_options *options,
                               struct error_line *error)
{
    const struct settings *settings = &program->settings;
    bool tls;

    if (settings->mock_rollup) return open_mock_rollup(program, options, error);
    enum status status = address_read_flag(&options->rollup_node, &tls, "--rollup-node-url",
                                           settings->rollup_node_url, error);
    if (status == OK && tls) options->rollup_node_tls = program->client_access.roots;
    options->batcher = options->rollup_node;
    options->batcher_tls = options->rollup_node_tls;
    if (status == OK && is_set(settings->batcher_url)) {
        status = address_read_flag(&options->batcher, &tls, "--batcher-url", settings->batcher_url,
                                   error);
        options->batcher_tls = tls ? program->client_access.roots : NULL;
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
    bool tls;

    if (!has_accounts && !is_set(settings->l1_node_url)) return OK;
    const enum status status =
        address_read_flag(&options->l1_node, &tls, "--l1-node-url", url, error);
    if (status != OK) return status;
    if (tls) options->l1_node_tls = program->client_access.roots;
    const struct balance_options balance = {options->l1_node, options->l1_node_tls,
                                            &settings->fee_accounts};
    if (has_accounts) program->balance = balance_open(program->base, &balance);
    return OK;
}

static bool uses_tls(const struct settings *settings)
{
    return client_access_any_tls(&settings->primary_node_url) ||
           client_access_any_tls(&settings->worker_node_url) ||
           client_access_any_tls(&settings->own_node_url) ||
           strncmp(settings->rollup_node_url, "https://", 8) == 0 ||
           strncmp(settings->batcher_url, "https://", 8) == 0 ||
           strncmp(settings->l1_node_url, "https://", 8) == 0 ||
           strncmp(settings->publisher_url, "https://", 8) == 0;
}

/* Reads the files of both sides: who may come to us, and how we come to others. */
static enum status open_access(struct program *program,
                               const struct address *address,
                               struct error_line *error)
{
    const struct settings *settings = &program->settings;
    char text[ADDRESS_TEXT_BYTES_MAX];

    address_format(text, address);
    const enum status status = service_open_access(&program->access, &settings->access,
                                                   (namespace_t)settings->namespace, text, error);
    if (status != OK) return status;
    return client_access_load(&program->client_access, uses_tls(settings), settings->tls_ca,
                              "--node-token-file", settings->node_token_file, error);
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
        .publisher_path = "",
        .outcome_bytes_max = settings->outcome_bytes,
    };
    struct address address;

    if (settings->sequencers > 1 && settings->node_id > settings->sequencers)
        return error_line_set(error, ERR_CONFIG, "--node-id: %u, but --sequencers is %u",
                              settings->node_id, settings->sequencers);
    if (settings->sequencers == 1) options.self = 0;
    program->base = base;
    enum status status = service_read_address(&address, names_given("--http-listen").text,
                                              settings->rpc_addr, settings->rpc_port, error);
    if (status == OK) status = open_access(program, &address, error);
    if (status == OK) status = open_wakeups(&options.wakeups, settings, error);
    if (status == OK) status = open_directory(program, error);
    if (status == OK && is_set(settings->preimages))
        status = preimages_open(&program->preimages, settings->preimages, NULL, error);
    if (status == OK) status = open_consensus(program, error);
    if (status == OK) status = open_kernel(program, error);
    if (status == OK) status = open_rollup(program, &options, error);
    if (status == OK) status = open_l1(program, &options, error);
    if (status != OK) return status;
    if (program->is_wrapped) options.kernel_is_pinned = false; /* its author tries upgrades */
    options.consensus = program->consensus;
    options.balance = program->balance;
    options.preimages = program->preimages;
    if (program->kernel_cache[0] != '\0') options.kernel_cache = program->kernel_cache;
    snprintf(program->state_directory, sizeof program->state_directory, "%s/optimistic",
             program->directory);
    (void)snprintf(program->copy_directory, sizeof program->copy_directory, "%s/optimistic.part",
                   program->directory);
    snprintf(program->outcome_directory, sizeof program->outcome_directory, "%s/outcomes",
             program->directory);
    (void)snprintf(program->calls_directory, sizeof program->calls_directory, "%s/calls",
                   program->directory);
    /* A kernel under construction gets a new rollup at each start. */
    if (is_set(settings->data_dir) && !program->is_built) {
        options.state_directory = program->state_directory;
        options.copy_directory = program->copy_directory;
        options.outcome_directory = program->outcome_directory;
        options.calls_directory = program->calls_directory;
    }
    program->sequencer = sequencer_open(program->base, &options);
    const struct http_api_options api = {settings->allow_any_host, settings->legacy_replies,
                                         settings->max_subkeys};
    status = http_api_open(&program->api, program->base, &address, program->sequencer,
                           &program->access, api, error);
    return status == OK ? OK : ERR_IO;
}

/* The old kernel serves until the new one is in the cache, where the next start finds it. */
static bool on_new_kernel(void *context)
{
    struct program *program = context;
    struct error_line error;

    if (program->compiler == NULL) program->compiler = engine_new(program->kernel_cache);
    if (engine_is_compiling(program->compiler)) return false;
    engine_use_thread(program->compiler);
    enum status status = pack_mock_kernel(program, &error);
    if (status == OK) status = find_kernel(program->compiler, "--kernel", program->kernel, &error);
    if (status == ENGINE_COMPILING) return false;
    engine_close(program->compiler);
    program->compiler = NULL;
    if (status != OK) {
        log_error("%s; going on with the one before it", error.text);
        return true;
    }
    log_info("sequencer: a new kernel gets all transactions again");
    program->again = true;
    event_base_loopbreak(program->base);
    return true;
}

static void close_program(void *context)
{
    struct program *program = context;

    mock_kernel_close(program->watch);
    engine_close(program->compiler);
    http_api_close(program->api);
    server_access_close(&program->access);
    sequencer_close(program->sequencer);
    balance_close(program->balance);
    preimages_close(program->preimages);
    consensus_close(program->consensus);
    local_rollup_close(program->rollup);
    client_access_clear(&program->client_access);
    if (program->temporary) scratch_close(program->scratch_lock, program->directory);
}

static int run(void *context)
{
    struct program *program = context;
    const struct service_reload reload = {.access = &program->access};

    if (program->is_built)
        program->watch =
            mock_kernel_watch(program->base, program->settings.kernel, on_new_kernel, program);
    service_serve(program->base, &reload, "sequencer: API on port %u", http_api_port(program->api));
    if (program->rollup_failed || sequencer_has_stopped(program->sequencer)) return EXIT_FAILURE;
    if (!program->again) log_info("sequencer: stopped");
    return EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
    static struct program program; /* large */
    const struct service service = {settings_program.name, open_program, run, close_program};
    struct settings settings = {0};

    hangup_defer();
    int code = config_start(&settings, NULL, &settings_program, argc, argv);
    if (code != CONFIG_RUN) return code;
    hangup_choose(service_has_access_files(&settings.access));
    crypto_set_recall(key_tables_recall,
                      NULL); /* the loop checks a certificate for each pre-block */
    do {
        const bool is_reloaded = program.again;

        memset(&program, 0, sizeof program);
        program.is_reloaded = is_reloaded;
        program.settings = settings;
        code = service_run(&service, &program);
    } while (code == EXIT_SUCCESS && program.again);
    config_free(&settings, &settings_program);
    return code;
}
