#!/bin/sh
# fetch_libsodium.sh DIRECTORY: unpacks the sources of libsodium into DIRECTORY/libsodium and prints that
# path.
#
# The kernel is compiled from the upstream tarball inside Debian's source package, so that rollup and
# nodes accept exactly the same signatures. download.sh says where it comes from and where it is kept.
set -eu

[ $# = 1 ] || { echo "usage: fetch_libsodium.sh DIRECTORY" >&2; exit 2; }
file=$("$(dirname "$0")/download.sh" libsodium)
rm -rf "$1/libsodium"
mkdir -p "$1/libsodium"
target=$(cd "$1/libsodium" && pwd)
tar -xzf "$file" -C "$target" --strip-components=1 --wildcards --no-wildcards-match-slash '*/src/libsodium' '*/LICENSE'
echo "$target"
