#!/bin/sh
# fetch_wasmtime.sh CPU LIBRARY LICENSE: writes Wasmtime's C library for CPU (x86_64 or aarch64) and its licence.
#
# Debian 12 has no Wasmtime, so it comes from its makers' wheel. scripts/README.md says how to change the version.
set -eu

[ $# = 3 ] || { echo "usage: fetch_wasmtime.sh CPU LIBRARY LICENSE" >&2; exit 2; }
cpu=$1 library=$2 license=$3
wheel=$("$(dirname "$0")/download.sh" "wasmtime-$cpu")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

python3 -m zipfile --extract "$wheel" "$work"
cp "$work"/wasmtime-*.dist-info/licenses/LICENSE "$license"
# Without a soname, programs would refer to the library by its path in the build directory.
rm -f "$library" # a running program would crash if its library changed in place
patchelf --set-soname "$(basename "$library")" --output "$library" "$work/wasmtime/linux-$cpu/_libwasmtime.so"
