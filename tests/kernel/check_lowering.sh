#!/bin/sh
# check_lowering.sh LIBSODIUM: builds lowering.c with features after the MVP, and runs it with those disabled.
set -eu
here=$(dirname "$0")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

clang --target=wasm32 -Oz -ffreestanding -mbulk-memory -msign-ext -S "$here/lowering.c" -o "$work/lowering.s"
for instruction in memory.copy memory.fill i32.extend8_s i32.extend16_s i64.extend8_s i64.extend16_s i64.extend32_s; do
    grep -q $instruction "$work/lowering.s" || { echo "lowering.c does not use $instruction"; exit 1; }
done
KERNEL=$here/lowering.c "$here/../../scripts/build_kernel.sh" "$work/kernel.wasm" "$1" -mbulk-memory -msign-ext
result=$(wasm-interp --disable-bulk-memory --disable-sign-extension --dummy-import-func --run-all-exports "$work/kernel.wasm")
echo "$result"
[ "$result" = "kernel_run() =>" ]
