"""`dsn dev` as the author of an application uses it."""

import json
import os
import pathlib
import re
import subprocess
import urllib.request

from tests.lib.dev_network import Dev
from tests.lib.harness import check, free_port_base, until
from tests.lib.web import answer_of

ALICE = "tz1NUF28DSQwKkiW9Rva6dSEcKqd9fpLPMsE"
OTHER = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"


class Author:
    """One network of one member, and a shell beside it."""

    def __init__(self, build: pathlib.Path, directory: pathlib.Path, started: list[Dev], base: int = 0) -> None:
        self.build, self.directory, self.started = build, directory, started
        self.base = base or free_port_base(50)
        self.url, self.node = (f"http://127.0.0.1:{self.base + port}" for port in (0, 3))
        self.kernel = directory / "kernel.wasm"

    @property
    def payments(self) -> bytes:
        return (self.build / "tests/kernel/wallets/payments.wasm").read_bytes()

    def launch(self, *flags: object) -> Dev:
        self.started.append(Dev([self.build / "cli/dsn"], self.directory / f"{len(self.started)}.log",
                                "--nodes", 1, "--block-time", "200ms", "--data-dir", self.directory / "net",
                                "--kernel", self.kernel, *flags, base=self.base))
        return self.started[-1]

    def put(self, kernel: bytes) -> None:
        (draft := self.directory / "draft.wasm").write_bytes(kernel)
        draft.replace(self.kernel)

    def run(self, command: str, code: int = 0) -> str:
        path = f"{self.build}/cli:{os.environ['PATH']}"
        environment = dict(os.environ, PATH=path, DSN_SEQUENCER_URL=self.url, DSN_ROLLUP_NODE_URL=self.node)
        done = subprocess.run(["bash", "-ec", command], cwd=self.directory, capture_output=True, text=True, check=False,
                              env=environment)
        check(done.returncode == code, f"{done}: {self.started[-1].process.tail()}")
        return done.stdout + done.stderr

    def call(self, action: str, flags: str = "", code: int = 0) -> str:
        return self.run(f"dsn call --sign-key net/alice.key --action '{action}' --timeout 1m {flags}", code)

    def log(self) -> str:
        return str(self.started[-1].process.log.read_text())

    def shows(self, pattern: str) -> None:
        until(lambda: re.search(pattern, self.log()), 60, lambda: f"{pattern!r} is in {self.log()}")

    def rollup(self, field: str) -> int:
        return int(json.loads(answer_of(self.url + "/v1/rollup"))[field])

    def on_l1(self, path: str) -> bytes:
        url = f"{self.node}/global/block/head/durable/wasm_2_0_0/value?key={path}"
        return bytes.fromhex(json.loads(answer_of(url)) or "")

    def cursor(self) -> str:
        return str(json.loads(answer_of(self.url + "/v1/outcomes?after=0"))["cursor"])

    def has_gap(self, cursor: str) -> bool:
        """In a stream that resumes there, before the outcome of the next call."""
        headers = {"Accept": "text/event-stream", "Last-Event-ID": cursor}
        request = urllib.request.Request(self.url + "/v1/outcomes", headers=headers)
        with urllib.request.urlopen(request, timeout=120) as stream:
            self.call(f"pay 1 tez to {ALICE}")
            names = (line.decode().strip() for line in stream if line.startswith((b"event: gap", b"event: optimistic")))
            return next(names) == "event: gap"
