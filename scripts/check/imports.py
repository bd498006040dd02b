#!/usr/bin/env python3
"""A test imports only from tests/lib and its own folder, and a script only from tests/lib.

The tests of the EVM example are in its own folder, and may import and be imported by full name anywhere.
What they import exists.
"""

import ast
import pathlib
import sys
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
SHARED = pathlib.Path("tests/lib")
EVM = pathlib.Path("examples/evm/tests")
# Modules from outside tests/.
OUTSIDE = {"check", "cryptography", "docs", "dsn", "lint", "markdown", "mkdocs", "openapi_schema_validator",
           "openapi_spec_validator", "pysodium", "pytezos", "scripts", "yaml"}

Trees = dict[pathlib.Path, ast.Module]


def names_in(tree: ast.Module) -> set[str]:
    names = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.ClassDef):
            names.add(node.name)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.add(node.id)
        elif isinstance(node, ast.alias):
            names.add(node.asname or node.name)
    return names


def imports_of(path: pathlib.Path, trees: Trees) -> Iterator[tuple[int, pathlib.Path, str]]:
    """The line, the file and the name, if any. A bare module name may come from a folder on sys.path."""
    for node in ast.walk(trees[path]):
        if not isinstance(node, ast.Import | ast.ImportFrom):
            continue
        for alias in node.names:
            module, name = (node.module or "", alias.name) if isinstance(node, ast.ImportFrom) else (alias.name, "")
            file = pathlib.Path(module.replace(".", "/") + ".py")
            if module.partition(".")[0] in ("tests", "examples"):
                inner = file.with_suffix("") / f"{name}.py"
                yield (node.lineno, inner, "") if inner in trees else (node.lineno, file, name)
            elif path.parent / file in trees:
                yield node.lineno, path.parent / file, name
            elif module.partition(".")[0] not in sys.stdlib_module_names | OUTSIDE:
                others = (other for other in trees if other.name == str(file) and other.parent != SHARED)
                yield node.lineno, next(others, file), name


def findings(root: pathlib.Path) -> list[str]:
    trees = {path.relative_to(root): ast.parse(path.read_bytes(), path)
             for folder in ("tests", "scripts", EVM.parent / "scripts", EVM)
             for path in sorted((root / folder).rglob("*.py")) if "node_modules" not in path.parts}
    names = {path: names_in(tree) for path, tree in trees.items()}
    found = set()
    for path in trees:
        for line, file, name in imports_of(path, trees):
            if file not in trees or (name and name not in names[file]):
                found.add(f"{path}:{line}: {file} " + (f"has no {name}" if file in trees else "does not exist"))
            elif file.parent not in (SHARED, EVM, path.parent) and path.parent != EVM:
                found.add(f"{path}:{line}: imports {file}; move what it needs to {SHARED}")
    return sorted(found)


if __name__ == "__main__":
    sys.exit("\n".join(findings(ROOT)) or 0)
