#!/usr/bin/env bash
# Runs actionlint. If PATH has none, the first call installs conda-forge's into build/actionlint.
set -euo pipefail
cd "$(dirname "$0")/../.."

prefix=$PWD/build/actionlint
PATH=$PATH:$prefix/bin
if ! command -v actionlint >/dev/null; then
    if ! command -v micromamba >/dev/null; then
        echo "SKIPPED: neither actionlint nor micromamba is installed"
        exit
    fi
    rm -rf "$prefix"
    micromamba create -q -y -p "$prefix" --no-deps --override-channels -c conda-forge \
        "$(grep -o '^actionlint=[^=]*' scripts/setup/conda-test.txt)" >&2
fi
exec actionlint "$@"
