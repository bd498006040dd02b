#!/usr/bin/env python3
"""test_stubs.py FOLDER [TEST...]: both clients read tables from stub servers. The golden vectors of fields, rows that
have not moved, damaged pages, and servers that are stale or foreign. FOLDER gets the JavaScript client."""

import http.server
import json
import pathlib
import random
import struct
import sys
import threading
import urllib.parse
from decimal import Decimal

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.table_clients import Failed, JavaScript, Python, fails
from tests.clients.tables.model import Model, compare
from tests.lib.harness import ROOT, check, step
from tests.lib.short import short_or_full
from tests.lib.table_pages import page, table_values

import dsn  # isort: skip

CALLS = json.loads((ROOT / "tests/golden/wallet_calls_v1.json").read_text())
ROLLUP, CALL = CALLS["rollup"], CALLS["calls"][0]
OTHER_ROLLUP = "sr1" + "1" * 33
BALANCES = "balance|account: address|balance: tez|old.1"
NOT_FOUND = 404, {"code": "not_found", "message": "there is nothing at this path"}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((url.path, query))
        status, answer = self.server.answer(url.path, query)
        body = b"" if answer == b"" else json.dumps(answer).encode()
        self.send_response(status)
        if self.server.rollup:
            self.send_header("DSN-Rollup", self.server.rollup)
        if self.server.history:
            self.send_header("DSN-History", self.server.history)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_):
        pass


class Stub(http.server.HTTPServer):
    history = None

    def __init__(self, rollup):
        super().__init__(("127.0.0.1", 0), Handler)
        self.rollup, self.requests, self.url = rollup, [], f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Api(Stub):
    """Each route gives its answers in order, and repeats the last."""

    def __init__(self, routes, rollup=ROLLUP):
        super().__init__(rollup)
        self.routes = {"/v1/rollup": [{"address": ROLLUP}], "/readyz": ["ready"]} | routes

    def answer(self, path, query):
        answers = self.routes.get(query.get("path", path), [NOT_FOUND])
        answer = answers.pop(0) if len(answers) > 1 else answers[0]
        return answer if isinstance(answer, tuple) else (200, answer)


class Node(Stub):
    """`blocks` has the storage by a block's hash. The last one is the head, and the first one is final."""

    def __init__(self, storage, rollup=ROLLUP):
        super().__init__(rollup)
        self.blocks, self.lists_keys, self.on_value = {"B1": storage}, True, lambda: None

    def answer(self, path, query):
        block, _, rest = path.removeprefix("/global/block/").partition("/")
        if path == "/global/smart_rollup_address":
            return 200, self.rollup
        if rest == "hash":
            return 200, list(self.blocks)[{"head": -1, "finalized": 0}[block]]
        self.on_value()
        if block not in self.blocks:
            return 500, [{"kind": "temporary", "id": "failure", "msg": "unknown block"}]
        storage, key = self.blocks[block], query["key"]
        if rest.endswith("/subkeys"):
            names = [name.removeprefix(key + "/") for name in storage if name.startswith(key + "/")]
            return (200, names) if self.lists_keys else (403, b"")
        return 200, storage[key].hex() if key in storage else None


def storage_of(line, rows, ids=(), index=1):
    storage = {"/index": index.to_bytes(8, "big"), "/tables": f"dsn-tables 1\n{line}\n".encode()}
    for key, value in list(rows.items())[:1]:
        values = table_values(rows | dict.fromkeys(ids, bytes(4)), len(key), len(value), random.Random(index))
        storage |= {f"/state/tables/{line.split('|')[0]}/{name}": values[name] for name in values}
    return storage


def balances(rng, count, old_share=0.0, index=1):
    """A model and its storage."""
    model, rows, old = Model("balance"), {}, {}
    for i in range(count + 5):
        stored, mutez = b"\0\0" + rng.randbytes(20), rng.getrandbits(64)
        key = {"account": dsn.address_text(stored)}
        if i < 5:
            model.absent.append((stored, key))
        else:
            model.rows[stored] = {"key": key, "value": {"balance": mutez}}
            (old if rng.random() < old_share else rows)[stored] = mutez.to_bytes(8, "big")
    ids = [stored + rng.randbytes(20) for stored in [model.absent[0][0], *list(model.rows)[:2]] for _ in range(12)]
    return model, storage_of(BALANCES, rows, ids, index) | {f"/state/app/old.1/{key.hex()}": old[key] for key in old}


def listing(types, preblock=1, name="t"):
    return {"preblock": preblock, "finality": "optimistic",
            "tables": [{"name": name, "key": types, "value": types, "rows": None}]}


def rows_of(*rows, cursor=None, preblock=1):
    return {"preblock": preblock, "finality": "optimistic", "next": cursor,
            "rows": [{"key": row, "value": row} for row in rows]}


def native(declared, said):
    if declared == "bool" or declared.startswith(("text", "address", "token")):
        return said
    return bytes.fromhex(said) if declared.startswith("bytes") else Decimal(said) if "." in declared else int(said)


def test_golden_vectors(driver):
    node, api = Node({}), Api({})
    on_node = driver.open("NodeReader", node.url).table("t")
    for case in json.loads((ROOT / "tests/golden/table_rows_v1.json").read_text())["cases"]:
        for vector in case["rows"]:
            stored = bytes.fromhex(vector["stored"])
            fields = {field["name"]: native(field["type"], vector["json"][field["name"]]) for field in case["types"]}
            row = {"key": fields, "value": fields}
            node.blocks["B1"] = storage_of(f"t|{case['fields']}|{case['fields']}", {stored: stored})
            api.routes |= {"/v1/tables": [listing(case["types"])], "/v1/tables/t": [rows_of(vector["json"])]}
            for table in on_node, driver.open("Rollup", api.url).table("t"):
                driver.expect(table.scan(), [row], vector)
                if vector["text"] is not None:
                    driver.expect(table.get(fields), row, vector)
            if vector["text"] is not None:
                texts = [said if isinstance(said, str) else json.dumps(said) for said in vector["json"].values()]
                check(json.loads(api.requests[-1][1]["key"]) == texts, f"{vector}: asked for {api.requests[-1]}")


def test_wrong_keys(driver):
    line = "t|n: u8, price: i64.2, name: text3, raw: bytes2, flag: bool, owner: address|"
    table = driver.open("NodeReader", Node(storage_of(line, {})).url).table("t")
    good = [255, Decimal("-1.500"), "abc", b"ab", True, CALL["sender"]]
    driver.expect(table.get(good), None, "a good key")
    for at, name, values in ((0, "n", [256, -1, 1.5, True, None, Decimal("0.5"), Decimal("NaN"), Decimal("1e99")]),
                             (1, "price", [Decimal("0.001"), 0.1, 2**63, "x"]), (2, "name", ["abcd", "ëë", "a\0", 1]),
                             (3, "raw", [b"a", "6162"]), (4, "flag", [1, "true"]),
                             (5, "owner", [CALL["sender"][:-1], b"a"])):
        for value in values:
            fails("argument", f"{name}: expected", table.get, [*good[:at], value, *good[at + 1:]])
    fails("argument", "all fields of n, price, name", table.get, good[:5])
    fails("argument", "the first fields of n, price, name", table.page, low=[*good, 1])
    fails("argument", "n is missing", table.page, prefix={"price": 1})
    for options in {"limit": 0}, {"limit": 1001}, {"cursor": "x"}, {"cursor": "00"}, {"start": 1}, {"after": -1}:
        fails("argument", next(iter(options)), table.page, **options)


def test_cursors_of_all_releases_are_read(driver):
    golden = pathlib.Path(__file__).parents[2] / "golden/table_cursors_v2.txt"
    _, key, cursor = golden.read_text().splitlines()[0].split()
    rows = {bytes.fromhex(key): b"\1", b"\xff" * 4: b"\2"}
    lines = "short|id: u32|n: u8\ntwin|id: u32|\nlonger|id: u64|"
    client = driver.open("NodeReader", Node(storage_of(lines, rows)).url)
    driver.expect(client.table("short").page(limit=1)["cursor"], key, "the cursor")
    for given in cursor, key:
        driver.expect([row["value"] for row in client.table("short").page(cursor=given)["rows"]], [{"n": 2}], given)
    fails("argument", "cursor", client.table("twin").page, cursor=cursor)
    fails("argument", "cursor", client.table("longer").page, cursor=key)
    driver.expect(client.table("longer").page(cursor=cursor)["rows"], [], "a key that looks like another's cursor")


def test_a_cursor_and_an_index_name_their_chain(driver):
    """The stub ignores the query, as a proxy may, so the client must notice by itself."""
    _, key, cursor = (ROOT / "tests/golden/table_cursors_v3.txt").read_text().split()
    api = Api({"/v1/tables": [listing([{"name": "id", "type": "u32"}])], "/v1/tables/t": [rows_of(cursor=key)],
               "/a": [{"preblock": 1, "finality": "final", "value": None}]})
    api.history = history = cursor.partition(".")[2]
    first = driver.open("Rollup", api.url).table("t").page()
    driver.expect([first["cursor"], first["history"]], [cursor, history], "the first page")
    api.routes["/v1/tables/t"] = [rows_of()]
    client = driver.open("Rollup", api.url)
    reads = (lambda: client.table("t").page(cursor=cursor), lambda: client.table("t").scan(after=1, history=history),
             lambda: client.state("/a", after=1, history=history))
    for read in reads:
        read()
        check(api.requests[-1][1]["history"] == history, api.requests[-1])
    api.history = history + "1"
    driver.expect(client.state("/a")["history"], api.history, "a read that names no chain")
    for read in reads:
        fails("wrong_chain", "has changed", read)
    rows = {bytes([n, 2, 3, 4]): b"\1" for n in (1, 2, 3)}
    table = driver.open("NodeReader", Node(storage_of("t|id: u32|n: u8", rows)).url).table("t")
    driver.expect(table.page(cursor=cursor, limit=1)["cursor"], f"02020304.{history}", "a node passes the history on")
    fails("argument", "history", table.page, history=history)


def test_rows_that_move(driver):
    rng = random.Random(2)
    for old_share in 1.0, 0.5:
        model, storage = balances(rng, 40, old_share)
        storage |= {"/state/app/old.1/name": b"x", "/state/app/old.1/0001": b"x"}  # no keys of this table
        client = driver.open("NodeReader", (node := Node(storage)).url)
        compare(driver, client, model, rng, short_or_full(3, 40))
        check(client.tables()[0]["rows"] is None, "the head does not count old values")
    moved = next(key for key in model.rows if f"/state/app/old.1/{key.hex()}" not in storage)
    node.lists_keys = False
    for row in list(model.rows.values())[:8]:
        driver.expect(client.stateU64("old.1", row["key"]["account"]), row["value"]["balance"], "the old path")
        driver.expect(client.table("balance").get(row["key"]), row, "a row on a node that lists no keys")
    driver.expect(client.stateU64("old.1", model.absent[0][1]["account"]), 0, "an account with only ids")
    driver.expect(client.stateU64("balance", dsn.address_text(moved)), 0, "the table's own name is no old path")
    fails("no_subkeys", "ACL", client.table("balance").scan)
    fails("no_subkeys", "ACL", client.table("balance").count)
    check(client.tables()[0]["rows"] is None, "the number of rows is unknown")

    node.lists_keys, storage[f"/state/app/old.1/{moved.hex()}"] = True, bytes(8)
    for descending in False, True:
        driver.expect(client.table("balance").scan(descending=descending), model.select(descending=descending),
                      "a row hides its old value")
    storage[f"/state/app/old.1/{model.absent[0][0].hex()}"] = bytes(7)
    fails("bad_table", "expected 8 bytes", client.table("balance").get, model.absent[0][1])


def test_rows_that_have_all_moved(driver):
    rng = random.Random(5)
    model, storage = balances(rng, 20)
    node = Node(storage | {"/tables": f"dsn-tables 1\n{BALANCES}|moved\n".encode()})
    node.lists_keys = False
    client, row = driver.open("NodeReader", node.url), next(iter(model.rows.values()))
    compare(driver, client, model, rng, 1)
    check(client.tables()[0]["rows"] == 20, "the head counts every row")
    driver.expect(client.stateU64("old.1", row["key"]["account"]), row["value"]["balance"], "the old path")
    node.blocks["B1"]["/tables"] = f"dsn-tables 1\n{BALANCES}|moving\n".encode()
    fails("bad_table", "/tables", client.tables)


def test_blocks(driver):
    """The second block has the same rows and later ones, in other pages."""
    first, storage = balances(random.Random(3), 120)
    second, later = balances(random.Random(3), 150, index=2)
    node = Node(storage)
    table = driver.open("NodeReader", node.url).table("balance")
    node.on_value = lambda: node.blocks.update(B2=later)
    driver.expect(table.scan(page_size=7), first.select(), "a scan stays in its block")
    driver.expect([table.count(), table.count(final=True)], [150, 120], "the head and the finalized block")
    fails("Unreachable", "expected 2 or later", table.count, final=True, after=2, wait=0)

    node.blocks, node.requests = {"B1": storage}, []
    node.on_value = lambda: len(node.requests) > 14 and setattr(node, "blocks", {"B2": later})
    found = table.scan(page_size=7)
    joined = [first.select()[:n] + second.select(low=sorted(first.rows)[n - 1])[1:] for n in range(7, 120, 7)]
    check(len(found) > 120 and found in joined, "a scan goes on in a later block when its own is gone")

    foreign = Node(storage, OTHER_ROLLUP)
    both = driver.open("NodeReader", foreign.url, node.url, address=ROLLUP)
    driver.expect(both.table("balance").count(), 150, "the next node")
    fails("wrong_rollup", OTHER_ROLLUP, driver.open("NodeReader", foreign.url, address=ROLLUP).tables)
    fails("argument", "path", driver.open("NodeReader", node.url).state, "/a&key=/b")


def test_damaged_pages(driver):
    rng, folder = random.Random(4), "/state/tables/balance"
    model, storage = balances(rng, 30)
    table = driver.open("NodeReader", (node := Node(storage)).url).table("balance")

    def head(height, version=1, key_bytes=22):
        return {f"{folder}/head": struct.pack("<BBBBIQ24x", version, key_bytes, 8, height, 0, 2**63)}

    def branch_to(number, keys):
        return page([(key, (2 * number + 1).to_bytes(3, "little")) for key in keys], False)

    # The first two would have 200^10 leaves.
    fan = [b"", *(bytes([i]) for i in range(1, 200))]
    chain = {f"{folder}/b{n}": branch_to((n + 1) % 10, fan) for n in range(10)}
    cycle = {f"{folder}/b0": branch_to(0, fan)}
    twice = {f"{folder}/b0": branch_to(0, [b"", b"\xff"]), f"{folder}/l0": page([(bytes(22), bytes(8))], True)}
    no_rows = {f"{folder}/l0": page([(bytes(42), bytes(4))], True)}
    falling = {f"{folder}/l0": page([(b"\1" * 22, bytes(8)), (bytes(22), bytes(8))], True)}
    for damage in (head(10) | chain, head(10) | cycle, head(1) | twice, head(1) | cycle | no_rows, head(0) | falling,
                   head(11), head(0, version=2), head(0, key_bytes=21), head(0) | {f"{folder}/l0": b"\xff"},
                   {"/tables": b"dsn-tables 2\n"}, {"/tables": b"dsn-tables 1\nbalance|a: f64|\n"},
                   {"/tables": b"dsn-tables 1\nbalance|a: u8||../x?y\n"}):
        node.blocks, node.requests = {"B1": storage | damage}, []
        fails("bad_table", "/tables", table.scan)
        check(len(node.requests) < 20, f"{len(node.requests)} requests")

    refused = 0
    for _ in range(short_or_full(25, 500)):
        path = rng.choice([path for path in storage if path.startswith(folder)])
        value = bytearray(storage[path])
        value[rng.randrange(min(len(value), 100))] = rng.randrange(256)
        node.blocks = {"B1": storage | {path: bytes(value)}}
        try:
            check(len(table.scan(descending=rng.random() < 0.5)) <= len(model.rows), f"{path}: {value.hex()}")
        except Failed as failure:
            check(failure.code == "bad_table", f"{path}: {value.hex()}: {failure}")
            refused += 1
    check(refused > 0, "no damage was found")


def test_a_missing_value_is_no_zero_if_the_server_names_no_rollup(driver):
    path = f"/state/app/old.1/{CALL['sender_bytes']}"
    missing = {"preblock": 1, "finality": "optimistic", "value": None}
    unnamed, named = Api({path: [missing]}, rollup=None), Api({path: [missing | {"value": "00" * 7 + "05"}]})
    fails("no_rollup", "lacks the header", driver.open("Rollup", unnamed.url).stateU64, "old.1", CALL["sender"])
    driver.expect(driver.open("Rollup", unnamed.url, named.url).stateU64("old.1", CALL["sender"]), 5, "the next server")


def test_fresh_answers(driver):
    types = [{"name": "a", "type": "u64"}]
    outcome = dict.fromkeys(["reason", "position", "hash", "item", "sender", "action", "deposit"]) | {
        "id": CALL["hash"], "kind": "transaction", "status": "applied", "cause": "none", "finality": "optimistic",
        "preblock": 7, "fee": "1", "steps": 1, "events": [], "debug": [], "withdrawals": [], "truncated": False}
    api = Api({f"/v1/outcomes/{CALL['hash']}": [outcome], "/v1/tables": [listing(types, 7)],
               "/v1/tables/t": [rows_of({"a": "9"}, preblock=6), rows_of({"a": "1"}, cursor="01", preblock=8),
                                rows_of(cursor="02", preblock=9), rows_of({"a": "3"}, preblock=9)]})
    client = driver.open("Rollup", api.url)
    table = client.table("t")
    client.outcome(CALL["hash"])
    driver.expect([row["key"]["a"] for row in table.scan()], [1, 3], "a stale page and an empty one")
    asked = [(query["after"], query.get("cursor")) for path, query in api.requests if path == "/v1/tables/t"]
    check(asked == [("7", None), ("7", None), ("8", "01"), ("9", "02")], asked)
    driver.expect(table.count(), 1, "rows are counted if the list lacks their number")
    api.requests.clear()
    table.get(3)
    check(len(api.requests) == 1, f"the types are reused: {api.requests}")
    fails("Unreachable", "", table.get, 3, final=True, wait=0)
    fails("Unreachable", "asked for", table.get, 4, wait=0)
    api.routes["/v1/tables/t"] = [rows_of(cursor="01", preblock=9)]
    fails("Unreachable", "cursor", table.scan, wait=0)

    # A new kernel adds decimals, and then renames the field.
    table.page()
    api.routes |= {"/v1/tables": [listing([{"name": "a", "type": "u64.2"}], 9)],
                   "/v1/tables/t": [rows_of({"a": "0.03"}, preblock=9)]}
    driver.expect(table.scan()[0]["value"], {"a": Decimal("0.03")}, "new decimals")
    api.routes |= {"/v1/tables": [listing([{"name": "b", "type": "u64"}], 9)],
                   "/v1/tables/t": [rows_of({"b": "3"}, preblock=9)]}
    driver.expect(table.field({"b": 3}, "b"), 3, "a new name")


def main(folder, chosen):
    javascript = JavaScript(folder)
    try:
        for name, test in globals().items():
            if name in chosen or (not chosen and name.startswith("test_")):
                test(Python())
                test(javascript)
                step(name)
    finally:
        javascript.close()


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]).resolve(), sys.argv[2:])
