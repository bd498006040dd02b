#!/usr/bin/env bash
# Installs the linters whose versions are pinned into build/lint-tools. `scripts/setup.sh lint` calls it.
set -euo pipefail
cd "$(dirname "$0")/../.."

tools=build/lint-tools
npm_files=(scripts/linters/{package.json,package-lock.json,.npmrc})
pypi=(ruff==0.17.8 mypy==2.5.0)
# Other versions of clang-format lay out the same code differently.
[[ $(clang-format --version 2>/dev/null) == *"version 14."* ]] || pypi+=(clang-format==14.0.6)

# A toolchain from rustup cannot use Debian's clippy.
if command -v rustup >/dev/null && ! cargo clippy --version >/dev/null 2>&1; then
    rustup component add clippy
fi

wanted="${pypi[*]} $(readlink build/tools || true) $(python3 --version) $(cat "${npm_files[@]}" | sha256sum)"
[ "$(cat "$tools/installed" 2>/dev/null)" != "$wanted" ] || exit 0
echo "setup: installing ${pypi[*]} eslint typescript into $tools, about 160 MB" >&2
python3 -m venv --clear "$tools"
"$tools/bin/pip" install --quiet --no-compile --disable-pip-version-check "${pypi[@]}"
# These wheels expect the system's libgcc and libstdc++, which a system with conda-forge's tools need not have.
if [ -d build/tools ]; then
    find "$tools" -type f \( -path '*/data/bin/clang-format' -o -path '*/bin/ruff' \) \
        -exec patchelf --force-rpath --add-rpath "$PWD/build/tools/lib" {} \;
fi
cp "${npm_files[@]}" "$tools/"
(cd "$tools" && npm ci --include=dev --loglevel=error >&2)
echo "$wanted" >"$tools/installed"
