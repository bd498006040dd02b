"""Clients that ask for much and read nothing, on a gateway of their own."""

import contextlib
import json
import socket

from probes import WebSocket, frame_header, metric, peak_mib, request

from examples.evm.tests import evm
from tests.lib.harness import Process, check, step, until
from tests.lib.web import answer_of, ask

MIB = 1 << 20
RETURNED = 2_800_000
LARGE_CALL = request("eth_call", {"to": evm.ADDRESSES[4]}, "latest",
                     {evm.ADDRESSES[4]: {"code": f"0x62{RETURNED:06x}5ff3"}})
SMALL_CALL = "eth_call", {"data": "0x60075f5260205ff3"}, "latest"


def wait_idle(gateway):
    until(lambda: metric(gateway, "held_bytes") < MIB, 120, "closed connections hold nothing")


def unread_answers(gateway):
    """1,000 small requests for 5.6 GB of answers, singly and in batches."""
    for messages, bound in ([LARGE_CALL] * 1000, 32 * MIB), ([[LARGE_CALL] * 4] * 250, 100 * MIB):
        with contextlib.closing(WebSocket(gateway)) as greedy:
            greedy.send(*messages)
            for _ in range(10):
                until(lambda: metric(gateway, "held_bytes") > 2 * RETURNED and not metric(gateway, "running_jobs"), 120,
                      "the gateway stops working for a client that reads nothing")
                check(gateway.number(*SMALL_CALL) == 7, "another client's call fails")
                check((held := metric(gateway, "held_bytes")) < bound, f"one connection holds {held} bytes")
            for _ in range(6):
                answer = greedy.receive()
                last = answer[-1] if isinstance(answer, list) else answer
                check(len(last["result"]) == 2 + 2 * RETURNED, "reading does not continue the work")
        wait_idle(gateway)
    check(metric(gateway, "evictions_total") == 0, "backpressure did not suffice for one connection")
    step(f"a WebSocket that reads nothing waits, and others are served; the peak is {peak_mib(gateway)} MiB")


def many_connections(gateway):
    def unread_socket():
        (greedy := WebSocket(gateway)).send(*[LARGE_CALL] * 10)
        return greedy

    def unfinished_frame():
        (greedy := WebSocket(gateway)).link.sendall(frame_header(5 * MIB))
        return greedy

    def post(body, length):
        link = socket.create_connection(("127.0.0.1", gateway.port))
        with contextlib.suppress(ConnectionError):
            link.sendall(b"POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % length + body)
        return link

    def unread_post():
        body = json.dumps([LARGE_CALL] * 4).encode()
        return post(body, len(body))

    def unfinished_post():
        return post(bytes(5 * MIB - 1), 5 * MIB)

    for open_one, count in (unread_socket, 50), (unread_post, 16), (unfinished_frame, 60), (unfinished_post, 60):
        before = metric(gateway, "evictions_total")
        with contextlib.ExitStack() as stack:
            modest = stack.enter_context(contextlib.closing(WebSocket(gateway)))
            for _ in range(count):
                stack.callback(open_one().close)
            until(lambda before=before: metric(gateway, "evictions_total") > before, 120, f"{open_one} is evicted")
            check(int(modest.ask(*SMALL_CALL)["result"], 16) == 7, f"{open_one} has cut off another connection")
        wait_idle(gateway)
    check(peak_mib(gateway) < 1024, f"the gateway took {peak_mib(gateway)} MiB")
    step(f"too many such connections are closed, and a modest one stays; the peak is {peak_mib(gateway)} MiB")


def oversized_answers(gateway):
    """A revert's data counts like a result."""
    reverting = json.loads(json.dumps(LARGE_CALL).replace("5ff3", "5ffd"))
    for call in LARGE_CALL, reverting:
        answers = json.loads(answer_of(gateway.url, [call] * 5 + [request("eth_newBlockFilter")]))
        refused = [answer.get("error", {}).get("code") == -32008 for answer in answers]
        check(refused == [False] * 4 + [True] * 2, f"of a batch above 25 MB, these were refused: {refused}")
    check(metric(gateway, "filters") == 0, "a call ran although it got an error")


def oversized_requests(gateway):
    with socket.create_connection(("127.0.0.1", gateway.port)) as link:
        link.sendall(b"POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % (5 * MIB + 1))
        check(b" 413 " in link.makefile("rb").readline(), "the gateway waits for a body that is too large")
    with contextlib.closing(WebSocket(gateway)) as client:
        check(client.ask("web3_sha3", "0x" + "00" * 3 * MIB)["error"]["code"] == -32007, "it takes 6 MiB")
        check(client.ask("eth_chainId")["result"] == "0x539", "the socket does not go on")


def limits(world):
    """Clients that read nothing, or never finish a request, take bounded memory and cut off nobody else."""
    world.connect()
    gateway = evm.Gateway(lambda words, name: Process(words, world.directory / f"{name}.log"), world.directory,
                          f"http://127.0.0.1:{world.network.base + 2}")
    try:
        gateway.start("--empty-blocks", 0)
        check(ask(gateway.url + "/healthz")[0] == 200, "the gateway is not healthy")
        for case in unread_answers, many_connections, oversized_answers, oversized_requests:
            case(gateway)
    finally:
        gateway.process.kill()
