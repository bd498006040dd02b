#!/bin/sh
# fetch_libsodium.sh DIRECTORY: unpacks the sources of libsodium into DIRECTORY/libsodium and prints that
# path.
#
# The kernel is compiled from the upstream tarball inside Debian's source package, so that rollup and
# nodes accept exactly the same signatures. The tarball comes from the pool of the system's apt mirrors,
# which have it while any release does, whatever this one ships. Its SHA-256 is pinned below, and it is
# kept in $DSN_CACHE (default: ~/.cache/dsn), so every later run works without a network.
set -eu

tarball=libsodium_1.0.18.orig.tar.gz
sha256=d59323c6b712a1519a5daf710b68f5e7fde57040845ffec53850911f10a5d4f4
folder=libsodium-1.0.18

[ $# = 1 ] || { echo "usage: fetch_libsodium.sh DIRECTORY" >&2; exit 2; }
mkdir -p "$1"
target=$(cd "$1" && pwd)
cache=${DSN_CACHE:-${HOME:-$target}/.cache/dsn}

matches() { [ -f "$1" ] && echo "$sha256  $1" | sha256sum --check --status; }

# Puts the tarball into $1, through apt.
download() {
    # shellcheck disable=SC2016 # apt's own syntax
    for mirror in $(apt-get indextargets --no-release-info --format '$(REPO_URI)' | awk '!seen[$0]++'); do
        /usr/lib/apt/apt-helper -qq -o APT::Sandbox::User=root download-file "${mirror}pool/main/libs/libsodium/$tarball" \
            "$1/$tarball" "SHA256:$sha256" >>"$1/log" 2>&1 && return
    done
    [ ! -f "$1/log" ] || cat "$1/log" >&2
    return 1
}

if ! matches "$cache/$tarball"; then
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    download "$work" || { echo "fetch_libsodium.sh: no apt mirror has $tarball; put that file into $cache" >&2; exit 1; }
    matches "$work/$tarball" || { echo "fetch_libsodium.sh: $tarball has another SHA-256 than the pinned one" >&2; exit 1; }
    mkdir -p "$cache"
    cp "$work/$tarball" "$cache/$tarball.$$"
    mv "$cache/$tarball.$$" "$cache/$tarball"
fi

rm -rf "${target:?}/libsodium" "${target:?}/${folder:?}"
tar -xzf "$cache/$tarball" -C "$target" "$folder/src/libsodium" "$folder/LICENSE"
mv "$target/$folder" "$target/libsodium"
echo "$target/libsodium"
