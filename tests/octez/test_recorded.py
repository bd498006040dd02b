#!/usr/bin/env python3
"""Checks DSN's clients and dsn-rollup against the exchanges recorded from Octez. It needs no Octez program."""

import json
import re

from tests.lib.bank import USER, Rollup
from tests.lib.harness import ROOT, Cluster, check, free_port_base, main, step, until
from recorder import Handler, read_exchanges, route, serve, shape
from tests.lib.sandbox import get, local, request

EXCHANGES = [item for item in read_exchanges(ROOT / "tests/octez/exchanges.jsonl") if item["status"] == 200]

# Where dsn-rollup's answers have something that Octez' do not. Released programs may depend on these.
EXTRA = {
    "/health": {".l1.last_seen_head.timestamp: number"},
    "/global/monitor_blocks": {".timestamp: number"},
    "/global/block/*": {".timestamp: number", ".num_messages: str", ".outbox: list"},
    "/global/last_cemented_commitment": {".inbox_level: number"},
}

# The fields that dsn-rollup leaves out.
COMMITMENT = ".commitment.compressed_state", ".commitment.number_of_ticks", ".commitment.predecessor"
OMITTED = {
    "/health": (".l1.last_seen_head.timestamp",),
    "/global/monitor_blocks": (".commitment_hash", ".context", ".inbox_hash", ".inbox_witness", ".initial_tick",
                               ".num_ticks", ".previous_commitment_hash", ".pvm_status", ".state_hash"),
    "/global/block/*": (".commitment", ".context", ".inbox", ".initial_tick", ".messages", ".num_ticks",
                        ".previous_commitment_hash", ".pvm_status"),
    "/global/last_cemented_commitment": (*COMMITMENT, ".commitment_hash"),
    "/local/last_published_commitment": (*COMMITMENT, ".hash"),
    "/local/batcher/queue/*": (".operation",),
}


def answers(path):
    return [item["answer"] for item in EXCHANGES if route(item["path"]) == route(path)]


def fullest(path):
    return max(answers(path), key=lambda answer: len(shape(answer)))


class Replay(Handler):
    def do_GET(self):
        exact = [item["answer"] for item in EXCHANGES if item["path"] == self.path]
        if not answers(self.path):
            self.unrecorded.add(self.path)
            self.send_error(404)
            return
        if "/durable/" in self.path:
            answer = next(filter(None, exact), None if "/value?" in self.path else [])
        elif route(self.path) in self.fixed:
            answer = self.fixed[route(self.path)]
        else:
            answer = fullest(self.path)
        self.send_response(200)
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode() + b"\n")


def clients_read_octez(cluster):
    """The exchanges come from different moments, so the server reports a head that is later than all of them."""
    head, unrecorded = 10000, set()
    published = fullest("/local/last_published_commitment")
    url = serve(Replay, unrecorded=unrecorded, fixed={
        "/global/block/*/level": head, "/global/monitor_blocks": fullest("/global/monitor_blocks") | {"level": head}})
    listed = cluster.run(cluster.tool("dsn"), "bridge", "withdrawals", "--rollup-node-url", url).stdout
    check(re.fullmatch(r"1: 3 tez to (tz1\w+), not cemented yet\n2: 4 tez to \1, .*\n", listed), listed)

    port = free_port_base(1)
    sequencer = cluster.spawn(cluster.sequencer_command(port, url), "sequencer")
    late = fullest("/health")["l1"]["blocks_late"]
    cemented = fullest("/global/last_cemented_commitment")["level"]
    expected = {"dsn_sequencer_disputes 1", f"dsn_sequencer_rollup_blocks_late {late}",
                f"dsn_sequencer_published_age_levels {head + late - published['commitment']['inbox_level']}",
                f"dsn_sequencer_cemented_age_levels {head + late - cemented}"}

    def missing():
        return expected - set((get(local(port) + "/metrics") or "").splitlines())

    until(lambda: not missing(), 10, lambda: f"the metrics {missing()}: {sequencer.tail()}")
    check(fullest("/global/smart_rollup_address") in sequencer.log.read_text(), "the sequencer lacks the address")
    sequencer.kill()
    check(not unrecorded, f"requests that were never recorded on Octez: {unrecorded}")
    step("dsn bridge and the sequencer read Octez' answers")


def types(values):
    return {entry for value in values for entry in shape(value) if ": " in entry and not entry.endswith("NoneType")}


def rollup_answers_like_octez(cluster):
    rollup = Rollup(cluster, 1, "--mode", "dal", "--publishers", USER, "--slots", "8,9")
    rollup.start("--block-time", "100ms")
    _, (message,) = request(rollup.url + "/local/batcher/injection", ["ff"])
    rollup.dsn("deposit", "1", rollup.withdrawal(1_000_000))
    outbox = until(lambda: rollup.get("/local/outbox/pending/executable"), 30, "a withdrawal is executable")
    until(lambda: "level" in rollup.get(f"/local/batcher/queue/{message}").get("layer1", {}), 30, "inclusion")
    ours = {}
    for item in EXCHANGES:
        if item["path"] == "/local/dal/batcher/injection":
            continue  # the recording does not keep its body
        path = re.sub(r"/block/(\d+|B\w+)", "/block/head", item["path"])
        path = re.sub(r"scmsg\w+", message, path)
        path = re.sub(r"outbox_level=\d+", f"outbox_level={outbox[0]['outbox_level']}", path)
        status, answer = request(rollup.url + path, item["body"])
        check(status == 200, f"{path}: status {status}, where Octez answers 200: {answer}")
        ours.setdefault(route(item["path"]), []).append(answer)
    for name, values in ours.items():
        if answers(name) == [[]]:
            values = [value[:0] for value in values]  # an empty list does not show the type of its items
        real = types(answers(name))
        extra = types(values) - real - EXTRA.get(name, set())
        lacking = {entry for entry in real - types(values) if not entry.startswith(OMITTED.get(name, ()))}
        check(not extra and not lacking, f"{name}: dsn-rollup adds {sorted(extra)} and lacks {sorted(lacking)}")
    step(f"dsn-rollup answers {len(ours)} routes with Octez' field names and types")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    rollup_answers_like_octez(cluster)
    clients_read_octez(cluster)


if __name__ == "__main__":
    main(__doc__, test)
