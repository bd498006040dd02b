#!/bin/sh
# fetch_wasmtime.sh CPU LIBRARY LICENSE: writes Wasmtime's C library for CPU (x86_64 or aarch64) and its licence.
#
# Debian 12 has no Wasmtime, so pip fetches its makers' wheel. The SHA-256 is pinned below, and the wheel is kept in
# $DSN_CACHE (default: ~/.cache/dsn), so later runs need no network. scripts/README.md says how to change the version.
set -eu

version=51.0.0

[ $# = 3 ] || { echo "usage: fetch_wasmtime.sh CPU LIBRARY LICENSE" >&2; exit 2; }
cpu=$1 library=$2 license=$3
# shellcheck disable=SC2034 # download.sh reads it
target=$(dirname "$library") file='' work=
. "$(dirname "$0")/download.sh"
case $cpu in
x86_64) platform=manylinux1_x86_64 sha256=cb4a48bae3de3c0ca99a67e05debbe4bfe48bea7f25ac71ee42fb3fd681ef93c ;;
aarch64) platform=manylinux2014_aarch64 sha256=4c1ea115c98b1b0fe6dca5f7feb72691ec570fd153a6f9402920233118cacadb ;;
*) fail "no library for the CPU $cpu; expected x86_64 or aarch64" ;;
esac
fetch_wheel wasmtime $version $platform $sha256

python3 -m zipfile --extract "$file" "$work"
cp "$work/wasmtime-$version.dist-info/licenses/LICENSE" "$license"
# Without a soname, programs would refer to the library by its path in the build directory.
patchelf --set-soname "$(basename "$library")" --output "$library" "$work/wasmtime/linux-$cpu/_libwasmtime.so"
