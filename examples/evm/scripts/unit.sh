#!/usr/bin/env bash
# Runs the unit tests of examples/evm, and fails on any warning of clippy. Arguments go to `cargo test`.
# One build serves both, because clippy-driver is also a compiler. It shares its libraries with the gateway's build.
set -euo pipefail
cd "$(dirname "$0")/../../.."

if ! rust=$(examples/evm/scripts/rust.sh host); then
    command -v micromamba >/dev/null && exit 1
    echo "SKIPPED: neither a recent Rust nor micromamba"
    exit 77
fi
export PATH=$rust:$PATH CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/build/evm-target}
[[ $CARGO_TARGET_DIR != \~/* ]] || CARGO_TARGET_DIR=$HOME${CARGO_TARGET_DIR:1}
export RUSTC_WORKSPACE_WRAPPER=$rust/clippy-driver
# The style and complexity groups differ too much between versions of Rust.
export CLIPPY_ARGS=-Dwarnings__CLIPPY_HACKERY__-Aclippy::style__CLIPPY_HACKERY__-Aclippy::complexity
cd examples/evm
clippy-driver --edition 2024 --crate-type lib --emit metadata --out-dir "$CARGO_TARGET_DIR/hasher" hasher/src/lib.rs
checked=()
for setting in {evm-chain,evm-kernel,evm-gateway}.{opt-level=0,debug-assertions=true,overflow-checks=true}; do
    checked+=(--config "profile.release.package.$setting")
done
exec cargo test --quiet --locked --release "${checked[@]}" --workspace --tests "$@"
