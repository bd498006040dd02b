"""Asks each tool that trusts a contract whether it started empty. Nothing that the tools send reaches L1."""

import hashlib
import http.server
import json
import logging
import lzma
import re
import shutil
import threading

import tests.lib.package  # noqa: F401
from tests.lib.bank import USER, unbase58
from tests.lib.contracts import CONTRACTS
from tests.lib.harness import ROOT, check

import dsn  # isort: skip

GOLDEN = ROOT / "tests/golden/originations.json.xz"
ROLLUP = "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf"
CLIENT = """#!/bin/sh
[ "$1" != --base-dir ] || shift 4
case "$*" in
*/all/inbox) ;;
"rpc get "*) {get} ;;
"rpc post "*) ;;
"list known addresses") echo "operator: tz1abc" ;;
"show address operator") echo "Hash: tz1abc" ;;
"get balance"*) echo 20000 ;;
"get contract storage"*) cat "$0.storage" ;;
"run view"*) echo 'Some (Pair "{user}" 1000000 None)' ;;
*) echo "sent {rollup}" ;;
esac
"""


def recorded():
    """By name: what Octez answered about the contracts of tests/octez/planted.py, and the right verdict."""
    cases = json.loads(lzma.decompress(GOLDEN.read_bytes()))
    return cases | {"other code": cases["other code"] | {"verdict": "foreign"}}


def is_earlier_bridge(name):
    return name.split()[0] in ("bridge", "bridge_v2", "bridge_v3")


def source_hash(name):
    return hashlib.sha256(CONTRACTS[name].read_bytes()).hexdigest()


class JsonServer(http.server.ThreadingHTTPServer):
    """Answers with `answer(path)`. The status is 404 for a LookupError, and 502 for an OSError. EOFError hangs up."""

    def __init__(self, answer):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                try:
                    status, body = 200, json.dumps(answer(self.path)).encode()
                except LookupError:
                    status, body = 404, b""
                except OSError:
                    status, body = 502, b""
                except EOFError:
                    return
                self.send_response(status)
                if "/chains/" not in self.path:
                    self.send_header("DSN-Rollup", ROLLUP)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.do_GET()

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


def verdict_of(tool, text, is_refused, is_done):
    check(is_refused != is_done, f"{tool} must either refuse or go on: {text}")
    if is_refused and (refusal := re.search("(foreign|unreadable) code|whitelist|halted", text)):
        return "foreign" if refusal[1] else refusal[0]
    if is_refused and re.search("could not check that KT1|its code failed", text):
        return "unknown"
    if is_refused:
        check("planted storage" in text, f"{tool} fails: {text}")
        return "planted"
    check("could not check that" not in text, f"{tool} goes on although it could not check: {text}")
    return "empty"


class Tools:
    """`get` is a shell command that prints L1's answer for the path "$3". Only `python` works without it."""

    def __init__(self, cluster, l1_url, get=None):
        self.cluster, self.l1_url, self.address = cluster, l1_url, None
        self.halt = None  # the value of /fault/migration
        self.rollup = JsonServer(self.answer_as_rollup)
        if get is None:
            return
        self.folder = cluster.directory / "tools"
        self.folder.mkdir()
        cluster.run(shutil.which("busybox"), "--install", "-s", self.folder)
        self.client = self.folder / "octez-client"
        self.client.write_text(CLIENT.format(get=get, user=USER, rollup=ROLLUP))
        self.client.chmod(0o755)
        self.storage = self.folder / "octez-client.storage"

    def answer_as_rollup(self, path):
        """As a rollup node and as a sequencer."""
        if "/fault/migration" in path:
            return self.halt
        if "/durable/" in path:
            return unbase58(self.address).hex() + "0a000000" if path.endswith("/bridge") else None
        bridge = {"contract": self.address, "items": 0, "applied": 0, "locked": "0", "withdrawals": 0, "tokens": [],
                  "final_items": 0, "level": 1, "refunds_all_accounts": True}
        halt = self.halt and {"cause": "upgrade", "reason": "it is halted", "exits_work": False, "until_ms": None}
        info = {"address": ROLLUP, "preblock": 1, "finalized": 0, "time_ms": 0, "outcomes": True, "wallets": ["tz1"],
                "fees": {"call": "0", "byte": "0", "million_steps": "0"}, "bridge": bridge, "surcharges": {},
                "call_versions": [1, 2], "announcements": [], "halt": halt}
        return {"/global/smart_rollup_address": ROLLUP, "/v1/rollup": info}[path.split("?")[0]]

    def run(self, name, *words, done="sent"):
        said = self.cluster.run(*words, code=None)
        is_refused = said.returncode == (1 if re.search("could not check that|its code failed", said.stderr) else 2)
        return verdict_of(name, said.stderr, is_refused, done in said.stdout and said.returncode == 0)

    def bridge(self, *words):
        return self.run("dsn bridge", self.cluster.tool("dsn"), "bridge", "--rollup-node-url", self.rollup.url,
                        "--rollup", ROLLUP, "--octez-client", self.client, "--source", USER, *words)

    def deposit(self, *flags):
        return self.bridge("deposit", 1, "aa", *flags)

    def doctor(self, l1_url=None, what="bridge"):
        cluster = self.cluster
        said = cluster.run(cluster.tool("dsn"), "doctor", "--committee", cluster.committee, "--data-dir", self.folder,
                           "--key", "missing", "--network-key", "missing", "--rollup-node-url", self.rollup.url,
                           "--l1-node-url", self.l1_url if l1_url is None else l1_url, "--timeout", "60s", code=None)
        verdicts = [line for line in said.stdout.splitlines() if line.split()[1] == what]
        check(len(verdicts) == 1, f"dsn doctor: {said.stdout}{said.stderr}")
        is_wrong = verdicts[0].split()[0] == "WRONG"
        fails = "planted" in verdicts[0] or ("could not check" in verdicts[0] and l1_url != "")
        check(is_wrong == fails, f"only planted storage and a failing node change the exit code: {verdicts[0]}")
        if is_wrong or "warning: " in verdicts[0]:
            return verdict_of("dsn doctor", verdicts[0], True, False)
        return {"ok": "empty", "note": "unknown"}[verdicts[0].split()[0]]

    def operator(self, *settings):
        self.storage.write_text('Pair (Left "tz1abc") 4 5')
        info = f"sha256: {hashlib.sha256(b'').hexdigest()}\nbridge: {self.address}\nnewest bridge version: 4"
        return self.run("operator.sh", "env", f"PATH={self.folder}", f"OPERATOR_HOME={self.folder}", "NETWORK=sandbox",
                        "NODE_URI=none", "KERNEL=/dev/null", f"KERNEL_INFO={info}", *settings, "sh",
                        ROOT / "docker/operator/operator.sh", "deploy_rollup", "--force")

    def client_of_rollup(self, **options):
        return dsn.Rollup(self.rollup.url, address=ROLLUP, bridge=self.address, **options)

    def python(self, make=lambda rollup: rollup.deposit_operation(USER, 10**6), has_l1=True, **options):
        rollup, lines = self.client_of_rollup(tezos_url=self.l1_url if has_l1 else None, **options), []
        logging.getLogger("dsn").filters = [lambda record: lines.append(record.getMessage())]
        try:
            make(rollup)
        except dsn.Error as error:
            verdict = verdict_of("Python", str(error), True, False)
            check(isinstance(error, dsn.Unreachable) == (verdict == "unknown" and has_l1), f"the class of {error!r}")
        else:
            verdict = verdict_of("Python", "".join(lines), False, True)
        if not options and verdict not in ("whitelist", "halted"):
            check(rollup.inspect_bridge().verdict == verdict, f"inspect_bridge does not say {verdict}")
        return verdict

    def on_bridge(self, address):
        self.address = address
        return {each.__name__: each() for each in (self.deposit, self.doctor, self.operator, self.python)}

    def on_bonds(self, address):
        cluster = self.cluster
        self.storage.write_text(f"Pair 0x{cluster.network.hex()} 86400 4")
        flags = "--contract", address, "--octez-client", self.client
        deposit = "--source", USER, "--tez", 1, "--proof", cluster.prove(1, address, USER)
        return {"status": self.run("status", *cluster.bond("status", *flags), cluster.keys[1].public, done="tez of"),
                "deposit": self.run("deposit", *cluster.bond("deposit", *flags, *deposit))}

    def expect(self, name, case, verdict):
        verdicts = (self.on_bonds if name.startswith("bonds") else self.on_bridge)(case["address"])
        expected = dict.fromkeys(verdicts, verdict)
        if is_earlier_bridge(name):  # only doctor looks for the origination
            expected = dict.fromkeys(verdicts, "foreign") | {"doctor": verdict}
        check(verdicts == expected, f"{name}: expected {verdict}: {verdicts}")
