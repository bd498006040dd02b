#!/bin/sh
# kernel_rustc.sh RUSTC [arguments]: cargo's RUSTC_WRAPPER for an application (application.mk).
#
# The message of a panic names a source file. This keeps the author's folders out of those names, and so out of the kernel: a
# file of a dependency becomes CRATE-VERSION/FILE. Unlike RUSTFLAGS, it leaves the project's own flags in force.
set -eu

[ -n "${CARGO_MANIFEST_DIR:-}" ] || exec "$@" # cargo only asks about the compiler

# If Rust's own sources are installed, it names them by their real path.
commit=$("$1" -vV | sed -n 's/^commit-hash: //p')
library=/rustc/$commit
[ "$commit" != unknown ] || library=/usr/src/rustc-$("$1" -V | cut -d ' ' -f 2) # Debian's

# The last prefix that matches counts.
set -- "$@" --remap-path-prefix "$("$1" --print sysroot)/lib/rustlib/src/rust=$library" \
    --remap-path-prefix "$CARGO_MANIFEST_DIR=$CARGO_PKG_NAME-$CARGO_PKG_VERSION"
[ -z "${OUT_DIR:-}" ] || set -- "$@" --remap-path-prefix "$OUT_DIR=$CARGO_PKG_NAME-$CARGO_PKG_VERSION/generated"
exec "$@"
