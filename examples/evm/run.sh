#!/usr/bin/env bash
# run.sh DSN DATA_DIR RPC_PORT PORT_BASE SEQUENCER_PORT ROLLUP_PORT
# What `make run` does after the build: runs `dsn dev` and the gateway, until Ctrl-C or until one of them exits.
set -euo pipefail
[ $# -eq 6 ] || { sed -n '2s/^# /usage: /p' "$0" >&2; exit 2; }

# Prints the PATH of a variable NAME as `dsn` would read it, because this script uses it first.
meant() {
    local path=${2%$'\r'}
    case $path in
    \~ | \~/*) path=$HOME${path:1} ;;
    [~\$\"\']* | "")
        echo "run: $1: expected a path that begins with no ~NAME, variable or quote, got '$path'" >&2
        exit 2
        ;;
    esac
    printf %s "$path"
}
dsn=$1 rpc_port=$3 port_base=$4 sequencer_port=$5 rollup_port=$6
data=$(meant DATA_DIR "$2")
setup=$(meant SETUP_FILE "${SETUP_FILE:-setup.yaml}")
[ -x "$dsn" ] || { echo "run: $dsn does not exist; run \`make programs\` in DSN's folder" >&2; exit 2; }

started=() joined=
stop() {
    trap '' INT TERM HUP
    kill "${started[@]}" 2>/dev/null || true
    wait "${started[@]}" || true
    rm -f "$joined"
}
trap stop EXIT
trap 'exit 0' INT TERM HUP

# Sets `url` from the line that the program prints when it is ready. A program that exits before has said why.
start() {
    local output
    exec {output}< <(exec setpriv --pdeathsig TERM "$@")
    started+=($!)
    read -r url <&"$output" || exit 1
    url=${url##* }
}

# `dsn dev` runs all stored transactions again at each start, so a chain keeps the way in which it got its funds.
mkdir -p "$data"
[ -d "$data/network" ] || touch "$data/funded-by-deposits"
if [ ! -e "$data/funded-by-deposits" ] && [ -z "${SETUP_FILE:-}" ]; then
    joined=$(mktemp)
    cat "$setup" scripts/unbacked.yaml >"$joined"
    setup=$joined
fi
start "$dsn" dev --kernel build/kernel.wasm --setup "$setup" --data-dir "$data/network" --port-base "$port_base" \
    --sequencer-port "$sequencer_port" --rollup-port "$rollup_port"
explorer=$url
export RUN_DSN=$dsn RUN_ROLLUP_PORT=$rollup_port RUN_SEQUENCER_PORT=$sequencer_port
scripts/dev.sh fund
# The gateway has that done again after `dsn rewind`.
is_rewound=
trap 'is_rewound=1' USR1
export RUN_PID=$$
read -ra gateway_flags <<<"${GATEWAY_FLAGS:-}"
# The simulated L1 costs nothing.
start build/evm-gateway --sequencer-url "http://127.0.0.1:$sequencer_port" --http-listen "127.0.0.1:$rpc_port" \
    --data-dir "$data/gateway" --dev-command scripts/dev.sh --empty-blocks 5 --rpc.allow-unprotected-txs "${gateway_flags[@]}"
scripts/standard-contracts.sh "$url" || true # it has said why, and the chain is of use without them

request='{"jsonrpc": "2.0", "id": 1, "method": "eth_chainId"}'
chain_id=$(curl -sS --noproxy '*' -H 'Content-Type: application/json' -d "$request" "$url" | grep -o '0x[0-9a-f]*')
printf '\nFunded accounts and their private keys, which everybody knows:\n\n'
awk '/^0x/ && $3 { print "  " $1, $3 }' accounts.txt
printf '\nRPC URL   %s\nChain id  %u\nDSN       %s\n\nCtrl-C stops everything.\n' "$url" "$chain_id" "$explorer"

while kill -0 "${started[0]}" 2>/dev/null && kill -0 "${started[1]}" 2>/dev/null; do
    if [ -n "$is_rewound" ]; then
        is_rewound=
        scripts/standard-contracts.sh "$url" || true
    fi
    sleep 0.5
done
exit 1
