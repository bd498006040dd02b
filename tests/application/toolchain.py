"""The Rust that a test builds with."""

import os
import shutil
import subprocess
import sys

from tests.lib import rust


def find_rust(build):
    """The usual one, or conda-forge's of the version in RUST_VERSION."""
    version = os.environ.get("RUST_VERSION")
    if not version:
        return rust.FOLDER
    folder = build / f"tests/rust-{version}"
    if not (folder / "bin/cargo").exists():
        if not shutil.which("micromamba"):
            print(f"SKIPPED: no micromamba to install Rust {version}")
            sys.exit(77)
        packages = ["rust", "rust-std-wasm32-unknown-unknown", f"rust-std-{os.uname().machine}-unknown-linux-gnu"]
        subprocess.run(
            [
                "micromamba",
                "create",
                "-q",
                "-y",
                "-p",
                folder,
                "--no-deps",
                "--override-channels",
                "-c",
                "conda-forge",
                *(f"{name}={version}" for name in packages),
            ],
            check=True,
        )
    return folder / "bin"
