#!/usr/bin/env python3
"""Every endpoint of the sequencer, with good and bad input, on a bare machine: both mocks, so real certificates and
the real kernel, and nothing else running."""

import contextlib
import http.client
import http.server
import json
import pathlib
import re
import signal
import socket
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import check, main, step, until
from tests.lib.sequencer import Sequencer, digest
from tests.lib.web import request

TOO_LARGE = 256 * 1024 + 1


def expect_error(world, path, code, body=None, method=None, name=None):
    got, text, kind = world.ask(path, body, method)
    check(got == code, f"{method or ''} {path} {str(body)[:60]}: {got}, not {code}: {text[:200]}")
    check(kind and kind.startswith("application/json"), f"{path}: error of type {kind}")
    error = json.loads(text)
    check(set(error) == {"code", "message"} and error["message"], f"{path}: {error}")
    check(name is None or error["code"] == name, f"{path}: {error}, not {name}")


def transactions(world):
    code, text, _ = world.ask("/operations", {"data": "0aFF"})
    check((code, text) == (200, "Operation submitted"), f"/operations: {code} {text}")
    code, text, kind = world.ask("/broadcast", {"data": "01" * 1000})
    check((code, json.loads(text)) == (200, "OK") and kind.startswith("application/json"), f"/broadcast: {text}")
    for path in ("/broadcast", "/operations"):
        code, text, _ = world.ask(path, {"data": "0x0aFF"})
        check(code == 200, f"{path} with 0x: {code} {text}")
        expect_error(world, path, 400, {"data": "0x"}, name="bad_transaction")
        expect_error(world, path, 400, {"data": "0g"}, name="bad_hex")
        expect_error(world, path, 400, {"data": "012"}, name="bad_hex")
        expect_error(world, path, 400, {"data": ""}, name="bad_transaction")
        expect_error(world, path, 400, {"data": 7}, name="bad_request")
        expect_error(world, path, 400, {"dada": "00"}, name="bad_request")
        expect_error(world, path, 400, ["00"], name="bad_request")
        expect_error(world, path, 400, b"{")
        expect_error(world, path, 400, b'\xef\xbb\xbf{"data": "0g"}', name="bad_hex")
        expect_error(world, path, 413, {"data": "00" * TOO_LARGE})
        expect_error(world, path, 413, {"data": "00" * (TOO_LARGE + 10000)})
        expect_error(world, path, 405, method="GET")
    world.broadcast(bytes(TOO_LARGE - 1))
    sent = world.json("/v1/transactions", b"as it is")
    check(sent["hash"] == digest(b"as it is").hex() and world.preblocks()[sent["preblock"] - 1][2] == [b"as it is"], f"{sent}")
    expect_error(world, "/v1/transactions", 400, b"", name="bad_transaction")
    step("/broadcast, /operations, /v1/transactions")


def json_rpc(world):
    index = world.call("sequencer_append", "c0ffee")
    check(world.call("sequencer_info")["count"] >= index, "sequencer_info counts it")
    items = world.call("sequencer_read", index, index)
    check([i["index"] for i in items] == [index] and items[0]["transactions"] == ["c0ffee"], f"read: {items}")
    check(world.call("sequencer_get", index, index) == items, "the second name of the method")
    check(world.call("sequencer_read", index + 1, index + 9) == [], "nothing beyond the last")
    index = world.call("sequencer_append", "0xdecade")
    check(world.call("sequencer_read", index, index)[0]["transactions"] == ["decade"], "hex behind 0x")
    named = world.json("/", {"jsonrpc": "2.0", "id": "a", "method": "sequencer_append", "params": {"data": "0102"}})
    check(named == {"jsonrpc": "2.0", "id": "a", "result": index + 1}, f"by name: {named}")
    items = world.call("sequencer_read", 1, index + 1)
    check([i["index"] for i in items] == list(range(1, index + 2)), "read from 1 on")

    def error(body):
        code, text, _ = world.ask("/", body)
        check(code == 200, f"{body}: {code} {text}")
        answer = json.loads(text)
        check(set(answer) == {"jsonrpc", "error", "id"}, f"{body}: {answer}")
        return answer["error"]["code"], answer["id"]

    good = {"jsonrpc": "2.0", "id": 1, "method": "sequencer_read", "params": [1, 1]}
    check(error(b"{") == (-32700, None), "not JSON")
    check(error(b"\xef\xbb\xbf7") == (-32600, None), "a byte order mark")
    for number in 2**63 - 1, 2**63, -2**63 - 1, 10**40, str(2**63):
        check(error(dict(good, id=number, params=[2**64, 2**64])) == (-32602, number), f"the id {number}")
    batch = [{"jsonrpc": "2.0", "method": "sequencer_info", "id": each} for each in (2**64 - 1, f'\\"{2**64}', 1e30)]
    check([answer["id"] for answer in json.loads(world.ask("/", batch)[1]) if "result" in answer] ==
          [each["id"] for each in batch], "long ids in a batch")
    check(error(b'{"id": 18446744073709551615,') == (-32700, None), "a long id before a fault")
    check(error([]) == (-32600, None), "empty batch")
    check(error(7) == (-32600, None), "a number")
    check(error(dict(good, jsonrpc="1.0")) == (-32600, 1), "another version")
    check(error(dict(good, id={})) == (-32600, None), "an object as id")
    check(error(dict(good, params=3)) == (-32600, 1), "a number as parameters")
    check(error(dict(good, method="eth_call")) == (-32601, 1), "another method")
    for parameters in ([], [1], [0, 1], [2, 1], ["1", "2"], [1.5, 2], {"from": 1}):
        check(error(dict(good, params=parameters)) == (-32602, 1), f"read {parameters}")
    for parameters in ([], [1], ["0"], ["0g00"], {"hex": "00"}):
        check(error(dict(good, method="sequencer_append", params=parameters)) == (-32602, 1), f"append {parameters}")
    for data in ("", "00" * TOO_LARGE):
        check(error(dict(good, method="sequencer_append", params=[data])) == (-32001, 1), "bad transaction")
    batch = world.json("/", [good, {"jsonrpc": "2.0", "method": "sequencer_info"}, 1])
    check(len(batch) == 2 and sorted(a["id"] or 0 for a in batch) == [0, 1], f"batch: {batch}")
    full = json.loads(world.ask("/", [good] * 32)[1])
    check([len(answer.get("result", [])) for answer in full] == [1] * 32, f"a full batch of reads: {full[0]}")
    appends = [dict(good, method="sequencer_append", params=["00" * 100_000])] * 3
    for path, body, limit in ("/", appends, 528_384), ("/v1/transactions", bytes(TOO_LARGE), 262_144):
        code, text, _ = world.ask(path, body)
        check(code == 413 and f"at most {limit} bytes" in text, f"{path}: {code} {text}")
    check(error([good] * 33) == (-32600, None), "a batch over the limit")
    code, text, _ = world.ask("/", {"jsonrpc": "2.0", "method": "sequencer_append", "params": ["0909"]})
    check((code, text) == (204, ""), f"notification: {code} {text}")
    until(lambda: world.preblocks()[-1][2] == [b"\x09\x09"], 20, "the notification was heeded")
    step("JSON-RPC")


def state(world):
    preblocks = world.preblocks()
    last = preblocks[-1][0]
    world.applied(last)
    for path, value in (("/index", last.to_bytes(8, "big").hex()), ("/digest", preblocks[-1][1])):
        code, text, kind = world.ask(f"/state/value?path={path}")
        check((code, text) == (200, value) and kind.startswith("text/plain"), f"{path}: {code} {text}")
    names = world.json("/state/subkeys?path=/")
    check({"index", "digest", "state", "blocks"} <= set(names), f"subkeys of /: {names}")
    check(world.json("/state/subkeys?path=/accepted") == ["", "digest"], "a value with children")
    check(world.json("/state/subkeys?path=/no/such") == [], "no children")
    expect_error(world, "/state/value?path=/no/such", 404, name="not_found")
    expect_error(world, "/state/value?path=/", 404, name="not_found")
    for where in ("value", "subkeys"):
        expect_error(world, f"/state/{where}", 400, name="bad_request")
        for path in ("index", "/a//b", "/a/", "/%20", "/" + "a" * 300):
            expect_error(world, f"/state/{where}?path={path}", 400, name="bad_path")
    for index, _, transactions_of in preblocks:
        expected = [digest(t).hex() for t in transactions_of]
        check(world.json(f"/blocks/{index}") == expected, f"/blocks/{index}")
    expect_error(world, f"/blocks/{last + 1}", 404, name="not_found")
    expect_error(world, "/blocks/0", 404)
    for level in ("x", "-1", "1x", "18446744073709551616"):
        expect_error(world, f"/blocks/{level}", 400, name="bad_request")
    check(world.json("/head") == last + 1, "/head")
    committee = json.loads((world.directory / "mock/committee.json").read_text())
    check(world.json("/authorities/0") == [a["key"] for a in committee["authorities"]], "/authorities/0")
    expect_error(world, "/authorities/1", 404, name="not_found")
    expect_error(world, "/authorities/one", 400, name="bad_request")
    step("/state, /blocks, /head, /authorities")


def health(world):
    check(world.ask("/healthz")[:2] == (200, "ok"), "/healthz")
    check(world.ask("/readyz")[:2] == (200, "ready"), "/readyz")
    text = world.ask("/metrics")[1]
    values = {}
    for line in text.splitlines():
        check(re.fullmatch(r"# HELP \w+ .+\.|# TYPE \w+ (gauge|counter)|\w+(\{(,?\w+=\"[\w.]+\")+\})? [-+.e\d]+", line), f"/metrics: {line!r}")
        if not line.startswith("#"):
            values[line.split()[0]] = float(line.split()[1])
    status = world.status_now()
    check(values["dsn_sequencer_applied_index"] == status["applied_index"] > 0, "/metrics and /status agree")
    check(values["dsn_sequencer_messages_posted_again_total"] == 0, "nothing was posted twice")
    waits = [name for name in values if name.startswith("dsn_sequencer_waits_for{")]
    check(sum(values[name] for name in waits) == 1 < len(waits), f"it waits for one thing at a time: {waits}")
    expect_error(world, "/nothing", 404)
    expect_error(world, "/head", 405, method="POST", body={})
    step("/healthz, /readyz, /metrics, /status")


class Behind(http.server.BaseHTTPRequestHandler):
    """A rollup node that says that L1 is `levels` further; all else is the true one's. No stream: heads are polled. And the L1
    node, as far as balances go."""
    port, levels, posts = 0, 0, 0
    balances = {"tz1rich": "7500000", "tz1poor": "2500000"}
    guests, released = 0, threading.Event()  # questions for block 999, which wait for this

    def do_GET(self, body=None):
        if self.path.endswith("/blocks/999"):
            Behind.guests += 1
            Behind.released.wait()
        if self.path.startswith("/global/monitor"):
            code, text = 404, "[]"
        elif self.path.startswith("/chains/main/blocks/head/context/contracts/"):
            code, text = 200, json.dumps(self.balances.get(self.path.split("/")[-2]))
        else:
            code, text, _ = request(f"http://127.0.0.1:{Behind.port}{self.path}", body)
        if self.path == "/health" and code == 200:
            text = json.dumps({**json.loads(text), "l1": {"connection": "connected", "blocks_late": Behind.levels}})
        self.send_response(code or 502)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_POST(self):
        Behind.posts += 1
        self.do_GET(self.rfile.read(int(self.headers["Content-Length"])))

    def log_message(self, *_):
        pass


def behind_l1(world, directory, clusters, build):
    """While the rollup node catches up, what it does not show may be on L1 already: nothing is posted."""
    other = Sequencer(directory / "behind", build)
    clusters.append(other)
    other.directory.mkdir()
    other.start_sequencer("--mock-rollup")
    other.ready()
    other.sequencer.signal(signal.SIGTERM)
    check(other.sequencer.wait(5) == 0, f"SIGTERM: {other.sequencer.tail()}")
    other.start_rollup("--block-time", "200ms")
    Behind.port, Behind.levels = other.rollup_port, 40
    proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Behind)
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{proxy.server_port}"
    other.start_sequencer("--rollup-node-url", url, "--l1-node-url", url, "--fee-accounts", "tz1rich,tz1poor,tz1none")
    until(lambda: "behind L1" in other.ask("/readyz")[1], 30, lambda: f"/readyz says it: {other.ask('/readyz')}")
    until(lambda: other.status_now()["balance_tez"] == 2.5, 30, lambda: f"the least balance: {other.status_now()}")
    other.broadcast(b"behind")
    for _ in range(3):  # heads that are read, each with its time to post
        level = other.status_now()["level"]
        until(lambda level=level: other.status_now()["level"] > level, 20, "the sequencer takes heads")
    time.sleep(1)
    check(Behind.posts == 0, f"{Behind.posts} POSTs while the rollup node is behind L1")
    Behind.levels = 0
    other.ready()
    other.applied(1)
    check(Behind.posts > 0, "posts go through the proxy")
    step("a rollup node behind L1")
    for _ in range(100):
        threading.Thread(target=other.ask, args=("/blocks/999",), daemon=True).start()
    until(lambda: Behind.guests >= 2, 20, "strangers' questions hang at the rollup node")
    other.broadcast(b"past the strangers")
    other.applied(2, 30)
    Behind.released.set()
    proxy.shutdown()
    step("strangers who ask the rollup through the sequencer hold up no post")


def refusals(world):
    """One line that names the flag; 2 for wrong input, 1 for what the machine refuses."""
    def refused(code, fragment, *flags):
        done = world.run(world.program, *flags, code=code)
        lines = done.stderr.splitlines()
        check(len(lines) == 1 and fragment in lines[0] and not done.stdout, f"{flags}: {done.stderr!r}")

    other = world.directory / "other.json"
    other.write_text("{}")
    refused(2, "--committee")
    refused(2, "other.json", "--committee", other)
    refused(2, "no-such", "--committee", world.directory / "no-such.json")
    refused(2, "--rollup-node-url", "--mock-consensus", "--rollup-node-url", "http://")
    refused(2, "--batcher-url", "--mock-consensus", "--batcher-url", "localhost")
    refused(2, "--batching-keys", "--mock-consensus", "--batching-keys", "0")
    refused(2, "--node-id", "--mock-consensus", "--sequencers", "2", "--node-id", "3")
    refused(2, "--export-url", "--committee", world.directory / "mock/committee.json", "--export-url", "x:y:z")
    refused(2, "--kernel", "--mock-consensus", "--kernel", other)
    refused(2, "another committee", "--mock-consensus", "--kernel", world.directory / "mock/kernel.wasm")
    refused(2, "--no-such-flag", "--no-such-flag", "1")
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        refused(1, str(taken.getsockname()[1]), "--mock-consensus", "--mock-rollup", "--rpc-addr", "127.0.0.1",
                "--rpc-port", taken.getsockname()[1])
    step("refusals")


def behind_proxy(directory, clusters, build):
    (directory / "proxied").mkdir()
    clusters.append(world := Sequencer(directory / "proxied", build))
    world.start_sequencer("--mock-rollup", "--trusted-proxy", "127.0.0.1", "--skip-proxy", "::1,10.0.0.0/8",
                          "--limit-address-bytes", 1000000, "--limit-address-bytes", 1, "--rpc-addr", "127.0.0.1")
    world.ready()
    codes = []
    for client in "192.0.2.1", "192.0.2.1:80", "192.0.2.2, 10.0.0.1", "192.0.2.3:80, 10.0.0.1", "unknown", "unknown":
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", world.api)) as connection:
            connection.request("POST", "/v1/transactions", b"a" * 600, {"X-Forwarded-For": client})
            codes.append(connection.getresponse().status)
    check(codes == [200, 429, 200, 200, 200, 429], f"each client has its own limit: {codes}")
    until(lambda: 'expected an IP address, not "unknown"' in world.sequencer.log.read_text(), 30, world.sequencer.tail)
    log = world.sequencer.log.read_text()
    check(log.count("given more than once") == 1 and "--limit-address-bytes: given more than once" in log, log)
    step("clients behind a trusted proxy")


def behind_two_proxies(directory, clusters, build):
    """127.0.0.9 is a first proxy, or a user who forges the address before its own. The requests are the same."""
    for n, (proxies, wanted, warns) in enumerate((("--trusted-proxy=127.0.0.1,127.0.0.9", [200, 200, 200], False),
                                                  ("--trusted-proxy=127.0.0.1", [200, 429, 429], False),
                                                  ("--trusted-proxy=127.0.0.0/8,10.0.0.1", [200, 429, 429], True),
                                                  ("--skip-proxy=127.0.0.0/8", [200, 200, 200], False))):
        (directory / f"proxies-{n}").mkdir()
        clusters.append(world := Sequencer(directory / f"proxies-{n}", build))
        world.start_sequencer("--mock-rollup", proxies, "--limit-address-bytes", 1)
        world.ready()
        codes = []
        for user in 1, 2, 3:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", world.api)) as connection:
                connection.request("POST", "/v1/transactions", b"a" * 600,
                                   {"X-Forwarded-For": f"192.0.2.{user}, 127.0.0.9"})
                codes.append(connection.getresponse().status)
        check(codes == wanted, f"{proxies}: {codes}")
        world.sequencer.signal(signal.SIGTERM)
        world.sequencer.wait(30)
        check(("if it is a second proxy" in world.sequencer.log.read_text()) == warns, world.sequencer.tail())
    step("users share a limit unless both proxies are listed, and a user in a lone subnet cannot choose an address")


def test(args, directory, clusters):
    world = Sequencer(directory, args.build)
    clusters.append(world)
    world.start_sequencer("--mock-rollup", "--block-time", "100ms")
    world.ready()
    transactions(world)
    json_rpc(world)
    state(world)
    health(world)
    refusals(world)
    behind_l1(world, directory, clusters, args.build)
    behind_proxy(directory, clusters, args.build)
    behind_two_proxies(directory, clusters, args.build)
    world.sequencer.signal(signal.SIGTERM)
    check(world.sequencer.wait(5) == 0, f"SIGTERM: {world.sequencer.tail()}")


if __name__ == "__main__":
    main(__doc__, test)
