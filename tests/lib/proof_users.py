"""One Network of the Python or the JavaScript client, which makes the calls of a list of steps.

A step has `hash`, and for verify() `committee`, with `known` in hex if it has any. Without a committee it calls
proof(), with `known_epoch`, and writes the result to the file `save`."""

import json
import pathlib
import subprocess

from tests.lib.package import ROOT

import dsn


def take(network, step):
    if "committee" in step:
        proven = network.verify(step["hash"], step["committee"], known=bytes.fromhex(step.get("known", "")))
        return f"ok {proven.preblock}"
    proof = network.proof(step["hash"], known_epoch=step.get("known_epoch", 0))
    pathlib.Path(step["save"]).write_text(json.dumps(proof))
    return "saved"


class PythonUser:
    def __init__(self, url, _package=None):
        self.network = dsn.Network(url, timeout=120)

    def take(self, **step):
        try:
            return take(self.network, step)
        except (dsn.Error, dsn.ProofError) as error:
            return f"{type(error).__name__}: {error}"

    def close(self):
        pass


class JavaScriptUser:
    def __init__(self, url, package):
        self.process = subprocess.Popen(["node", ROOT / "tests/clients/proof_user.js", package, url], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def take(self, **step):
        print(json.dumps(step), file=self.process.stdin, flush=True)
        return self.process.stdout.readline().strip()

    def close(self):
        self.process.communicate()


USERS = (PythonUser, JavaScriptUser)
