#!/usr/bin/env bash
# Installs Quint into build/model-tools. package-lock.json pins the version and the checksum of each package.
set -euo pipefail
cd "$(dirname "$0")/../.."

tools=build/model-tools
npm_files=(tests/model/{package.json,package-lock.json,.npmrc})

wanted=$(cat "${npm_files[@]}" | sha256sum)
[ "$(cat "$tools/installed" 2>/dev/null)" != "$wanted" ] || exit 0
echo "setup: installing quint" >&2
mkdir -p "$tools"
cp "${npm_files[@]}" "$tools/"
(cd "$tools" && npm ci --loglevel=error >&2)
echo "$wanted" >"$tools/installed"
