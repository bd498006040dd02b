#!/usr/bin/env python3
"""The observer as the one URL of a rollup: what it forwards to a scripted sequencer, and what it answers when that
sequencer is missing, slow, foreign or broken."""

import argparse
import contextlib
import hashlib
import http.client
import json
import pathlib
import re
import signal
import sys
import threading
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.scripted_sequencer import ROLLUP, Exchange, ScriptedSequencer
from tests.lib.web import send

STREAM = {"Accept": "text/event-stream"}
READS = ("/v1/rollup", "/v1/outcomes", "/v1/outcomes/item-1", "/v1/state?path=/a", "/v1/tables", "/v1/tables/a")
TOKEN = "0123456789abcdef0123456789abcdef"


def request(observer: Observer, path: str, headers: dict[str, str], method: str = "GET") -> http.client.HTTPResponse:
    connection = http.client.HTTPConnection("127.0.0.1", observer.port, timeout=120)
    connection.request(method, path, headers={"Connection": "close", **headers})
    return connection.getresponse()


def expect_error(answer: tuple[int, Any], status: int, code: str) -> None:
    check(answer[0] == status and answer[1].get("code") == code, f"expected {status} {code}: {answer}")


def expect_ordered(observer: Observer, transaction: bytes) -> None:
    code, sent = observer.ask("/v1/transactions", transaction)
    check(code == 200 and sent["receipt"], f"{transaction!r} did not reach the members: {code} {sent}")


def wait_for_pending(observer: Observer, count: int) -> None:
    until(
        lambda: f"\ndsn_observer_forwarded {count}\n" in observer.get("/metrics"), 60, f"{count} requests are forwarded"
    )


def submit_as_stranger(observer: Observer) -> int:
    return send(observer_url(observer) + "/v1/transactions", b"junk", {"X-Forwarded-For": "192.0.2.1"}).status


def without_a_sequencer(cluster: Cluster) -> None:
    observer = Observer(cluster, "alone", cluster.base + 2)
    for path in READS:
        expect_error(observer.ask(path), 501, "no_sequencer")
    expect_error(observer.ask("/v1/dry-run", b"x"), 501, "no_sequencer")
    expect_ordered(observer, b"alone")
    check(submit_as_stranger(observer) == 403, "a stranger reaches the members")
    relayed = send(observer_url(observer) + "/v1/transactions", b"relayed", {"X-Forwarded-For": "127.0.0.1"})
    check(relayed.status == 200, f"a client on this machine is refused behind a proxy: {relayed.body!r}")
    observer.process.kill()
    observer.start("--no-require-sequencer")
    check(submit_as_stranger(observer) == 200, "--no-require-sequencer keeps a stranger out")
    observer.process.kill()
    program = [
        cluster.build / "observer/dsn-observer",
        "--committee",
        cluster.committee,
        "--data-dir",
        cluster.directory / "no",
    ]
    for flags, said in (
        (["--public-rollup-node-url", "https://node.example"], "only with --sequencer-url"),
        (["--sequencer-url", observer_url(observer), "--public-rollup-node-url", "javascript:1"], "expected an http"),
        (["--sequencer-url", "http://127.0.0.1:1,"], "--sequencer-url: : expected http"),
        (["--sequencer-url", "http://127.0.0.1:1,http://127.0.0.1:1"], "URL 2 repeats"),
        (["--sequencer-url", ",".join(f"http://127.0.0.1:{n}" for n in range(1, 10))], "at most 8 URLs"),
    ):
        done = cluster.run(*program, *flags, code=2)
        check(said in done.stderr, f"{flags}: {done.stderr}")
    step("without a sequencer, the rollup's routes say so and this machine's submissions go to the members")


def observer_url(observer: Observer) -> str:
    return f"http://127.0.0.1:{observer.port}"


def before_a_kernel_with_outcomes(observer: Observer, port: int) -> None:
    expect_error(observer.ask("/v1/rollup"), 503, "sequencer_down")
    expect_ordered(observer, b"nobody listens")
    old = ScriptedSequencer(port, (200, {"outcomes": False}))
    old.answer_with(200, {"outcome": "scripted"})
    until(lambda: observer.ask("/v1/rollup")[0] == 200, 30, "the observer reaches the sequencer")
    until(lambda: "receipt" in observer.ask("/v1/transactions", b"asks")[1], 30, "the observer knows the kernel")
    old.asked.clear()
    expect_ordered(observer, b"no outcomes")
    check(not old.asked, f"the sequencer got {old.asked}")
    old.close()
    step("submissions do not depend on a sequencer that has no admission check")


def requests_and_answers_pass(observer: Observer, sequencer: ScriptedSequencer) -> None:
    sequencer.answer_with(200, {"outcome": "scripted"})
    until(
        lambda: observer.ask("/v1/transactions", b"\0\xff")[1] == {"outcome": "scripted"},
        30,
        "submissions are forwarded",
    )
    asked = sequencer.asked[-1]
    check((asked.method, asked.target, asked.body) == ("POST", "/v1/transactions", b"\0\xff"), f"{asked}")
    check(
        observer.get("/v1/rollup") == {**ROLLUP, "rollup_node_url": "https://node.example"},
        "the rollup node is published",
    )
    for path in (
        "/v1/state?path=/a/b&after=7",
        "/v1/outcomes?event=a%26b%3D%20%0D%0A%C3%A9",
        "/v1/outcomes/a%3Fb%23?wait=final",
    ):
        request(observer, path, {"X-Forwarded-For": "192.0.2.7", "Authorization": "Bearer of-the-client"}).read()
        asked = sequencer.asked[-1]
        check(asked.target == path, f"{path} became {asked.target}")
        check(
            (asked.headers["X-Forwarded-For"], asked.headers["Authorization"])
            == ("::ffff:192.0.2.7", f"Bearer {TOKEN}"),
            f"{asked.headers}",
        )
    for path in ("/v1/outcomes/%2E%2E", "/v1/outcomes/", "/v1/outcomes/" + "a" * 81):
        expect_error(observer.ask(path), 400, "bad_request")
    refusal = {"code": "refused", "message": "no", "outcome": {"reason": "<b>"}}
    sequencer.answer_with(422, refusal)
    check(observer.ask("/v1/transactions", b"junk") == (422, refusal), "a refusal keeps its status and outcome")
    sequencer.answer_with(429, {"code": "busy", "message": "later", "retry_after_ms": 2500})
    busy = request(observer, "/v1/outcomes", STREAM)
    check(
        (busy.status, busy.headers["Retry-After"], json.load(busy)["retry_after_ms"]) == (429, "3", 2500),
        f"{busy.headers}",
    )
    step("requests and answers pass unchanged")


def pages_of_other_origins_may_ask(observer: Observer) -> None:
    origin = {"Origin": "https://dapp.example"}
    check(request(observer, "/v1/rollup", origin).status == 403, "a page from elsewhere reaches a port on loopback")
    for headers in ({"Origin": "http://localhost:3000"}, {**origin, "X-Forwarded-For": "192.0.2.7"}):
        preflight = request(observer, "/v1/outcomes", headers, "OPTIONS")
        check(
            preflight.status == 204 and "Last-Event-ID" in preflight.headers["Access-Control-Allow-Headers"],
            f"{preflight.headers}",
        )
        check(
            request(observer, "/v1/rollup", headers).headers["Access-Control-Allow-Origin"] == "*",
            f"no CORS for {headers}",
        )


def waits_leave_places(observer: Observer, sequencer: ScriptedSequencer) -> None:
    released = threading.Event()

    def hold(exchange: Exchange) -> None:
        released.wait()
        exchange.reply(200, {})

    def ask(path: str, client: str) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection("127.0.0.1", observer.port, timeout=120)
        connection.request("GET", path, headers={"X-Forwarded-For": client})
        return stack.enter_context(contextlib.closing(connection))

    sequencer.script = hold
    sequencer.asked.clear()
    with contextlib.ExitStack() as stack:
        for count, client in (45, "192.0.2.1"), (90, "192.0.2.2"):
            for _ in range(45):
                ask("/v1/outcomes/item-1?wait=final", client)
            wait_for_pending(observer, count)
            check(ask("/v1/outcomes/item-1?wait=final", client).getresponse().status == 429, "over half of the places")
        until(lambda: len(sequencer.asked) == 90, 60, "the sequencer has them")
        expect_error(observer.ask("/v1/outcomes/item-1?wait=final&timeout_ms=20"), 429, "busy")
        sequencer.answer_with(200, {})
        check(observer.ask("/v1/transactions", b"x") == (200, {}), "waits keep submissions out")
        queued = ask("/v1/outcomes/item-2?timeout_ms=20000&wait=final", "192.0.2.3")
        wait_for_pending(observer, 91)
        check("item-2" not in sequencer.asked[-1].target, "a wait took a place of the submissions")
        released.set()
        if queued.getresponse().status != 429:  # which a very slow machine gives
            left = re.fullmatch(r"/v1/outcomes/item-2\?timeout_ms=(\d+)&wait=final", sequencer.asked[-1].target)
            check(left and int(left[1]) < 20000, f"expected the rest of its time: {sequencer.asked[-1].target}")
    wait_for_pending(observer, 0)
    step("waits leave places for other clients and for submissions, and a further one queues until they end")


def failures_are_told_apart(observer: Observer, sequencer: ScriptedSequencer) -> None:
    sequencer.script = lambda _: None
    expect_error(observer.ask("/v1/transactions", b"lost"), 504, "uncertain")
    expect_error(observer.ask("/v1/outcomes"), 503, "sequencer_down")
    sequencer.answer_with(404, "<html>")
    expect_error(observer.ask("/v1/outcomes/item-1"), 503, "sequencer_down")
    sequencer.answer_with(403, {"code": "permission_denied"})
    expect_error(observer.ask("/v1/transactions", b"unchecked"), 503, "sequencer_down")
    sequencer.answer_with(200, {})
    sequencer.info = {"network": "00"}
    until(lambda: observer.ask("/v1/outcomes")[0] == 503, 30, "the observer notices another network")
    expect_error(observer.ask("/v1/transactions", b"unchecked"), 503, "sequencer_down")
    sequencer.info = {}
    until(lambda: observer.ask("/v1/outcomes")[0] == 200, 30, "the observer notices its own network")
    sequencer.close()
    expect_error(observer.ask("/v1/transactions", b"unchecked"), 503, "sequencer_down")
    step("a sequencer that fails lets nothing past its admission check")


def the_default_holds_after_a_restart(observer: Observer) -> None:
    observer.process.kill()
    observer.flags = (*observer.flags[:-1], "--allow-any-host")
    observer.start()
    expect_error(observer.ask("/v1/transactions", b"unchecked"), 503, "sequencer_down")
    expect_error(
        observer.ask("/v1/transactions/" + hashlib.blake2b(b"unchecked", digest_size=32).hexdigest()), 404, "not_found"
    )
    check(
        request(observer, "/v1/status", {"Origin": "https://dapp.example"}).status == 200,
        "--allow-any-host has no effect",
    )
    step("by default the sequencer is required from the start")


def stops_with_requests_open(observer: Observer, port: int) -> None:
    def hold(exchange: Exchange) -> None:
        exchange.rfile.read()

    sequencer = ScriptedSequencer(port)
    sequencer.script = hold
    submission, stream = (http.client.HTTPConnection("127.0.0.1", observer.port) for _ in range(2))
    submission.request("POST", "/v1/transactions", b"held")
    stream.request("GET", "/v1/outcomes", headers=STREAM)
    until(lambda: len(sequencer.asked) >= 3, 60, "the submission, the feed and a page are open")
    observer.process.signal(signal.SIGTERM)
    check(observer.process.wait(30) == 0, f"the observer stops: {observer.process.tail()}")
    sequencer.close()


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    cluster = Cluster(directory, args.build.resolve(), count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    without_a_sequencer(cluster)
    port, token = cluster.base + 4, directory / "token"
    token.touch(0o600)
    token.write_text(TOKEN)
    observer = Observer(
        cluster,
        "observer",
        cluster.base,
        "--sequencer-url",
        f"http://127.0.0.1:{port}",
        "--sequencer-token-file",
        token,
        "--trusted-proxy",
        "127.0.0.1",
        "--public-rollup-node-url",
        "https://node.example",
        "--no-require-sequencer",
    )
    before_a_kernel_with_outcomes(observer, port)
    sequencer = ScriptedSequencer(port)
    requests_and_answers_pass(observer, sequencer)
    pages_of_other_origins_may_ask(observer)
    waits_leave_places(observer, sequencer)
    failures_are_told_apart(observer, sequencer)
    the_default_holds_after_a_restart(observer)
    stops_with_requests_open(observer, port)


if __name__ == "__main__":
    main(__doc__, test)
