#!/usr/bin/env python3
"""mutations.py PROGRAM LIBSODIUM_DIRECTORY [FIRST_SEED]: test_quorum.c must find each fault of mutations.ini.

The vault's kernels are built once, from a copy of the sources in which a byte of the storage chooses the fault."""

import configparser
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from tests.lib.harness import ROOT

HERE = "tests/kernel/upgrades"
TABLE = ROOT / HERE / "mutations.ini"
SEEDS = 300
SWITCH = """#include "rollup-kernel/kernel/host.h"
static inline int read_mutation(void)
{
    unsigned char number = 0;

    store_read("/readonly/mutation", 18, 0, &number, 1);
    return number;
}
#define sim_mutation read_mutation()
"""


def build_vaults(copy, table, sodium):
    for folder in ("common", "rollup-kernel/application", "rollup-kernel/kernel", "scripts", "tests/kernel"):
        shutil.copytree(ROOT / folder, copy / folder)
    files = sorted({file for name in table.sections() for key, file in table[name].items() if key.startswith("file")})
    subprocess.run([ROOT / "tests/sim/mutate.py", TABLE, ROOT, copy, *files], check=True)
    for file in files:
        (copy / file.replace("/", "_")).replace(copy / file)
    (copy / "tests/sim").mkdir()
    (copy / "tests/sim/mutation.h").write_text(SWITCH)
    for wallets in ("tz1", "tz2"):
        settings = {"APPLICATION": copy / HERE / "vault.c", "WALLETS": wallets, "BUILT_KERNELS": "", "WERROR": ""}
        subprocess.run([copy / "scripts/build_kernel.sh", copy / f"{wallets}.wasm", sodium, "-w", "-include",
                        "tests/kernel/budget.h"], env=os.environ | settings, check=True)
        yield copy / f"{wallets}.wasm"


def main(program, sodium, first="1"):
    table = configparser.ConfigParser(interpolation=None)
    table.read(TABLE)
    missed = []
    with tempfile.TemporaryDirectory() as copy:
        vaults = list(build_vaults(pathlib.Path(copy), table, sodium))
        subprocess.run([program, *vaults, first, "5"], check=True)
        for number, name in enumerate(table.sections(), 1):
            run = subprocess.run([program, *vaults, first, str(SEEDS)],
                                 env=os.environ | {"KERNEL_MUTATION": str(number)},
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
            failure = re.search(r"seed \d+, level \d+: not true: (.*)", run.stdout)
            print(f"{name}: {failure[0] if failure else run.stdout[-400:]}", flush=True)
            if not failure or not re.search(table[name]["breaks"], failure[1]):
                missed.append(name)
    assert not missed, f"not found: {missed}"


main(*sys.argv[1:])
