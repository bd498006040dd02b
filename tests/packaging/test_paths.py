#!/usr/bin/env python3
"""Scripts and Makefiles read ~/ and spaces in a variable as they were meant, or refuse them. Programs are recorders."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
RECORDER = '#!/bin/sh\nprintf "[%s]" "$@" "${CARGO_TARGET_DIR:-}" >&2\nexit 1\n'


class Paths(unittest.TestCase):
    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.work = self.home / "work"
        self.work.mkdir()
        for name in "dsn", "dsn-node", "cargo":
            (tool := self.home / "b/cli" / name).parent.mkdir(parents=True, exist_ok=True)
            tool.write_text(RECORDER)
            tool.chmod(0o755)

    def said(self, *command: object, **variables: str) -> str:
        environment = {"HOME": str(self.home), "PATH": f"{self.home}/b/cli:{os.environ['PATH']}", **variables}
        done = subprocess.run([*map(str, command)], cwd=self.work, env=environment, capture_output=True, text=True,
                              check=False, timeout=60)
        self.assertEqual(list(self.work.glob("*[~$\r\"]*")), [])
        return done.stdout + done.stderr

    def make_evm(self, *words: str) -> str:
        for name in "Makefile", "run.sh":
            shutil.copy(ROOT / "examples/evm" / name, self.work)
        return self.said("make", "-s", f"DSN={ROOT}", "choose_rust=", "BUILD=~/b", *words)

    def test_evm_example(self) -> None:
        self.assertIn(f"[{self.home}/a  b]", self.make_evm("CARGO_TARGET_DIR=~/a  b"))
        said = self.make_evm("-o", "all", "run", "DATA_DIR=~/a b\r", "SETUP_FILE=~/c d.yaml")
        self.assertIn(f"[--setup][{self.home}/c d.yaml][--data-dir][{self.home}/a b/network]", said)
        self.assertTrue((self.home / "a b/funded-by-deposits").exists())
        self.assertIn("DATA_DIR: expected a path", self.make_evm("-o", "all", "run", "DATA_DIR=~bob/data"))

    def test_application(self) -> None:
        (self.home / "dsn").symlink_to(ROOT)
        (self.work / "Makefile").write_text("DSN := ~/dsn\ninclude $(DSN)/rollup-kernel/application/application.mk\n")
        said = self.said("make", "-s", "-o", "build/kernel.wasm", "run", "BUILD=~/b", "UPGRADE_FROM=an old.wasm")
        self.assertIn("[--kernel][an old.wasm][--upgrade-to]", said)
        for name in "application.c", "test.c":
            (self.work / name).touch()
        self.assertIn(f"-I{self.home}/dsn ", self.said("make", "-n", "-o", f"{self.home}/b/rollup-kernel/application/"
                                                       "libapplication_testing.a", "test", "BUILD=~/b"))
        self.assertIn("without spaces", self.said("make", "BUILD=a b"))

    def test_image(self) -> None:
        (self.home / "a b").mkdir()
        (self.home / "a b/admitted").touch()
        said = self.said(ROOT / "docker/run-node.sh", ID="2\r", KEYS=f" {self.home}/a b\r")
        self.assertIn(f"[--admitted][{self.home}/a b/admitted]", said)
        self.assertIn("[--id][2]", said)
        for script, name in ("run-node", "DATA"), ("run-node", "KEYS"), ("make-network", "KEYS"):
            for path in "~/data", "$HOME/data", '"/data"':
                said = self.said(ROOT / f"docker/{script}.sh", ID="1", SHARED=str(self.work), **{name: path})
                self.assertRegex(said, f"^{script}.sh: {name}: .*write the whole path\n$")

    def test_install(self) -> None:
        self.said(ROOT / "scripts/install.sh", "absent", "~/a b")
        self.assertTrue((self.home / "a b").is_dir())


if __name__ == "__main__":
    unittest.main()
