#!/usr/bin/env python3
"""A transaction that is resent after an uncertain answer is ordered once: in a stall, after a lost request or
answer, and across a restart. Bytes that follow their receipt are ordered again."""

import concurrent.futures
import contextlib
import hashlib
import json
import os
import pathlib
import select
import signal
import socket
import socketserver
import subprocess
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import TRANSACTIONS, Cluster, check, free_port_base, main, step, until
from tests.lib.lossy_relay import Relay
from tests.lib.observer import Observer
from tests.lib.package import javascript
from tests.lib.web import fetch, send

import dsn  # isort: skip

WAIT = 300
STARTER = concurrent.futures.ThreadPoolExecutor(1)  # a program ends with the thread that started it
SUBMIT_JS = """
import { Network } from "./index.js";
const network = new Network(process.argv[1]);
const submit = () => network.submit(process.argv[2], { waitMs: 300_000 }).then(() => "ordered", (error) => error.name);
console.log(await submit(), await submit());
"""


class Cutter(socketserver.ThreadingTCPServer):
    """A relay for a member's gRPC port: a fault gets each request that has the text, and the connection ends."""

    daemon_threads = True

    def __init__(self, target, text):
        super().__init__(("127.0.0.1", 0), Cut)
        self.target, self.text, self.faults, self.url = target, text, [], f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Cut(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target)) as member:
            while data := (source := select.select([self.request, member], [], [])[0][0]).recv(1 << 16):
                if self.server.text in data and self.server.faults:
                    self.server.faults.pop(0)(lambda data=data: member.sendall(data))
                    return
                (member if source is self.request else self.request).sendall(data)


def lose_request(_pass_on):
    pass


def lose_answer(pass_on):
    check(pass_on().status == 200, "the submission whose answer is lost")


class World:
    def __init__(self, cluster):
        self.cluster, self.port = cluster, free_port_base(5)
        self.sequencer_url = f"http://127.0.0.1:{self.port}"
        self.link = Relay(self.sequencer_url)
        self.sequencer = None
        self.start_sequencer()
        self.alone = Observer(cluster, "alone", self.port + 1)
        self.front = Observer(cluster, "front", self.port + 3, "--sequencer-url", self.link.url)
        self.alone_url, self.front_url = (f"http://127.0.0.1:{each.port}" for each in (self.alone, self.front))
        self.package = javascript(cluster.build / "tests/cluster/resends-js")
        self.wait_for_tickets()

    def start_sequencer(self):
        self.sequencer = self.cluster.spawn(
            [self.cluster.build / "sequencer/dsn-sequencer", "--committee", self.cluster.committee, "--mock-rollup",
             "--http-listen", f"127.0.0.1:{self.port}", "--data-dir", self.cluster.directory / "sequencer"],
            "sequencer")
        until(lambda: fetch(self.sequencer_url + "/v1/rollup") and fetch(self.sequencer_url + "/readyz"), 60, "a state")

    def wait_for_tickets(self):
        def ticket(url):
            reply = send(url + "/readyz")
            return reply.status == 200 and reply.headers.get("DSN-Ticket", "")[:16]

        until(lambda: ticket(self.alone_url) and ticket(self.front_url) == ticket(self.sequencer_url), 60, "tickets")

    def restart_sequencer(self):
        self.sequencer.kill()
        STARTER.submit(self.start_sequencer).result()

    def restart_alone(self):
        self.alone.process.kill()
        STARTER.submit(self.alone.start).result()

    def places(self, transaction):
        _, found = self.alone.ask("/v1/transactions/" + hashlib.blake2b(transaction, digest_size=32).hexdigest())
        return [place["preblock"] for place in found.get("places", [])]

    def submit_command(self, url, text, *flags):
        return [self.cluster.tool("dsn"), "submit", "--transactions-url", url, "--text", text, *flags]

    def start_probe(self, url, prefix, timeout_ms, mode="PROBE_SAME"):
        probe = self.cluster.build / "tests/clients_c/libdsn_probe"
        return self.cluster.spawn([probe, self.cluster.committee, "submit", prefix, url, timeout_ms], prefix,
                                  environment={**os.environ, mode: "1"})

    def expect(self, transaction, count):
        """Returns its pre-blocks. A second copy would have been forwarded before the marker."""
        marker = dsn.Network(self.alone_url).submit(b"marker", WAIT).preblock
        until(lambda: self.alone.last() >= marker, 60, "the marker is archived")
        places = self.places(transaction)
        check(len(places) == count, f"{transaction}: expected {count} places: {places}")
        return places

    def submit_twice_in_javascript(self, url, transaction):
        done = subprocess.run(["node", "--input-type=module", "-e", SUBMIT_JS, url, transaction], cwd=self.package,
                              capture_output=True, text=True, check=False)
        return done.stdout.split() or done.stderr

    @staticmethod
    def submit_twice_in_python(url, transaction):
        network = dsn.Network(url)

        def submit():
            try:
                return network.submit(transaction, WAIT) and "ordered"
            except dsn.Error as error:
                return type(error).__name__

        return [submit(), submit()]


def a_stall(world):
    def post(url, transaction):
        if url.endswith("/broadcast"):
            return send(url, {"data": transaction.hex()})
        return send(url + "/v1/transactions", transaction)

    def settle(url, transaction):
        return until(lambda: (reply := post(url, transaction)).status == 200 and reply, 60, f"{url}: a receipt")

    plain = {url: url.encode()
             for url in (world.alone_url, world.front_url, world.sequencer_url, world.sequencer_url + "/broadcast")}
    network, member = dsn.Network(world.alone_url), world.cluster.url(1, TRANSACTIONS)
    for n in 3, 4:
        world.cluster.nodes[n].signal(signal.SIGSTOP)
    with concurrent.futures.ThreadPoolExecutor(len(plain)) as pool:
        first = pool.map(post, plain, plain.values())
        probe = world.start_probe(member, "stalled", 1000)
        world.cluster.run(*world.submit_command(member, "command", "--timeout", "1s"), code=1)
        try:
            check(False, f"ordered without a quorum: {network.submit(b'python', 1)}")
        except dsn.Unsure:
            check({reply.status for reply in first} == {504}, "all answers are uncertain")
        again = pool.map(settle, plain, plain.values())
        for n in 3, 4:
            world.cluster.nodes[n].signal(signal.SIGCONT)
        receipt, answers = network.submit(b"python", WAIT), [json.loads(reply.body) for reply in again]
    world.cluster.run_until(lambda done: done.returncode == 0, *world.submit_command(member, "command"))
    world.expect(b"command", 1)
    check(probe.wait(WAIT) == 0, probe.tail())
    world.expect(b"stalled-0", 2)
    check(world.expect(b"python", 1) == [receipt.preblock], f"{receipt}")
    for (url, transaction), answer in zip(plain.items(), answers, strict=True):
        preblocks = world.expect(transaction, 1)
        check(answer == "OK" or [answer["preblock"]] == preblocks, f"{answer}")
        settle(url, transaction)
        world.expect(transaction, 2)
    step("a resend after a stall gets the receipt of the first copy, and the next one its own position")


def lost_on_the_way(world):
    for url, restart in (world.alone_url, world.restart_alone), (world.front_url, world.restart_sequencer):
        relay = Relay(url)
        for submit_twice in world.submit_twice_in_python, world.submit_twice_in_javascript:
            transaction = f"{url} {submit_twice.__name__}".encode()
            relay.faults = [lose_request, lose_answer, lose_answer]
            ends = submit_twice(relay.url, transaction)
            check(ends == ["ordered"] * 2 and not relay.faults, f"{transaction}: {ends}")
            world.expect(transaction, 2)
            relay.faults = [lambda pass_on, restart=restart: (lose_answer(pass_on), restart())]
            ends = submit_twice(relay.url, transaction)
            check(ends == ["Unsure"] * 2, f"{transaction} across a restart: {ends}")
            world.wait_for_tickets()
            world.expect(transaction, 3)
    step("the clients resend by themselves, and a server that has restarted forwards no resend")


def lost_behind_the_observer(world):
    world.link.faults = [lambda pass_on: (lose_answer(pass_on), world.restart_sequencer())]
    until(lambda: world.front.ask("/v1/transactions", b"behind")[0] == 200, 60, "a receipt")
    check(not world.link.faults, "the answer was not lost")
    world.expect(b"behind", 1)
    check(world.front.ask("/v1/transactions?ticket=12", b"x")[0] == 400, "a short ticket is taken")
    step("an observer remembers a submission whose answer it did not get")


def lost_at_a_member(world):
    def lose(transaction, meanwhile=lambda: None):
        def fault(pass_on):
            before = len(world.places(transaction))
            pass_on()
            until(lambda: len(world.places(transaction)) > before, 60, "the transaction is ordered")
            meanwhile()

        return fault

    def restart():
        world.cluster.kill9(4)
        STARTER.submit(world.cluster.start, 4).result()
        world.cluster.wait_ready([4])

    def by_command(url):
        return world.cluster.run(*world.submit_command(url, "cut-0", "--timeout", "300s"), code=None).returncode == 0

    def by_library(url):
        probe = world.start_probe(url, "cut", 300_000, "PROBE_ONCE")
        probe.wait(WAIT)
        return probe.log.read_text().rpartition("cut-0 ")[2].startswith("0 ")

    cutter, counts = Cutter(world.cluster.port(4, TRANSACTIONS), b"cut-0"), iter(range(1, 5))
    world.cluster.wait_ready()
    for submit in by_command, by_library:
        cutter.faults = [lose_request, lose(b"cut-0")]
        check(submit(cutter.url) and not cutter.faults, f"{submit.__name__}: no receipt")
        world.expect(b"cut-0", next(counts))
        cutter.faults = [lose(b"cut-0", restart)]
        check(not submit(cutter.url), f"{submit.__name__}: a receipt from a member that has restarted")
        world.expect(b"cut-0", next(counts))
    step("libdsn and dsn submit recover a receipt, and send nothing twice to a member that has restarted")


def lost_behind_a_server(world):
    """The member never gets the observer's call. One that has restarted cannot say so."""
    cutter = Cutter(world.cluster.port(4, TRANSACTIONS), b"dropped")
    world.cluster.wait_ready()

    def restart(_pass_on):
        world.cluster.kill9(4)
        STARTER.submit(world.cluster.start, 4).result()

    for fault in lose_request, restart:
        observer = Observer(world.cluster, fault.__name__, free_port_base(2), "--transactions-url", cutter.url)
        network, transaction = dsn.Network(f"http://127.0.0.1:{observer.port}"), f"dropped {fault.__name__}".encode()
        network.submit(b"connected", WAIT)
        cutter.faults = [fault]
        if fault is restart:
            until(lambda network=network: is_unsure(network, b"dropped restart"), 60, "the result is uncertain")
            world.cluster.wait_ready()
        network.submit(transaction, WAIT, new_copy=fault is restart)
        check(not cutter.faults, "nothing was lost")
        world.expect(transaction, 1)
        observer.process.kill()
    step("a server forwards a resend once its member has denied the first copy, or if the user insists")


def is_unsure(network, transaction):
    try:
        check(False, f"ordered: {network.submit(transaction, 1)}")
    except dsn.Error as error:
        return isinstance(error, dsn.Unsure)


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build.resolve(), count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    world = World(cluster)
    a_stall(world)
    lost_on_the_way(world)
    lost_behind_the_observer(world)
    lost_at_a_member(world)
    lost_behind_a_server(world)


if __name__ == "__main__":
    main(__doc__, test)
