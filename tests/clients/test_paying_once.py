#!/usr/bin/env python3
"""test_paying_once.py [SEEDS]: a call with an id is applied at most once. dsn/payments.py states the invariant.

At each step of a client, a seeded adversary may crash it, or let another client do a whole call. It loses requests and
answers, runs any copy that was ever sent, and changes the chain. It also spoils signatures, damages records, and
falsely answers `signature` or an early `never`. wallets/paying_once.js does this for JavaScript."""

import concurrent.futures
import contextlib
import dataclasses
import http.client
import io
import json
import pathlib
import random
import re
import sqlite3
import sys
import tempfile
import types
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.clients.answers import INFO, outcome
from tests.lib.package import ROOT

import dsn  # isort: skip

SEEDS = int(sys.argv.pop(1)) if sys.argv[1:] and sys.argv[1].isdecimal() else 90
IDS = "abc"
DAY = 86_400
TRANSACTION = '"transaction":"([0-9a-f]+)"'
SIGNATURE = slice(57, 121)  # of a tz1 account's call; here only zeros are valid


class Crash(BaseException):
    pass


@dataclasses.dataclass
class Sent:
    id: str
    expires: int
    chain: int = 0  # in which it ran; 0: it has not
    ok: bool = False
    final: bool = False
    is_valid: bool = True
    is_pruned: bool = False


class World:
    """A rollup as docs/build/calls.md describes it. It is also the store and the signer."""

    scheme, public_key = "tz1", bytes(32)

    def __init__(self, seed=0, is_dev=False):
        self.random, self.is_dev = random.Random(seed), is_dev
        self.now, self.chain, self.faults, self.depth, self.signatures = INFO["time_ms"] // 1000, 1, 0, 0, 0
        self.texts, self.sent, self.stored = {}, {}, set()
        self.reads, self.is_clock_held = 0, False
        self.paid = set()  # the ids that were applied at some time since the last quiet moment

    def happens(self, chance):
        return self.random.random() < chance * self.faults

    def can_run(self, call):
        return call.is_valid and not call.chain and call.expires > self.now

    def step(self):
        if self.depth < 3 and self.happens(0.08):
            self.act()
        if self.sent and (call := self.random.choice([*self.sent.values()])):
            if self.can_run(call) and call.expires <= self.now + DAY and self.happens(0.05):
                self.run(call)
            if call.chain and not call.final and self.happens(0.1):
                call.ok = not call.ok
            call.final |= bool(call.chain) and self.happens(0.2)
        self.now += 700 * (self.happens(0.01) and not self.is_clock_held)
        self.check()
        if self.happens(0.02):
            raise Crash

    def run(self, call):
        call.chain, call.ok = self.chain, not self.happens(0.6)
        self.check()

    def check(self):
        live = [call for call in self.sent.values()
                if self.can_run(call) or (call.chain and (call.ok or not call.final))]
        assert len({call.id for call in live}) == len(live), "two calls of one id can be applied"
        self.paid |= {call.id for call in live if call.chain and call.ok}

    def change_chain(self, is_reset):
        """A replacement drops what is not final. A rewind or a new network drops more, with the copies on their way."""
        self.chain += 1
        for name, call in [*self.sent.items()]:
            if is_reset and (not self.is_dev or not call.chain or self.random.random() < 0.7):
                del self.sent[name]
            elif not call.final:
                call.chain = 0
            elif is_reset:
                call.chain = self.chain

    def outcome_of(self, call):
        status = "duplicate" if call.chain < self.chain else "applied" if call.ok else "failed"
        return outcome(status=status, cause="none" if call.ok else "application",
                       finality="final" if call.final else "optimistic")

    def answer(self, path, body):
        if path == "/v1/rollup":
            return 200, INFO | {"time_ms": 1000 * self.now, "rewinds": self.chain if self.is_dev else None}
        name = dsn.transaction_hash(body)
        call = self.sent.get(name) or Sent(dsn.call.action_of(body), int.from_bytes(body[45:49], "big"))
        call.is_valid = not any(body[SIGNATURE])
        if path == "/v1/call-status":
            said = {"hash": name, "message": "", "outcome": None}
            if not call.is_valid:
                return 400, {"code": "bad_transaction", "message": "the kernel refuses it"}
            if call.is_pruned:
                return 200, said | {"status": "unknown"}
            if call.expires > self.now and self.happens(0.1):
                self.is_clock_held = True  # or the answer could look true by the time it is checked
                return 200, said | {"status": "never"}
            if call.chain < self.chain:
                return 200, said | {"status": "pending" if call.expires > self.now else
                                    "unknown" if call.chain else "never"}
            status = "pending" if not call.final else "applied" if call.ok else "failed"
            return 200, said | {"status": status, "outcome": self.outcome_of(call)}
        assert body.hex() in self.stored, "a call was sent before it was stored"
        self.sent[name] = call
        self.check()
        causes = {"expired": call.expires <= self.now, "lifetime": call.expires > self.now + DAY,
                  "signature": not call.is_valid or self.happens(0.1), "fee": self.happens(0.15)}
        if cause := next(filter(causes.get, causes), None):
            return 422, {"code": "refused", "message": cause, "outcome": outcome(status="refused", cause=cause)}
        if self.happens(0.3):
            return 504, {"code": "uncertain", "message": "no answer"}
        if not call.chain:
            self.run(call)
        return 200, {"hash": name, "preblock": 1, "outcome": self.outcome_of(call)}

    @contextlib.contextmanager
    def request(self, path, line, body, _headers):
        self.step()
        if self.happens(0.05):
            raise OSError("the request is lost")
        status, said = self.answer(path, body)
        text = f"HTTP/1.0 {status}\nDSN-Rollup: {INFO['address']}\nDSN-History: {self.chain}\n\n{json.dumps(said)}"
        self.step()
        if self.happens(0.1):
            raise OSError("the answer is lost")
        response = http.client.HTTPResponse(types.SimpleNamespace(makefile=lambda _: io.BytesIO(text.encode())))
        response.begin()
        yield response, line

    def get(self, key):
        self.step()
        self.reads += 1
        return self.texts.get(key)

    def keys(self):
        return list(self.texts)

    def swap(self, key, expected, new):
        self.step()
        if self.texts.get(key) != expected:
            return False
        if new is None:
            del self.texts[key]
        else:
            self.texts[key] = new
            self.stored.update(re.findall(TRANSACTION, new))
        self.step()
        return True

    def sign(self, _call):
        self.step()
        self.signatures += 1
        return bytes([self.happens(0.15)]) * 64

    def client(self, **options):
        return dsn.Rollup("http://127.0.0.1:1", **{"store": self} | options)

    def pay(self, name, client=None, **options):
        return (client or self.client()).call(self, name, id=name, wait=0, **options)

    @contextlib.contextmanager
    def damage(self):
        """One bit of some calls' signatures, until the store is restored."""
        damaged = {}
        for key, text in self.texts.items():
            if (found := re.search(TRANSACTION, text)) and self.happens(0.1):
                at = found.start(1) + 2 * SIGNATURE.start
                damaged[key] = text, text[:at] + "1" + text[at + 1:]
                self.stored.update(re.findall(TRANSACTION, damaged[key][1]))
        self.texts |= {key: bad for key, (_, bad) in damaged.items()}
        yield
        self.texts |= {key: good for key, (good, bad) in damaged.items() if self.texts.get(key) == bad}

    def records(self):
        return [json.loads(text) for text in self.texts.values() if re.search(TRANSACTION, text)]

    def act(self):
        name, choice = self.random.choice(IDS), self.random.randrange(4)
        self.depth += 1
        with contextlib.suppress(Crash, dsn.Error):
            if self.happens(0.03):
                with contextlib.suppress(ValueError):
                    self.pay(name, expires=self.now + 7 * DAY)
            elif choice == 0:
                self.client().pending_calls(wait=0)
            else:
                status = self.client().resume_call(name, wait=0) if choice == 1 else None
                told = status and status.outcome if choice == 1 else self.pay(name)
                assert not (told and told.ok) or name in self.paid, "a false payment"
        self.depth -= 1

    def finalize(self):
        for call in self.sent.values():
            call.final = bool(call.chain)


class PayingOnce(unittest.TestCase):
    def setUp(self):
        self.world = World()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch("dsn.server.Server._request", lambda _, *more: self.world.request(*more)))

    def test_whatever_happens_an_id_is_paid_at_most_once_and_then_once(self):
        for seed in range(SEEDS):
            with self.subTest(seed=seed), mock.patch("dsn.call_records.RANDOM", random.Random(seed)):
                world = self.world = World(seed, is_dev=seed % 3 == 0)
                world.faults = 1
                for _ in range(12):
                    with world.damage():
                        world.act()
                    world.is_clock_held = False
                    if world.happens(0.15):
                        world.change_chain(world.is_dev or world.happens(0.5))
                    world.paid.clear()
                    world.check()
                world.faults = 0
                listed = {call.id for call in world.client().pending_calls()}
                self.assertEqual(listed, {record["id"] for record in world.records() if not record["settled"]})
                world.finalize()
                for name in IDS:
                    if not any(call.id == name and 0 < call.chain < world.chain for call in world.sent.values()):
                        if any(record["id"] == name and not record.get("signature") and  # it was never refused
                               any(bytes.fromhex(record["transaction"])[SIGNATURE]) for record in world.records()):
                            world.now += DAY  # it could run until it expires, for all that the client knows
                            self.assertTrue(world.client().forget_call(name))
                        self.assertTrue(world.pay(name).ok)
                        self.assertEqual(sum(call.id == name and call.chain and call.ok
                                             for call in world.sent.values()), 1)

    def test_threads_sign_once_another_id_pays_again_and_an_id_has_one_action_and_sender(self):
        world = self.world
        world.stored = mock.MagicMock(**{"__contains__.return_value": True})
        world.check = lambda: None  # it takes the action for the id
        client = world.client(store=self.folder / "calls.db")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            self.assertTrue(all(told.ok for told in pool.map(world.pay, "1111", [client] * 4)))
        client.call(world, "1", id="2")
        self.assertRaisesRegex(dsn.IdInUse, "another call: '1' by tz1", client.call, world, "more", id="1")
        other = types.SimpleNamespace(scheme="tz1", public_key=b"1" * 32)
        self.assertRaises(dsn.IdInUse, client.call, other, "1", id="1")
        for name in None, 17, "", "x" * 257, "\ud800":
            self.assertRaisesRegex((TypeError, ValueError), "^id: ", client.call, world, "1", id=name)
        self.assertRaisesRegex(TypeError, "needs the option `store`", world.pay, "1", world.client(store=None))
        self.assertRaisesRegex(ValueError, "^store: ", world.client, store=":memory:")
        (self.folder / "calls.db").unlink()
        self.assertRaisesRegex(dsn.Error, "calls.db", world.pay, "1", client)
        self.assertEqual((world.signatures, len(world.sent)), (2, 2))

    def test_a_call_whose_answer_was_lost_is_listed_until_it_has_been_resumed(self):
        def listed():
            return sorted((call.id, call.last) for call in world.client().pending_calls())

        world = self.world
        world.pay("told")
        with mock.patch.object(world, "outcome_of", side_effect=Crash):
            self.assertRaises(Crash, world.pay, "lost")
        self.assertEqual(listed(), [("lost", None), ("told", "applied")])
        world.finalize()
        self.assertEqual(listed(), [("lost", None)])
        self.assertEqual(world.client().resume_call("lost", final=True).status, "applied")
        self.assertEqual((listed(), world.client().resume_call("other"), world.signatures), ([], None, 2))

    def test_a_full_store_refuses_a_new_id_and_forgets_only_what_is_settled_and_old(self):
        world = self.world
        client = world.client(store_keep=0, store_calls_max=3)
        for name in IDS:
            world.pay(name, client)
        self.assertRaisesRegex(dsn.Error, "nothing was signed: the store has 3 calls", world.pay, "d", client)
        world.finalize()
        client.pending_calls()
        self.assertRaisesRegex(dsn.Error, "nothing was signed", world.pay, "d", world.client(store_calls_max=3))
        for name in map(str, range(20)):
            world.pay(name, client)
            world.finalize()
            client.pending_calls()
        world.texts[[*world.texts][-1]] = "{"
        self.assertRaisesRegex(dsn.Error, "damaged", world.pay, "19", client)
        self.assertEqual(world.signatures, 23)

    def test_a_script_settles_its_calls_before_their_outcomes_go_and_fills_no_store(self):
        world = self.world
        self.enterContext(mock.patch("dsn.call_records.now_ms", lambda: 1000 * world.now))
        for number in range(180):  # the store is just large enough
            world.pay(str(number), world.client(store_calls_max=61))
            world.finalize()
            world.now += DAY // 2
            for call in world.sent.values():
                call.is_pruned = call.expires < world.now - DAY
        world.reads = 0
        self.assertEqual(world.client().pending_calls(), [])
        self.assertLess(world.reads, 5)
        self.assertEqual(len(world.texts), len(world.records()))
        self.assertLessEqual({str(number) for number in range(120, 180)}, {record["id"] for record in world.records()})

    def test_without_its_outcome_only_an_applied_call_is_forgotten_in_time(self):
        world = self.world
        self.enterContext(mock.patch("dsn.call_records.now_ms", lambda: 1000 * world.now))
        world.pay("told")
        with mock.patch.object(world, "outcome_of", side_effect=Crash):
            self.assertRaises(Crash, world.pay, "lost")
        self.assertRaisesRegex(dsn.Error, "is pending", lambda: world.client().forget_call("lost"))
        for call in world.sent.values():
            call.is_pruned = True
        world.now += 29 * DAY
        self.assertRaisesRegex(dsn.Unsure, "last known result is 'applied'", world.pay, "told")
        self.assertEqual(len(world.client().pending_calls()), 2)
        world.now += DAY
        world.pay("new", world.client(store_calls_max=2))
        self.assertEqual([call.id for call in world.client().pending_calls()], ["lost", "new"])
        self.assertEqual([world.client().forget_call("lost") for _ in "12"], [True, False])
        self.assertEqual(len(world.texts), 2)

    def test_an_applied_call_stays_until_its_result_was_told(self):
        world = self.world
        self.enterContext(mock.patch("dsn.call_records.now_ms", lambda: 1000 * world.now))
        with mock.patch.object(world, "outcome_of", side_effect=Crash):
            self.assertRaises(Crash, world.pay, "lost")
        with mock.patch("dsn.payments.ask_call_status", side_effect=dsn.Refused("proxy", 400, "bad_request", "no")):
            self.assertRaisesRegex(dsn.Error, "is pending", lambda: world.client().forget_call("lost"))
        for name in "ab":
            world.finalize()
            world.now += 31 * DAY
            world.pay(name)
        self.assertIn("lost", [call.id for call in world.client().pending_calls()])
        self.assertEqual((world.pay("lost").ok, world.signatures), (True, 3))

    def test_a_late_expiry_blocks_no_id(self):
        world = self.world
        self.assertRaisesRegex(ValueError, "^expires: .*24 hours", world.pay, "a", expires=world.now + DAY + 1)
        self.assertTrue(world.pay("a", expires=world.now + DAY).ok)
        world.sent.clear()  # a rewind
        world.now -= DAY
        self.assertRaisesRegex(dsn.Rejected, "forget_call frees the id", world.pay, "a")
        self.assertTrue(world.client().forget_call("a"))
        world.sent.clear()
        self.assertEqual((world.pay("a").ok, world.signatures), (True, 2))

    def test_damage_to_a_database_stops_only_its_own_id_and_is_not_taken_for_absence(self):
        world, path = self.world, self.folder / "calls.db"
        world.stored = mock.MagicMock(**{"__contains__.return_value": True})
        client = world.client(store=path)
        world.pay("old", client)
        with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
            database.execute("UPDATE dsn_calls SET record = CAST(x'ff' AS TEXT) WHERE record LIKE '{%'")
            database.execute("INSERT INTO dsn_calls VALUES (CAST(x'ff' AS TEXT), '')")
        world.pay("new", client)
        self.assertEqual([(call.id, call.last) for call in client.pending_calls()],
                         [("new", "applied"), ("old", "unreadable")])
        self.assertRaisesRegex(dsn.Error, "damaged", world.pay, "old", client)
        self.assertTrue(client.forget_call("old"))
        self.assertEqual([call.id for call in client.pending_calls()], ["new"])
        self.assertEqual((path.stat().st_mode & 0o777, [*self.folder.iterdir()]), (0o600, [path]))
        path.write_bytes(b"")
        self.assertRaisesRegex(dsn.Error, "an empty file", world.client, store=path)

    def test_a_stored_database_opens_and_swaps_only_what_is_expected(self):
        path = self.folder / "calls.db"
        with contextlib.closing(sqlite3.connect(path)) as database:
            database.executescript((ROOT / "tests/golden/call_store_v1.sql").read_text())
        client = self.world.client(store=path)
        self.assertEqual([call.id for call in client.pending_calls()], ["in doubt é"])
        self.assertEqual((self.world.pay("paid", client).finality, self.world.signatures), ("final", 0))
        store = dsn.call_store.SqliteStore(path)
        swaps = (None, "1"), (None, "2"), ("2", "3"), ("2", None), ("1", "2"), ("2", None), ("2", "3")
        self.assertEqual([store.swap("k", *swap) for swap in swaps], [True, False, False, False, True, True, False])


if __name__ == "__main__":
    unittest.main()
