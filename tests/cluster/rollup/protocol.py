#!/usr/bin/env python3
"""What dsn doctor and a sequencer say about Tezos' protocol. A scripted Tezos stands before dsn-rollup."""

import contextlib
import http.server
import json
import pathlib
import re
import sys
import threading
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import older
from tests.lib.harness import check, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.rollup import Rollup
from tests.lib.scripted_protocols import CONSTANTS, LEVEL, UNTESTED, USHUAIA, VIENNA, l1_answers

REFUSED = object()


class Tezos(http.server.BaseHTTPRequestHandler):
    """Answers from `server.answers`, by the end of the path. The rollup node gets every other request. In the place of
    the rollup node's description, "/openapi" has its protocols."""

    def do_GET(self, body=None):
        answers, (route, _, protocol) = self.server.answers, self.path.partition("?protocol=")
        end = max((end for end in answers if route.endswith(end)), key=len, default=None)
        if end is not None:
            code, answer = 200, answers[end]
            if answer is REFUSED:
                code, answer = 401, ""
            elif protocol and protocol not in answer:
                code, answer = 500, [{"kind": "temporary", "id": "failure", "msg": f"Unknown protocol {protocol}"}]
            self.answer(code, [json.dumps(answer).encode()])
            return
        with contextlib.suppress(OSError), urllib.request.urlopen(self.server.node + self.path, body, 60) as reply:
            self.answer(200, reply)

    def do_POST(self):
        self.do_GET(self.rfile.read(int(self.headers["Content-Length"])))

    def answer(self, code, lines):
        self.send_response(code)
        self.end_headers()
        for line in lines:
            self.wfile.write(line)

    def log_message(self, *_):
        pass


class World:
    def __init__(self, cluster):
        self.cluster, self.rollup = cluster, Rollup(cluster)
        self.tezos = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Tezos)
        self.tezos.node, self.tezos.answers = f"http://127.0.0.1:{cluster.rollup_port}", {}
        self.tell(l1_answers() | {"/context/constants": CONSTANTS, "/openapi": [USHUAIA]})
        self.set_block_size(524288)
        self.url = f"http://127.0.0.1:{self.tezos.server_port}"
        threading.Thread(target=self.tezos.serve_forever, daemon=True).start()

        kernel = cluster.directory / "kernel.wasm"
        cluster.make_committee()
        cluster.run(cluster.tool("dsn"), "kernel", "pack", "--committee", cluster.committee, "--output", kernel,
                    "--kernel", cluster.build / "rollup-kernel/kernel.wasm")
        cluster.spawn(cluster.rollup_command(kernel, cluster.directory / "rollup", cluster.rollup_port,
                                             "--block-time", "100ms"), "rollup")
        cluster.start(1, "--init", "--rollup-node-url", self.url, "--l1-node-url", self.url, "--batching-keys", 10)
        cluster.wait_ready()
        until(self.rollup.level, 60, "the rollup node has a block")
        self.sequencer = cluster.spawn(cluster.sequencer_command(cluster.sequencer_port, self.url, "--l1-node-url",
                                                                 self.url, "--batching-keys", 10), "sequencer")

    def tell(self, answers):
        self.tezos.answers = self.tezos.answers | answers

    def set_block_size(self, size):
        self.tell({"/metadata": {"max_operation_list_length": [{"max_size": 1}] * 3 + [{"max_size": size}]}})

    def wait_figures(self, **figures):
        until(lambda: figures.items() <= self.rollup.status().items(), 60, lambda: f"{figures}: {self.rollup.status()}")

    def check_outlook(self, levels, upgrades, *lines):
        """`lines`: patterns for all that the doctor says after the running protocol, but what it has not checked."""
        self.wait_figures(protocol_pending_levels=levels, protocol_pending_seconds=max(6 * levels, -1),
                          protocol_upgrades_needed=upgrades)
        said = [" ".join(line.split()) for line in self.doctor("protocol", "--l1-node-url", self.url)]
        news = [line for line in said if "Tezos runs" not in line and "not checked" not in line]
        check(len(news) == len(lines) and all(map(re.fullmatch, lines, news)), said)
        return said

    def logged(self, pattern):
        return len(re.findall(pattern, self.sequencer.log.read_text()))

    def doctor(self, what, *flags):
        """Its lines about one subject."""
        home = self.cluster.home(1)
        said = self.cluster.run(self.cluster.tool("dsn"), "doctor", "--committee", self.cluster.committee, "--key",
                                home / "key", "--network-key", home / "network-key", "--data-dir", home / "doctor",
                                "--timeout", "60s", "--rollup-node-url", self.url, *flags, code=None).stdout
        return [line for line in said.splitlines() if line.split()[1] == what]


def check_revision(world, revision, is_wrong):
    def are_right(complaints):
        text = f"revision of wasm_version is {revision}, expected 6 to 7"
        return [text in line for line in complaints] == [True] * is_wrong

    world.tell({"/readonly/wasm_version": f"2.0.0-r{revision}".encode().hex()})
    said = world.doctor("tezos")
    check(any("read 1 of" in line for line in said), said)
    check(are_right(line for line in said if line.startswith("WRONG")), said)
    until(lambda: are_right(world.rollup.status().get("constants", [""])), 60, world.rollup.status)


def revisions(world):
    for revision, is_wrong in (8, True), (7, False), (5, True), (6, False):
        check_revision(world, revision, is_wrong)
    step("revisions 6 and 7 of the PVM are right, and 5 and 8 are not")


def a_vote(world):
    none = "ok protocol no vote and no setting of the L1 node brings another one"
    check(f"ok protocol Tezos runs {USHUAIA}" in world.check_outlook(-1, 0, none)[0], "the running protocol")
    check(["not checked" in line for line in world.doctor("protocol")] == [True], "without an L1 node")

    levels = 14400 + 201600
    news = rf"{VIENNA} begins at level {LEVEL + levels}, in about 15 days \(.* UTC\), if its vote passes .*"
    known = f"note protocol {news}", r"ok protocol DSN \S+ was tested with PtVienna"
    world.tell(l1_answers(vote=("promotion", VIENNA)))
    world.check_outlook(levels, 2, *known, "WRONG protocol the L1 node lacks PtVienna",
                        f"WRONG protocol the rollup node {world.url} lacks PtVienna")
    check(world.logged(f"{news}: upgrade the L1 node, the DAL node and octez-client; upgrade the rollup node;") == 1,
          world.sequencer.tail())

    world.tell({"/protocols": [USHUAIA, VIENNA], "/openapi": REFUSED})
    world.check_outlook(levels, 1, *known, "ok protocol the L1 node has PtVienna",
                        "WRONG protocol cannot tell whether a rollup node has PtVienna: .*status 401.*")
    world.tell({"/openapi": [USHUAIA, VIENNA]})
    said = world.check_outlook(levels, 0, *known, "ok protocol the L1 node has PtVienna", "ok .* has PtVienna")
    check("not checked: whether the kernel" in said[-1], said)
    world.tell(l1_answers(running=VIENNA))
    world.check_outlook(-1, 0, none)
    until(lambda: world.logged(f"Tezos runs {VIENNA}") == 1, 60, world.sequencer.tail)
    world.tell({"/openapi": [USHUAIA]})
    world.check_outlook(-1, 0, "WRONG protocol the rollup node .* lacks PtVienna", none)
    world.tell({"/openapi": [VIENNA]})
    step("a vote is announced until both nodes have its protocol")


def an_older_kernel(world):
    """Today's kernel without the path of its kinds of accounts stands for it."""
    value = "/head/durable/wasm_2_0_0/value?key="
    boot, bridge = value + "/kernel/boot.wasm", value + "/bridge"
    new = (world.cluster.build / "tests/kernel/kernel_bank.wasm").read_bytes()
    old, before = older(new, b"/stage/kinds"), world.tezos.answers
    none, loses = "ok protocol no vote .*", "loses the failed deposit of a tza account"
    wrong = f"WRONG protocol under PtVienna, the kernel at {world.url} {loses}"
    coming = "note protocol PtVienna.*", "ok .* tested with PtVienna", "ok .* has PtVienna", "ok .* has PtVienna"

    world.tell({boot: old.hex(), bridge: "00" * 20 + "01000000", "/openapi": [USHUAIA, VIENNA]})
    world.tell(l1_answers(vote=("adoption", VIENNA), built_in=[USHUAIA, VIENNA]))
    world.check_outlook(14400, 1, *coming, wrong)
    check(world.logged(f"{VIENNA} begins .*: upgrade the kernel, which {loses}; see") == 1, world.sequencer.tail())
    world.tell(l1_answers())
    world.check_outlook(-1, 0, none)
    earlier = world.logged(advice := f"under PtVienna, upgrade the kernel, which {loses}")
    world.tell(l1_answers(running=VIENNA))
    world.check_outlook(-1, 1, none, wrong)
    check(world.logged(advice) == earlier + 1, world.sequencer.tail())
    world.tell({boot: REFUSED})
    world.check_outlook(-1, 1, none, "WRONG protocol cannot tell whether the kernel refunds tza accounts: .*401.*")
    world.tell({boot: new.hex()})
    world.check_outlook(-1, 0, none, "ok protocol the kernel at .* refunds tza accounts")
    world.tell({boot: old.hex()})
    world.wait_figures(protocol_upgrades_needed=1)
    world.tell({bridge: None})
    world.check_outlook(-1, 0, none)
    world.tezos.answers = before
    step("a kernel with a bridge must refund tza accounts once protocol 027 comes or runs")


def an_upgrade_and_a_refusal(world):
    refused = {"/config/network/user_activated_upgrades": REFUSED}
    unknown = "WRONG protocol cannot tell whether a new protocol is coming: GET /config/network/.*: status 401"
    world.tell(refused)
    world.check_outlook(-1, -1, unknown)

    world.tell(l1_answers(VIENNA, upgrades=[(20, VIENNA), (LEVEL + 2999, UNTESTED)], built_in=[VIENNA, UNTESTED]))
    world.check_outlook(3000, 2, f"note protocol {UNTESTED} begins at level {LEVEL + 3000}, in about 5 hours .*",
                        r"WRONG protocol DSN \S+ was not tested with ProtoALp",
                        "ok .* has ProtoALp", "WRONG .* lacks ProtoALp")
    world.tell(refused)
    until(lambda: world.logged("does not tell whether .* status 401") == 2, 60, world.sequencer.tail)
    status = until(lambda: (now := world.rollup.status())["protocol_pending_levels"] < 2990 and now, 60, "a countdown")
    check(status["protocol_pending_seconds"] == 6 * status["protocol_pending_levels"], status)
    check(status["protocol_upgrades_needed"] == 2, status)
    step("an upgrade to an untested protocol is announced; a refused request neither clears nor delays an alert")

    world.tell(l1_answers(UNTESTED, built_in=[UNTESTED]))
    world.wait_figures(protocol_pending_levels=-1, protocol_upgrades_needed=1)
    world.tell(l1_answers(UNTESTED, upgrades=[(LEVEL + 99, VIENNA)], built_in=[VIENNA]) | {"/openapi": [VIENNA]})
    world.wait_figures(protocol_pending_levels=100, protocol_upgrades_needed=1)
    world.tell(l1_answers(VIENNA))
    world.wait_figures(protocol_upgrades_needed=0)
    step("the alert goes on under an untested protocol")


def larger_operations(world):
    """The backlog's limit is 14 levels of what 10 keys post."""
    def wait_limit(level_bytes, member_bytes):
        world.wait_figures(backlog_limit_bytes=14 * level_bytes)
        until(lambda: world.cluster.metric(1, "dsn_backlog_limit_bytes") == 14 * member_bytes, 60, "the member follows")

    wait_limit(10 * 32607, 10 * 32607)
    world.tell({"/context/constants": CONSTANTS | {"max_operation_data_length": 65536,
                                                   "smart_rollup_challenge_window_in_blocks": 40}})
    wait_limit(8 * 65375, 8 * 65375)
    world.set_block_size(262144)
    wait_limit(4 * 65375, 8 * 65375)
    world.wait_figures(challenge_window_levels=40, commitment_period_levels=150)
    check(any("read 20 of 20" in line for line in world.doctor("tezos", "--l1-node-url", world.url)), "all are read")
    step("a running sequencer and member follow the size of an operation")


def test(args, directory, clusters):
    clusters.append(cluster := LivingCluster(directory, args.build, count=1))
    world = World(cluster)
    for part in revisions, a_vote, an_older_kernel, an_upgrade_and_a_refusal, larger_operations:
        part(world)


if __name__ == "__main__":
    main(__doc__, test)
