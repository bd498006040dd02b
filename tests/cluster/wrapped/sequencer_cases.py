#!/usr/bin/env python3
"""A sequencer of a wrapped rollup in each mode, with slow guests, missing files and false states, and through the
rollup's whole life. Each case has its own committee and rollup."""

import concurrent.futures
import http.server
import json
import pathlib
import shutil
import signal
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.rollup import FLAGS
from tests.lib.web import answer_of, send
from tests.lib.wrapped import GUEST, WrappedRollup, external, listed, preimage_name


def append(rollup, message):
    """Without waiting for the guest."""
    call = {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append", "params": [message.hex()]}
    return rollup.ask("/", call)[1]


def expect_no_divergence(rollup):
    check(rollup.figure("divergences_total") == 0, rollup.sequencer.log.read_text())


def in_mode(cluster, mode, namespace):
    """With reorganizations, a handover, and a copy of the state under way."""
    rollup, sent = WrappedRollup(cluster, namespace), []
    if namespace:
        cluster.start_all("--init", "--namespace-rollups", f"{namespace}={rollup.url}")
        cluster.change("--namespaces", namespace + 1)
    else:
        cluster.start_all("--init", "--namespace-rollups", f"0={rollup.url}")
    rollup.originate(*FLAGS.get(mode, ()), "--bridge-timeout", 10000,
                     flags=["--preimages-endpoint", rollup.feeder_url] if mode == "reveal" else [])
    if mode == "reveal":
        cluster.spawn(cluster.feeder_command(rollup.port + 2, rollup.url, "--namespace", namespace, "--pages-dir",
                                             rollup.home / "fed", "--data-dir", rollup.home / "feeder"), "feeder")
    publisher = "--publisher-url", rollup.feeder_url if mode == "reveal" else rollup.url + "/publisher/1"
    rollup.start_sequencer(*publisher)
    rollup.wait_ready()
    answer_of(rollup.url + "/admin/faults", b"reorg=20%:2,seed=5")

    def traffic():
        for _ in range(6):
            sent.append(b"%04d" % len(sent) * 900)
            last = rollup.submit(sent[-1])["preblock"]
        return last

    traffic()
    cluster.rekey(4)
    traffic()
    expect_no_divergence(rollup)
    rollup.start_sequencer(*publisher, "--data-dir", rollup.home / "copied")
    rollup.wait_ready()
    last = traffic()
    rollup.wait(lambda: json.loads(answer_of(rollup.url + "/admin/faults"))["counts"]["reorgs"] > 0, "L1 reorganizes")
    answer_of(rollup.url + "/admin/faults", b"")
    transfer = rollup.transfer(b"deposit")  # the committee orders it
    rollup.expect([*external(*sent), transfer])
    rollup.settle(last + 1)
    check(mode != "dal" or rollup.figure("ways")["dal"]["applied"] > 0, "no payload came in a slot")
    expect_no_divergence(rollup)


def backlog(cluster):
    """One pre-block takes the guest many L1 levels, one for four messages. No sequencer may post what waits
    in the wrapper's queue, or serve a copy from the middle of that pre-block."""
    rollup = WrappedRollup(cluster)
    rollup.originate(flags=["--block-time", "500ms"])
    rollup.start_sequencer()
    rollup.wait_ready()
    rollup.submit(b"first")
    count = 48
    last = rollup.submit(listed(*[b"$"] * count))["preblock"]
    rollup.wait(lambda: 1 < int.from_bytes(rollup.value("/count", "finalized") or b"", "little"), "L1 is inside it")
    other = WrappedRollup(cluster)
    other.url, other.node = rollup.url, rollup.node
    other.start_sequencer("--batcher-url", other.feeder_url)
    check(other.optimistic("/count") == (count + 1).to_bytes(4, "little"), "a part of a pre-block was served")
    for each in rollup, other:
        each.wait(lambda each=each: each.wait_answer("/v1/rollup", 200)["finalized"] == last, "it is final")
        expect_no_divergence(each)
    check(rollup.figure("messages_posted_again_total") == 0, "it posted pages again")
    check(other.figure("posts_failed_total") == 0, "a new sequencer posts what the wrapper has")


def slow(cluster):
    """Each loop takes the guest seconds. L1 gets none of them, or it would fall behind as well."""
    rollup = WrappedRollup(cluster)
    rollup.originate("--bridge-timeout", 1, wrapping=("--steps", 5 * 10**9))
    rollup.start_sequencer("--batcher-url", rollup.feeder_url)
    rollup.expect([])
    rollup.submit(b"before")
    rollup.wait(lambda: "kernel is behind" in str(append(rollup, b"l")), "submissions are refused")
    rollup.wait_answer("/healthz", 200)
    check(rollup.figure("optimistic_index") < rollup.figure("certified_index"), "the guest has caught up")
    check(rollup.messages()[0] == b"\1before", "the state is served")
    rollup.post_direct(b"forced")
    rollup.wait(lambda: rollup.figure("rewinds_total") == 1, "it goes back during a run")
    rollup.sequencer.signal(signal.SIGTERM)
    check(rollup.sequencer.wait(60) == 0, rollup.sequencer.tail())


def preimage(cluster):
    rollup, page = WrappedRollup(cluster), b"a page"
    own = rollup.home / "own preimages"
    rollup.originate()
    rollup.start_sequencer("--preimages", own)
    rollup.wait_ready()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        answer = pool.submit(rollup.submit, b"r" + rollup.add_preimage(page))
        rollup.wait_answer("/readyz", 503, preimage_name(page))
        rollup.wait(lambda: rollup.value("/revealed") == page, "posting goes on")
        check(not answer.result()["has_run"], "the answer denies the wait")
        check(answer.result()["has_read"] is None, "the answer knows what the guest will read")
    rollup.wait_answer("/v1/transactions", 429, "kernel is behind", b"later")
    check(rollup.sequencer.log.read_text().count(preimage_name(page)) == 1, "the log names the file once")
    shutil.copy(rollup.preimages / preimage_name(page), own)
    rollup.wait_ready()
    rollup.settle(answer.result()["preblock"])
    check(rollup.optimistic("/revealed") == page, "the guest got the page")
    expect_no_divergence(rollup)


class FalseNode:
    """The rollup node at `url`, except that the first copy of the guest's /count is 7. While `level` is set, that is
    its head."""

    def __init__(self, url):
        node, lies = self, [True]
        self.level = None

        class Handler(http.server.BaseHTTPRequestHandler):
            def send_heads(self):
                self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
                sent = None
                while True:
                    level = node.level or int(answer_of(url + "/global/block/head/level"))
                    if level != sent:
                        block_hash = json.loads(answer_of(f"{url}/global/block/{level}/hash"))
                        head = json.dumps({"level": level, "block_hash": block_hash}).encode()
                        self.wfile.write(b"%x\r\n%s\r\n" % (len(head), head))
                    sent = level
                    time.sleep(0.05)

            def do_GET(self):
                if "monitor_blocks" in self.path:
                    self.send_heads()
                level = node.level
                status, body, _ = send(url + self.path.replace("finalized", str(level - 2) if level else "finalized"))
                if self.path.endswith("/values?key=") and lies and lies.pop():
                    body = json.dumps([item | {"value": "07000000"} if item["key"] == "count" else item
                                       for item in json.loads(body)]).encode()
                self.wfile.write(b"HTTP/1.0 %d OK\r\nContent-Length: %d\r\n\r\n%s" % (status or 502, len(body), body))

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 64

            def handle_error(self, *_):
                """The sequencer or the rollup node was killed in the middle of a request."""

        server = Server(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.url = f"http://127.0.0.1:{server.server_port}"


def divergence(cluster):
    """The sequencer gets each head when it has read the one before, so the count of levels does not depend on speed."""
    rollup = WrappedRollup(cluster)
    rollup.originate("--bridge-timeout", 1, flags=["--block-time", "1s"])
    rollup.post_direct(b"first")
    until(lambda: rollup.value("/count", "finalized"), 60, "the guest has a value")
    node = FalseNode(rollup.url)
    rollup.start_sequencer("--rollup-node-url", node.url, "--batcher-url", rollup.url)
    rollup.wait_ready()
    check(rollup.optimistic("/count") == b"\7\0\0\0", "the copy is true")
    node.level = rollup.level()
    rollup.submit(b"second")
    rollup.wait(lambda: rollup.optimistic("/count") == b"\x08\0\0\0", "the guest has used the false value")

    def show_next_level():
        rollup.wait(lambda: rollup.level() > node.level, "L1 goes on")
        node.level += 1
        rollup.wait(lambda: rollup.figure("level") == node.level, "the sequencer reads the head")

    rollup.wait(lambda: rollup.value("/count", node.level) == b"\2\0\0\0" or show_next_level(), "L1 has run it")
    for _ in range(4):  # that level was the first of five
        show_next_level()
    rollup.wait_answer("/readyz", 503, "the digest of results differs")
    node.level = None
    rollup.expect(external(b"first", b"second"))
    rollup.settle(rollup.submit(b"third")["preblock"])
    rollup.wait_ready()


def long_paths(cluster):
    """A move makes one path as long as a rollup node reads, and another one longer."""
    rollup, parent = WrappedRollup(cluster), "/" + "p" * 237
    rollup.originate()
    rollup.start_sequencer()
    rollup.wait_ready()
    for message in "w/a/b\0longest", "w/a/cc\0too long", f"m/a\0{parent}":
        last = rollup.submit(message.encode())["preblock"]
    rollup.wait_answer(f"/v1/state?path=/count&final=true&after={last}", 200)
    rollup.start_sequencer("--data-dir", rollup.home / "copied")
    check(rollup.optimistic(parent + "/b") == b"longest", "the longest path is not copied")
    rollup.wait(lambda: rollup.figure("saved_index") == last, "the copy is saved")
    rollup.start_sequencer("--data-dir", rollup.home / "copied")
    check(rollup.wait_answer(f"/state/subkeys?path={parent}", 200) == ["b", "cc"], "a name is missing")
    last = rollup.submit(f"m{parent}\0/a".encode())["preblock"]
    value = rollup.wait_answer(f"/v1/state?path=/a/cc&after={last}", 200)["value"]
    check(value == b"too long".hex(), f"it serves {value} for a value that it has not copied")


def pinned(cluster):
    rollup = WrappedRollup(cluster)
    kernel = rollup.originate()
    rollup.start_sequencer("--kernel", kernel)
    rollup.wait_ready()
    rollup.submit(rollup.upgrade_message(rollup.wrap(version=2)))
    rollup.wait_answer("/readyz", 503, "cannot run the guest's upgrade")
    check("result" in append(rollup, b"after"), "it takes no transactions")
    rollup.wait(lambda: rollup.value("/version", "finalized") == b"guest version 2", "posting goes on")
    rollup.wait_answer("/v1/state?path=/version", 503)
    rollup.start_sequencer("--kernel", kernel, "--data-dir", rollup.home / "copied")
    rollup.wait_answer("/readyz", 503, "--next-kernel")


def expect_closed(rollup, reason):
    rollup.wait_answer("/readyz", 503, reason)
    for path in "/v1/state?path=/count", "/v1/state?path=/count&final=true", "/v1/rollup":
        rollup.wait_answer(path, 503, reason)
    rollup.wait_answer("/v1/transactions", 503, reason, b"refused")
    posted, level = rollup.figure("messages_posted_total"), rollup.level()
    rollup.cluster.submit([1], f"lost-{level}", "--count", 1).finish()
    rollup.wait(lambda: rollup.level() > level + 10, "L1 goes on")
    check(rollup.figure("messages_posted_total") == posted, "it posts to a rollup that takes nothing")
    check(rollup.sequencer.log.read_text().count(reason) == 1, rollup.sequencer.log.read_text())


def life(cluster, clusters):
    rollup = WrappedRollup(cluster)
    rollup.start_node(cluster.build / GUEST)
    rollup.start_sequencer()
    sent = [b"bare", rollup.upgrade_message(rollup.pack(rollup.wrap()))]
    for count, message in enumerate(sent, 1):
        rollup.wait_answer("/readyz", 503, "has not adopted it yet")
        rollup.wait_answer("/v1/transactions", 503, "has not adopted it yet", b"early")
        rollup.post(message)
        rollup.wait(lambda count=count: rollup.value("/count") == count.to_bytes(4, "little"), "the bare guest has it")
    rollup.wait_ready()
    step("a running rollup adopts DSN")

    for message in rollup.upgrade_message(rollup.wrap(version=2)), b"upgraded":
        sent.append(message)
        last = rollup.submit(message)["preblock"]
    rollup.settle(last)
    check(rollup.optimistic("/version") == b"guest version 2", "the old guest runs")
    check(rollup.figure("state_copies_total") == 1, rollup.sequencer.tail())
    expect_no_divergence(rollup)
    step("the guest upgrades itself")

    (cluster.directory / "next").mkdir()
    clusters.append(others := Cluster(cluster.directory / "next", cluster.build, count=4))
    others.make_committee()
    others.start_all("--init")
    successor = WrappedRollup(others)
    successor.url, successor.node, successor.preimages = rollup.url, rollup.node, rollup.preimages
    successor.start_sequencer()
    successor.wait_answer("/readyz", 503, "follows another committee")
    sent.append(rollup.upgrade_message(successor.pack(successor.wrap("--new-committee", version=3))))
    rollup.submit(sent[-1])
    expect_closed(rollup, "follows another committee")
    rollup.start_sequencer()
    expect_closed(rollup, "follows another committee")
    successor.wait_ready()
    sent.append(b"under the new committee")
    answer = successor.submit(sent[-1])
    check(answer["preblock"] == 1, f"{answer}")
    successor.expect(external(*sent))
    successor.settle(1)
    expect_no_divergence(successor)
    step("another committee and its sequencer take over")

    successor.submit(b"w/index\0not DSN's")
    successor.submit(successor.upgrade_message(successor.wrap("--leave", version=4)))
    expect_closed(successor, "has left DSN")
    successor.start_sequencer("--data-dir", successor.home / "empty")
    expect_closed(successor, "has left DSN")
    step("the rollup leaves")


def test(args, directory, clusters):
    for name in args.cases:
        (directory / name).mkdir()
        clusters.append(cluster := LivingCluster(directory / name, args.build, count=4))
        cluster.make_committee()
        if name not in MODES:
            cluster.start_all("--init")
        if name in MODES:
            in_mode(cluster, name, MODES[name])
        elif name == "life":
            life(cluster, clusters)
        else:
            CASES[name](cluster)
        while clusters:
            clusters.pop().close()
        step(name)


MODES = {"inbox": 0, "dal": 0, "reveal": 1}  # their namespaces
CASES = {case.__name__: case for case in (backlog, slow, preimage, divergence, long_paths, pinned)}

if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("cases", nargs="+", choices=[*MODES, *CASES, "life"]))
