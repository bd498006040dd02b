#!/usr/bin/env bash
# Installs what the build and the tests need from Debian's packages. Does nothing when a stamp says that
# this list was installed before and the tools still answer. Runs as root or with sudo.
# `setup.sh lint` also installs ruff and mypy from PyPI into build/lint-tools.
set -euo pipefail
cd "$(dirname "$0")/.."

if [ "${1:-}" = lint ]; then
    scripts/setup.sh
    tools=(ruff==0.17.8 mypy==2.5.0)
    venv=build/lint-tools
    [ "$(cat "$venv/installed" 2>/dev/null)" != "${tools[*]}" ] || exit 0
    echo "setup: installing ${tools[*]}" >&2
    python3 -m venv "$venv"
    "$venv/bin/pip" install --quiet --no-compile --disable-pip-version-check "${tools[@]}"
    echo "${tools[*]}" >"$venv/installed"
    exit 0
fi

packages=(
    gcc libc6-dev make ninja-build meson pkg-config ccache
    clang lld llvm libclang-rt-14-dev clang-format clang-tidy wabt binaryen
    rustc cargo libstd-rust-dev-wasm32
    libsodium-dev libssl-dev libgnutls28-dev libmicrohttpd-dev libcurl4-openssl-dev libevent-dev
    librocksdb-dev libjansson-dev libgrpc-dev libprotobuf-c-dev protobuf-c-compiler libcmocka-dev
    dpkg-dev xz-utils ca-certificates openssl curl iproute2 procps shellcheck python3 python3-yaml haproxy prometheus
    python3-venv chromium chromium-driver
)
[ "$(uname -m)" != x86_64 ] || packages+=(libipsec-mb-dev)
# The interop and kernel tests run JavaScript; any Node.js from 18 on will do.
command -v node >/dev/null 2>&1 || packages+=(nodejs)
command -v npm >/dev/null 2>&1 || packages+=(npm)

stamp=build/.setup-stamp
want=$(printf '%s\n' "${packages[@]}" | sha256sum | cut -d' ' -f1)
if [ -f "$stamp" ] && [ "$(cat "$stamp")" = "$want" ]; then exit 0; fi

missing=()
for package in "${packages[@]}"; do
    dpkg-query -W -f='${Status}' "$package" 2>/dev/null | grep -q 'install ok installed' ||
        missing+=("$package")
done
if [ "${#missing[@]}" -gt 0 ]; then
    as_root=()
    if [ "$(id -u)" -ne 0 ]; then
        command -v sudo >/dev/null 2>&1 || {
            echo "setup: not root and no sudo; install by hand: ${missing[*]}" >&2
            exit 1
        }
        as_root=(sudo)
    fi
    echo "setup: installing ${#missing[@]} Debian packages" >&2
    "${as_root[@]}" apt-get update -qq
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq \
        --no-install-recommends "${missing[@]}" >/dev/null
    # Of Prometheus tests want the programs alone.
    if [ -d /run/systemd/system ] && [[ " ${missing[*]} " == *" prometheus "* ]]; then
        "${as_root[@]}" systemctl --quiet disable --now prometheus
    fi
fi
mkdir -p build
echo "$want" >"$stamp"
