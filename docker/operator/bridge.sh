# shellcheck shell=sh disable=SC2154,SC2034
# Sourced by operator.sh: chooses a rollup's Michelson type from the bridge that its kernel names, and binds that bridge.
# Neither can change afterwards. docs/operate/tezos.md#3-originate-the-bridge-and-the-rollup.

operation_bytes_max=32768

hex_of() { od -An -v -tx1 "$@" | tr -d ' \n'; }

# fact NAME: a line of `dsn kernel info`.
fact() { echo "$KERNEL_INFO" | sed -n "s/^$1: //p"; }

# section 'OFFSET LENGTH': those bytes of $module.
section() { tail -c "+$((${1% *} + 1))" "$module" | head -c "${1#* }"; }

# next_byte, next_length: set `value` to the byte or the ULEB128 number at the offset `at` of $module, and move past it.
next_byte() {
    [ "$at" -lt "$size" ] || fail "$kernel: cut or damaged; expected a WebAssembly module" 2
    value=$(($(od -An -tu1 -j "$at" -N 1 "$module"))) at=$((at + 1))
}

next_length() {
    sum=0
    for scale in 0 7 14 21 28; do
        next_byte
        sum=$((sum + (value % 128 << scale)))
        [ "$value" -ge 128 ] || break
    done
    value=$sum
}

# read_sections FILE: sets `features`, `config` and `root` to the offset and length of those sections' contents, or to nothing.
read_sections() {
    module=$1 size=$(($(wc -c <"$1"))) at=8 features='' config='' root=''
    case $(hex_of -N 8 "$module") in
    0061736d01000000) ;;
    0061736d*) return ;; # another version of WebAssembly, so DSN has not packed it
    *) fail "$kernel: expected a WebAssembly module" 2 ;;
    esac
    while [ "$at" -lt "$size" ]; do
        next_byte
        kind=$value
        next_length
        [ $((at + value)) -le "$size" ] || fail "$kernel: cut or damaged; expected a WebAssembly module" 2
        case $kind.$([ "$kind" -ne 0 ] || section "$at 7" | hex_of) in
        0.0c64736e2d6665) features="$((at + 13)) $((value - 13))" ;; # dsn-features
        0.06636f6e666967) config="$((at + 7)) $((value - 7))" ;;
        0.04726f6f74*) [ "$value" -ne 37 ] || root="$((at + 5)) 32" ;;
        esac
        at=$((at + value))
    done
}

# join_pages NAME DEPTH: the content below a page of the installer. BusyBox has no b2sum; the rollup node checks the hashes too.
join_pages() (
    page=$beside/$1
    [ -r "$page" ] || [ ! -d "$beside/pages" ] || page=$beside/pages/$1
    [ -r "$page" ] || fail "$page: this page of the installer is missing" 2
    damaged="$kernel: a page beside it is damaged; expected the files of dsn kernel pack --installer"
    ! command -v b2sum >/dev/null || [ "00$(b2sum -l 256 <"$page")" = "$1  -" ] || fail "$damaged" 2
    length=$(printf %08x $(($(wc -c <"$page") - 5)))
    case $2.$(hex_of -N 5 "$page") in
    [123].00"$length") tail -c +6 "$page" ;;
    [23].01"$length") for name in $(hex_of -j 5 "$page" | fold -w 66); do join_pages "$name" $(($2 - 1)) || exit; done ;;
    *) fail "$damaged" 2 ;;
    esac
)

# rollup-kernel/kernel/config.h has the layout, and rollup-kernel/host/kernel_features.h the features.
describe_bridge() {
    [ -n "$features" ] ||
        fail "$kernel declares no features: rebuild it, or set KERNEL_INFO to the output of dsn kernel info" 2
    at=${config% *}
    next_byte
    case $value in
    1) ;;
    2) at=$((at + 33)) ;; # chain id, namespace
    *) fail "$kernel: its configuration has version $value; expected a kernel packed by this release or an earlier one" 2 ;;
    esac
    at=$((at + 40)) # network, epoch
    next_length
    at=$((at + 68 * value)) # members
    next_byte
    at=$((at + 20 * value)) # governance
    next_byte
    [ "$value" -le 1 ] || fail "$kernel: its configuration is damaged; expected a file of dsn kernel pack" 2
    [ "$value" -eq 1 ] || { echo "bridge: none" && return; }
    contract=$(client normalize data "0x01$(section "$at 20" | hex_of)00" of type address | grep -o 'KT1[0-9A-Za-z]*') ||
        fail "octez-client did not convert the address of the kernel's bridge"
    case $(section "$features") in
    *" tokens "*) version=4 ;;
    *) version=1 ;;
    esac
    printf 'bridge: %s\nnewest bridge version: %s\n' "$contract" "$version"
}

# The lines of `dsn kernel info` that this file needs, with no other tools than the container's.
describe_kernel() {
    echo "sha256: $(sha256sum <"$kernel" | cut -d ' ' -f 1)"
    read_sections "$kernel"
    if [ -n "$root" ]; then
        echo "installer: yes"
        beside=$(dirname "$kernel")
        copy=$([ -z "$config" ] || section "$config" | hex_of)
        join_pages "00$(section "$root" | hex_of)" 3 >"$scratch/kernel" || exit
        read_sections "$scratch/kernel"
        [ -z "$copy" ] || [ "$copy" = "$(section "${config:-0 0}" | hex_of)" ] ||
            fail "$kernel: a page beside it is damaged: the kernel there has another configuration" 2
    fi
    if [ -n "$config" ]; then echo "packed: yes"; else echo "packed: no"; fi
    if [ "$(section "10 12" | hex_of)" = "$(printf '\013dsn.wrapped' | hex_of)" ]; then
        echo "wrapped: yes"
    elif [ -n "$config" ]; then
        describe_bridge
    fi
}

# dsn checks more of the file, so it is preferred.
read_kernel() {
    if [ -n "${KERNEL_INFO:-}" ]; then
        :
    elif dsn kernel info --help >/dev/null 2>&1; then
        KERNEL_INFO=$(dsn kernel info "$kernel") || exit 2
    else
        make_scratch
        KERNEL_INFO=$(describe_kernel) || exit
    fi
    [ "$(fact sha256)" = "$(sha256sum <"$kernel" | cut -d ' ' -f 1)" ] ||
        fail "KERNEL_INFO describes another file; expected the output of: dsn kernel info $kernel" 2
}

# l1_json PATH: the answer for a path below /chains/main/blocks, without white space; nothing if there is none.
l1_json() { client rpc get "/chains/main/blocks/$1" 2>/dev/null | tr -d ' \n'; }

unchecked() { fail "could not check that $bridge started empty: $1"; }

refuse_code() {
    [ "${ALLOW_FOREIGN_BRIDGE:-}" = 1 ] ||
        fail "the kernel's bridge $bridge has $1: run deploy_bridge, or set ALLOW_FOREIGN_BRIDGE=1" 2
    echo "operator: warning: $bridge has $1, so clients refuse to deposit" >&2
}

# Exits unless an earlier version started with empty big maps.
inspect_receipt() {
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
    *'"action":"copy"'*) fail "the kernel's bridge $bridge may have planted storage from another contract: run deploy_bridge" 2 ;;
    esac
}

# What the bridge with this fingerprint does with its originator's storage. Nothing for foreign code.
storage_rule() {
    case $1 in
    # Written by scripts/fingerprints.py.
    5fc0b3e11ee1569ecd7e6012f9274bde96d575c4256323b249336ae24f3151cf) echo keeps ;;
    36368f7eba657eadd4967404bfbf62edec8fb9e6435f48d3bba912e560d447c8) echo keeps ;;
    9b7372d9af80417a0326925b7aec9718c41f2e93f123ab55c36da78cdc4ab455) echo keeps ;;
    f05224708e23b624ea7eb4c6eb2088f03d8af411390c0192268c51065a003407) echo discards ;;
    # End of the fingerprints.
    esac
}

# Exits unless the bridge has the code of bridge_v4.tz, or the override allows its code. cli/bridge/origination.c explains the steps.
inspect_origination() {
    for pause in 0 1 1; do
        sleep "$pause"
        script=$(client rpc get "/chains/main/blocks/head/context/contracts/$bridge/script" 2>/dev/null) || script=
        code=$(printf '%s\n' "$script" | tr -d ' \n' | sed -n 's/^{"code":\(.*\),"storage":.*/\1/p')
        [ -z "$code" ] || break
    done
    if [ -z "$code" ]; then
        case $(l1_json "head/context/contracts/$bridge/balance") in
        '"'*) if [ -n "$script" ]; then refuse_code "unreadable code"; else unchecked "the request for its code failed; try again"; fi ;;
        *) unchecked "the L1 node does not show its code" ;;
        esac
        return
    fi
    case $(storage_rule "$(printf %s "$code" | sha256sum | cut -d ' ' -f 1)") in
    discards) ;;
    keeps)
        [ "${ALLOW_FOREIGN_BRIDGE:-}" != 1 ] || inspect_receipt
        refuse_code "foreign code or a version before 4"
        ;;
    *) refuse_code "foreign code" ;;
    esac
}

# A wrapped kernel has no contract of DSN. Only its operator knows which type the guest's own contracts expect.
inspect_wrapped() {
    [ "$(fact packed)" = yes ] || fail "KERNEL is wrapped but has no committee: run dsn kernel pack --installer on it" 2
    [ "$(fact installer)" = yes ] || fail "KERNEL is too large for an origination: give the installer.wasm of dsn kernel pack --installer" 2
    [ -n "${ROLLUP_TYPE:-}" ] || fail "ROLLUP_TYPE is not set: the Michelson type that the guest takes from L1, such as bytes; it can never change" 2
    rollup_type=$ROLLUP_TYPE
}

# It may have a committee in its code, or adopt DSN later, so --force takes one that L1 can take.
inspect_unpacked() {
    advice="KERNEL names no committee: run dsn kernel pack --installer on it, after dsn kernel wrap if it was not built with DSN"
    [ "$(wc -c <"$kernel")" -lt "$operation_bytes_max" ] || fail "$advice" 2
    [ "${force:-}" != no ] || fail "$advice; deploy_rollup --force originates it anyway" 2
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
    *) return 0 ;; # a foreign contract without bind
    esac
    [ "$(fact 'newest bridge version')" -ge 4 ] ||
        fail "$kernel is too old for the bridge $bridge, and would lose deposits: rebuild it" 2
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
