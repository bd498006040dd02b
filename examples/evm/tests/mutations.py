"""Puts the faults of mutations.ini into a copy of the example, in which a number chooses one at run time."""

import pathlib
import shutil
import subprocess

from examples.evm.tests import evm
from tests.lib.harness import ROOT, check
from tests.sim.mutate import edits, place, read_table, write

TABLE = read_table(evm.HERE / "mutations.ini")
COPY = ROOT / "build/evm-mutations"
VARIABLE = "EVM_MUTATION"
# A kernel has no environment, so the rules take the number from the first byte of the fee account.
SWITCHES = {"chain": "self.config.fee_account[0] == {}", "gateway": f'std::env::var("{VARIABLE}") == Ok("{{}}".into())'}


def mutated_sources() -> dict[str, str]:
    texts: dict[str, str] = {}
    for number, name in enumerate(TABLE.sections(), 1):
        for edit in edits(TABLE[name]):
            text = texts.get(edit[0]) or (evm.EXAMPLE / edit[0]).read_text()
            (begin, end, _), fault = place(text, name, edit)
            switch = SWITCHES[edit[0].partition("/")[0]].format(number)
            choice = f"core::convert::identity(if {switch} {{ {fault} }} else {{ {text[begin:end]} }})"
            texts[edit[0]] = text[:begin] + choice + text[end:]
    return texts


def build() -> pathlib.Path:
    """Returns the copy's folder. A file that has not changed keeps its time, so cargo builds only what it must."""
    texts = {str(COPY / file): text for file, text in mutated_sources().items()}

    def copy(source: str, target: str) -> None:
        path = pathlib.Path(target)
        if target in texts:
            write(path, texts[target])
        elif not path.exists() or path.read_bytes() != pathlib.Path(source).read_bytes():
            shutil.copy(source, path)

    shutil.copytree(evm.EXAMPLE, COPY, copy_function=copy, dirs_exist_ok=True,
                    ignore=shutil.ignore_patterns("build", "target", "node_modules", "__pycache__"))
    # The copy is as deep in the clone as the example, so its Makefile finds DSN and Rust.
    done = subprocess.run(["make", "--silent", "-C", COPY], check=False,
                          env=evm.environment(CARGO_TARGET_DIR=str(COPY / "build/cargo")))
    check(done.returncode == 0, "the mutated example does not build")
    return COPY
