"""A private Tezos chain on loopback: Octez' node, one baker and optionally a DAL node, without any peers."""

import json
import os
import re
import shutil
import subprocess
import sys
import time
import urllib.error
import urllib.request

from tests.lib.harness import Failure, Process, check, die_with_parent, free_port_base, step, until

PROGRAMS = "octez-node", "octez-client", "octez-baker", "octez-smart-rollup-node", "octez-dal-node"
PROTOCOL = os.environ.get("OCTEZ_PROTOCOL", "PtUSHuaiA2pg9vB3Lruk6qkuvu55J41qxECxUuNRXj3HDFmykQy")
NEXT_PROTOCOL = "PtViennaBpBo7SqMhW2PbXBeBDnKS4QyyaBb3pQNkAx86WL8Ezc"
COMMITMENT_LEVELS = 10
SLOTS = "8,9"
# What `--network sandbox` stands for. Only a network that is spelled out can have an upgrade.
NETWORK = {"genesis": {"timestamp": "2018-06-30T16:07:32Z",
                       "block": "BLockGenesisGenesisGenesisGenesisGenesisf79b5d1CoW2",
                       "protocol": "ProtoGenesisGenesisGenesisGenesisGenesisGenesk612im"},
           "chain_name": "TEZOS", "sandboxed_chain_name": "SANDBOXED_TEZOS", "default_bootstrap_peers": [],
           "dal_config": {"activated": True, "bootstrap_peers": []}}
SAPLING = "/usr/share/zcash-params", "/usr/local/share/zcash-params", os.path.expanduser("~/.zcash-params")


def require_programs():
    """Puts OCTEZ_BIN first on PATH. Exits if a program is missing."""
    if directory := os.path.expanduser(os.environ.get("OCTEZ_BIN", "")):
        os.environ["PATH"] = os.path.abspath(directory) + os.pathsep + os.environ.get("PATH", "")
    if missing := [name for name in PROGRAMS if not shutil.which(name)]:
        sys.exit(f"missing on PATH and in OCTEZ_BIN: {', '.join(missing)} (see tests/octez/README.md)")


def request(url, body=None):
    """Returns the status and the decoded answer; status 0 if there is no answer."""
    data = None if body is None else json.dumps(body).encode()
    headers = {"Content-Type": "application/json"}
    try:
        reply = urllib.request.urlopen(urllib.request.Request(url, data, headers), timeout=60)
    except urllib.error.HTTPError as error:
        reply = error
    except OSError:
        return 0, None
    with reply:
        return reply.status, decode(reply.readline() if "/monitor_" in url else reply.read())


def decode(data):
    try:
        return json.loads(data)
    except ValueError:
        return data.decode(errors="replace")


def get(url):
    status, answer = request(url)
    return answer if status == 200 else None


def local(port):
    return f"http://127.0.0.1:{port}"


class Sandbox:
    def __init__(self, directory, block_time):
        self.directory, self.block_time = directory, block_time
        self.port = free_port_base(4)
        self.url, self.dal_url = local(self.port), None
        self.processes = []
        self.history, self.node_flags = "archive", []
        self.constants, self.dal_constants = {}, {}  # that differ from mainnet's
        self.wallet = directory / "wallet"
        self.wallet.mkdir()
        # Nothing else is inherited: the user's shell may name a real network, wallet or signer.
        self.environment = {name: os.environ[name] for name in
                            ("PATH", "HOME", "LD_LIBRARY_PATH", "XDG_DATA_HOME", "XDG_DATA_DIRS", "OPAM_SWITCH_PREFIX")
                            if name in os.environ}
        self.environment |= {"TEZOS_CLIENT_DIR": str(self.wallet), "TEZOS_CLIENT_UNSAFE_DISABLE_DISCLAIMER": "yes"}
        config = {"base_dir": str(self.wallet), "endpoint": self.url, "confirmations": 0}
        (self.wallet / "config").write_text(json.dumps(config))

    def run(self, *words, **settings):
        words = [str(word) for word in words]
        try:
            done = subprocess.run(words, env=self.environment | settings, stdin=subprocess.DEVNULL, capture_output=True,
                                  text=True, timeout=600, preexec_fn=die_with_parent, check=False)
        except subprocess.TimeoutExpired as expired:
            raise Failure(f"timeout: {' '.join(words)}") from expired
        check(done.returncode == 0, f"{' '.join(words)}: {done.stdout[-1500:]}{done.stderr[-1500:]}")
        return done.stdout.strip()

    def spawn(self, name, *words, **settings):
        """Linux shares the CPU between sessions, so a session of its own keeps a busy program from starving others."""
        self.processes.append(Process(words, self.directory / f"{name}.log", before=os.setsid,
                                      environment=self.environment | settings))
        return self.processes[-1]

    def process(self, name):
        return next(each for each in self.processes if each.log == self.directory / f"{name}.log")

    def stop(self, process):
        self.processes.remove(process)
        process.kill()

    def close(self):
        while self.processes:
            self.stop(self.processes[-1])

    def wait(self, condition, what, levels=15):
        """Like harness.until, but polls less often and fails as soon as a program exits."""
        def poll():
            for process in self.processes:
                if not process.is_alive():
                    raise Failure(f"{process.log.stem} exited: {process.tail()}")
            return condition() or time.sleep(0.3)

        return until(poll, levels * self.block_time, what)

    def export_snapshot(self, export):
        """Repeats an export while the operator script says to try again, as it does around a cementing."""
        def attempt():
            try:
                export()
            except Failure as failure:
                check("try again after" in str(failure), str(failure))
                return False
            return True

        self.wait(attempt, "the export of a snapshot", levels=6 * COMMITMENT_LEVELS)

    def client(self, *words):
        return self.run("octez-client", "--base-dir", self.wallet, "--endpoint", self.url, *words)

    def block(self, path, block="head"):
        return get(f"{self.url}/chains/main/blocks/{block}/{path}")

    def level(self):
        return self.wait(lambda: self.block("header/shell"), "L1 answers")["level"]

    def balance(self, address):
        return int(self.block(f"context/contracts/{address}/balance"))

    def operations(self, kind, since=2):
        """The manager operations of one kind that L1 has applied."""
        return [content for level in range(since, self.level() + 1) for operation in self.block("operations/3", level)
                for content in operation["contents"]
                if content["kind"] == kind and content["metadata"]["operation_result"]["status"] == "applied"]

    def new_key(self, alias):
        self.client("gen", "keys", alias)
        lines = dict(line.split(": ") for line in self.client("show", "address", alias).splitlines())
        return lines["Hash"], lines["Public Key"]

    def parameters(self, accounts):
        """The constants of the client's mockup mode, with short rollup periods and mainnet's kinds of accounts."""
        mockup = "octez-client", "--base-dir", self.directory / "mockup", "--mode", "mockup", "--protocol", PROTOCOL
        self.run(*mockup, "create", "mockup")
        constants = json.loads(self.run(*mockup, "rpc", "get", "/chains/main/blocks/head/context/constants/parametric"))
        # The only baker has all 512 shards. With mainnet's traps, it would not attest nearly a quarter of the slots.
        no_traps = {"traps_fraction": {"numerator": "0", "denominator": "1"}}
        return constants | {"tz5_account_enable": False} | self.constants | {
            "bootstrap_accounts": accounts,
            "dal_parametric": constants["dal_parametric"] | no_traps | self.dal_constants,
            "minimal_block_delay": str(self.block_time),
            "proof_of_work_threshold": "-1",
            "consensus_committee_size": 512,
            "consensus_threshold_size": 342,
            "smart_rollup_commitment_period_in_blocks": COMMITMENT_LEVELS,
            "smart_rollup_challenge_window_in_blocks": COMMITMENT_LEVELS,
        }

    def start(self, dal=False):
        (_, activator), (baker, baker_key), (self.user, _) = map(self.new_key, ("activator", "baker", "user"))
        genesis, parameters = self.directory / "genesis.json", self.directory / "parameters.json"
        genesis.write_text(json.dumps({"genesis_pubkey": activator}))
        accounts = [[baker_key, "4000000000000"], [self.user, "1000000000000"]]
        parameters.write_text(json.dumps(self.parameters(accounts)))

        data = "--data-dir", self.directory / "l1"
        self.run("octez-node", "config", "init", *data, "--network", "sandbox", "--expected-pow", 0, "--connections", 0,
                 "--no-bootstrap-peers", "--private-mode", "--synchronisation-threshold", 0,
                 "--history-mode", self.history,
                 "--net-addr", f"127.0.0.1:{self.port + 1}", "--rpc-addr", f"127.0.0.1:{self.port}", *self.node_flags)
        self.start_node()
        self.client("--block", "genesis", "activate", "protocol", PROTOCOL, "with", "fitness", 1, "and", "key",
                    "activator", "and", "parameters", parameters)
        if dal:
            self.start_dal(baker)
        self.start_baker()
        self.wait(lambda: self.level() > 1, "the baker makes a block")
        step(f"L1 is at {self.url}: {self.run('octez-node', '--version')}, {self.block_time} s blocks")

    def start_node(self):
        self.spawn("l1", "octez-node", "run", "--data-dir", self.directory / "l1", "--sandbox",
                   self.directory / "genesis.json", "--singleprocess")
        self.level()

    def start_baker(self):
        self.spawn("baker", "octez-baker", "--base-dir", self.wallet, "--endpoint", self.url, "run", "with", "local",
                   "node", self.directory / "l1", "baker", "--liquidity-baking-toggle-vote", "pass",
                   *(["--dal-node", self.dal_url] if self.dal_url else ["--without-dal"]))

    def use_next_octez(self):
        """Before the start. OCTEZ_NEXT_BIN is for an Octez with the next protocol, while no release has that."""
        if directory := os.environ.get("OCTEZ_NEXT_BIN"):
            self.environment["PATH"] = os.path.abspath(directory) + os.pathsep + self.environment["PATH"]
        check(NEXT_PROTOCOL[:8] in self.client("list", "understood", "protocols"),
              f"this Octez lacks {NEXT_PROTOCOL}: set OCTEZ_NEXT_BIN (see tests/octez/README.md)")

    def schedule_migration(self, levels):
        """Restarts the node with a user-activated upgrade. Returns the last level of the present protocol."""
        self.stop(self.process("baker"))
        for signed in self.wallet.glob("*_highwatermarks"):  # it would not sign again what it had not yet sent
            signed.unlink()
        last = self.level() + levels
        self.stop(self.process("l1"))
        config = json.loads((file := self.directory / "l1/config.json").read_text())
        config["network"] = NETWORK | {
            "user_activated_upgrades": [{"level": last, "replacement_protocol": NEXT_PROTOCOL}]}
        file.write_text(json.dumps(config))
        self.start_node()
        self.start_baker()
        return last

    def new_tza_account(self, alias, tez):
        """An account with a keyring, which protocol 027 adds. Returns its address."""
        self.client("gen", "keys", f"{alias}-default")
        self.client("gen", "keys", f"{alias}-rescue", "--sig", "slhdsa")
        keys = f"default={alias}-default", f"rescue_key={alias}-rescue", "--salt", "00" * 32
        address = re.search(r"tza\w{33}", self.client("compute", "tza", "address", "from", "keys", *keys))[0]
        self.client("--wait", 1, "transfer", tez, "from", "user", "to", address, "--burn-cap", 1)
        self.client("--wait", 1, "init", "tza", "account", alias, "with", "keys", *keys, "--burn-cap", 2)
        return address

    def start_dal(self, baker):
        self.dal_url, p2p = local(self.port + 2), f"127.0.0.1:{self.port + 3}"
        self.spawn("dal", "octez-dal-node", "run", "--data-dir", self.directory / "dal", "--endpoint", self.url,
                   "--rpc-addr", f"127.0.0.1:{self.port + 2}", "--net-addr", p2p, "--public-addr", p2p,
                   "--expected-pow", 0, "--ignore-l1-config-peers", "--fetch-trusted-setup=false",
                   "--operator-profiles", SLOTS, "--attester-profiles", baker)
        self.wait(lambda: get(self.dal_url + "/profiles"), "the DAL node answers", levels=30)


if __name__ == "__main__":
    require_programs()
