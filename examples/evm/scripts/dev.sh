#!/usr/bin/env bash
# dev.sh advance DURATION | rewind PREBLOCK | fund
# The gateway's --dev-command under run.sh, which sets the variables. `fund` deposits for each account of accounts.txt that
# the chain has never had, and then asks run.sh for the standard contracts.
set -euo pipefail
dsn=${RUN_DSN:?} node=http://127.0.0.1:${RUN_ROLLUP_PORT:?} sequencer=http://127.0.0.1:${RUN_SEQUENCER_PORT:?}

has_account() {
    curl -sS --noproxy '*' "$sequencer/v1/state?path=/evm/accounts/${1#0x}" | grep -q '"value": *"'
}

fund() {
    local address tez missing=() deadline=$((SECONDS + 120))
    while read -r address tez _; do
        ! has_account "$address" || continue
        missing+=("$address")
        "$dsn" bridge --rollup-node-url "$node" deposit "$tez" "$address" >/dev/null
    done < <(grep '^0x' "$(dirname "$0")/../accounts.txt")
    for address in "${missing[@]}"; do
        until has_account "$address"; do
            ((SECONDS < deadline)) || { echo "run: the deposit for $address has not arrived" >&2; exit 1; }
            sleep 0.1
        done
    done
}

case ${1:-}/$# in
advance/2 | rewind/2) exec "$dsn" "$1" --rollup-node-url "$node" "$2" ;;
fund/1)
    fund
    [ -z "${RUN_PID:-}" ] || kill -USR1 "$RUN_PID"
    ;;
*) sed -n '2s/^# /usage: /p' "$0" >&2 && exit 2 ;;
esac
