/* Flags, file and environment of dsn-sequencer. */
#ifndef SEQUENCER_SETTINGS_H
#define SEQUENCER_SETTINGS_H

#include "common/config/config.h"
#include "common/service/service.h"
#include "rollup-kernel/host/host.h"

/* Asked if there are --fee-accounts and no --l1-node-url. */
#define L1_NODE_URL_LOCAL "http://127.0.0.1:8732"

/* Of `make run-dsn`, from the root of a clone. */
#define LOCAL_COMMITTEE "build/local/committee.json"

struct settings {
    char *rollup_node_url;
    char *batcher_url;
    char *publisher_url;
    struct config_list export_url;
    struct config_list transactions_url;
    struct config_list own_node_url;
    struct address http_listen;
    uint32_t node_id;
    uint32_t sequencers;
    uint32_t batching_keys;
    uint32_t backlog_levels;
    uint32_t budget_tez;
    char *l1_node_url;
    struct config_list fee_accounts;
    bool mock_consensus;
    bool mock_rollup;
    uint32_t mock_rollup_port;
    char *committee;
    uint32_t namespace;
    char *kernel;
    char *next_kernel;
    struct config_list kernel_state;
    char *preimages;
    char *parameters;
    char *governance;
    uint32_t mock_bridge_timeout;
    char *setup;
    struct wrap_flags wrapping;
    char *data_dir;
    uint64_t outcome_bytes;
    bool rebuild_outcomes;
    uint64_t block_time;
    struct service_access_flags access;
    bool allow_any_host;
    uint32_t max_subkeys;
    bool trust_retired_keys;
    char *tls_ca;
    bool members_tls;
    char *node_token_file;
    char *client_key;
    uint64_t wakeup_interval;
    char *wakeup_key;
};

extern const struct config_program settings_program;

#endif
