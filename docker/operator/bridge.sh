# shellcheck shell=sh disable=SC2154,SC2034
# Sourced by operator.sh: chooses a rollup's Michelson type from the bridge that its kernel names, and binds that bridge.
# Neither can change afterwards. docs/rollup/bridge-operations.md.

hex_of() { od -An -v -tx1 "$@" | tr -d ' \n'; }

# fact NAME: a line of `dsn kernel info`.
fact() { echo "$KERNEL_INFO" | sed -n "s/^$1: //p"; }

# The container has no dsn, so run-operator.sh runs it outside and sets KERNEL_INFO.
read_kernel() {
    if [ -z "${KERNEL_INFO:-}" ]; then
        PATH=$PATH:$here/../../build/release/consensus/tools
        command -v dsn >/dev/null || fail "$command needs dsn on PATH, or KERNEL_INFO with the output of: dsn kernel info KERNEL" 2
        KERNEL_INFO=$(dsn kernel info "$kernel") || exit 2
    fi
    [ "$(fact sha256)" = "$(sha256sum <"$kernel" | cut -d ' ' -f 1)" ] ||
        fail "KERNEL_INFO describes another file; expected the output of: dsn kernel info $kernel" 2
}

# Sets rollup_type, and `unbound` to the contract that must be bound, if any.
inspect_bridge() {
    ticket='(ticket (pair nat (option bytes)))'
    rollup_type="or bytes (pair bytes $ticket)"
    unbound=
    read_kernel
    bridge=$(fact bridge)
    # No contract can send a ticket to this type, so no deposit can be lost.
    [ "$bridge" != none ] || rollup_type=bytes
    case $bridge in "" | none) rollup_type=${ROLLUP_TYPE:-$rollup_type} && return ;; esac

    storage=$(client get contract storage for "$bridge") || fail "the kernel's bridge $bridge is not on this network: run deploy_bridge" 2
    case $storage in
    *"(Right "*) fail "the kernel's bridge $bridge is bound already: a new rollup needs deploy_bridge, and a kernel packed with that address" 2 ;;
    *"Left \"$(address)\""*) ;;
    *"(Left "*) fail "only another account can bind the kernel's bridge $bridge: run deploy_bridge" 2 ;;
    *) return 0 ;; # version 1
    esac
    [ "$(fact 'newest bridge version')" -ge 2 ] ||
        fail "$kernel is too old for the bridge $bridge and would lose deposits: rebuild it, or run deploy_bridge with BRIDGE_VERSION=1" 2
    # Version 2 has two big maps, and version 3 has more.
    [ "$(echo "$storage" | tr ' ' '\n' | grep -c '^[0-9][0-9]*$')" -le 2 ] ||
        [ "$(fact 'newest bridge version')" -ge 3 ] ||
        fail "$kernel is too old for bridge_v3.tz and would lock tokens: rebuild it, or run deploy_bridge with BRIDGE_VERSION=2" 2
    rollup_type="or bytes (or (pair address bytes $ticket) nat)"
    unbound=$bridge
}

bind_to() {
    client --wait 1 transfer 0 from "$alias" to "$unbound" --entrypoint bind --arg "\"$1\"" --burn-cap 1 ||
        fail "the bridge $unbound refuses deposits until it is bound: run bind_bridge"
}

# Binding to a rollup with another kernel would lose deposits, so this takes only what deploy_rollup originated.
bind_bridge() {
    need_key
    if [ ! -f "$home/rollup-address" ] || ! grep -qs "$(cat "$home/rollup-address")" "$home/origination.log" ||
        ! hex_of "$kernel" | cmp -s - "$home/kernel.hex"; then
        fail "the last deploy_rollup did not originate a rollup with $kernel" 2
    fi
    inspect_bridge
    [ -n "$unbound" ] || fail "$kernel names no bridge that needs binding" 2
    bind_to "$(cat "$home/rollup-address")"
}
