# shellcheck shell=sh
# fetch_debian POOL_PATH SHA256: sets `tarball` to the path of an upstream tarball of Debian's archive. Sourced by the
# scripts that fetch the kernel's libraries, which set `target` first.
#
# The tarball comes from the pool of the system's apt mirrors, which have it while any release does, whatever this one
# ships. It is kept in $DSN_CACHE (default: ~/.cache/dsn), so every later run works without a network.

matches() { [ -f "$1" ] && echo "$2  $1" | sha256sum --check --status; }

# download POOL_PATH SHA256 FILE, through apt.
download() {
    log=
    # shellcheck disable=SC2016 # apt's own syntax
    for mirror in $(apt-get indextargets --no-release-info --format '$(REPO_URI)' | awk '!seen[$0]++'); do
        log=$log$(/usr/lib/apt/apt-helper -qq -o APT::Sandbox::User=root download-file "${mirror}pool/main/$1" "$3" \
            "SHA256:$2" 2>&1) && return
    done
    [ -z "$log" ] || echo "$log" >&2
    return 1
}

fetch_debian() {
    # shellcheck disable=SC2154
    cache=${DSN_CACHE:-${HOME:-$target}/.cache/dsn}
    tarball=$cache/${1##*/}
    ! matches "$tarball" "$2" || return 0
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    download "$1" "$2" "$work/file" || { echo "${0##*/}: no apt mirror has ${1##*/}; put that file into $cache" >&2; exit 1; }
    matches "$work/file" "$2" || { echo "${0##*/}: ${1##*/} has another SHA-256 than the pinned one" >&2; exit 1; }
    mkdir -p "$cache"
    cp "$work/file" "$tarball.$$"
    mv "$tarball.$$" "$tarball"
    rm -rf "$work"
}
