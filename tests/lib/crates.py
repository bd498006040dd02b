"""Tezos' Rust SDK, fetched and compiled once for a build directory."""

import fcntl
import os
import shutil
import subprocess

from tests.lib import rust
from tests.lib.harness import ROOT, check

PATH = f"{rust.FOLDER}:{os.environ['PATH']}"
MANIFEST = ROOT / "examples/guest/Cargo.toml"


def cargo(folder, *arguments, **variables):
    done = subprocess.run(
        ["timeout", "300", "cargo", *arguments],
        cwd=folder,
        env=dict(os.environ, PATH=PATH, **variables),
        capture_output=True,
        text=True,
        check=False,
    )
    check(done.returncode == 0, f"cargo {arguments[0]}: {done.stderr}")
    return done.stdout


def fill(cache):
    """With an empty kernel that has the guest's dependencies and profile."""
    shutil.rmtree(cache, ignore_errors=True)
    (cache / "src").mkdir(parents=True)
    (cache / "src/lib.rs").touch()
    shutil.copy(MANIFEST, cache)
    # Without these variables, Debian 12's cargo clones the registry's whole index.
    config = cargo(cache, "vendor", cache / "vendor", RUSTC_BOOTSTRAP="1", CARGO_UNSTABLE_SPARSE_REGISTRY="true")
    (cache / "Cargo.lock").unlink()
    (cache / ".cargo").mkdir()
    (cache / ".cargo/config.toml").write_text(config)
    cargo(cache, "build", "--release", "--target", "wasm32-unknown-unknown")


def fetch(build):
    """Returns the folder of the crates. Only the first call needs a network."""
    cache = build / "tests/application/crates"
    cache.parent.mkdir(parents=True, exist_ok=True)
    with cache.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        stamp, wanted = cache / "complete", MANIFEST.read_text() + cargo(cache.parent, "--version")
        if not stamp.exists() or stamp.read_text() != wanted:
            fill(cache)
            stamp.write_text(wanted)
    return cache


def provide(build, folder, target):
    """Cargo then needs no network in `folder` and below, and finds the compiled crates in `target`."""
    cache = fetch(build)
    shutil.copytree(cache / ".cargo", folder / ".cargo")
    shutil.copytree(cache / "target", target, ignore=shutil.ignore_patterns("*ledger*"))
