#!/bin/sh
# The operator of a DSN rollup: keys, origination, rollup node.
#
#   generate_key             make the keys that are missing; print the operator's address
#   fund_keys TEZ            create a key for each job, and top each up to TEZ from the operator's account
#   account_info             address and balance of each key
#   deploy_bridge            originate the bridge contract, bridge_v4.tz; print its address
#   deploy_rollup [--force]  originate the rollup with the packed kernel; --force: although there is one, or it is not packed
#   bind_bridge              bind the bridge to the rollup, if deploy_rollup was interrupted before it did
#   run_node [FLAG...]       run the rollup node as operator, RPC on port 8932; the flags go to Octez
#   run_publisher [FLAG...]  mode dal: run a second rollup node that publishes DAL slots, RPC on port 8933
#   send_message HEX         put one external message into the inbox
#   export_keys FILE         save the secret keys and the rollup's address; - is standard output
#   import_keys FILE         restore them into an empty volume; - is standard input
#   export_snapshot FILE     save the rollup node's state, also while it runs; further flags go to Octez
#   import_snapshot FILE     give that state to each node that has none; with --replace, to all. FILE may be a URL;
#                            further flags go to Octez, which stops at the snapshot's last commitment
#
# Environment:
#   NETWORK         name of the L1 network; keys and data of each are apart (required)
#   NODE_URI        RPC of an L1 node of that network, which allows all RPCs (required)
#   OPERATOR_KEY    URI of a remote or encrypted key; imported once, instead of generate_key. For others use import_keys
#   BATCHING_KEYS   1 to 16 (default 1): keys that put messages into the inbox, one 32 KiB operation a block each.
#                   fund_keys adds a spare one
#   DAL_NODE_URI    mode dal: RPC of a DAL node that follows every slot index of the rollup
#   FEEDER_URI      mode reveal: the dsn-feeder that serves pages
#   SNAPSHOT        file or URL of a snapshot that a node without state imports at its start
#   RPC_ADDR        IPv4 address that the node listens on (default 127.0.0.1; 0.0.0.0 inside the container)
#   RPC_PORT        port of run_node; PUBLISHER_PORT: port of run_publisher
#   ROLLUP_ADDRESS  sr1... of the rollup; default: the one that deploy_rollup made here
#   ALLOW_FOREIGN_BRIDGE  1: deploy_rollup and bind_bridge take a bridge without the code of bridge_v4.tz
#   ROLLUP_TYPE     Michelson type for deploy_rollup of a kernel without a bridge (default bytes). A wrapped kernel
#                   has no default: it needs the type that its guest's contracts send to
#   PREIMAGES       folder of further pages, which the nodes copy at their start: those that a wrapped guest reveals.
#                   Restart the nodes after you add the pages of an upgrade, or they stop at that upgrade
#   OUTBOX_CONTRACTS  KT1...,KT1...: run_node executes the outbox messages that call only these, at any entrypoint.
#                   Default: those that call the entrypoint withdraw of any contract
#   LOG_CONFIG      logging of the octez programs (their TEZOS_LOG), such as "* -> info"
#   KERNEL          packed kernel (default /kernel/kernel.wasm, see dsn kernel pack), or an installer with its pages beside it
#   KERNEL_INFO     output of dsn kernel info for that file; needed only if the file declares no features
set -eu

# An engine's --env-file, a Secret and $(cat FILE) keep the blanks and line ends around a value.
blanks=$(printf ' \n\r\t')
trim() { # TEXT, into `trimmed`
    trimmed=${1#"${1%%[!"$blanks"]*}"}
    trimmed=${trimmed%"${trimmed##*[!"$blanks"]}"}
}
for name in NETWORK NODE_URI OPERATOR_KEY BATCHING_KEYS DAL_NODE_URI FEEDER_URI SNAPSHOT RPC_ADDR RPC_PORT PUBLISHER_PORT \
    ROLLUP_ADDRESS ALLOW_FOREIGN_BRIDGE PREIMAGES OUTBOX_CONTRACTS KERNEL OPERATOR_HOME; do
    eval "trim \"\${$name:-}\"; $name=\$trimmed"
done
for argument; do
    trim "$argument"
    shift
    set -- "$@" "$trimmed"
done

alias=operator
keys=${BATCHING_KEYS:-1}
bond_tez=10000
# Octez does not use a key while one of its operations is pending. By default it waits 120 blocks for a lost one.
injection_ttl=4
rpc_addr=${RPC_ADDR:-127.0.0.1}
here=$(dirname "$(readlink -f "$0")")
# shellcheck source=/dev/null
. "$here/bridge.sh"
# shellcheck source=/dev/null
. "$here/backup.sh"

fail() {
    echo "operator: $1" >&2
    exit "${2:-1}"
}

[ -n "${NETWORK:-}" ] || fail "NETWORK is not set: the name of the L1 network" 2
[ -n "${NODE_URI:-}" ] || fail "NODE_URI is not set: the RPC of an L1 node" 2
case $NETWORK in
*[!A-Za-z0-9_-]*) fail "NETWORK: only letters, digits, - and _" 2 ;;
esac
case $keys in
[1-9] | 1[0-6]) ;;
*) fail "BATCHING_KEYS: expected a number from 1 to 16" 2 ;;
esac
echo "$rpc_addr." | tr '\n' ' ' | grep -qxE '((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])\.){4} ' ||
    fail "RPC_ADDR: expected an IPv4 address such as 127.0.0.1; Octez takes no host name" 2
[ -z "${OUTBOX_CONTRACTS:-}" ] || echo "$OUTBOX_CONTRACTS," | tr '\n' ' ' | grep -qxE '(KT1[1-9A-HJ-NP-Za-km-z]{33},)+ ' ||
    fail "OUTBOX_CONTRACTS: expected KT1 addresses, separated by commas" 2
case ${OPERATOR_KEY:-} in
unencrypted:* | edsk* | spsk* | p2sk* | BLsk*)
    fail "OPERATOR_KEY: other programs could read an unencrypted key there; remove this setting, and use import_keys unless the key is imported already" 2
    ;;
esac
for path in "$SNAPSHOT" "$PREIMAGES" "$KERNEL" "$OPERATOR_HOME"; do
    case $path in
    [~\$\"\']*) fail "$path: ~, variables and quotes are not read in a setting; write the whole path" 2 ;;
    esac
done
home=${OPERATOR_HOME:-/operator}/$NETWORK
client_dir=$home/client
node_dir=$home/rollup-node
publisher_dir=$home/publisher-node
kernel=${KERNEL:-/kernel/kernel.wasm}
if [ -n "${LOG_CONFIG:-}" ]; then export TEZOS_LOG="$LOG_CONFIG"; fi
export TEZOS_CLIENT_UNSAFE_DISABLE_DISCLAIMER=yes
umask 077
mkdir -p "$client_dir"

client() { octez-client --base-dir "$client_dir" --endpoint "$NODE_URI" "$@"; }
rollup_node() { octez-smart-rollup-node --base-dir "$client_dir" --endpoint "$NODE_URI" "$@"; }

# l1_number PATH FIELD: a number in the answer of an RPC; nothing if there is none.
l1_number() { client rpc get "$1" 2>/dev/null | tr -d ' \n' | sed -n "s/.*\"$2\":\([0-9][0-9]*\).*/\1/p"; }

# probe METHOD PATH: succeeds if the RPC does, and exits if the L1 node forbids it.
probe() {
    answer=$(client rpc "$1" "$2" 2>&1 </dev/null) && return
    case $answer in
    *"Access denied"* | *"Unexpected server answer"*)
        [ "$command" != account_info ] || return 0 # it only reads balances
        fail "the L1 node at NODE_URI refuses $2: start it with --rpc-addr ADDRESS:PORT --allow-all-rpc ADDRESS:PORT, on a private address" 2
        ;;
    esac
    return 1
}

# Unless it listens on loopback, an L1 node refuses these three kinds of RPC by default. A rollup node waits for L1.
check_l1() {
    waiting=
    until probe get /chains/main/blocks/head/context/smart_rollups/all/inbox; do
        cause=$(echo "$answer" | tr -s ' \n' ' ' | sed 's|://[^/ ]*@|://|g' | tail -c 300)
        silent="the L1 node at NODE_URI does not answer, or is not synchronized (in a container, 127.0.0.1 is not the host): $cause"
        case $command in run_*) ;; *) fail "$silent" ;; esac
        [ -n "$waiting" ] || echo "operator: waiting: $silent" >&2
        waiting=yes
        sleep 1
    done
    # A node that allows these two answers at once, with an error: the operation is empty, and the chain unknown.
    probe post /chains/main/blocks/head/helpers/scripts/simulate_operation || :
    probe get /monitor/heads/NetXH12Aer3be93 || :
}

# The aliases and addresses that the client knows are in its files; reading them needs no L1.
has_key() { client list known addresses 2>/dev/null | grep -q "^${1:-$alias}: "; }

numbered_batchers() {
    for number in $(seq "$keys"); do echo "batcher-$number"; done
}

# With several batching keys the operator's is none of them: L1 takes one operation of a key in a block, and commitments
# would wait in line with messages.
batchers() {
    [ "$keys" -eq 1 ] || numbered_batchers
}

# L1 includes one operation per key in a block, so every job gets its own key.
job_keys() {
    numbered_batchers
    echo spare executor messenger
    if [ -n "${DAL_NODE_URI:-}" ] || has_key publisher; then echo publisher; fi
}

need_batchers() {
    for batcher in $(batchers); do
        has_key "$batcher" || fail "no key $batcher: run generate_key" 2
    done
}

# Otherwise the key of the bond would pay for messages, and traffic could drain the account that defends commitments.
need_job_key() {
    has_key "$1" || fail "no key $1: run fund_keys 100, so that the key of the bond pays for no messages" 2
}

import_key() {
    if [ -n "${OPERATOR_KEY:-}" ] && ! has_key; then
        client import secret key "$alias" "$OPERATOR_KEY" >/dev/null
    fi
}

need_key() {
    has_key || fail "no key: run generate_key or import_keys" 2
}

address() { client show address "${1:-$alias}" | sed -n 's/^Hash: //p'; }

# Whole tez of a balance such as "12345.678 ꜩ".
whole_tez() { sed 's/[^0-9.].*//; s/\..*//'; }

rollup_address() {
    if [ -n "${ROLLUP_ADDRESS:-}" ]; then
        echo "$ROLLUP_ADDRESS"
    elif [ -f "$home/rollup-address" ]; then
        cat "$home/rollup-address"
    else
        fail "no rollup: set ROLLUP_ADDRESS, or run deploy_rollup" 2
    fi
}

# rollup_rpc [BLOCK]
rollup_rpc() { echo "/chains/main/blocks/${1:-head}/context/smart_rollups/smart_rollup/$(rollup_address)"; }

set_aside() {
    aside=$(mktemp -u "$1.$(date +%s).XXXXXX")
    mv -T "$1" "$aside"
    echo "operator: the former state is in $aside; remove it when you no longer need it" >&2
}

generate_key() {
    if has_key; then
        echo "operator: there is a key already" >&2
    else
        client gen keys "$alias"
        echo "operator: this key will hold the bond: save it with export_keys" >&2
    fi
    for batcher in $(batchers); do
        has_key "$batcher" || client gen keys "$batcher"
    done
    address
}

fund_keys() {
    case ${1:-} in
    "" | 0* | *[!0-9]* | ??????????*) fail "fund_keys: expected a whole number of tez for each key, such as 100" 2 ;;
    esac
    need_key
    transfers=
    for key in $(job_keys); do
        has_key "$key" || client gen keys "$key"
        balance=$(client get balance for "$key")
        missing=$(($1 - $(echo "$balance" | whole_tez)))
        [ "$missing" -le 0 ] || transfers="$transfers,{\"destination\":\"$key\",\"amount\":\"$missing\"}"
    done
    [ -z "$transfers" ] || client --wait 1 multiple transfers from "$alias" using "[${transfers#,}]" --burn-cap 2 >&2
    # Octez' injector does not count a reveal in the size of an operation, so a full first batch would not fit.
    reveals=
    for key in $(job_keys); do
        manager=$(client rpc get "/chains/main/blocks/head/context/contracts/$(address "$key")/manager_key")
        [ "$manager" = null ] || continue
        client --wait 0 reveal key for "$key" >&2 &
        reveals="$reveals $!"
    done
    for pid in $reveals; do
        wait "$pid" || fail "a key was not revealed on L1: run fund_keys again"
    done
    account_info
}

account_info() {
    need_key
    echo "address: $(address)"
    echo "balance: $(client get balance for "$alias")"
    need_batchers
    for key in $(job_keys); do
        if has_key "$key"; then echo "$key: $(address "$key"), $(client get balance for "$key")"; fi
    done
}

# A deployment passes the kernel and the new address through files in $home.
deploy_alone() {
    exec 7<"$home"
    lock 7 || fail "another deployment is under way in $home"
}

deploy_bridge() {
    need_key
    [ "${BRIDGE_VERSION:-4}" = 4 ] || fail "BRIDGE_VERSION: only version 4 can be deployed; remove this setting" 2
    contract=$here/../bridge_v4.tz # as installed; dsn-operator mounts it beside the kernel
    [ -r "$contract" ] || contract=$(dirname "$kernel")/bridge_v4.tz
    [ -r "$contract" ] || fail "$contract: not there (see rollup-kernel/contracts)" 2
    echo "operator: originating $contract" >&2
    deploy_alone
    client --wait 1 originate contract "bridge-$(date +%s)" transferring 0 from "$alias" running "file:$contract" \
        --init "Pair (Left \"$(address)\") {} {} {} {} {} {} None" --burn-cap 2 | tee "$home/bridge.log"
    found=$(grep -o 'KT1[1-9A-HJ-NP-Za-km-z]\{33\}' "$home/bridge.log" | head -n 1)
    [ -n "$found" ] || fail "the client named no contract: $home/bridge.log"
    echo "bridge: $found"
}

deploy_rollup() {
    force=no
    case ${1:-} in
    "") ;;
    --force) force=yes ;;
    *) fail "deploy_rollup: unknown argument $1" 2 ;;
    esac
    need_key
    deploy_alone
    if [ "$force" = no ] && [ -n "${ROLLUP_ADDRESS:-}$(cat "$home/rollup-address" 2>/dev/null)" ]; then
        fail "there is a rollup already: $(rollup_address); --force originates another one" 2
    fi
    [ -r "$kernel" ] || fail "$kernel: no packed kernel (dsn kernel pack; mount it there, or set KERNEL)" 2
    balance=$(client get balance for "$alias" | whole_tez)
    [ "${balance:-0}" -ge "$bond_tez" ] ||
        fail "the balance of $(address) is ${balance:-0} tez; an operator needs more than $bond_tez (the bond)"
    inspect_bridge
    hex_of "$kernel" >"$home/kernel.hex"
    client --wait 1 originate smart rollup "dsn-$(date +%s)" from "$alias" of kind wasm_2_0_0 of type "${rollup_type:?}" \
        with kernel "file:$home/kernel.hex" --burn-cap 999 | tee "$home/origination.log"
    found=$(grep -o 'sr1[1-9A-HJ-NP-Za-km-z]\{33\}' "$home/origination.log" | head -n 1)
    [ -n "$found" ] || fail "the client named no rollup address: $home/origination.log"
    echo "$found" >"$home/rollup-address"
    # The state of another rollup is of no use to this one, but nothing is destroyed.
    for dir in "$node_dir" "$publisher_dir"; do
        [ ! -d "$dir" ] || set_aside "$dir"
    done
    [ -z "${unbound:-}" ] || bind_to "$found"
    echo "rollup: $found"
}

# The settings that Octez has no flags for. With min_batch_elements 1, a message does not wait for the next block
# before it joins a batch.
node_config() {
    cat <<CONFIG
{
  "smart-rollup-address": "$rollup",
  "mode": "$mode",
  "acl": [{"address": "$rpc_addr", $acl}],
  "batcher": {"min_batch_elements": 1},
  "injector": {"injection_ttl": $injection_ttl},
  "execute-outbox-messages-filter": [$outbox_filter]
}
CONFIG
}

# exec_node MODE DIR PORT KEY... [FLAG...]; the caller sets acl and outbox_filter.
exec_node() {
    mode=$1 dir=$2 port=$3
    shift 3
    rollup=$(rollup_address)
    prepare_state "$dir"
    mkdir -p "$dir/wasm_2_0_0"
    [ -z "${PREIMAGES:-}" ] || ls "$PREIMAGES/" >/dev/null 2>&1 || fail "PREIMAGES: $PREIMAGES is no folder that user $(id -u) can read" 2
    for page in "$(dirname "$kernel")"/00* "$(dirname "$kernel")"/pages/00* ${PREIMAGES:+"$PREIMAGES"/00*}; do
        [ ! -f "$page" ] || cp "$page" "$dir/wasm_2_0_0"
    done
    # Without the fallback, the node exits at a broken upgrade, a division that overflows, or a guest's deep recursion.
    set -- "$@" --data-dir "$dir" --rpc-addr "$rpc_addr" --rpc-port "$port" --slow-vm-fallback
    [ -z "${DAL_NODE_URI:-}" ] || set -- "$@" --dal-node "$DAL_NODE_URI"
    [ -z "${FEEDER_URI:-}" ] || set -- "$@" --pre-images-endpoint "$FEEDER_URI"
    node_config >"$dir/dsn-config.json"
    if [ -f "$dir/config.json" ]; then
        echo "operator: using your $dir/config.json instead of dsn-config.json" >&2
        grep -q '"acl"' "$dir/config.json" || set -- "$@" --acl-override allow-all
    else
        set -- "$@" --config-file "$dir/dsn-config.json"
    fi
    # Octez' own setting of the garbage collector saves memory, but slows the kernel's storage calls down.
    export OCAMLRUNPARAM="${OCAMLRUNPARAM:-o=200,s=4M}"
    exec octez-smart-rollup-node --base-dir "$client_dir" --endpoint "$NODE_URI" run "$mode" for "$rollup" with operators "$@"
}

run_node() {
    need_key
    rollup_address >/dev/null
    # The key without a purpose is Octez' default: it takes every purpose that no other key has.
    operators=$alias
    for key in $(numbered_batchers) spare; do
        need_job_key "$key"
        operators="$operators batching:$key"
    done
    need_job_key executor
    operators="$operators executing_outbox:executor"
    outbox_filter='{"transaction": {"destination": "any", "entrypoint": ["withdraw"]}}'
    if [ -n "${OUTBOX_CONTRACTS:-}" ]; then
        contracts=$(echo "$OUTBOX_CONTRACTS" | sed 's/,/", "/g')
        outbox_filter="{\"transaction\": {\"destination\": [\"$contracts\"], \"entrypoint\": \"any\"}}"
    fi
    # This node would sign DAL slots with its batching keys, and the kernel ignores those slots.
    acl='"blacklist": ["/local/dal/**"]'
    # shellcheck disable=SC2086 # a list
    exec_node operator "$node_dir" "${RPC_PORT:-8932}" $operators "$@"
}

# The kernel knows one address per publisher, so this node has exactly one key.
run_publisher() {
    [ -n "${DAL_NODE_URI:-}" ] || fail "DAL_NODE_URI is not set: the RPC of a DAL node" 2
    has_key publisher || fail "no key publisher: run fund_keys" 2
    outbox_filter=
    acl='"blacklist": ["/local/batcher/**", "/admin/**"]'
    exec_node batcher "$publisher_dir" "${PUBLISHER_PORT:-8933}" batching:publisher "$@"
}

send_message() {
    message=${1:-}
    case $message in
    "" | *[!0-9a-fA-F]*) fail "send_message: expected one message in hex" 2 ;;
    esac
    [ $((${#message} % 2)) -eq 0 ] || fail "send_message: an odd number of hex digits" 2
    [ "${#message}" -le 8190 ] || fail "send_message: longer than 4095 bytes" 2
    need_key
    need_job_key messenger
    client --wait 1 send smart rollup message "hex:[ \"$message\" ]" from messenger
}

command=${1:-}
[ $# -eq 0 ] || shift
case $command in
import_keys) import_keys "$@" ;;
generate_key | export_keys)
    import_key
    "$command" "$@"
    ;;
fund_keys | account_info | deploy_bridge | deploy_rollup | bind_bridge | run_node | run_publisher | send_message | export_snapshot | import_snapshot)
    check_l1
    import_key
    "$command" "$@"
    ;;
*)
    sed -n '/^set -eu/q; 2,$p' "$0" >&2
    exit 2
    ;;
esac
