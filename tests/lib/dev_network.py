"""`dsn dev` as a user runs it: started, followed through the URL that it prints, and stopped."""

import json
import pathlib
import signal

from tests.lib.harness import Process, check, free_port_base, is_over, until
from tests.lib.web import answer_of, fetch


def finalized_place(url, digest):
    """(pre-block, position), once the observer reports the transaction as finalized."""
    def place():
        places = json.loads(fetch(f"{url}/v1/transactions/{digest}") or "{}").get("places")
        return places and places[0]["finalized"] and (places[0]["preblock"], places[0]["position"])
    return until(place, 20, f"transaction {digest} is finalized")


def finalize(url, transaction):
    """Submits it once; its hash and its place."""
    digest = json.loads(answer_of(f"{url}/v1/transactions", transaction))["hash"]
    return digest, finalized_place(url, digest)


class Dev:
    """`command` ends with the program dsn. `base` is the first of 50 free ports."""

    def __init__(self, command, log, *flags, base=None):
        self.base = base or free_port_base(50)
        self.url = f"http://127.0.0.1:{self.base}"
        self.children = {}
        log.unlink(missing_ok=True)
        ports = {"--port-base": self.base, "--sequencer-port": self.base + 2, "--rollup-port": self.base + 3}
        words = [word for pair in ports.items() if pair[0] not in flags for word in pair]
        self.process = Process([*command, "dev", *words, *flags], log, pipe=True)

    def ready(self):
        line = self.process.child.stdout.readline().decode()
        check(line == self.url + "\n", f"dsn dev printed {line!r}: {self.process.tail()}")
        self.find_children()
        return self

    def find_children(self):
        """A rewind replaces them."""
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if int((process / "stat").read_text().rpartition(")")[2].split()[1]) == self.process.child.pid:
                    self.children[(process / "fd/2").readlink().stem] = int(process.name)
            except OSError:
                continue
        check({"node-1", "sequencer", "observer"} <= set(self.children), f"its children: {self.children}")

    def expect_final_state(self, path, wanted):
        url = f"http://127.0.0.1:{self.base + 2}/state/final?path={path}"
        until(lambda: fetch(url) == wanted, 20, lambda: f"{path} is {fetch(url)}; expected {wanted}")

    def survivors(self):
        return [name for name, pid in self.children.items() if not is_over(pid)]

    def ended(self, code):
        """Its lines on stderr, without those that report progress."""
        check(self.process.wait(30) == code, f"exit code {self.process.child.returncode}: {self.process.tail()}")
        check(not self.survivors(), f"still running: {self.survivors()}")
        check(self.process.child.stdout.read() == b"", "stdout has more than the URL")
        return [line for line in self.process.log.read_text().splitlines() if " INFO dev: " not in line]

    def stop(self):
        self.process.signal(signal.SIGINT)
        self.ended(0)

    def close(self):
        self.process.kill()


def fails(dev, code, *words):
    lines = dev.ended(code)
    check(len(lines) == 1 and all(word in lines[0] for word in words), f"expected one line with {words}: {lines}")


def start_dev(build, directory, started, *flags, base=None):
    # A setting that is meant for another network must not reach the children.
    command = ["env", "DSN_TOKEN_FILE=absent", f"DSN_DATA_DIR={directory}/a b/net", build / "cli/dsn"]
    started.append(Dev(command, directory / f"dev-{len(started)}.log", "--block-time", "200ms", *flags, base=base))
    return started[-1]
