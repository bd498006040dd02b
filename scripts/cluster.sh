#!/usr/bin/env bash
# A local cluster: fresh keys and committee in build/local, seven nodes, and if asked a rollup node and a
# sequencer. Every process it starts is in build/local/*.pid, and only those are ever stopped.
#
#   cluster.sh run         nodes in the foreground of one status line; Ctrl-C stops them; ends when they have ended
#   cluster.sh start       nodes in the background; returns when all are ready
#   cluster.sh rollup      dsn-rollup with the packed kernel of this committee, in the foreground
#   cluster.sh sequencer   dsn-sequencer between the two, in the foreground
#   cluster.sh feeder      dsn-feeder for MODE=reveal, in the foreground
#   cluster.sh observer    dsn-observer: the page, in the foreground
#   cluster.sh kill        stops what any of these started
#
# run and start wipe what an earlier network left, but never one that runs.
#
# NODES (7), BUILD (build/release), LOCAL (build/local), NODE_ARGS and ROLLUP_ARGS (more flags),
# PORT_BASE (64000): node N listens on PORT_BASE + 10 N + 0 .. 4. MODE (inbox): how payload reaches the rollup; dal: in
# slots on the indexes SLOTS, published by PUBLISHERS (the account that nobody has, which is enough for dsn-rollup);
# reveal: as pages that a feeder brings. NOTICE (14400): levels that a change of that waits.
set -euo pipefail
cd "$(dirname "$0")/.."

NODES=${NODES:-7}
BUILD=${BUILD:-build/release}
LOCAL=${LOCAL:-build/local}
PORT_BASE=${PORT_BASE:-64000}
NODE_ARGS=${NODE_ARGS:-}
ROLLUP_ARGS=${ROLLUP_ARGS:-}
ROLLUP_PORT=${ROLLUP_PORT:-8932}
SEQUENCER_PORT=${SEQUENCER_PORT:-8080}
FEEDER_PORT=${FEEDER_PORT:-8090}
OBSERVER_PORT=${OBSERVER_PORT:-$PORT_BASE}
READY_SECONDS=${READY_SECONDS:-60}
MODE=${MODE:-inbox}
PUBLISHERS=${PUBLISHERS:-tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU}
SLOTS=${SLOTS:-8-14}
NOTICE=${NOTICE:-14400}
bin=$BUILD/consensus/node/dsn-node

say() { echo "cluster: $*" >&2; }

port() { echo $((PORT_BASE + 10 * $1 + $2)); }

# True when the pid file names a living process that is the program we started.
alive() {
    local file=$1 pid name
    [ -f "$file" ] || return 1
    read -r pid name <"$file"
    [ "$(readlink "/proc/$pid/exe" 2>/dev/null)" = "$name" ]
}

# background NAME LOG PROGRAM ARGS...: starts it and writes "pid program" to NAME.pid.
background() {
    local name=$1 program=$2
    shift 2
    "$program" "$@" >>"$LOCAL/$name.log" 2>&1 </dev/null &
    echo "$! $(realpath "$program")" >"$LOCAL/$name.pid"
}

# The same in the foreground, in this shell's place.
foreground() {
    local name=$1 program=$2
    shift 2
    echo "$$ $(realpath "$program")" >"$LOCAL/$name.pid"
    exec "$program" "$@"
}

stop_all() {
    local file pid _ deadline
    shopt -s nullglob
    for file in "$LOCAL"/*.pid; do
        read -r pid _ <"$file"
        if alive "$file"; then kill -TERM "$pid" 2>/dev/null || true; fi
    done
    deadline=$((SECONDS + 8))
    for file in "$LOCAL"/*.pid; do
        read -r pid _ <"$file"
        while alive "$file" && [ "$SECONDS" -lt "$deadline" ]; do sleep 0.05; done
        if alive "$file"; then kill -KILL "$pid" 2>/dev/null || true; fi
        rm -f "$file"
    done
}

# True while a node of the network in LOCAL lives.
nodes_live() {
    local file
    shopt -s nullglob
    for file in "$LOCAL"/node-*.pid; do
        if alive "$file"; then return 0; fi
    done
    return 1
}

fresh() {
    if nodes_live; then
        say "already running: the nodes of $LOCAL; $([ "$LOCAL" = build/local ] || echo "LOCAL=$LOCAL ")make kill-dsn stops them"
        exit 1
    fi
    if curl -s --max-time 2 -o /dev/null "http://127.0.0.1:$(port 1 4)/healthz"; then
        say "another network answers on port $(port 1 4); stop it, or set PORT_BASE"
        exit 1
    fi
    stop_all
    rm -rf "$LOCAL"
    mkdir -p "$LOCAL"
    "$BUILD/consensus/tools/dsn" committee new --nodes "$NODES" --dir "$LOCAL" \
        --port-base "$PORT_BASE" >/dev/null
}

# start_node N [flags]: --init when it has no store yet.
start_node() {
    local n=$1 mode=()
    shift
    [ -d "$LOCAL/node-$n/data" ] || mode=(--init)
    # `bench.py --against` starts nodes of earlier releases, which have no backpressure.
    [[ $("$bin" --help) != *--backlog-levels* ]] || mode+=(--rollup-node-url "http://127.0.0.1:$ROLLUP_PORT")
    # shellcheck disable=SC2086
    background "node-$n" "$bin" --committee "$LOCAL/committee.json" --id "$n" \
        --key "$LOCAL/node-$n/key" --network-key "$LOCAL/node-$n/network-key" \
        --data-dir "$LOCAL/node-$n/data" "${mode[@]}" $NODE_ARGS "$@"
}

pack_kernel() {
    local payload=(--mode "$MODE" --notice "$NOTICE")
    [ "$MODE" != dal ] || payload+=(--publishers "$PUBLISHERS" --slots "$SLOTS")
    "$BUILD/consensus/tools/dsn" pack-kernel --kernel "$BUILD/rollup-kernel/kernel.wasm" \
        --committee "$LOCAL/committee.json" --output "$LOCAL/kernel.wasm" "${payload[@]}" >&2
}

start_nodes() {
    local n
    for n in $(seq 1 "$NODES"); do start_node "$n"; done
}

status_of() { curl -s --max-time 1 "http://127.0.0.1:$(port "$1" 4)/status" || true; }

wait_ready() {
    local n deadline=$((SECONDS + READY_SECONDS))
    for n in $(seq 1 "$NODES"); do
        until curl -sf --max-time 10 -o /dev/null "http://127.0.0.1:$(port "$n" 4)/readyz"; do
            alive "$LOCAL/node-$n.pid" || {
                tail -n 3 "$LOCAL/node-$n.log" >&2
                return 1
            }
            [ "$SECONDS" -lt "$deadline" ] || {
                say "node $n is not ready after $READY_SECONDS s: $LOCAL/node-$n.log"
                return 1
            }
            sleep 0.1
        done
    done
}

# One line: pre-block and round of each node, refreshed on a terminal, once per 10 s in a pipe; until no node lives.
show_status() {
    local n line json wait every=1
    [ -t 1 ] || every=10
    while nodes_live; do
        line=""
        for n in $(seq 1 "$NODES"); do
            json=$(status_of "$n")
            if [ -z "$json" ]; then
                line+=" $n:down"
            else
                line+=" $n:$(sed -nE 's/.*"preblock_index": ?([0-9]+).*/\1/p' <<<"$json" | head -n 1)"
            fi
        done
        if [ -t 1 ]; then printf '\r\033[Kpre-blocks%s  (Ctrl-C stops)' "$line"; else echo "pre-blocks$line"; fi
        for ((wait = 0; wait < every; wait++)); do
            if nodes_live; then sleep 1; fi
        done
    done
    echo
}

# After the last node's end: 0 when cluster.sh kill took them, whose last step is to remove the pid files.
how_ended() {
    local n
    sleep 1
    for n in $(seq 1 "$NODES"); do
        [ -f "$LOCAL/node-$n.pid" ] || { say "the nodes were stopped"; return 0; }
    done
    say "all nodes have ended by themselves: $LOCAL/node-*.log"
    tail -n 1 "$LOCAL"/node-*.log >&2
    return 1
}

case "${1:-}" in
run)
    fresh
    start_nodes
    trap 'echo; stop_all; exit 0' INT TERM
    wait_ready || { stop_all; exit 1; }
    say "$NODES nodes are ready; listener port of node N is $((PORT_BASE + 1)) + 10 N, data in $LOCAL"
    show_status
    trap - INT TERM
    how_ended
    ;;
start)
    fresh
    start_nodes
    wait_ready || { stop_all; exit 1; }
    ;;
restart-node) # N [flags]: used by the demo and the cluster tests
    shift
    start_node "$@"
    ;;
rollup | start-rollup)
    [ -f "$LOCAL/committee.json" ] || { say "no local committee; make run-dsn first"; exit 1; }
    what=$1
    shift
    pack_kernel
    # shellcheck disable=SC2206
    args=(--kernel "$LOCAL/kernel.wasm" --data-dir "$LOCAL/rollup" --rpc-port "$ROLLUP_PORT" $ROLLUP_ARGS)
    [ "$MODE" != reveal ] ||
        args+=(--preimages "$LOCAL/pages" --preimages-endpoint "http://127.0.0.1:$FEEDER_PORT")
    args+=("$@")
    if [ "$what" = rollup ]; then foreground rollup "$BUILD/rollup-kernel/dsn-rollup" "${args[@]}"; fi
    background rollup "$BUILD/rollup-kernel/dsn-rollup" "${args[@]}"
    ;;
sequencer | start-sequencer)
    [ -f "$LOCAL/committee.json" ] || { say "no local committee; make run-dsn first"; exit 1; }
    what=$1
    shift
    # The packed kernel lets it run the rollup's state ahead of L1; run-rollup packs it, too.
    [ -f "$LOCAL/kernel.wasm" ] || pack_kernel
    args=(--committee "$LOCAL/committee.json" --rollup-node-url "http://127.0.0.1:$ROLLUP_PORT"
        --primary-node-url "http://127.0.0.1:$(port 1 1),http://127.0.0.1:$(port 2 1)"
        --worker-node-url "http://127.0.0.1:$(port 1 2),http://127.0.0.1:$(port 2 2)"
        --kernel "$LOCAL/kernel.wasm" --rpc-port "$SEQUENCER_PORT" --data-dir "$LOCAL/sequencer-$SEQUENCER_PORT")
    [ "$MODE" != reveal ] || args+=(--publisher-url "http://127.0.0.1:$FEEDER_PORT")
    [ "$MODE" != dal ] || args+=(--publisher-url "http://127.0.0.1:$ROLLUP_PORT/publisher/1")
    args+=("$@")
    if [ "$what" = sequencer ]; then foreground sequencer "$BUILD/sequencer/dsn-sequencer" "${args[@]}"; fi
    background sequencer "$BUILD/sequencer/dsn-sequencer" "${args[@]}"
    ;;
feeder | start-feeder)
    [ -f "$LOCAL/committee.json" ] || { say "no local committee; make run-dsn first"; exit 1; }
    what=$1
    shift
    args=(--committee "$LOCAL/committee.json" --rollup-node-url "http://127.0.0.1:$ROLLUP_PORT"
        --primary-node-url "http://127.0.0.1:$(port 3 1),http://127.0.0.1:$(port 4 1)"
        --pages-dir "$LOCAL/pages" --data-dir "$LOCAL/feeder" --rpc-port "$FEEDER_PORT" "$@")
    if [ "$what" = feeder ]; then foreground feeder "$BUILD/sequencer/dsn-feeder" "${args[@]}"; fi
    background feeder "$BUILD/sequencer/dsn-feeder" "${args[@]}"
    ;;
observer | start-observer)
    [ -f "$LOCAL/committee.json" ] || { say "no local committee; make run-dsn first"; exit 1; }
    what=$1
    shift
    args=(--committee "$LOCAL/committee.json" --data-dir "$LOCAL/observer" --http-port "$OBSERVER_PORT"
        --export-listen "127.0.0.1:$((OBSERVER_PORT + 1))" --sequencer-url "http://127.0.0.1:$SEQUENCER_PORT" "$@")
    if [ "$what" = observer ]; then foreground observer "$BUILD/observer/dsn-observer" "${args[@]}"; fi
    background observer "$BUILD/observer/dsn-observer" "${args[@]}"
    ;;
start-spammer) # a few transactions a second, over all nodes
    endpoints=$(for n in $(seq 1 "$NODES"); do echo "http://127.0.0.1:$(port "$n" 2)"; done | paste -sd,)
    background spammer "$BUILD/consensus/tools/dsn-spammer" --endpoint "$endpoints" --connections "$NODES" \
        --rate 10 --group 1 --min-size 32 --max-size 128
    ;;
kill)
    [ -d "$LOCAL" ] && stop_all
    exit 0
    ;;
*)
    sed -n '2,17p' "$0" >&2
    exit 2
    ;;
esac
