#!/bin/sh
# Compares rollup-kernel/host/wasmtime_api.h with the headers in Wasmtime's crate of the pinned version:
# prototypes, sizes, alignments, offsets and constants. Needs `cargo info` (Rust 1.82).
set -eu
cd "$(dirname "$0")/../.."
cargo info --help >/dev/null 2>&1 || { echo "SKIPPED: cargo has no info command"; exit 77; }
version=$(sed -n 's/^version=//p' scripts/fetch_wasmtime.sh)
ours=rollup-kernel/host/wasmtime_api.h
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

cargo info --quiet "wasmtime-c-api-impl@$version" >/dev/null
cp -r "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"wasmtime-c-api-impl-$version/include" "$work"
sed 's/#cmakedefine/#define/' "$work/include/wasmtime/conf.h.in" >"$work/include/wasmtime/conf.h"

{
    echo "#include \"$ours\""
    echo '#include <stdio.h>'
    echo '#define SHOW(x) printf("%s: %zu", #x, (size_t)(x)); puts("");'
    echo 'int main(void) {'
    sed -nE 's/^\} (\w+_t);/SHOW(sizeof(\1)) SHOW(_Alignof(\1))/p; s/^ +(WASM\w+) = .*/SHOW(\1)/p' $ours
    sed -nE 's/^\} (\w+_vec_t);/SHOW(offsetof(\1, data))/p' $ours
    echo 'SHOW(offsetof(wasmtime_extern_t, of)) }'
} >"$work/layout.c"
cc -I. "$work/layout.c" -o "$work/ours"
# A prototype that differs is a conflicting declaration here.
cc -I. -I"$work/include" -include wasmtime.h "$work/layout.c" -o "$work/theirs"
"$work/ours" >"$work/ours.txt"
"$work/theirs" | diff "$work/ours.txt" -
echo "Wasmtime $version: the prototypes and $(wc -l <"$work/ours.txt") values agree"
