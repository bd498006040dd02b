/* The headings, value names and examples of --help. Only help.c includes this file. tests/docs/check_help.py
 * checks that every program and command has an example, and that each example fits its flags. */
#ifndef COMMON_CONFIG_HELP_TABLES_H
#define COMMON_CONFIG_HELP_TABLES_H

#define HELP_PATTERNS_MAX 12u

/* A flag belongs to the first group with a matching fnmatch pattern, in every program. */
static const struct help_group {
    const char *heading;
    const char *patterns[HELP_PATTERNS_MAX];
} help_groups[] = {
    {"listening addresses",
     {"*_listen", "grpc_proxy", "*_addr", "rpc_port", "http_port", "sequencer_port",
      "rollup_port"}},
    {"connections to other programs", {"*_url", "bridge_log", "ipfs_api", "ipfs_gateway"}},
    {"retention", {"retain*", "keep*"}},
    {"L1 capacity and fees", {"backlog_*", "*fee_*", "batching_keys"}},
    {"access control",
     {"*tls*", "*token_file", "accepted_tokens", "admitted", "client_key", "open_ports", "allow_*",
      "envelope_life", "limit_*", "trusted_proxy", "skip_proxy"}},
    {"consensus tuning",
     {"commit_rule", "*_delay_m??", "anchor_*", "idle_delay", "retry_delay", "batch_*",
      "congestion"}},
    {"development and tests", {"mock_*", "link_delay", "faults", "funded"}},
};

/* What a text or a list stands for, by the first row with a matching pattern. Without one it is TEXT. Completion offers files
 * for FILE, and directories for DIR. The name also decides how a value is read: config_clean. */
static const struct help_value {
    const char *name;
    const char *patterns[HELP_PATTERNS_MAX];
    const char *program; /* NULL: every one */
} help_values[] = {
    {.name = "HASH", .patterns = {"kernel"}, .program = "dsn committee next"},
    {.name = "HEX", .patterns = {"proof"}, .program = "dsn bond deposit"},
    {.name = "DIR", .patterns = {"source"}, .program = "dsn new-app"},
    {.name = "DIR", .patterns = {"installer"}, .program = "dsn kernel pack"},
    {.name = "DIR", .patterns = {"dir", "*_dir", "preimages"}},
    {.name = "FILE",
     .patterns = {"*_file", "*_tokens", "config", "committee", "member", "add", "setup",
                  "admitted"}},
    {.name = "FILE", .patterns = {"key", "*_key", "tls_*", "signer", "socket", "octez_client"}},
    {.name = "FILE", .patterns = {"kernel", "next_kernel", "upgrade_to", "upgrades", "installer"}},
    {.name = "FILE", .patterns = {"*output", "save", "proof", "log_kernel_debug"}},
    {.name = "FILE", .patterns = {"committee_next", "may_return"}},
    {.name = "URL", .patterns = {"*_url", "*endpoint", "ipfs_api", "ipfs_gateway", "retain_for"}},
    {.name = "N=URL", .patterns = {"namespace_rollups"}},
    {.name = "HOST:PORT", .patterns = {"*_listen"}},
    {.name = "HOST", .patterns = {"*_addr", "*host", "ip"}},
    {.name = "SUBNET", .patterns = {"trusted_proxy", "skip_proxy"}},
    {.name = "ADDRESS",
     .patterns = {"rollup", "rollup_address", "bridge", "contract", "bonds", "owner",
                  "governance"}},
    {.name = "ACCOUNT", .patterns = {"source", "publishers", "fee_accounts"}},
    {.name = "HEX", .patterns = {"parameters", "signed", "status", "test_censor", "from_digest"}},
    {.name = "LIST", .patterns = {"admit", "lane_windows", "link_delay", "open_ports", "quotas"}},
    {.name = "PATH", .patterns = {"prefix", "bridge_log", "kernel_state"}},
    {.name = "KEY", .patterns = {"key_prefix", "low", "high"}},
    {.name = "AMOUNT", .patterns = {"tez", "max_fee"}},
    {.name = "NUMBER", .patterns = {"epoch", "from_id", "stakes", "slots", "seats"}},
    {.name = "NAME", .patterns = {"name", "remove", "migrate_without", "allow_fewer_rows"}},
    {.name = "NAME", .patterns = {"commit_rule", "congestion"}},
};

/* A command line that follows the program's name. A program may have several rows. */
static const struct help_example {
    const char *program;
    const char *arguments;
} help_examples[] = {
    {"dsn-node", "--committee committee.json --key acme/key --network-key acme/network-key "
                 "--data-dir acme/data --init"},
    {"dsn-signer", "--key signer/key --data-dir signer/data --socket signer/socket"},
    {"dsn-sequencer", "--mock-consensus --mock-rollup"},
    {"dsn-sequencer", "--committee committee.json --kernel packed.wasm --data-dir sequencer "
                      "--rollup-node-url http://127.0.0.1:8932"},
    {"dsn-feeder", "--committee committee.json --pages-dir rollup/preimages --data-dir feeder"},
    {"dsn-feeder", "--ipfs-gateway http://127.0.0.1:8080"},
    {"dsn-observer", "--committee committee.json --data-dir archive"},
    {"dsn-rollup", "--kernel packed.wasm --data-dir rollup --block-time 6s"},
    {"dsn-listener", "--from-id tip --json"},
    {"dsn-listener", "--committee committee.json --count 100 --save stream"},
    {"dsn-spammer", "--rate 2000 --size 512 --duration 10s"},
    {"dsn dev", "--data-dir net"},
    {"dsn dev", "--kernel build/kernel.wasm --block-time 200ms"},
    {"dsn dev", "--kernel build/kernel.wasm --funded"},
    {"dsn advance", "1d"},
    {"dsn rewind", "12"},
    {"dsn keygen", "--output alice.key"},
    {"dsn bond originate", "--committee committee.json --source alice"},
    {"dsn bond prove", "--committee committee.json --contract KT1... --owner tz1... --key "
                       "signer/key --signer-data-dir signer/data"},
    {"dsn bond deposit",
     "--committee committee.json --contract KT1... --source alice --tez 10000 --proof HEX"},
    {"dsn bond status", "--committee committee.json --contract KT1... --tez 10000"},
    {"dsn bond notice", "--committee committee.json --contract KT1... --source alice KEY"},
    {"dsn bond withdraw", "--committee committee.json --contract KT1... --source alice KEY"},
    {"dsn bond slash", "--committee committee.json --contract KT1... --source bob --observer-url "
                       "http://127.0.0.1:64000"},
    {"dsn election open",
     "--committee committee.json --bonds KT1... --seats 3 --source alice --output motion"},
    {"dsn election join",
     "--committee committee.json --ip $PUBLIC_IP --dir cato --rollup-node-url $NODE"},
    {"dsn election apply", "--committee committee.json --dir cato --source alice"},
    {"dsn election status", "--committee committee.json"},
    {"dsn election pause", "--data-dir acme/data --for 3d"},
    {"dsn election pay",
     "--committee committee.json --source team --tez 900 --days 30 --journal-file january.json"},
    {"dsn committee new", "--nodes 4 --dir net"},
    {"dsn committee join",
     "--name acme --host dsn.acme.example --dir acme --rollup-node-url $NODE"},
    {"dsn committee propose", "acme.json bolt.json corp.json dyna.json"},
    {"dsn committee check", "--dir acme committee.json"},
    {"dsn committee admit", "--dir acme operator KEY"},
    {"dsn committee ca", "--committee committee.json acme"},
    {"dsn committee show", "committee.json"},
    {"dsn committee update", "--committee committee.json"},
    {"dsn committee next",
     "--committee committee.json --add cato/member.json --remove bolt --output motion"},
    {"dsn committee sign", "--committee committee.json --offline-key acme.offline-key motion"},
    {"dsn committee submit", "--committee committee.json motion"},
    {"dsn committee rekey", "--committee committee.json --offline-key offline-key --dir acme"},
    {"dsn committee move",
     "--committee committee.json --offline-key offline-key --host new.acme.example"},
    {"dsn committee move",
     "--committee committee.json --offline-key offline-key --member new/member.json"},
    {"dsn status", "--committee committee.json"},
    {"dsn doctor", "--config /etc/dsn/acme.json --data-dir /var/lib/dsn/acme"},
    {"dsn submit", "--transactions-url 127.0.0.1:64012 --text hello"},
    {"dsn sign", "--committee committee.json --sign-key alice.key --text hello"},
    {"dsn verify", "--committee committee.json stream"},
    {"dsn verify-proof", "--committee committee.json proof.json"},
    {"dsn verify-receipt", "--committee committee.json receipt.json"},
    {"dsn verify-rollup",
     "--l1-node-url http://127.0.0.1:8732 --rollup sr1... --kernel kernel.wasm "
     "--rollup-node-url http://127.0.0.1:8932"},
    {"dsn snapshot export",
     "--committee committee.json --export-url 127.0.0.1:64001 --output snapshot"},
    {"dsn snapshot import", "--committee committee.json --data-dir archive snapshot"},
    {"dsn snapshot fetch",
     "--committee committee.json --export-url other:64001 --data-dir archive"},
    {"dsn snapshot info", "snapshot"},
    {"dsn kernel pack", "--committee committee.json --output packed.wasm"},
    {"dsn kernel pack", "--committee committee.json --kernel build/kernel.wasm --application own "
                        "--bridge KT1... --output packed.wasm --installer pages"},
    {"dsn settings propose",
     "--rollup sr1... --number 1 --until 9000000 --mode inbox --output change.json"},
    {"dsn settings sign", "--committee committee.json --key acme/key change.json"},
    {"dsn settings message", "--committee committee.json change.json"},
    {"dsn upgrade rehearse", "--kernel next.wasm --rollup-node-url http://127.0.0.1:8932"},
    {"dsn upgrade propose",
     "--rollup sr1... --number 1 --until 9000000 --kernel next.wasm --output upgrade.json"},
    {"dsn upgrade sign",
     "--committee committee.json --key acme/key --kernel next.wasm upgrade.json"},
    {"dsn upgrade post", "--committee committee.json --kernel next.wasm upgrade.json"},
    {"dsn upgrade status", "--output announced.wasm"},
    {"dsn kernel wrap", "--output wrapped.wasm guest.wasm"},
    {"dsn kernel info", "pages/installer.wasm"},
    {"dsn kernel compile", "--output kernel.cwasm packed.wasm"},
    {"dsn new-app", "token"},
    {"dsn new-app", "--language rust token"},
    {"dsn account", "--sign-key alice.key"},
    {"dsn call", "--sign-key alice.key --action 'pay 1.5 tez to tz1...'"},
    {"dsn call", "--sign-key alice.key --action 'pay 1.5 tez to tz1...' --dry-run"},
    {"dsn call", "--sign-key alice.key --action 'pay 1.5 tez to tz1...' --sign-only >call.hex"},
    {"dsn call", "--signed $(cat call.hex) --final"},
    {"dsn outcome", "item-1"},
    {"dsn outcome", "--final --timeout 2m $HASH"},
    {"dsn state", "--list /state/app"},
    {"dsn state", "--as number --final /state/app/count"},
    {"dsn table", "balance tz1..."},
    {"dsn table", "order --low 1 --high 2.5 --descending --limit 10"},
    {"dsn bridge", "deposit 5 tz2... --source tz1..."},
    {"dsn bridge", "deposit 5 $PUBLIC_KEY --source tz1..."},
    {"dsn bridge", "force 68656c6c6f --sign-key alice.key --source tz1..."},
    {"dsn bridge", "force $(cat call.hex) --source tz1..."},
    {"dsn bridge", "force --action 'withdraw 2 tez to tz1...' --sign-key alice.key "
                   "--max-fee 1000 --source tz1..."},
    {"dsn bridge", "withdrawals"},
    {"dsn bridge", "execute --source tz1..."},
    {"dsn bridge", "claim --source tz1..."},
    {"dsn bridge", "resend 7 --source tz1..."},
    {"dsn bridge", "address tz1..."},
};

#endif
