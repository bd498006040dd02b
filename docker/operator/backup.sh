# shellcheck shell=sh disable=SC2154
# Sourced by operator.sh: saves and restores what its volume holds, the keys and the rollup node's state.
# docs/operate/tezos.md.

wallet_files="client/public_key_hashs client/public_keys client/secret_keys"

# lock FD: false if another run has the lock. Octez' image has flock, but not every build of BusyBox does.
lock() { ! command -v flock >/dev/null || flock -n "$1"; }

# private_directory STEM: sets `private` to a new directory STEM.XXXXXX, and removes those that killed runs have left. The
# caller locks it, which shows that its run is alive.
private_directory() {
    for old in "$1".*; do
        [ ! -d "$old" ] || (lock 5 && rm -rf "$old") 5<"$old" || true
    done
    private=$(mktemp -d "$1.XXXXXX")
}

# Sets `scratch` to a new directory that is removed at exit. It is on the volume, because /tmp is small in a container.
make_scratch() {
    private_directory "$home/scratch.$command"
    scratch=$private
    exec 9<"$scratch"
    lock 9
    trap 'rm -rf "$scratch" "$private"' EXIT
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

# deliver FILE TARGET: TARGET appears whole or not at all. Needs make_scratch.
deliver() {
    if [ "$2" = - ]; then
        cat "$1"
    else
        private_directory "$2.dsn-part"
        exec 8<"$private"
        lock 8
        mv "$1" "$private/file"
        sync "$private/file"
        mv -n "$private/file" "$2" 2>/dev/null || true
        [ ! -e "$private/file" ] || fail "$2: was created meanwhile, or cannot be written"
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

has_state() { [ -f "$1/metadata" ]; }

# The first level that the L1 node has in full.
l1_savepoint() { l1_number /chains/main/levels/savepoint level; }

# cemented_level BLOCK
cemented_level() { l1_number "$(rollup_rpc "$1")/last_cemented_commitment_hash_with_level" level; }

# Octez imports a snapshot only if L1 has its last commitment. Its `--level commitment` takes the node's last one, published
# or not, so that snapshot would be useless if the node were lost before it published.
committed_level() {
    level=$(l1_number "$(rollup_rpc)/staker/$(address)/staked_on_commitment" inbox_level)
    oldest=$(l1_savepoint)
    [ "${level:-0}" -gt "${oldest:-0}" ] ||
        fail "L1 has no recent commitment of this operator: try again after its next one, or add --level commitment if another staker publishes"
    # A restored node looks up the block of each commitment that is cemented after its level, and this node prunes the
    # blocks before the last cemented one.
    before=$(cemented_level "$level")
    now=$(cemented_level head)
    period=$(l1_number /chains/main/blocks/head/context/constants smart_rollup_commitment_period_in_blocks)
    [ -n "$before" ] && [ -n "$now" ] && [ "$now" -le $((before + ${period:-0})) ] ||
        fail "L1 has cemented several commitments since level $level, so no node could start there: try again after the operator's next commitment"
    echo "$level"
}

export_snapshot() {
    need_new_file "${1:-}"
    target=$1
    shift
    has_state "$node_dir" || fail "the rollup node has no state yet: run run_node" 2
    case " $* " in
    *" --level"*) ;;
    *)
        level=$(committed_level)
        set -- "$@" --level "$level"
        ;;
    esac
    make_scratch
    TMPDIR=$scratch rollup_node snapshot export "$scratch/snapshot" --data-dir "$node_dir" "$@" >&2
    rollup_node snapshot info "$scratch/snapshot" >&2
    deliver "$scratch/snapshot" "$target"
}

# need_stopped DIR. No shell tool sees Octez' lock, but its import takes that lock before it opens the file.
need_stopped() {
    [ ! -d "$1" ] || rollup_node snapshot import "$1/no-such-file" --force --data-dir "$1" 2>&1 |
        grep -q "Cannot open snapshot file" || fail "a node runs in $1: stop it first" 2
}

# unpack_snapshot SOURCE [FLAG...]: into $scratch/state. Octez checks a snapshot only after it has moved it into the data
# directory, and a node that ran on a refused one could lose the bond.
unpack_snapshot() {
    wanted=$(rollup_address)
    make_scratch
    rollup_node snapshot import "$@" --data-dir "$scratch/state" >&2 || fail "the snapshot was refused, and nothing has changed"
    grep -q "\"$wanted\"" "$scratch/state/metadata" || fail "the snapshot is of another rollup; expected one of $wanted" 2
}

# move_state FROM DIR. DIR keeps its config.json and its pages, to which a feeder may be adding.
move_state() {
    need_stopped "$2"
    if has_state "$2"; then
        set_aside "$2"
        mkdir "$2"
        for kept in config.json wasm_2_0_0; do
            [ ! -e "$aside/$kept" ] || cp -R "$aside/$kept" "$2"
        done
    fi
    mkdir -p "$1/wasm_2_0_0" "$2/wasm_2_0_0"
    find "$1/wasm_2_0_0" -type f -exec mv -f -t "$2/wasm_2_0_0" {} +
    for entry in "$1"/*; do
        case ${entry##*/} in lock | metadata | wasm_2_0_0) continue ;; esac
        rm -rf "${2:?}/${entry##*/}"
        mv "$entry" "$2"
    done
    # DIR has a state once it has this file, so an interrupted import can be repeated.
    sync -f "$2"
    mv "$1/metadata" "$2"
}

import_snapshot() {
    replace=no
    if [ "${2:-}" = --replace ]; then
        replace=yes source=$1
        shift 2
        set -- "$source" "$@"
    fi
    need_file_argument "${1:-}"
    for_node='' for_publisher=''
    if [ "$replace" = yes ] || ! has_state "$node_dir"; then for_node=$node_dir; fi
    if has_key publisher && { [ "$replace" = yes ] || ! has_state "$publisher_dir"; }; then for_publisher=$publisher_dir; fi
    [ -n "$for_node$for_publisher" ] || fail "the node has a state already; --replace after the file moves that aside" 2
    need_stopped "$for_node"
    need_stopped "$for_publisher"
    unpack_snapshot "$@"
    if [ -n "$for_publisher" ]; then
        cp -R "$scratch/state" "$scratch/copy"
        move_state "$scratch/copy" "$for_publisher"
    fi
    [ -z "$for_node" ] || move_state "$scratch/state" "$for_node"
}

# prepare_state DIR: a node starts from its state, from SNAPSHOT, or from the origination if L1 still has that block.
prepare_state() (
    ! has_state "$1" || exit 0
    if [ -n "${SNAPSHOT:-}" ]; then
        unpack_snapshot "$SNAPSHOT"
        move_state "$scratch/state" "$1"
        exit
    fi
    origin=$(l1_number "$(rollup_rpc)/genesis_info" level)
    oldest=$(l1_savepoint)
    [ -z "$origin" ] || [ "${oldest:-0}" -le "$origin" ] ||
        fail "the rollup began at level $origin, but the L1 node's history begins at $oldest: run import_snapshot, set SNAPSHOT, or use an archive L1 node" 2
)
