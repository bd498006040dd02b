#!/usr/bin/env python3
"""Backpressure with four members, a rollup with a bridge in mode inbox, a sequencer and an observer.

The rollup applies nothing while junk is offered, so the amounts admitted do not depend on the machine's speed."""

import concurrent.futures
import json
import os
import pathlib
import re
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import Rollup
from tests.lib.committee_record import committee_record
from tests.lib.harness import TRANSACTIONS, Cluster, check, free_port_base, main, step, until
from tests.lib.observer import Observer
from tests.lib.rollup_double import serve_as_rollup
from tests.lib.web import ask, send

MEMBERS = 1, 2, 3, 4
LIMIT = 14 * 32607
JUNK = 250_000


def post(url, body):
    """(status, JSON body, headers)."""
    reply = send(url, body)
    check(reply.status, f"{url}: {reply.body}")
    return reply.status, json.loads(reply.body), reply.headers


def check_busy(answer, reason):
    code, body, headers = answer
    check(code == 429 and body["code"] == "busy" and body["message"].startswith(reason), f"{reason}: {code} {body}")
    seconds = int(headers["Retry-After"])
    check(seconds == -(-body["retry_after_ms"] // 1000) > 0 and f"retry in {seconds} s" in body["message"], str(body))
    return seconds


class World:
    def __init__(self, cluster):
        self.cluster, self.acknowledged = cluster, 0
        self.rollup = rollup = Rollup(cluster, 10000)
        rollup.start("--block-time", "200ms", "--faults", "drop=100%")
        cluster.flags += ["--rollup-node-url", rollup.url, "--daily-fee-budget", "1"]
        cluster.start_all("--init")
        self.sequencer = f"http://127.0.0.1:{rollup.port + 1}"
        cluster.spawn(cluster.sequencer_command(rollup.port + 1, rollup.url), "sequencer")
        self.observer = f"http://127.0.0.1:{Observer(cluster, 'observer', free_port_base(2)).port}"
        until(lambda: ask(self.sequencer + "/readyz")[0] == 200, 60, "the sequencer is ready")
        self.until_members("dsn_backlog_limit_bytes", lambda limit: limit == LIMIT)

    def until_members(self, metric, holds):
        def values():
            return [self.cluster.metric(n, metric) for n in MEMBERS]
        until(lambda: all(map(holds, values())), 90, lambda: f"{metric}: {values()}")

    def set_faults(self, faults):
        check(post(self.rollup.url + "/admin/faults", faults.encode())[0] == 200, faults)

    def status(self):
        return json.loads(ask(self.sequencer + "/status")[1])

    def submit(self, server, size):
        transaction = b"j" + os.urandom(size - 1)
        answer = post(server + "/v1/transactions", transaction)
        if answer[0] == 504:  # the server had not yet seen that a member was killed, and sent it there
            answer = post(server + "/v1/transactions", transaction)
        check(answer[0] in (200, 429), str(answer[:2]))
        self.acknowledged += answer[0] == 200
        return answer

    def refusal_of(self, n, size):
        return self.cluster.run(self.cluster.tool("dsn"), "submit", "--transactions-url",
                                self.cluster.url(n, TRANSACTIONS), "--text", "j" * size, code=1).stderr

    def until_applied(self, deposits):
        until(lambda: self.rollup.number("/state/app/count") == self.acknowledged + deposits, 120,
              lambda: f"{self.rollup.number('/state/app/count')} of {self.acknowledged} applied: {self.status()}")


def a_burst_is_refused(world):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        answers = list(pool.map(lambda _: world.submit(world.sequencer, JUNK), range(40)))
    check(world.acknowledged == 1, f"{world.acknowledged} of 40 admitted")
    for answer in answers:
        if answer[0] != 200:
            check_busy(answer, "rollup backlog")
    check(world.status()["backlog_refusals_total"] == 39, str(world.status()))
    data = {"data": "6a" * JUNK}
    check_busy(post(world.sequencer + "/broadcast", json.dumps(data).encode()), "rollup backlog")
    call = {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append", "params": data}
    error = post(world.sequencer, json.dumps(call).encode())[1]["error"]
    check(error["code"] == -32002 and error["data"]["retry_after_ms"] >= 1000, str(error))
    check(world.submit(world.sequencer, 144)[0] == 200, "small transactions still fit")


def members_refuse_even_after_a_restart(world):
    cluster = world.cluster
    check(world.submit(world.observer, 100_000)[0] == 200, "there is room for 100 kB")
    world.until_members("dsn_backlog_bytes", lambda size: size > 350_000)
    cluster.kill9(4)
    check_busy(world.submit(world.observer, 100_000), "rollup backlog")
    cluster.start(4)
    cluster.wait_ready()
    world.until_members("dsn_backlog_bytes", lambda size: size > 350_000)
    for n in MEMBERS:
        said = world.refusal_of(n, 100_000)
        check(re.search(r"RESOURCE_EXHAUSTED: rollup backlog: .*; retry in \d+ s", said), said)
    stream = cluster.spawn([cluster.tool("dsn-spammer"), "--transactions-url", cluster.url(1, TRANSACTIONS),
                            "--rate", 20, "--size", 100_000, "--group", 2, "--duration", "1s"], "spammer")
    stream.wait(60)
    check(re.search("rollup backlog: .* first 0 transactions were taken", stream.log.read_text()), stream.tail())
    world.until_members("dsn_backlog_refusals_total", lambda count: count > 0)


def an_unknown_backlog_counts_as_unapplied(world):
    """As while a replacement of the committee waits, or when a member starts before its rollup node."""
    cluster = world.cluster
    other = serve_as_rollup("ff" * 32 + committee_record(cluster.committee)[64:], lambda: 1 << 40)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        for port in other, silent.getsockname()[1]:
            cluster.kill9(4)
            cluster.start(4, "--rollup-node-url", f"http://127.0.0.1:{port}")
            cluster.wait_ready()
            check("has not yet shown a rollup of this network" in (said := world.refusal_of(4, 100_000)), said)
    cluster.kill9(4)
    cluster.start(4)
    cluster.wait_ready()


def readiness_follows_progress(world):
    until(lambda: "stuck" in ask(world.sequencer + "/readyz")[1], 90, lambda: str(world.status()))
    world.rollup.dsn("deposit", "1", "00")
    world.set_faults("drop=0%")
    world.until_applied(deposits=1)
    until(lambda: ask(world.sequencer + "/readyz")[0] == 200, 60, lambda: str(world.status()))
    world.until_members("dsn_backlog_bytes", lambda size: size == 0)


def the_budget_is_enforced(world):
    """Only the members have one, so the sequencer passes their refusal on."""
    cluster = world.cluster
    cluster.kill9(4)  # it restarted, and has counted less
    until(lambda: "fee budget" in world.submit(world.sequencer, 110_000)[1].get("message", ""), 90, "1 tez is spent")
    check(9 <= world.acknowledged <= 11, f"1 tez pays for 1 MB, not for {world.acknowledged} transactions")
    until(lambda: min(cluster.metric(n, "dsn_fee_spent_tez") for n in (2, 3)) >= 1, 30, "all members have counted it")
    world.until_applied(deposits=1)
    for server in world.sequencer, world.observer:
        check(check_busy(world.submit(server, 144), "fee budget") > 23 * 3600, "retry the next day")
    urls = ",".join(cluster.url(n, TRANSACTIONS) for n in MEMBERS)
    program = cluster.build / "tests/clients_c/libdsn_probe"
    probe = cluster.spawn([program, cluster.committee, "submit", "c", urls, 60000], "probe")
    until(lambda: re.search(r"c-0 -3 .*fee budget.* retry_after_ms=8\d{7}\n", probe.log.read_text()), 60, probe.tail)
    probe.kill()
    world.rollup.dsn("deposit", "1", "00")
    world.until_applied(deposits=2)


def commitments_are_measured(world):
    status = world.status()
    check(0 <= status["published_age_levels"] < status["cemented_age_levels"], str(status))
    check(status["settings_pending_levels"] == status["upgrade_pending_levels"] == -1, str(status))


def a_degraded_rollup_node_is_noticed(world):
    world.set_faults("degraded=100%:100")
    until(lambda: "degraded" in ask(world.sequencer + "/readyz")[1], 60, lambda: str(world.status()))
    until(lambda: world.cluster.metric(1, "dsn_backlog_stale") == 1, 60, "the member notices")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    world = World(cluster)
    for part in (a_burst_is_refused, members_refuse_even_after_a_restart, an_unknown_backlog_counts_as_unapplied,
                 readiness_follows_progress, the_budget_is_enforced, commitments_are_measured,
                 a_degraded_rollup_node_is_noticed):
        part(world)
        step(part.__name__.replace("_", " "))


if __name__ == "__main__":
    main(__doc__, test)
