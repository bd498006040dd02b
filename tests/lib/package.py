"""The clients as their users have them: the Python package on the path, the JavaScript one with what it needs from npm."""

import importlib
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
PYTHON = ROOT / "clients/python"

sys.path.append(str(PYTHON))
sys.dont_write_bytecode = True


def use_dependencies(folder):
    """Installs what pyproject.toml requires into `folder`, and puts that on the path."""
    if not (folder / "Crypto").exists():
        subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--target", folder, "pycryptodome"], check=True)
    sys.path.append(str(folder))
    importlib.invalidate_caches()


def javascript(folder, source=ROOT / "clients/js"):
    """The package in `folder`, ready to be imported from there by its own name."""
    folder, lock = pathlib.Path(folder), "package-lock.json"
    if not shutil.which("node") or not shutil.which("npm"):
        sys.exit("FAILED  node or npm is not installed (scripts/setup.sh)")
    is_new = not (folder / "done").exists() or (folder / lock).read_bytes() != (source / lock).read_bytes()
    shutil.copytree(source, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("node_modules"))
    if is_new:
        (folder / "done").unlink(missing_ok=True)
        done = subprocess.run(["timeout", "400", "npm", "ci"], cwd=folder, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"FAILED  npm ci: {done.stderr[-500:]}")
        (folder / "done").touch()
    return folder
