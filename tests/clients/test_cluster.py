#!/usr/bin/env python3
"""The examples of docs/build/clients.md, as they stand there, against a real network with a rollup and two observers.

Both followers go on under load while the observers are killed with -9 in turn and started again: at the end each has printed
every pre-block once, with the transactions that a verifying listener has. Then proofs of what was acknowledged are taken by
Python and JavaScript, and spoilt in every way refused by both."""

import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.package import PYTHON, ROOT, javascript
from tests.lib.proofs import entry, hidden, spoilt
from test_proofs import by_javascript, by_python

import dsn

from tests.lib.harness import Process, ScriptCluster, check, check_dense, main, step, until  # noqa: E402  pylint: disable=wrong-import-position
from tests.lib.observer import Observer  # noqa: E402

OBSERVERS = ("http://127.0.0.1:64000", "http://127.0.0.1:64002")  # on the page
KILLS = 6


class Example:
    """A block of the page that runs, with this network's addresses."""

    def __init__(self, cluster, language, number, code, package):
        for written, real in zip(OBSERVERS, cluster.observers):
            code = code.replace(written, f"http://127.0.0.1:{real.port}")
        self.name = f"{language}-{number}"
        if language == "python":
            program, path = [sys.executable], cluster.directory / f"{self.name}.py"
        else:
            program, path = ["node"], package / f"{self.name}-{os.getpid()}.mjs"
        path.write_text(code)
        environment = dict(os.environ, PYTHONPATH=str(PYTHON), PYTHONUNBUFFERED="1")
        self.process = Process([*program, path], cluster.new_file(self.name, ".log"), environment=environment,
                               before=lambda: os.chdir(cluster.directory))
        cluster.processes.append(self.process)

    def lines(self):
        return self.process.log.read_text(errors="replace").splitlines()

    def finish(self):
        code = self.process.wait(60)
        check(code == 0, f"{self.name}: exit code {code}: {self.process.tail()}")
        return self.lines()


class Follower(Example):
    """One that prints pre-blocks."""

    def preblocks(self):
        """[(index, transactions)], without the last one, which may not be whole."""
        found = []
        for line in self.lines():
            match = re.fullmatch(r"pre-block (\d+): (\d+) transactions", line)
            if match:
                found.append((int(match[1]), []))
            else:
                check(found and line.startswith("  "), f"{self.name} says {line!r}")
                found[-1][1].append(line[2:].encode())
        return found[:-1]

    def last(self):
        check(self.process.is_alive(), f"{self.name} ended: {self.process.tail()}")
        found = self.preblocks()
        return found[-1][0] if found else 0


def page_examples():
    """[(language, code)]: one that submits and one that follows, in both languages."""
    page = (ROOT / "docs/build/clients.md").read_text()
    found = re.findall(r"^```(python|js)\n(.*?)^```$", page, re.DOTALL | re.MULTILINE)
    found = [(language, code) for language, code in found if "Network(" in code]
    check([language for language, _ in found] == ["python", "js"] * 2, f"the page has {len(found)} examples")
    return found


def check_submission(lines, text):
    digest = hashlib.blake2b(text, digest_size=32).hexdigest()
    match = re.fullmatch(rf"{digest} is in pre-block (\d+)", lines[0])
    check(match and len(lines) == 3, f"the first example says {lines}")
    check(lines[1].startswith(f"pre-block {match[1]}, position "), f"found elsewhere: {lines}")
    check(lines[2].startswith("proven: ") and text.decode() in lines[2] and lines[2].endswith(f"pre-block {match[1]}"), lines[2])
    return digest


def kill_in_turn(cluster, followers):
    for number in range(KILLS):
        victim = cluster.observers[number % 2]
        victim.process.kill()
        other = cluster.observers[1 - number % 2]
        at = other.last()
        for follower in followers:
            until(lambda follower=follower: follower.last() > at + 3, 60,
                  lambda follower=follower: f"{follower.name} goes on behind {at}: {follower.last()} {follower.process.tail()}")
        victim.start()
    step(f"{KILLS} times an observer was killed, and {len(followers)} followers went on")


def check_follower(follower, items):
    seen = follower.preblocks()
    expected = [(item.id, item.transactions) for item in items]
    check([index for index, _ in seen] == list(range(1, len(seen) + 1)), f"{follower.name}: a gap, or one twice: {seen}")
    check(seen[: len(expected)] == expected[: len(seen)], f"{follower.name} has other transactions")
    check(len(seen) >= len(expected), f"{follower.name} has {len(seen)} pre-blocks of {len(expected)}")


def check_proofs(network, committee, hashes, outer, inner, package):
    """Of each language, and of the stand-alone program."""
    asked = [("good", network.proof(name, wait=60), committee) for name in hashes]
    count = len(asked)
    asked += spoilt(asked[-1][1], committee)
    asked += hidden(network.proof(outer, wait=60), committee, inner)
    answers = {"python": [by_python(proof, committee) for _, proof, committee in asked]}
    answers["javascript"] = by_javascript(package, asked)
    for language, said in answers.items():
        for name, answer in zip(hashes, said):
            check(answer.startswith(f"ok {name} "), f"{language}: {name}: {answer}")
        for (name, *_), answer in zip(asked[count:], said[count:]):
            check(answer.startswith("no "), f"{language}: {name}: {answer}")
    step(f"{count} proofs taken, {len(asked) - count} spoilt ones refused, by {' and '.join(answers)}")
    return asked[0][1]


def check_program(cluster, proof):
    def run(text, *flags, code):
        done = subprocess.run([sys.executable, ROOT / "docs/verify_proof.py", *flags], input=text, capture_output=True,
                              text=True, check=False)
        check(done.returncode == code and len((done.stdout + done.stderr).splitlines()) == (2 if code == 2 else 1),
              f"verify_proof.py: {done.returncode}, not {code}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    committee = ["--committee", cluster.committee]
    name = hashlib.blake2b(bytes.fromhex(proof["transaction"]), digest_size=32).hexdigest()
    check(name in run(json.dumps(proof), *committee, code=0), "the hash is not in the answer")
    path = cluster.directory / "proof.json"
    path.write_text(json.dumps(dict(proof, offset=proof["offset"] + 1)))
    check("not proven" in run("", *committee, path, code=1), "another offset")
    run('{"code": "not_found", "message": "it is nowhere"}', *committee, code=1)
    run("no JSON", *committee, code=1)
    run("", *committee, "no-such-file", code=2)
    run(json.dumps(proof), code=2)
    run(json.dumps(proof), "--committee", path, code=2)


def check_rollup(network, name):
    place = until(lambda: (found := network.find(name).places[0]).finalized and found, 120, "the rollup applied it for good")
    check(place.applied.level <= place.finalized.level, f"applied after it was final: {place}")
    step(f"applied at level {place.applied.level}")


def check_refusals(network):
    for call, status in ((lambda: network.find("00" * 32), 404), (lambda: network.find("zz"), 400), (lambda: network.submit(b""), 400)):
        try:
            check(False, f"expected {status}: {call()}")
        except dsn.Refused as refusal:
            check(refusal.status == status, f"expected {status}: {refusal}")


def start(args, directory, clusters):
    cluster = ScriptCluster(directory / "local", args.build, count=4)
    clusters.append(cluster)
    cluster.directory.mkdir()
    for command in ("start", "start-rollup", "start-sequencer"):
        cluster.script(command)
    url = f"http://127.0.0.1:{cluster.sequencer_port}"
    cluster.observers = [Observer(cluster, f"observer-{i}", cluster.base + 2 * i, "--sequencer-url", url) for i in range(2)]
    step("a network, a rollup, two observers")
    return cluster


def test(args, directory, clusters):
    package = javascript(args.packages)
    examples = list(page_examples())
    half = len(examples) // 2
    cluster = start(args, directory, clusters)
    listener = cluster.verify(1)
    texts = {"python": b"hello from Python", "js": b"hello from JavaScript"}
    hashes = [check_submission(Example(cluster, language, 1, code, package).finish(), texts[language])
              for language, code in examples[:half]]
    step("the examples submit, find and prove")

    followers = [Follower(cluster, language, 2, code, package) for language, code in examples[half:]]
    load = cluster.submit([1, 2], "seen", "--interval", "20ms", "--window", "1")
    load.reach(20)
    kill_in_turn(cluster, followers)
    acknowledged = load.stop()
    network = dsn.Network(*(f"http://127.0.0.1:{observer.port}" for observer in cluster.observers))
    last = network.submit(b"the last one, so that the one before it is whole").preblock
    for follower in followers:
        until(lambda follower=follower: follower.last() >= last - 1, 60, lambda: f"pre-block {last - 1}: {followers[0].last()}")
        follower.process.kill()
    listener.reach(last)
    items = listener.stop()[: last - 1]
    check_dense(items)
    for follower in followers:
        check_follower(follower, items)
    step(f"{len(items)} pre-blocks, each once, by {len(followers)} followers")

    hashes += [hashlib.blake2b(one.transaction, digest_size=32).hexdigest() for one in acknowledged[:: len(acknowledged) // 5]]
    inner = b"pay the thief"
    outer = network.submit(b"a letter: " + entry(inner) + b" and its end").hash
    check_program(cluster, check_proofs(network, json.loads(cluster.committee.read_text()), hashes, outer, inner, package))
    check_refusals(network)
    check_rollup(network, hashes[0])


def options(parser):
    parser.add_argument("--packages", required=True, type=pathlib.Path, help="folder that takes the JavaScript package")


if __name__ == "__main__":
    main(__doc__, test, options)
