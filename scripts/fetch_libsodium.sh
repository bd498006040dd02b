#!/bin/sh
# fetch_libsodium.sh DIRECTORY: unpacks the sources of libsodium into DIRECTORY/libsodium and prints that
# path.
#
# The kernel is compiled from the upstream tarball inside Debian's source package, so that rollup and
# nodes accept exactly the same signatures. download.sh says where it comes from and where it is kept.
set -eu

sha256=d59323c6b712a1519a5daf710b68f5e7fde57040845ffec53850911f10a5d4f4
folder=libsodium-1.0.18

[ $# = 1 ] || { echo "usage: fetch_libsodium.sh DIRECTORY" >&2; exit 2; }
mkdir -p "$1"
target=$(cd "$1" && pwd)
file=
. "$(dirname "$0")/download.sh"
fetch_debian libs/libsodium/libsodium_1.0.18.orig.tar.gz $sha256

rm -rf "${target:?}/libsodium" "${target:?}/${folder:?}"
tar -xzf "$file" -C "$target" "$folder/src/libsodium" "$folder/LICENSE"
mv "$target/$folder" "$target/libsodium"
echo "$target/libsodium"
