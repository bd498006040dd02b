"""The file of `dsn-operator export_keys`. Recording it needs Octez' client, from OCTEZ_BIN or PATH."""

import json
import os
import shutil

from tests.lib import release
from tests.lib.harness import ROOT, Cluster, check, step
from tests.lib.payments_upgrade import dsn

ROLLUP = "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf"
SCRIPT = "docker/operator/operator.sh"

# octez-client, for the one command that import_keys needs. It reads the wallet's list of addresses.
CLIENT = """#!/usr/bin/env python3
import json, sys
_, _, wallet, _, _, *command, alias = sys.argv
assert command == ["show", "address"], command
print("Hash:", *(each["value"] for each in json.load(open(wallet + "/public_key_hashs")) if each["name"] == alias))
"""


def operator(stage, tree, programs, *words):
    """No L1 node is needed, and nothing listens on that port."""
    return Cluster(stage.directory, stage.build, count=0).run(
        "env", f"PATH={programs}:{os.environ['PATH']}", f"OPERATOR_HOME={stage.directory}/volume", "NETWORK=testnet",
        "NODE_URI=http://127.0.0.1:1", "BATCHING_KEYS=2", "sh", tree / SCRIPT, *words).stdout.strip()


def addresses(wallet):
    """Of the secret keys."""
    return {each["name"]: dsn.TezosSigner(each["value"].removeprefix("unencrypted:")).address
            for each in json.loads((wallet / "secret_keys").read_text())}


def write(stage):
    tree, programs = release.source(stage.current, stage.commit), os.environ.get("OCTEZ_BIN", "/usr/bin")
    home = stage.directory / "volume/testnet"
    address = operator(stage, tree, programs, "generate_key")
    (home / "rollup-address").write_text(ROLLUP + "\n")  # as deploy_rollup does
    operator(stage, tree, programs, "export_keys", stage.directory / "keys.tar")
    stage.remember(address=address, keys=addresses(home / "client"))
    shutil.rmtree(home.parent)


def check_opens(stage):
    facts, home = stage.recall(), stage.directory / "volume/testnet"
    (client := stage.directory / "octez-client").write_text(CLIENT)
    client.chmod(0o755)
    address = operator(stage, ROOT, stage.directory, "import_keys", stage.directory / "keys.tar")
    check(address == facts["address"] == facts["keys"]["operator"], f"the operator is {address}")
    check(addresses(home / "client") == facts["keys"], "the secret keys differ")
    check((home / "rollup-address").read_text().strip() == ROLLUP, "the rollup's address is lost")
    step(f"an empty volume has the rollup's address and the keys {', '.join(facts['keys'])}")
