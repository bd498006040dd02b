#!/usr/bin/env bash
# run-operator.sh COMMAND [ARGUMENT...]: the operator container (docker/operator/operator.sh lists the commands).
#
# ENV_FILE (docker/operator/operator.env) holds NETWORK, NODE_URI and what else the commands take, one NAME=VALUE
# per line; KERNEL is the packed kernel (build/local/kernel.wasm). Keys and data are in the volume dsn-operator.
set -euo pipefail
cd "$(dirname "$0")/.."

engine=${ENGINE:-$(command -v docker || command -v podman || true)}
[ -n "$engine" ] || { echo "run-operator: neither docker nor podman is here" >&2; exit 1; }
[ $# -gt 0 ] || { sed -n '2,6p' "$0" >&2; echo 'make run-operator ARGS="account_info"' >&2; exit 2; }
env_file=${ENV_FILE:-docker/operator/operator.env}
kernel=${KERNEL:-build/local/kernel.wasm}
[ -f "$env_file" ] || { echo "run-operator: $env_file: missing; see docker/operator/operator.env.example" >&2; exit 2; }

refuse() { echo "run-operator: $env_file$1" >&2 && exit 2; }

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

settings=()
read_settings
[ ${#settings[@]} -gt 0 ] || refuse ": holds no setting"
"$engine" build -q -t dsn-operator docker/operator >/dev/null
arguments=(run --rm --init -v dsn-operator:/operator)
[ -t 0 ] && arguments+=(-it)
[ -f "$kernel" ] && arguments+=(-v "$(realpath "$kernel"):/kernel/kernel.wasm:ro")
for file in rollup-kernel/contracts/*.tz "$(dirname "$kernel")"/00*; do # an installer's pages
    [ ! -f "$file" ] || arguments+=(-v "$(realpath "$file"):/kernel/$(basename "$file"):ro")
done
[ "$1" = run_node ] && arguments+=(-p 127.0.0.1:8932:8932)
[ "$1" = run_publisher ] && arguments+=(-p 127.0.0.1:8933:8933)
for setting in "${settings[@]}"; do arguments+=(--env "${setting%%=*}"); done
set -- "$engine" "${arguments[@]}" dsn-operator "$@"
export "${settings[@]}" # not as arguments, which other users can read
exec "$@"
