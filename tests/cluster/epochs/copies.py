#!/usr/bin/env python3
"""Each member signs its own copy of a proposal, with the handovers that its machine happens to have. The
signatures count by key, in any order, also those in the format of release 0.5.0. An error names the signers, and those
who do not count."""

import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, main, step
from tests.lib.living import LivingCluster

ROLLUP = "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf"
GOLDEN = pathlib.Path(__file__).resolve().parents[2] / "golden"


def stale(cluster):
    """The committee's file on a machine that knows no handover."""
    return shutil.copy(cluster.committee, cluster.new_file("committee", ""))


def handovers_of(committee):
    return pathlib.Path(f"{committee}.handovers")


def dsn(cluster, *words, code=0):
    """Again if a busy machine has left a question for the handovers unanswered."""
    def is_informed(done):
        return done.returncode == code and (code == 0 or " epoch 0" not in done.stderr.replace("is of epoch 0", ""))

    done = cluster.run_until(is_informed, cluster.tool("dsn"), *words)
    return done.stdout + done.stderr


def expect(said, *parts):
    check(all(part in said for part in parts), f"expected {parts}: {said}")


def signed_motion(cluster, motion, n, committee):
    copy = shutil.copy(motion, cluster.new_file("motion", ""))
    dsn(cluster, "committee", "sign", "--committee", committee, copy, "--offline-key", cluster.home(n) / "offline-key")
    return copy


def copies_of_a_motion(cluster):
    cluster.join(5)
    cluster.start_waiting(5)
    motion, other = cluster.new_file("motion", ""), cluster.new_file("motion", "")
    cluster.operate("next", "--output", motion, "--add", cluster.member_file(5), "--remove", "node-1")
    cluster.operate("next", "--output", other, "--remove", "node-1")
    two, three, four = (signed_motion(cluster, motion, n, stale(cluster)) for n in (2, 3, 4))
    signed, forged = pathlib.Path(three).read_bytes(), cluster.new_file("motion", "")
    forged.write_bytes(signed[:-9] + bytes([signed[-9] ^ 1]) + signed[-8:])

    expect(cluster.operate("submit", four, two, two, forged, code=2),
           "stake 3 must sign", "signed by: node-2, node-4; node-3 does not count")
    expect(cluster.operate("submit", four, two, three, other, code=2), f"{other}: is another motion")
    cluster.operate("submit", four, forged, motion, three, two, forged)
    cluster.members = {n: n for n in (2, 3, 4, 5)}
    cluster.handed_over()
    step("three copies of a motion replace member 1")

    cluster.operate("next", "--output", motion, "--lanes", 2)
    signed_motion(cluster, motion, 5, committee := stale(cluster))
    check(handovers_of(committee).exists(), "dsn committee sign has not saved the handover")
    step("dsn committee sign fetches and saves the handovers that it lacks")


def propose(cluster, number=1):
    path = cluster.new_file("proposal", "")
    dsn(cluster, "settings", "propose", "--rollup", ROLLUP, "--number", number, "--until", 9, "--mode", "inbox",
        "--output", path)
    return path


def signed_settings(cluster, n, path=None):
    path = path or propose(cluster)
    expect(dsn(cluster, "settings", "sign", "--committee", stale(cluster), "--key", cluster.home(n) / "key", path),
           f"signed by node-{n}")
    return path


def as_version_1(cluster, path, number):
    proposal = json.loads(path.read_text())
    [signature] = proposal["signatures"].values()
    del proposal["version"]
    return cluster.save(proposal | {"signatures": {str(number): signature}})


def copies_of_settings(cluster):
    """Members 2 to 4 have other numbers now than in the file that they sign with."""
    def message(*files, code=0, committee=None):
        return dsn(cluster, "settings", "message", "--committee", committee or current, *files, code=code)

    current = cluster.directory / "operator.json"
    one, two, three, four, five = (signed_settings(cluster, n) for n in range(1, 6))
    whole = message(two, three, four)
    check(message(four, one, three, two, three) == whole, "the order of the copies matters")
    in_turn = signed_settings(cluster, 2, signed_settings(cluster, 3, signed_settings(cluster, 4)))
    check(message(in_turn) == whole, "a file that went round differs")
    old = [as_version_1(cluster, path, 2) for path in (four, three, two)]
    check(message(*old) == whole, "signatures of release 0.5.0 under one number are lost")
    cluster.run_until(lambda done: done.stdout == whole, cluster.tool("dsn"), "settings", "message",
                      "--committee", stale(cluster), two, three, four)
    step("signatures count by key")

    expect(message(one, two, five, code=2), "a stake of 2, and 3 are needed", "signed by: node-2, node-5",
           "node-1 does not count: its key is of epoch 0, and not of epoch 1")
    expect(message(as_version_1(cluster, one, 1), two, code=2), 'signature "1" does not count: no member of epoch 1')
    another = signed_settings(cluster, 4, propose(cluster, 2))
    expect(message(two, three, another, code=2), f"{another}: is another proposal than {two}")
    moved = cluster.save(json.loads(two.read_text()) | {"signatures": json.loads(another.read_text())["signatures"]})
    expect(message(two, three, moved, code=2), "node-4 does not count: its signature is not of this proposal")
    check(message(moved, two, three, four) == whole, "a wrong signature hides the right one")
    later = cluster.save(json.loads(two.read_text()) | {"version": 3})
    expect(message(later, code=2), "upgrade dsn")
    step("errors name who has signed, and who does not count")


def format_stays(cluster):
    """The golden file has the signature of member 1 of another network."""
    golden = GOLDEN / "proposal_v2.json"
    [key] = json.loads(golden.read_text())["signatures"]
    said = dsn(cluster, "settings", "message", "--committee", cluster.directory / "operator.json", golden, code=2)
    expect(said, f"signed by: nobody; key {key[:16]} does not count: no member has it")
    check(json.loads(propose(cluster).read_text()) == json.loads(golden.read_text()) | {"signatures": {}},
          "dsn settings propose writes another format")


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, 4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    copies_of_a_motion(cluster)
    copies_of_settings(cluster)
    format_stays(cluster)


if __name__ == "__main__":
    main(__doc__, test)
