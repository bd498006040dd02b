#!/bin/sh
# run-node.sh [flags]: node ID with the committee, keys and data of its volumes.
#
# The first store is made only while /keys/fresh (from make-network.sh) is there. A container without its data
# volume is refused. If that volume is lost, start the container once with --rejoin:
#
#   docker compose run node-3 run-node.sh --rollup-node-url http://172.30.64.31:8932 --rejoin
set -eu
# shellcheck source=/dev/null
. "$(dirname "$0")/settings.sh"
trim_settings ID PORT_BASE
check_paths COMMITTEE DATA KEYS

id=${ID:?run-node: set ID to the number of the node, from 1}
base=$((${PORT_BASE:-64000} + 10 * id))
data=${DATA:-/data}
keys=${KEYS:-/keys}

# Without the file, the node needs tokens and TLS, or --open-ports.
[ ! -e "$keys/admitted" ] || set -- --admitted "$keys/admitted" "$@"
set -- --committee "${COMMITTEE:-/network/committee.json}" --id "$id" \
    --key "$keys/key" --network-key "$keys/network-key" --data-dir "$data" \
    --export-listen "0.0.0.0:$((base + 1))" --transactions-listen "0.0.0.0:$((base + 2))" \
    --http-listen "0.0.0.0:$((base + 4))" "$@"
if [ -f "$keys/fresh" ]; then
    rm "$keys/fresh"
    [ -e "$data/meta" ] || set -- "$@" --init
fi
exec dsn-node "$@"
