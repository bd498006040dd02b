#include "consensus/node/settings.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/file.h"
#include "common/format/format.h"
#include "common/http/http.h"
#include "common/log.h"
#include "common/membership/loop_load.h"
#include "consensus/node/ports.h"
#include "consensus/pacing/pacing.h"
#include "consensus/signer/signer.h"

#define FIELD(member) .offset = offsetof(struct settings, member)

static const char *const sync_choices[] = {"always", "process", NULL};
static const char *const level_choices[] = {"accepted", "certified", "committed", NULL};

static const struct config_field fields[] = {
    COMMITTEE_FIELD_WITH(
        struct settings,
        committee,
        NULL,
        "committee.json of the network's first epoch, also after the committee has changed"),
    {"member", CONFIG_STRING, FIELD(member), "", 0, 0, NULL,
     "member.json of a new member or machine; the node waits until the committee admits it", 0},
    {"id", CONFIG_U32, FIELD(id), "0", 0, AUTHORITIES_MAX, NULL,
     "this member's position in the committee file, from 1, as a cross-check; 0: find it by its "
     "key",
     0},
    {"key", CONFIG_STRING, FIELD(key), "", 0, 0, NULL, "file with the signing key", 0},
    {"signer", CONFIG_STRING, FIELD(signer), "", 0, 0, NULL,
     "socket of a dsn-signer, in place of --key", 0},
    {"signer_timeout", CONFIG_DURATION, FIELD(signer_timeout), "30s", 100000, 600000000, NULL,
     "exit if the signer does not answer within this time", 0},
    {"network_key", CONFIG_STRING, FIELD(network_key), NULL, 0, 0, NULL,
     "file with the network key, which authenticates links between members", 0},
    {"data_dir", CONFIG_STRING, FIELD(data_dir), NULL, 0, 0, NULL, "directory of the store", 0},
    {"init", CONFIG_BOOL, FIELD(init), "false", 0, 0, NULL,
     "create the store; the node rejoins if peers show that the key has signed before", 0},
    {"rejoin", CONFIG_BOOL, FIELD(rejoin), "false", 0, 0, NULL,
     "replace a lost or corrupt store; the node signs nothing until a quorum has reported its "
     "current round",
     0},
    {"migrate_without", CONFIG_LIST, FIELD(migrate_without), "", 0, 0, NULL,
     "names of members with lost stores that a migration from release 5b4c319 does not wait for; "
     "pre-blocks that only they have are dropped",
     0},
    {"sync", CONFIG_CHOICE, FIELD(sync), "always", 0, 0, sync_choices,
     "always: fsync data before sending messages that depend on it; process: no fsync, so a reboot "
     "needs --rejoin",
     0},
    {"primary_listen", CONFIG_ADDRESS, FIELD(primary_listen), "", 0, 0, NULL,
     "address for consensus messages from members; default: primary_address in the committee file",
     0},
    {"worker_listen", CONFIG_ADDRESS, FIELD(worker_listen), "", 0, 0, NULL,
     "address for batches from members; default: worker_address in the committee file", 0},
    {"export_listen", CONFIG_ADDRESS, FIELD(export_listen), "", 0, 0, NULL,
     "gRPC address that streams pre-blocks; default: export_address in the committee file", 0},
    {"transactions_listen", CONFIG_ADDRESS, FIELD(transactions_listen), "", 0, 0, NULL,
     "gRPC address that accepts transactions; default: transactions_address in the committee file",
     0},
    {"admitted", CONFIG_STRING, FIELD(admitted), "", 0, 0, NULL,
     "file of the client keys that may use the gRPC ports, from dsn committee admit; it enables "
     "TLS with this member's network key, and is read again when it changes",
     0},
    {"open_ports", CONFIG_LIST, FIELD(open_ports), "", 0, 0, NULL,
     "gRPC ports that anybody may use: export, transactions or both", 0},
    {"grpc_proxy", CONFIG_BOOL, FIELD(grpc_proxy), "auto", 0, 0, NULL,
     "run HAProxy in front of the gRPC ports; auto: if one is not on loopback or --admitted is set",
     0},
    {"http_listen", CONFIG_ADDRESS, FIELD(http_listen), "", 0, 0, NULL,
     "HTTP address for metrics, health and status; default: the port of http_address, on loopback",
     0},
    {"commit_rule", CONFIG_CHOICE, FIELD(commit_rule), COMMIT_RULE_DEFAULT, 0, 0, commit_rule_names,
     "commit rule of a running network whose committee names none; must be equal on all nodes. "
     "With --init, only the committee can choose one",
     0},
    {"header_delay_min", CONFIG_DURATION, FIELD(header_delay_min), "0us", 0, 0, NULL,
     "minimum round delay: the shortest average time between this node's DAG headers; 0 means the "
     "default, 6ms",
     0},
    {"header_delay_max", CONFIG_DURATION, FIELD(header_delay_max), "0us", 0, 10000000, NULL,
     "upper bound of the round timeout, which is how long a node waits for late members in a "
     "round; 0 means the default, 150ms",
     0},
    {"anchor_wait_min", CONFIG_DURATION, FIELD(anchor_wait_min), "0us", 0, 0, NULL,
     "lower bound of the round timeout; 0 means the default, 1ms", 0},
    {"idle_delay", CONFIG_DURATION, FIELD(idle_delay), "0us", 0, 0, NULL,
     "time between rounds when the network becomes idle; it grows while the network stays idle; 0 "
     "means the default, 1000ms",
     0},
    {"retry_delay", CONFIG_DURATION, FIELD(retry_delay), "0us", 0, 5000000, NULL,
     "wait before the node first repeats an unanswered message; 0 means the default, 250ms", 0},
    {"batch_fetch", CONFIG_DURATION, FIELD(batch_fetch), "0us", 0, 0, NULL,
     "usual time that the node waits for a missing batch before it requests it; 0 means the "
     "default, 1000ms",
     0},
    {"batch_size", CONFIG_SIZE, FIELD(batch_size), "0", 0, BATCH_BYTES_MAX, NULL,
     "close and send a batch at this many bytes; an overloaded node makes larger batches; 0 means "
     "the default, 261000",
     0},
    {"batch_delay_min", CONFIG_DURATION, FIELD(batch_delay_min), "0us", 0, 0, NULL,
     "time for which a batch collects transactions on an idle node; 0 means the default, 2ms", 0},
    {"batch_delay_max", CONFIG_DURATION, FIELD(batch_delay_max), "0us", 0, 0, NULL,
     "batch interval: the time for which a batch collects transactions under load; should be equal "
     "on all nodes; 0 means the default, 16ms",
     0},
    {"acknowledge", CONFIG_CHOICE, FIELD(acknowledge), "certified", 0, 0, level_choices,
     "stage of finality at which the node acknowledges a submission, unless the client requests "
     "another",
     0},
    {"export_stall", CONFIG_DURATION, FIELD(export_stall), "30s", 1000000, 0, NULL,
     "disconnect a subscriber that reads nothing for this time", 0},
    {"retain", CONFIG_U64, FIELD(retain), "0", 0, 0, NULL,
     "number of newest pre-blocks to keep, besides those that a rollup needs; 0: as many as fit "
     "the disk",
     0},
    {"retain_bytes", CONFIG_SIZE, FIELD(retain_bytes), "0", 0, 0, NULL,
     "size limit of the stored history; 0: as much as fits the disk", 0},
    {"retain_early", CONFIG_SIZE, FIELD(retain_early), "1000TiB", 0, 0, NULL,
     "allow pruning a namespace above 0 without a rollup node once it has this size; by default "
     "all of it is kept",
     0},
    {"retain_for", CONFIG_LIST, FIELD(retain_for), "", 0, 0, NULL,
     "URLs of further rollup nodes; keep every pre-block that their rollups have not finalized. "
     "none: namespace 0 has no rollup, so any pre-block may be pruned",
     0},
    {"bridge_node_url", CONFIG_STRING, FIELD(bridge_node_url), "", 0, 0, NULL,
     "rollup node from which the member learns of deposits and forced transactions; default: "
     "--rollup-node-url",
     0},
    {"bridge_log", CONFIG_STRING, FIELD(bridge_log), "/log", 0, 0, NULL,
     "storage path at which the kernel logs deposits and forced transactions; PREFIX/log for a "
     "custom kernel that gives libdsn_kernel.a the storage prefix PREFIX",
     0},
    {"rollup_node_url", CONFIG_STRING, FIELD(rollup_node_url), "", 0, 0, NULL,
     "this member's own rollup node, from which it learns of deposits, the backlog and which "
     "pre-blocks to keep; default: --bridge-node-url, or else the first of --retain-for",
     0},
    {"allow_absent_rollup", CONFIG_BOOL, FIELD(allow_absent_rollup), "false", 0, 0, NULL,
     "for a local network that may never get a rollup: apply no backlog limit until the rollup "
     "node has answered",
     0},
    {"namespace_rollups", CONFIG_LIST, FIELD(namespace_rollups), "", 0, 0, NULL,
     "N=URL: this member's own rollup node for namespace N. 0=URL is the default of "
     "--rollup-node-url and --bridge-node-url. The member rereads this list from --config while a "
     "namespace above 0 has no working rollup node",
     0},
    {.name = "l1_node_url",
     .kind = CONFIG_STRING,
     FIELD(l1_node_url),
     .initial = "",
     .help = "this member's own Tezos node, from which it reads the bonds and candidates of an "
             "election, and Tezos' constants"},
    {"backlog_levels", CONFIG_U32, FIELD(pressure.backlog_levels), PRESSURE_LEVELS_DEFAULT, 0,
     PRESSURE_LEVELS_MAX, NULL, PRESSURE_LEVELS_HELP, 0},
    {"daily_fee_budget", CONFIG_U32, FIELD(pressure.budget_tez), "0", 0, UINT32_MAX, NULL,
     PRESSURE_BUDGET_HELP, 0},
    {"batching_keys", CONFIG_U32, FIELD(pressure.batching_keys), "1", 1, 16, NULL,
     "set it to the sequencer's --batching-keys; the node estimates from it how fast the backlog "
     "is posted to L1, until it measures a higher rate",
     0},
    {"test_censor", CONFIG_STRING, FIELD(test_censor), "", 0, 0, NULL,
     "for tests: refuse transactions with this key (hex) in them, and ignore the bridge", 0},
    {"test_old_keys", CONFIG_DURATION, FIELD(test_old_keys), "2m", 0, 600000000, NULL,
     "for tests: time after a handover for which replaced network keys may still connect to past "
     "epochs",
     0},
    {"congestion", CONFIG_STRING, FIELD(congestion), "", 0, 0, NULL,
     "TCP congestion control between members; empty: bbr if the round trip is at least 1 ms, "
     "else the system's, with reno in place of bbr",
     0},
    {"tls_certificate", CONFIG_STRING, FIELD(tls_certificate), "", 0, 0, NULL,
     "PEM certificate chain that enables TLS on the gRPC and HTTP ports; reloaded on SIGHUP", 0},
    TLS_KEY_FIELD(struct settings, tls_key),
    ACCEPTED_TOKENS_FIELD(struct settings, token_file),
    {"allow_file", CONFIG_STRING, FIELD(allow_file), "", 0, 0, NULL,
     "file of allowed submitters, one per line: NAME KEY [transactions=N] [bytes=N], with limits "
     "per second; each transaction then needs an envelope signed by a listed key; reloaded on "
     "SIGHUP",
     0},
    {"allow_any_host", CONFIG_BOOL, FIELD(allow_any_host), "false", 0, 0, NULL, HTTP_ANY_HOST_HELP,
     0},
    {"allow_compression", CONFIG_BOOL, FIELD(allow_compression), "false", 0, 0, NULL,
     "accept compressed gRPC messages; only for trusted clients, because one message can inflate "
     "to a gigabyte",
     0},
    {"envelope_life", CONFIG_DURATION, FIELD(envelope_life), "1m", 1000000, 3600000000, NULL,
     "refuse a signed envelope whose expiry is further ahead than this", 0},
    {"limit_address_tps", CONFIG_U64, FIELD(limit_address_tps), "0", 0, RATE_MAX, NULL,
     "transactions per second of one client address; 0: no limit", 0},
    {"limit_address_bytes", CONFIG_SIZE, FIELD(limit_address_bytes), "0", 0, RATE_MAX, NULL,
     "bytes per second of one client address; 0: no limit", 0},
    {"limit_key_tps", CONFIG_U64, FIELD(limit_key_tps), "0", 0, RATE_MAX, NULL,
     "transactions per second of one key of --allow-file; 0: no limit", 0},
    {"limit_key_bytes", CONFIG_SIZE, FIELD(limit_key_bytes), "0", 0, RATE_MAX, NULL,
     "bytes per second of one key of --allow-file; 0: no limit", 0},
    {"link_delay", CONFIG_LIST, FIELD(link_delay), "", 0, 0, NULL,
     "for tests: PEER:MILLISECONDS delays all messages to that member", 0},
};

const struct config_program settings_program = {
    .name = "dsn-node",
    .about = "Runs one member of a DSN committee. It accepts transactions, orders them with the "
             "other members, and streams the result as signed pre-blocks.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* Reads a key file; a failure names the flag as well. */
static enum status read_key(struct keyring_key *ret_key,
                            struct error_line *error,
                            const char *flag,
                            const char *path)
{
    struct error_line line = {""};
    enum status status = keyring_read(ret_key, path, &line);

    if (status != OK) return error_line_set(error, status, "%s: %s", flag, line.text);
    return OK;
}

static enum status apply_signer(struct keyring *keys,
                                struct error_line *error,
                                const struct settings *settings)
{
    if ((settings->key[0] == '\0') == (settings->signer[0] == '\0'))
        return error_line_set(error, ERR_CONFIG, "expected either --key or --signer");
    if (settings->signer[0] == '\0') return OK;
    keys->signing.path = keys->signer = settings->signer;
    keys->signer_timeout_us = settings->signer_timeout;
    return signer_first_key(&keys->signing.key, keys->signer, keys->signer_timeout_us, error);
}

/* The keys that the flags name are those of one member of the file at `path`. */
static enum status find_entry(struct node_options *options,
                              const struct committee_file *file,
                              const char *path,
                              uint32_t id,
                              struct error_line *error)
{
    const struct keyring *keys = &options->keyring;
    authority_t self;

    if (committee_file_find(&self, file, &keys->signing.key) != OK)
        return error_line_set(error, ERR_CONFIG, "--key: %s: is no authority's key in %s",
                              keys->signing.path, path);
    if (id != 0 && id != self + 1u)
        return error_line_set(error, ERR_CONFIG,
                              "--key: %s: is the key of authority %u in %s, not of --id %u",
                              keys->signing.path, self + 1u, path, id);
    if (!keyring_has(keys, NULL, &file->committee.members[self]))
        return error_line_set(error, ERR_CONFIG,
                              "--network-key: %s: is not the network_key of authorities[%u] in %s",
                              keys->network.path, self, path);
    options->entry = file->entries[self];
    return OK;
}

/* Who we are: the name is that of --member, or else the first that had our keys; the rest is the newest with both. */
static enum status apply_entry(struct node_options *options,
                               struct error_line *error,
                               const struct settings *settings)
{
    static struct committee_file file; /* large */
    const struct network *network = options->network;
    const bool is_named = settings->member[0] != '\0';
    struct seat seat;

    enum status status = is_named ? committee_file_load(&file, settings->member, error) : OK;
    if (status != OK) return status;
    if (is_named) options->entry = file.entries[0];
    enum status found =
        is_named ? find_entry(options, &file, settings->member, 0, error)
                 : find_entry(options, &network->first, settings->committee, settings->id, error);
    for (uint64_t epoch = network->first.committee.epoch + 1;
         epoch <= network->newest.committee.epoch; epoch++) {
        if ((status = network_file(&file, network, epoch, error)) != OK) return status;
        if (!keyring_find(&options->keyring, &seat, &file,
                          is_named || found == OK ? options->entry.name : NULL))
            continue;
        options->entry = file.entries[seat.self];
        found = OK;
    }
    explicit_bzero(&seat, sizeof seat);
    return found;
}

static enum status apply_files(struct node_options *options,
                               struct error_line *error,
                               const struct settings *settings)
{
    enum status status = network_load(options->network, settings->committee, error);
    struct error_line warning;
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/" HANDOVERS_FILE, settings->data_dir);
    if (status == OK) status = network_read(options->network, path, error);
    if (status != OK) return status;
    const struct committee_file *newest = &options->network->newest;
    if (committee_file_warning(&warning, newest)) log_warn("%s", warning.text);
    if (loop_load_warning(&warning, newest->committee.count, committee_file_lanes(newest)))
        log_warn("%s", warning.text);
    if (options->keyring.signer == NULL)
        status = read_key(&options->keyring.signing, error, "--key", settings->key);
    if (status == OK)
        status = read_key(&options->keyring.network, error, "--network-key", settings->network_key);
    return status == OK ? apply_entry(options, error, settings) : status;
}

/* Where this node listens itself. */
static enum status resolve(struct sockaddr_storage *ret,
                           struct error_line *error,
                           const char *field,
                           const struct address *given,
                           const struct address *fallback)
{
    const struct address *address = given->host[0] != 0 ? given : fallback;
    socklen_t len;
    char text[ADDRESS_TEXT_BYTES_MAX];

    if (address_resolve(ret, &len, address) == OK) return OK;
    address_format(text, address);
    return error_line_set(error, ERR_IO, "%s: cannot resolve %s; 0.0.0.0:%u needs no name", field,
                          text, address->port);
}

static enum status apply_mesh(struct node_options *options,
                              struct error_line *error,
                              const struct settings *settings)
{
    const struct authority_entry *self = &options->entry;
    enum status status = resolve(&options->mesh.listen[MESH_CONTROL], error, "primary_listen",
                                 &settings->primary_listen, &self->primary);

    if (status == OK)
        status = resolve(&options->mesh.listen[MESH_BULK], error, "worker_listen",
                         &settings->worker_listen, &self->worker);
    options->follows_entry[MESH_CONTROL] = settings->primary_listen.host[0] == '\0';
    options->follows_entry[MESH_BULK] = settings->worker_listen.host[0] == '\0';
    if (strlen(settings->congestion) >= sizeof options->mesh.congestion)
        return error_line_set(error, ERR_CONFIG, "--congestion: %s: no such name",
                              settings->congestion);
    memcpy(options->mesh.congestion, settings->congestion, strlen(settings->congestion));
    return status;
}

static enum status apply_link_delays(uint32_t *delays_us,
                                     struct error_line *error,
                                     uint32_t count,
                                     const struct config_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        unsigned peer, ms;
        char rest;
        if (sscanf(list->items[i], "%u:%u%c", &peer, &ms, &rest) != 2 || peer < 1 || peer > count ||
            ms > 60000)
            return error_line_set(error, ERR_CONFIG,
                                  "--link-delay: %s: expected PEER:MILLISECONDS, 1..%u:0..60000",
                                  list->items[i], count);
        delays_us[peer - 1] = ms * 1000;
    }
    return OK;
}

static uint64_t or_default(uint64_t value, uint64_t initial)
{
    return value != 0 ? value : initial;
}

static void apply_core(struct core_parameters *ret, const struct settings *settings)
{
    struct core_parameters base = core_parameters_default();
    *ret = base;
    ret->header_delay_us_min = or_default(settings->header_delay_min, base.header_delay_us_min);
    ret->header_delay_us_max = or_default(settings->header_delay_max, base.header_delay_us_max);
    ret->beat_us = or_default(settings->batch_delay_max, base.beat_us);
    ret->anchor_wait_us_min = or_default(settings->anchor_wait_min, base.anchor_wait_us_min);
    ret->idle_delay_us = or_default(settings->idle_delay, base.idle_delay_us);
    ret->retry_delay_us = or_default(settings->retry_delay, base.retry_delay_us);
    ret->batch_fetch_us = or_default(settings->batch_fetch, base.batch_fetch_us);
}

/* Address texts live as long as the process: one node per process. */
static const char *address_text(const struct address *given, const struct address *fallback)
{
    char *text = malloc(ADDRESS_TEXT_BYTES_MAX);
    CHECK(text != NULL);
    address_format(text, given->host[0] != 0 ? given : fallback);
    return text;
}

static void apply_api(struct api_options *ret,
                      const struct settings *settings,
                      const struct authority_entry *self)
{
    struct api_options base = api_options_default();
    *ret = base;
    ret->export_address = address_text(&settings->export_listen, &self->exporter);
    ret->transactions_address = address_text(&settings->transactions_listen, &self->transactions);
    ret->allows_compression = settings->allow_compression;
    ret->level = (enum api_level)settings->acknowledge;
    ret->batch_bytes = (size_t)or_default(settings->batch_size, base.batch_bytes);
    ret->batch_delay_us_min = or_default(settings->batch_delay_min, base.batch_delay_us_min);
    ret->batch_delay_us_max = or_default(settings->batch_delay_max, base.batch_delay_us_max);
    ret->export_stall_us = settings->export_stall;
    ret->access.envelope_life_ms = settings->envelope_life / 1000;
    ret->access.address_rates =
        (struct rates){settings->limit_address_tps, settings->limit_address_bytes};
    ret->access.key_rates = (struct rates){settings->limit_key_tps, settings->limit_key_bytes};
}

static enum status check_batch_delays(const struct api_options *api, char *ret_error)
{
    struct batch_maker unused;
    char least[32], most[32], limit[32];

    if (batch_maker_init(&unused, api->batch_bytes, api->batch_delay_us_min,
                         api->batch_delay_us_max) == OK)
        return OK;
    config_format_duration(least, api->batch_delay_us_min);
    config_format_duration(most, api->batch_delay_us_max);
    config_format_duration(limit, BATCH_MAKER_DELAY_US_MAX);
    snprintf(ret_error, NODE_ERROR_BYTES,
             "--batch-delay-max: %s: expected at least --batch-delay-min, %s, and at most %s", most,
             least, limit);
    return ERR_CONFIG;
}

/* What shows the node's inside is for this machine, unless a flag says otherwise. */
static const char *http_text(const struct settings *settings, const struct authority_entry *self)
{
    struct address address = self->http;

    if (!address_is_loopback(&address)) snprintf(address.host, sizeof address.host, "127.0.0.1");
    return address_text(&settings->http_listen, &address);
}

/* Of an L1 or rollup node. With https, its certificate is verified against the system's roots. */
static enum status read_url(struct url *ret, const char *flag, const char *url, char *ret_error)
{
    struct error_line error;

    if (url_read_flag(ret, flag, url, &error) == OK) return OK;
    snprintf(ret_error, NODE_ERROR_BYTES, "%.*s", (int)NODE_ERROR_BYTES - 1, error.text);
    return ERR_CONFIG;
}

static enum status apply_migration(struct node_options *options,
                                   const struct config_list *names,
                                   char *ret_error)
{
    const struct committee_file *file = &options->network->first;
    authority_t member;

    for (size_t i = 0; i < names->count; i++) {
        if (committee_file_named(&member, file, names->items[i]) != OK) {
            snprintf(ret_error, NODE_ERROR_BYTES,
                     "--migrate-without: expected names of members, not '%s'", names->items[i]);
            return ERR_CONFIG;
        }
        if (strcmp(names->items[i], options->entry.name) != 0)
            authority_set_add(&options->migrate_without, member);
    }
    if (committee_stake(&file->committee, &options->migrate_without) < file->committee.validity)
        return OK;
    snprintf(ret_error, NODE_ERROR_BYTES,
             "--migrate-without: the other members must form a quorum");
    return ERR_CONFIG;
}

static enum status refuse(char *ret_error, const char *problem)
{
    snprintf(ret_error, NODE_ERROR_BYTES, "%s", problem);
    return ERR_CONFIG;
}

/* Every rollup node that a flag names for namespace 0 also holds its pre-blocks. */
static enum status add_hold(struct node_options *options, const struct url *node, char *ret_error)
{
    for (size_t i = 0; i < options->retain_for_count; i++)
        if (url_is_same(&options->retain_for[i], node)) return OK;
    if (options->retain_for_count == HOLD_ROLLUPS_MAX) {
        snprintf(ret_error, NODE_ERROR_BYTES,
                 "--retain-for: expected at most %u URLs, with those of the other flags",
                 HOLD_ROLLUPS_MAX);
        return ERR_CONFIG;
    }
    options->retain_for[options->retain_for_count++] = *node;
    return OK;
}

static enum status read_rollup_node(struct url *ret,
                                    struct node_options *options,
                                    const char *flag,
                                    const char *url,
                                    char *ret_error)
{
    return read_url(ret, flag, url, ret_error) == OK ? add_hold(options, ret, ret_error)
                                                     : ERR_CONFIG;
}

/* Begins with the entry 0 of --namespace-rollups in `rollup_nodes`. A node of --retain-for may be somebody else's, so it is never
 * asked for deposits. */
static enum status apply_rollup_nodes(struct node_options *options,
                                      const struct settings *settings,
                                      char *ret_error)
{
    const struct url entry = options->rollup_nodes[0];
    struct url *watched = &options->rollup_nodes[0], *bridge = &options->bridge_node, node;
    enum status status = entry.port != 0 ? add_hold(options, &entry, ret_error) : OK;

    *bridge = entry;
    if (status == OK && settings->bridge_node_url[0] != '\0')
        status = read_rollup_node(bridge, options, "--bridge-node-url", settings->bridge_node_url,
                                  ret_error);
    if (status == OK && settings->rollup_node_url[0] != '\0')
        status = read_rollup_node(watched, options, "--rollup-node-url", settings->rollup_node_url,
                                  ret_error);
    for (size_t i = 0; status == OK && i < settings->retain_for.count; i++) {
        const char *url = settings->retain_for.items[i];

        if (strcmp(url, "none") == 0)
            options->has_no_rollup = true;
        else
            status = read_rollup_node(&node, options, "--retain-for", url, ret_error);
    }
    if (bridge->port == 0) *bridge = *watched;
    if (watched->port == 0) *watched = options->retain_for[0];
    return status;
}

static enum status apply_rollups(struct node_options *options,
                                 const struct settings *settings,
                                 char *ret_error)
{
    const char *log = settings->bridge_log, *slash = strrchr(log, '/');
    const char *censored = settings->test_censor;

    options->pressure = settings->pressure;
    options->allows_absent_rollup = settings->allow_absent_rollup;
    options->rollup_prefix =
        (struct bytes){(const uint8_t *)log, slash == NULL ? 0 : (size_t)(slash - log)};
    options->api.censors = censored[0] != '\0';
    if (options->api.censors && !hex_decode(&options->api.censored, sizeof options->api.censored,
                                            censored, strlen(censored)))
        return refuse(ret_error, "--test-censor: expected a key, 64 hex digits");
    if (apply_rollup_nodes(options, settings, ret_error) != OK) return ERR_CONFIG;
    if (options->bridge_node.port != 0 && !options->api.censors) options->bridge_log = log;
    if (options->retain_for_count > 0)
        return options->has_no_rollup
                   ? refuse(ret_error, "--retain-for none: not with a rollup node of namespace 0")
                   : OK;
    if (settings->pressure.budget_tez > 0 && settings->namespace_rollups.count == 0)
        return refuse(ret_error, "--daily-fee-budget needs --rollup-node-url");
    if ((settings->retain > 0 || settings->retain_bytes > 0) && !options->has_no_rollup)
        return refuse(
            ret_error,
            "--retain and --retain-bytes need to know which pre-blocks a rollup needs: add "
            "--rollup-node-url URL, or --retain-for none if namespace 0 has no rollup");
    if (!options->has_no_rollup && !ports_are_local(settings, &options->entry))
        return refuse(ret_error,
                      "outside loopback, a member must limit its rollup's backlog: add "
                      "--rollup-node-url with its own rollup node, or --retain-for none if "
                      "namespace 0 has no rollup");
    return OK;
}

struct access_files settings_access_files(const struct settings *settings)
{
    return (struct access_files){settings->tls_certificate,
                                 settings->tls_key,
                                 settings->token_file,
                                 settings->allow_file,
                                 false,
                                 0};
}

bool settings_has_access_files(const struct settings *settings)
{
    return settings->tls_certificate[0] != '\0' || settings->token_file[0] != '\0' ||
           settings->allow_file[0] != '\0' || settings->admitted[0] != '\0';
}

enum status settings_apply(struct node_options *ret_options,
                           struct network *ret_network,
                           char *ret_error,
                           const struct settings *settings)
{
    struct error_line error = {""};
    enum status status = OK;

    if (settings->init && settings->rejoin)
        status = error_line_set(&error, ERR_CONFIG, "--init and --rejoin exclude each other");
    if (settings->allow_file[0] == '\0' &&
        (settings->limit_key_tps > 0 || settings->limit_key_bytes > 0))
        status = error_line_set(&error, ERR_CONFIG,
                                "--limit-key-tps and --limit-key-bytes need --allow-file");
    if (settings->init &&
        commit_rule_names[settings->commit_rule] != commit_rule_named(COMMIT_RULE_DEFAULT))
        status = error_line_set(&error, ERR_CONFIG,
                                "--commit-rule: not with --init; let the committee set the rule, "
                                "with dsn committee new or next --commit-rule %s",
                                commit_rule_names[settings->commit_rule]);
    ret_options->network = ret_network;
    if (status == OK) status = apply_signer(&ret_options->keyring, &error, settings);
    if (status == OK) {
        status = apply_files(ret_options, &error, settings);
        if (status != OK) status = file_blame(status);
    }
    if (status == OK && ret_options->keyring.signer != NULL)
        status = (ret_options->only_checks ? signer_peek_network : signer_check_network)(
            settings->signer, &ret_options->keyring.signing.key, &ret_network->first.committee,
            settings->signer_timeout, &error);
    if (status == OK) status = apply_mesh(ret_options, &error, settings);
    if (status == OK)
        status = apply_link_delays(ret_options->delays_us, &error,
                                   ret_network->newest.committee.count, &settings->link_delay);
    if (status == OK)
        status = config_read_rollup_nodes(ret_options->rollup_nodes, &settings->namespace_rollups,
                                          &error);
    if (status != OK) {
        snprintf(ret_error, NODE_ERROR_BYTES, "%.500s", error.text);
        return status;
    }
    const struct authority_entry *self = &ret_options->entry;
    ret_options->commit_rule = commit_rule_names[settings->commit_rule];
    ret_options->data_directory = settings->data_dir;
    ret_options->mode = settings->init     ? STORE_INIT
                        : settings->rejoin ? STORE_REJOIN
                                           : STORE_EXISTING;
    ret_options->sync = settings->sync == 0 ? SYNC_ALWAYS : SYNC_PROCESS;
    apply_core(&ret_options->parameters, settings);
    apply_api(&ret_options->api, settings, self);
    if (ports_protect(&ret_options->api, settings, self, &error) != OK) {
        snprintf(ret_error, NODE_ERROR_BYTES, "%.500s", error.text);
        return ERR_CONFIG;
    }
    ret_options->admitted_file = settings->admitted[0] != '\0' ? settings->admitted : NULL;
    ret_options->api.access.network = ret_network->first.committee.digest;
    ret_options->api.network = network_name_of(&ret_network->first.committee);
    ret_options->access_files = settings_access_files(settings);
    ret_options->http_address = http_text(settings, self);
    ret_options->http_any_host = settings->allow_any_host;
    ret_options->old_keys_us = settings->test_old_keys;
    ret_options->retain_preblocks = settings->retain;
    ret_options->retain_bytes = settings->retain_bytes;
    ret_options->retain_early_bytes = settings->retain_early;
    if (check_batch_delays(&ret_options->api, ret_error) != OK) return ERR_CONFIG;
    if (apply_migration(ret_options, &settings->migrate_without, ret_error) != OK)
        return ERR_CONFIG;
    if (settings->l1_node_url[0] != '\0' &&
        read_url(&ret_options->l1_node, "--l1-node-url", settings->l1_node_url, ret_error) != OK)
        return ERR_CONFIG;
    return apply_rollups(ret_options, settings, ret_error);
}

enum status settings_reread_rollup_nodes(struct url ret[NAMESPACES_MAX],
                                         const struct node_options *options,
                                         struct error_line *error)
{
    struct settings settings;
    enum status status =
        config_reload(&settings, &settings_program, options->argc, options->argv, error);

    if (status != OK) return status;
    memset(ret, 0, NAMESPACES_MAX * sizeof *ret);
    status = config_read_rollup_nodes(ret, &settings.namespace_rollups, error);
    config_free(&settings, &settings_program);
    return status;
}
