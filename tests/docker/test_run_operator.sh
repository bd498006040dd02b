#!/usr/bin/env bash
# docker/run-operator.sh: the settings and files that reach the container. The engine is a stub that prints them.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
export KERNEL=$work/none
trap 'rm -rf "$work"' EXIT
failed=0

cat >"$work/engine" <<'STUB'
#!/bin/sh
echo "$*" >>"$0.record"
case " $* " in
" network inspect "*) exit 1 ;;
" network create "*) exit "${NETWORK_EXIT:-0}" ;;
" build "*) exit "${BUILD_EXIT:-0}" ;;
*" export_keys - ") echo secret && exit "${EXIT:-0}" ;;
*" -i "*" import_keys - ") exec cat ;;
esac
while [ $# -gt 0 ]; do
    case $1 in
    --env) echo "$2=$(printenv "$2")" ;;
    --env-file) cat "$2" ;;
    esac
    shift
done
STUB
chmod +x "$work/engine"

expect() { # PATTERN CONTENT
    printf '%b' "$2" >"$work/operator.env"
    output=$(ENGINE=$work/engine ENV_FILE=$work/operator.env docker/run-operator.sh account_info 2>&1) || true
    # shellcheck disable=SC2053 # a pattern
    [[ $output == $1 ]] || { echo "FAILED: $2: $output" && failed=1; }
}

clean=$'NETWORK=test\nLOG_CONFIG=a -> #b=$c'
expect "$clean" 'NETWORK=test\nLOG_CONFIG=a -> #b=$c\n'
expect "$clean" '\xef\xbb\xbfNETWORK=test\r\n# Z\xfcrich\r\n \r\nLOG_CONFIG=a -> #b=$c'
expect "$clean" 'NETWORK=test\rLOG_CONFIG=a -> #b=$c\r'
expect "$clean" '  NETWORK = test\xc2\xa0 # ours\nexport LOG_CONFIG="a -> #b=$c"\t\n'
NETWORK="test" expect "$clean" "NETWORK\nLOG_CONFIG='a -> #b=\$c' # verbose\n"
expect '*operator.env:2: expected NAME=VALUE*' 'A=1\r\nNETWORK: test\r\n'
expect '*operator.env:1: *quote*' 'NETWORK="test\n'
expect '*UTF-16*' '\xff\xfeN\x00=\x001\x00'

expect $'NETWORK=shadownet\nNODE_URI=http://l1-node:8732\nLOG_CONFIG=? -> info' "$(<docker/operator/operator.env.example)"

root=$PWD
cd "$work"
operator() { ENGINE=$work/engine ENV_FILE=$work/operator.env "$root/docker/run-operator.sh" "$@" 2>&1; }
holds() { "$@" || { echo "FAILED: $*" && failed=1; }; }
printf 'NETWORK=test\nRPC_PORT=8942\nOCTEZ_IMAGE=ours\nKERNEL=%s\n' "$work/k.wasm" >"$work/operator.env"
touch k.wasm 00ab
unset KERNEL
holds [ "$(operator run_node | grep -c KERNEL)" = 0 ]
holds grep -q -- "/k.wasm:/kernel/kernel.wasm:ro .*/00ab:/kernel/00ab:ro" "$work/engine.record"
holds grep -q -- "--network dsn-operator -p 127.0.0.1:8942:8942" "$work/engine.record"
holds grep -q "^network create .* dsn-operator" "$work/engine.record"
holds grep -q "was not created" <(NETWORK_EXIT=1 operator run_node)
holds grep -q -- "build -q --build-arg OCTEZ_IMAGE=ours -t" "$work/engine.record"
ROLLUP_NODE_IMAGE=node operator account_info >/dev/null
holds grep -q -- "--build-arg OCTEZ_IMAGE=ours --build-arg ROLLUP_NODE_IMAGE=node" "$work/engine.record"
holds grep -q "not built; it needs octez-smart-rollup-node in ROLLUP_NODE_IMAGE" <(BUILD_EXIT=125 operator account_info)
mkdir -p installed/bin installed/share/dsn/operator
cp "$root/docker/run-operator.sh" installed/bin
installed() { ENGINE=$work/engine installed/bin/run-operator.sh "$@"; }
printf '#!/bin/sh\necho "facts of $3"\n' >installed/bin/dsn
chmod +x installed/bin/dsn
holds grep -qx "KERNEL_INFO=facts of $work/k.wasm" <(installed deploy_rollup)
for code in 2 127; do # a dsn that fails, and none
    printf '#!/bin/sh\nexit %s\n' "$code" >installed/bin/dsn
    for command in deploy_rollup bind_bridge; do
        holds [ "$(installed "$command" | grep -e NETWORK -e KERNEL)" = NETWORK=test ]
    done
done
mkdir guest
holds grep -qx PREIMAGES=/preimages <(PREIMAGES=$work/guest operator run_node)
holds grep -q -- "/guest:/preimages:ro .*/00ab:/kernel/00ab:ro" "$work/engine.record"
holds grep -q "is no folder" <(PREIMAGES=$work/none operator run_node)
# shellcheck disable=SC2088 # as in a file
holds grep -qx PREIMAGES=/preimages <(HOME=$work PREIMAGES=$'~/guest\r' KERNEL='~/00ab' operator run_node)
holds grep -q -- "$work/00ab:/kernel/kernel.wasm:ro " "$work/engine.record"
holds grep -q "not expanded" <(KERNEL='$HOME/k.wasm' operator run_node)
touch guest/installer.wasm guest/00{100..400}
PREIMAGES=$work KERNEL=$work/guest/installer.wasm operator run_node >/dev/null
holds grep -q -- "/guest:/kernel/pages:ro " "$work/engine.record"
holds [ "$(tail -n 1 "$work/engine.record" | grep -o -e ' -v [^ ]*/guest[^ ]*' | wc -l)" = 2 ]
! EXIT=1 operator export_keys "$work/keys" || failed=1
holds [ -z "$(find "$work" -name 'keys*')" ]
touch "$work/keys.dsn-part.killed"
operator export_keys keys
holds [ "$(echo "$work"/keys*)" = "$work/keys" ]
holds grep -q -- "--log-driver none .* export_keys" "$work/engine.record"
holds [ "$(stat -c %a "$work/keys")" = 600 ]
holds grep -q "exists already" <(operator export_keys "$work/keys")
holds [ "$(operator import_keys "$work/keys")" = secret ]
holds grep -q "cannot be read" <(operator import_keys "$work/none")
operator import_snapshot https://backups.example/a >/dev/null
holds grep -q "import_snapshot https://backups.example/a" "$work/engine.record"
exit "$failed"
