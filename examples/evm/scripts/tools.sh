#!/usr/bin/env bash
# Installs the Ethereum tools of ../tests/package.json into build/evm-tools, with their programs in its folder bin.
set -euo pipefail
cd "$(dirname "$0")/../../.."

tools=build/evm-tools
files=(examples/evm/tests/{package.json,package-lock.json,.npmrc,solc.cjs})
mkdir -p "$tools/bin"
exec 9>"$tools/lock"
flock 9

# Only the compiled contracts of ERC-4337's EntryPoint, without the package's dependencies.
if [ ! -d "$tools/entry-point-0.7.0" ]; then
    archive=$tools/$(cd "$tools" && npm pack --silent --ignore-scripts @account-abstraction/contracts@0.7.0)
    sha256sum --check --quiet <<<"b4bf491250a21319635eecd14ce78784623d53a9135db7049a08789b1f134169  $archive"
    tar -xzf "$archive" -C "$tools" package/artifacts
    mv "$tools/package/artifacts" "$tools/entry-point-0.7.0"
    rm -r "$archive" "$tools/package"
fi

wanted=$(cat "${files[@]}" | sha256sum)
[ "$(cat "$tools/installed" 2>/dev/null)" != "$wanted" ] || exit 0
echo "setup: installing Foundry, Hardhat, viem, ethers, OpenZeppelin and solc" >&2
cp "${files[@]}" "$tools/"
cd "$tools"
npm ci --include=dev --loglevel=error >&2
# npm's launchers of Foundry's programs lose their exit codes.
ln -sfr node_modules/@foundry-rs/*-linux-*/bin/* node_modules/.bin/hardhat bin/
ln -sfr solc.cjs bin/solc
echo "$wanted" >installed
