#!/usr/bin/env python3
"""An observer serves the rollup node's routes for a wrapped rollup, as docs/build/wrap-clients.md says."""

import argparse
import concurrent.futures
import json
import pathlib
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.web import Reply, send
from tests.lib.wrapped import WrappedRollup, external

INJECTION, QUEUE = "/local/batcher/injection", "/local/batcher/queue/"
ONCE = "?drop_duplicate"
LIST_PREFIX = b"\0\0dsn.list"
SUBKEYS_MAX = 20

# Of the message "once", with drop_duplicate, by Octez' l2_message.ml.
ONCE_ID = "scmsg2wjUs58eWXga6vSbLHJ7X1NtpJMsUWgJa2pS34PV7wMkgQxGkv"


def durable(route: str, key: str, block: str | int = "head") -> str:
    return f"/global/block/{block}/durable/wasm_2_0_0/{route}?key={key}"


def check_error(reply: Reply, status: int, text: str) -> None:
    check(reply.status == status and text in reply.body.decode(), f"expected {status} {text}: {reply}")
    if status == 400:
        check(reply.headers["Content-Type"] == "text/plain", f"{reply}")
    else:
        [error] = json.loads(reply.body)
        check(error == {"kind": "temporary", "id": "failure", "msg": error["msg"]}, f"{reply}")


class Client:
    def __init__(self, url: str) -> None:
        self.url = url

    def send(self, path: str, body: Any = None) -> Reply:
        reply: Reply = until(lambda: (got := send(self.url + path, body)).status not in (0, 429, 503) and got, 60, path)
        return reply

    def get(self, path: str, body: Any = None) -> Any:
        reply = self.send(path, body)
        check(reply.status == 200, f"{path}: {reply}")
        return json.loads(reply.body)

    def expect(self, path: str, wanted: Any) -> None:
        check((got := self.get(path)) == wanted, f"{path}: {got}, expected {wanted}")

    def inject(self, *messages: bytes, query: str = "") -> Any:
        ids = self.get(INJECTION + query, [message.hex() for message in messages])
        check(len(ids) == len(messages), f"{ids}")
        until(lambda: self.get(QUEUE + ids[-1])["status"] != "injected", 60, "the guest has run it")
        return ids


def injections(client: Client, rollup: WrappedRollup) -> None:
    requests = [[b"same"], [b"same", b"same", b""], [b""], [LIST_PREFIX + b"\1\0x"], [LIST_PREFIX], [b"x" * 4095] * 2]
    ids = [each for messages in requests for each in client.inject(*messages, query="?order=7&drop_duplicate=no")]
    sent = [message for messages in requests for message in messages]
    check(len(set(ids)) == len(sent) and rollup.messages() == external(*sent), f"{ids}: {rollup.messages()}")
    check(client.get(INJECTION, []) == [], "an empty request")
    check(client.get(f"/{INJECTION}/", []) == [], "empty segments")
    status = until(lambda: (got := client.get(QUEUE + ids[1]))["finalized"] and got, 60, "it is final")
    check(status["status"] == "included" and status["content"] == b"same".hex(), f"{status}")
    check(status["operation"] == {"kind": "add_messages", "message": [m.hex() for m in requests[1]]}, f"{status}")

    client.expect(QUEUE + ONCE_ID, {"status": "unknown"})
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        check(list(pool.map(lambda _: client.inject(b"once", query=ONCE), range(4))) == [[ONCE_ID]] * 4, "the ids")
    Client(rollup.api).inject(b"new", b"once", b"new", query=ONCE)
    check(rollup.messages()[len(sent):] == external(b"once", b"new"), f"{rollup.messages()}")
    check(len(client.inject(*[b""] * 300)) == 300 == len(rollup.messages()) - len(sent) - 2, "a long request")


def repeats(client: Client, rollup: WrappedRollup) -> None:
    """A message that was ordered is never ordered again, and each has its own status."""
    before = len(rollup.messages())
    for messages, statuses in (((b"paid", b"trap", b"unread"), ["included", "included", "unknown"]),
                               ((b"undone", b"@"), ["unknown", "unknown"])):
        ids = client.inject(*messages, query=ONCE)
        check(client.inject(*messages, query=ONCE + "=true") == ids, "the same ids")
        said = [client.get(QUEUE + each) for each in ids]
        check(rollup.messages()[before:] == external(b"paid", b"trap"), f"{rollup.messages()[before:]}")
        check([each["status"] for each in said] == statuses, f"{said}")
        check([bytes.fromhex(each["content"]) for each in said] == list(messages), f"{said}")
    check(rollup.figure("dropped_transactions_total") == 1, "the dropped request was ordered again")
    client.inject(b"undone")
    check(rollup.messages()[-1] == b"\1undone", "it cannot be sent again without drop_duplicate")


def refusals(client: Client) -> None:
    for body in b"[", {"data": "00"}, ["0"], ["zz"], ["00", 1]:
        check_error(client.send(INJECTION, body), 400, "Failed to parse the request body")
    for query in "?order=x", ONCE + "=maybe":
        check_error(client.send(INJECTION + query, ["00"]), 400, "Failed to parse the query string")
    check_error(client.send(INJECTION, ["00", "00" * 4096]), 500, "Message 1 is too large")
    check_error(client.send(INJECTION, ["00"] * 1201), 500, "1201 messages")
    check_error(client.send(INJECTION, ["00" * 4095] * 64), 500, "do not fit one transaction")
    check_error(client.send(INJECTION, ["00" * 4095] * 70), 413, "too large")
    check_error(client.send(QUEUE + "scmsg1"), 400, "expected a message's id")
    for key in "/", "a", "/a/", "/a%26b", "/" + "a" * 240:
        check_error(client.send(durable("value", key, "finalized")), 500, "Invalid_key")
    for path in "/local/dal/batcher/injection", "/local/dal/slot/indices", "/global/block/head/simulate":
        check_error(client.send(path, []), 404, "nothing at this path")
    for path in "/local/batcher/queue", "/global/block/../../admin/faults", "/global/block/..%2F..%2Fadmin%2Ffaults":
        check_error(client.send(path), 404, "nothing at this path")
    for block in "..", "%2e%2e", "%252e", "head%3F", "head%23", "a%0d%0ab", "a" * 600:
        check_error(client.send(f"/global/block/{block}/hash"), 400, "argument in path")
    check_error(client.send("/global/block/head/outbox?outbox_level=1%26a"), 400, "outbox_level")


def storage(client: Client, rollup: WrappedRollup) -> None:
    for block in "head", "finalized":
        check("dsn" not in client.get(durable("subkeys", "", block)), "the wrapper's directory is listed")
    ids = client.inject(b"w/dsn/index\0a", b"w/kernel/own\0b", b"w/d/v\0cd", b"w/d/v/deep\0", b"w/d/w/deep\0",
                        b"V" + (2049).to_bytes(4, "little"), *[b"x"] * 250)
    until(lambda: client.get(QUEUE + ids[0])["finalized"], 60, "it is final")
    for block in "head", "finalized":
        for route, key, wanted in (
                ("value", "/dsn/index", "61"), ("value", "/kernel/own", "62"), ("value", "/dsn/wrapper", None),
                ("value", "", None), ("value", "/dsn/" + "a" * 235, None), ("value", "/d/v/deep", ""),
                ("length", "/d/v", "2"), ("length", "/d", None), ("length", "/large", str(2049 * 2048)),
                ("length", "/kernel/boot.wasm", rollup.durable("length", "/kernel/boot.wasm")),
                ("value", "/readonly/wasm_version", rollup.durable("value", "/readonly/wasm_version")),
                ("subkeys", "/d/v", ["", "deep"]), ("subkeys", "/none", []), ("subkeys", "/dsn", ["index"]),
                ("subkeys", "/kernel", ["own", "boot.wasm"]), ("values", "/d", [{"key": "v", "value": "6364"}])):
            client.expect(durable(route, key, block), wanted)
        check({"dsn", "kernel", "readonly", "d"} <= set(client.get(durable("subkeys", "", block))), "the root")
        check_error(client.send(durable("values", "/messages", block)), 500, f"at most {SUBKEYS_MAX}")
        for route, key in ("value", "/large"), ("values", ""):
            check_error(client.send(durable(route, key, block)), 500, "at most 4194304")
    client.expect(durable("subkeys", "/messages"), rollup.durable("subkeys", "/messages"))
    check_error(client.send(durable("subkeys", "/messages", "finalized")), 500, f"at most {SUBKEYS_MAX}")
    check_error(client.send(durable("subkeys", "/d", "cemented")), 500, "head or finalized")
    client.expect(durable("value", "/d/v", client.get("/global/block/head/hash")), "6364")

    level = rollup.level()
    for path in ("/global/smart_rollup_address", "/version", f"/global/block/{level}/hash", "/global/block/9999999",
                 f"/global/block/head/outbox?outbox_level={level}"):
        check(client.send(path)[:2] == send(rollup.url + path)[:2], f"{path}: {client.send(path)}")
    check(client.get("/global/tezos_level") >= level, "the level is not L1's")
    client.expect(f"/global/block/{level}/state_current_level", level)


def counted_levels(client: Client, rollup: WrappedRollup) -> None:
    """L1 gets nothing while the batcher's URL is wrong."""
    [upgrade] = client.inject(rollup.upgrade_message(rollup.wrap("--level", "count")))
    until(lambda: client.get(QUEUE + upgrade)["finalized"], 60, "the upgrade is final")
    rollup.start_sequencer("--batcher-url", rollup.feeder_url, "--backlog-levels", 0)  # or a slow run gets 429
    first, _ = client.inject(b"w/n\0a") + client.inject(b"w/n\0b")
    level = int.from_bytes(rollup.optimistic("/level"), "little")
    for path in "tezos_level", "block/head/level", "block/head/state_current_level", f"block/{level}/level":
        client.expect("/global/" + path, level)
    client.expect("/global/block/finalized/level", level - 2)
    for block, wanted in ("head", "62"), (level, "62"), (level - 1, "61"), ("finalized", None):
        client.expect(durable("value", "/n", block), wanted)
    check_error(client.send(durable("value", "/n", level + 64)), 500, "last 64 levels")
    status = client.get(QUEUE + first)
    check(not status["finalized"] and status["layer1"]["level"] == level - 1, f"{status}")

    rollup.post_direct(b"w/n\0forced")
    until(lambda: client.get("/global/tezos_level") == level + 1, 60, "L1 forces a level before both")
    reply = client.send(durable("value", "/n", level))
    check(reply.status == 500 or json.loads(reply.body) == "61", f"a state from before the rewind: {reply}")


def check_limited(url: str, headers: dict[str, str]) -> None:
    """At one transaction a second, 256 messages make their client wait for minutes."""
    send(url + INJECTION, [""] * 256, headers)
    check_error(reply := send(url + INJECTION, ["00"], headers), 429, "")
    check(int(reply.headers["Retry-After"]) > 100, f"{reply}")


def access(cluster: Cluster, observer: Observer, client: Client, rollup: WrappedRollup) -> None:
    rollup.start_sequencer("--limit-address-tps", 1, "--trusted-proxy", "127.0.0.1")
    client.get(durable("value", "/n"))
    check_limited(client.url, {"X-Forwarded-For": "192.0.2.1"})
    rollup.sequencer.kill()
    check_error(send(client.url + INJECTION, ["00"]), 503, "sequencer")

    tokens = cluster.new_file("tokens", "")
    tokens.touch(0o600)
    tokens.write_text(f"reader {'r' * 16} read\nwriter {'w' * 16} submit\n")
    observer.process.kill()
    observer.start("--accepted-tokens", tokens, "--limit-address-tps", 1)
    check_error(send(client.url + durable("value", "/n")), 401, "")
    check_error(send(client.url + INJECTION, ["00"], {"Authorization": "Bearer " + "r" * 16}), 403, "")
    reply = send(client.url + INJECTION, headers={"Origin": "http://localhost:5173"}, method="OPTIONS")
    check(reply.status == 204 and reply.headers["Access-Control-Allow-Origin"] == "*", f"{reply}")
    check_limited(client.url, {"Authorization": "Bearer " + "w" * 16})


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Any]) -> None:
    clusters.append(cluster := Cluster(directory, args.build, count=4))
    cluster.make_committee()
    rollup = WrappedRollup(cluster)
    rollup.originate("--bridge-timeout", 4)
    cluster.start_all("--init")
    rollup.start_sequencer("--max-subkeys", SUBKEYS_MAX)
    rollup.wait_ready()
    observer = Observer(cluster, "observer", cluster.base, "--sequencer-url", rollup.api,
                        "--trusted-proxy", "127.0.0.1")
    client = Client(f"http://127.0.0.1:{observer.port}")
    until(lambda: INJECTION in client.get("/openapi.json")["paths"], 60, "the routes are described")
    refusals(client)
    refusals(Client(rollup.api))
    injections(client, rollup)
    repeats(client, rollup)
    step("the guest reads each injected message once")
    storage(client, rollup)
    counted_levels(client, rollup)
    step("storage and levels are the guest's")
    access(cluster, observer, client, rollup)
    step("tokens, rate limits and CORS apply")


if __name__ == "__main__":
    main(__doc__, test)
