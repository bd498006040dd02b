#!/usr/bin/env bash
# Prints the folder of a cargo that can build examples/evm: it is new enough, and has the WebAssembly target. Put that
# folder first on PATH. If the cargo on PATH will not do, the first call installs conda-forge's into build/evm-rust.
# With the argument `host`, it needs clippy instead of that target.
set -euo pipefail
cd "$(dirname "$0")/../../.."

oldest=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' examples/evm/Cargo.toml)
purpose=${1:-}
version=1.96.0
target=wasm32-unknown-unknown
prefix=$PWD/build/evm-rust

will_do() {
    local found
    [ -x "$1/cargo" ] && found=$("$1/rustc" --version 2>/dev/null | cut -d' ' -f2) &&
        printf '%s\n' "$oldest" "$found" | sort --version-sort --check=quiet &&
        if [ "$purpose" = host ]; then
            "$1/clippy-driver" --version >/dev/null 2>&1
        else
            [ -d "$("$1/rustc" --print target-libdir --target $target)" ]
        fi
}

# Builds share their libraries only if they have the same compiler.
if [ "$purpose" = host ] && will_do "$prefix/bin"; then
    echo "$prefix/bin"
    exit
fi
if cargo=$(command -v cargo) && will_do "${cargo%/*}"; then
    echo "${cargo%/*}"
    exit
fi

mkdir -p build
exec 9>"$prefix.lock"
flock 9
if ! will_do "$prefix/bin"; then
    command -v micromamba >/dev/null || {
        echo "setup: the EVM example needs Rust $oldest or later with the target $target" \
            "(rustup update && rustup target add $target), or micromamba to install it" >&2
        exit 1
    }
    echo "setup: installing Rust $version" >&2
    rm -rf "$prefix"
    # The dependencies would add a second C compiler and C library.
    micromamba create -q -y -p "$prefix" --no-deps --override-channels -c conda-forge \
        "rust=$version" "rust-std-$(uname -m)-unknown-linux-gnu=$version" "rust-std-$target=$version" >&2
fi
echo "$prefix/bin"
