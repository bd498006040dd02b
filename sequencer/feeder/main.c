/* dsn-feeder: pages of mode `reveal` for a rollup node, and for whoever asks for one by its hash. */
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/access/access.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/file.h"
#include "common/http/http.h"
#include "common/log.h"
#include "common/metrics.h"
#include "common/service/service.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/feeder/feeder.h"
#include "sequencer/feeder/gateways.h"
#include "sequencer/source/source.h"

struct settings {
    char *rollup_node_url;
    char *prefix;
    struct config_list export_url;
    struct config_list peer_url;
    struct config_list ipfs_gateway;
    char *committee;
    uint32_t namespace;
    char *pages_dir;
    char *data_dir;
    struct address http_listen;
    uint64_t keep;
    uint64_t disk;
    char *tls_ca;
    char *token_file;
    char *client_key;
    bool members_tls;
};

#define FIELD(member) .offset = offsetof(struct settings, member)

static const struct config_field fields[] = {
    {"rollup_node_url", CONFIG_STRING, FIELD(rollup_node_url), "http://127.0.0.1:8932", 0, 0, NULL,
     "rollup node to supply with pages, which the feeder keeps until the rollup has finalized "
     "them; empty: none, for a member's own feeder",
     0},
    PREFIX_FIELD(struct settings, prefix),
    {"export_url", CONFIG_LIST, FIELD(export_url), "http://127.0.0.1:64011", 0, 0, NULL,
     "export ports of members, in failover order", 0},
    {"peer_url", CONFIG_LIST, FIELD(peer_url), "", 0, 0, NULL,
     "other feeders, asked in turn for pages that this feeder lacks", 0},
    {"ipfs_gateway", CONFIG_LIST, FIELD(ipfs_gateway), "", 0, 0, NULL,
     "URLs of at most 16 IPFS gateways, asked in turn for pages that are not on disk", 0},
    COMMITTEE_FIELD_WITH(
        struct settings,
        committee,
        "",
        "committee.json of the network; required, unless all pages come from --ipfs-gateway"),
    NAMESPACE_FIELD(struct settings),
    {"pages_dir", CONFIG_STRING, FIELD(pages_dir), "", 0, 0, NULL,
     "directory from which the rollup node reads pages: in its data directory, wasm_2_0_0 for "
     "Octez or preimages for dsn-rollup; required with --committee",
     0},
    {"data_dir", CONFIG_STRING, FIELD(data_dir), "", 0, 0, NULL,
     "directory of the page index; created if missing; required with --committee", 0},
    HTTP_LISTEN_FIELD(struct settings,
                      http_listen,
                      "127.0.0.1:8090",
                      "address that pages are served on"),
    HTTP_HOST_FIELD(rpc_addr, struct settings, http_listen),
    HTTP_PORT_FIELD(rpc_port, struct settings, http_listen),
    {"keep", CONFIG_DURATION, FIELD(keep), "1h", 0, 0, NULL,
     "keep pages for this time, and at least until the rollup has finalized them", 0},
    {"disk", CONFIG_SIZE, FIELD(disk), "32GiB", 1048576, 0, NULL,
     "disk space for pages; near this limit the feeder deletes pages that the rollup has applied, "
     "and at the limit it stops fetching",
     0},
    CLIENT_ACCESS_FIELDS(struct settings),
    CLIENT_KEY_FIELD(struct settings),
    MEMBERS_TLS_FIELD(struct settings, members_tls),
};

static const struct config_program program_info = {
    .name = "dsn-feeder",
    .about = "Supplies a rollup node with transaction data in mode reveal. It splits certified "
             "pre-blocks into pages, writes them to the node's preimage directory, and serves them "
             "by hash at GET /HEX.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

struct program {
    struct settings settings;
    struct event_base *base;
    struct network network;
    struct client_access access;
    struct consensus *consensus;
    struct gateways gateways;
    struct feeder *feeder;
    struct http_server *server;
};

static bool is_ipfs_only(const struct settings *settings)
{
    return settings->committee[0] == '\0';
}

/* ---- HTTP ------------------------------------------------------------------------------------ */

static void get_page(void *context, struct http_request *request)
{
    struct program *program = context;
    const char *name = request->path + 1;
    uint8_t bytes[1 + sizeof(struct digest)];
    struct digest digest;

    if (!hex_decode(bytes, sizeof bytes, name, strlen(name)) || bytes[0] != 0) {
        http_fail(request, 400, "bad_request", "expected 66 hex digits, the first two 0");
        return;
    }
    memcpy(digest.bytes, bytes + 1, sizeof digest.bytes);
    feeder_get(program->feeder, request, &digest, http_query(request, "known") == NULL);
}

static const char *unready(const struct feeder_status *status)
{
    if (status->write_error != 0) return "pages cannot be written to --pages-dir; the log says why";
    if (!status->consensus_up)
        return "no consensus node gives pre-blocks of this committee; the log says why";
    if (!status->rollup_up) return "the rollup node does not answer";
    if (status->rollup_is_foreign)
        return "the rollup belongs to another network or namespace; the log names both";
    return status->full ? "no room for more pages until the rollup has applied some" : NULL;
}

static void get_status(void *context, struct http_request *request)
{
    const struct program *program = context;
    const struct feeder_status status = feeder_get_status(program->feeder);

    http_reply_json(request, 200,
                    json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:s?}", "last",
                              (json_int_t)status.last, "applied", (json_int_t)status.applied,
                              "pages", (json_int_t)status.pages, "bytes", (json_int_t)status.bytes,
                              "served", (json_int_t)status.served, "read_again",
                              (json_int_t)status.read_again, "waiting", (json_int_t)status.waiting,
                              "headers", true, "unready", unready(&status)));
}

static void write_ipfs_metrics(FILE *out, const struct gateways *gateways)
{
    const struct metric metrics[] = {
        {"ipfs_pages_total", "counter", (double)gateways->pages,
         "Verified pages from IPFS gateways."},
        {"ipfs_refused_total", "counter", (double)gateways->refused,
         "Answers of gateways that had another hash."},
        {"ipfs_failures_total", "counter", (double)gateways->failures,
         "Other requests to gateways that gave no page."},
    };

    metrics_write(out, "dsn_feeder_", metrics, sizeof metrics / sizeof metrics[0]);
}

static void write_metrics(void *context, FILE *out)
{
    const struct program *program = context;
    const struct feeder_status status = feeder_get_status(program->feeder);
    const struct metric figures[] = {
        {"ready", "gauge", unready(&status) == NULL, "1 when /readyz says 200."},
        {"refusing_members", "gauge",
         program->consensus != NULL ? consensus_refusing(program->consensus) : 0,
         "Members that do not admit its key or token."},
        {"last_preblock", "gauge", (double)status.last,
         "Pre-block up to which all pages are or were on disk."},
        {"applied_preblock", "gauge", (double)status.applied,
         "Last pre-block that the rollup has finalized."},
        {"disk_bytes", "gauge", (double)status.bytes, "Upper bound on the pages' disk use."},
        {"requests_waiting", "gauge", status.waiting, "Requests for pages that are not here yet."},
        {"pages_served_total", "counter", (double)status.served, "Pages served."},
        {"preblocks_read_again_total", "counter", (double)status.read_again,
         "Pre-blocks fetched again for old pages."},
    };

    metrics_write(out, "dsn_feeder_", figures, sizeof figures / sizeof figures[0]);
    if (program->gateways.count > 0) write_ipfs_metrics(out, &program->gateways);
    metrics_write_process(out,
                          is_ipfs_only(&program->settings) ? NULL : program->settings.pages_dir);
}

static void get_metrics(void *context, struct http_request *request)
{
    service_reply_metrics(request, write_metrics, context);
}

static void get_readyz(void *context, struct http_request *request)
{
    const struct program *program = context;
    const struct feeder_status status = feeder_get_status(program->feeder);

    if (unready(&status) == NULL)
        http_reply(request, 200, "text/plain", "ok");
    else
        http_fail(request, 503, "unready", "%s", unready(&status));
}

static const struct http_route routes[] = {
    {"GET", "/status", get_status, 0, HTTP_ANY_QUERY},
    {"GET", "/metrics", get_metrics, 0, HTTP_ANY_QUERY},
    {"GET", "/healthz", service_healthz, 0, HTTP_ANY_QUERY},
    {"GET", "/readyz", get_readyz, 0, HTTP_ANY_QUERY},
    {"GET", "/*", get_page, 0, "known *"},
};

/* ---- life ------------------------------------------------------------------------------------ */

/* The feeder must start without members too. Their gRPC ports then refuse an unknown namespace later. */
static enum status open_namespace(struct network *network, namespace_t ns, struct error_line *error)
{
    const struct committee *start;

    const enum status status = namespace_start(&start, network, ns, error);
    if (status != ERR_IO) return status;
    log_warn("feeder: %s; continuing", error->text);
    return OK;
}

static bool uses_tls(const struct settings *settings)
{
    return client_access_any_tls(&settings->export_url) ||
           client_access_any_tls(&settings->peer_url) ||
           client_access_any_tls(&settings->ipfs_gateway) ||
           strncmp(settings->rollup_node_url, "https://", 8) == 0;
}

static enum status open_consensus(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    const struct members_options options = {
        .primaries = &settings->export_url,
        .network = &program->network,
        .contents_only = true,
        .skips_handovers = true,
        .access = &program->access,
        .checks_reading = true,
        .tls = settings->members_tls || (settings->tls_ca[0] != '\0' && !uses_tls(settings)),
    };

    enum status status =
        handovers_load_network(&program->network, settings->committee, settings->namespace, error);
    if (status != OK) return file_blame(status);
    status = open_namespace(&program->network, (namespace_t)settings->namespace, error);
    if (status != OK) return status;
    return consensus_client_open(&program->consensus, program->base, &options, error);
}

static enum status open_feeder(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    struct url node;
    struct feeder_options options = {
        .consensus = program->consensus,
        .lineage = program->network.lineage,
        .pages_directory = settings->pages_dir,
        .data_directory = settings->data_dir,
        .prefix = {(const uint8_t *)settings->prefix, strlen(settings->prefix)},
        .roots = program->access.roots,
        .keep_ms = settings->keep / 1000,
        .bytes_max = settings->disk,
        .gateways = program->gateways.count > 0 ? &program->gateways : NULL,
    };
    enum status status = OK;

    if (options.prefix.len > 0 && durable_check_path(options.prefix) != 0)
        return error_line_set(error, ERR_CONFIG, "--prefix: expected a storage path, such as /dsn");
    if (settings->rollup_node_url[0] != '\0') {
        options.node = &node;
        status = url_read_flag(&node, "--rollup-node-url", settings->rollup_node_url, error);
    }
    if (settings->peer_url.count > FEEDER_PEERS_MAX)
        return error_line_set(error, ERR_CONFIG, "--peer-url: expected at most %u",
                              FEEDER_PEERS_MAX);
    for (size_t i = 0; i < settings->peer_url.count && status == OK; i++)
        status = url_read_flag(&options.peers[i], "--peer-url", settings->peer_url.items[i], error);
    options.peers_count = (uint32_t)settings->peer_url.count;
    return status == OK ? feeder_open(&program->feeder, program->base, &options, error) : status;
}

static enum status check_sources(const struct settings *settings, struct error_line *error)
{
    const bool has_pages = settings->pages_dir[0] != '\0', has_data = settings->data_dir[0] != '\0';

    if (!is_ipfs_only(settings)) {
        if (has_pages && has_data) return OK;
        return error_line_set(error, ERR_CONFIG, "%s: required",
                              has_pages ? "--data-dir" : "--pages-dir");
    }
    if (settings->ipfs_gateway.count == 0)
        return error_line_set(error, ERR_CONFIG, "--committee: required");
    if (has_pages || has_data || settings->peer_url.count > 0)
        return error_line_set(error, ERR_CONFIG,
                              "--pages-dir, --data-dir and --peer-url: only with --committee");
    return OK;
}

static enum status open_sources(struct program *program, struct error_line *error)
{
    const struct settings *settings = &program->settings;
    enum status status = client_access_load(&program->access, uses_tls(settings), settings->tls_ca,
                                            "--token-file", settings->token_file, error);
    if (status == OK) status = client_access_add_key(&program->access, settings->client_key, error);
    if (status == OK)
        status = gateways_init(&program->gateways, program->base, &settings->ipfs_gateway,
                               program->access.roots, error);
    if (status != OK) return status;
    if (is_ipfs_only(settings)) {
        const struct feeder_options options = {.gateways = &program->gateways};
        return feeder_open(&program->feeder, program->base, &options, error);
    }
    status = open_consensus(program, error);
    return status == OK ? open_feeder(program, error) : status;
}

static enum status open_program(void *context, struct event_base *base, struct error_line *error)
{
    struct program *program = context;
    const struct settings *settings = &program->settings;
    const struct http_server_options options = {
        .routes = routes,
        .routes_count = sizeof routes / sizeof routes[0],
        .context = program,
        .base = base,
    };
    const struct address address = settings->http_listen;

    program->base = base;
    enum status status = check_sources(settings, error);
    if (status == OK) status = open_sources(program, error);
    if (status != OK) return status;
    return http_server_open(&program->server, &address, &options, error) == OK ? OK : ERR_IO;
}

static int run(void *context)
{
    struct program *program = context;

    service_serve(program->base, NULL, "feeder: pages on port %u",
                  http_server_port(program->server));
    log_info("feeder: stopped");
    return EXIT_SUCCESS;
}

static void close_program(void *context)
{
    struct program *program = context;

    http_server_close(program->server);
    feeder_close(program->feeder);
    consensus_close(program->consensus);
    client_access_clear(&program->access);
}

int main(int argc, char **argv)
{
    static struct program program; /* large */
    const struct service service = {program_info.name, open_program, run, close_program};
    int code = config_start(&program.settings, NULL, &program_info, argc, argv);

    if (code != CONFIG_RUN) return code;
    code = service_run(&service, &program);
    config_free(&program.settings, &program_info);
    return code;
}
