#!/usr/bin/env bash
# Builds DSN with the pinned tools, and packs what `make install` installs and the manual's site into build/dist.
# The archive runs wherever it is unpacked, on Linux for x86-64 with glibc 2.28 or later.
#
# DIST_BUILD names the directory of the build. A release names the one that `DSN_TOOLS=conda make test` has tested.
set -euo pipefail
cd "$(dirname "$0")/.."
build=${DIST_BUILD:-build/pinned}
[[ $build != \~/* ]] || build=$HOME${build:1}
out=build/dist

environment=$(scripts/setup/conda.sh build)
export PATH=$environment/bin:$PATH
command -v npm >/dev/null || scripts/setup/conda.sh basic >/dev/null # the manual's site needs npm
unset CC CFLAGS CPPFLAGS LDFLAGS PKG_CONFIG_PATH
CONDA_TOOLS=$environment TARGETS=installable scripts/build.sh "$build" -Dtests=false

name=dsn-$(sed -n "s/^  version: '\(.*\)',$/\1/p" meson.build)-linux-x86_64
mkdir -p $out
stage=$(mktemp -d "$PWD/$out/stage.XXXXXX")
trap 'rm -rf "$stage"' EXIT
DESTDIR=$stage scripts/install.sh "$build" "/$name" --licences
date=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || stat -c %Y meson.build)}
SOURCE_DATE_EPOCH=$date scripts/docs/build.sh "$stage/$name/share/doc/dsn/html"
# shellcheck disable=SC2016 # pkg-config's own variable
sed -i 's|^prefix=.*|prefix=${pcfiledir}/../..|; s|^Libs: .*|& -Wl,-rpath,${libdir}|' "$stage/$name/lib/pkgconfig/dsn.pc"

echo "dist: packing $name" >&2
cd "$stage"
tar --create --sort=name --owner=0 --group=0 --numeric-owner --mode=go-w,a+rX --mtime="@$date" "$name" |
    gzip --no-name >"$name.tar.gz"
sha256sum "$name.tar.gz" >"$name.tar.gz.sha256"
mv "$name.tar.gz" "$name.tar.gz.sha256" ..
echo "dist: the kernel has the SHA-256 $(sha256sum <"$name/share/dsn/kernel.wasm" | cut -d ' ' -f 1)" >&2
echo "$out/$name.tar.gz"
