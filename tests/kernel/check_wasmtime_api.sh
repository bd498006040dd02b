#!/bin/sh
# Compares rollup-kernel/host/wasmtime_api.h with the headers in Wasmtime's crate of the pinned version:
# prototypes, callbacks, sizes, alignments, offsets and constants. Needs `cargo info` (Rust 1.82).
set -eu
cd "$(dirname "$0")/../.."
cargo info --help >/dev/null 2>&1 || { echo "SKIPPED: cargo has no info command"; exit 77; }
version=$(sed -n 's/^wasmtime-x86_64 .* wasmtime-\([^-]*\)-.*/\1/p' scripts/downloads.txt)
ours=rollup-kernel/host/wasmtime_api.h
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# A callback that is declared in place would escape the comparison.
if grep -nE '^    [^ ].*\(\*\w+\)' $ours | grep -vF 'void (*finalizer)(void *);'; then
    echo "$ours: give these callbacks the typedef that they have in Wasmtime's headers" >&2
    exit 1
fi

cargo info --quiet "wasmtime-c-api-impl@$version" >/dev/null
cp -r "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"wasmtime-c-api-impl-$version/include" "$work"
sed 's/#cmakedefine/#define/' "$work/include/wasmtime/conf.h.in" >"$work/include/wasmtime/conf.h"

{
    echo "#include \"$ours\""
    echo '#include <stdio.h>'
    echo '#define SHOW(x) printf("%s: %zu", #x, (size_t)(x)); puts("");'
    echo 'int main(void) {'
    sed -nE 's/^\} (\w+_t);/SHOW(sizeof(\1)) SHOW(_Alignof(\1))/p; s/^ +(WASM\w+) = .*/SHOW(\1)/p' $ours
    # Backwards, a type's name comes before its members.
    tac $ours | sed -nE '/^\} \w+_t;/,/^typedef/ {
        s/^\} (\w+);/#undef TYPE\n#define TYPE \1/p
        s/^    [^ (][^(]*[ *](\w+);/SHOW(offsetof(TYPE, \1))/p
        s/^    [^ ].*\(\*(\w+)\).*/SHOW(offsetof(TYPE, \1))/p
    }'
    echo '}'
} >"$work/layout.c"
cc -I. "$work/layout.c" -o "$work/ours"
# A prototype that differs is a conflicting declaration here.
cc -I. -I"$work/include" -include wasmtime.h "$work/layout.c" -o "$work/theirs"
"$work/ours" >"$work/ours.txt"
"$work/theirs" | diff "$work/ours.txt" -
echo "Wasmtime $version: the prototypes and $(wc -l <"$work/ours.txt") values agree"
