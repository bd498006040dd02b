#!/usr/bin/env python3
"""Without Octez, `make demo-octez` and `make test-octez` fail and name exactly the missing programs."""

import re
import shutil
import subprocess
import sys

from tests.lib.harness import ROOT, check, main
from tests.lib.sandbox import PROGRAMS


def test(_, directory, __):
    path, octez_bin = directory / "path", directory / "bin"
    path.mkdir()
    octez_bin.mkdir()
    (path / "python3").symlink_to(sys.executable)

    def expect(missing):
        for target in "demo-octez", "test-octez":
            done = subprocess.run([shutil.which("make"), target], cwd=ROOT, env={"PATH": path, "OCTEZ_BIN": octez_bin},
                                  capture_output=True, text=True, check=False)
            named = tuple(re.findall(r"octez-[a-z-]+", done.stderr))
            check(done.returncode != 0 and named == missing, f"{target}: exit code {done.returncode}: {done.stderr}")

    expect(PROGRAMS)
    (path / PROGRAMS[0]).touch(0o755)
    (octez_bin / PROGRAMS[1]).touch(0o755)
    (octez_bin / PROGRAMS[2]).touch(0o644)
    expect(PROGRAMS[2:])


if __name__ == "__main__":
    main(__doc__, test)
