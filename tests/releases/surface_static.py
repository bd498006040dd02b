"""The interfaces that a build and its sources show without a network: one line for each fact."""

import ast
import json
import os
import re
import subprocess

import mixed
from tests.lib import release
from tests.lib.harness import check

PROGRAMS = (release.NODE, release.SIGNER, release.LISTENER, release.SPAMMER, release.OBSERVER, release.SEQUENCER,
            release.FEEDER, release.ROLLUP)
LIBDSN_HEADER = "clients/c/dsn.h"
SDK_HEADERS = ("rollup-kernel/kernel/dsn_kernel.h", "tests/application/calls.h", "tests/application/testing.h",
               *(f"rollup-kernel/application/{name}.h"
                 for name in ("application", "calls", "migration", "tables", "timers", "tokens")))
SYSTEM_HEADERS = "stdbool.h", "stddef.h", "stdint.h", "string.h"
COMMON_FLAGS = "--config", "--help", "--log-level", "--log-format", "--version"  # listed only for the node
# The variables that the manual names, and whose value has a form. One that takes a text follows from its flag.
VARIABLES = {"dsn-node": "HTTP_LISTEN LOG_LEVEL", "dsn-sequencer": "RPC_PORT", "dsn-feeder": "RPC_PORT",
             "dsn-observer": "HTTP_PORT", "dsn dev": "ALLOW_ANY_HOST LOG_LEVEL"}


def output(*command, given=""):
    done = subprocess.run(command, input=given, capture_output=True, text=True, check=False)
    check(done.returncode == 0, f"{command}: {done.stderr}")
    return done.stdout


def matches(pattern, text):
    return re.findall(pattern, text, re.MULTILINE)


def variables(name, command):
    """A program that reads the variable refuses its value. The flag stops any other."""
    for variable in (f"DSN_{word}" for word in VARIABLES.get(name, "").split()):
        said = subprocess.run([*command, "--no-such-flag"], env=os.environ | {variable: "?"},
                              capture_output=True, text=True, check=False).stderr
        if f"{variable}: " in said and "unknown variable" not in said:
            yield f"variable {name} {variable}"


def settings(build):
    commands = [[build / program] for program in PROGRAMS]
    listed = matches(r"^  ([a-z-]+(?: [a-z-]+)?)  ", output(build / release.DSN, "--help"))
    for command in commands + [[build / release.DSN, *words.split()] for words in listed]:
        name, usage = " ".join([command[0].name, *command[1:]]), output(*command, "--help")
        for short, flag, about in matches(r"^  (?:(-\w), )?(--[\w-]+)(.*(?:\n    .*)*)", usage):
            if flag in COMMON_FLAGS and name != "dsn-node":
                continue
            yield f"flag {name} {flag}"
            if short:
                yield f"flag {name} {flag} {short}"
            for choices in re.findall(r"^ CHOICE\s+one of ([\w-]+(?:,\s+[\w-]+)*)", about):
                yield from (f"flag {name} {flag} {choice}" for choice in re.split(r",\s+", choices))
        yield from variables(name, command)


def declarations(source, text):
    """Macros, functions, variables, fields and enumerators, as clang sees them."""
    clang = "clang", "-std=c17", "-xc", f"-I{source}", "-"
    for name in matches(r"^#define (\w+)", output(*clang, "-E", "-dM", given=text)):
        if not name.endswith("_H"):
            yield f"macro {name}"
    for node in json.loads(output(*clang, "-fsyntax-only", "-Xclang", "-ast-dump=json", given=text))["inner"]:
        if node["kind"] in ("FunctionDecl", "VarDecl", "TypedefDecl") and not node.get("isImplicit"):
            yield f"{node['name']}: {type_of(node)}"
        for part in node.get("inner", []):
            if part["kind"] == "FieldDecl" and "name" in part:
                yield f"{node.get('name')}.{part['name']}: {type_of(part)}"
            elif part["kind"] == "EnumConstantDecl":
                yield f"enumerator {part['name']}"


def type_of(node):
    """Without what depends on the compiler's version or the file's place."""
    text = node["type"]["qualType"].replace("_Bool", "bool")
    return re.sub(r"\((unnamed|anonymous) .*?\)| __attribute__.*", "", text)


def declared(source, included):
    """What these headers add to the system's."""
    system, own = ("".join(f"#include <{header}>\n" for header in each) for each in (SYSTEM_HEADERS, included))
    return set(declarations(source, system + own)) - set(declarations(source, system))


def headers(source):
    for group, included in ("libdsn", [LIBDSN_HEADER]), ("application", SDK_HEADERS):
        yield from (f"c {group} {line}" for line in declared(source, included))


def header_names(source):
    """All that an application's headers define. Of a field, only its struct's name can collide."""
    included = [*SDK_HEADERS, *source.glob("rollup-kernel/application/*.h")]
    return {re.match(r"(?:macro |enumerator )?(\w+)", line)[1] for line in declared(source, included)}


def library_layout(source):
    """What a program that uses libdsn has built in: the values of enumerators, and each struct as a whole."""
    for header in source.glob(LIBDSN_HEADER):
        text = re.sub(r"/\*.*?\*/", "", header.read_text(), flags=re.DOTALL)
        for kind, name, body in matches(r"^(enum|struct) (\w+) \{([^}]*)\}", text):
            members = [" ".join(member.split()) for member in re.split("[,;]", body) if member.strip()]
            whole = members if kind == "enum" else ["; ".join(members)]
            yield from (f"layout {kind} {name} {text}" for text in whole)


def rust_declarations(source):
    """The signatures of public functions, trait items, fields and variants, each with the type that has it."""
    for path in source.glob("rollup-kernel/rust/*.rs"):
        text = re.sub(r"^ *(//.*|#\[.*\])\n", "", path.read_text(), flags=re.MULTILINE)
        found = matches(r"^(pub (?:unsafe |const )*fn [^{]*)", text)
        for scope, body in matches(r"^((?:impl|pub struct|pub enum|pub trait)\b[^{;]*) \{\n((?: .*\n|\n)*)\}", text):
            if scope.startswith("pub trait"):  # a further item without a default would break every application
                items = matches(r"^    ((?:fn|const) .*?)( =.*| \{.*|;)$", body)
                required = sum(end == ";" for _, end in items)
                members = [*(item for item, _ in items), f"requires {required}"]
            elif scope.startswith("pub enum"):
                members = matches(r"^    (\w.*),$", body)
            else:
                members = matches(r"^    (pub (?:(?:unsafe |const )*fn [^{]*|.*(?=,$)))", body)
            found += [f"{scope}: {member}" for member in members]
        for item in found:  # a caller does not see the names of parameters
            item = re.sub(r"(?<=[(,]) *(mut )?[a-z_]\w*: ", "", " ".join(item.split()))
            yield f"rust {path.name} {item}"


def deployment_names(source):
    """The operator script's commands and variables, the chart's values, and the targets of an application's folder."""
    for path in source.glob("docker/operator/operator.sh"):
        usage = path.read_text().partition("\nset -eu")[0]
        yield from (f"operator {name}" for name in matches(r"^#   (\w+)", usage))
    for path in source.glob("packaging/helm/dsn-node/values.yaml"):
        above = []
        for indent, key in matches(r"^( *)(\w+):", path.read_text()):
            above[len(indent) // 2:] = [key]
            yield "chart " + ".".join(above)
    for path in source.glob("rollup-kernel/application/application.mk"):
        yield from (f"application.mk {name}" for name in matches(r"^([a-z]+(?=:)|[A-Z_]+(?= \?=))", path.read_text()))


def symbols(build):
    for library, *tool in (mixed.LIBDSN, "nm", "--dynamic"), (mixed.LIBDSN_KERNEL, "llvm-nm"):
        for name in matches(r" T (\S+)$", output(*tool, "--defined-only", build / library)):
            yield f"symbol {library} {name}"


def call_forms(arguments):
    """The calls that a signature accepts. A new optional parameter keeps all of them, and a new required one none."""
    names = [arg.arg for arg in arguments.args if arg.arg != "self"]
    keywords = list(zip(arguments.kwonlyargs, arguments.kw_defaults, strict=True))
    required = [f"{arg.arg}=" for arg, default in keywords if default is None]
    for count in range(len(names) - len(arguments.defaults), len(names) + 1):
        yield ", ".join(names[:count] + required)
    yield from (f"..., {arg.arg}=" for arg, default in keywords if default is not None)


def python_calls(source):
    """The fields and calls of what the package exports."""
    modules = [ast.parse(path.read_text()) for path in source.glob("clients/python/dsn/*.py")]
    public = [name for module in modules for node in module.body
              if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "__all__"
              for name in ast.literal_eval(node.value)]
    defined = {node.name: node for module in modules for node in module.body if hasattr(node, "name")}

    def walk(node, prefix):
        if isinstance(node, ast.AnnAssign) and not ast.unparse(node.target).startswith("_"):
            yield prefix + ast.unparse(node.target)
        elif isinstance(node, ast.FunctionDef) and not re.match("_[a-z]", node.name):
            yield from (f"{prefix}{node.name}({form})" for form in call_forms(node.args))
        elif isinstance(node, ast.ClassDef):
            bases = [defined[name] for base in node.bases if (name := ast.unparse(base).split("[")[0]) in defined]
            for member in [member for each in (*bases, node) for member in each.body]:
                yield from walk(member, f"{prefix}{node.name}.")
            if any("dataclass" in ast.unparse(each) for each in node.decorator_list):
                fields = [each for each in node.body if isinstance(each, ast.AnnAssign)]
                arguments = ast.arguments([], [ast.arg(each.target.id) for each in fields], None, [], [], None,
                                          [each.value for each in fields if each.value])
                yield from (f"{prefix}{node.name}({form})" for form in call_forms(arguments) if " _" not in form)

    yield from (f"python {name}" for name in public)
    for name in defined.keys() & public:
        yield from walk(defined[name], "python ")


def javascript_calls(source):
    """The numbers of arguments that each declared function takes, and what index.js exports."""
    for path in source.glob("clients/js/index.js"):
        for names in matches(r"^export \{(.*?)\}", path.read_text()):
            yield from (f"index.js {name}" for name in matches(r"\w+", names))
    declared = r"^(?:  |export function )(\w+\(.*)"
    for line in scoped(source.glob("clients/js/index.d.ts"), r"export \w+ (\w+)", declared):
        name, _, rest = line.replace("=>", "").partition("(")
        nested = r"\([^()]*\)|\{[^{}]*\}|<[^<>]*>|\[[^][]*\]"
        while re.search(nested, rest):
            rest = re.sub(nested, "", rest)
        marks = matches(r"\w(\??):", rest.partition(")")[0])
        if rest:
            yield from (f"{name} takes {count}" for count in range(marks.count(""), len(marks) + 1))


def scoped(paths, scope, member):
    """Each line that matches `scope`, and each that matches `member` together with the scope above it."""
    for path in paths:
        current = ""
        for line in path.read_text().splitlines():
            if found := re.match(scope, line):
                current = found[1]
                yield f"{path.name} {current}"
            for text in re.findall(member, line):
                yield " ".join(f"{path.name} {current} {text}".split())


def collect(build, source):
    return {
        *settings(build), *headers(source), *symbols(build),
        *python_calls(source), *javascript_calls(source), *library_layout(source), *rust_declarations(source),
        *deployment_names(source),
        *scoped(source.glob("clients/js/index.d.ts"), r"export \w+ (\w+)", r"^  (?:readonly )?(\w+)\??[(:]"),
        *scoped(source.glob("proto/*.proto"), r"(?:message|service|enum|package) ([\w.]+)",
                r"(?:^|[{;])\s+(rpc .*\)|[\w. ]+ = \d+)"),
        *(f"rust {path.name} {item}" for path in source.glob("rollup-kernel/rust/*.rs")
          for item in matches(r"(?:pub (?:unsafe |const (?=fn))?|(?=macro_rules!))([a-z_!]+ \w+)", path.read_text())),
        *(f"make {target}" for target in matches(r"^([a-z][a-z0-9-]*):", (source / "Makefile").read_text())),
    }
