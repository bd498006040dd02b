#!/usr/bin/env bash
# Runs actionlint: that of PATH, or else the pinned one.
set -euo pipefail
cd "$(dirname "$0")/../.."

program=$(command -v actionlint || scripts/download.sh actionlint) || {
    [ $? = 77 ] || exit 1
    echo "SKIPPED: neither actionlint nor micromamba is installed"
    exit
}
exec "$program" "$@"
