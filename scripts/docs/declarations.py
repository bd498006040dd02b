"""Extracts the public declarations of a source file, with their comments and without their bodies, as Markdown.

It relies on the layout that the repository's sources have. tests/docs/check_site.py notices a lost function."""

import ast
import pathlib
import re
import textwrap
from collections.abc import Iterator


def block(language: str, code: str) -> str:
    code = re.sub(r"\n{3,}", "\n\n", code).strip()
    return f"````{language}\n{code}\n````\n"  # a comment can hold a fence of three


# ---- C ----


def c_header(path: pathlib.Path) -> str:
    code = re.sub(r"(?m)^#ifndef (\w+_H)\n#define \1\n|^#include .*\n|^#endif\n\Z", "", path.read_text())
    code = re.sub(r"(?ms)^#ifdef __cplusplus\n.*?^#endif\n", "", code)
    return block("c", re.sub(r"(?ms)\)\n\{\n.*?^\}$", ");", code))


def c_types(path: pathlib.Path, names: list[str]) -> str:
    comment = r"(?:^/\*(?:(?!\*/).)*\*/\n)?"
    found = [re.search(rf"(?ms){comment}^{name} \{{.*?^\}};", path.read_text()) for name in names]
    if not all(found):
        raise ValueError(f"{path} does not define all of {names}")
    return block("c", "\n\n".join(match[0] for match in found if match))


# ---- Rust ----


def rust_items(code: str) -> Iterator[tuple[str, str]]:
    """The comments and attributes, and the code, of each item that begins in the first column."""
    above, item = "", ""
    for line in code.splitlines(keepends=True):
        if not item and line.startswith(("///", "#[")):
            above += line
        elif item or (line.strip() and not line.startswith("//")):
            item += line
            is_closed = sum(map(item.count, "([{")) <= sum(map(item.count, ")]}"))
            if line.startswith("}") or (is_closed and re.search(r"[;,}]( *//.*)?$", line)):
                yield above, item.rstrip()
                above, item = "", ""


def rust_public(code: str, types: set[str], is_trait: bool = False) -> Iterator[str]:
    for above, item in rust_items(code):
        head, _, body = item.partition("{")
        body = textwrap.dedent(body.partition("\n")[2].removesuffix("}"))
        if "doc(hidden)" in above:
            continue
        is_exported = "#[macro_export]" in above
        above = re.sub(r"#\[(repr|inline|macro_export|allow).*\n", "", above)
        if is_exported:
            yield f"{above}{head}{{\n    {body.partition(' => ')[0]} => {{ ... }};\n}}"
        elif owner := re.match(r"impl(?:<.*?>)? (.* for )?(\w+)", head):
            members = "\n\n".join(rust_public(body, types))
            if owner[2] in types and (owner[1] or members):
                yield f"{head}{{\n{textwrap.indent(members, '    ')}\n}}" if members else f"{head}{{ ... }}"
        elif not is_trait and not item.startswith("pub ") or item.startswith("pub mod "):
            continue
        elif re.match(r"(pub )?(const )?(unsafe )?fn ", item):
            yield above + head.rstrip() + (" { ... }" if is_trait and "{" in item else "" if is_trait else ";")
        elif re.match(r"pub (struct|trait) ", item) and body:
            has_methods = item.startswith("pub trait")
            members = ("\n\n" if has_methods else "\n").join(rust_public(body, types, has_methods))
            yield f"{above}{head}{{\n{textwrap.indent(members, '    ')}\n}}" if members else f"{above}{head}{{ ... }}"
        else:
            yield above + item


def rust_module(path: pathlib.Path) -> str:
    code = path.read_text()
    types = {match[1] for above, item in rust_items(code)
             if "doc(hidden)" not in above and (match := re.match(r"pub (?:struct|enum) (\w+)", item))}
    introduction = "\n".join(re.findall(r"(?m)^//!.*", code))
    return block("rust", "\n\n".join([introduction, *rust_public(code, types)]))


# ---- Python ----


def python_declaration(node: ast.stmt, lines: list[str]) -> str:
    """Empty for what is private."""
    if isinstance(node, (ast.FunctionDef, ast.ClassDef)):
        if re.match("_[^_]", node.name):
            return ""
        first = min(part.lineno for part in (node, *node.decorator_list))
        has_text = ast.get_docstring(node) is not None
        last = node.body[0].end_lineno if has_text else max(node.lineno, node.body[0].lineno - 1)
        head = "\n".join(lines[first - 1:last])
        if isinstance(node, ast.FunctionDef):
            return "\n" + head + (" ..." if head.endswith(":") else "")
        members = [python_declaration(member, lines) for member in node.body]
        return "\n".join([head, *filter(None, members)])
    if isinstance(node, (ast.Assign, ast.AnnAssign)) and not lines[node.lineno - 1].lstrip().startswith("_"):
        return "\n".join(lines[node.lineno - 1:node.end_lineno])
    return ""


def python_package(path: pathlib.Path) -> str:
    """What __init__.py imports, and the classes that are the bases or the fields of those."""
    wanted = [(f"{str(node.module).rpartition('.')[2]}.py", name.name) for node in ast.parse(path.read_text()).body
              if isinstance(node, ast.ImportFrom) for name in node.names]
    modules, sections = {}, {}
    for file, name in wanted:
        if file not in modules:
            code = (path.parent / file).read_text()
            modules[file] = code.splitlines(), ast.parse(code).body
        lines, nodes = modules[file]
        node = next(node for node in nodes if re.match(rf"(class |def )?{name}\b", lines[node.lineno - 1]))
        sections[name] = f"## {name}\n\n" + block("python", python_declaration(node, lines))
        if isinstance(node, ast.ClassDef):
            parts = [*node.bases, *(field.annotation for field in node.body if isinstance(field, ast.AnnAssign))]
            used = re.findall(r"\w+", " ".join(map(ast.unparse, parts)))
            wanted += [(file, other.name) for other in nodes
                       if isinstance(other, ast.ClassDef) and other.name in used and (file, other.name) not in wanted]
    return "\n".join(sections[name] for name in sorted(sections, key=str.lower))


# ---- TypeScript ----


def typescript(path: pathlib.Path) -> str:
    """A section for each export. The rest stays with the export before it."""
    sections = {"": ""}
    name = ""
    for part in re.split(r"\n\n(?=\S)", path.read_text()):
        name = ", ".join(re.findall(r"(?m)^export (?:\w+ )(\w+)", part)) or name
        sections[name] = sections.get(name, "") + part + "\n\n"
    return "\n".join((f"## {name}\n\n" if name else "") + block("ts", sections[name])
                     for name in sorted(sections, key=str.lower))


def declarations(path: pathlib.Path, names: list[str]) -> str:
    """With `names`, only those types of a C header."""
    if names:
        return c_types(path, names)
    return {".h": c_header, ".rs": rust_module, ".py": python_package, ".ts": typescript}[path.suffix](path)
