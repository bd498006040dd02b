#!/bin/sh
# Installs the tools and libraries that are missing.
#
#   setup.sh build   what is needed to build the programs and run the demo
#   setup.sh docs    what `make docs` needs
#   setup.sh deb     also what `make docs` and `make deb` need
#   setup.sh basic   what `make test` needs
#   setup.sh         the tools of all tests
#   setup.sh lint    also the pinned linters and MkDocs, into build/lint-tools and build/docs-tools
#   setup.sh model   the test tools and the model checker ABC
#   setup.sh podman  the test tools and podman
#   setup.sh arm64   the test tools, a cross compiler and qemu-user
#
# `setup.sh list-libraries` prints the libraries that a cross build needs for its target.
#
# They come from apt where its packages are recent enough and the user may install them, and otherwise from conda-forge.
# DSN_TOOLS=apt or conda chooses, and DSN_TOOLS=system installs nothing. build/tools links to the conda environment, and
# the Makefile puts its programs first on PATH. This script needs only a POSIX shell, because bash may be missing too.
set -eu
cd "$(dirname "$0")/.."

case "$*" in
"" | build | docs | deb | basic | model | podman | arm64) purpose=${1:-test} ;;
list-libraries) exec scripts/setup/apt.sh list-libraries ;;
lint)
    scripts/setup.sh
    export PATH="$PWD/build/tools/bin:$PATH"
    scripts/linters/install.sh
    exec scripts/docs/install.sh
    ;;
*)
    echo "setup: unknown argument '$*': expected build, docs, deb, basic, lint, model, podman, arm64, list-libraries or none" >&2
    exit 2
    ;;
esac

# Debian 12, Ubuntu 24.04 or later. Debian's testing and unstable have no version.
apt_is_recent() (
    ID='' VERSION_ID=99
    # shellcheck source=/dev/null
    [ -r "${OS_RELEASE:=/etc/os-release}" ] && . "$OS_RELEASE" && command -v apt-get >/dev/null || exit 1
    case $ID in
    debian) [ "${VERSION_ID%%.*}" -ge 12 ] ;;
    ubuntu) [ "${VERSION_ID%%.*}" -ge 24 ] ;;
    *) false ;;
    esac
)

may_install() {
    [ "$(id -u)" -ne 0 ] || return 0
    command -v sudo >/dev/null || return 1
    case " $(id -Gn) " in *" sudo "* | *" admin "*) ;; *) sudo -n true 2>/dev/null ;; esac
}

system_has_tools() {
    for tool in bash gcc meson ninja protoc-c clang wasm-ld wasm-opt wat2wasm patchelf; do
        command -v $tool >/dev/null || return 1
    done
    pkg-config --exists libsodium openssl gnutls libmicrohttpd libcurl libevent rocksdb libprotobuf-c gpr jansson \
        yaml-0.1 2>/dev/null
}

choose() {
    if [ -d build/tools ]; then
        echo conda
    elif apt_is_recent && { may_install || scripts/setup/apt.sh --check "$purpose"; }; then
        echo apt
    elif ! scripts/setup/conda.sh --check && system_has_tools; then
        echo system
    else
        echo conda
    fi
}

tools=${DSN_TOOLS:-$(choose)}
case $tools-$purpose in
apt-*)
    rm -f build/tools build/system-tools
    exec scripts/setup/apt.sh "$purpose"
    ;;
system-*)
    rm -f build/tools
    mkdir -p build
    touch build/system-tools # the test runner then expects no optional tool
    ;;
conda-build | conda-docs | conda-basic | conda-test)
    [ "$purpose" != docs ] || purpose=basic # which has npm
    prefix=$(scripts/setup/conda.sh "$purpose")
    mkdir -p build
    [ "$(readlink build/tools)" = "$prefix" ] || ln -sfn "$prefix" build/tools
    ;;
conda-*)
    echo "setup: the tools for '$purpose' come only from apt; on Debian or Ubuntu, run this with root or sudo and DSN_TOOLS=apt" >&2
    exit 1
    ;;
*)
    echo "setup: DSN_TOOLS=$tools: expected apt, conda or system" >&2
    exit 2
    ;;
esac
