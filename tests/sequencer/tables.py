#!/usr/bin/env python3
"""/v1/tables and the old paths of rows that have moved, through the observer of `dsn dev`, optimistic and final;
long lists of names; and `dsn state` and `dsn table`. The test writes the stored pages itself, and compares each
answer with a sorted list."""

import argparse
import http.client
import json
import os
import pathlib
import pty
import random
import socket
import struct
import subprocess
import sys
import threading
import urllib.parse
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.dev_network import Dev
from tests.lib.harness import check, main, step, until
from tests.lib.short import short_or_full
from tests.lib.table_pages import table_values
from tests.lib.web import request, send

Json = dict[str, Any]
Key = tuple[str, int]
Writes = dict[str, bytes | None]

LIST = b"dsn-tables 1\nscore|team: text4, rank: i64|points: u16|old.score\nflags|id: u16||flag\nnone|id: u16|\n"
OLD = "/state/app/old.score"
TEAMS = ["", "a", "a,b", "[", "a&=+", "ë", "zzzz"]
RANKS = [-2**63, *range(-40, 41), 2**63 - 1]
TRANSACTION_BYTES = 100_000
FINALITIES = {"false": "optimistic", "true": "final"}


def stored(key: Key) -> bytes:
    return key[0].encode().ljust(4, b"\0") + (key[1] + 2**63).to_bytes(8, "big")


class Rollup:
    def __init__(self, url: str) -> None:
        self.url, self.index = url, 0

    def write(self, writes: Writes) -> None:
        """None deletes. Later reads wait for it."""
        transactions = [b""]
        for path, value in writes.items():
            staged = path.replace("/state/", "/stage/").encode()
            if len(transactions[-1]) > TRANSACTION_BYTES:
                transactions.append(b"")
            transactions[-1] += bytes([len(staged)]) + staged
            transactions[-1] += struct.pack("<I", 0) if value is None else struct.pack("<I", len(value) + 1) + value
        for transaction in transactions:
            status, text, _ = until(lambda data=transaction: self.submit(data), 120, "the backlog has room")
            check(status == 200, f"a write: {status} {text}")
            self.index = json.loads(text)["preblock"]

    def submit(self, transaction: bytes) -> tuple[int, str, str] | None:
        reply: tuple[int, str, str] = request(self.url + "/v1/transactions", transaction)
        return None if reply[0] == 429 else reply

    def ask(self, path: str, /, **query: object) -> tuple[int, Any]:
        def answer() -> tuple[int, Any] | None:
            status, text, kind = request(f"{self.url}{path}?{urllib.parse.urlencode({'after': self.index, **query})}")
            return None if status == 503 else (status, json.loads(text) if kind == "application/json" else text)
        found: tuple[int, Any] = until(answer, 120, f"{path} reaches pre-block {self.index}")
        return found

    def get(self, path: str, /, **query: object) -> Any:
        status, answer = self.ask(path, **query)
        check(status == 200, f"{path} {query}: {status} {answer}")
        return answer

    def refuses(self, path: str, query: Json, status: int, code: str, text: str = "") -> None:
        found, answer = self.ask(path, **query)
        check(found == status and answer["code"] == code and text in answer["message"],
              f"{path} {query}: expected {status} {code} {text!r}, got {found} {answer}")

    def pages(self, name: str, **query: object) -> list[list[Json]]:
        pages: list[list[Json]] = []
        while True:
            page = self.get(f"/v1/tables/{name}", **query)
            check(page["finality"] == FINALITIES[str(query["final"])] and page["preblock"] >= self.index, f"{page}")
            pages.append(page["rows"])
            if page["cursor"] is None:
                return pages
            check(page["rows"] and len(pages) < 2000, f"{query} does not advance: {page}")
            query["cursor"] = page["cursor"]


def table_writes(name: str, values: dict[str, bytes]) -> Writes:
    return {f"/state/tables/{name}": None, **{f"/state/tables/{name}/{part}": value for part, value in values.items()}}


def fill(rollup: Rollup, rng: random.Random, paged: int, old: int) -> dict[Key, int]:
    """So many rows in pages, among ids, and so many at their old paths."""
    keys = rng.sample([(team, rank) for team in TEAMS for rank in RANKS], paged + old)
    model = {key: rng.randrange(2**16) for key in keys}
    entries = {stored(key): model[key].to_bytes(2, "big") for key in keys[:paged]}
    entries |= {stored(key) + bytes([n]): b"id" for key in keys[:4] + keys[-4:] for n in range(12)}
    rollup.write({"/tables": LIST, OLD: None, **table_writes("score", table_values(entries, 12, 2, rng)),
                  **{f"{OLD}/{stored(key).hex()}": model[key].to_bytes(2, "big") for key in keys[paged:]}})
    return dict(sorted(model.items(), key=lambda row: stored(row[0])))


def text_of(fields: tuple[object, ...], rng: random.Random) -> str:
    is_plain = fields and fields[0] not in ("a,b", "[") and rng.random() < 0.5
    return ",".join(map(str, fields)) if is_plain else json.dumps(fields)


def compare_range(rollup: Rollup, rng: random.Random, model: dict[Key, int], final: str) -> None:
    query: Json = {"order": rng.choice(["asc", "desc"]), "limit": rng.choice([2, 30, 100, 1000]), "final": final}
    keys = list(model)
    for name in rng.choice([["key"], ["prefix"], ["from"], ["to"], ["from", "to"], ["prefix", "from", "to"]]):
        whole = rng.choice(keys) if keys and rng.random() < 0.5 else (rng.choice(TEAMS), rng.choice(RANKS))
        bound = whole[:2 if name == "key" else rng.choice([0, 1, 1, 2, 2])]
        query[name] = text_of(bound, rng)
        keys = [key for key in keys if (name == "to" or key[:len(bound)] >= bound)
                and (name == "from" or key[:len(bound)] <= bound)]
    query["limit"] = max(query["limit"], len(keys) // 4)
    pages = rollup.pages("score", **query)
    expected = [{"key": {"team": team, "rank": str(rank)}, "value": {"points": model[team, rank]}}
                for team, rank in (keys if query["order"] == "asc" else keys[::-1])]
    check([row for page in pages for row in page] == expected, f"{query}: {pages}, expected {expected}")
    check(all(len(page) <= query["limit"] for page in pages), f"{query}: a page is too long")
    if final == "false":
        check(len(pages) == max(1, -(-len(keys) // query["limit"])), f"{query}: {[len(page) for page in pages]}")


def compare_old_paths(rollup: Rollup, rng: random.Random, model: dict[Key, int]) -> None:
    names = [stored(key).hex() for key in model]
    for key in [*rng.sample(list(model), min(6, len(model))), ("none", 0)]:
        path, value = f"{OLD}/{stored(key).hex()}", f"{model[key]:04x}" if key in model else None
        for final, route in ("false", "/state/value"), ("true", "/state/final"):
            check(rollup.get("/v1/state", path=path, final=final)["value"] == value, f"{path}, final={final}")
            status, text = rollup.ask(route, path=path)
            check((status, text) == (200, value) if value else status == 404, f"{route} {path}: {status} {text}")
        check(rollup.get("/state/subkeys", path=path) == ([""] if value else []), f"the names of {path}")
    check(rollup.get("/state/subkeys", path=OLD) == names, "the old directory has every key")
    check(("old.score" in rollup.get("/state/subkeys", path="/state/app")) == bool(model), "the old directory exists")
    for name in rng.sample(names, min(3, len(names))):
        for after in name, name[:5], name + "0", name[:3] + "-", name[:2] + "A", name[:3] + "g", "z", "":
            found = rollup.get("/state/subkeys", path=OLD, after_key=after, limit=3)
            check(found == [one for one in names if one > after][:3], f"after {after}: {found}")
        check(rollup.get("/v1/state", path=f"{OLD}/{name}00")["value"] is None, "an id is no row")


def against_the_model(rollup: Rollup, seed: int, paged: int, old: int) -> None:
    rng = random.Random(seed)
    model = fill(rollup, rng, paged, old)
    for final in FINALITIES:
        listed = rollup.get("/v1/tables", final=final)["tables"]
        check([table["rows"] for table in listed] == [None if old else paged, 0, 0], f"{listed}")
        check(listed[0]["key"] == [{"name": "team", "type": "text4"}, {"name": "rank", "type": "i64"}], f"{listed}")
        check(len(rollup.get("/v1/tables/score", final=final)["rows"]) <= 100, "the default limit")
        for _ in range(60 if final == "false" else 8):
            compare_range(rollup, rng, model, final)
    compare_old_paths(rollup, rng, model)
    step(f"seed {seed}: {paged} rows in pages, and {old} at their old paths")


def bad_requests(rollup: Rollup) -> None:
    for final in FINALITIES:
        rollup.refuses("/v1/tables/scores", {"final": final}, 404, "no_table", "one of: score, flags, none")
        check(rollup.pages("none", final=final) == [[]], "a table that was never written is empty")
        for query, text in (({"key": "a"}, "key: field rank (i64)"), ({"prefix": "abcde"}, "prefix: field team"),
                            ({"from": "a,1.5"}, "from: field rank"), ({"to": "a,1,2"}, "after the field rank"),
                            ({"key": b"\xff,1"}, "field team"), ({"key": "[1"}, "JSON array"),
                            ({"cursor": "00"}, "cursor"), ({"limit": 0}, "limit"), ({"limit": 1001}, "limit"),
                            ({"order": "up"}, "order"), ({"offset": 1}, "offset"), ({"timeout_ms": 20001}, "timeout")):
            rollup.refuses("/v1/tables/score", {"final": final, **query}, 400, "bad_request", text)
    rollup.refuses("/v1/tables", {"final": "1"}, 400, "bad_request", "final")
    rollup.refuses("/v1/tables", {"limit": 1}, 400, "bad_request", "limit")
    rollup.refuses("/v1/tables/.timers", {}, 404, "no_table")
    status, text, _ = request(f"{rollup.url}/v1/tables/score?after=99999&timeout_ms=1")
    check(status == 503 and "behind" in text, f"a pre-block that does not come: {status} {text}")
    step("bad requests say what was expected")


def guesses_for_final(observer: str, sequencer: str) -> None:
    for url in observer, sequencer:
        ignored = json.loads(send(f"{url}/v1/state?path=/index&tag=final").body)  # as release 0.4.0 ignored a guess
        check(ignored["finality"] == "optimistic", f"an ignored parameter gives {ignored}")
        for target in "/v1/state?path=/index", "/state/value?path=/index", "/state/subkeys?path=/state":
            for guess in "finality=final", "Finality=Final", "finalized=true", "is_final", "is_final=yes", "wait=final":
                reply = send(f"{url}{target}&{guess}")
                check(reply.status == 400 and b"unknown query parameter" in reply.body, f"{target}&{guess}: {reply}")
            for harmless in "finality=optimistic", "finality=latest", "is_final=no", "finality=", "wait=5", "tag=final":
                check(send(f"{url}{target}&{harmless}").status == 200, f"{target}&{harmless}")
        for target, body, status in (("/v1/state?path=/index&final=true&finality=final&wait=final", None, 200),
                                     ("/v1/state?path=/index&final=true&finality=optimistic", None, 200),
                                     ("/v1/state?path=/index&final=true&is_final=1&finality=", None, 200),
                                     ("/state/value?path=/index&wait=final&finality=final", None, 400),
                                     ("/state/final?path=/index&finality=final", None, 200),
                                     ("/v1/tables?finality=final", None, 400),
                                     ("/v1/outcomes/item-1?finality=final", None, 400),
                                     ("/v1/outcomes/item-1?wait=final&finality=final", None, 501),
                                     ("/v1/dry-run?finality=final", b"x", 400)):
            found, text, _ = request(url + target, body)
            check(found == status and (status != 400 or "unknown query" in text), f"{url}{target}: {found} {text}")
    step("a guessed name for `final` is refused if the answer would be optimistic")


def final_reads_are_bounded(rollup: Rollup) -> None:
    rollup.write({f"/state/app/flag/{n:04x}": b"" for n in range(200)} | {"/state/app/flag/0007.note": b"x"})
    cursor = rollup.get("/v1/tables/flags", limit=1)["next"]
    check(cursor == "0000", f"a cursor is the last key: {cursor}")
    named = rollup.get("/v1/tables/flags", limit=1)["cursor"]
    check(rollup.get("/v1/tables/flags", limit=1, cursor=named)["next"] == "0001", f"the page after {named}")
    for other in f"{named}.1", f"0000.{'0' * 32}":  # after a rewind, and of another committee
        rollup.refuses("/v1/tables/flags", {"cursor": other}, 409, "wrong_chain", "the rollup's chain has changed")
    rollup.refuses("/v1/tables/score", {"cursor": cursor}, 400, "bad_request", "a page of this table")
    pages = rollup.pages("flags", final="true", limit=1000)
    check(len(pages) == 2 and sum(pages, []) == [{"key": {"id": n}, "value": {}} for n in range(200)], f"{pages}")
    rollup.write({f"/state/app/flag/{n:04x}": b"" for n in range(200, 10_001)})
    rollup.refuses("/v1/tables/flags", {"final": "true"}, 400, "too_many_keys", "expected a whole key")
    check(len(rollup.get("/v1/tables/flags", final="true", key=9999)["rows"]) == 1, "one key needs no list")
    check(rollup.get("/v1/tables", final="true")["tables"][1]["rows"] is None, "nor does the count")
    check(len(rollup.get("/v1/tables/flags", limit=1000)["rows"]) == 1000, "the optimistic state has no such limit")
    rollup.write({"/state/app/flag": None})
    step("a final read asks the rollup node for a bounded part")


def pages_share_what_they_fetch(dev: Dev) -> None:
    """L1 makes a level only when it is asked."""
    rollup = Rollup(dev.url)

    def is_final() -> bool:
        request(f"http://127.0.0.1:{dev.base + 3}/admin/advance?seconds=0", {})
        return bool(rollup.get("/v1/tables", final="true", after=0)["preblock"] >= rollup.index)

    def write(points: bytes) -> None:
        rollup.write({"/tables": LIST, **{f"{OLD}/{stored(('a', rank)).hex()}": points for rank in range(200)}})
        until(is_final, 120, "the rows are final")

    def page(**query: object) -> list[int]:
        return [row["value"]["points"] for row in rollup.get("/v1/tables/score", final="true", **query)["rows"]]

    def has_kept_the_first_page() -> bool:
        check(len(page(limit=1000)) < 150, "a page fetches a bounded part")
        return page(limit=1000, cursor=cursor) == [1] * 199

    write(b"\0\1")
    cursor = rollup.get("/v1/tables/score", limit=1)["cursor"]
    until(has_kept_the_first_page, 120, "a later page of the same block does not fetch the same values again")
    write(b"\0\2")
    check(page(limit=50, cursor=cursor) == [2] * 50, "a page of a later block has its values")
    dev.stop()
    step("the pages of a final range share the values of their block")


def a_final_page_has_one_block(rollup: Rollup) -> None:
    def write(points: int) -> None:
        writer.write({f"{OLD}/{stored(('a', rank)).hex()}": points.to_bytes(2, "big") for rank in range(100)})

    def keep_writing() -> None:
        for points in range(1, 2**16):
            if is_done.wait(0.1):
                return
            write(points)

    writer, is_done, seen = Rollup(rollup.url), threading.Event(), set()
    writer.write({OLD: None, "/state/tables/score": None})
    write(0)
    rollup.index = writer.index
    thread = threading.Thread(target=keep_writing)
    thread.start()

    def has_seen_changes() -> bool:
        points = {row["value"]["points"] for row in rollup.get("/v1/tables/score", final="true")["rows"]}
        check(len(points) == 1, f"one page has the values {points}")
        seen.update(points)
        return len(seen) > 4

    try:
        until(has_seen_changes, 120, "the final state changes")
    finally:
        is_done.set()
        thread.join()
    step("a final page comes from one block, while every block changes every row")


def begin_list(port: int, target: str) -> http.client.HTTPResponse:
    """Reads only the head. Small segments keep the kernel's buffers small, so a long answer has to wait."""
    connection = http.client.HTTPConnection("127.0.0.1", port)
    connection.sock = socket.socket()
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1024)
    connection.sock.connect(("127.0.0.1", port))
    connection.request("GET", target, headers={"Connection": "close"})
    return connection.getresponse()


def long_lists(rollup: Rollup, observer: int, sequencer: int) -> None:
    """The rows' names come after 10,001 others, in pages that mix moved rows and old ones."""
    rows = [stored(key).hex() for key in fill(rollup, random.Random(0), 500, 50)]
    others = [f"-{n:05}" + "x" * 100 for n in range(10_001)]
    rollup.write({f"{OLD}/{name}": b"" for name in others})
    names, target = others + rows, f"/state/subkeys?path={OLD}&after={rollup.index}"
    check(rollup.get("/state/subkeys", path=OLD) == names, "more names than the observer buffers")
    readers = [begin_list(port, target) for port in (observer, sequencer)]
    rollup.write({"/state/tables/score": None, f"{OLD}/new": b""})
    changed = rollup.get("/state/subkeys", path=OLD)
    check(len(changed) == 10_052 and changed[-1] == "new", "requests pass waiting readers")
    for reader in readers:
        check(reader.headers["Content-Type"] == "application/json" and reader.headers["DSN-Rollup"]
              and 0 < int(reader.headers["DSN-Preblock"]) < rollup.index, f"{reader.headers}")
        check(json.loads(reader.read()) == names, "a list keeps the state in which it began")

    readers = []
    while (reader := begin_list(sequencer, target)).status == 200 and len(readers) < 100:
        readers.append(reader)
    check(reader.status == 429 and len(readers) == 16, f"{len(readers)} waiting readers, then {reader.status}")
    check(rollup.get("/state/subkeys", path=OLD, limit=2) == names[:2], "a page needs no place")
    for reader in readers:
        reader.close()
    until(lambda: send(f"http://127.0.0.1:{sequencer}{target}").status == 200, 60, "readers that left are forgotten")
    rollup.write({OLD: None})
    step("long lists are whole, of one state, and limited in number")


def damage_is_an_error(rollup: Rollup) -> None:
    key = stored(("a", 1))
    good = table_values({stored(("a", rank)): b"ok" for rank in range(40)}, 12, 2, random.Random(0))
    head, root = good["head"], f"b{good['head'][4]}"
    damages: list[Writes] = [
        *({f"/state/tables/score/{name}": value} for name, value in (
            ("l0", None), ("l0", b"\xff" * len(good["l0"])), (root, good[root][:-1]), ("head", head[:-1]),
            ("head", b"\2" + head[1:]), ("head", head[:2] + b"\3" + head[3:]), ("head", head[:3] + b"\12" + head[4:]))),
        {"/tables": LIST.replace(b" 1", b" 2")}, {"/tables": LIST.replace(b"text4", b"float")}]
    for damage in damages:
        rollup.write({"/tables": LIST, OLD: None, **table_writes("score", good), **damage})
        for final in FINALITIES:
            rollup.refuses("/v1/tables/score", {"final": final}, 500, "bad_table")
            rollup.refuses("/v1/state", {"final": final, "path": f"{OLD}/{key.hex()}"}, 500, "bad_table")
        rollup.refuses("/state/subkeys", {"path": OLD}, 500, "bad_table")
    for damage in {f"{OLD}/{key.hex()}": b"three"}, {f"{OLD}/{n}": b"" for n in range(70)}:
        rollup.write({"/tables": LIST, OLD: None, "/state/tables/score": None, **damage})
        for final in FINALITIES:
            rollup.refuses("/v1/tables/score", {"final": final}, 500, "bad_table")
    step("damaged pages and old values are errors, and never a missing row")

    rollup.write({"/tables": b"what a kernel of another kind keeps here"})
    for final in FINALITIES:
        check(rollup.get("/v1/tables", final=final)["tables"] == [], "it has no tables")
        check(rollup.get("/v1/state", path=f"{OLD}/{key.hex()}", final=final)["value"] is None, "and no moved rows")
        rollup.refuses("/v1/tables/score", {"final": final}, 404, "no_table", "has no tables")


class Command:
    """dsn, at the observer, after the last write."""

    def __init__(self, rollup: Rollup, build: pathlib.Path) -> None:
        self.rollup, self.dsn = rollup, build / "cli/dsn"

    def run(self, name: str, *words: str, code: int = 0, stdout=subprocess.PIPE) -> subprocess.CompletedProcess[str]:
        usual = [f"DSN_SEQUENCER_URL={self.rollup.url}", f"DSN_AFTER={self.rollup.index}", "DSN_TIMEOUT=2m"]
        done = subprocess.run(["env", *usual, self.dsn, name, *words], stdout=stdout, stderr=subprocess.PIPE,
                              text=True, check=False)
        check(done.returncode == code, f"dsn {name} {words}: exit {done.returncode}: {done.stderr}")
        return done

    def prints(self, words: str, *lines: str) -> None:
        done = self.run(*words.split(" "))
        check(done.stdout.splitlines() == list(lines) and not done.stderr, f"dsn {words}: {done}")

    def fails(self, words: str, code: int, text: str) -> None:
        done = self.run(*words.split(" "), code=code)
        check(not done.stdout and done.stderr.count("\n") == 1 and text in done.stderr, f"dsn {words}: {done}")
        is_wrong_argument = code == 2 and "--rollup" not in words
        check(not (is_wrong_argument and "--sequencer-url" in done.stderr), f"the URL is blamed: {done.stderr}")


def dsn_state(dsn: Command) -> None:
    dsn.rollup.write({"/state/app/n": b"\0\1\0", "/state/app/n/zero": b"\0", "/state/app/n/word": b"\xff" * 32,
                      "/state/app/n/long": b"\1" * 33, "/state/app/n/text": "ë\x1b[2J\x9b".encode()})
    dsn.prints("state /state/app/n", "000100")
    dsn.prints("state --final --as number /state/app/n", "256")
    dsn.prints("state --as number /state/app/n/zero", "0")
    dsn.prints("state --as number /state/app/n/word", str(2**256 - 1))
    dsn.prints("state --as text /state/app/n/text", "ë\\x1b[2J\\x9b")
    dsn.prints("state --list /state/app/n",
               *(f"/state/app/n{name}" for name in ("", "/long", "/text", "/word", "/zero")))
    check("/state" in dsn.run("state", "--list", "/").stdout.split(), "the paths under the root")
    for flag, finality in ("--final", "final"), ("--no-final", "optimistic"):
        answer = json.loads(dsn.run("state", "--json", flag, "/state/app/n").stdout)
        check((answer["finality"], answer["value"]) == (finality, "000100"), f"{answer}")
    with open("/dev/full", "wb") as full_disk:
        check("standard output" in dsn.run("state", "/state/app/n", code=3, stdout=full_disk).stderr, "a failed write")
    dsn.fails("state /state/app/absent", 1, "no value")
    dsn.fails("state --list /state/app/absent", 1, "nothing is there")
    dsn.fails("state --as number /state/app/n/long", 2, "33 bytes")
    dsn.fails("state --list --final /state", 2, "--final")
    dsn.fails("state count", 2, "begins with /")
    dsn.fails("state /state/app/n&final=true", 2, "path")
    dsn.fails("state /" + "a" * 5000, 2, "expected fewer than 4096")
    dsn.fails("state /state/app/n --rollup sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf", 2, "serves the rollup")
    dsn.fails("state /state/app/n --after 99999 --timeout 200ms", 3, "--sequencer-url")
    dsn.rollup.write({"/state/app/n": None})
    step("dsn state prints values and paths, and tells a missing value from a missing answer")


def dsn_table(dsn: Command) -> None:
    rng = random.Random(0)
    scores = {stored(key): points.to_bytes(2, "big")
              for key, points in {("a&=+", -5): 7, ("ë", 1): 300, ("ë", 2): 0, ("\x1b", 3): 1}.items()}
    paid = {n.to_bytes(2, "big"): (n * 500_000).to_bytes(8, "big") + bytes([n % 2]) for n in range(1200)}
    dsn.rollup.write({"/tables": LIST + b"paid|id: u16|sum: tez, odd: bool\n", OLD: None,
                      **table_writes("score", table_values(scores, 12, 2, rng)),
                      **table_writes("paid", table_values(paid, 2, 9, rng))})
    dsn.prints("table",
               "table  rows  key                     value",
               "score  4     team: text4, rank: i64  points: u16",
               "flags  0     id: u16",
               "none   0     id: u16",
               "paid   1200  id: u16                 sum: tez, odd: bool")
    heading = "team  rank  points"
    dsn.prints("table score", heading, "\\x1b  3     1", "a&=+  -5    7", "ë     1     300", "ë     2     0")
    dsn.prints("table score a&=+,-5 --final", heading, "a&=+  -5    7")
    dsn.prints("table score --key-prefix ë --descending", heading, "ë     2     0", "ë     1     300")
    dsn.prints("table paid --low 3 --high 4", "id  sum      odd", "3   1.5 tez  true", "4   2 tez    false")
    dsn.prints("table none", "id")
    for flags, count, has_more in ([], 100, True), (["--limit=1100"], 1100, True), (["--limit=5000"], 1200, False):
        done = dsn.run("table", "paid", "--json", *flags)
        ids = [row["key"]["id"] for row in json.loads(done.stdout)["rows"]]
        check(ids == list(range(count)) and ("--limit" in done.stderr) == has_more, f"{flags}: {ids} {done.stderr}")
    dsn.fails("table score ë,3", 1, "no row has the key")
    dsn.fails("table score ë", 2, "field rank")
    dsn.fails("table scores", 2, "one of: score, flags, none, paid")
    dsn.rollup.write({"/state/tables/paid/head": b"\2"})
    dsn.fails("table paid 1", 3, "--sequencer-url")
    dsn.rollup.write({"/tables": None, "/state/tables": None})
    dsn.fails("table", 1, "has no tables")
    step("dsn table lists tables, and prints rows in columns and across pages")


def dsn_table_in_a_terminal(dsn: Command) -> None:
    zeros, never = "tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU", 2**64 - 1
    lots = {bytes([n]): bytes(21) + bytes([n // 3]) + ms.to_bytes(8, "big") + zeros.encode()
            for n, ms in enumerate([0, 1798943435028, never, 1])}
    dsn.rollup.write({"/tables": LIST + b"lot|id: u8|bidder: address, ends: time, note: text36\n",
                      **table_writes("lot", table_values(lots, 1, 66, random.Random(1)))})
    piped = [line.split() for line in dsn.run("table", "lot").stdout.splitlines()[1:]]
    check([row[1:3] for row in piped[:3]] == [[zeros, "0"], [zeros, "1798943435028"], [zeros, str(never)]], f"{piped}")
    screen, terminal = pty.openpty()
    dsn.run("table", "lot", stdout=terminal)
    os.close(terminal)
    with open(screen, encoding="utf-8") as lines:
        shown = [" ".join(lines.readline().split()) for _ in range(5)][1:]
    check(shown == [f"0 none 0 {zeros}", f"1 none 2027-01-03 02:30:35.028 UTC {zeros}", f"2 none {never} {zeros}",
                    f"3 {piped[3][1]} 1970-01-01 00:00:00.001 UTC {zeros}"], f"{shown}")
    dsn.rollup.write({"/tables": None, "/state/tables": None})
    step("only a terminal gets dates, and none for an address of zeros")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Any]) -> None:
    def start(name: str, block_time: str) -> Dev:
        clusters.append(dev := Dev([args.build / "cli/dsn"], directory / f"{name}.log", "--data-dir", directory / name,
                                   "--nodes", "1", "--block-time", block_time,
                                   "--kernel", args.build / "tests/sequencer/kernel_any_state.wasm"))
        return dev.ready()

    pages_share_what_they_fetch(start("slow", "1m"))
    dev = start("dev", "100ms")
    rollup = Rollup(dev.url)
    sizes = [(300, 150), (200, 0), (0, 60), (0, 0), (3, 2), (500, 10)]
    for seed, (paged, old) in enumerate(short_or_full(sizes[:2], sizes * 2)):
        against_the_model(rollup, seed, paged, old)
    bad_requests(rollup)
    guesses_for_final(dev.url, f"http://127.0.0.1:{dev.base + 2}")
    final_reads_are_bounded(rollup)
    a_final_page_has_one_block(rollup)
    long_lists(rollup, dev.base, dev.base + 2)
    dsn_state(Command(rollup, args.build))
    dsn_table(Command(rollup, args.build))
    dsn_table_in_a_terminal(Command(rollup, args.build))
    damage_is_an_error(rollup)
    dev.stop()


if __name__ == "__main__":
    main(__doc__, test)
