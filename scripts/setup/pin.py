#!/usr/bin/env python3
"""Writes conda-build.txt, conda-basic.txt and conda-test.txt: the packages below and all their dependencies, with
exact builds. conda-sizes.list gets the size of each list.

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
BASIC = "cmocka=2.0 nodejs=24 cryptography procps-ng util-linux".split()
TEST = """
    clang-tools=22.1.0 shellcheck rust=1.96.0 rust-std-wasm32-unknown-unknown=1.96.0
    pyyaml docker-compose micromamba actionlint
""".split()


def solve(specs: list[str]) -> dict[str, int]:
    """The pins, and the bytes of each download."""
    with tempfile.TemporaryDirectory() as folder:
        plan = subprocess.check_output(
            ["micromamba", "create", "--dry-run", "--json", "--yes", "--prefix", f"{folder}/tools",
             "--platform", "linux-64", "--override-channels", "--channel", "conda-forge", *specs],
            env=os.environ | {"CONDA_OVERRIDE_GLIBC": OLDEST_GLIBC})
    return {f"{each['name']}={each['version']}={each['build']}": each["size"]
            for each in json.loads(plan)["actions"]["LINK"]}


def part_of(everything: dict[str, int], specs: list[str]) -> set[str]:
    names = {pin.partition("=")[0] for pin in solve(specs)}
    part = set(solve(sorted(pin for pin in everything if pin.partition("=")[0] in names)))
    if others := part - set(everything):
        raise SystemExit(f"pin.py: a part alone needs other packages than the whole: {sorted(others)}")
    return part


def write_lists(everything: dict[str, int]) -> None:
    build, basic = part_of(everything, BUILD), part_of(everything, BUILD + BASIC)
    sizes = ""
    for purpose, pins in {"build": build, "basic": basic - build, "test": set(everything) - basic}.items():
        lines = "".join(f"{pin}\n" for pin in sorted(pins))
        (HERE / f"conda-{purpose}.txt").write_text("# Written by pin.py.\n" + lines)
        sizes += f"{purpose} {len(pins)} packages, {sum(everything[pin] for pin in pins) / 1e6:.0f} MB to download\n"
    (HERE / "conda-sizes.list").write_text("# Written by pin.py.\n" + sizes)


# Each list is added to an existing environment, so all must come from one solution.
if __name__ == "__main__":
    write_lists(solve(BUILD + BASIC + TEST))
