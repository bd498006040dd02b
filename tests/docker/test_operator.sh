#!/usr/bin/env bash
# docker/operator/operator.sh: what it asks of octez-client and octez-smart-rollup-node. Both are recorders
# here, with answers in the real programs' form; what is checked is our script's decisions and arguments.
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
echo "octez-smart-rollup-node $*" >>"$RECORD"
while [ $# -gt 0 ] && [ "$1" != --config-file ]; do shift; done
[ $# -eq 0 ] || python3 -m json.tool --compact "$2"
STUB
chmod +x "$work/bin/octez-client" "$work/bin/octez-smart-rollup-node"
printf '\000asm\377' >"$work/kernel.wasm"

export PATH="$work/bin:$PATH" RECORD="$work/record" STATE="$work" BALANCE=20000.5
export OPERATOR_HOME="$work/home" NETWORK=testnet NODE_URI=http://127.0.0.1:1 KERNEL="$work/kernel.wasm"

# expect CODE TEXT COMMAND...: the exit code, and a text in the output or in what was asked of the programs.
expect() {
    local code=$1 text=$2 got=0
    shift 2
    : >"$RECORD"
    sh docker/operator/operator.sh "$@" >"$work/out" 2>&1 || got=$?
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
expect 2 "bridge.tz: not there" deploy_bridge
cp rollup-kernel/contracts/bridge.tz "$work"
touch "$work/00ab"
expect 0 "bridge: KT18am" deploy_bridge
expect 0 "of type or bytes (pair bytes (ticket (pair nat (option bytes)))) with kernel file:" deploy_rollup
[ "$(cat "$work/home/testnet/kernel.hex")" = 0061736dff ] || { echo "kernel.hex is wrong" >&2 && failed=1; }
expect 2 "there is a rollup already: sr1RYur" deploy_rollup
expect 0 "run operator for sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf with operators operator" run_node
[ -f "$work/home/testnet/rollup-node/wasm_2_0_0/00ab" ] || { echo "the node lacks the installer's page" >&2 && failed=1; }
BATCHING_KEYS=17 expect 2 "BATCHING_KEYS: expected a number from 1 to 16" run_node
BATCHING_KEYS=3 expect 2 "no key batcher-1: run generate_key" run_node
BATCHING_KEYS=3 expect 0 "gen keys batcher-3" generate_key
BATCHING_KEYS=3 expect 0 "batcher-3: tz1def, 3" account_info
BATCHING_KEYS=3 expect 0 \
    "with operators operator batching:batcher-1 batching:batcher-2 batching:batcher-3 --data" \
    run_node
mkdir -p "$work/home/testnet/rollup-node"
expect 0 "rollup: sr1RYur" deploy_rollup --force
[ ! -e "$work/home/testnet/rollup-node" ] || { echo "the old rollup's data is still in place" >&2 && failed=1; }
ROLLUP_ADDRESS=sr1other expect 0 "run operator for sr1other" run_node
expect 0 'send smart rollup message hex:[ "00ff" ] from operator' send_message 00ff
expect 2 "expected one message in hex" send_message xyz
expect 2 "odd number" send_message 00f
expect 2 "expected one message" send_message
expect 0 '"execute-outbox-messages-filter":[]' run_node

for amount in "" 0 010 1.5 -1 10000000000; do expect 2 "expected a whole number of tez" fund_keys "$amount"; done
expect 0 'using [{"destination":"batcher-1","amount":"7"},{"destination":"spare","amount":"7"},' fund_keys 10
expect 0 "reveal key for executor" fund_keys 3
! grep "multiple transfers" "$RECORD" || failed=1
REFUSED_KEY=spare expect 1 "was not revealed" fund_keys 3
expect 0 "from messenger" send_message 00ff
expect 0 "operators operator batching:batcher-1 batching:spare executing_outbox:executor --data" run_node
BATCHING_KEYS=2 expect 0 "batching:batcher-1 batching:batcher-2 batching:spare" run_node
expect 0 '"entrypoint":["withdraw"]' run_node
expect 0 '"batcher":{"min_batch_elements":1},"injector":{"injection_ttl":4}' run_node
expect 0 "--rpc-addr 127.0.0.1 --rpc-port 8932 --slow-vm-fallback" run_node
RPC_ADDR=0.0.0.0 expect 0 '"acl":[{"address":"0.0.0.0","blacklist":["/local/dal/**"]}]' run_node
RPC_ADDR='a"b' expect 2 "RPC_ADDR: expected" run_node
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

rm "$work/key"
OPERATOR_KEY=unencrypted:edsk1 expect 0 "import secret key operator unencrypted:edsk1" account_info
exit "$failed"
