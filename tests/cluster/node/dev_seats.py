#!/usr/bin/env python3
"""`dsn dev --seats`: the printed commands take a candidate to a seat, and the simulated bonds outlast a restart."""

import functools
import json
import pathlib
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.dev_election import DevElection
from tests.lib.dev_network import fails, finalize, start_dev
from tests.lib.harness import ROOT, check, main, step, until
from tests.lib.web import answer_of, ask

GOLDEN = ROOT / "tests/golden/dev_bonds_v1.bin"  # key 01...01 bids 7 mutez in level 5, and gives notice in level 9


def check_l1(url, contract):
    """One key has a bond."""
    def amounts(block):
        storage = json.loads(answer_of(f"{url}/chains/main/blocks/{block}/context/contracts/{contract}/storage"))
        return [int(entry["args"][1]["args"][0]["int"]) for entry in storage["args"][1]]

    def post(number, **fields):
        return ask(url + "/l1/seat", {"key": f"{number:064x}", "entry": "00" * 114, "mutez": number, **fields})[0]

    check([amounts(level) for level in (4, 5, 8, 9)] == [[], [7], [7], []], "the changes of the golden file")
    head = json.loads(answer_of(url + "/chains/main/blocks/head~2/header"))
    for block in head["level"] + 10**6, "x", "-1":
        check(ask(f"{url}/chains/main/blocks/{block}/header")[0] == 404, f"block {block}")
    for wrong in {"key": "00"}, {"entry": ""}, {"mutez": -1}, {"mutez": "1"}, {"more": 1}:
        check(post(1, **wrong) == 400, f"{wrong} is accepted")
    check([post(number) for number in range(64, 0, -1)] == [200] * 63 + [400], "the contract holds 64 entries")
    check(post(2, mutez=0) == post(1) == post(3, mutez=99) == 200, "a notice makes room")
    until(lambda: amounts("head~2") == [1, 99, *range(4, 65), 10**10], 20, lambda: f"{amounts('head~2')}")
    check(amounts(head["hash"]) == [10**10], "an earlier block stays as it was")


def junk_refuses_no_user(election, name):
    """The seat gets twice the backlog's limit in junk. It admits half its burst of 48,910 bytes, and 272 a second."""
    def submit(size):
        done = subprocess.run([election.programs["dsn"], "submit", "-e", f"127.0.0.1:{election.ports[name] + 2}",
                               "--level", "certified", "--text", "x" * size],
                              capture_output=True, text=True, check=False)
        return done.returncode == 0, done.stdout + done.stderr

    check("send at most 24359 bytes" in (said := submit(24360)[1]), said)
    begun, answers = time.monotonic(), [submit(24000) for _ in range(40)]
    taken = sum(is_taken for is_taken, _ in answers)
    check(1 <= taken <= 1 + (time.monotonic() - begun + 2) * 272 / 24000, f"the seat took {taken}: {answers[0]}")
    check("committed" in answers[0][1] and "23477000 bytes a day" in answers[1][1] + answers[2][1], f"{answers[:3]}")
    finalize(election.dev.url, b"after the junk")
    step("a seat keeps to its own quota, and users are not refused")


def notice_is_overdue(election, name):
    """No step can remove one of four members without a candidate, so the operators get the alert ElectionOverdue."""
    home, metrics = election.nodes[name].log.parent, f"http://127.0.0.1:{election.ports[name] + 4}/metrics"
    check(b"\ndsn_election_overdue 0\n" in answer_of(metrics), "overdue before the notice")
    election.run(*[{"candidate": home, "10000": 0}.get(word, word) for word in election.printed["apply"][1:]])
    election.wait(lambda: election.get("/v1/election")["overdue"], "the observer shows an overdue step")
    election.wait(lambda: b"\ndsn_election_overdue 1\n" in answer_of(metrics), "the alert's metric is set")
    check(name in election.members(), "a committee of four has shrunk")
    step("a committee of four keeps a member under notice, and reports an overdue step")


def test(args, directory, started):
    start = functools.partial(start_dev, args.build, directory, started)
    fails(start("--seats", 2), 2, "--seats: 2", "wrapped")
    fails(start("--period", "5s"), 2, "only with --seats")
    fails(start("--seats", 1, "--period", "1500ms"), 2, "whole seconds")
    bonds = directory / "a b/net/committee.json.bonds"
    bonds.write_bytes(GOLDEN.read_bytes())
    dev = start("--nodes", 3, "--seats", 1, "--period", "10s").ready()
    election = DevElection(dev, args.build, directory)
    started.append(election)
    election.wait_seated(name := election.apply())
    finalize(dev.url, b"with an elected member")
    junk_refuses_no_user(election, name)
    dev.stop()

    fails(start("--period", "9s", base=dev.base), 2, "--seats 1 --period 10s")
    election.dev = start(base=dev.base).ready()
    snapshot = election.wait(lambda: election.get("/v1/election")["snapshot"], "the members read L1 again")
    check([(member["name"], member["mutez"]) for member in snapshot["members"]] == [(name, "10000000000")]
          and snapshot["price_mutez"] == "11000000000", f"{snapshot}")
    step("a restart without the flags keeps the election and the bond")
    check_l1(f"http://127.0.0.1:{dev.base + 3}", election.get("/v1/election")["terms"]["contract"])
    notice_is_overdue(election, name)
    election.dev.stop()
    bonds.write_bytes(GOLDEN.read_bytes()[:-1])
    fails(start(base=dev.base), 2, "committee.json.bonds", "version 1")


if __name__ == "__main__":
    main(__doc__, test)
