#!/usr/bin/env python3
"""Seven organisations that share nothing but one public file each come to a network that runs: each makes its own keys, one
puts the files together, all check the result, and each starts its node from its own directory."""

import json
import pathlib
import shutil
import stat
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import HTTP, PRIMARY, Cluster, check, main, step

NAMES = ("acme", "bolt", "corp", "dora", "echo", "faro", "gala")


def join(cluster, committee):
    """Each in its own directory; what they send to each other."""
    files = []
    for number, name in enumerate(NAMES, 1):
        home = cluster.home(number)
        cluster.run(*committee, "join", "--name", name, "--host", "127.0.0.1", "--port-base", cluster.port(number, PRIMARY),
                    "--dir", home)
        files.append(home / "member.json")
        for secret in ("key", "network-key"):
            check(stat.S_IMODE((home / secret).stat().st_mode) == 0o600, f"{name}: others may read its {secret}")
            check((home / secret).read_text().strip() not in files[-1].read_text(), f"{name} sends its {secret}")
    done = cluster.run(*committee, "join", "--name", "acme", "--host", "127.0.0.1", "--dir", cluster.home(1), code=2)
    check("exists already" in done.stderr, f"keys are never overwritten: {done.stderr}")
    return files


def propose(cluster, committee, files):
    """The digest that all compare."""
    made = cluster.run(*committee, "propose", "--output", cluster.committee, *files).stdout
    for text in ("a quorum is 5", "at most 2", "7 members share the host 127.0.0.1"):
        check(text in made, f"{text} is missing: {made}")
    check("stake" not in made.partition("note:")[2], f"nothing is odd with the stakes: {made}")
    twin = cluster.directory / "twin"
    cluster.run(*committee, "join", "--name", "twin", "--host", "127.0.0.1", "--port-base", cluster.port(1, PRIMARY),
                "--dir", twin)
    said = cluster.run(*committee, "propose", "--output", twin / "committee.json", *files, twin / "member.json").stdout
    check("acme and twin cannot both listen" in said and "warning" not in made, said)
    again = cluster.run(*committee, "propose", "--output", cluster.committee, *files, code=2)
    check("exists already" in again.stderr, f"a network is never overwritten: {again.stderr}")
    twice = cluster.run(*committee, "propose", "--output", cluster.directory / "twice.json", files[0], *files, code=2)
    check("authorities[1].name: same as authorities[0].name" in twice.stderr, f"a member twice: {twice.stderr}")
    six = cluster.run(*committee, "propose", "--output", cluster.directory / "six.json", *files[1:]).stdout
    check("at most 1" in six and "stake 4 is enough" in six, f"six tolerate as much as four: {six}")
    return made.splitlines()[-1]


def compare(cluster, committee, digest):
    """Each checks its copy. Whoever put the files together can leave nobody out and change nobody unseen."""
    for number, name in enumerate(NAMES, 1):
        own = cluster.home(number) / "committee.json"
        shutil.copy(cluster.committee, own)
        shown = cluster.run(*committee, "check", "--dir", cluster.home(number), own).stdout
        check(digest in shown and f"member {number}, {name}," in shown, f"{name}: {shown}")
    content = json.loads(cluster.committee.read_text())
    content["authorities"][2]["stake"] = 2
    changed = cluster.directory / "changed.json"
    changed.write_text(json.dumps(content))
    done = cluster.run(*committee, "check", "--dir", cluster.home(3), changed, code=1)
    check('"stake": 2 where' in done.stderr, f"corp sees its stake: {done.stderr}")
    check(digest not in done.stdout, "others see another digest")
    done = cluster.run(*committee, "check", "--dir", cluster.home(1), cluster.directory / "six.json", code=1)
    check("no member has this key" in done.stderr, f"acme is not in it: {done.stderr}")


def run(cluster, digest):
    for number in range(1, len(NAMES) + 1):
        cluster.start(number, "--init", "--committee", cluster.home(number) / "committee.json")
    cluster.wait_ready()
    for number in range(1, len(NAMES) + 1):
        check(cluster.value(number, "committee") in digest, f"node {number} runs another committee")
    follower = cluster.verify(3)
    load = cluster.submit(range(1, 8), "first", "--interval", "20ms")
    load.reach(50)
    follower.reach(load.stop()[-1].index)
    follower.stop()
    cluster.terminate(*cluster.nodes)


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build)
    clusters.append(cluster)
    committee = [cluster.tool("dsn"), "committee"]
    files = join(cluster, committee)
    digest = propose(cluster, committee, files)
    step(digest)
    compare(cluster, committee, digest)
    step("all have checked it")
    run(cluster, digest)


if __name__ == "__main__":
    main(__doc__, test)
