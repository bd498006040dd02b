/* dsn-observer: what a network does, for everybody to see, find and check. */
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/config/fields.h"
#include "common/file.h"
#include "common/hangup.h"
#include "common/log.h"
#include "common/service/service.h"
#include "consensus/api/api.h"
#include "observer/web/web.h"

struct settings {
    char *committee;
    uint32_t namespace;
    struct config_list export_url;
    struct config_list transactions_url;
    char *sequencer_url;
    bool require_sequencer;
    char *public_rollup_node_url;
    char *data_dir;
    char *from_id;
    uint64_t keep_bytes;
    uint64_t keep;
    char *ipfs_api;
    char *ipfs_token_file;
    char *export_listen;
    struct config_switch grpc_proxy;
    uint32_t readers;
    bool replica;
    struct address http_listen;
    bool allow_any_host;
    struct service_access_flags access;
    bool trust_retired_keys;
    bool detect_conflicts;
    char *tls_ca;
    bool members_tls;
    char *node_token_file;
    char *client_key;
    char *sequencer_token_file;
};

#define FIELD(member) .offset = offsetof(struct settings, member)

static const struct config_field fields[] = {
    COMMITTEE_FIELD(struct settings, committee),
    NAMESPACE_FIELD(struct settings),
    {"export_url", CONFIG_LIST, FIELD(export_url), "", 0, 0, NULL,
     "export ports of members or other observers, in failover order; default: those in the "
     "committee file",
     0},
    {"transactions_url", CONFIG_LIST, FIELD(transactions_url), "", 0, 0, NULL,
     "transaction ports of members; default: those in the committee file", 0},
    {"sequencer_url", CONFIG_STRING, FIELD(sequencer_url), "", 0, 0, NULL,
     "comma-separated sequencers that check submissions and serve the rollup's state, in failover "
     "order; empty: none",
     0},
    {"require_sequencer", CONFIG_BOOL, FIELD(require_sequencer), "true", 0, 0, NULL,
     "send submissions only through the sequencer, or without --sequencer-url take them only from "
     "this machine and with --accepted-tokens; false: strangers may reach the members unchecked, "
     "unless the kernel is known to record outcomes",
     0},
    {"public_rollup_node_url", CONFIG_STRING, FIELD(public_rollup_node_url), "", 0, 0, NULL,
     "URL of a rollup node that clients may use, published in /v1/rollup; empty: none", 0},
    {"data_dir", CONFIG_STRING, FIELD(data_dir), NULL, 0, 0, NULL,
     "directory of the archive; created if missing", 0},
    {"from_id", CONFIG_STRING, FIELD(from_id), "0", 0, 0, NULL,
     "start an empty archive after this pre-block; tip: start at the newest one", 0},
    {"trust_retired_keys", CONFIG_BOOL, FIELD(trust_retired_keys), "false", 0, 0, NULL,
     "accept pre-blocks that the keys of an earlier committee could have forged; use it only with "
     "servers that you trust",
     0},
    {"detect_conflicts", CONFIG_BOOL, FIELD(detect_conflicts), "false", 0, 0, NULL,
     "look for conflicting signatures of members in pre-blocks and receipts, and keep them as "
     "evidence for dsn bond slash",
     0},
    {"keep_bytes", CONFIG_SIZE, FIELD(keep_bytes), "64GiB", 0, 0, NULL,
     "delete the oldest pre-blocks when the archive exceeds this size; 0: no limit", 0},
    {"keep", CONFIG_DURATION, FIELD(keep), "0s", 0, 0, NULL,
     "delete pre-blocks older than this; 0: no limit", 0},
    {"ipfs_api", CONFIG_STRING, FIELD(ipfs_api), "", 0, 0, NULL,
     "URL of the RPC API of an IPFS node (Kubo) at which to publish and pin pages; the observer "
     "then deletes no pre-block before it is published; empty: none",
     0},
    {"ipfs_token_file", CONFIG_STRING, FIELD(ipfs_token_file), "", 0, 0, NULL,
     "file (mode 0600) with the bearer token to send to --ipfs-api; empty: none", 0},
    {"export_listen", CONFIG_STRING, FIELD(export_listen), "127.0.0.1:64001", 0, 0, NULL,
     "gRPC address that streams pre-blocks, like a member's export port", 0},
    {"grpc_proxy", CONFIG_BOOL, FIELD(grpc_proxy), "auto", 0, 0, NULL,
     "run HAProxy in front of --export-listen; auto: unless that is on loopback", 0},
    {"readers", CONFIG_U32, FIELD(readers), "1000", 1, 100000, NULL,
     "maximum number of concurrent gRPC streams", 0},
    {"replica", CONFIG_BOOL, FIELD(replica), "false", 0, 0, NULL,
     "run as one of several observers behind a load balancer: be ready only when caught up, and "
     "never answer from older data than a client has seen",
     0},
    HTTP_LISTEN_FIELD(struct settings,
                      http_listen,
                      "127.0.0.1:64000",
                      "address that the explorer and the HTTP API listen on"),
    HTTP_HOST_FIELD(http_addr, struct settings, http_listen),
    HTTP_PORT_FIELD(http_port, struct settings, http_listen),
    {"allow_any_host", CONFIG_BOOL, FIELD(allow_any_host), "false", 0, 0, NULL, HTTP_ANY_HOST_HELP,
     0},
    {"tls_certificate", CONFIG_STRING, FIELD(access.tls_certificate), "", 0, 0, NULL,
     "PEM certificate chain that enables TLS on the gRPC and HTTP ports; reloaded on SIGHUP", 0},
    TLS_KEY_FIELD(struct settings, access.tls_key),
    ACCEPTED_TOKENS_FIELD(struct settings, access.token_file),
    {"limit_address_tps", CONFIG_U64, FIELD(access.limit_address_tps), "0", 0, RATE_MAX, NULL,
     "transactions per second of one client address; 0: no limit", 0},
    {"trusted_proxy", CONFIG_LIST, FIELD(access.trusted_proxy), "", 0, 0, NULL,
     "IP addresses or subnets of reverse proxies for the HTTP port, whose "
     "X-Forwarded-For names the client; a single address is also skipped in that header",
     0},
    SKIP_PROXY_FIELD(struct settings, access.skip_proxy),
    TLS_CA_FIELD(struct settings, tls_ca),
    CLIENT_KEY_FIELD(struct settings),
    MEMBERS_TLS_FIELD(struct settings, members_tls),
    NODE_TOKEN_FIELD(struct settings, node_token_file),
    {"sequencer_token_file", CONFIG_STRING, FIELD(sequencer_token_file), "", 0, 0, NULL,
     "file (mode 0600) with the bearer token to send to the sequencers; empty: none", 0},
};

static const struct config_program program_info = {
    .name = "dsn-observer",
    .about = "Verifies and archives the pre-blocks of a DSN committee, and serves them as a web "
             "page, a JSON API and a gRPC stream.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

struct program {
    struct settings settings;
    struct event_base *base;
    struct network network;
    struct sequencer_list sequencers;
    struct server_access access;
    bool members_tls;
    struct client_access client_access;
    struct client_access sequencer_access;
    struct members *members;
    struct members_options servers;
    struct evidence *evidence;
    struct archive *archive;
    struct publisher *publisher;
    struct relay *relay;
    struct resends *resends;
    struct observer *observer;
    struct web *web;
};

/* ---- opening --------------------------------------------------------------------------------- */

static enum status open_members(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    const struct members_options options = {
        .primaries = &settings->export_url,
        .workers = &settings->transactions_url,
        .trusts_retired = settings->trust_retired_keys,
        .network = &program->network,
        .skips_handovers = true,
        .tls = program->members_tls,
        .access = &program->client_access,
        .checks_reading = true,
        /* Otherwise it takes no remote user's transaction, and may have a key that only reads. */
        .checks_submitting = settings->sequencer_url[0] == '\0' &&
                             (!settings->require_sequencer || program->access.set.tokens != NULL),
    };
    program->servers = options;
    return members_open(&program->members, program->base, &options, error);
}

static enum status open_access(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    bool sequencer_tls = false;
    enum status status =
        service_open_access(&program->access, &settings->access, (namespace_t)settings->namespace,
                            settings->export_listen, error);

    if (status != OK) return status;
    for (uint32_t i = 0; i < program->sequencers.count; i++)
        sequencer_tls |= program->sequencers.urls[i].is_https;
    status = client_access_load(&program->sequencer_access, sequencer_tls, settings->tls_ca,
                                "--sequencer-token-file", settings->sequencer_token_file, error);
    if (status != OK) return status;
    program->sequencers.tls = program->sequencer_access.roots;
    program->sequencers.token = program->sequencer_access.token;
    program->members_tls = settings->members_tls || client_access_any_tls(&settings->export_url) ||
                           client_access_any_tls(&settings->transactions_url);
    status = client_access_load(&program->client_access, program->members_tls, settings->tls_ca,
                                "--node-token-file", settings->node_token_file, error);
    if (status != OK) return status;
    return client_access_add_key(&program->client_access, settings->client_key, error);
}

/* Before a new archive gets the label of a mistyped namespace. If no member answers, the export ports refuse it later. */
static enum status check_namespace(const struct program *program, struct error_line *error)
{
    static struct network asked; /* large */
    const struct settings *settings = &program->settings;
    const struct committee *start;

    if (settings->namespace <= program->network.newest.last_namespace ||
        access(settings->data_dir, F_OK) == 0)
        return OK;
    enum status status = network_load(&asked, settings->committee, error);
    if (status == OK)
        status = namespace_start(&start, &asked, (namespace_t)settings->namespace, error);
    network_close(&asked);
    return status == ERR_IO ? OK : status;
}

static enum status open_archive(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    const struct archive_options archive = {.directory = settings->data_dir,
                                            .bytes_max = settings->keep_bytes,
                                            .age_ms_max = settings->keep / 1000,
                                            .network = &program->network};
    const struct api_access access = {.tokens = program->access.set.tokens,
                                      .tls = program->access.set.tls};

    const enum status status = archive_open(&program->archive, &archive, error);
    if (status != OK) return status;
    return relay_open(&program->relay, program->base, program->archive, program->network.lineage,
                      settings->export_listen, settings->grpc_proxy, settings->readers, &access,
                      error);
}

static enum status open_publisher(struct program *program, struct error_line *error)
{
    const struct publisher_options options = {
        .archive = program->archive,
        .lineage = program->network.lineage,
        .url = program->settings.ipfs_api,
        .token_file = program->settings.ipfs_token_file,
        .tls_ca = program->settings.tls_ca,
    };
    return publisher_open(&program->publisher, program->base, &options, error);
}

static enum status open_evidence(struct program *program, struct error_line *error)
{
    const struct evidence_options options = {program->base, program->archive, program->members,
                                             program->servers, program->settings.detect_conflicts};

    return evidence_open(&program->evidence, &options, error);
}

static enum status read_from(uint64_t *ret, const char *text, struct error_line *error)
{
    char *end;

    *ret = OBSERVER_TIP;
    if (strcmp(text, "tip") == 0) return OK;
    *ret = strtoull(text, &end, 10);
    if (end != text && *end == '\0' && *ret <= INT64_MAX) return OK;
    return error_line_set(error, ERR_CONFIG, "--from-id: %.40s: expected a number or tip", text);
}

/* The setting is one text, also in a file. */
static enum status read_sequencers(struct sequencer_list *list,
                                   const char *text,
                                   struct error_line *error)
{
    char *copy = strdup(text), *rest = text[0] != '\0' ? copy : NULL;
    enum status status = OK;

    CHECK(copy != NULL);
    while (status == OK && rest != NULL && list->count < SEQUENCERS_MAX) {
        struct url *url = &list->urls[list->count++];
        const char *item = strsep(&rest, ",");

        status = url_read_flag(url, "--sequencer-url", item + strspn(item, " "), error);
        for (const struct url *other = list->urls; status == OK && other < url; other++)
            if (url_is_same(other, url))
                status =
                    error_line_set(error, ERR_CONFIG,
                                   "--sequencer-url: URL %u repeats an earlier one", list->count);
    }
    if (status == OK && rest != NULL)
        status = error_line_set(error, ERR_CONFIG, "--sequencer-url: expected at most %u URLs",
                                SEQUENCERS_MAX);
    free(copy);
    return status;
}

static enum status check_rollup_flags(const struct settings *settings, struct error_line *error)
{
    const char *url = settings->public_rollup_node_url;
    bool is_url = strncmp(url, "http://", 7) == 0 || strncmp(url, "https://", 8) == 0;

    if (settings->sequencer_url[0] == '\0' && url[0] != '\0')
        return error_line_set(error, ERR_CONFIG,
                              "--public-rollup-node-url: only with --sequencer-url");
    for (const char *at = url; *at != '\0'; at++)
        if (*at <= ' ' || *at > '~' || *at == '@') is_url = false;
    if (url[0] == '\0' || is_url) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--public-rollup-node-url: expected an http:// or https:// URL in "
                          "ASCII, without a user or password");
}

static enum status open_program(void *context, struct event_base *base, struct error_line *error)
{
    struct program *program = context;
    const struct settings *settings = &program->settings;
    const struct address address = settings->http_listen;

    program->base = base;
    enum status status = check_rollup_flags(settings, error);
    if (status != OK) return status;
    status =
        handovers_load_network(&program->network, settings->committee, settings->namespace, error);
    if (status != OK) return file_blame(status);
    uint64_t from;
    status = read_from(&from, settings->from_id, error);
    if (status == OK)
        status = read_sequencers(&program->sequencers, settings->sequencer_url, error);
    if (status == OK) status = open_access(program, error);
    if (status == OK) status = check_namespace(program, error);
    if (status == OK) status = open_members(program, error);
    if (status == OK) status = open_archive(program, error);
    if (status == OK) status = open_publisher(program, error);
    if (status == OK) status = open_evidence(program, error);
    if (status != OK) return status;
    program->resends = resends_open(base, RESENDS_LIMITS);
    const struct observer_options options = {
        .network = &program->network,
        .members = program->members,
        .archive = program->archive,
        .evidence = program->evidence,
        .relay = program->relay,
        .resends = program->resends,
        .publisher = program->publisher,
        .is_replica = settings->replica,
        .sequencers = program->sequencers,
        .to_members = {&program->client_access, &settings->export_url, program->members_tls},
        .from = from,
    };
    program->observer = observer_open(program->base, &options);
    const struct web_options web = {settings->allow_any_host, settings->require_sequencer,
                                    program->access.set.tokens != NULL,
                                    settings->public_rollup_node_url};
    return web_open(&program->web, program->base, &address, program->observer, &program->access,
                    web, error);
}

static void close_program(void *context)
{
    struct program *program = context;

    resends_close(program->resends);
    web_close(program->web);
    observer_close(program->observer);
    evidence_close(program->evidence);
    members_close(program->members);
    relay_close(program->relay);
    publisher_close(program->publisher);
    archive_close(program->archive);
    server_access_close(&program->access);
    client_access_clear(&program->client_access);
    client_access_clear(&program->sequencer_access);
    network_close(&program->network);
}

static void on_reloaded(void *context)
{
    struct program *program = context;
    const struct access_set *set = &program->access.set;

    relay_set_access(program->relay, &(struct api_access){.tokens = set->tokens, .tls = set->tls});
}

static int run(void *context)
{
    struct program *program = context;
    const struct service_reload reload = {&program->access, on_reloaded, program};

    service_serve(program->base, &reload,
                  "observer: page and API on port %u, pre-blocks on port %u",
                  web_port(program->web), relay_port(program->relay));
    log_info("observer: stopped");
    return EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
    static struct program program; /* large */
    const struct service service = {program_info.name, open_program, run, close_program};

    hangup_defer();
    int code = config_start(&program.settings, NULL, &program_info, argc, argv);
    if (code != CONFIG_RUN) return code;
    hangup_choose(service_has_access_files(&program.settings.access));
    (void)api_accept_bound();
    code = service_run(&service, &program);
    config_free(&program.settings, &program_info);
    return code;
}
