"""The interfaces that a build and its sources show without a network: one line for each fact."""

import ast
import json
import re
import subprocess

import mixed
from tests.lib import release
from tests.lib.harness import check

PROGRAMS = (release.NODE, release.SIGNER, release.LISTENER, release.SPAMMER, release.OBSERVER, release.SEQUENCER,
            release.FEEDER, release.ROLLUP)
HEADERS = ("clients/c/dsn.h", "rollup-kernel/application/application.h", "rollup-kernel/kernel/dsn_kernel.h",
           "rollup-kernel/application/calls.h", "rollup-kernel/application/tokens.h", "tests/application/calls.h",
           *(f"rollup-kernel/application/{name}.h" for name in ("migration", "tables", "timers")),
           "tests/application/testing.h", "rollup-kernel/kernel/apps/application.h", "rollup-kernel/kernel/storage.h",
           *(f"common/{name}.h" for name in ("base", "batch", "bcs", "bytes", "codec", "committee", "crypto", "limits",
                                             "page", "preblock", "types")))


def output(*command, given=""):
    done = subprocess.run(command, input=given, capture_output=True, text=True, check=False)
    check(done.returncode == 0, f"{command}: {done.stderr}")
    return done.stdout


def matches(pattern, text):
    return re.findall(pattern, text, re.MULTILINE)


def whole_help(*command):
    """With the names that --help hides. A release that hides none lacks the flag."""
    done = subprocess.run([*command, "--help-all"], capture_output=True, text=True, check=False)
    return done.stdout if done.returncode == 0 else output(*command, "--help")


def flags(build):
    commands = [[build / program] for program in PROGRAMS if (build / program).exists()]
    listed = matches(r"^  ([a-z-]+(?: [a-z-]+)?)  ", whole_help(build / release.DSN))
    for command in commands + [[build / release.DSN, *words.split()] for words in listed]:
        name = " ".join([command[0].name, *command[1:]])
        for short, flag in matches(r"^  (?:(-\w), )?(--[\w-]+)", whole_help(*command)):
            yield f"flag {name} {flag}"
            if short:
                yield f"flag {name} {flag} {short}"
        table = output(*command, "--help-markdown", "--help-all")
        for key, default, value in matches(r"^\| `(\w+)` \| .*? \| (.*?) \| (.*?) \|", table):
            if key in ("config", "log_level", "log_format"):  # common to all, and not in today's tables
                continue
            if default not in ("", "required"):
                yield f"default {name} {key} {default}"
            elif not default:
                yield f"optional {name} {key}"
            if value.startswith("one of "):
                yield from (f"choice {name} {key} {choice}" for choice in value[7:].split(", "))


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


def headers(source):
    system = "".join(f"#include <{name}.h>\n" for name in ("stdbool", "stddef", "stdint", "string"))
    known = set(declarations(source, system))
    present = [header for header in HEADERS if (source / header).exists()]
    yield from (f"header {header}" for header in present)
    groups = {"libdsn": HEADERS[:1], "application": HEADERS[1:]}
    for group, members in groups.items():
        text = system + "".join(f"#include <{header}>\n" for header in members if header in present)
        yield from (f"c {group} {line}" for line in set(declarations(source, text)) - known)


def library_layout(source):
    """What a program that uses libdsn has built in: the values of enumerators, and each struct as a whole."""
    for header in source.glob(HEADERS[0]):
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
        if (build / library).exists():
            for name in matches(r" T (\S+)$", output(*tool, "--defined-only", build / library)):
                yield f"symbol {library} {name}"


def python_names(source):
    package = source / "clients/python/dsn"
    modules = [ast.parse(path.read_text()) for path in package.glob("*.py")]
    public = [name for module in modules for node in module.body
              if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "__all__"
              for name in ast.literal_eval(node.value)]
    defined = {node.name: node for module in modules for node in module.body if hasattr(node, "name")}

    def walk(node, prefix):
        if isinstance(node, ast.AnnAssign):
            yield prefix + ast.unparse(node.target)
        elif isinstance(node, ast.ClassDef):
            yield prefix + node.name
            bases = [defined[name] for name in map(ast.unparse, node.bases) if name in defined]
            for member in [member for each in (*bases, node) for member in each.body]:
                yield from walk(member, f"{prefix}{node.name}.")
        elif isinstance(node, ast.FunctionDef) and not re.match("_[a-z]", node.name):
            yield from (f"{prefix}{node.name} {i} {arg.arg}" for i, arg in enumerate(node.args.args))
            yield from (f"{prefix}{node.name} {arg.arg}" for arg in node.args.kwonlyargs)

    for name in defined.keys() & public:
        yield from walk(defined[name], "python ")


def call_forms(arguments):
    """The calls that a signature accepts. A new optional parameter keeps all of them, and a new required one none."""
    names = [arg.arg for arg in arguments.args if arg.arg != "self"]
    keywords = list(zip(arguments.kwonlyargs, arguments.kw_defaults, strict=True))
    required = [f"{arg.arg}=" for arg, default in keywords if default is None]
    for count in range(len(names) - len(arguments.defaults), len(names) + 1):
        yield ", ".join(names[:count] + required)
    yield from (f"..., {arg.arg}=" for arg, default in keywords if default is not None)


def python_calls(source):
    """Of every module, because programs also import what `dsn.__all__` does not list."""
    def walk(body, prefix):
        for node in body:
            if isinstance(node, ast.FunctionDef) and not re.match("_[a-z]", node.name):
                yield from (f"{prefix}.{node.name}({form})" for form in call_forms(node.args))
            elif isinstance(node, ast.ClassDef):
                yield from walk(node.body, f"{prefix}.{node.name}")
                if any("dataclass" in ast.unparse(each) for each in node.decorator_list):
                    fields = [each for each in node.body if isinstance(each, ast.AnnAssign)]
                    arguments = ast.arguments([], [ast.arg(each.target.id) for each in fields], None, [], [], None,
                                              [each.value for each in fields if each.value])
                    yield from (f"{prefix}.{node.name}({form})" for form in call_forms(arguments))

    for path in source.glob("clients/python/dsn/*.py"):
        yield from walk(ast.parse(path.read_text()).body, f"python {path.stem}")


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
        *flags(build), *headers(source), *symbols(build), *python_names(source),
        *python_calls(source), *javascript_calls(source), *library_layout(source), *rust_declarations(source),
        *deployment_names(source),
        *scoped(source.glob("clients/js/index.d.ts"), r"export \w+ (\w+)", r"^  (?:readonly )?(\w+)\??[(:]"),
        *scoped(source.glob("proto/*.proto"), r"(?:message|service|enum|package) ([\w.]+)",
                r"(?:^|[{;])\s+(rpc .*\)|[\w. ]+ = \d+)"),
        *(f"rust {path.name} {item}" for path in source.glob("rollup-kernel/rust/*.rs")
          for item in matches(r"(?:pub (?:unsafe |const (?=fn))?|(?=macro_rules!))([a-z_!]+ \w+)", path.read_text())),
        *(f"make {target}" for target in matches(r"^([a-z][a-z0-9-]*):", (source / "Makefile").read_text())),
    }
