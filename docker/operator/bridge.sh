# shellcheck shell=sh disable=SC2154,SC2034
# Sourced by operator.sh: chooses a rollup's Michelson type from the bridge that its kernel names, and binds that bridge.
# Neither can change afterwards. docs/operate/tezos.md#3-originate-the-bridge-and-the-rollup.

operation_bytes_max=32768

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

# l1_json PATH: the answer for a path below /chains/main/blocks, without white space; nothing if there is none.
l1_json() { client rpc get "/chains/main/blocks/$1" 2>/dev/null | tr -d ' \n'; }

unchecked() { echo "operator: warning: could not check that $bridge started empty: $1" >&2; }

# Exits if the bridge's originator planted storage. cli/bridge/origination.c explains the steps.
inspect_origination() {
    code=$(l1_json "head/context/contracts/$bridge/script" | sed -n 's/^{"code":\(.*\),"storage":.*/\1/p')
    [ -n "$code" ] || { unchecked "the L1 node does not show its code" && return; }
    case $(printf %s "$code" | sha256sum | cut -d ' ' -f 1) in
    f05224708e23b624ea7eb4c6eb2088f03d8af411390c0192268c51065a003407) return ;; # version 4
    9b7372d9af80417a0326925b7aec9718c41f2e93f123ab55c36da78cdc4ab455) ;;
    36368f7eba657eadd4967404bfbf62edec8fb9e6435f48d3bba912e560d447c8) ;;
    5fc0b3e11ee1569ecd7e6012f9274bde96d575c4256323b249336ae24f3151cf) ;;
    *) unchecked "its code is no known version of the contract" && return ;;
    esac
    absent=0 present=$(l1_number /chains/main/blocks/head/header level)
    while [ "${present:-0}" -gt $((absent + 1)) ]; do
        level=$(((absent + present) / 2))
        case $(l1_json "$level/context/contracts/$bridge/balance") in
        '"'*) present=$level ;;
        *) absent=$level ;;
        esac
    done
    # One line for each result. A quote inside a Michelson string is escaped, so no string can imitate a field.
    results=$(l1_json "$present/operations/3" | awk '{ gsub(/"status":/, "\n"); print }' |
        grep '^"applied".*"originated_contracts":\[[^]]*"'"$bridge"'".*"lazy_storage_diff":') || :
    case $results in
    "") unchecked "the L1 node has no receipt of its origination; an archive node keeps it" ;;
    *'"updates":[{'*) fail "the kernel's bridge $bridge started with planted storage: run deploy_bridge" 2 ;;
    *'"action":"copy"'*) fail "the kernel's bridge $bridge got its storage from another contract: run deploy_bridge" 2 ;;
    esac
}

# A wrapped kernel has no contract of DSN. Only its operator knows which type the guest's own contracts expect.
inspect_wrapped() {
    [ "$(fact packed)" = yes ] || fail "KERNEL is wrapped but has no committee: run dsn pack-kernel --installer on it" 2
    [ "$(fact installer)" = yes ] || fail "KERNEL is too large for an origination: give the installer.wasm of dsn pack-kernel --installer" 2
    [ -n "${ROLLUP_TYPE:-}" ] || fail "ROLLUP_TYPE is not set: the Michelson type that the guest takes from L1, such as bytes; it can never change" 2
    rollup_type=$ROLLUP_TYPE
}

# It may have a committee in its code, or adopt DSN later, so only one that L1 cannot take is refused.
inspect_unpacked() {
    advice="KERNEL names no committee: run dsn pack-kernel --installer on it, after dsn kernel wrap if it was not built with DSN"
    [ "$(wc -c <"$kernel")" -lt "$operation_bytes_max" ] || fail "$advice" 2
    echo "operator: warning: $advice" >&2
}

# Sets rollup_type, and `unbound` to the contract that must be bound, if any.
inspect_bridge() {
    ticket='(ticket (pair nat (option bytes)))'
    rollup_type="or bytes (pair bytes $ticket)"
    unbound=
    read_kernel
    if [ "$(fact wrapped)" = yes ]; then
        inspect_wrapped
        return
    fi
    [ "$(fact packed)" != no ] || inspect_unpacked
    bridge=$(fact bridge)
    # No contract can send a ticket to this type, so no deposit can be lost.
    [ "$bridge" != none ] || rollup_type=bytes
    case $bridge in "" | none) rollup_type=${ROLLUP_TYPE:-$rollup_type} && return ;; esac

    storage=$(client get contract storage for "$bridge") || fail "the kernel's bridge $bridge is not on this network: run deploy_bridge" 2
    inspect_origination
    case $storage in
    *"(Right "*) fail "the kernel's bridge $bridge is bound already: a new rollup needs deploy_bridge, and a kernel packed with that address" 2 ;;
    *"Left \"$(address)\""*) ;;
    *"(Left "*) fail "only another account can bind the kernel's bridge $bridge: run deploy_bridge" 2 ;;
    *) return 0 ;; # version 1
    esac
    [ "$(fact 'newest bridge version')" -ge 2 ] ||
        fail "$kernel is too old for the bridge $bridge and would lose deposits: rebuild it, or run deploy_bridge with BRIDGE_VERSION=1" 2
    # Version 2 has two big maps, and later versions have more.
    [ "$(echo "$storage" | tr ' ' '\n' | grep -c '^[0-9][0-9]*$')" -le 2 ] ||
        [ "$(fact 'newest bridge version')" -ge 3 ] ||
        fail "$kernel is too old for bridge_v3.tz and bridge_v4.tz, and would lock tokens: rebuild it, or run deploy_bridge with BRIDGE_VERSION=2" 2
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
