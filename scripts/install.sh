#!/usr/bin/env bash
# install.sh BUILD PREFIX [--licences]: copies the programs, library, SDK and manual that BUILD holds to $DESTDIR/PREFIX.
#
# Only dsn.pc depends on the prefix, so BUILD is not configured again. A build with conda-forge's tools also
# gets their libraries, because that environment is only a cache. --licences adds the licences of those.
set -euo pipefail
build=${1:-} prefix=${2:-}
[[ $prefix != \~/* ]] || prefix=$HOME${prefix:1} # make does not expand it
if [[ $prefix != /* ]]; then
    echo "install: PREFIX '$prefix': expected an absolute path" >&2
    exit 2
fi
target=${DESTDIR:-}$prefix
[[ $target != \~/* ]] || target=$HOME${target:1}
environment=$(cat "$build/conda-environment" 2>/dev/null) || true
PATH=${environment:+$environment/bin:}$PATH
umask 022
if ! mkdir -p "$target" 2>/dev/null || [ ! -w "$target" ]; then
    echo "install: $target is not a writable directory; use sudo, or set PREFIX" >&2
    exit 1
fi

stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
DESTDIR=$stage meson install -C "$build" --no-rebuild --quiet --strip | sed '/^Skipping RPATH fixing$/d'
pc=$(find "$stage" -name dsn.pc)
staged=$stage$(sed -n 's/^prefix=//p' "$pc")
rest=$(grep -v '^prefix=' "$pc")
printf 'prefix=%s\n%s\n' "$prefix" "$rest" >"$pc"
[ -z "$environment" ] || "$(dirname "$0")/bundle_libraries.py" "$environment" "$staged" "${@:3}"

# tar replaces a program that is running, and can follow a linked directory such as /usr/local/lib.
(cd "$staged" && find . ! -type d -print0 | tar --create --null --files-from=-) |
    tar --extract --directory="$target" --no-same-owner
if [ -z "${DESTDIR:-}" ]; then
    [ "$(id -u)" -ne 0 ] || PATH=$PATH:/sbin ldconfig
    echo "install: done; try $prefix/bin/dsn dev" >&2
fi
