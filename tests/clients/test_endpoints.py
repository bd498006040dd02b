#!/usr/bin/env python3
"""test_endpoints.py DSN: an answer belongs to the rollup and the question asked, for the Python client and `dsn`.

wallets/endpoints.js has the same cases for JavaScript."""

import itertools
import json
import re
import struct
import subprocess
import time
import unittest
from unittest import mock

from test_rollup import (ALICE, CONTRACT, DSN, HANG_UP, INFO, SIGNED, SIGNER, Stubbed, on_tezos, ordered, outcome,
                         refused)

import dsn  # isort: skip

OTHER = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2"
UNREADY = 503, {"code": "not_ready", "message": "no members"}
HEAD_VALUE = "/global/block/head/durable/wasm_2_0_0/value"
MUTEZ = 2_000_000
# The amounts in the final log, and the item of a deposit of MUTEZ. When it was sent, only item 1 of 2 was final.
LOGS = (([MUTEZ, MUTEZ], 2), ([MUTEZ, MUTEZ, 9], 2), ([MUTEZ, MUTEZ, MUTEZ], 3), ([MUTEZ, 9, MUTEZ], 3))


def event(name, cursor):
    return f"event: {name}\ndata: {json.dumps(outcome(id=cursor))}\nid: {cursor}\n\n"


def run(*words):
    return subprocess.run([DSN, *words], capture_output=True, text=True, timeout=120, check=False)


class Served(Stubbed):
    def serve(self, address, value, server=None):
        """A new server, or another one behind the URL of `server`."""
        server = server or self.stub()
        server.headers = {"DSN-Rollup": address}
        server.routes = {
            "/v1/rollup": [(200, INFO | {"address": address})], "/readyz": [(200, "ready")],
            "/v1/state": [(200, {"preblock": 7, "finality": "final", "value": f"{value:02x}"})],
            "/v1/outcomes/item-1": [(200, outcome())], "/v1/transactions": [refused("signature")],
            "/v1/outcomes": [(200, event("head", "1.0") + event("final", f"{value}.0"))]}
        return server


class Rollups(Served):
    def check_refuses(self, rollup):
        for read in (lambda: rollup.state("/a", wait=0), lambda: rollup.state("/a", final=True, wait=0),
                     lambda: rollup.outcome("item-1", wait=0), lambda: rollup.outcome("item-2", wait=0),
                     lambda: rollup.history(SIGNER.address, wait=0), lambda: rollup.events(patience=0),
                     lambda: rollup.info(0), lambda: rollup.send(SIGNED, 0)):
            self.assertRaisesRegex(dsn.Error, f"serves the rollup {OTHER}, expected {INFO['address']}", read)

    def test_no_answer_of_another_rollup_counts(self):
        for address in INFO["address"], None:
            ours, theirs = self.serve(INFO["address"], 10), self.serve(OTHER, 89)
            both, one = dsn.Rollup(ours.url, theirs.url, address=address), dsn.Rollup(ours.url, address=address)
            self.assertEqual((both.state("/a").number, one.state("/a").number), (10, 10))
            if address:
                self.assertEqual(dsn.Rollup(theirs.url, ours.url, address=address).state("/a").number, 10)
            ours.routes = {path: [HANG_UP] for path in ours.routes} | {"/v1/outcomes/item-2": [HANG_UP]}
            self.assertRaisesRegex(dsn.Refused, "serves the rollup", both.state, "/a", wait=0)
            self.serve(OTHER, 89, ours)
            self.check_refuses(one)
            self.check_refuses(both)

    def test_no_answer_counts_that_names_no_rollup(self):
        server = self.serve(INFO["address"], 1)
        server.headers, server.routes["/v1/transactions"] = {}, [ordered()]
        rollup = dsn.Rollup(server.url)
        for read in lambda: rollup.state("/a", wait=600), lambda: rollup.outcome("item-2", wait=600):
            self.assertRaisesRegex(dsn.Refused, "lacks the header DSN-Rollup", read)
        self.assertRaises(dsn.Unsure, rollup.send, SIGNED, 0)
        done = run("outcome", "item-1", "--sequencer-url", server.url, "--rollup", INFO["address"], "--timeout", "1s")
        self.assertEqual((done.stdout, "does not say which rollup" in done.stderr), ("", True), done)

    def test_nothing_goes_to_a_node_that_names_no_rollup(self):
        node = self.stub()
        node.routes = {"/l1/claim": [(200, {})]}
        self.assertRaises(dsn.Refused, dsn.Rollup(self.stub().url, rollup_node_url=node.url).claim, SIGNER.address)
        self.assertEqual({path for path, _, _ in node.requests}, {"/global/smart_rollup_address"})

    def test_nothing_goes_to_the_node_of_another_rollup(self):
        node = self.stub()
        node.routes["/global/smart_rollup_address"] = [(200, json.dumps(OTHER))]
        rollup = dsn.Rollup(self.stub().url, rollup_node_url=node.url)
        self.assertRaisesRegex(dsn.Refused, "serves the rollup", rollup.claim, SIGNER.address)
        self.assertRaisesRegex(dsn.Refused, "serves the rollup", rollup._find_node().message_status, 1, 0)
        node.headers = {}
        done = run("bridge", "claim", SIGNER.address, "--rollup-node-url", node.url, "--rollup", INFO["address"])
        self.assertIn(f"serves the rollup {OTHER}", done.stderr)
        self.assertEqual({path for path, _, _ in node.requests}, {"/global/smart_rollup_address"})

    def test_observers_of_two_networks_are_not_mixed(self):
        first, second = self.stub(), self.stub()
        for server, chain in (first, "aa"), (second, "bb"):
            server.headers = {"DSN-Chain": chain}
            server.routes["/v1/status"] = [(200, {"from": chain})]
        network = dsn.Network(first.url, second.url)
        self.assertEqual(network.ask("/v1/status", dict, 0), {"from": "aa"})
        first.routes["/v1/status"] = [HANG_UP]
        self.assertRaisesRegex(dsn.Refused, "serves the chain bb, expected aa", network.ask, "/v1/status", dict, 0)

    def test_the_commands_refuse_another_rollup(self):
        for address, code in (INFO["address"], 0), (OTHER, 2):
            url = self.serve(address, 1).url
            done = run("outcome", "item-1", "--sequencer-url", url, "--rollup", INFO["address"])
            self.assertEqual((done.returncode, "serves the rollup" in done.stderr), (code, code == 2), done)
        direct = self.serve(OTHER, 1)  # an observer that submits to the members
        direct.headers, direct.routes["/v1/transactions"] = {}, [ordered()]
        for each in url, direct.url:
            done = run("call", "--signed", SIGNED.hex(), "--sequencer-url", each, "--rollup", INFO["address"],
                       "--timeout", "2s")
            self.assertEqual((done.returncode != 0, done.stdout, "serves the rollup" in done.stderr), (True, "", True))
        self.assertIn("--rollup: expected", run("outcome", "item-1", "--sequencer-url", url, "--rollup", "sr1").stderr)

    def test_a_command_notices_another_rollup_behind_its_url(self):
        server = self.serve(INFO["address"], 1)

        def replace(_):
            server.routes["/v1/outcomes/item-1"] = [(200, lambda _: self.serve(OTHER, 1, server=server) and outcome())]
            return {"code": "not_found", "message": "not yet"}

        server.routes["/v1/outcomes/item-1"] = [(404, replace)]
        done = run("outcome", "item-1", "--sequencer-url", server.url)
        self.assertEqual((done.returncode, done.stdout), (2, ""), done)


class Observers(Stubbed):
    def test_each_request_begins_at_the_first_url(self):
        first, second = self.stub(status=[HANG_UP, (200, {"from": 1})]), self.stub(status=[(200, {"from": 2})])
        network = dsn.Network(first.url, second.url)
        self.assertEqual([network.ask("/v1/status", dict, 0)["from"] for _ in range(2)], [2, 1])
        self.assertEqual([path for path, _, _ in first.requests + second.requests], ["/v1/status"] * 3)

    def test_a_missing_answer_is_asked_for_until_the_wait_is_over(self):
        network, begun = dsn.Network(self.stub().url), time.monotonic()
        self.assertRaisesRegex(dsn.Refused, "404", network.find, "00", wait=0.3)
        self.assertGreaterEqual(time.monotonic() - begun, 0.3)

    def test_only_a_refusal_by_all_ends_the_wait(self):
        locked = self.stub(status=[(401, {"code": "unauthenticated", "message": "no token"})])
        self.assertRaisesRegex(dsn.Refused, "no token", dsn.Network(locked.url).ask, "/v1/status", dict, 600)
        self.assertEqual(len(locked.requests), 1)
        late = self.stub(status=[UNREADY, (200, {"from": 2})])
        self.assertEqual(dsn.Network(locked.url, late.url).ask("/v1/status", dict, 600), {"from": 2})


@mock.patch("dsn.endpoints.ATTEMPT_SECONDS_MIN", 60)
class Progress(Served):
    def test_a_ready_server_is_preferred(self):
        stuck, good = self.serve(INFO["address"], 0), self.serve(INFO["address"], 5)
        stuck.routes["/readyz"] = [UNREADY]
        self.assertEqual(dsn.Rollup(stuck.url, good.url).state("/a").number, 5)
        good.routes["/readyz"] = [UNREADY]
        self.assertEqual(dsn.Rollup(stuck.url, good.url).state("/a").number, 0)

    def test_an_observer_with_a_ready_sequencer_is_preferred(self):
        stuck, good = self.serve(INFO["address"], 0), self.serve(INFO["address"], 5)
        for word, value in ("ready", 0), ("unready", 5):
            stuck.headers["DSN-Sequencer"] = word
            self.assertEqual(dsn.Rollup(stuck.url, good.url).state("/a").number, value)

    def test_a_stream_leaves_a_server_that_sends_only_heartbeats(self):
        stuck, good = self.serve(INFO["address"], 0), self.serve(INFO["address"], 5)
        stuck.routes["/v1/outcomes"] = [(200, event("head", "1.0") * 2 + event("final", "0.0"))]
        with mock.patch("dsn.endpoints.READY_SECONDS", 0), dsn.Rollup(stuck.url, good.url).events() as stream:
            stuck.routes["/readyz"] = [UNREADY]
            self.assertEqual(next(stream).cursor, "5.0")


class Positions(Stubbed):
    def sequencer(self, amounts):
        def info(items, final_items, level):
            news = {"final_items": final_items, "level": level}
            return INFO | {"bridge": INFO["bridge"] | {"items": items, "applied": final_items} | news}

        levels = itertools.count(20, 3)
        items = {f"outcomes/item-{number}": [(200, outcome(item=number, deposit={"amount": str(amount),
                                                                                "receiver": SIGNER.address}))]
                 for number, amount in enumerate(amounts, 1)}
        return self.stub(rollup=[(200, info(2, 1, 10))], **items), lambda _: info(*[len(amounts)] * 2, next(levels))

    def test_a_deposit_finds_its_item_after_a_reorganisation(self):
        for amounts, number in LOGS:
            server, later = self.sequencer(amounts)

            def send(_, server=server, later=later):
                server.routes["/v1/rollup"] = [(200, later)]

            self.assertEqual(on_tezos(server).deposit(SIGNER.address, MUTEZ, source=CONTRACT, send=send).item, number)

    def test_an_equal_item_is_not_returned_before_the_deposit_can_be_final(self):
        server, _ = self.sequencer([MUTEZ, MUTEZ])
        with self.assertRaisesRegex(dsn.Unsure, "item-2 or a later one"):
            on_tezos(server).deposit(SIGNER.address, MUTEZ, source=CONTRACT, send=list, wait=0)

    def test_an_earlier_equal_deposit_is_not_taken_for_a_lost_one(self):
        for before, is_lost in (logged(MUTEZ), True), (logged(9), False):
            (server, later), node = self.sequencer([MUTEZ, MUTEZ]), self.stub()
            node.routes[HEAD_VALUE] = [(200, json.dumps(before)), (200, json.dumps("01" + logged(MUTEZ)[2:]))]

            def deposit(server=server, later=later, node=node):
                return on_tezos(server, rollup_node_url=node.url).deposit(
                    SIGNER.address, MUTEZ, source=CONTRACT, wait=60,
                    send=lambda _: server.routes.update({"/v1/rollup": [(200, later)]}))

            if is_lost:
                server.routes["/v1/outcomes/item-3"] = [(400, {"code": "bad_request", "message": "ends the wait"})]
                self.assertRaisesRegex(dsn.Unsure, "item-3 or a later one", deposit)
            else:
                self.assertEqual(deposit().item, 2)

    def test_the_command_finds_its_item_after_a_reorganisation(self):
        for amounts, number in *LOGS, ([9, 9, -MUTEZ, MUTEZ], 4), ([MUTEZ, MUTEZ], None):  # the last one is lost
            node, levels = self.stub(), itertools.count(20, 3)
            values = {"/bridge": "00" * 20 + "01000000", "/log": f"{2:016x}", "/log/2": logged(9 if number else MUTEZ)}
            final = {"/log": f"{1:016x}"}

            def reorganise(_, final=final, amounts=amounts):
                final.update({f"/log/{number}": logged(amount) for number, amount in enumerate(amounts, 1)})
                final["/log"] = f"{len(amounts):016x}"
                return {}

            for block, state in ("head", values), ("finalized", final):
                node.routes[f"/global/block/{block}/durable/wasm_2_0_0/value"] = [
                    (200, lambda _, node=node, state=state: json.dumps(state.get(node.requests[-1][1]["key"])))]
            node.routes |= {"/global/smart_rollup_address": [(200, json.dumps(INFO["address"]))],
                            "/global/block/head/level": [(200, lambda _, levels=levels: next(levels))],
                            "/l1/deposit": [(200, reorganise)]}
            done = run("bridge", "deposit", "2", SIGNER.address, "--source", SIGNER.address, "--rollup-node-url",
                       node.url, "--timeout", "1m" if number else "1s")
            found = re.findall("id item-(.*)", done.stdout)
            self.assertEqual((done.returncode == 0, found), (True, [str(number)]) if number else (False, []), done)


def logged(mutez):
    """A deposit of version 1 in the kernel's log: Right (Pair RECEIVER TICKET). A negative one has another payer."""
    def micheline_bytes(data):
        return b"\x0a" + struct.pack(">I", len(data)) + data

    head = bytes(25) if mutez < 0 else bytes(3) + bytes.fromhex(ALICE["sender_bytes"])
    digits, rest = [abs(mutez) & 63], abs(mutez) >> 6
    while rest:
        digits[-1] |= 128
        digits.append(rest & 127)
        rest >>= 7
    pair = b"\x07\x07"
    ticket = pair + micheline_bytes(b"\x01" + bytes(21)) + pair + pair + b"\x00\x00\x03\x06\x00" + bytes(digits)
    return (head + b"\x05\x08" + pair + micheline_bytes(bytes.fromhex(ALICE["sender_bytes"])) + ticket).hex()


if __name__ == "__main__":
    unittest.main()
