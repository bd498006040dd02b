#!/usr/bin/env bash
# Runs the unit tests of examples/evm, and fails on any warning of clippy. Arguments go to `cargo test`.
# One unoptimized build serves both, because clippy-driver is also a compiler.
set -euo pipefail
cd "$(dirname "$0")/../../.."

if ! rust=$(examples/evm/scripts/rust.sh host); then
    command -v micromamba >/dev/null && exit 1
    echo "SKIPPED: neither a recent Rust nor micromamba"
    exit 77
fi
export PATH=$rust:$PATH CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/build/evm-target}
export RUSTC_WORKSPACE_WRAPPER=$rust/clippy-driver CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=false
# The style and complexity groups differ too much between versions of Rust.
export CLIPPY_ARGS=-Dwarnings__CLIPPY_HACKERY__-Aclippy::style__CLIPPY_HACKERY__-Aclippy::complexity
cd examples/evm
exec cargo test --quiet --locked --workspace --tests "$@"
