#!/usr/bin/env python3
"""test_receivers.py BUILD [CASE...]: the tables receivers.json and keys.json for the Python client, `dsn`, and the
payments in C and Rust. wallets/receivers.js has them for JavaScript.

A receiver's `text` is the cause if it is no address. Otherwise `account` is the cause against a deposit or payment, and
`payout` the one against a withdrawal, for all funds or for some. The servers are stubs that accept everything, so
only the client can refuse."""

import http.server
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import types
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.package import ROOT, use_dependencies

import dsn  # isort: skip

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
TABLE = json.loads((ROOT / "tests/clients/receivers.json").read_text())
KEYS = json.loads((ROOT / "tests/clients/keys.json").read_text())
ROLLUP, USER = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2", TABLE["cases"][0]["to"]
FA2 = TABLE["funds"]["fa2"].split()[-1]
INFO = {"address": ROLLUP, "preblock": 1, "finalized": 0, "time_ms": 1798481400000, "outcomes": True,
        "wallets": TABLE["wallets"], "fees": {"call": "0", "byte": "0", "million_steps": "0"},
        "surcharges": {"tz1": "0"}, "call_versions": [1, 2], "announcements": [], "halt": None,
        "bridge": {"contract": TABLE["bridge"], "items": 0, "applied": 0, "locked": "0", "withdrawals": 0,
                   "tokens": [], "final_items": 0, "level": 1, "refunds_all_accounts": True}}
VALUES = {"/wallets": "0b", "/bridge": dsn.address_bytes(TABLE["bridge"])[1:21].hex() + "01000000"}
UNCHECKED = {"address": ROLLUP, "bridge": TABLE["bridge"], "allow_foreign_bridge": True, "allow_whitelist": True}
TO_CONTRACT = f"withdraw 1 tez to {next(key for key, kind in TABLE['default_entrypoints'].items() if kind == 'unit')}"
PASSED = "the receiver has passed"
NUMBERS = {"1,5 tez": "without a comma", "1e3 tez": "in digits", "-1 tez": "in digits", ".5 tez": "each side",
           "5. tez": "each side", " 1 tez": "one space", "0.0000001 tez": "fewer decimals",
           f"{2**64} tez": "smaller number", f"1.5 of {FA2}": "whole number", f"+1 of {FA2}": "in digits",
           f"{2**128} of {FA2}": "smaller number"}


def actions():
    """Each with the cause of its refusal, or None."""
    for case in TABLE["cases"]:
        for asset, funds in TABLE["funds"].items():
            for verb, use in ("pay", "account"), ("withdraw", "payout"):
                cause = case.get("text") or case[use]
                yield f"{verb} {funds} to {case['to']}", cause.get(asset) if isinstance(cause, dict) else cause


def deposits():
    return [(case["to"], case.get("text") or case["account"]) for case in TABLE["cases"]]


class Stub(http.server.BaseHTTPRequestHandler):
    """A sequencer, a rollup node, an L1 node and an Ethereum node."""

    def do_GET(self):
        path, _, query = self.path.partition("?")
        if path.endswith("/entrypoints/default"):
            kind = TABLE["default_entrypoints"].get(path.split("/")[-3])
            return self.answer(200, {"prim": kind}) if kind else self.answer(404)
        known = {"/v1/rollup": INFO, "/global/smart_rollup_address": ROLLUP}
        return self.answer(200, known.get(path, VALUES.get(query.removeprefix("key="))))

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path != "/":
            return self.answer(400, {"code": "refused", "message": PASSED})
        if (body["method"], self.headers["Content-Type"]) != ("eth_getCode", "application/json"):
            return self.answer(415)
        return self.answer(200, {"result": TABLE["ethereum_code"].get(body["params"][0], "0x")})

    def answer(self, status, value=None):
        text = json.dumps(value).encode() if status == 200 or value else b""
        self.send_response(status)
        self.send_header("DSN-Rollup", ROLLUP)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


class Base(unittest.TestCase):
    def serve(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Stub)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def setUp(self):
        self.url = self.serve()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.key = self.folder / "key"
        self.key.touch(0o600)
        self.key.write_text(KEYS[0]["text"])


class Python(Base):
    @classmethod
    def setUpClass(cls):
        use_dependencies(BUILD / "tests/clients/python")

    def test_receivers(self):
        def sign(_):
            raise ValueError(PASSED)

        rollup = dsn.Rollup(self.url, rollup_node_url=self.url, tezos_url=self.url, ethereum_url=self.url)
        signer = types.SimpleNamespace(scheme="tz1", public_key=bytes(32), sign=sign)
        for action, cause in actions():
            with self.subTest(action):
                self.assertRaisesRegex(ValueError, cause or PASSED, rollup.call, signer, action)
        rollup = dsn.Rollup(self.url, rollup_node_url=self.url, ethereum_url=self.url, **UNCHECKED)
        for to, cause in deposits():
            with self.subTest(to):
                error = ValueError if cause else dsn.Refused
                self.assertRaisesRegex(error, cause or PASSED, rollup.deposit, to, 10**6)
                self.assertRaisesRegex(error, cause or PASSED, rollup.deposit_token, to, FA2, 1)
                self.assertRaisesRegex(ValueError, cause or PASSED, rollup.deposit_token, to, FA2, 1, source=USER,
                                       send_batch=sign)

    def test_a_contract_needs_an_l1_node(self):
        signer = dsn.TezosSigner(KEYS[0]["text"])
        self.assertRaisesRegex(ValueError, "needs tezos_url", dsn.Rollup(self.url).sign, signer, TO_CONTRACT)
        with unittest.mock.patch.dict(INFO, rewinds=0):
            self.assertIn(TO_CONTRACT.encode(), dsn.Rollup(self.url).sign(signer, TO_CONTRACT))

    def test_any_receiver_keeps_the_checksums(self):
        rollup, signer = dsn.Rollup(self.url, any_receiver=True, **UNCHECKED), dsn.TezosSigner(KEYS[0]["text"])
        self.assertEqual(rollup.deposit_operation(TABLE["bridge"], 10**6)["amount"], "1000000")
        self.assertRaisesRegex(ValueError, "EIP-55", rollup.sign, signer, f"give [0x{'aA' * 20}] a vote")

    def test_keys(self):
        for case in KEYS:
            content = case["text"].encode(case.get("encoding", "utf-8"))
            for key in content, content.decode(errors="replace"):
                with self.subTest(case["name"]):
                    if "address" in case:
                        self.assertEqual(dsn.TezosSigner(key).address, case["address"])
                    else:
                        self.assertRaisesRegex(ValueError, rf"^(?!.*\w{{30}}).*{case['cause']}", dsn.TezosSigner, key)


class Command(Base):
    def expect(self, cause, *words):
        """Returns what it printed."""
        nodes = {f"DSN_{name}_URL": self.url for name in ("SEQUENCER", "ROLLUP_NODE", "L1_NODE", "ETHEREUM")}
        done = subprocess.run([BUILD / "cli/dsn", *words], env=os.environ | nodes, capture_output=True,
                              text=True, timeout=120, check=False)
        with self.subTest(words):
            if cause:
                self.assertEqual((done.returncode, done.stdout, cause in done.stderr), (2, "", True), done.stderr)
            else:
                self.assertTrue(done.returncode == 0 or PASSED in done.stderr, done.stderr)
        return done.stdout + done.stderr

    def test_receivers(self):
        for action, cause in actions():
            if " tez " in action or (action.startswith("withdraw") and "to KT1" in action):
                self.expect(cause, "call", "--sign-key", self.key, "--sign-only", "--action", action)
        for to, cause in deposits():
            self.expect(cause, "bridge", "deposit", "1", to, "--source", USER)
            self.expect(cause, "bridge", "force", "--action", f"pay 1 tez to {to}", "--max-fee", "1", "--sign-key",
                        self.key, "--source", USER)

    def test_receivers_in_hex(self):
        contract = dsn.address_bytes(TABLE["bridge"]).hex()
        for cause, *words in (("it is a contract", contract), ("40 hex digits", "ab" * 20), ("no address", "ab" * 22),
                              (None, contract, "--any-receiver"), (None, TABLE["bridge"], "--any-receiver"),
                              ("EIP-55", "0x" + "aA" * 20, "--any-receiver"), (None, dsn.address_bytes(USER).hex()),
                              ("it is a contract", TABLE["bridge"], FA2), (None, "61")):
            self.expect(cause, "bridge", "deposit", "1", *words, "--source", USER)

    def test_unchecked_receivers_need_the_override(self):
        """An application can give an empty one a meaning, such as the payer's own account."""
        call = "call", "--sign-key", self.key, "--sign-only", "--action", TO_CONTRACT, "--l1-node-url", ""
        for cause, words in (("RECEIVER is empty", ("bridge", "deposit", "1", "", "--source", USER)),
                             ("needs --l1-node-url", call)):
            self.expect(cause, *words)
            self.expect(None, *words, "--any-receiver")
        with unittest.mock.patch.dict(INFO, rewinds=0):
            self.expect(None, *call)

    def test_without_wallets_20_bytes_are_no_ethereum_address(self):
        with unittest.mock.patch.dict(VALUES, {"/wallets": None}):
            for cause, receiver in ((None, "ee" * 20), (None, "ff" * 20), ("burn address", "00" * 18 + "dead"),
                                    (None, "dead000000000000000042069420694206942069")):
                self.expect(cause, "bridge", "deposit", "1", "0x" + receiver, "--source", USER)

    def test_keys(self):
        for case in KEYS:
            self.key.write_bytes(case["text"].encode(case.get("encoding", "utf-8")))
            cause = case.get("dsn") or case.get("cause")
            said = self.expect(cause, "account", "--sign-key", self.key)
            self.assertRegex(said, r"^(?!.*\w{40})" if cause else f"^{case['address']}$")


class Kernel(Base):
    """The examples' own `make test`, with a test that is made from the table."""

    def make_test(self, example, changes):
        for path in (ROOT / "examples" / example).iterdir():
            if path.is_file():
                text = path.read_text().replace("../..", str(ROOT))
                (self.folder / path.name).write_text(changes[path.name](text) if path.name in changes else text)
        environment = {name: value for name, value in os.environ.items() if not name.startswith(("MAKE", "MFLAGS"))}
        done = subprocess.run(["make", "test", f"BUILD={BUILD}", f"WALLETS={' '.join(TABLE['wallets'])}"],
                              cwd=self.folder, env=environment, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def steps(self):
        """Calls that both languages spell alike. A kernel cannot ask other chains, and these tests have no bridge."""
        skipped = TABLE["not_in_kernel_tests"]
        cases = [*actions(), *((f"pay {funds} to {USER}", cause) for funds, cause in NUMBERS.items())]
        tokens = [funds.split()[-1] for funds in TABLE["funds"].values() if " of " in funds]
        lines = [f'fund("{token}");' for token in tokens]
        lines += [f'expect("{action}", "{cause or ""}");' for action, cause in cases if cause not in skipped]
        lines += [f'deposit_to("{case["to"]}", "{case["account"] or ""}");' for case in TABLE["cases"]
                  if "text" not in case and case["account"] not in skipped]
        return "\n".join(lines)

    def test_c(self):
        test = (ROOT / "tests/clients/receivers_test.c.in").read_text().replace("STEPS", self.steps())
        self.make_test("payments", {"test.c": lambda _: test})

    def test_rust(self):
        test = (ROOT / "tests/clients/receivers_test.rs.in").read_text().replace("STEPS", self.steps())
        self.make_test("payments-rust", {"application.rs": lambda text: text + test})


if __name__ == "__main__":
    unittest.main()
