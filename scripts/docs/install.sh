#!/usr/bin/env bash
# Installs the pinned tools of `make docs` into build/docs-tools: MkDocs from PyPI, and the site's scripts from npm.
set -euo pipefail
cd "$(dirname "$0")/../.."

tools=build/docs-tools
npm_files=(scripts/docs/{package.json,package-lock.json,.npmrc})

# Several tests build the site at the same time.
mkdir -p build
exec 9>"$tools.lock"
! command -v flock >/dev/null || flock 9

wanted="$PWD $(python3 --version) $(cat scripts/docs/requirements.txt "${npm_files[@]}" | sha256sum)"
[ "$(cat "$tools/installed" 2>/dev/null)" != "$wanted" ] || exit 0
if ! command -v npm >/dev/null; then
    echo "setup: the manual's site needs npm, which is not on PATH; run scripts/setup.sh docs" >&2
    exit 1
fi
echo "setup: installing mkdocs, mkdocs-material and mermaid into $tools, about 160 MB" >&2
python3 -m venv --clear "$tools"
"$tools/bin/pip" install --quiet --no-compile --disable-pip-version-check --requirement scripts/docs/requirements.txt
cp "${npm_files[@]}" "$tools/"
(cd "$tools" && npm ci --include=dev --loglevel=error >&2)
echo "$wanted" >"$tools/installed"
