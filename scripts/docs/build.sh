#!/usr/bin/env bash
# build.sh DIR: builds the manual's site into DIR, whose old contents it deletes.
# It fails on a link to a missing file or heading, and on a page that the navigation in mkdocs.yml lacks.
set -euo pipefail
if [ $# -ne 1 ]; then
    echo "usage: $0 DIR" >&2
    exit 2
fi
site=$(realpath --canonicalize-missing "$1")
cd "$(dirname "$0")/../.."
scripts/docs/install.sh
umask 022
NO_MKDOCS_2_WARNING=1 build/docs-tools/bin/mkdocs build --strict --site-dir "$site" 2>&1 | sed '/^INFO /d' >&2
