"""Lists the public functions of the SDKs and clients, by other means than the site's generator, and looks for each
one's declaration on its page."""

import html
import importlib
import inspect
import pathlib
import re
import sys
from collections.abc import Iterator

from tests.lib.harness import ROOT, check

C_SDK = ("rollup-kernel/application/*.h", "rollup-kernel/kernel/dsn_kernel.h", "tests/application/calls.h",
         "tests/application/testing.h")
# Private modules of which the crate exports nothing, and types that only its macros use.
RUST_INTERNAL_FILES = ("panic.rs", "walk.rs", "walk_loss.rs", "walk_records.rs", "writes.rs")
RUST_INTERNAL = r"(?ms)^impl (Functions|Field) \{.*?^\}|#\[doc\(hidden\)\]\n[^\n]*"
JAVASCRIPT_INTERNAL = ("Network.first", "Network.offer", "Refused.isFinal")


def without_comments(code: str) -> str:
    return re.sub(r"(?s)/\*.*?\*/|(?<!:)//[^\n]*", "", code)


def c_functions(*patterns: str) -> Iterator[str]:
    for header in (path for pattern in patterns for path in ROOT.glob(pattern)):
        yield from re.findall(r"(?m)^(?:#define |\w[\w *]*?[ *])?\w+\(", without_comments(header.read_text()))


def rust_functions() -> Iterator[str]:
    for path in ROOT.glob("rollup-kernel/rust/*.rs"):
        if path.name not in RUST_INTERNAL_FILES:
            code = re.sub(RUST_INTERNAL, "", without_comments(path.read_text()))
            yield from re.findall(r"\bpub (?:const |unsafe )*fn [^{\n]*[^{\s]", code)
            yield from re.findall(r"#\[macro_export\]\s*(macro_rules! \w+)", code)
            for trait in re.findall(r"(?ms)^pub trait .*?^\}", code):
                yield from re.findall(r"(?m)^    (fn \w+\(|const \w+:)", trait)


def python_functions() -> Iterator[tuple[str, str]]:
    """With the section that must have it."""
    sys.path.insert(0, str(ROOT / "clients/python"))
    package = importlib.import_module("dsn")
    for name in package.__all__:
        value = getattr(package, name)
        yield name, f"def {name}(" if inspect.isfunction(value) else name
        for owner in value.__mro__ if inspect.isclass(value) else []:
            for method, member in vars(owner).items() if owner.__module__.startswith("dsn.") else []:
                if not method.startswith("_") and (inspect.isfunction(member) or
                                                   isinstance(member, (property, classmethod, staticmethod))):
                    yield owner.__name__, f"def {method}("


def javascript_functions() -> Iterator[str]:
    """From the code, so a function that index.d.ts lacks is noticed too."""
    folder = ROOT / "clients/js"
    for names, file in re.findall(r'export \{ (.*) \} from "(.*)"', (folder / "index.js").read_text()):
        for name in names.split(", "):
            members = re.search(rf"(?ms)^export class {name}\b[^\n]*\{{$(.*?)^\}}", (folder / file).read_text())
            yield f" {name}"
            methods = re.findall(r"(?m)^  (?:async |static |get |\*)*(?!constructor)([a-z]\w*)\(",
                                 members[1] if members else "")
            yield from (method for method in methods if f"{name}.{method}" not in JAVASCRIPT_INTERNAL)


def code_on(page: str) -> str:
    return html.unescape(re.sub("<[^>]*>", "", "\n".join(re.findall(r"(?s)<pre>.*?</pre>", page))))


def missing(folder: pathlib.Path) -> Iterator[str]:
    for page, least, names in (("c", 80, c_functions(*C_SDK)), ("libdsn", 8, c_functions("clients/c/dsn.h")),
                               ("rust", 100, rust_functions()), ("javascript", 35, javascript_functions())):
        wanted, code = set(names), without_comments(code_on((folder / f"{page}.html").read_text()))
        check(len(wanted) >= least, f"{page}: only {len(wanted)} functions in the sources; this check is out of date")
        end = r"(\(|<| \{| extends)" if page == "javascript" else ""
        yield from (f"{page}: {name}" for name in sorted(wanted) if not re.search(re.escape(name) + end, code))
    sections = {part.partition("<")[0]: code_on(part)
                for part in re.split("<h2[^>]*>", (folder / "python.html").read_text())}
    yield from (f"python: {section}: {name}" for section, name in python_functions()
                if name not in sections.get(section, ""))
