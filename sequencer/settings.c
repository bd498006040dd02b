#include "sequencer/settings.h"

#include "common/access/access.h"
#include "common/http/http.h"
#include "common/pressure.h"
#include "proto/members/members.h"

#define FIELD(member) .offset = offsetof(struct settings, member)

static const struct config_field fields[] = {
    {"rollup_node_url", CONFIG_STRING, FIELD(rollup_node_url), "http://127.0.0.1:8932", 0, 0, NULL,
     "rollup node that state is read from", 0},
    {"batcher_url", CONFIG_STRING, FIELD(batcher_url), "", 0, 0, NULL,
     "rollup node that messages are posted to; default: --rollup-node-url", 0},
    {"publisher_url", CONFIG_STRING, FIELD(publisher_url), "", 0, 0, NULL,
     "mode dal: a separate rollup node with a DAL node and only the publisher's key (dsn-rollup: "
     "URL/publisher/N); mode reveal: the dsn-feeder beside the rollup node; may have a path; "
     "default: --batcher-url",
     0},
    {"primary_node_url", CONFIG_LIST, FIELD(primary_node_url), MEMBERS_DEFAULT_PRIMARY, 0, 0, NULL,
     "pre-block ports of consensus nodes; the next one is taken when one fails; the default is "
     "followed by those of --committee",
     0},
    {"worker_node_url", CONFIG_LIST, FIELD(worker_node_url), MEMBERS_DEFAULT_WORKER, 0, 0, NULL,
     "transaction ports of consensus nodes; the next one is taken when one fails; the default is "
     "followed by those of --committee",
     0},
    {"rpc_addr", CONFIG_STRING, FIELD(rpc_addr), "127.0.0.1", 0, 0, NULL,
     "address that the HTTP API listens on", 0},
    {"rpc_port", CONFIG_U32, FIELD(rpc_port), "8080", 0, 65535, NULL,
     "its port; 0 takes a free one and prints it", 0},
    {"node_id", CONFIG_U32, FIELD(node_id), "1", 1, 1000, NULL, "which of --sequencers this one is",
     0},
    {"sequencers", CONFIG_U32, FIELD(sequencers), "1", 1, 1000, NULL,
     "sequencers that take turns in posting, 20 levels each", 0},
    {"batching_keys", CONFIG_U32, FIELD(batching_keys), "1", 1, 16, NULL,
     "keys of the batcher: each carries one 32 KiB operation per level", 0},
    {"backlog_levels", CONFIG_U32, FIELD(backlog_levels), PRESSURE_LEVELS_DEFAULT, 0,
     PRESSURE_LEVELS_MAX, NULL, PRESSURE_LEVELS_HELP, 0},
    {"daily_fee_budget", CONFIG_U32, FIELD(budget_tez), "0", 0, UINT32_MAX, NULL,
     PRESSURE_BUDGET_HELP, 0},
    {"l1_node_url", CONFIG_STRING, FIELD(l1_node_url), "http://127.0.0.1:8732", 0, 0, NULL,
     "octez-node that --fee-accounts are looked up at", 0},
    {"fee_accounts", CONFIG_LIST, FIELD(fee_accounts), "", 0, 0, NULL,
     "accounts that pay for what is posted, tz1...: their balance is watched; empty: none", 0},
    {"mock_consensus", CONFIG_BOOL, FIELD(mock_consensus), "false", 0, 0, NULL,
     "no consensus nodes: a committee of four in this process certifies what is submitted", 0},
    {"mock_rollup", CONFIG_BOOL, FIELD(mock_rollup), "false", 0, 0, NULL,
     "no rollup node: a local one in this process runs the kernel", 0},
    {"mock_rollup_port", CONFIG_U32, FIELD(mock_rollup_port), "0", 0, 65535, NULL,
     "port of its RPC; 0 takes a free one", 0},
    {"committee", CONFIG_STRING, FIELD(committee), "", 0, 0, NULL,
     "committee.json of the network; required without --mock-consensus", 0},
    {"trust_retired_keys", CONFIG_BOOL, FIELD(trust_retired_keys), "false", 0, 0, NULL,
     "let sequencer_read serve pre-blocks that retired keys could have forged; only with servers "
     "that you trust",
     0},
    {"kernel", CONFIG_STRING, FIELD(kernel), "", 0, 0, NULL,
     "packed kernel.wasm to pin, checked against --committee; empty: run the rollup's kernel. "
     "--mock-rollup originates it, or packs an unpacked one and restarts when that file changes",
     0},
    {"next_kernel", CONFIG_STRING, FIELD(next_kernel), "", 0, 0, NULL,
     "kernel.wasm of an upgrade, compiled at the start; needed only with --kernel", 0},
    {"kernel_state", CONFIG_LIST, FIELD(kernel_state), "", 0, 0, NULL,
     "a kernel of yours with libdsn_kernel.a: paths that it keeps its state under, the library's "
     "prefix "
     "first; empty: DSN's own kernel",
     0},
    {"parameters", CONFIG_STRING, FIELD(parameters), "", 0, 0, NULL,
     "what that application is started with, as hex, at most 63 bytes", 0},
    {"data_dir", CONFIG_STRING, FIELD(data_dir), "", 0, 0, NULL,
     "directory of the optimistic state, compiled kernels and mocks; default: nothing is kept", 0},
    {"block_time", CONFIG_DURATION, FIELD(block_time), "1s", 10000, 3600000000, NULL,
     "time between the levels of --mock-rollup", 0},
    {"tls_certificate", CONFIG_STRING, FIELD(tls_certificate), "", 0, 0, NULL,
     "PEM chain: TLS on the HTTP API; read again at SIGHUP", 0},
    {"tls_key", CONFIG_STRING, FIELD(tls_key), "", 0, 0, NULL,
     "PEM key of it, mode 0600; read again at SIGHUP", 0},
    {"legacy_replies", CONFIG_BOOL, FIELD(legacy_replies), "false", 0, 0, NULL,
     "reply as release 74df9e1: a newline after plain values, and code bad_request for a body that "
     "is not JSON",
     0},
    {"allow_any_host", CONFIG_BOOL, FIELD(allow_any_host), "false", 0, 0, NULL, HTTP_ANY_HOST_HELP,
     0},
    {"token_file", CONFIG_STRING, FIELD(token_file), "", 0, 0, NULL,
     "bearer tokens of the HTTP API, mode 0600, one per line: NAME TOKEN read|submit|admin...; "
     "read "
     "again at SIGHUP",
     0},
    {"limit_address_tps", CONFIG_U64, FIELD(limit_address_tps), "0", 0, RATE_MAX, NULL,
     "POST requests per second of one client address; 0: no limit", 0},
    {"limit_address_bytes", CONFIG_SIZE, FIELD(limit_address_bytes), "0", 0, RATE_MAX, NULL,
     "bytes of their bodies per second; 0: no limit", 0},
    {"tls_ca", CONFIG_STRING, FIELD(tls_ca), "", 0, 0, NULL,
     "PEM file of what to trust for https endpoints; empty: the system's", 0},
    {"node_token_file", CONFIG_STRING, FIELD(node_token_file), "", 0, 0, NULL,
     "file, mode 0600, with the bearer token to show to consensus nodes; empty: none", 0},
};

const struct config_program settings_program = {
    .name = "dsn-sequencer",
    .about = "Follows the certified pre-blocks of a DSN committee, posts them into a rollup's "
             "inbox, and "
             "serves transactions, blocks and the state ahead of L1 over HTTP and JSON-RPC.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};
