#!/bin/sh
# download.sh NAME: prints the path of the file or program that downloads.txt pins under that name.
#
# The first call fetches it into $DSN_CACHE (default: ~/.cache/dsn), so every later one works without a network.
# The exit code is 77 if a program needs micromamba, and there is none.
set -eu
here=$(cd "$(dirname "$0")" && pwd)

fail() {
    echo "download.sh: $1" >&2
    exit "${2:-1}"
}

[ $# = 1 ] || fail "usage: download.sh NAME" 2
read -r name source pin sha256 <<END
$(awk -v name="$1" '$1 == name' "$here/downloads.txt")
END
[ -n "$name" ] || fail "$1: expected a name of $here/downloads.txt" 2
cache=${DSN_CACHE:-${HOME:-$here/../build}/.cache/dsn}
case $cache in \~/*) cache=$HOME${cache#\~} ;; esac
file=$cache/${pin##*/}
[ "$source" != conda ] || file=$cache/$name-${pin#*=}/$name
mkdir -p "${file%/*}"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fetched=$work/${pin##*/}

matches() { [ -f "$1" ] && echo "$sha256  $1" | sha256sum --check --status; }

# With pip's settings.
from_pypi() {
    IFS=- read -r package version _ _ platform <<END
${pin%.whl}
END
    python3 -m pip download --quiet --disable-pip-version-check --no-cache-dir --no-deps --only-binary :all: \
        --platform "$platform" --dest "$work" "$package==$version" >&2 ||
        fail "pip cannot fetch $pin; without access to PyPI, put that file into $cache"
}

# apt knows the system's mirrors and proxies. Ubuntu has some sources in universe.
through_apt() {
    command -v apt-get >/dev/null || return 1
    # shellcheck disable=SC2016 # apt's own syntax
    for mirror in $(apt-get indextargets --no-release-info --format '$(REPO_URI)' | awk '!seen[$0]++'); do
        for component in main universe; do
            /usr/lib/apt/apt-helper -qq -o APT::Sandbox::User=root download-file "${mirror}pool/$component/$pin" \
                "$fetched" "SHA256:$sha256" >/dev/null 2>&1 && return
        done
    done
    return 1
}

debian_archive() {
    library=$("$here/download.sh" packageurl) || exit
    PYTHONPATH=$library python3 -c 'from packageurl.contrib.purl2url import get_download_url
print(get_download_url("pkg:deb/debian/libsodium@1.0.18").partition("/pool/")[0])'
}

# From $DSN_SOURCE_MIRROR if that is set, and otherwise from apt's mirrors or else from Debian itself. Debian has a
# tarball while any of its releases does.
from_debian() {
    [ -n "${DSN_SOURCE_MIRROR:-}" ] || ! through_apt || return 0
    archive=${DSN_SOURCE_MIRROR:-$(debian_archive)}
    for component in ${DSN_SOURCE_MIRROR:+universe} main; do
        url=${archive%/}/pool/$component/$pin
        problem=$(curl --fail --silent --show-error --location --retry 3 --connect-timeout 30 --speed-time 60 \
            --max-filesize 20M --output "$fetched" "$url" 2>&1) && return
    done
    fail "cannot download $url (${problem##*curl: }); put that file into $cache, or set DSN_SOURCE_MIRROR"
}

# These programs need only glibc, so one file is enough.
from_conda() {
    command -v micromamba >/dev/null || fail "$name comes from conda-forge, and micromamba is not installed" 77
    micromamba create -q -y -p "$work/tool" --no-deps --override-channels -c conda-forge "$pin" >&2
    fetched=$work/tool/bin/$name
}

case $source in
conda) [ -x "$file" ] || from_conda ;;
debian) matches "$file" || from_debian ;;
wheel) matches "$file" || from_pypi ;;
esac
if [ -f "$fetched" ]; then
    [ "$source" = conda ] || matches "$fetched" || fail "$pin does not have the pinned SHA-256, $sha256"
    # Builds that run at the same time may both do this.
    partial=$(mktemp "$file.XXXXXX")
    cp --preserve=mode "$fetched" "$partial"
    chmod a+rX "$partial"
    mv "$partial" "$file"
fi
echo "$file"
