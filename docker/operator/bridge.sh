# shellcheck shell=sh disable=SC2154,SC2034
# Sourced by operator.sh: chooses a rollup's Michelson type from the bridge that its kernel names, and binds that bridge.
# Neither can change afterwards. docs/rollup/bridge-operations.md.

hex_of() { od -An -v -tx1 "$@" | tr -d ' \n'; }

# page_content HASH: the content below an installer's page, in hex.
page_content() (
    page=$(dirname "$kernel")/$1
    [ -r "$page" ] || fail "$page: this page of the installer is missing" 2
    if [ "$(hex_of -N 1 "$page")" = 00 ]; then
        hex_of -j 5 "$page"
    else
        for hash in $(hex_of -j 5 "$page" | fold -w 66); do page_content "$hash" || exit; done
    fi
)

# The packed kernel in hex. An installer ends with a section that holds its root page's hash.
packed_kernel() {
    case $(tail -c 37 "$kernel" | hex_of) in
    04726f6f74*) page_content "00$(tail -c 32 "$kernel" | hex_of)" ;;
    *) hex_of "$kernel" ;;
    esac
}

# From a kernel in hex: its bridge's hash, "none", or nothing when it is not packed (rollup-kernel/kernel/config.h).
packed_bridge() {
    awk 'function digit(at) { return index("0123456789abcdef", substr($0, at, 1)) - 1 }
        function byte(at) { return 16 * digit(2 * at + 1) + digit(2 * at + 2) }
        {
            end = length($0) / 2 - 4
            at = end - byte(end) - 256 * byte(end + 1)
            if (at < 7 || substr($0, 2 * at - 13, 16) !~ /^06636f6e6669670[12]$/) exit # "config", version 1 or 2
            if (byte(at) == 2) at += 33 # chain id, namespace
            at += 41 # version, network, epoch
            at += 1 + 68 * byte(at) # members
            at += 1 + 20 * byte(at) # governance
            print (byte(at) == 1 ? substr($0, 2 * at + 3, 40) : "none")
        }'
}

# Sets rollup_type, and `unbound` to the contract that must be bound, if any.
inspect_bridge() {
    ticket='(ticket (pair nat (option bytes)))'
    rollup_type="or bytes (pair bytes $ticket)"
    unbound=
    packed_kernel >"$home/packed.hex"
    hash=$(packed_bridge <"$home/packed.hex")
    # No contract can send a ticket to this type, so no deposit can be lost.
    [ "$hash" != none ] || rollup_type=bytes
    case $hash in "" | none) rollup_type=${ROLLUP_TYPE:-$rollup_type} && return ;; esac

    bridge=$(client normalize data "0x01${hash}00" of type address | tr -d '"')
    storage=$(client get contract storage for "$bridge") || fail "the kernel's bridge $bridge is not on this network: run deploy_bridge" 2
    case $storage in
    *"(Right "*) fail "the kernel's bridge $bridge is bound already: a new rollup needs deploy_bridge, and a kernel packed with that address" 2 ;;
    *"Left \"$(address)\""*) ;;
    *"(Left "*) fail "only another account can bind the kernel's bridge $bridge: run deploy_bridge" 2 ;;
    *) return 0 ;; # version 1
    esac
    grep -q "$(printf 'bridge_v2 paid' | hex_of)" "$home/packed.hex" ||
        fail "$kernel is too old for the bridge $bridge and would lose deposits: rebuild it, or run deploy_bridge with BRIDGE_VERSION=1" 2
    # Version 2 has two big maps, and version 3 has more.
    [ "$(echo "$storage" | tr ' ' '\n' | grep -c '^[0-9][0-9]*$')" -le 2 ] ||
        grep -q "$(printf 'bridge_v3 token' | hex_of)" "$home/packed.hex" ||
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
