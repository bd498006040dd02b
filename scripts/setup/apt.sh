#!/usr/bin/env bash
# apt.sh [--check] PURPOSE: installs the missing packages of Debian or Ubuntu, as root or with sudo. ../setup.sh lists the
# purposes. With --check it installs nothing, and fails if a package is missing.
set -euo pipefail
cd "$(dirname "$0")/../.."

is_check=false
[ "$1" != --check ] || { is_check=true && shift; }

# These names must exist in every release of Debian and Ubuntu, so none may name a compiler's or library's release.
build_packages=(
    gcc make ninja-build meson pkgconf ccache python3 ca-certificates curl protobuf-compiler protobuf-c-compiler
    clang lld llvm wabt binaryen python3-pip patchelf xz-utils
)
libraries=(
    libc6-dev libsodium-dev libssl-dev libgnutls28-dev libmicrohttpd-dev libcurl4-openssl-dev libevent-dev
    librocksdb-dev libjansson-dev libyaml-dev libgrpc-dev libprotobuf-c-dev
)
build_packages+=("${libraries[@]}")

test_packages=(
    libcmocka-dev libclang-rt-dev
    clang-format clang-tidy shellcheck rust-clippy
    rustc cargo libstd-rust-dev-wasm32
    git dpkg-dev openssl iproute2 procps python3-yaml python3-cryptography
    busybox docker-compose debootstrap man-db
    haproxy prometheus chromium chromium-driver
)
# The manual's site takes its scripts from npm, and the interop and kernel tests run JavaScript. Node.js 18 is enough.
docs_packages=(python3-venv)
command -v node >/dev/null 2>&1 || docs_packages+=(nodejs)
command -v npm >/dev/null 2>&1 || docs_packages+=(npm)
test_packages+=("${docs_packages[@]}")

case "$*" in
build) packages=("${build_packages[@]}") ;;
docs) packages=(python3 ca-certificates "${docs_packages[@]}") ;;
deb) packages=("${build_packages[@]}" "${docs_packages[@]}" dpkg-dev) ;;
test) packages=("${build_packages[@]}" "${test_packages[@]}") ;;
arm64) packages=("${build_packages[@]}" "${test_packages[@]}" gcc-aarch64-linux-gnu qemu-user mmdebstrap) ;;
model) packages=("${build_packages[@]}" "${test_packages[@]}" berkeley-abc) ;;
podman) packages=("${build_packages[@]}" "${test_packages[@]}" podman runc catatonit iptables netavark) ;;
list-libraries) exec echo "${libraries[@]}" libcmocka-dev ;;
*)
    echo "apt.sh: unknown argument '$*': expected build, docs, deb, test, model, podman, arm64 or list-libraries" >&2
    exit 2
    ;;
esac

if ! command -v dpkg-query >/dev/null 2>&1; then
    echo "setup: this system has no dpkg, so DSN_TOOLS=apt cannot work; expected conda or system" >&2
    exit 1
fi
installed=$(dpkg-query -W -f='[${db:Status-Status} ${Package}]')
missing=()
for package in "${packages[@]}"; do
    [[ $installed == *"[installed $package]"* ]] || missing+=("$package")
done

# Ubuntu lacks a few test tools, and has Chromium only as a snap. The runner then counts their tests as not run.
drop_what_ubuntu_lacks() {
    grep -qx 'ID=ubuntu' "${OS_RELEASE:-/etc/os-release}" && [ -n "$(apt-get indextargets)" ] || return 0
    local package kept=()
    for package in "${missing[@]}"; do
        if [[ " ${test_packages[*]} " != *" $package "* || $(LC_ALL=C apt-cache policy "$package") == *"Candidate: "[0-9]* ]]; then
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

apt=("${as_root[@]}" env LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get
    -o DPkg::Lock::Timeout=600 -o DPkg::Use-Pty=false -o Acquire::Retries=3 -o APT::Keep-Downloaded-Packages=false)
"${apt[@]}" update -qq
drop_what_ubuntu_lacks
echo "setup: installing ${missing[*]}" >&2
mkdir -p build
"${apt[@]}" install -y -q --no-install-recommends "${missing[@]}" 2>&1 | tee build/setup.log | show_progress || {
    tail -n 20 build/setup.log >&2
    echo "setup: apt-get failed; its whole output is in build/setup.log" >&2
    exit 1
}
# Of Prometheus tests want the programs alone.
if [ -d /run/systemd/system ] && [[ " ${missing[*]} " == *" prometheus "* ]]; then
    "${as_root[@]}" systemctl --quiet disable --now prometheus
fi
