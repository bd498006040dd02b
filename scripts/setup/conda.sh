#!/bin/sh
# conda.sh build|basic|test: installs the pinned conda-forge packages for that purpose, and prints the environment's directory.
# conda.sh --check: fails if there is neither an environment nor a program that could install it.
#
# The environment is in $DSN_CACHE (default: ~/.cache/dsn), so clones share it. Its name depends on the pins of the
# build, so a change of them never alters the libraries under programs that were built earlier.
set -eu
cd "$(dirname "$0")"

fail() {
    echo "setup: $1" >&2
    exit 1
}

stamp() { cksum <"conda-$1.txt" | cut -d ' ' -f 1; }
cache=${DSN_CACHE:-${HOME:-$PWD/../../build}/.cache/dsn}
case $cache in /*) ;; \~/*) cache=$HOME${cache#\~} ;; *) fail "DSN_CACHE=$cache: expected an absolute path" ;; esac
[ ! -d "$cache" ] || cache=$(cd "$cache" && pwd -P)

# A stamp holds the environment's path, because a copy at another path does not work.
read_stamp() { cat "$1/installed-$2-$(stamp "$2")" 2>/dev/null; }
is_installed() { [ "$(read_stamp "$prefix" "$1")" = "$prefix" ]; }

# The clone keeps its environment under `sudo make install`, which has another HOME.
prefix=$(read_stamp ../../build/tools build) || prefix=
[ -z "${DSN_CACHE:-}" ] && [ -n "$prefix" ] && is_installed build || prefix=$cache/tools-$(stamp build)

# A shell that has initialized micromamba or conda may know the program only by a variable.
installer=
for candidate in micromamba "${MAMBA_EXE:-}" mamba conda "${CONDA_EXE:-}" pixi; do
    [ -n "$installer" ] || installer=$(command -v "$candidate") || installer=
done

# with_pixi LIST...: pixi keeps an environment below its manifest.
with_pixi() {
    mkdir -p "$prefix.pixi"
    {
        printf '[workspace]\nchannels = ["conda-forge"]\nplatforms = ["linux-64"]\n[dependencies]\n'
        cat "$@" | while IFS='=' read -r name version build; do
            [ -z "$build" ] || echo "\"$name\" = { version = \"==$version\", build = \"$build\" }"
        done
    } >"$prefix.pixi/pixi.toml"
    "$installer" install --manifest-path "$prefix.pixi/pixi.toml" || return
    rm -rf "$prefix"
    ln -s "$("$installer" run --manifest-path "$prefix.pixi/pixi.toml" printenv CONDA_PREFIX)" "$prefix"
}

# with_conda LIST...: also for micromamba and mamba, which take the same arguments.
with_conda() {
    verb=install
    is_installed build || verb=create
    "$installer" $verb --yes --prefix "$prefix" --override-channels --channel conda-forge \
        --file "$1" ${2:+--file "$2"} ${3:+--file "$3"}
}

# The environment's curl, git and pip would otherwise refuse the authority of a company's proxy.
trust_what_the_system_trusts() {
    for bundle in /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem; do
        [ ! -s $bundle ] || ln -sf $bundle "$prefix/ssl/cacert.pem"
    done
}

# The launcher of Rust's linker looks for libgcc only in this folder and in the system, which may have none.
give_rust_its_libgcc() {
    folder=$prefix/lib/rustlib/x86_64-unknown-linux-gnu/bin
    [ ! -d "$folder" ] || { mkdir -p "$folder/lib" && ln -sf "$prefix/lib/libgcc_s.so.1" "$folder/lib/"; }
}

check_system() {
    [ "$(uname -sm)" = "Linux x86_64" ] ||
        fail "the pinned tools are for Linux on x86-64, not $(uname -sm); docs/operate/install.md lists the other ways"
    glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) || glibc=
    case $glibc in
    "glibc 2."[0-9] | "glibc 2.1"[0-9] | "glibc 2.2"[0-7]) fail "this system has $glibc; expected 2.28 or later" ;;
    esac
    [ -e /lib64/ld-linux-x86-64.so.2 ] || fail "this system has no /lib64/ld-linux-x86-64.so.2; expected glibc 2.28 or later"
    [ -n "$installer" ] ||
        fail "install micromamba, conda or pixi, which needs no root, and run this again; the tools then come from conda-forge"
    case $prefix in
    *[[:space:]]*) fail "conda's compilers do not work in '$cache'; set DSN_CACHE to a directory without spaces" ;;
    esac
}

add() { # PURPOSE LIST...
    purpose=$1
    shift
    size=$(grep "^$purpose " conda-sizes.list | cut -d ' ' -f 2-)
    echo "setup: installing the $purpose tools from conda-forge into $prefix: $size, listed in $PWD/conda-$purpose.txt" >&2
    case ${installer##*/} in pixi) run=with_pixi ;; *) run=with_conda ;; esac
    $run "$@" >"$prefix.log" 2>&1 || {
        tail -n 20 "$prefix.log" >&2
        fail "${installer##*/} failed; its whole output is in $prefix.log"
    }
    trust_what_the_system_trusts
    give_rust_its_libgcc
    # The wrapper of pkg-config would search the environment that the user's shell has activated.
    ln -sf pkg-config.bin "$prefix/bin/pkg-config"
    echo "$prefix" >"$prefix/installed-$purpose-$(stamp "$purpose")"
}

case "$*" in
--check)
    [ -n "$installer" ] || is_installed build
    exit
    ;;
build | basic | test) ;;
*) fail "conda.sh: unknown argument '$*': expected build, basic, test or --check" ;;
esac

if ! is_installed "$1"; then
    check_system
    mkdir -p "$cache"
    exec 9>"$prefix.lock"
    ! command -v flock >/dev/null || flock 9
    if ! is_installed build; then
        rm -rf "$prefix" # of an interrupted installation
        add build conda-build.txt
    fi
    # The lists are cumulative, because pixi removes what its manifest lacks.
    [ "$1" = build ] || is_installed basic || add basic conda-build.txt conda-basic.txt
    is_installed "$1" || add test conda-build.txt conda-basic.txt conda-test.txt
fi
cd "$prefix" && pwd -P
