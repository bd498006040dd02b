"""An application's folder, built as its author builds it."""

import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import ROOT  # noqa: E402


def make(build: pathlib.Path, folder: pathlib.Path, application: str, test: str,
         target: str = "test") -> subprocess.CompletedProcess[str]:
    (folder / "Makefile").write_text(f"DSN := {ROOT}\ninclude $(DSN)/rollup-kernel/application/application.mk\n")
    (folder / "application.c").write_text(application)
    (folder / "test.c").write_text(test)
    (folder / "build/test").unlink(missing_ok=True)
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("MAKE", "MFLAGS"))}
    return subprocess.run(["make", "-s", f"BUILD={build}", target], cwd=folder, env=environment, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
