"""Finds the Rust that tests compile kernels with."""

import os
import subprocess


def has_wasm(folder):
    try:
        done = subprocess.run([f"{folder}/rustc", "--print", "target-libdir", "--target", "wasm32-unknown-unknown"],
                              capture_output=True, text=True, check=False)
    except OSError:
        return False
    return os.path.isdir(done.stdout.strip())


def find_folder():
    """Of the pinned Rust, else of the system's, else of any on PATH that has the WebAssembly target. Or None."""
    path = os.get_exec_path()
    pinned = [folder for folder in path if folder.endswith("/build/tools/bin")]
    return next(filter(has_wasm, [*pinned, "/usr/bin", *path]), None)


FOLDER = find_folder()
