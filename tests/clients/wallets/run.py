#!/usr/bin/env python3
"""The JavaScript rollup client with real wallet libraries and mock servers. It installs them in the given folder."""

import json
import lzma
import pathlib
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.package import ROOT, javascript
from tests.lib.contracts import CONTRACTS
from tests.clients.wallets import python_tokens

ORIGINATIONS = ROOT / "tests/golden/originations.json.xz"
VECTORS = {version: ROOT / f"tests/golden/wallet_calls_v{version}.json" for version in ("1", "2")}


def main(folder):
    javascript(folder, pathlib.Path(__file__).parent)
    client = folder / "node_modules/dsn"
    client.unlink(missing_ok=True)
    client.symlink_to(javascript(folder / "client"))
    for path in [*VECTORS.values(), ROOT / "tests/clients/receivers.json", ROOT / "tests/clients/keys.json",
                 *CONTRACTS.values()]:
        shutil.copy(path, folder)
    shutil.copytree(ROOT / "tests/golden/call_store_v1", folder / "call_store_v1", dirs_exist_ok=True)
    (folder / "originations.json").write_bytes(lzma.decompress(ORIGINATIONS.read_bytes()))
    for version, path in VECTORS.items():
        if subprocess.check_output(["node", "make_vectors.js", version], cwd=folder) != path.read_bytes():
            sys.exit(f"FAILED  Taquito and ethers give other bytes than {path.name}")
    vectors = json.loads(VECTORS["1"].read_text())
    results = python_tokens.results(vectors["rollup"], vectors["calls"][0]["sender"])
    (folder / "python_tokens.json").write_text(json.dumps(results))
    return subprocess.run(["node", "all.js"], cwd=folder, check=False).returncode


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]).resolve()))
