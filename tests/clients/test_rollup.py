#!/usr/bin/env python3
"""test_rollup.py DSN: wallet calls of the Python client and of `dsn call`.

The encoder and signers against vectors from Taquito and ethers; retries, reads and streams against stub servers that
fail in a fixed order."""

import contextlib
import http.server
import json
import lzma
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import types
import unittest
import urllib.parse

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, utils

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.clients.answers import CONTRACT, INFO, VECTORS, outcome
from tests.lib.package import ROOT

import dsn  # isort: skip

DSN = sys.argv.pop(1)
VECTORS_V2 = json.loads((ROOT / "tests/golden/wallet_calls_v2.json").read_text())
ALICE = VECTORS["calls"][0]
SIGNER = dsn.TezosSigner(ALICE["secret_key"])
SIGNED = bytes.fromhex(ALICE["transaction"])
PINNED = {"address": INFO["address"], "bridge": CONTRACT}
TZA = "tzaPhaTwNim6Ami148TskLqvqGXZ6R1sG5hU"
ORIGINATIONS = json.loads(lzma.decompress((ROOT / "tests/golden/originations.json.xz").read_bytes()))
SCRIPT = ORIGINATIONS["bridge_v4 with everything"]["script"]
TOKEN = f"{CONTRACT}:7"
HANG_UP = 0, None
UNCERTAIN = 504, {"code": "uncertain", "message": "no answer"}
BUSY = 429, {"code": "busy", "message": "busy"}


def ordered(**fields):
    return 200, lambda body: {"hash": dsn.transaction_hash(body), "preblock": 7, "outcome": outcome(**fields)}


def refused(cause):
    return 422, {"code": "refused", "message": cause, "outcome": outcome(status="failed", cause=cause, reason="why")}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        answers = self.server.routes.get(url.path, [(404, {"code": "not_found", "message": "no such route"})])
        self.server.requests.append((url.path, dict(urllib.parse.parse_qsl(url.query)), body))
        status, answer, *retry_after = answers.pop(0) if len(answers) > 1 else answers[0]
        if status:
            answer = answer(body) if callable(answer) else answer
            text = (answer if isinstance(answer, str) else json.dumps(answer)).encode()
            self.send_response(status)
            for name, value in self.server.headers.items():
                self.send_header(name, value)
            self.send_header("Content-Length", str(len(text)))
            for seconds in retry_after:
                self.send_header("Retry-After", str(seconds))
            self.end_headers()
            self.wfile.write(text)

    do_POST = do_GET

    def log_message(self, *_):
        pass


def on_tezos(server, **options):
    """A client whose server also answers as an L1 node with a genuine bridge."""
    context = "/chains/main/blocks/head/context"
    answers = {f"contracts/{CONTRACT}/script": SCRIPT,
               f"contracts/{CONTRACT}/entrypoints": {"entrypoints": {"deposit_fa2": {}}},
               f"smart_rollups/smart_rollup/{INFO['address']}/whitelist": None}
    for path, answer in answers.items():
        server.routes.setdefault(f"{context}/{path}", [(200, answer)])
    return dsn.Rollup(server.url, **PINNED | {"tezos_url": server.url} | options)


class Stubbed(unittest.TestCase):
    def stub(self, **routes):
        """Each route gives its answers in order, and repeats the last."""
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.routes = {f"/v1/{name}": answers for name, answers in ({"rollup": [(200, INFO)]} | routes).items()}
        server.routes["/global/smart_rollup_address"] = [(200, json.dumps(INFO["address"]))]
        server.requests, server.url = [], f"http://127.0.0.1:{server.server_port}"
        server.headers = {"DSN-Rollup": INFO["address"]}
        server.sent = lambda: [body for path, _, body in server.requests if path == "/v1/transactions"]
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server


class Encoding(unittest.TestCase):
    def test_vectors(self):
        for vector in VECTORS["calls"] + VECTORS_V2["calls"]:
            scheme, signature = vector["scheme"], bytes.fromhex(vector["signature"])
            call = dsn.Call(VECTORS["rollup"], vector["action"], int(vector["nonce"]), vector["expires"],
                            int(vector["max_fee"]), *([] if vector in VECTORS_V2["calls"] else [1]))
            wallet = types.SimpleNamespace(scheme=scheme, public_key=bytes.fromhex(vector["signer"]))
            self.assertEqual(call.encode(wallet, signature).hex(), vector["transaction"])
            self.assertEqual(dsn.transaction_hash(call.encode(wallet, signature)), vector["hash"])
            self.assertEqual(dsn.address_of(wallet), vector["sender"])
            self.assertEqual(dsn.address_bytes(vector["sender"]).hex(), vector["sender_bytes"])
            if scheme != "ethereum":
                self.assertEqual(call.payload().hex(), vector["payload"])
                self.check_signer(dsn.TezosSigner(vector["secret_key"]), call, vector)
        self.assertEqual({vector["scheme"] for vector in VECTORS["calls"]}, set(dsn.call.SCHEMES))

    def check_signer(self, signer, call, vector):
        self.assertEqual(signer.address, vector["sender"])
        if signer.scheme == "tz1":
            self.assertEqual(call.signed_by(signer).hex(), vector["transaction"])
            self.assertEqual(dsn.TezosSigner(vector["secret"]).address, signer.address)
            return
        curve = ec.SECP256K1() if signer.scheme == "tz2" else ec.SECP256R1()
        key = ec.EllipticCurvePublicKey.from_encoded_point(curve, bytes.fromhex(vector["signer"]))
        for signature in [signer.sign(call) for _ in range(8)]:  # each has another random k
            r, s = int.from_bytes(signature[:32], "big"), int.from_bytes(signature[32:], "big")
            self.assertLess(s, 1 << 255)
            key.verify(utils.encode_dss_signature(r, s), bytes.fromhex(vector["digest"]),
                       ec.ECDSA(utils.Prehashed(hashes.SHA256())))

    def test_signatures_of_hardware_signers_are_normalized(self):
        for vector in [vector for vector in VECTORS["calls"] if vector["scheme"] in ("tz2", "ethereum")]:
            call = dsn.Call(VECTORS["rollup"], vector["action"], int(vector["nonce"]), vector["expires"],
                            int(vector["max_fee"]), 1)
            good = bytes.fromhex(vector["signature"])
            high = good[:32] + (dsn.call.CURVE_ORDERS["tz2"] - int.from_bytes(good[32:64], "big")).to_bytes(32, "big")
            forms = [high] if vector["scheme"] == "tz2" else [
                good[:64] + bytes([good[64] - 27]), high + bytes([55 - good[64]]), high + bytes([28 - good[64]])]
            for form in forms:
                wallet = types.SimpleNamespace(scheme=vector["scheme"], public_key=bytes.fromhex(vector["signer"]),
                                               sign=lambda _, form=form: form)
                self.assertEqual(call.signed_by(wallet).hex(), vector["transaction"])
        self.assertRaisesRegex(ValueError, "v is 27, 28, 0 or 1, got 5", dsn.call.normalized, "ethereum", b"\5" * 65)

    def test_typed_data(self):
        data = dsn.Call(VECTORS["rollup"], "x", 1, dsn.NEVER, 2).typed_data()
        declared = [f"{name}({','.join(field['type'] + ' ' + field['name'] for field in fields)})"
                    for name, fields in data["types"].items()]
        page = (ROOT / "docs/spec/formats.md").read_text()
        self.assertEqual(declared, re.findall(r"^    (\w+\(string.*?\))", page, re.M))
        self.assertEqual((data["primaryType"], data["domain"]), ("Call", {"name": "DSN", "version": "2"}))
        self.assertEqual(data["message"],
                         {"action": "x", "rollup": VECTORS["rollup"], "expires": "never", "maxFee": 2, "nonce": 1})

    def test_bad_input_is_named(self):
        good = {"rollup": VECTORS["rollup"], "action": "pay", "nonce": 1, "expires": 1, "max_fee": 1}
        for name, value in (("rollup", CONTRACT), ("action", ""), ("action", "a\n"), ("action", "é"), ("nonce", -1),
                            ("action", "a" * 2049), ("expires", 1 << 32), ("max_fee", 1.5)):
            self.assertRaisesRegex(ValueError, f"^{name}: expected", dsn.Call, **good | {name: value})
        for text in ALICE["sender"][:-1] + "1", "0x12", "", "1" + ALICE["sender"], ALICE["secret_key"]:
            with self.assertRaisesRegex(ValueError, "^address: expected") as caught:
                dsn.address_bytes(text)
            self.assertNotIn("edsk", str(caught.exception))
        self.assertRaisesRegex(ValueError, "^key: expected[^:]*$", dsn.TezosSigner, ALICE["secret_key"][:-1])


class Client(Stubbed):
    def test_it_signs_once_and_resends_through_every_url(self):
        first = self.stub(transactions=[HANG_UP, BUSY, refused("fee")])
        second = self.stub(transactions=[UNCERTAIN, (200, {"hash": "other"}), ordered()])
        signed = []
        signer = types.SimpleNamespace(scheme="tz1", public_key=SIGNER.public_key,
                                       sign=lambda call: signed.append(call) or SIGNER.sign(call))
        self.assertTrue(dsn.Rollup(first.url, second.url).call(signer, "pay").ok)
        self.assertEqual(first.sent() + second.sent(), [signed[0].signed_by(SIGNER)] * 6)
        self.assertEqual((len(signed), signed[0].max_fee), (1, 20 + 124 + 100))
        self.assertIn(signed[0].expires - INFO["time_ms"] // 1000, range(600, 660))

    def test_bytes_that_are_no_call_are_never_sent(self):
        self.assertRaisesRegex(ValueError, "expected a wallet call", dsn.Rollup(self.stub().url).send, b"hello")

    def test_a_token_that_may_only_submit_gets_the_outcome_with_another_copy(self):
        server = self.stub(transactions=[(200, {"hash": ALICE["hash"], "preblock": 7, "outcome": None}), ordered()],
                           **{f"outcomes/{ALICE['hash']}": [(403, {"code": "forbidden", "message": "no right"})]})
        self.assertTrue(dsn.Rollup(server.url, timeout=60).send(SIGNED, wait=600).ok)

    def test_a_refusal_drops_the_cached_info(self):
        raised = INFO | {"fees": INFO["fees"] | {"call": "500"}}
        for answer in refused("fee"), refused("expired"), ordered(status="failed", cause="fee"):
            server = self.stub(transactions=[answer])
            rollup = dsn.Rollup(server.url)
            before = rollup.prepare(SIGNER, "pay").max_fee
            server.routes["/v1/rollup"] = [(200, raised)]
            with contextlib.suppress(dsn.Rejected):
                rollup.call(SIGNER, "pay")
            self.assertEqual(rollup.prepare(SIGNER, "pay").max_fee, before + 480)
        server.routes["/v1/rollup"] = [(200, INFO | {"wallets": ["tz2"]})]
        rollup.prepare(types.SimpleNamespace(scheme="tz2", public_key=bytes(33)), "pay")

    def test_a_call_has_version_2_only_if_the_rollup_lists_it(self):
        for listed, version in ([1], 1), ([1, 3], 1), ([1, 2, 3], 2):
            server = self.stub(rollup=[(200, INFO | {"call_versions": listed})])
            call = dsn.Rollup(server.url).prepare(SIGNER, "pay")
            self.assertEqual(call.signed_by(SIGNER)[3], version)
            self.assertTrue(dsn.call.is_call(call.signed_by(SIGNER)))
            self.assertEqual(call.typed_data()["domain"]["version"], str(version))
        self.assertFalse(dsn.call.is_call(b"DSC\x03"))
        self.assertRaisesRegex(ValueError, "version: expected 1 or 2", dsn.Call, VECTORS["rollup"], "x", 1, 1, 1, 3)

    def test_a_read_waits_for_the_last_outcome(self):
        states = [(200, {"preblock": index, "finality": "optimistic", "value": f"0{index}"}) for index in (6, 7)]
        server = self.stub(transactions=[ordered()], state=states)
        rollup = dsn.Rollup(server.url)
        rollup.send(SIGNED)
        self.assertEqual(rollup.state("/a").number, 7)
        self.assertEqual([query["after"] for _, query, _ in server.requests[1:]], ["7", "7"])

    def test_a_read_waits_for_an_item_between_two_preblocks(self):
        def sequencer(applied):
            return self.stub(rollup=[(200, INFO | {"bridge": INFO["bridge"] | {"applied": applied}})],
                             state=[(200, {"preblock": 7, "finality": "optimistic", "value": f"0{applied}"})],
                             transactions=[ordered(kind="forced", item=2, position=None)])

        rollup = dsn.Rollup(sequencer(1).url, sequencer(2).url)
        rollup.send(SIGNED)
        self.assertEqual(rollup.state("/a").number, 2)

    def test_a_history_is_paged_and_has_the_last_outcome(self):
        def page(preblock, names, more):
            return 200, {"outcomes": [outcome(id=name) for name in names], "cursor": "5.1", "more": more,
                         "preblock": preblock, "complete_from": 1}

        pages = [page(6, "b", True), page(7, "cb", True), page(6, "a", False)]
        server = self.stub(transactions=[ordered()], outcomes=pages)
        rollup = dsn.Rollup(server.url)
        rollup.send(SIGNED)
        first = rollup.history(SIGNER.address, limit=2)
        last = rollup.history(SIGNER.address, before=first.cursor)
        self.assertEqual([item.id for item in first.outcomes + last.outcomes], ["c", "b", "a"])
        self.assertEqual((server.requests[-1][1]["after"], last.cursor), ("5.1", None))
        for name, value in ("limit", 0), ("limit", 1001), ("limit", "5"), ("before", "x"), ("before", 5):
            self.assertRaisesRegex(ValueError, f"^{name}: expected", rollup.history, SIGNER.address, **{name: value})

    def test_announcements_and_surcharges_are_read(self):
        shown = {"kind": "kernel", "kernel": "11" * 32, "state": "notice", "notice_ends": 9, "seconds_left": 30,
                 "lapses": 99}
        today = INFO | {"surcharges": {"tz1": "7", "refund": "9"}, "announcements": [shown]}
        old, new = (dsn.Rollup(self.stub(rollup=[(200, info)]).url) for info in (INFO, today))
        self.assertEqual((old.info().announcements, new.info().announcements), ([], [dsn.Announcement(**shown)]))
        self.assertEqual(new.prepare(SIGNER, "x").max_fee, old.prepare(SIGNER, "x").max_fee + 7)

    def test_a_pytezos_key_is_no_signer(self):
        key = types.SimpleNamespace(secret_key=lambda: ALICE["secret_key"], public_key=lambda: "edpk", sign=self.fail)
        rollup, call = dsn.Rollup(self.stub().url), dsn.Call(VECTORS["rollup"], "pay", 1, 1, 1)
        for use in dsn.address_of, call.signed_by, lambda s: rollup.call(s, "pay"), lambda s: rollup.dry_run(s, "pay"):
            self.assertRaisesRegex(TypeError, r"pytezos Key, pass TezosSigner\(key.secret_key\(\)\)$", use, key)
            self.assertRaisesRegex(TypeError, "^signer: expected .* got str$", use, ALICE["secret_key"])

    def test_a_stream_resumes_after_its_last_whole_event(self):
        def event(name, cursor):
            return f"event: {name}\ndata: {json.dumps(outcome(id=cursor))}\nid: {cursor}\n\n"

        cut = event("final", "3.0")[:-1]
        first = self.stub(outcomes=[(200, event("head", "1.0") + event("optimistic", "2.0") + cut)])
        second = self.stub(outcomes=[(200, event("head", "2.0") + event("changed", "2.1") + event("gap", "9.0"))])
        with dsn.Rollup(first.url, second.url).events(account=SIGNER.address) as stream:
            self.assertEqual(first.requests[-1][1], {"account": SIGNER.address})
            first.routes["/v1/outcomes"] = [HANG_UP]
            updates = [next(stream) for _ in range(3)]
        self.assertEqual([(update.name, update.cursor) for update in updates],
                         [("optimistic", "2.0"), ("changed", "2.1"), ("gap", "9.0")])
        self.assertEqual(second.requests[-1][1], {"account": SIGNER.address, "after": "2.0"})

    def test_a_stream_after_a_bare_index_joins_no_two_chains(self):
        changed = 409, {"code": "wrong_chain", "message": "changed"}
        server = self.stub(outcomes=[changed, changed, (200, "event: head\ndata: {}\nid: 0.0\n\n")])
        rollup = dsn.Rollup(server.url)
        server.headers["DSN-History"] = "aa"
        rollup.info()
        server.headers["DSN-History"] = "bb"
        self.assertRaisesRegex(dsn.Refused, "wrong_chain", dsn.Rollup(server.url).events, after=7, history="aa")
        with rollup.events(after=7) as stream:
            self.assertEqual(next(stream).name, "gap")
        self.assertEqual([query for _, query, _ in server.requests[1:]],
                         [{"after": "7", "history": "aa"}] * 2 + [{"after": "0"}])

    def test_a_deposit_on_tezos_is_one_operation(self):
        def item(number, mutez):
            return [(200, outcome(item=number, deposit={"amount": str(mutez), "receiver": SIGNER.address}))]

        server, sent = self.stub(**{"outcomes/item-1": item(1, 9), "outcomes/item-2": item(2, 2_000_000)}), []
        self.assertEqual(on_tezos(server).deposit(SIGNER.address, 2_000_000, source=CONTRACT, send=sent.append).item, 2)
        value = {"prim": "Pair", "args": [{"string": VECTORS["rollup"]}, {"bytes": ALICE["sender_bytes"]}]}
        self.assertEqual(sent, [{"kind": "transaction", "destination": CONTRACT, "amount": "2000000",
                                 "parameters": {"entrypoint": "deposit", "value": value}}])
        self.assertRaisesRegex(dsn.Error, "names no rollup node", dsn.Rollup(server.url).deposit, SIGNER.address, 10**6)


class Bridge(Stubbed):
    def deposits(self, *tokens):
        deposit = {"amount": "2000000", "receiver": SIGNER.address}
        return self.stub(**{f"outcomes/item-{number}": [(200, outcome(item=number, deposit=deposit | {"token": token}))]
                            for number, token in enumerate(tokens, 1)})

    def ways_to_deposit(self):
        """On Tezos. Nothing may be sent."""
        return (lambda rollup: rollup.deposit(SIGNER.address, 10**6, source=CONTRACT, send=self.fail),
                lambda rollup: rollup.deposit_operation(SIGNER.address, 10**6),
                lambda rollup: rollup.deposit_token(SIGNER.address, TOKEN, 1, source=CONTRACT, send_batch=self.fail),
                lambda rollup: rollup.deposit_token_operations(SIGNER.address, TOKEN, 1, source=CONTRACT))

    def test_each_deposit_finds_its_own_item(self):
        """The stub always counts no items, as a sequencer that is behind would."""
        rollup, sent = on_tezos(self.deposits(None, TOKEN, TOKEN, TOKEN, None)), []
        items = [rollup.deposit_token(SIGNER.address, TOKEN, 2_000_000, source=SIGNER.address, send_batch=sent.append)
                 for _ in range(2)] + [rollup.deposit(SIGNER.address, 2_000_000, source=CONTRACT, send=list)]
        self.assertEqual(([item.item for item in items], [len(batch) for batch in sent]), ([2, 3, 5], [3, 3]))

    def test_another_payer_has_another_item(self):
        for token, sending in (None, {"send": list}), (None, {}), (TOKEN, {"send_batch": list}), (TOKEN, {}):
            server = self.deposits(token, token)
            server.routes["/l1/deposit"] = [(200, {})]
            server.routes["/v1/state"] = [(200, {"preblock": 7, "finality": "final", "value": value})
                                          for value in ("00" * 25, "00" * 3 + ALICE["sender_bytes"])]
            rollup, arguments = on_tezos(server, rollup_node_url=server.url), [token] * bool(token)
            deposit = rollup.deposit_token if token else rollup.deposit
            self.assertEqual(deposit(SIGNER.address, *arguments, 2_000_000, source=SIGNER.address, **sending).item, 2)

    def test_no_deposit_goes_ahead_if_the_server_omits_what_the_checks_need(self):
        for name in "halt", "announcements":
            rollup = dsn.Rollup(self.stub(rollup=[(200, {key: INFO[key] for key in INFO.keys() - {name}})]).url)
            self.assertRaisesRegex(dsn.Unreachable, name, rollup.info, 0)

    def test_a_halt_stops_a_deposit(self):
        halt = {"cause": "clock", "reason": "it is halted", "exits_work": True, "until_ms": 1}
        rollup = dsn.Rollup(self.stub(rollup=[(200, INFO | {"halt": halt})]).url)
        self.assertRaisesRegex(dsn.Error, "is halted; allow_halted", rollup.deposit, SIGNER.address, 10**6)
        self.assertRaisesRegex(dsn.Error, "is halted; allow_halted", rollup.deposit_token, SIGNER.address, TOKEN, 1)

    def announcing(self, kind, state):
        shown = {"kind": kind, "kernel": "11" * 32, "state": state, "notice_ends": 9, "seconds_left": 0, "lapses": 99}
        return [(200, INFO | {"announcements": [shown]})]

    def test_no_deposit_follows_the_end_of_a_notice(self):
        for state in "exits", "ready":
            server = self.stub()
            for deposit in (lambda rollup: rollup.deposit(SIGNER.address, 10**6),
                            lambda rollup: rollup.deposit(SIGNER.address, 10**6, send=self.fail),
                            lambda rollup: rollup.deposit_operation(SIGNER.address, 10**6),
                            lambda rollup: rollup.deposit_token(SIGNER.address, TOKEN, 1),
                            lambda rollup: rollup.deposit_token_operations(SIGNER.address, TOKEN, 1, source=CONTRACT)):
                server.routes["/v1/rollup"] = self.announcing("kernel", "notice")
                rollup = on_tezos(server, allow_halted=True)
                rollup.info()  # which is reused for calls
                server.routes["/v1/rollup"] = self.announcing("kernel", state)
                self.assertRaisesRegex(dsn.Error, "has ended.*allow_pending_upgrade", deposit, rollup)
            rollup.force_operation(SIGNED)

    def test_only_the_simulated_l1_takes_a_deposit_while_something_is_pending(self):
        halt = {"cause": "handover", "reason": "it is halted", "exits_work": True, "until_ms": None}
        for answers, cause, option in ((self.announcing("kernel", "notice"), "before level 9", "allow_pending_upgrade"),
                                       (self.announcing("settings", "exits"), "new settings", "allow_pending_upgrade"),
                                       ([(200, INFO | {"announcements": None})], "whether", "allow_pending_upgrade"),
                                       ([(200, INFO | {"halt": halt})], "it is halted", "allow_halted")):
            server = self.deposits(None)
            server.routes |= {"/v1/rollup": answers, "/l1/deposit": [(200, {})]}
            for deposit in self.ways_to_deposit():
                self.assertRaisesRegex(dsn.Error, f"{cause}.*{option}", deposit, on_tezos(server))
            with self.assertLogs("dsn"):
                operation = on_tezos(server, **{option: True}).deposit_operation(SIGNER.address, 10**6)
                item = dsn.Rollup(server.url, rollup_node_url=server.url).deposit(SIGNER.address, 2_000_000).item
            self.assertEqual((operation["amount"], item), ("1000000", 1))

    def test_no_token_goes_to_an_older_contract_or_kernel(self):
        server, sent = self.stub(), []
        server.routes[f"/chains/main/blocks/head/context/contracts/{CONTRACT}/entrypoints"] = [
            (200, {"entrypoints": {"deposit": {}}}), (200, {"entrypoints": {"deposit_fa2": {}}})]
        server.routes["/v1/rollup"].append((200, INFO | {"bridge": INFO["bridge"] | {"tokens": None}}))
        for message in "takes only tez", "predates tokens":
            self.assertRaisesRegex(dsn.Error, message, dsn.Rollup(server.url, tezos_url=server.url).deposit_token,
                                   SIGNER.address, TOKEN, 1, source=SIGNER.address, send_batch=sent.append)
        self.assertEqual(sent, [])

    def test_no_deposit_comes_from_an_account_that_the_kernel_cannot_refund(self):
        tza, sent = TZA, []
        silent = {name: value for name, value in INFO["bridge"].items() if name != "refunds_all_accounts"}

        def rollup_with(**said):
            return on_tezos(self.stub(rollup=[(200, INFO | {"bridge": silent | said})]))

        for rollup in rollup_with(), rollup_with(refunds_all_accounts=False):
            for deposit, arguments, senders in ((rollup.deposit, [10**6], {"send": sent.append}),
                                                (rollup.deposit_token, [TOKEN, 1], {"send_batch": sent.append})):
                for more in {}, senders:
                    self.assertRaisesRegex(dsn.Error, "predates tza accounts", deposit, SIGNER.address, *arguments,
                                           source=tza, **more)
            self.assertRaisesRegex(ValueError, "^source", rollup.deposit_operation, SIGNER.address, 10**6)
            for source in SIGNER.address, "tz5MUbvw3ozyhmR8Bqkk1Ne8FFAVV3gZ88yM", CONTRACT:
                self.assertEqual(rollup.deposit_operation(SIGNER.address, 10**6, source=source)["amount"], "1000000")
        self.assertEqual(sent, [])
        operation = rollup_with(refunds_all_accounts=True).deposit_operation(SIGNER.address, 10**6, source=tza)
        self.assertEqual(operation["amount"], "1000000")

    def test_bad_tokens_are_named(self):
        deposit = dsn.Rollup(self.stub().url).deposit_token_operations
        good = {"receiver": SIGNER.address, "token": TOKEN, "amount": 1, "source": SIGNER.address}
        for name, value in (("token", CONTRACT), ("token", f"{CONTRACT}:07"), ("token", f"{CONTRACT}:{2**120}"),
                            ("token", f"{SIGNER.address}:1"), ("token", dsn.Ticket(CONTRACT, 0).token), ("amount", 0),
                            ("amount", 2**120), ("amount", 1.0), ("source", None), ("source", "0x" + "00" * 20)):
            self.assertRaisesRegex(ValueError, f"^{name}: expected", deposit, **good | {name: value})

    def test_nothing_goes_to_another_rollup_or_bridge(self):
        url = self.stub().url
        self.assertRaisesRegex(dsn.Error, "expected sr1", dsn.Rollup(url, address="sr1").sign, SIGNER, "pay")
        self.assertRaisesRegex(dsn.Error, "expected KT1", dsn.Rollup(url, bridge="KT1").deposit, SIGNER.address, 10**6)

    def test_nothing_is_paid_to_addresses_that_only_a_server_names(self):
        for missing in PINNED:
            rollup = on_tezos(self.stub(), **{missing: None}, allow_foreign_bridge=True, allow_whitelist=True)
            for pay in (*self.ways_to_deposit(), lambda rollup: rollup.force_operation(SIGNED),
                        lambda rollup: rollup.force(SIGNED, send=self.fail)):
                self.assertRaisesRegex(dsn.Error, "needs the options `address`.*`bridge`", pay, rollup)

    def test_a_check_that_cannot_run_stops_a_deposit(self):
        down = self.stub()
        down.routes[f"/chains/main/blocks/head/context/contracts/{CONTRACT}/entrypoints"] = [
            (200, {"entrypoints": {"deposit_fa2": {}}})]
        for options, cause in (({"tezos_url": None}, "started empty: that needs tezos_url"),
                               ({"tezos_url": None, "allow_foreign_bridge": True}, "who may stake.*needs tezos_url"),
                               ({"tezos_url": down.url}, "does not show its code"),
                               ({"tezos_url": down.url, "allow_foreign_bridge": True}, "does not show its code")):
            for deposit in self.ways_to_deposit():
                self.assertRaisesRegex(dsn.Error, cause, deposit, on_tezos(self.stub(), **options))
        server = self.stub()
        rollups = "/chains/main/blocks/head/context/smart_rollups/smart_rollup"
        server.routes[f"{rollups}/{INFO['address']}/whitelist"] = [BUSY]
        for deposit in self.ways_to_deposit():
            self.assertRaisesRegex(dsn.Error, "does not show its whitelist", deposit, on_tezos(server))
        self.assertRaisesRegex(ValueError, "^source", on_tezos(self.stub()).deposit, SIGNER.address, 10**6,
                               send=self.fail)

    def test_no_fee_is_paid_for_a_withdrawal_that_the_kernel_would_refuse(self):
        seen = (1 << dsn.address_bytes(TZA)[1]).to_bytes(32, "little").hex()
        for scheme, size in ("tz1", 32), ("tz2", 33), ("tz3", 33), ("ethereum", 20):
            call = dsn.Call(INFO["address"], f"withdraw 1 tez to {TZA}", 0, 0, 0).encode(
                types.SimpleNamespace(scheme=scheme, public_key=bytes(size)))
            server = self.stub(state=[(200, {"preblock": 7, "finality": "final", "value": value})
                                      for value in (None, "00" * 32, seen)])
            for sending in {}, {"send": self.fail}:
                self.assertRaisesRegex(ValueError, "has not seen", on_tezos(server).force, call, **sending)
            self.assertEqual(on_tezos(server).force_operation(call)["amount"], "1000000")
        server.routes["/v1/rollup"] = [(200, INFO | {"bridge": INFO["bridge"] | {"refunds_all_accounts": False}})]
        self.assertRaisesRegex(ValueError, "predates", on_tezos(server).force_operation, call)
        self.assertEqual(on_tezos(server, any_receiver=True).force_operation(call)["amount"], "1000000")

    def test_a_deposit_without_an_answer_may_have_been_made(self):
        server = self.stub()
        server.routes["/l1/deposit"] = [HANG_UP, (400, {"code": "refused", "message": "no"})]
        for kind in dsn.Unsure, dsn.Refused:
            self.assertRaises(kind, dsn.Rollup(server.url, rollup_node_url=server.url).deposit, SIGNER.address, 10**6)

    def test_an_expired_forced_copy_gives_the_outcome_of_the_copy_that_ran(self):
        expired = outcome(hash=ALICE["hash"], status="refused", cause="expired")
        applied = {"hash": ALICE["hash"], "status": "applied", "message": "", "outcome": outcome(finality="final")}
        for status, by_hash in ((404, {"code": "not_found", "message": ""}), outcome()), ((200, applied), expired):
            server = self.stub(**{"outcomes/item-1": [(200, expired)], f"outcomes/{ALICE['hash']}": [(200, by_hash)],
                                  "call-status": [status]})
            self.assertTrue(on_tezos(server).force(SIGNED, send=list).ok)

    def test_a_withdrawal_of_a_token_and_one_that_was_undone(self):
        amount = (2**64 + 5).to_bytes(16, "little")
        value = dsn.address_bytes(SIGNER.address) + bytes(8) + dsn.token_bytes(TOKEN) + amount
        read = {"/state/withdrawals": (2).to_bytes(8, "big"), "/withdrawals/2": value, "/withdrawals/3": value,
                "/withdrawals/1/message": bytes.fromhex("020000005a00000003000000")}.get
        self.assertEqual(dsn.bridge.read_withdrawal("withdrawal-2", read, read, None),
                         dsn.WithdrawalStatus("withdrawal-2", 2**64 + 5, SIGNER.address, "sent", 90, 3, TOKEN))
        self.assertRaisesRegex(dsn.Error, "no such", dsn.bridge.read_withdrawal, "withdrawal-3", read, read, None)

    def test_a_refund_to_an_unknown_kind_of_account_is_shown_in_hex(self):
        address = bytes([0, 77, *range(20)])
        read = {"/state/withdrawals": (1).to_bytes(8, "big"), "/withdrawals/1": address + bytes([5] + [0] * 7)}.get
        self.assertEqual(dsn.bridge.read_withdrawal("withdrawal-1", read, read, None),
                         dsn.WithdrawalStatus("withdrawal-1", 5, address.hex(), "queued"))


class Command(Stubbed):
    def call(self, server, *words, key=ALICE["secret_key"]):
        with tempfile.NamedTemporaryFile("w") as file:
            pathlib.Path(file.name).write_text(key + "\n")
            return subprocess.run([DSN, "call", "--sequencer-url", server.url, "--sign-key", file.name, *words],
                                  capture_output=True, text=True, timeout=120, check=False)

    def test_it_signs_as_a_wallet_does(self):
        for key in ALICE["secret"], ALICE["secret_key"], "unencrypted:" + ALICE["secret_key"]:
            signed = bytes.fromhex(self.call(self.stub(), "--action", "pay", "--sign-only", key=key).stdout)
            nonce, expires, _ = dsn.call.NUMBERS.unpack_from(signed, 37)
            self.assertEqual(signed, dsn.Call(VECTORS["rollup"], "pay", nonce, expires, 244).signed_by(SIGNER))
            self.assertEqual(expires, INFO["time_ms"] // 1000 + 600)

    def test_it_waits_for_a_sequencer_without_state(self):
        starting = 503, {"code": "no_state", "message": "not reached yet"}
        server = self.stub(rollup=[starting, (200, INFO)], **{"dry-run": [starting, ordered()]})
        self.assertEqual(self.call(server, "--action", "pay", "--dry-run").returncode, 0)
        server = self.stub(rollup=[starting])
        self.assertEqual((self.call(server, "--action", "pay", "--timeout", "1s").returncode, server.sent()), (1, []))

    def test_it_resends_the_same_bytes(self):
        server = self.stub(transactions=[HANG_UP, UNCERTAIN, BUSY, refused("fee"), ordered()])
        done = self.call(server, "--action", "pay")
        self.assertEqual((done.returncode, server.sent()), (0, server.sent()[:1] * 5))
        self.assertIn(f"dsn call --signed {server.sent()[0].hex()} --sequencer-url {server.url}\n", done.stderr)

    def test_printed_text_stays_text(self):
        server = self.stub(transactions=[(504, {"code": "uncertain", "message": "a\u009bb\u202ec\u00e9"})])
        with tempfile.TemporaryDirectory(suffix="it's $(x)") as folder:
            (token := pathlib.Path(folder) / "token").touch(0o600)
            token.write_text("0123456789abcdef" * 4)
            done = self.call(server, "--signed", SIGNED.hex(), "--timeout", "100ms", "--token-file", token)
        self.assertIn("a?b?c\u00e9", done.stderr)
        printed = subprocess.check_output(["sh", "-c", f"printf '%s\\n' {done.stderr.splitlines()[-1]}"], text=True)
        self.assertEqual(printed.splitlines(), ["dsn", "call", "--status", SIGNED.hex(), "--sequencer-url", server.url,
                                                "--token-file", str(token)])
        done = self.call(self.stub(transactions=[ordered(status="failed", cause="trap", reason="a\u202eb")]),
                         "--signed", SIGNED.hex())
        self.assertIn("a\\u202eb", done.stdout)

    def test_an_outcome_that_is_not_final_in_time(self):
        behind = 503, {"code": "behind", "message": "not final yet", "outcome": outcome()}
        server = self.stub(transactions=[ordered()], **{f"outcomes/{ALICE['hash']}": [behind]})
        done = self.call(server, "--signed", SIGNED.hex(), "--final", "--timeout", "1s")
        self.assertEqual((done.returncode, done.stdout.split("\n")[0]), (3, "applied (optimistic)"), done)
        self.assertRaises(dsn.Unreachable, dsn.Rollup(server.url).outcome, ALICE["hash"], final=True, wait=0.1)

    def test_exit_codes(self):
        cases = (([UNCERTAIN], 3, ""), ([refused("fee")], 1, "failed (not ordered): why\n"),
                 ([ordered(status="failed", cause="trap")], 1, "failed (optimistic)\ncause       trap\n"),
                 ([ordered(status="duplicate")], 0, "duplicate (optimistic)\n"))
        for answers, code, beginning in cases:
            done = self.call(self.stub(transactions=answers), "--signed", SIGNED.hex(), "--timeout",
                             "100ms" if code == 3 else "1m")
            self.assertEqual((done.returncode, done.stdout[:len(beginning)]), (code, beginning))
            self.assertEqual(f"--signed {SIGNED.hex()}" in done.stderr, code == 3)

    def test_bad_input_sends_nothing(self):
        server = self.stub()
        cases = (((), "expected one of"), (("00",), "argument"), (("--signed", "0g"), "hex"),
                 (("--action", "é"), "--action: expected"), (("--action", "a", "--max-fee", "1.5"), "--max-fee"),
                 (("--status", "00", "--dry-run"), "only with"),
                 (("--action", "a", "--dry-run", "--final"), "at most one"))
        for words, text in cases:
            done = self.call(server, *words)
            self.assertEqual((done.returncode, done.stderr.count("\n"), text in done.stderr), (2, 1, True), done)
        self.assertIn("valid checksum", self.call(server, "--action", "a", key=ALICE["secret_key"][:-1]).stderr)
        self.assertEqual(server.sent(), [])

    def test_the_command_waits_for_the_copy_that_ran(self):
        server = self.stub(transactions=[ordered(hash="1" * 64)],
                           **{"outcomes/" + "1" * 64: [(200, outcome(finality="final"))]})
        subprocess.run([DSN, "call", "--signed", SIGNED.hex(), "--final", "--sequencer-url", server.url],
                       capture_output=True, timeout=120, check=True)


if __name__ == "__main__":
    unittest.main()
