#!/usr/bin/env bash
# dsn-operator COMMAND [ARGUMENT...]: runs a command of the rollup operator in a container, with docker or podman.
# In a clone: make run-operator ARGS="COMMAND ARGUMENT...".
#
#   ENV_FILE     file of the settings, one NAME=VALUE a line (default ./operator.env; in a clone docker/operator/operator.env)
#   KERNEL       the packed kernel or its installer, on this machine (in a clone, default build/local/kernel.wasm)
#   PREIMAGES    a folder on this machine; see below
#   ROLLUP_NODE_IMAGE  the image of Octez' rollup node, which the container is built on
#   OCTEZ_IMAGE  the image of the Octez suite, from which the container takes octez-client
#   ENGINE       docker or podman
#
# KERNEL, PREIMAGES and the images may also be in that file. The other settings under "Environment" below must be.
# Keys and data are in the volume dsn-operator. The nodes run in a network of that name.
set -euo pipefail
self=$(readlink -f "$0")
here=$(dirname "$self")
caller=$PWD

# A path as it was meant: no shell expands ~/ in a file or after make's =, and $(cat FILE) keeps a CR.
meant() {
    local path=${1%$'\r'}
    if [[ $path == \~ || $path == \~/* ]]; then echo "$HOME${path:1}"; else echo "$path"; fi
}
ENV_FILE=$(meant "${ENV_FILE:-}")
if [ -d "$here/operator" ]; then
    cd "$here/.."
    context=docker/operator contracts=rollup-kernel/contracts programs=$PWD/build/release/cli
    env_file=${ENV_FILE:-$context/operator.env} kernel=build/local/kernel.wasm
else
    contracts=$(dirname "$here")/share/dsn programs=$here
    context=$contracts/operator
    env_file=${ENV_FILE:-operator.env} kernel=
fi

fail() { echo "dsn-operator: $1" >&2 && exit "${2:-2}"; }
usage() { sed -sn '2,/^set -eu/s/^# \?//p' "$self" "$context/operator.sh"; }
dsn() { PATH=$programs:$PATH command dsn "$@"; }

case ${1:-} in
"") usage >&2 && exit 2 ;;
--help | -h) usage && exit ;;
--version) dsn --version | sed 's/^dsn/dsn-operator/' && exit ;;
esac
engine=${ENGINE:-$(command -v docker || command -v podman || true)}
[ -n "$engine" ] || fail "neither docker nor podman is here" 1
[ -f "$env_file" ] || fail "$env_file: missing; see $context/operator.env.example"

refuse() { fail "$env_file$1"; }

# An engine's --env-file keeps quotes and trailing spaces in a value, so the file is read here, into `settings`.
read_settings() {
    local LC_ALL=C number=0 text line name value
    local setting='^(export +)?([A-Za-z_][A-Za-z0-9_]*) *(= *(.*))?$' quoted="^(\"([^\"]*)\"|'([^']*)') *(#.*)?\$"
    ! IFS= read -r -d '' text <"$env_file" || refuse ": the file is UTF-16 or binary; save it as UTF-8"
    text=${text//$'\xef\xbb\xbf'/}
    text=${text//$'\xc2\xa0'/ }
    text=${text//$'\t'/ }
    text=${text//$'\r\n'/$'\n'}
    while read -r line; do
        number=$((number + 1))
        [[ -n $line && $line != '#'* ]] || continue
        [[ $line =~ $setting ]] || refuse ":$number: expected NAME=VALUE, or a comment that begins with #"
        name=${BASH_REMATCH[2]} value=${BASH_REMATCH[4]}
        if [[ $line != *=* ]]; then
            value=$(printenv "$name") || continue
        elif [[ $value =~ $quoted ]]; then
            value=${BASH_REMATCH[2]}${BASH_REMATCH[3]}
        elif [[ $value == [\"\']* ]]; then
            refuse ":$number: the value does not end with the quote that it begins with"
        else
            line=${line%% # *}
            read -r value <<<"${line#*=}"
        fi
        settings+=("$name=$value")
    done <<<"${text//$'\r'/$'\n'}"
}

# setting NAME DEFAULT
setting() {
    local each value=$2
    for each in "${settings[@]}"; do
        [[ $each != "$1"=?* ]] || value=${each#*=}
    done
    echo "$value"
}

# A caller of the port spends tez, so the node shares no network with other containers. Docker isolates each network, and
# ignores the option. Podman needs it, and takes the value strict from netavark 1.7 on.
publish() {
    "$engine" network inspect dsn-operator &>/dev/null ||
        "$engine" network create --opt isolate=strict dsn-operator &>/dev/null ||
        "$engine" network create --opt isolate=true dsn-operator >/dev/null ||
        "$engine" network inspect dsn-operator >/dev/null || fail "the network dsn-operator was not created" 1
    arguments+=(--network dsn-operator -p "127.0.0.1:$1:$1")
}

# Replaces this shell by the engine.
start() {
    local each engine_line=("$engine" "${arguments[@]}")
    for each in "${settings[@]}"; do
        [[ $each == KERNEL=* ]] || engine_line+=(--env "${each%%=*}") # KERNEL is a path outside the container
    done
    set -- "${engine_line[@]}" dsn-operator "$@"
    export "${settings[@]}" # not as arguments, which other users can read
    exec "$@"
}

# export_file COMMAND FILE [FLAG...]. The container's user has other rights than ours, so files pass through its
# standard streams.
export_file() {
    [ ! -e "$2" ] || fail "$2: exists already; expected the name of a new file"
    # The file of a killed run has no lock. Without the program flock, as on macOS, it stays.
    for part in "$2".dsn-part.??????; do
        [ ! -f "$part" ] || flock -n "$part" rm -f "$part" 2>/dev/null || true
    done
    part=$(mktemp "$2.dsn-part.XXXXXX" 2>/dev/null) || fail "$2: cannot be created"
    trap 'rm -f "$part"' EXIT
    exec 9<"$part"
    flock 9 2>/dev/null || true
    (start "$1" - "${@:3}") >"$part"
    sync "$part"
    mv -n "$part" "$2" 2>/dev/null || true
    [ ! -e "$part" ] || fail "$2: was created meanwhile, or cannot be written"
}

settings=()
read_settings
[ ${#settings[@]} -gt 0 ] || refuse ": holds no setting"
arguments=(run --rm --init -v dsn-operator:/operator)
kernel=$(meant "${KERNEL:-$(setting KERNEL "$kernel")}")
files=("$contracts/bridge_v4.tz")
preimages=$(meant "${PREIMAGES:-$(setting PREIMAGES "")}")
[[ $kernel != \$* ]] || fail "KERNEL: variables are not expanded here; write the value"
if [ -f "$kernel" ]; then
    arguments+=(-v "$(realpath "$kernel"):/kernel/kernel.wasm:ro")
    pages=("$(dirname "$kernel")"/00*) # of an installer
    # A large guest has thousands of pages, too many for a mount each.
    if [ ${#pages[@]} -le 256 ]; then
        files+=("${pages[@]}")
    else
        arguments+=(-v "$(realpath "$(dirname "$kernel")"):/kernel/pages:ro")
    fi
fi
if [ -n "$preimages" ]; then
    [ -d "$preimages" ] || fail "PREIMAGES: $preimages is no folder"
    arguments+=(-v "$(realpath "$preimages"):/preimages:ro")
    settings+=("PREIMAGES=/preimages")
fi
for file in "${files[@]}"; do
    [ ! -f "$file" ] || arguments+=(-v "$(realpath "$file"):/kernel/$(basename "$file"):ro")
done
case $1 in
deploy_rollup | bind_bridge)
    [ -n "$kernel" ] || fail "KERNEL is not set: the packed kernel, or its installer"
    # dsn checks more of the file than the container's script can.
    if dsn kernel info --help &>/dev/null; then
        info=$(dsn kernel info "$kernel") || exit 2
        settings+=("KERNEL_INFO=$info")
    fi
    ;;
run_node) publish "$(setting RPC_PORT 8932)" ;;
run_publisher) publish "$(setting PUBLISHER_PORT 8933)" ;;
esac
case $1 in
# The engine must not copy secret keys or a whole snapshot into its log.
export_*) arguments+=(--log-driver none) ;;
import_*) arguments+=(-i) ;;
*) [ ! -t 0 ] || arguments+=(-it) ;;
esac

build=(build -q)
for name in OCTEZ_IMAGE ROLLUP_NODE_IMAGE; do
    image=${!name:-$(setting "$name" "")}
    [ -z "$image" ] || build+=(--build-arg "$name=$image")
done
"$engine" "${build[@]}" -t dsn-operator "$context" >/dev/null </dev/null ||
    fail "the container was not built; it needs octez-smart-rollup-node in ROLLUP_NODE_IMAGE, and in OCTEZ_IMAGE a /usr/local/bin/octez-client that runs there" 1
cd "$caller"
[ $# -lt 2 ] || set -- "$1" "$(meant "$2")" "${@:3}"
case "$1 ${2:--}" in
export_*" -"* | import_*" -"* | import_snapshot" http"*://*) ;;
export_*)
    export_file "$@"
    exit
    ;;
import_*)
    [ -r "$2" ] || fail "$2: cannot be read"
    exec <"$2"
    set -- "$1" - "${@:3}"
    ;;
esac
start "$@"
