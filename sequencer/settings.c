#include "sequencer/settings.h"

#include "clients/grpc/members/members.h"
#include "common/access/access.h"
#include "common/config/fields.h"
#include "common/http/http.h"
#include "sequencer/backpressure.h"

#define FIELD(member) .offset = offsetof(struct settings, member)

static const struct config_field fields[] = {
    {"rollup_node_url", CONFIG_STRING, FIELD(rollup_node_url), "http://127.0.0.1:8932", 0, 0, NULL,
     "rollup node that state is read from", 0},
    {"batcher_url", CONFIG_STRING, FIELD(batcher_url), "", 0, 0, NULL,
     "rollup node that messages are posted to; default: --rollup-node-url", 0},
    {"publisher_url", CONFIG_STRING, FIELD(publisher_url), "", 0, 0, NULL,
     "server that publishes DAL slots or pages. In mode dal, a separate rollup node that has a DAL "
     "node and only the publisher's key; dsn-rollup imitates one at /publisher/N. In mode reveal, "
     "the dsn-feeder beside the rollup node. The URL may have a path; default: --batcher-url",
     0},
    {"export_url", CONFIG_LIST, FIELD(export_url), MEMBERS_DEFAULT_PRIMARY, 0, 0, NULL,
     "export ports of members, in failover order; if you keep the default, the sequencer also uses "
     "those in --committee",
     0},
    {"transactions_url", CONFIG_LIST, FIELD(transactions_url), MEMBERS_DEFAULT_WORKER, 0, 0, NULL,
     "transaction ports of members, in failover order; if you keep the default, the sequencer also "
     "uses those in --committee",
     0},
    {"own_node_url", CONFIG_LIST, FIELD(own_node_url), "", 0, 0, NULL,
     "export ports of up to 4 members that you run; the sequencer executes their pre-blocks before "
     "they are certified, and sends transactions to the nearest member that is ready; empty: none",
     0},
    HTTP_LISTEN_FIELD(struct settings,
                      http_listen,
                      "127.0.0.1:8080",
                      "address that the HTTP API listens on"),
    HTTP_HOST_FIELD(rpc_addr, struct settings, http_listen),
    HTTP_PORT_FIELD(rpc_port, struct settings, http_listen),
    {"node_id", CONFIG_U32, FIELD(node_id), "1", 1, 1000, NULL,
     "this sequencer's number, from 1 to --sequencers", 0},
    {"sequencers", CONFIG_U32, FIELD(sequencers), "1", 1, 1000, NULL,
     "number of sequencers that take turns posting, for 20 L1 levels each", 0},
    {"batching_keys", CONFIG_U32, FIELD(batching_keys), "1", 1, 16, NULL,
     "number of the rollup node's batching keys; each posts one operation per L1 level", 0},
    {"backlog_levels", CONFIG_U32, FIELD(backlog_levels), PRESSURE_LEVELS_DEFAULT, 0,
     PRESSURE_LEVELS_MAX, NULL, PRESSURE_LEVELS_HELP, 0},
    {"daily_fee_budget", CONFIG_U32, FIELD(budget_tez), "auto", 0, BACKPRESSURE_AUTO - 1, NULL,
     PRESSURE_BUDGET_HELP "; auto: 50, but no limit for calls that pay the kernel's fees", 0},
    {"l1_node_url", CONFIG_STRING, FIELD(l1_node_url), "", 0, 0, NULL,
     "octez-node to ask for Tezos' constants, coming protocols and the balances of --fee-accounts; "
     "empty: none, or " L1_NODE_URL_LOCAL " with --fee-accounts",
     0},
    {"fee_accounts", CONFIG_LIST, FIELD(fee_accounts), "", 0, 0, NULL,
     "L1 accounts (tz1...) that pay the fees, to monitor their balances; empty: none", 0},
    {"mock_consensus", CONFIG_BOOL, FIELD(mock_consensus), "false", 0, 0, NULL,
     "simulate a committee of four in this process, instead of connecting to members", 0},
    {"mock_rollup", CONFIG_BOOL, FIELD(mock_rollup), "false", 0, 0, NULL,
     "run a local rollup node in this process, instead of connecting to one", 0},
    {"mock_rollup_port", CONFIG_U32, FIELD(mock_rollup_port), "0", 0, 65535, NULL,
     "RPC port of --mock-rollup; 0 picks a free one", 0},
    COMMITTEE_FIELD_WITH(struct settings,
                         committee,
                         "",
                         "committee.json of the network; required without --mock-consensus; "
                         "default with --mock-rollup: " LOCAL_COMMITTEE),
    {"namespace", CONFIG_U32, FIELD(namespace), "0", 0, NAMESPACES_MAX - 1, NULL,
     "namespace that the rollup's kernel was packed for", 0},
    {"trust_retired_keys", CONFIG_BOOL, FIELD(trust_retired_keys), "false", 0, 0, NULL,
     "let the RPC method sequencer_read serve pre-blocks that the keys of an earlier committee "
     "could have forged; use it only with servers that you trust",
     0},
    {"kernel", CONFIG_STRING, FIELD(kernel), "", 0, 0, NULL,
     "packed kernel.wasm to run, checked against --committee; empty: the rollup's kernel on L1. "
     "--mock-rollup creates its rollup from this file. It also accepts a kernel that is not "
     "packed, and restarts the rollup when such a file changes",
     0},
    {"next_kernel", CONFIG_STRING, FIELD(next_kernel), "", 0, 0, NULL,
     "kernel.wasm of a coming upgrade, which the sequencer compiles in advance; with --kernel, it "
     "cannot follow the upgrade otherwise",
     0},
    {"kernel_state", CONFIG_LIST, FIELD(kernel_state), "", 0, 0, NULL,
     "storage paths that hold a custom kernel's state, starting with the prefix that it gives "
     "libdsn_kernel.a; empty: DSN's own kernel",
     0},
    {"preimages", CONFIG_STRING, FIELD(preimages), "", 0, 0, NULL,
     "directory of the files that a wrapped kernel's guest reveals, as the rollup node has them",
     0},
    {"parameters", CONFIG_STRING, FIELD(parameters), "", 0, 0, NULL,
     "with --mock-rollup: parameters for the application in an unpacked --kernel, in hex, at most "
     "63 bytes",
     0},
    {"governance", CONFIG_STRING, FIELD(governance), "", 0, 0, NULL,
     "with --mock-rollup: KT1 address that governs an unpacked --kernel; empty: none", 0},
    {"mock_bridge_timeout", CONFIG_U32, FIELD(mock_bridge_timeout), "7200", 1, 25200, NULL,
     "with --mock-rollup: the bridge's timeout for an unpacked --kernel, in L1 levels", 0},
    {"setup", CONFIG_STRING, FIELD(setup), "", 0, 0, NULL,
     "setup file with the initial storage, for a --kernel that --mock-rollup wraps", 0},
    {"mock_level", CONFIG_CHOICE, FIELD(wrapping.level), "clock", 0, 0, wrap_levels,
     "if --mock-rollup wraps --kernel: the guest's level number rises every 6 s (clock), or with "
     "each level that it runs (count)",
     0},
    {"mock_steps", CONFIG_U64, FIELD(wrapping.steps), "30000000000", 1, WRAP_STEPS_MAX, NULL,
     "if --mock-rollup wraps --kernel: instructions that a run of the guest may use for each "
     "transaction",
     0},
    {"data_dir", CONFIG_STRING, FIELD(data_dir), "", 0, 0, NULL,
     "directory of the optimistic state, outcomes, compiled kernels, and the data of "
     "--mock-consensus and --mock-rollup; default: nothing is kept",
     0},
    {"outcome_bytes", CONFIG_SIZE, FIELD(outcome_bytes), "1GiB", 65536, (uint64_t)1 << 44, NULL,
     "size of the stored outcomes and their index, beyond which the oldest are deleted; at most "
     "64MiB without --data-dir",
     0},
    {"rebuild_outcomes", CONFIG_BOOL, FIELD(rebuild_outcomes), "true", 0, 0, NULL,
     "compute missing outcomes again from the start of the chain, while their readers wait", 0},
    {"block_time", CONFIG_DURATION, FIELD(block_time), "1s", 10000, 3600000000, NULL,
     "time between the levels of --mock-rollup", 0},
    {"tls_certificate", CONFIG_STRING, FIELD(access.tls_certificate), "", 0, 0, NULL,
     "PEM certificate chain that enables TLS on the HTTP API; reloaded on SIGHUP", 0},
    TLS_KEY_FIELD(struct settings, access.tls_key),
    {"max_subkeys", CONFIG_U32, FIELD(max_subkeys), "10000", 1, UINT32_MAX, NULL,
     "most names that a client may request in one page of /state/subkeys; each 10000 names delay "
     "all other requests by about 20 ms",
     0},
    {"allow_any_host", CONFIG_BOOL, FIELD(allow_any_host), "false", 0, 0, NULL, HTTP_ANY_HOST_HELP,
     0},
    ACCEPTED_TOKENS_FIELD(struct settings, access.token_file),
    {"limit_address_tps", CONFIG_U64, FIELD(access.limit_address_tps), "0", 0, RATE_MAX, NULL,
     "POST requests per second of one client address; 0: no limit", 0},
    {"limit_address_bytes", CONFIG_SIZE, FIELD(access.limit_address_bytes), "0", 0, RATE_MAX, NULL,
     "bytes of POST requests per second of one client address; 0: no limit", 0},
    {"trusted_proxy", CONFIG_LIST, FIELD(access.trusted_proxy), "", 0, 0, NULL,
     "IP addresses or subnets of observers and reverse proxies, whose "
     "X-Forwarded-For names the client; a single address is also skipped in that header",
     0},
    SKIP_PROXY_FIELD(struct settings, access.skip_proxy),
    TLS_CA_FIELD(struct settings, tls_ca),
    CLIENT_KEY_FIELD(struct settings),
    MEMBERS_TLS_FIELD(struct settings, members_tls),
    NODE_TOKEN_FIELD(struct settings, node_token_file),
    {"wakeup_interval", CONFIG_DURATION, FIELD(wakeup_interval), "500ms", 0, 3600000000, NULL,
     "minimum wait after a pre-block before the sequencer submits a wake-up transaction, so that "
     "the application's due timers run; 0us: send none",
     0},
    {"wakeup_key", CONFIG_STRING, FIELD(wakeup_key), "", 0, 0, NULL,
     "key file that signs wake-up transactions, for members with --allow-file", 0},
};

const struct config_program settings_program = {
    .name = "dsn-sequencer",
    .about =
        "Posts the certified pre-blocks of a DSN committee to a rollup. Over HTTP and JSON-RPC, it "
        "accepts transactions and serves blocks and the rollup's optimistic state.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};
