"""Describes where a check failed, and the values that it compared.

The values come from the frames of the failed call. A function or property in the condition runs again only if it is
known to have no effects, because a second request to a server could give another answer than the one that failed.
"""

import ast
import collections.abc
import functools
import inspect
import linecache
import os
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
OWN_FILES = {__file__, str(ROOT / "tests/lib/checks.py"), str(ROOT / "tests/lib/harness.py")}
VALUE_CHARACTERS_MAX = 400
PURE_FUNCTIONS = {"abs", "bytes", "float", "int", "len", "list", "max", "min", "set", "sorted", "str", "sum", "tuple"}
PURE_METHODS = {"count", "decode", "encode", "endswith", "get", "hex", "items", "keys", "lower", "split", "splitlines",
                "startswith", "strip", "values"}
PLAIN_TYPES = (bytes, dict, list, str, tuple)
NO_VALUE = object()


@functools.cache
def calls_in(path):
    """The calls of a source file, by their position."""
    try:
        tree = ast.parse("".join(linecache.getlines(path)))
    except SyntaxError:
        return {}
    return {(node.end_lineno, node.end_col_offset): node for node in ast.walk(tree) if isinstance(node, ast.Call)}


def running_call(frame):
    _, line, _, column = list(frame.f_code.co_positions())[frame.f_lasti // 2]
    return calls_in(frame.f_code.co_filename).get((line, column))


def is_pure(node, names):
    if isinstance(node, ast.Call):
        if isinstance(node.func, ast.Name):
            return node.func.id in PURE_FUNCTIONS and node.func.id not in names
        return (isinstance(node.func, ast.Attribute) and node.func.attr in PURE_METHODS
                and isinstance(value_of(node.func.value, names), PLAIN_TYPES))
    if isinstance(node, ast.Attribute):
        return not isinstance(inspect.getattr_static(value_of(node.value, names), node.attr, None), property)
    if isinstance(node, ast.Name):
        return not isinstance(names.get(node.id), collections.abc.Iterator)  # the check has used it up
    return not isinstance(node, ast.NamedExpr)


def value_of(node, names):
    if not all(is_pure(part, names) for part in ast.walk(node)):
        return NO_VALUE
    try:
        value = eval(compile(ast.Expression(node), "<check>", "eval"), names)
        return value if repr(value) else NO_VALUE
    except Exception:  # for example, the check itself stopped at an `and` before this operand
        return NO_VALUE


def operands(node, names):
    """Yields the text and value of the largest parts of a condition that say more than "true" or "false"."""
    value = value_of(node, names) if isinstance(node, ast.expr) else NO_VALUE
    is_container = isinstance(node, ast.Compare | ast.BoolOp | ast.UnaryOp | ast.Lambda | ast.GeneratorExp | ast.Call)
    if value is NO_VALUE or (is_container and (isinstance(value, bool) or not isinstance(node, ast.Call))):
        for child in ast.iter_child_nodes(node):
            yield from operands(child, names)
    elif not callable(value) and " object at 0x" not in repr(value)[:200] and not repr(value).startswith("<module"):
        if any(isinstance(part, ast.Name) for part in ast.walk(node)):
            yield ast.unparse(node), repr(value)


def shorten(text):
    half = VALUE_CHARACTERS_MAX // 2
    return text if len(text) <= VALUE_CHARACTERS_MAX else f"{text[:half]} ... {text[-half:]}"


def describe():
    """Lines with the innermost call outside the harness, the values in its first argument, and its callers."""
    frames, frame = [], sys._getframe()
    while frame:
        if os.path.abspath(frame.f_code.co_filename) not in OWN_FILES:
            frames.append(frame)
        frame = frame.f_back
    lines = [f"  {'from' if depth else 'at'} {os.path.relpath(each.f_code.co_filename, ROOT)}:{each.f_lineno}"
             for depth, each in enumerate(frames)]
    if frames and (call := running_call(frames[0])) and call.args:
        values = dict(operands(call.args[0], frames[0].f_globals | dict(frames[0].f_locals)))
        lines[0] += f": {shorten(ast.unparse(call.args[0]))}"
        lines[1:1] = [f"    {text} = {shorten(value)}" for text, value in values.items()]
    return "\n".join(lines)
