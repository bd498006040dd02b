"""Programs from PyPI that tests use, each in an environment of its own below the build."""

import subprocess
import sys


def install(build, package):
    """The folder of its programs; ends the test as skipped (77) when the package cannot be had."""
    folder = build / "tests" / package.replace("==", "-")
    if not (folder / "done").exists():
        for command in ([sys.executable, "-m", "venv", folder], [folder / "bin/pip", "install", "--quiet", "--no-compile", package]):
            if subprocess.run(command, stdin=subprocess.DEVNULL, check=False, timeout=300).returncode != 0:
                print(f"{package} cannot be had: skipped")
                sys.exit(77)
        (folder / "done").touch()
    return folder / "bin"
