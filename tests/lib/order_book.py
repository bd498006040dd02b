"""examples/order-book in a folder of its own, before and after the change that docs/build/migration.md describes."""

import pathlib
import re

from tests.lib.harness import ROOT, check

TOKEN = "KT1XnTn74bUtxHfDtBmm2bGZAQfhPbvKWR8o:0"
GUIDE = ROOT / "docs/build/migration.md"

# Makes the migration use the heap.
NOTE = """
        let ids: Vec<u64> = ORDERS.iter().map(|(id, _)| id).collect();
        require(ids.len() as u64 == OLD_ORDERS.count(), "orders were lost");
        state::put("note", &[], format!("{ids:?}").as_bytes());
"""

# Claims the work of a whole level, without the CPU time.
WORK = "    (0..16).for_each(|_| dsn::charge(4_000_000_000));\n"


def replace(path: pathlib.Path, old: str, new: str) -> None:
    text = path.read_text()
    check(text.count(old) == 1, f"{path.name} has {old!r} {text.count(old)} times")
    path.write_text(text.replace(old, new))


def copy_example(folder: pathlib.Path) -> None:
    for name in ("application.rs", "tests.rs", "Cargo.toml", "Makefile"):
        (folder / name).write_text((ROOT / "examples/order-book" / name).read_text().replace("../..", str(ROOT)))


def follow_guide(folder: pathlib.Path) -> None:
    """A call of `migrate` converts two orders and takes a level. The last one stores all ids as text in `note`."""
    code, constants, test = re.findall(r"```rust\n(.*?)```", GUIDE.read_text(), re.DOTALL)
    source = folder / "application.rs"
    replace(source, "left: u128, timer: u64 }", "left: u128, timer: u64, filled: u128 }")
    replace(source, "timer: 0 }", "timer: 0, filled: 0 }")
    replace(source, "ORDERS, BOOK]", "ORDERS, BOOK, OLD_ORDERS]")
    replace(source, "struct Exchange;\n", f"{code}\nstruct Exchange;\n")
    replace(source, "impl Application for Exchange {\n", f"impl Application for Exchange {{\n{constants}")
    replace(source, "OLD_ORDERS, 500,", "OLD_ORDERS, 2,")
    replace(source, "    if is_done {\n", "    if is_done {" + NOTE)
    replace(source, "    if migration.call == 0 {", WORK + "    if migration.call == 0 {")
    with (folder / "tests.rs").open("a") as tests:
        tests.write(test)
