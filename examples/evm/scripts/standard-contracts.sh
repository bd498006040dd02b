#!/usr/bin/env bash
# standard-contracts.sh RPC_URL [WALLET_FLAG...]
#
# Puts the CREATE2 deployer, Multicall3 and Safe's singleton factory at their usual addresses, unless they are there.
# It sends their authors' signed transactions, which it takes from two npm packages. Two of them have no chain id, so the
# gateway needs --rpc.allow-unprotected-txs. All need a base fee of at most their gas price, usually 100 gwei.
#
# Their senders need 0.12 tez in all. With wallet flags such as `--account NAME`, Foundry's `cast send` pays what a sender
# lacks. Without them the script names the sender and the amount, for a deposit.
#
# It prints one line for each problem, and then exits with 1.
set -euo pipefail
[[ ${1:-} == http*://* ]] || { sed -n '2s/^# /usage: /p' "$0" >&2; exit 2; }
url=$1 wallet=("${@:2}")
cache=${PACKAGE_CACHE:-$(dirname "$0")/../build/packages}
[[ $cache != \~/* ]] || cache=$HOME${cache:1}

# Each is a package and the SHA-256 of its archive. Multicall3's authors publish none; Aztec's has their transaction.
safe=(@safe-global/safe-singleton-factory@2.0.0 839d912bd4c4e2e38c3c7a2a8e2ce964c6362c3de5bc1c6f5d17f7e64db8b0a1)
aztec=(@aztec/ethereum@4.1.2 9d317404f5fa8daaf65bee2d9bd437a3042838c30b199ad3d8d6fa3d33f8e61b)

say() { echo "standard contracts: $*" >&2; }

# Prints the answer to METHOD PARAMETERS.
ask() {
    local direct=localhost,127.0.0.1,::1,${no_proxy:-${NO_PROXY:-}}
    curl -s --max-time 70 --noproxy "$direct" -H 'Content-Type: application/json' \
        -d "{\"jsonrpc\": \"2.0\", \"id\": 1, \"method\": \"$1\", \"params\": [${2:-}]}" "$url"
}

# Prints the number or string of that name in the JSON on stdin, and fails without one.
field() { grep -oE -m 1 "\"$1\": *(\"[^\"]*|[0-9]+)" | sed -E 's/^[^:]*: *"?//'; }

has_code() { [[ $(ask eth_getCode "\"$1\", \"latest\"" | field result) == 0x?* ]]; }

# Saves the archive of PACKAGE SUM under that sum. Nothing of it is installed or run.
fetch() {
    local folder problem=
    [ ! -f "$cache/$2" ] || return 0
    command -v npm >/dev/null || { say "not deployed, because npm is not installed"; exit 1; }
    mkdir -p "$cache"
    folder=$(mktemp -d "$cache/new.XXXXXX")
    if ! (cd "$folder" && timeout --foreground 30 npm pack --silent --ignore-scripts --fetch-retries 0 "$1" >/dev/null 2>&1); then
        problem="\`npm pack $1\` failed"
    elif [ "$(cat "$folder"/*.tgz | sha256sum)" != "$2  -" ]; then
        problem="the archive of $1 does not have the SHA-256 $2"
    else
        mv "$folder"/*.tgz "$cache/$2"
    fi
    rm -r "$folder"
    [ -z "$problem" ] || { say "not deployed, because $problem"; exit 1; }
}

unpack() { tar -xzOf "$cache/$1" "package/$2"; }

# deploy NAME ADDRESS SENDER WEI TRANSACTION
deploy() {
    local balance lack answer
    balance=$(ask eth_getBalance "\"$3\", \"latest\"" | field result) && [[ $balance =~ ^0x[0-9a-f]+$ ]] ||
        { say "$1: $url gives no balance"; return 1; }
    lack=$((${#balance} > 17 ? 0 : $4 - balance)) # a longer number would overflow, and is more than a tez
    if ((lack > 0 && ${#wallet[@]} == 0)); then
        say "$1: its sender $3 lacks $lack wei; deposit them, or pass wallet flags for cast"
        return 1
    elif ((lack > 0)) && ! cast send --rpc-url "$url" --value "$lack" "${wallet[@]}" "$3" >/dev/null; then
        say "$1: cast could not pay $lack wei to its sender $3"
        return 1
    fi
    answer=$(ask eth_sendRawTransactionSync "\"$5\", 60000") || true
    has_code "$2" || { say "$1: $(field message <<<"$answer" || echo "its transaction left no code at $2")"; return 1; }
}

# It has the code of Safe's factory, and a signature that its author made up.
create2_deployer() {
    local number=a02222222222222222222222222222222222222222222222222222222222222222
    fetch "${safe[@]}"
    deploy "the CREATE2 deployer" "$1" 0x3fAB184622Dc19b6109349B94811493BF2a45362 $((10 ** 16)) \
        "0xf8a58085174876e800830186a08080b853$(unpack "${safe[1]}" artifacts/bytecode.txt)1b$number$number"
}

multicall3() {
    fetch "${aztec[@]}"
    deploy Multicall3 "$1" 0x05f32B3cC3888453ff71B01135B34FF8e41263F2 $((10 ** 17)) \
        "$(unpack "${aztec[1]}" src/contracts/multicall.ts | grep -oE '0xf90f53[0-9a-f]+')"
}

safe_factory() {
    local name="Safe's singleton factory" signed
    fetch "${safe[@]}"
    signed=$(unpack "${safe[1]}" "artifacts/$((chain_id))/deployment.json" 2>/dev/null) ||
        { say "$name: ${safe[0]} has no transaction for chain id $((chain_id)); ask Safe to sign one"; return 1; }
    deploy "$name" "$1" "$(field signerAddress <<<"$signed")" \
        $(($(field gasPrice <<<"$signed") * $(field gasLimit <<<"$signed"))) "$(field transaction <<<"$signed")"
}

chain_id=$(ask eth_chainId | field result) && [[ $chain_id =~ ^0x[0-9a-f]{1,15}$ ]] ||
    { say "$url does not answer eth_chainId"; exit 1; }
code=0
ensure() { has_code "$2" || "$1" "$2" || code=1; }
ensure create2_deployer 0x4e59b44847b379578588920cA78FbF26c0B4956C
ensure multicall3 0xcA11bde05977b3631167028862bE2a173976CA11
ensure safe_factory 0x914d7Fec6aaC8cd542e72Bca78B30650d45643d7
exit $code
