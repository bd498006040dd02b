#!/usr/bin/env python3
"""Handovers when things go wrong: everybody is killed at each step, a member sleeps through some, a
store is lost, two ask at once, an address changes, and a thief has a member's keys. No receipt is broken."""

import contextlib
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.audit import LEVELS
from tests.lib.harness import PRIMARY, check, check_delivered, check_dense, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.short import short_or_full

ALL = (1, 2, 3, 4)
NO_KEY = "its key is not a network key of the committee"


def log_of(cluster, n):
    return cluster.nodes[n].log.read_text(errors="replace")


def everybody_is_killed(cluster, times):
    """At each line that tells of a step, and at random between the last ones."""
    for _ in range(times):
        epoch = cluster.epoch
        cluster.operate("submit", cluster.motion(), "--wait", "0us")
        for line in (f"to end epoch {epoch}", f"epoch {epoch} is closing", f"epoch {epoch + 1} has", ""):
            until(lambda line=line: any(line in log_of(cluster, n) for n in ALL), 60, f"somebody says {line!r}")
            time.sleep(0 if line else random.random() / 2)
            cluster.kill9(*ALL)
            for n in ALL:
                cluster.start(n)
        cluster.handed_over()
    step(f"everybody killed {4 * times} times")


def two_ask_while_one_sleeps(cluster):
    """Node 4 accepts what nobody else sees, and comes back two epochs later; once more when it has carried that over."""
    promises = cluster.accept_alone(4)
    for tool in [cluster.spawn(cluster.command("rekey", *cluster.alone(n), "--dir", cluster.home(n), "--force"),
                               f"rekey-{n}") for n in (1, 2)]:
        check(tool.wait(120) == 0, tool.tail())
    cluster.handed_over(2)
    for _ in range(2):
        cluster.kill9(4)
        cluster.start(4)
        cluster.handed_over(0)
    check(f"own batches of epoch {cluster.epoch - 1} go on" in log_of(cluster, 4), "nothing was carried twice")
    check(cluster.value(4, "oldest_index") == 1, "node 4 has a hole in its history")
    step("two new keys at once; who slept has all history")
    return promises


def a_thief(cluster):
    """With all that is on the machine of member 1, which dials everybody."""
    shutil.copytree(cluster.home(1), cluster.home(0), ignore=shutil.ignore_patterns("data", "offline-key"))
    for key in cluster.home(0).glob("*key*"):
        said = cluster.operate("rekey", "--offline-key", key, "--dir", cluster.home(0), code=2)
        check("is that of no present member" in said, said)
    ports = [word for at, name in enumerate(("primary", "export", "transactions", "worker", "http"))
             for word in (f"--{name}-listen", f"127.0.0.1:{cluster.port(0, at)}")]

    def steal(prefix):
        shutil.rmtree(cluster.data(0), ignore_errors=True)
        cluster.start(0, "--rejoin", "--committee", cluster.directory / "operator.json", *ports)
        cluster.wait_ready([0])
        check(cluster.submit([0], prefix, "--count", 3).finish(), "the thief has not taken the member's place")

    cluster.nodes[1].signal(signal.SIGSTOP)  # links that answer are not given to another
    steal("slipped")
    cluster.kill9(0)
    cluster.nodes[1].signal(signal.SIGCONT)
    check(cluster.nodes[1].wait(60) == 1 and "signed with our key" in log_of(cluster, 1), cluster.nodes[1].tail())
    said = cluster.run(*cluster.node_arguments(1), code=2).stderr
    check("safety alarm" in said and "signed with our key" in said, f"a restart forgets the alarm: {said}")
    steal("stolen")
    refusals = [log_of(cluster, n).count(NO_KEY) for n in ALL[1:]]
    cluster.operate("rekey", *cluster.alone(1), "--dir", cluster.home(1))
    cluster.handed_over()
    until(lambda: "no member" in cluster.status(0).get("reason", ""), 30, "the thief is out")
    check(not cluster.submit([0], "late", "--count", 1).finish(), "the thief still orders")
    check("node-1" not in cluster.links(2), "the thief has a link")
    for n, before in zip(ALL[1:], refusals):
        until(lambda n=n, before=before: log_of(cluster, n).count(NO_KEY) > before, 30,
              f"node {n} refuses the thief a link of the epoch before")
    cluster.kill9(0)
    cluster.start(1)  # and meets those signatures again
    cluster.handed_over(0)
    check(cluster.submit([1], "back", "--count", 1).finish(), "the member orders nothing")
    step("a thief had the member's place, stopped its node, and has lost all links")


def a_store_is_lost(cluster):
    cluster.kill9(3)
    shutil.rmtree(cluster.data(3) / f"epoch-{cluster.epoch}")
    for flags, line in (((), "no store here"), (("--init",), "there is a store already")):
        check(line in cluster.run(*cluster.node_arguments(3, *flags), code=2).stderr, f"{flags}: not {line!r}")
    shutil.rmtree(cluster.data(3))
    cluster.start(3, "--rejoin")
    cluster.handed_over(0)
    check("forgot 1" in (cluster.data(3) / "epochs").read_text(), "it trusts an empty store")
    step("a member that knows the first committee alone rejoins")


def an_address_changes(cluster):
    """Everybody dials member 4."""
    cluster.operate("move", *cluster.alone(4), "--port-base", cluster.port(10, 0))
    cluster.handed_over()
    until(lambda: len(cluster.links(4)) == 3, 30, "node 4 is dialled at its new ports")
    with socket.socket() as probe:
        check(probe.connect_ex(("127.0.0.1", cluster.port(4, PRIMARY))) != 0, "its old port is open")
    check("forgot 0" in (cluster.data(3) / "epochs").read_text(), "node 3 would rejoin each epoch")
    step("an address changes, and no process starts")


def one_gets_keys_in_its_sleep(cluster):
    """And needs the epoch in which it had others, which get no link any more. Member 3 dials, and is dialled."""
    cluster.kill9(3)
    cluster.rekey(3)
    cluster.start(3)
    cluster.handed_over(0)
    last = cluster.submit([2], "rekeyed", "--count", 1).finish()[0].index
    cluster.listen(3, from_id=last - 1).reach(last, 60)
    check(f"epoch {cluster.epoch - 1} is given up" not in log_of(cluster, 3), "it got no link for the epoch before")
    step("who got new keys while it was down has all history")


def old_keys_are_destroyed(cluster):
    """Member 3 has new keys since the epoch before. One flag stays as it was, and the other names the new file."""
    cluster.terminate(3)
    for name in ("key", "network-key"):
        (cluster.home(3) / name).unlink()
    cluster.start(3, "--network-key", *cluster.home(3).glob("network-key.*"))
    cluster.handed_over(0)
    cluster.rekey(3)
    cluster.run_until(lambda done: "member 3, node-3" in done.stdout, cluster.tool("dsn"), "doctor", "--committee",
                      cluster.committee, "--key", cluster.home(3) / "key", "--network-key", cluster.home(3) / "network-key",
                      "--data-dir", cluster.data(3))
    step("old keys are destroyed, and the next ones are found")


def nobody_unseats_itself_by_mistake(cluster):
    """A move to a machine that does not run, and keys in the wrong place. One member is dead meanwhile: so nothing
    is handed in when node 2 does not answer in time, and is taken for dead."""
    def is_refused(done):
        check(done.returncode == 1 and "cannot read" not in done.stdout, f"it is only noted: {done.stdout}{done.stderr}")
        return "would lock its running node out of the committee" in done.stderr

    cluster.join(11, 2)
    cluster.kill9(3)
    for word, flags, line in (("move", ("--member", cluster.member_file(11)), f"answers at 127.0.0.1:{cluster.port(11, 0)}"),
                              ("rekey", ("--dir", cluster.home(11)), "cannot read these keys")):
        said = cluster.run_until(is_refused, *cluster.command(word, *cluster.alone(2), *flags)).stderr
        check(line in said, said)
    cluster.start(3)
    cluster.handed_over(0)


def one_sleeps_too_long(cluster):
    """Nobody runs its epoch any more."""
    cluster.kill9(3)
    for flags in ((), (), ("--commit-rule", "shoal")):
        cluster.change(*flags)
    cluster.submit([1], "behind", "--count", 1).finish()
    cluster.start(3)
    cluster.handed_over(0)
    until(lambda: f"epoch {cluster.epoch - 3} is given up" in log_of(cluster, 3), 30, "the hole in its history is told")
    cluster.wait_complete(3)
    cluster.verify(3, flags=("--complete",)).reach(cluster.submit([3], "woken", "--count", 1).finish()[0].index)
    step("who slept through three epochs fetches what it missed")


def a_flag_follows_the_rule(cluster):
    """Which is new in this epoch."""
    cluster.terminate(2)
    cluster.start(2, "--commit-rule", "shoal")
    cluster.handed_over(0)
    check("is left out" not in log_of(cluster, 2), "the epochs before are refused for their rule")


def strangers_knock(cluster):
    network = bytes.fromhex(cluster.value(2, "committee"))

    def knock(kind, digest, body, length=None, source="127.0.0.1"):
        with socket.create_connection(("127.0.0.1", cluster.port(2, PRIMARY)), 120, (source, 0)) as line:
            line.sendall(b"DSN" + bytes([kind]) + digest + (length or len(body)).to_bytes(4, "little") + body)
            return line.makefile("rb").read()[4:]

    silent = [socket.create_connection(("127.0.0.1", cluster.port(2, PRIMARY))) for _ in range(100)]
    check(knock(1, network, b"") == (cluster.data(2) / "handovers").read_bytes(), "the handovers are not told")
    check(not knock(1, bytes(32), b"") and not knock(9, network, b"") and not knock(2, network, b"", 1 << 30), "answered")
    check(knock(2, network, os.urandom(500)) == b"it is no motion", "noise is a motion")
    old = min(cluster.directory.glob("motion-*")).read_bytes()
    check(b"does not follow" in knock(2, network, old), "an old motion is taken again")
    alone = cluster.motion("--remove", "node-2", signers=[1]).read_bytes()
    check(b"must sign" in knock(2, network, alone), "one member removes another")
    for line in silent:
        line.close()

    spent, over = threading.Event(), threading.Event()

    def flood():
        while not over.is_set():
            with contextlib.suppress(OSError):
                if not knock(2, network, alone, source="127.0.0.2"):
                    spent.set()

    threading.Thread(target=flood, daemon=True).start()
    spent.wait(10)
    answers = [knock(2, network, alone, source=f"127.0.0.{n}") for n in range(3, 33)]
    over.set()
    check(all(answers), "a flood from one address keeps the motions of others out")


def one_moves_in_its_sleep(cluster):
    """And needs the epoch in which it had another address."""
    cluster.kill9(4)
    cluster.operate("move", *cluster.alone(4), "--port-base", cluster.port(4, 0))
    cluster.handed_over()
    shutil.copy(cluster.data(2) / "handovers", cluster.data(4))
    cluster.start(4)
    cluster.handed_over(0)
    last = cluster.submit([2], "moved", "--count", 1).finish()[0].index
    cluster.listen(4, from_id=last - 1).reach(last, 60)
    check("is given up" not in log_of(cluster, 4), "nobody dialled it for the epoch before")
    step("who moved while it was down has all history")


def one_claims_the_keys_of_another(cluster):
    """Member 1 those that node 2 has replaced, and still can read. It unseats nobody but itself."""
    file = json.loads(cluster.committee.read_text())
    file["authorities"] = [file["authorities"][0] | {key: file["authorities"][1][key] for key in ("key", "network_key")}]
    claim = cluster.new_file("claim", ".json")
    claim.write_text(json.dumps(file))
    cluster.operate("move", *cluster.alone(1), "--member", claim, "--force")
    cluster.kill9(1)
    cluster.handed_over()
    until(lambda: cluster.links(3) == {"node-2", "node-4"}, 30, "node 2 keeps its seat")


def old_stores_go(cluster):
    cluster.terminate(2)
    cluster.start(2, "--retain", 1, "--retain-for", "none")
    kept = {f"epoch-{cluster.epoch - back}" for back in range(3)}
    until(lambda: {path.name for path in cluster.data(2).iterdir() if path.is_dir()} == kept, 60, "old stores are deleted")
    cluster.terminate(2)
    cluster.start(2)
    cluster.wait_ready([2])


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4, flags=("--header-delay-min", "2ms", "--test-old-keys", "0us"))
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    interval = short_or_full("900ms", "300ms")
    clients = [cluster.submit([n], f"load-{n}", "--interval", interval, level=LEVELS[n % 3]) for n in ALL[:3]]
    everybody_is_killed(cluster, args.times)
    promises = two_ask_while_one_sleeps(cluster)
    a_thief(cluster)
    a_store_is_lost(cluster)
    an_address_changes(cluster)
    one_moves_in_its_sleep(cluster)
    one_gets_keys_in_its_sleep(cluster)
    old_keys_are_destroyed(cluster)
    nobody_unseats_itself_by_mistake(cluster)
    one_sleeps_too_long(cluster)
    strangers_knock(cluster)

    promises += [promise for client in clients for promise in client.stop()]
    listener = cluster.verify(2, flags=("--certified", "--complete"))
    listener.reach(cluster.last_index(), 60)
    listener.receive(promises)
    items = listener.stop()
    check_dense(items)
    check_delivered(items, promises)
    step(f"{len(promises)} receipts in {cluster.epoch + 1} epochs, each found once")
    a_flag_follows_the_rule(cluster)
    one_claims_the_keys_of_another(cluster)
    old_stores_go(cluster)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--times", type=int, default=1))
