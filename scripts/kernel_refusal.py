#!/usr/bin/env python3
"""kernel_refusal.py KERNEL.wasm: lists the functions for which build_kernel.sh refuses a kernel, linked with names."""

import re
import subprocess
import sys

SHOWN_MAX = 12

FLOATS = (
    "floating point, which Tezos refuses even where it never runs",
    "Use integers, such as millionths. If a crate is named, turn off its feature for floats, or replace the crate.",
)
DIVISION = (
    "a signed division by a variable, which stops every node of the rollup at INT_MIN / -1",
    "Divide unsigned numbers.",
)

# Of Rust's first mangling scheme, which llvm-cxxfilt leaves in.
ESCAPES = {"SP": "@", "BP": "*", "RF": "&", "LT": "<", "GT": ">", "LP": "(", "RP": ")", "C": ","}


def output_of(*command: str, text: str = "") -> str:
    return subprocess.run(command, input=text, stdout=subprocess.PIPE, check=True, text=True).stdout


def unescape(found: re.Match[str]) -> str:
    return ESCAPES.get(found[1]) or chr(int(found[1][1:], 16))


def demangle(symbols: list[str]) -> list[str]:
    text = output_of("llvm-cxxfilt", text="\n".join(symbols) + "\n")
    text = re.sub(r"::h[0-9a-f]{16}\b.*|\b_(?=\$)", "", text).replace("..", "::")
    return re.sub(rf"\$({'|'.join(ESCAPES)}|u[0-9a-f]+)\$", unescape, text).splitlines()


def read_functions(path: str) -> dict[str, str]:
    """The instructions of each function, one on a line, by its symbol."""
    parts = re.split(r"^\w+ func\[\d+\] <(.*)>:$", output_of("wasm-objdump", "-d", path), flags=re.MULTILINE)
    return {symbol: re.sub(r"(?m)^.*?\| *", "", code) for symbol, code in zip(parts[1::2], parts[2::2], strict=True)}


def is_library(name: str) -> bool:
    """True for Rust's own functions and the compiler's, whose names do not tell an author what to change."""
    crates = set(re.findall(r"(?<![\w:])(\w+)::", name))
    return crates <= {"core", "alloc", "std", "compiler_builtins"} if crates else name.startswith("__")


def nearest_user(symbol: str, functions: dict[str, str], names: dict[str, str]) -> str | None:
    """The first function outside the library on a chain of callers."""
    chain = [symbol]
    for callee in chain:
        if not is_library(names[callee]):
            return names[callee]
        chain += [caller for caller, code in functions.items() if f"<{callee}>" in code and caller not in chain]
    return None


def describe(symbols: list[str], functions: dict[str, str], names: dict[str, str]) -> list[str]:
    lines = sorted({names[symbol] for symbol in symbols if not is_library(names[symbol])})
    users = {names[symbol]: nearest_user(symbol, functions, names) for symbol in symbols if is_library(names[symbol])}
    lines += sorted(f"{name}, used by {user}" for name, user in users.items() if user)
    lines += sorted(name for name, user in users.items() if not user)
    return lines[:SHOWN_MAX] + ([f"and {len(lines) - SHOWN_MAX} more"] if len(lines) > SHOWN_MAX else [])


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: kernel_refusal.py KERNEL.wasm")
    functions = read_functions(sys.argv[1])
    names = dict(zip(functions, demangle(list(functions)), strict=True))
    patterns = {FLOATS: r"^(?!call )\S*( type=)?f(32|64)", DIVISION: r"^(?!.*const).*\n.*div_s$"}
    for (problem, advice), pattern in patterns.items():
        symbols = [symbol for symbol, code in functions.items() if re.search(pattern, code, re.MULTILINE)]
        if symbols:
            print(f"the kernel has {problem}, in:", *describe(symbols, functions, names), sep="\n    ")
            print(advice)


if __name__ == "__main__":
    main()
