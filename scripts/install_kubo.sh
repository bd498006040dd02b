#!/usr/bin/env bash
# Prints the path of the Kubo that the tests run. Debian has no package, so the first call installs a build into
# build/kubo: conda-forge's if there is micromamba, else that of Kubo's own npm package.
set -euo pipefail
cd "$(dirname "$0")/.."

version=0.40.1
prefix=$PWD/build/kubo

mkdir -p build
exec 9>"$prefix.lock"
flock 9
if [ "$("$prefix/bin/ipfs" version --number 2>/dev/null)" != "$version" ]; then
    echo "setup: installing Kubo $version" >&2
    rm -rf "$prefix"
    if command -v micromamba >/dev/null; then
        micromamba create -q -y -p "$prefix" --override-channels -c conda-forge "kubo=$version" >&2
    else
        npm install --global --prefix "$prefix" --loglevel=error "kubo@$version" >&2
    fi
fi
echo "$prefix/bin/ipfs"
