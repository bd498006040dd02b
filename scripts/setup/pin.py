#!/usr/bin/env python3
"""Writes conda-build.txt and conda-test.txt: the packages below and all their dependencies, with exact builds.

Needs micromamba. To update a tool, change its version here and run this script.
"""

import json
import os
import pathlib
import subprocess
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
OLDEST_GLIBC = "2.28"
BUILD = f"""
    gcc=16.2.0 sysroot_linux-64={OLDEST_GLIBC} make ninja meson pkg-config ccache python=3.13 pip patchelf
    clang=22.1.0 lld=22.1.0 llvm-tools=22.1.0 wabt=1.0.40 binaryen=121
    libsodium=1.0.22 openssl=3.6 gnutls=3.8 libmicrohttpd=1.0 libcurl=8.23 zlib libevent=2.1 rocksdb=11.8.1=*_default
    jansson=2.15 yaml=0.2.5 libgrpc=1.80 protobuf-c=1.5
    bash coreutils curl diffutils findutils gawk git grep gzip sed tar xz
""".split()
TEST = """
    cmocka=2.0 clang-tools=22.1.0 shellcheck rust=1.96.0 rust-std-wasm32-unknown-unknown=1.96.0 nodejs=24
    pyyaml cryptography procps-ng util-linux docker-compose micromamba actionlint
""".split()


def solve(specs: list[str]) -> set[str]:
    with tempfile.TemporaryDirectory() as folder:
        plan = subprocess.check_output(
            ["micromamba", "create", "--dry-run", "--json", "--yes", "--prefix", f"{folder}/tools",
             "--platform", "linux-64", "--override-channels", "--channel", "conda-forge", *specs],
            env=os.environ | {"CONDA_OVERRIDE_GLIBC": OLDEST_GLIBC})
    return {f"{each['name']}={each['version']}={each['build']}" for each in json.loads(plan)["actions"]["LINK"]}


def write(name: str, pins: set[str]) -> None:
    (HERE / name).write_text("# Written by pin.py.\n" + "".join(f"{pin}\n" for pin in sorted(pins)))


# The test tools are added to an existing environment, so both lists must come from one solution.
everything = solve(BUILD + TEST)
names = {pin.partition("=")[0] for pin in solve(BUILD)}
build = solve(sorted(pin for pin in everything if pin.partition("=")[0] in names))
if not build <= everything:
    raise SystemExit(f"pin.py: the build alone needs other packages than with the tests: {sorted(build - everything)}")
write("conda-build.txt", build)
write("conda-test.txt", everything - build)
