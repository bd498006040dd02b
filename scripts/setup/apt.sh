#!/usr/bin/env bash
# apt.sh [--check] PURPOSE: installs the missing packages of Debian or Ubuntu, as root or with sudo. ../setup.sh lists the
# purposes. It never removes a package. With --check it installs nothing, and fails if a package is missing.
set -euo pipefail
cd "$(dirname "$0")/../.."

is_check=false
[ "$1" != --check ] || { is_check=true && shift; }

# These names must exist in every release of Debian and Ubuntu, so none may name a compiler's or library's release.
#
# After a colon comes the program or the pkg-config file for which the package is wanted. If the system has that from
# elsewhere, the package is skipped, because it may conflict with the user's own choice.
build_packages=(
    gcc make:make ninja-build:ninja meson pkgconf:pkg-config ccache:ccache python3 ca-certificates curl:curl
    protobuf-compiler:protoc protobuf-c-compiler:protoc-c
    clang:LLVM lld:LLVM llvm:LLVM wabt:wat2wasm binaryen:wasm-opt python3-pip patchelf:patchelf xz-utils:xz
)
libraries=(
    libc6-dev libsodium-dev:libsodium.pc libssl-dev:openssl.pc libgnutls28-dev:gnutls.pc
    libmicrohttpd-dev:libmicrohttpd.pc libcurl4-openssl-dev:libcurl.pc libevent-dev:libevent.pc librocksdb-dev:rocksdb.pc
    libjansson-dev:jansson.pc libyaml-dev:yaml-0.1.pc libgrpc-dev:gpr.pc libprotobuf-c-dev:libprotobuf-c.pc
)
build_packages+=("${libraries[@]}")

# For `make test`. The kernel's tests run JavaScript, and Node.js 18 is enough.
basic_packages=(
    libcmocka-dev:cmocka.pc nodejs:node python3-cryptography git:git openssl:openssl procps:pgrep
    busybox:busybox haproxy:haproxy
)
# The manual's site takes its scripts from npm.
docs_packages=(python3-venv nodejs:node npm:npm)
test_packages=(
    "${basic_packages[@]}" python3-venv npm:npm libclang-rt-dev
    clang-format:clang-format clang-tidy:clang-tidy shellcheck:shellcheck rust-clippy:wasm32/cargo-clippy
    rustc:wasm32/rustc cargo:wasm32/cargo libstd-rust-dev-wasm32:wasm32/rustc
    dpkg-dev iproute2:ip python3-yaml docker-compose:docker-compose debootstrap:debootstrap man-db:man
    prometheus:prometheus chromium:chromium chromium-driver:chromedriver
)

case "$*" in
build) packages=("${build_packages[@]}") ;;
docs) packages=(python3 ca-certificates "${docs_packages[@]}") ;;
deb) packages=("${build_packages[@]}" "${docs_packages[@]}" dpkg-dev) ;;
basic) packages=("${build_packages[@]}" "${basic_packages[@]}") ;;
test) packages=("${build_packages[@]}" "${test_packages[@]}") ;;
arm64) packages=("${build_packages[@]}" "${test_packages[@]}" gcc-aarch64-linux-gnu qemu-user mmdebstrap) ;;
model) packages=("${build_packages[@]}" "${test_packages[@]}" berkeley-abc) ;;
podman) packages=("${build_packages[@]}" "${test_packages[@]}" podman:podman runc:runc catatonit iptables:iptables netavark) ;;
list-libraries) exec echo "${libraries[@]%%:*}" libcmocka-dev ;;
*)
    echo "apt.sh: unknown argument '$*': expected build, docs, deb, basic, test, model, podman, arm64 or list-libraries" >&2
    exit 2
    ;;
esac

if ! command -v dpkg-query >/dev/null 2>&1; then
    echo "setup: this system has no dpkg, so DSN_TOOLS=apt cannot work; expected conda or system" >&2
    exit 1
fi

# pkg-config itself may be among the missing packages, so this searches its folders.
has_library() {
    local folder folders usual
    usual=/usr/lib/$(uname -m)-linux-gnu/pkgconfig:/usr/lib/pkgconfig:/usr/local/lib/pkgconfig
    IFS=: read -ra folders <<<"${PKG_CONFIG_PATH:-}:${PKG_CONFIG_LIBDIR:-$usual}"
    for folder in "${folders[@]}"; do
        [ ! -f "$folder/$1" ] || return 0
    done
    return 1
}

# These programs read each other's bitcode, so they count only as one installation.
has_llvm() {
    local clang
    clang=$(command -v clang) && [ -x "${clang%/*}/wasm-ld" ] && [ -x "${clang%/*}/llvm-link" ]
}

# A Rust counts only if it has the WebAssembly target, which rustup's lacks at first.
has_rust_program() {
    local rustc
    while read -r rustc; do
        if [ -x "${rustc%/*}/$1" ] && [ -d "$("$rustc" --print target-libdir --target wasm32-unknown-unknown 2>&1)" ]; then
            return 0
        fi
    done < <(type -aP rustc)
    return 1
}

is_present() { # PACKAGE[:FILE]
    [[ $installed != *"[installed ${1%%:*}]"* ]] || return 0
    case $1 in
    *:*.pc) has_library "${1#*:}" ;;
    *:LLVM) has_llvm ;;
    *:wasm32/*) has_rust_program "${1#*/}" ;;
    *:*) command -v "${1#*:}" >/dev/null ;;
    *) false ;;
    esac
}

installed=$(dpkg-query -W -f='[${db:Status-Status} ${Package}]')
missing=()
for package in "${packages[@]}"; do
    is_present "$package" || missing+=("${package%%:*}")
done

# Ubuntu lacks a few test tools, and has Chromium only as a snap. The runner then counts their tests as not run.
drop_what_ubuntu_lacks() {
    grep -qx 'ID=ubuntu' "${OS_RELEASE:-/etc/os-release}" && [ -n "$(apt-get indextargets)" ] || return 0
    local package kept=()
    for package in "${missing[@]}"; do
        if [[ " ${test_packages[*]%%:*} " != *" $package "* || $(LC_ALL=C apt-cache policy "$package") == *"Candidate: "[0-9]* ]]; then
            kept+=("$package")
        fi
    done
    missing=("${kept[@]}")
}

drop_what_ubuntu_lacks
[ "${#missing[@]}" -gt 0 ] || exit 0
! $is_check || exit 1

as_root=()
if [ "$(id -u)" -ne 0 ]; then
    command -v sudo >/dev/null 2>&1 || {
        echo "setup: not root and no sudo; install by hand: ${missing[*]}" >&2
        exit 1
    }
    as_root=(sudo)
fi

# Reduces apt's output to the sizes and the latest step every five seconds.
show_progress() {
    local line shown=$SECONDS
    while read -r line; do
        case $line in
        *"newly installed"* | "Need to get"* | "After this operation"*) ;;
        Get:* | Unpacking* | "Setting up"*) [ $((SECONDS - shown)) -ge 5 ] || continue ;;
        *) continue ;;
        esac
        echo "setup: $line" >&2
        shown=$SECONDS
    done
}

# Without NEEDRESTART_MODE, Ubuntu would restart the user's services after an update of a library.
apt=("${as_root[@]}" env LC_ALL=C DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=l apt-get
    -o DPkg::Lock::Timeout=600 -o DPkg::Use-Pty=false -o Acquire::Retries=3 -o APT::Keep-Downloaded-Packages=false)
"${apt[@]}" update -qq
drop_what_ubuntu_lacks
echo "setup: installing ${missing[*]}" >&2
mkdir -p build
"${apt[@]}" install -y -q --no-install-recommends --no-remove "${missing[@]}" 2>&1 | tee build/setup.log | show_progress || {
    conflicts=$(awk '!/^ / { is_list = /will be REMOVED/; next } is_list { $1 = $1; printf " %s", $0 }' build/setup.log)
    if [ -n "$conflicts" ]; then
        echo "setup: nothing was installed, because apt would have to remove$conflicts;" \
            "install the tools yourself, or set DSN_TOOLS=conda to take them from conda-forge" >&2
    else
        tail -n 20 build/setup.log >&2
        echo "setup: apt-get failed; its whole output is in build/setup.log" >&2
    fi
    exit 1
}
# Tests want only the programs of these servers.
for server in haproxy prometheus; do
    if [ -d /run/systemd/system ] && [[ " ${missing[*]} " == *" $server "* ]]; then
        "${as_root[@]}" systemctl --quiet disable --now $server
    fi
done
