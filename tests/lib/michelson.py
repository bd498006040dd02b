"""A contract's source as the JSON that L1 shows for it. It knows only the macros that the project's contracts use,
and an address must be given as bytes."""

import json
import re
from typing import Any

TOKEN = re.compile(r'#.*|"(?:\\.|[^"\\])*"|[(){};]|[^\s(){};#"]+')
COMPARISON = "(EQ|NEQ|LT|GT|LE|GE)"


def primitive(name: str, arguments: list[Any], annotations: list[str]) -> Any:
    if name == "ASSERT_SOME":
        return [{"prim": "IF_NONE", "args": [[[{"prim": "UNIT"}, {"prim": "FAILWITH"}]], []]}]
    if name != "IF" and (macro := re.fullmatch(f"(IF)?(CMP)?{COMPARISON}", name)) and (macro[1] or macro[2]):
        branch = [{"prim": "IF", "args": arguments}] if macro[1] else []
        return [*([{"prim": "COMPARE"}] if macro[2] else []), {"prim": macro[3]}, *branch]
    parts = {"prim": name, "args": arguments, "annots": annotations}
    return {key: value for key, value in parts.items() if value}


def argument(tokens: list[str]) -> Any:
    token = tokens.pop()
    if token in "({":
        inner = application(tokens) if token == "(" else sequence(tokens)
        tokens.pop()
        return inner
    if token[0] == '"':
        return {"string": json.loads(token)}
    if token.startswith("0x"):
        return {"bytes": token[2:]}
    return {"int": token} if token.lstrip("-").isdecimal() else primitive(token, [], [])


def application(tokens: list[str]) -> Any:
    if not tokens[-1][0].isalpha():
        return argument(tokens)
    name, arguments, annotations = tokens.pop(), [], []
    while tokens[-1] not in ");}":
        if tokens[-1][0] in "%@:":
            annotations.append(tokens.pop())
        else:
            arguments.append(argument(tokens))
    return primitive(name, arguments, annotations)


def sequence(tokens: list[str]) -> list[Any]:
    items = []
    while tokens[-1] != "}":
        items.append(application(tokens))
        if tokens[-1] == ";":
            tokens.pop()
    return items


def code_of(source: str) -> list[Any]:
    return sequence(["}", *reversed([token for token in TOKEN.findall(source) if token[0] != "#"])])
