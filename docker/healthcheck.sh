#!/bin/sh
# The image's health check: READY_URL answers. In a node's container (ID is set) a call must also pass the proxy.
set -eu
# shellcheck source=/dev/null
. "$(dirname "$0")/settings.sh"
trim_settings READY_URL ID PORT_BASE

curl -fsSk -o /dev/null "$READY_URL"
[ -n "${ID:-}" ] || exit 0
# The proxy answers 503 when it cannot reach the node; every answer of the node is a 200.
call() {
    curl -fsSk -o /dev/null --http2-prior-knowledge -H 'content-type: application/grpc' -H 'te: trailers' -d '' \
        "$1://127.0.0.1:$((${PORT_BASE:-64000} + 10 * ID + 2))/grpc.health.v1.Health/Check"
}
call https || call http # an open port may have no TLS
