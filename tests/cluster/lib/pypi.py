"""Programs from PyPI that tests use, each in an environment of its own below the build."""

import subprocess
import sys


def install(build, package):
    """The folder of its programs."""
    folder = build / "tests" / package.replace("==", "-")
    if not (folder / "done").exists():
        for command in ([sys.executable, "-m", "venv", folder], [folder / "bin/pip", "install", "--quiet", "--no-compile", package]):
            if subprocess.run(command, stdin=subprocess.DEVNULL, check=False, timeout=300).returncode != 0:
                sys.exit(f"FAILED  cannot install {package} from PyPI into {folder}")
        (folder / "done").touch()
    return folder / "bin"
