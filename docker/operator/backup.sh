# shellcheck shell=sh disable=SC2154
# Sourced by operator.sh: saves and restores what its volume holds, the keys and the rollup node's state.
# docs/operating/operator.md.

wallet_files="client/public_key_hashs client/public_keys client/secret_keys"

# Sets `scratch` to a new directory that is removed at exit. It is on the volume, because /tmp is small in a container.
make_scratch() {
    scratch=$(mktemp -d "$home/scratch.XXXXXX")
    trap 'rm -rf "$scratch"' EXIT
    trap 'exit 1' HUP INT PIPE TERM
}

need_file_argument() {
    case $1 in
    "" | -?*) fail "$command: expected a file, or - for standard input or output" 2 ;;
    esac
}

# An export replaces no file, which might be the only copy of other keys.
need_new_file() {
    need_file_argument "$1"
    [ "$1" = - ] || [ ! -e "$1" ] || fail "$1: exists already; expected the name of a new file" 2
    [ -d "$(dirname "$1")" ] || fail "$1: its directory does not exist" 2
}

# deliver FILE TARGET: TARGET appears whole or not at all.
deliver() {
    if [ "$2" = - ]; then
        cat "$1"
    else
        mv "$1" "$2.part"
        sync "$2.part"
        mv "$2.part" "$2"
    fi
}

export_keys() {
    need_new_file "${1:-}"
    need_key
    make_scratch
    files=$wallet_files
    [ ! -f "$home/rollup-address" ] || files="$files rollup-address"
    # shellcheck disable=SC2086 # a list
    tar -c -h -f "$scratch/keys" -C "$home" $files
    deliver "$scratch/keys" "$1"
}

import_keys() {
    need_file_argument "${1:-}"
    ! grep -qs '"name"' "$client_dir/secret_keys" || fail "there are keys already, and import_keys replaces none" 2
    make_scratch
    tar -x -f "$1" -C "$scratch" 2>/dev/null && [ -s "$scratch/client/secret_keys" ] ||
        fail "$1: expected a file that export_keys wrote" 2
    # The secret keys come last, so an interrupted import can be repeated.
    for file in rollup-address $wallet_files; do
        [ ! -f "$scratch/$file" ] || mv "$scratch/$file" "$home/$file"
    done
    address
}

export_snapshot() {
    need_new_file "${1:-}"
    target=$1
    shift
    has_state "$node_dir" || fail "the rollup node has no state yet: run run_node" 2
    # Octez imports a snapshot only if L1 has its last commitment. If this node were lost before it published that one,
    # a snapshot of the finalized level would be useless.
    level=$(l1_number "$(rollup_rpc)/staker/$(address)/staked_on_commitment" inbox_level)
    case " $* " in
    *" --level"*) ;;
    *) set -- "$@" --level "${level:-finalized}" ;;
    esac
    make_scratch
    TMPDIR=$scratch rollup_node snapshot export "$scratch/snapshot" --data-dir "$node_dir" "$@" >&2
    rollup_node snapshot info "$scratch/snapshot" >&2
    deliver "$scratch/snapshot" "$target"
}

# stage_snapshot DIR SOURCE [FLAG...]: creates DIR.imported. Octez checks a snapshot after it has unpacked it, and a node
# that ran on a refused one could lose the bond, so the snapshot is unpacked elsewhere.
stage_snapshot() {
    staged=$1.imported unchecked=$1.importing source=$2
    shift 2
    wanted=$(rollup_address)
    rm -rf "$unchecked"
    if ! rollup_node snapshot import "$source" --data-dir "$unchecked" "$@" >&2; then
        rm -rf "$unchecked"
        fail "the snapshot was refused, and nothing has changed"
    fi
    if ! grep -q "\"$wanted\"" "$unchecked/metadata"; then
        rm -rf "$unchecked"
        fail "the snapshot is of another rollup; expected one of $wanted" 2
    fi
    stage "$unchecked" "$staged"
}

# stage FROM TO. A directory of the name TO is always whole, also after a power loss.
stage() {
    sync -f "$1"
    [ ! -d "$2" ] || mv "$2" "$1/replaced"
    rm -rf "$1/replaced"
    mv "$1" "$2"
}

import_snapshot() {
    need_file_argument "${1:-}"
    stage_snapshot "$node_dir" "$@"
    if has_key publisher; then
        rm -rf "$publisher_dir.importing"
        cp -R "$node_dir.imported" "$publisher_dir.importing"
        stage "$publisher_dir.importing" "$publisher_dir.imported"
    fi
    echo "operator: the node uses this snapshot from its next start" >&2
}

# adopt_snapshot DIR: replaces DIR by DIR.imported, but keeps its pages and config.json. It can be repeated after a crash.
adopt_snapshot() {
    if [ -d "$1/wasm_2_0_0" ]; then
        mkdir -p "$1.imported/wasm_2_0_0"
        find "$1.imported/wasm_2_0_0" -type f -exec mv -f -t "$1/wasm_2_0_0" {} +
        rmdir "$1.imported/wasm_2_0_0"
        mv "$1/wasm_2_0_0" "$1.imported"
    fi
    [ ! -f "$1/config.json" ] || cp "$1/config.json" "$1.imported"
    if [ -d "$1" ]; then rmdir "$1" 2>/dev/null || set_aside "$1"; fi
    mv -T "$1.imported" "$1"
}

has_state() { [ -f "$1/metadata" ]; }

# prepare_state DIR: a node starts from its state, from a snapshot, or from the origination if L1 still has that block.
prepare_state() {
    if [ -n "${SNAPSHOT:-}" ] && ! has_state "$1" && [ ! -d "$1.imported" ]; then stage_snapshot "$1" "$SNAPSHOT"; fi
    [ ! -d "$1.imported" ] || adopt_snapshot "$1"
    ! has_state "$1" || return 0
    origin=$(l1_number "$(rollup_rpc)/genesis_info" level)
    oldest=$(l1_number /chains/main/levels/savepoint level)
    [ "${oldest:-0}" -le "${origin:-${oldest:-0}}" ] ||
        fail "the rollup began at level $origin, but the L1 node's history begins at $oldest: run import_snapshot, set SNAPSHOT, or use an archive L1 node" 2
}
