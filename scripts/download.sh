# shellcheck shell=sh
# Downloads files whose SHA-256 is pinned. Sourced by the fetch_ scripts, which set `target` first.
#
# Each function sets `file` to a path in $DSN_CACHE (default: ~/.cache/dsn), so every later run works without a network.

# shellcheck disable=SC2154
cache=${DSN_CACHE:-${HOME:-$target}/.cache/dsn}
mkdir -p "$cache"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
    echo "${0##*/}: $1" >&2
    exit 1
}

matches() { [ -f "$1" ] && echo "$2  $1" | sha256sum --check --status; }

# keep PATH: builds that run at the same time may both do this.
keep() {
    partial=$(mktemp "$file.XXXXXX")
    cp "$1" "$partial"
    chmod a+r "$partial"
    mv "$partial" "$file"
}

# fetch_wheel NAME VERSION PLATFORM SHA256: from PyPI, with pip's settings.
fetch_wheel() {
    file=$cache/$1-$2-py3-none-$3.whl
    ! matches "$file" "$4" || return 0
    python3 -m pip download --quiet --disable-pip-version-check --no-cache-dir --no-deps --only-binary :all: \
        --platform "$3" --dest "$work" "$1==$2" ||
        fail "pip cannot fetch ${file##*/}; without access to PyPI, put that file into $cache"
    matches "$work/${file##*/}" "$4" || fail "${file##*/} does not have the pinned SHA-256, $4"
    keep "$work/${file##*/}"
}

# through_apt POOL_PATH SHA256: apt knows the system's mirrors and proxies. Ubuntu has some sources in universe.
through_apt() {
    command -v apt-get >/dev/null || return 1
    # shellcheck disable=SC2016 # apt's own syntax
    for mirror in $(apt-get indextargets --no-release-info --format '$(REPO_URI)' | awk '!seen[$0]++'); do
        for component in main universe; do
            /usr/lib/apt/apt-helper -qq -o APT::Sandbox::User=root download-file "${mirror}pool/$component/$1" \
                "$work/source" "SHA256:$2" >/dev/null 2>&1 && return
        done
    done
    return 1
}

# Prints the URL of Debian's archive, which the reference library of package URLs knows.
debian_archive() (
    fetch_wheel packageurl_python 0.17.6 any 31a85c2717bc41dd818f3c62908685ff9eebcb68588213745b14a6ee9e7df7c9
    PYTHONPATH=$file python3 -c 'from packageurl.contrib.purl2url import get_download_url
print(get_download_url("pkg:deb/debian/libsodium@1.0.18").partition("/pool/")[0])'
)

# fetch_debian POOL_PATH SHA256: an upstream tarball of Debian's archive, which has it while any release does. It comes
# from $DSN_SOURCE_MIRROR if that is set, and otherwise from apt's mirrors or else from Debian itself.
fetch_debian() {
    file=$cache/${1##*/}
    ! matches "$file" "$2" || return 0
    rm -f "$work/source"
    if [ -n "${DSN_SOURCE_MIRROR:-}" ] || ! through_apt "$1" "$2"; then
        archive=${DSN_SOURCE_MIRROR:-$(debian_archive)}
        for component in ${DSN_SOURCE_MIRROR:+universe} main; do
            url=${archive%/}/pool/$component/$1
            problem=$(curl --fail --silent --show-error --location --retry 3 --connect-timeout 30 --speed-time 60 \
                --max-filesize 20M --output "$work/source" "$url" 2>&1) && problem= && break
        done
        [ -z "$problem" ] || fail "cannot download $url (${problem##*curl: }); put that file into $cache, or set DSN_SOURCE_MIRROR"
        matches "$work/source" "$2" || fail "$url does not have the pinned SHA-256, $2"
    fi
    keep "$work/source"
}
