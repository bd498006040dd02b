#!/usr/bin/env bash
# apt.sh [--check] PURPOSE: installs the missing packages of Debian or Ubuntu, as root or with sudo. ../setup.sh lists the
# purposes. It never removes a package. With --check it installs nothing, and fails if a package is missing.
set -euo pipefail

is_check=false
[ "$1" != --check ] || { is_check=true && shift; }

# These names must exist in every release of Debian and Ubuntu, so none may name a compiler's or library's release.
libraries=(
    libc6-dev libsodium-dev libssl-dev libgnutls28-dev libmicrohttpd-dev libcurl4-openssl-dev libevent-dev librocksdb-dev
    libjansson-dev libyaml-dev libgrpc-dev libprotobuf-c-dev
)
build_packages=(
    gcc make ninja-build meson pkgconf ccache python3 ca-certificates curl protobuf-compiler protobuf-c-compiler
    clang lld llvm wabt binaryen python3-pip patchelf xz-utils "${libraries[@]}"
)
# For `make test`. The kernel's tests run JavaScript, and Node.js 18 is enough.
basic_packages=(libcmocka-dev nodejs python3-cryptography git openssl procps busybox haproxy)
# The manual's site takes its scripts from npm.
docs_packages=(python3-venv nodejs npm)
test_packages=(
    "${basic_packages[@]}" python3-venv npm libclang-rt-dev clang-format clang-tidy shellcheck rust-clippy rustc cargo
    dpkg-dev iproute2 python3-yaml docker-compose debootstrap man-db prometheus
)
# Ubuntu lacks the first, and has Chromium only as a snap. The runner then counts their tests as not run.
grep -qx 'ID=ubuntu' "${OS_RELEASE:-/etc/os-release}" || test_packages+=(libstd-rust-dev-wasm32 chromium chromium-driver)

case "$*" in
build) packages=("${build_packages[@]}") ;;
docs) packages=(python3 ca-certificates "${docs_packages[@]}") ;;
deb) packages=("${build_packages[@]}" "${docs_packages[@]}" dpkg-dev) ;;
basic) packages=("${build_packages[@]}" "${basic_packages[@]}") ;;
test) packages=("${build_packages[@]}" "${test_packages[@]}") ;;
arm64) packages=("${build_packages[@]}" "${test_packages[@]}" gcc-aarch64-linux-gnu qemu-user mmdebstrap) ;;
model) packages=("${build_packages[@]}" "${test_packages[@]}" berkeley-abc) ;;
podman) packages=("${build_packages[@]}" "${test_packages[@]}" podman runc catatonit iptables netavark) ;;
list-libraries) exec echo "${libraries[@]}" libcmocka-dev ;;
*)
    echo "apt.sh: unknown argument '$*': expected build, docs, deb, basic, test, model, podman, arm64 or list-libraries" >&2
    exit 2
    ;;
esac

fail() {
    echo "setup: $1; set DSN_TOOLS=conda to take the tools from conda-forge" >&2
    exit 1
}

# A name that an installed package provides counts too. NodeSource's nodejs provides npm, and conflicts with Debian's.
installed=$(dpkg-query -W -f='${db:Status-Status} ${Package} ${Provides}\n' | grep '^installed ' | tr ',\n' '  ') ||
    fail "dpkg-query lists no packages"
missing=()
for package in "${packages[@]}"; do
    [[ $installed == *" $package "* ]] || missing+=("$package")
done
[ "${#missing[@]}" -gt 0 ] || exit 0
! $is_check || exit 1

as_root=()
[ "$(id -u)" -eq 0 ] || as_root=(sudo)
# Without NEEDRESTART_MODE, Ubuntu would restart the user's services after an update of a library.
apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=l apt-get
    -o DPkg::Lock::Timeout=600 -o DPkg::Use-Pty=false -o Acquire::Retries=3 -o APT::Keep-Downloaded-Packages=false)
echo "setup: installing ${missing[*]}" >&2
{ "${apt[@]}" update -qq && "${apt[@]}" install -y -q --no-install-recommends --no-remove "${missing[@]}"; } >&2 ||
    fail "apt-get has failed, for the reason above"

# Tests want only the programs of these servers.
for server in haproxy prometheus; do
    if [ -d /run/systemd/system ] && [[ " ${missing[*]} " == *" $server "* ]]; then
        "${as_root[@]}" systemctl --quiet disable --now $server
    fi
done
