#!/usr/bin/env bash
# docker/operator/operator.sh: what it asks of octez-client and octez-smart-rollup-node. Both are recorders
# here, with answers in the real programs' form; what is checked is our script's decisions and arguments.
# With the argument `busybox`, the script finds no other tools than BusyBox', as in Octez' image.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin"
failed=0

cat >"$work/bin/octez-client" <<'STUB'
#!/bin/sh
echo "octez-client $*" >>"$RECORD"
shift 4 # --base-dir D --endpoint E
case "$*" in
"rpc "*"${REFUSED_RPC:-none}"*) echo "[HTTP 403] Access denied to: $NODE_URI" >&2 && exit 1 ;;
*/all/inbox) [ ! -f "$STATE/down" ] || { rm "$STATE/down" && exit 1; } ;;
*/simulate_operation | *" /monitor/heads/"*) echo "Command failed" >&2 && exit 1 ;;
*/genesis_info) printf '{ "level": 100,\n  "commitment_hash": "src1" }\n' ;;
*/savepoint) echo "{ \"block_hash\": \"BL1\", \"level\": ${SAVEPOINT:-0} }" ;;
*/head/*_with_level) echo "{ \"level\": ${CEMENTED:-110} }" ;;
*_with_level) echo '{ "level": 100 }' ;;
*/constants) echo '{ "smart_rollup_commitment_period_in_blocks": 10 }' ;;
*/staked_on_commitment) echo "${STAKED:-null}" ;;
"list known addresses")
    [ ! -f "$STATE/key" ] || echo "operator: tz1abc (unencrypted sk known)"
    for name in $(cat "$STATE/batchers" 2>/dev/null); do echo "$name: tz1def (unencrypted sk known)"; done
    ;;
"gen keys operator" | "import secret key operator"*) touch "$STATE/key" ;;
"show address operator") printf 'Hash: tz1abc\nPublic Key: edpkabc\n' ;;
"get balance for operator") echo "$BALANCE ꜩ" ;;
"gen keys "*) echo "$3" >>"$STATE/batchers" ;;
"show address "*) printf 'Hash: tz1def\nPublic Key: edpkdef\n' ;;
"get balance for "*) echo "3 ꜩ" ;;
*/manager_key) echo null ;;
*"reveal key for ${REFUSED_KEY:-none}") exit 1 ;;
*"originate contract"*) echo "New contract KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT originated." ;;
*originate*) echo "Address: sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf" ;;
esac
STUB
cat >"$work/bin/octez-smart-rollup-node" <<'STUB'
#!/bin/sh
echo "octez-smart-rollup-node $* with OCAMLRUNPARAM=${OCAMLRUNPARAM:-}" >>"$RECORD"
# A snapshot is the node's metadata here. Like Octez, the import unpacks before it checks.
case "$5 $6" in
"snapshot export") cp "$9/metadata" "$7" && echo "Snapshot exported" ;;
"snapshot info") echo "Valid smart rollup node snapshot." ;;
"snapshot import")
    if [ "$8" = --force ]; then
        [ -f "${10}/running" ] || echo "Cannot open snapshot file $7" >&2
        exit 1
    fi
    mkdir -p "$9/wasm_2_0_0" && touch "$9/wasm_2_0_0/00cd" "$9/store" && cat "$7" >"$9/metadata" && ! grep -q forged "$9/metadata"
    exit
    ;;
esac
while [ $# -gt 0 ] && [ "$1" != --config-file ]; do shift; done
[ $# -eq 0 ] || "$PYTHON" -m json.tool --compact "$2"
STUB
chmod +x "$work/bin/octez-client" "$work/bin/octez-smart-rollup-node"
printf '\000asm\377' >"$work/kernel.wasm"

tools=$PATH
if [ "${1:-}" = busybox ]; then
    tools=$work/busybox
    mkdir "$tools"
    "$(command -v busybox)" --install -s "$tools"
fi
operator() { PATH=$work/bin:$tools sh docker/operator/operator.sh "$@"; }
holds() { "$@" || { echo "does not hold: $*" >&2 && failed=1; }; }

unset OCAMLRUNPARAM
PYTHON=$(python3 -c 'import sys; print(sys.executable)')
KERNEL_INFO="sha256: $(sha256sum <"$work/kernel.wasm" | cut -d ' ' -f 1)"
export PYTHON KERNEL_INFO RECORD="$work/record" STATE="$work" BALANCE=20000.5
export OPERATOR_HOME="$work/home" NETWORK=testnet NODE_URI=http://127.0.0.1:1 KERNEL="$work/kernel.wasm"

# expect CODE TEXT COMMAND...: the exit code, and a text in the output or in what was asked of the programs.
expect() {
    local code=$1 text=$2 got=0
    shift 2
    : >"$RECORD"
    operator "$@" >"$work/out" 2>&1 || got=$?
    if [ "$got" -ne "$code" ] || ! grep -qF -- "$text" "$work/out" "$RECORD"; then
        echo "operator.sh $*: exit $got (expected $code), and no \"$text\" in:" >&2
        cat "$work/out" "$RECORD" >&2
        failed=1
    fi
}

expect 2 "deploy_rollup [--force]"
expect 2 "deploy_rollup [--force]" update_everything
expect 2 "no key" account_info
expect 2 "no key" run_node
NETWORK='' expect 2 "NETWORK is not set" account_info
NETWORK=../../etc expect 2 "NETWORK: only letters" account_info
NODE_URI='' expect 2 "NODE_URI is not set" account_info
expect 0 "tz1abc" generate_key
expect 0 "there is a key already" generate_key
expect 0 "balance: 20000.5" account_info
expect 2 "no rollup" run_node
expect 2 "unknown argument" deploy_rollup --forced
BALANCE=9999.99 expect 1 "9999 tez" deploy_rollup
KERNEL=/missing expect 2 "no packed kernel" deploy_rollup
KERNEL_INFO="sha256: 00" expect 2 "KERNEL_INFO describes another file" deploy_rollup
expect 2 "bridge_v4.tz: not there" deploy_bridge
cp rollup-kernel/contracts/bridge_v4.tz "$work"
touch "$work/00ab"
expect 0 "bridge: KT18am" deploy_bridge
expect 0 "of type or bytes (pair bytes (ticket (pair nat (option bytes)))) with kernel file:" deploy_rollup
[ "$(cat "$work/home/testnet/kernel.hex")" = 0061736dff ] || { echo "kernel.hex is wrong" >&2 && failed=1; }
expect 2 "there is a rollup already: sr1RYur" deploy_rollup
printf '#!/bin/sh\nexit 2\n' >"$work/bin/dsn" # hides any that is installed
chmod +x "$work/bin/dsn"
KERNEL_INFO='' expect 0 "rollup: sr1RYur" deploy_rollup --force
KERNEL_INFO=$KERNEL_INFO$'\npacked: no' expect 0 "rollup: sr1RYur" deploy_rollup --force
NETWORK=other KERNEL_INFO=$KERNEL_INFO$'\npacked: no' expect 2 "KERNEL names no committee: run dsn kernel pack" deploy_rollup
head -c 32768 /dev/zero >"$work/large.wasm"
KERNEL=$work/large.wasm KERNEL_INFO="sha256: $(sha256sum <"$work/large.wasm" | cut -d ' ' -f 1)"$'\npacked: no' \
    expect 2 "after dsn kernel wrap" deploy_rollup --force
wrapped=$KERNEL_INFO$'\nwrapped: yes\nbridge: none\n'
KERNEL_INFO=$wrapped"packed: no" expect 2 "is wrapped but has no committee" deploy_rollup --force
KERNEL_INFO=$wrapped"packed: yes" expect 2 "too large for an origination" deploy_rollup --force
wrapped+=$'packed: yes\ninstaller: yes'
KERNEL_INFO=$wrapped expect 2 "ROLLUP_TYPE is not set" deploy_rollup --force
KERNEL_INFO=$wrapped ROLLUP_TYPE="ticket string" expect 0 "of type ticket string with kernel" deploy_rollup --force
holds [ -z "$(grep -e bind -e 'contract storage' "$RECORD")" ]
for command in run_node "send_message 00ff"; do
    # shellcheck disable=SC2086 # words
    expect 2 "run fund_keys" $command
    holds [ -z "$(grep -e octez-smart-rollup-node -e 'rollup message' "$RECORD")" ]
done
for amount in "" 0 010 1.5 -1 10000000000; do expect 2 "expected a whole number of tez" fund_keys "$amount"; done
expect 0 'using [{"destination":"batcher-1","amount":"7"},{"destination":"spare","amount":"7"},' fund_keys 10
expect 0 "reveal key for executor" fund_keys 3
! grep "multiple transfers" "$RECORD" || failed=1
REFUSED_KEY=spare expect 1 "was not revealed" fund_keys 3
expect 0 "operators operator batching:batcher-1 batching:spare executing_outbox:executor --data" run_node
expect 0 '"entrypoint":["withdraw"]' run_node
mkdir "$work/pre images" "$work/pages"
touch "$work/pre images/0099" "$work/pages/0098"
PREIMAGES="$work/pre images" expect 0 "--slow-vm-fallback" run_node
holds rm "$work/home/testnet/rollup-node/wasm_2_0_0/"{0098,0099} "$work/pages/0098"
PREIMAGES=$work/none expect 2 "is no folder" run_node
expect 0 "run operator for sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf with operators operator" run_node
[ -f "$work/home/testnet/rollup-node/wasm_2_0_0/00ab" ] || { echo "the node lacks the installer's page" >&2 && failed=1; }
BATCHING_KEYS=17 expect 2 "BATCHING_KEYS: expected a number from 1 to 16" run_node
BATCHING_KEYS=3 expect 2 "no key batcher-2: run fund_keys" run_node
BATCHING_KEYS=3 expect 0 "gen keys batcher-3" generate_key
BATCHING_KEYS=3 expect 0 "batcher-3: tz1def, 3" account_info
BATCHING_KEYS=3 expect 0 \
    "with operators operator batching:batcher-1 batching:batcher-2 batching:batcher-3 batching:spare" \
    run_node
mkdir -p "$work/home/testnet/rollup-node"
expect 0 "rollup: sr1RYur" deploy_rollup --force
[ ! -e "$work/home/testnet/rollup-node" ] || { echo "the old rollup's data is still in place" >&2 && failed=1; }
ROLLUP_ADDRESS=sr1other expect 0 "run operator for sr1other" run_node
expect 0 'send smart rollup message hex:[ "00ff" ] from messenger' send_message 00ff
NETWORK=$'testnet\r' NODE_URI=$' http://127.0.0.1:1\n' \
    expect 0 '127.0.0.1:1 --wait 1 send smart rollup message hex:[ "00ff" ]' send_message $'00ff\r'
# shellcheck disable=SC2088 # as in a file
SNAPSHOT='~/state' expect 2 "write the whole path" run_node
expect 2 "expected one message in hex" send_message xyz
expect 2 "odd number" send_message 00f
expect 2 "expected one message" send_message

contract=KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT
OUTBOX_CONTRACTS=$contract,$contract expect 0 "\"destination\":[\"$contract\",\"$contract\"],\"entrypoint\":\"any\"" run_node
for list in KT1 "$contract," "$contract\"" "$contract"$'\n"'; do
    OUTBOX_CONTRACTS=$list expect 2 "OUTBOX_CONTRACTS: expected" run_node
done
expect 0 '"batcher":{"min_batch_elements":1},"injector":{"injection_ttl":4}' run_node
expect 0 "--rpc-addr 127.0.0.1 --rpc-port 8932 --slow-vm-fallback" run_node
RPC_ADDR=0.0.0.0 expect 0 '"acl":[{"address":"0.0.0.0","blacklist":["/local/dal/**"]}]' run_node
for address in 'a"b' localhost 1.2.3 1.2.3.256 $'1.2.3.4\n"'; do
    RPC_ADDR=$address expect 2 "RPC_ADDR: expected an IPv4 address" run_node
done
expect 0 "with OCAMLRUNPARAM=o=200,s=4M" run_node
OCAMLRUNPARAM=o=40 expect 0 "with OCAMLRUNPARAM=o=40" run_node
expect 0 "--history-mode archive" run_node --history-mode archive
FEEDER_URI=http://127.0.0.1:3 expect 0 "--pre-images-endpoint http://127.0.0.1:3" run_node
expect 2 "DAL_NODE_URI is not set" run_publisher
export DAL_NODE_URI=http://127.0.0.1:2
expect 0 "--dal-node $DAL_NODE_URI" run_node
expect 2 "no key publisher" run_publisher
expect 0 "publisher: tz1def" fund_keys 10
BATCHING_KEYS=3 expect 0 "with operators batching:publisher --data-dir $work/home/testnet/publisher-node" run_publisher
echo '{}' >"$work/home/testnet/rollup-node/config.json"
expect 0 "--acl-override allow-all" run_node
! grep -e --config-file "$RECORD" || failed=1

for rpc in smart_rollups simulate_operation /monitor/heads; do
    REFUSED_RPC=$rpc expect 2 "--allow-all-rpc" run_node
done
REFUSED_RPC=smart_rollups expect 2 "--allow-all-rpc" fund_keys 10
REFUSED_RPC=smart_rollups expect 0 "tz1abc" generate_key
REFUSED_RPC=smart_rollups expect 0 "balance: 20000.5" account_info
touch "$work/down"
expect 1 "the L1 node at NODE_URI does not answer" account_info
touch "$work/down"
expect 0 "waiting: the L1 node" run_node

home=$work/home/testnet
node=$home/rollup-node
expect 2 "no state yet" export_snapshot "$work/snapshot"
SAVEPOINT=100 expect 0 "run operator" run_node
SAVEPOINT=101 expect 2 "began at level 100, but the L1 node's history begins at 101: run import_snapshot" run_node
echo "\"$(cat "$home/rollup-address")\" first" >"$node/metadata"
SAVEPOINT=101 expect 0 "run operator" run_node
STAKED='{ "inbox_level": 120 }' expect 0 "--level 120" export_snapshot "$work/snapshot"
expect 1 "no recent commitment" export_snapshot -
export STAKED='{ "inbox_level": 120 }'
SAVEPOINT=120 expect 1 "no recent commitment" export_snapshot -
CEMENTED=120 expect 1 "cemented several commitments since level 120" export_snapshot -
mkdir "$home/scratch.export_snapshot.killed"
CEMENTED=120 expect 0 "--level head with" export_snapshot - --level head
if [ "$tools" = "$PATH" ] || [ -e "$tools/flock" ]; then
    mkdir "$home/scratch.export_snapshot.running"
    exec 6<"$home/scratch.export_snapshot.running"
    flock 6
    expect 0 "--level 120" export_snapshot -
    holds rmdir "$home/scratch.export_snapshot.running"
    exec 6<"$home"
    flock 6
    expect 1 "another deployment" deploy_rollup --force
    exec 6<&-
fi
mkdir "$work/late.dsn-part.killed"
expect 0 "--level 120" export_snapshot "$work/late"
holds [ "$(echo "$work"/late*)" = "$work/late" ]
holds cmp "$work/snapshot" "$node/metadata"
holds cmp "$work/snapshot" <(operator export_snapshot - 2>/dev/null)
expect 2 "exists already" export_snapshot "$work/snapshot"
expect 2 "expected a file" export_snapshot --compact
sed -i s/first/second/ "$node/metadata"
echo '"sr1other"' >"$work/other"
sed s/first/forged/ "$work/snapshot" >"$work/forged"
expect 2 "another rollup" import_snapshot "$work/other" --replace
expect 1 "was refused" import_snapshot "$work/forged" --replace
SNAPSHOT=$work/snapshot expect 0 "run operator" run_node
expect 0 "snapshot import" import_snapshot "$work/snapshot"
holds cmp "$work/snapshot" "$home/publisher-node/metadata"
SAVEPOINT=101 expect 0 "run batcher" run_publisher
expect 2 "has a state already" import_snapshot "$work/snapshot"
touch "$node/running" "$node/wasm_2_0_0/00ef"
expect 2 "stop it first" import_snapshot "$work/snapshot" --replace
holds grep -q second "$node/metadata"
mv "$node/running" "$node/store-wal"
expect 0 "the former state is in" import_snapshot - --replace <"$work/snapshot"
holds grep -q second "$node".*/metadata
holds [ -f "$(echo "$node".*/wasm_2_0_0/00ef)" ]
holds cmp "$work/snapshot" "$node/metadata"
holds [ "$(echo "$node"/* "$node"/wasm_2_0_0/* | sed "s|$node/||g")" = \
    "config.json metadata store wasm_2_0_0 wasm_2_0_0/00ab wasm_2_0_0/00cd wasm_2_0_0/00ef" ]
rm -r "$node"
SNAPSHOT=$work/forged expect 1 "was refused" run_node
SNAPSHOT=$work/snapshot SAVEPOINT=101 expect 0 "run operator" run_node
holds cmp "$work/snapshot" "$node/metadata"

for file in public_key_hashs public_keys secret_keys; do echo "[ { \"name\": \"$file\" } ]" >"$home/client/$file"; done
holds operator export_keys "$work/keys.tar"
holds [ "$(stat -c %a "$work/keys.tar")" = 600 ]
expect 2 "exists already" export_keys "$work/keys.tar"
expect 2 "there are keys already" import_keys "$work/keys.tar"
holds [ -z "$(find "$home" -name 'scratch.*')" ]
mv "$home" "$work/lost"
expect 2 "expected a file that export_keys wrote" import_keys "$work/snapshot"
expect 0 "tz1abc" import_keys - <"$work/keys.tar"
holds diff -r "$work/lost/client" "$home/client"
holds cmp "$work/lost/rollup-address" "$home/rollup-address"

rm "$work/key"
OPERATOR_KEY=unencrypted:edsk1 expect 2 "use import_keys" account_info
holds [ -z "$(grep edsk1 "$RECORD" "$work/out")" ]
OPERATOR_KEY=tcp://signer:7732/tz1abc expect 0 "import secret key operator tcp://signer:7732/tz1abc" account_info
exit "$failed"
