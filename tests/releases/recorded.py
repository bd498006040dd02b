"""What the parts of test_stored.py share. Each has `write`, which runs a release's programs in a directory, and
`check_opens`, which gives that directory to today's programs. Both take a `Stage`."""

import contextlib
import json
import pathlib
import re
import socket
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import guard_files
from tests.lib.harness import check, until
from tests.lib.living import LivingCluster
from tests.lib.web import ask

FEW_ROUNDS = "--header-delay-min", "100ms", "--header-delay-max", "1s"  # keeps the stores small


def take_turn(addresses):
    """Tests on one machine take turns with fixed addresses. Closing the result ends the turn."""
    lock = socket.socket(socket.AF_UNIX)

    def is_taken():
        try:
            lock.bind(f"\0dsn-test-{addresses}")
        except OSError:
            return False
        return True

    until(is_taken, 200, f"another test releases {addresses}")
    return lock


class Stage(contextlib.ExitStack):
    """`build` has the programs to run, `current` has today's, and `commit` names the release."""

    def __init__(self, directory, build, current, commit):
        super().__init__()
        directory.mkdir(exist_ok=True)
        self.directory, self.build, self.current, self.commit = directory, build, current, commit

    def own(self, started):
        """It is closed at the end."""
        return self.enter_context(contextlib.closing(started))

    def new_members(self, *flags):
        cluster = self.own(LivingCluster(self.directory, self.build, count=4, flags=flags))
        cluster.make_committee()
        return cluster

    def stored_members(self, *flags):
        """They move to free ports, which is possible because no handover has named the old ones."""
        cluster = self.own(LivingCluster(self.directory, self.build, count=4, flags=flags))
        text = cluster.committee.read_text()
        shift = cluster.port(1, 0) - min(map(int, re.findall(r"127\.0\.0\.1:(\d+)", text)))
        text = re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda port: str(int(port[0]) + shift), text)
        for path in cluster.committee, self.directory / "operator.json":
            path.write_text(text)
        return cluster

    def fixed_members(self, name, base, *flags):
        """For a network whose handovers name its ports. It is in the folder `name`, and new if that does not exist."""
        cluster = self.own(LivingCluster(self.directory / name, self.build, count=4, flags=flags))
        cluster.base = base
        if not cluster.directory.exists():
            cluster.make_committee()
        return cluster

    def remember(self, **facts):
        (self.directory / "answers.json").write_text(json.dumps(facts))

    def recall(self):
        return json.loads((self.directory / "answers.json").read_text())


def contains(new, old):
    """Equality of JSON values, except that objects may gain fields. "learnt" is an observer's local time."""
    if isinstance(old, dict):
        return isinstance(new, dict) and all(key in new and (key == "learnt" or contains(new[key], old[key]))
                                             for key in old)
    if isinstance(old, list):
        return isinstance(new, list) and len(new) == len(old) and all(map(contains, new, old))
    return new == old


def answer(url, request):
    """`request` is a path, and for a POST a space and the body in hex. A server that is loading answers 503."""
    path, _, body = request.partition(" ")
    replies = []

    def is_served():
        replies.append(ask(url + path, bytes.fromhex(body) if body else None))
        return replies[-1][0] not in (0, 503)

    until(is_served, 30, lambda: f"{path} is served: {replies[-1]}")
    check(replies[-1][0] == 200, f"{path}: {replies[-1]}")
    return json.loads(replies[-1][1])


def check_answers(url, answers):
    for request, old in answers.items():
        new = answer(url, request)
        check(contains(new, old), f"{request[:100]} is {str(new)[:2000]}, and was {str(old)[:2000]}")


def save(directory, path, names=(), left_out=()):
    """By default everything but logs, compiled kernels, and the temporary files of the harness."""
    guard_files.thin(directory)
    names = sorted(names or (each.name for each in directory.iterdir()
                             if not re.fullmatch(r".*\.(log|saved)|motion-\d+|\w+-\d+\.wasm", each.name)))
    excluded = [f"--exclude={name}" for name in ("LOG", "LOG.old.*", "kernels", *left_out)]
    subprocess.run(["tar", "--create", "--use-compress-program=xz -9e", "--sparse", "--hole-detection=raw",
                    "--sort=name", "--numeric-owner", "--no-wildcards-match-slash", *excluded, "--file", path,
                    "--directory", directory, *names], check=True)
