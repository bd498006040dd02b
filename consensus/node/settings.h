/* dsn-node's configuration: the table of its fields, and how they become a node's options. */
#ifndef CONSENSUS_NODE_SETTINGS_H
#define CONSENSUS_NODE_SETTINGS_H

#include "common/config/config.h"
#include "consensus/node/check.h"
#include "consensus/node/node.h"

struct settings {
    char *committee;
    char *member;
    uint32_t id;
    char *key;
    char *signer;
    uint64_t signer_timeout;
    char *network_key;
    char *data_dir;
    bool init;
    bool rejoin;
    struct config_list migrate_without;
    uint32_t sync;
    struct address primary_listen;
    struct address worker_listen;
    struct address export_listen;
    struct address transactions_listen;
    struct config_switch grpc_proxy;
    struct address http_listen;
    uint32_t commit_rule;
    uint64_t header_delay_min;
    uint64_t header_delay_max;
    uint64_t anchor_wait_min;
    uint64_t idle_delay;
    uint64_t retry_delay;
    uint64_t batch_fetch;
    uint64_t batch_size;
    uint64_t batch_delay_min;
    uint64_t batch_delay_max;
    uint32_t acknowledge;
    uint64_t export_stall;
    uint64_t retain;
    uint64_t retain_bytes;
    uint64_t retain_early;
    struct config_list retain_for;
    char *rollup_node_url;
    bool allow_absent_rollup;
    struct config_list namespace_rollups;
    struct pressure_options pressure;
    char *bridge_node_url;
    char *bridge_log;
    char *l1_node_url;
    char *test_censor;
    uint64_t test_old_keys;
    char *congestion;
    char *tls_certificate;
    char *tls_key;
    char *token_file;
    char *admitted;
    struct config_list open_ports;
    char *allow_file;
    bool allow_any_host;
    bool allow_compression;
    uint64_t envelope_life;
    uint64_t limit_address_tps;
    uint64_t limit_address_bytes;
    uint64_t limit_key_tps;
    uint64_t limit_key_bytes;
    struct config_list link_delay;
};

struct access_files settings_access_files(const struct settings *settings);

/* Whether SIGHUP has something to reload. */
bool settings_has_access_files(const struct settings *settings);

/* Reads the files that the settings name and fills the options.
 * All of the arguments must outlive the node. ERR_CONFIG, ERR_MALFORMED or ERR_IO with one
 * line in `ret_error` (NODE_ERROR_BYTES) that names file and field. */
enum status settings_apply(struct node_options *ret_options,
                           struct network *ret_network,
                           char *ret_error,
                           const struct settings *settings);

/* --namespace-rollups as the configuration has it now; port 0: no entry. Errors of config_reload. */
enum status settings_reread_rollup_nodes(struct url ret[NAMESPACES_MAX],
                                         const struct node_options *options,
                                         struct error_line *error);

#endif
