#!/usr/bin/env bash
# deb.sh [BUILD [DIR]]: Debian packages of what was built in BUILD (build/release), into DIR (BUILD/deb): dsn with the
# programs, dsn-sdk for `dsn new-app`, libdsn0 with the library, libdsn-dev with its header.
# Nothing is installed outside build/, and nobody has to be root.
set -euo pipefail
cd "$(dirname "$0")/.."
build=$(realpath "${1:-build/release}")
source=$PWD
out=${2:-$build/deb}
version=$(meson introspect "$build" --projectinfo | sed -E 's/.*"version": "([^"]+)".*/\1/')
architecture=$(dpkg --print-architecture)

rm -rf "$out"
mkdir -p "$out/work/debian"
cd "$out/work"
cp "$source/packaging/control" debian/control
printf 'dsn (%s) unstable; urgency=medium\n\n  * See /usr/share/doc/dsn/CHANGELOG.md.\n\n -- The DSN authors <dsn@localhost>  %s\n' \
    "$version" "$(date -R -r "$source/CHANGELOG.md")" >debian/changelog

# move PACKAGE PATH...: out of the tree of the programs.
move() {
    local package=$1 path
    shift
    for path in "$@"; do
        mkdir -p "$package/$(dirname "$path")"
        mv "dsn/$path" "$package/$path"
    done
}

DESTDIR=$PWD/dsn "$source/scripts/install.sh" "$build" /usr
"$source/scripts/docs/build.sh" dsn/usr/share/doc/dsn/html
mkdir -p dsn/etc/dsn
mv dsn/usr/share/zsh/site-functions dsn/usr/share/zsh/vendor-completions # where Debian's zsh looks
libraries=$(cd dsn && dirname usr/lib/*/libdsn.so)
move libdsn0 "$libraries/libdsn.so.0"
move dsn-sdk usr/lib/dsn/sdk
move libdsn-dev "$libraries/libdsn.so" "$libraries/pkgconfig/dsn.pc" usr/include/dsn.h usr/share/doc/dsn/example.c
rmdir "dsn/$libraries/pkgconfig" "dsn/$libraries" dsn/usr/include

for package in dsn dsn-sdk libdsn0 libdsn-dev; do
    mkdir -p "$package/DEBIAN" "$package/usr/share/doc/$package"
    cp "$source/LICENSE" "$package/usr/share/doc/$package/copyright"
done
cp "$source/packaging/postinst" "$source/packaging/prerm" dsn/DEBIAN/
gzip -9n dsn/usr/share/man/man1/*
echo "libdsn 0 libdsn0 (>= $version)" >libdsn0/DEBIAN/shlibs

for package in dsn dsn-sdk libdsn0 libdsn-dev; do
    : >substvars
    programs=$(find "$package" -type f \( -path '*/bin/*' -o -name '*.so' -o -name '*.so.*' \))
    # shellcheck disable=SC2086 # a list
    [ -z "$programs" ] || dpkg-shlibdeps -Tsubstvars $programs
    dpkg-gencontrol -p"$package" -P"$package" -Tsubstvars -fdebian/files
    dpkg-deb -Zzstd -z9 --root-owner-group --build "$package" ..
done
cd .. && rm -r work
ls "$PWD"/*"_${version}_$architecture.deb"
