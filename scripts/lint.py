#!/usr/bin/env python3
"""Rules about the sources that no compiler checks. Prints the rooms of the tree, then one line per finding.

  rooms       whoever is outside a room includes only its door, and only doors that the room's row names
  names       inside a room no file repeats the room's name; include guards carry the path; own header first
  dead files  a room's meson.build, or scripts/build_kernel.sh, names every .c file of the room
  calls       functions that overrun, truncate in silence, start a shell or take unbounded memory
  size        functions of at most 70 lines, files of at most 700 (scripts/check/lint_long.txt: may only shrink)
  text        no tabs, no trailing blanks, no leftover markers, no // comments, no paths of one machine;
              a .c file that a comment names exists
  checks      at least 30 CHECK per 1000 lines of what decides (consensus/order and consensus/core)

Tests look inside the rooms, by design: tests/ may include any header. examples/ is outside, as what others write.
"""
import os
import re
import subprocess
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from scripts.check.lint_new import present_files

FUNCTION_LINES_MAX = 70
FILE_LINES_MAX = 700
CHECKS_PER_1000 = 30

# From the ground up: floor, room, its door, and the floors or rooms above this line that it may include.
# A room's door is the header for everybody else; in common/ itself each tool is its own door. Nobody includes
# a program. Freestanding rooms also run without an operating system or must not notice one.
ROOMS = [
    ("agreed", "common/format", "format.h bucket.h governance.h lanes.h seat_terms.h upgrade_records.h", ""),
    ("agreed", "common/wallet", "wallet.h", "common/format"),
    ("agreed", "common/tables", "tables.h record.h", "common/format common/wallet"),
    ("agreed", "common/wrapped", "wrapped.h", "common/format"),
    ("shared", "common", "*.h", "agreed"),
    ("shared", "common/crypto", "hash_pages.h", "agreed"),
    ("shared", "common/key_tables", "key_tables.h", "agreed"),
    ("shared", "common/legacy", "legacy.h", "agreed"),
    ("shared", "common/config", "config.h fields.h alarm_file.h pasted.h", "agreed common"),
    ("shared", "common/db", "db.h", "agreed common common/config"),
    ("shared", "common/access", "access.h admitted.h member_certificate.h", "agreed common common/config"),
    ("shared", "common/membership", "membership.h loop_load.h member_access.h motion_change.h",
     "agreed common common/config common/access"),
    ("shared", "common/http", "http.h forwarded.h", "agreed common common/config common/access"),
    ("shared", "common/tezos", "tezos.h", "agreed common common/config common/http"),
    ("shared", "common/election", "election.h", "agreed common common/config common/membership common/tezos"),
    ("shared", "common/rollup", "rollup.h", "agreed common common/config common/tezos"),
    ("shared", "common/served", "served.h", "agreed common common/http"),
    ("shared", "common/service", "service.h", "agreed common common/http"),
    ("shared", "proto", "proto.h", "agreed common common/crypto common/legacy common/membership"),
    ("shared", "proto/json", "json.h", "agreed common common/config proto"),
    ("shared", "proto/submission", "submission.h resends.h", "agreed common common/config common/access common/http proto proto/json"),
    ("shared", "proto/bond", "bond.h", "agreed common common/config proto proto/json"),
    ("decisions", "consensus/order", "orderer.h", "agreed"),
    ("decisions", "consensus/core", "core.h", "agreed consensus/order"),
    ("decisions", "consensus/pacing", "pacing.h", "agreed consensus/core"),
    ("decisions", "consensus/succession", "succession.h", "agreed consensus/order"),
    ("adapters", "consensus/mesh", "mesh.h", "agreed shared consensus/core"),
    ("adapters", "consensus/store", "storage.h", "agreed shared decisions"),
    ("adapters", "consensus/api", "api.h", "agreed shared consensus/pacing"),
    ("adapters", "consensus/signer", "signer.h", "agreed shared consensus/core"),
    ("adapters", "clients/grpc", "client.h recover.h", "agreed shared"),
    ("adapters", "clients/grpc/members", "members.h", "agreed shared clients/grpc"),
    ("adapters", "observer/archive", "archive.h", "agreed shared"),
    ("adapters", "observer/evidence", "evidence.h", "agreed shared clients/grpc clients/grpc/members observer/archive"),
    ("services", "consensus/history", "history.h", "agreed shared consensus/core consensus/mesh consensus/store consensus/api"),
    ("services", "consensus/worker", "worker.h", "agreed shared consensus/core consensus/mesh consensus/store consensus/api"),
    ("services", "consensus/migration", "migration.h", "agreed shared consensus/history"),
    ("driver", "consensus/node", "node.h check.h disk.h", "agreed shared services consensus/core consensus/pacing consensus/succession consensus/mesh consensus/store consensus/api consensus/signer"),
    ("programs", "rollup-kernel/application", "*.h", "agreed"),
    ("programs", "rollup-kernel/kernel", "config.h wallets/wallets.h", "agreed rollup-kernel/application"),
    ("programs", "rollup-kernel/host", "host.h", "agreed shared rollup-kernel/kernel"),
    ("programs", "devnet/l1", "local_rollup.h", "agreed shared rollup-kernel/kernel rollup-kernel/host"),
    ("programs", "sequencer/outcomes", "outcomes.h", "agreed shared"),
    ("programs", "sequencer/streams", "streams.h", "agreed shared sequencer/outcomes"),
    ("programs", "observer/ipfs", "publisher.h", "agreed shared observer/archive"),
    ("programs", "observer", "-", "agreed shared clients/grpc clients/grpc/members consensus/api observer/archive observer/evidence observer/ipfs sequencer/streams"),
    ("programs", "clients/c", "dsn.h", "agreed shared clients/grpc"),
    ("programs", "sequencer/plan", "plan.h", "agreed shared rollup-kernel/host"),
    ("programs", "sequencer/source", "source.h", "agreed shared clients/grpc/members sequencer/plan"),
    ("programs", "sequencer/rollup", "rollup.h", "agreed shared rollup-kernel/host"),
    ("programs", "cli", "-", "agreed shared clients/grpc clients/grpc/members consensus/history consensus/node consensus/signer observer/archive rollup-kernel/host sequencer/rollup"),
    ("programs", "sequencer/chain", "chain.h", "agreed shared sequencer/plan sequencer/rollup"),
    ("programs", "sequencer/posting", "posting.h", "agreed shared sequencer/source sequencer/rollup sequencer/chain"),
    ("programs", "sequencer/rows", "rows.h", "agreed shared rollup-kernel/host sequencer/outcomes"),
    ("programs", "sequencer/calls", "calls.h", "agreed shared rollup-kernel/host sequencer/plan sequencer/outcomes"),
    ("programs", "sequencer/ahead", "ahead.h", "agreed shared rollup-kernel/host sequencer/plan sequencer/source sequencer/rollup sequencer/chain sequencer/outcomes sequencer/rows sequencer/calls"),
    ("programs", "sequencer/feeder", "feeder.h", "agreed shared rollup-kernel/host sequencer/source sequencer/rollup"),
    ("programs", "devnet/committee", "*.h", "agreed shared rollup-kernel/host sequencer/plan sequencer/source"),
    ("programs", "sequencer", "sequencer.h settings.h kernel_flag.h scratch.h", "agreed shared clients/grpc/members rollup-kernel/host sequencer/source sequencer/rollup sequencer/chain sequencer/posting sequencer/ahead sequencer/rows sequencer/streams"),
    ("programs", "devnet/mocks", "mocks.h", "agreed shared rollup-kernel/host devnet/l1 devnet/committee sequencer"),
]
FREESTANDING_ROOMS = ("common/format", "common/wallet", "common/wrapped", "consensus/order", "consensus/core", "consensus/succession",
                      "common/tables", "rollup-kernel/application", "rollup-kernel/kernel")
FREESTANDING_HEADERS = ("stdint.h", "stddef.h", "stdbool.h", "string.h")

BANNED = {
    "sprintf": "snprintf",
    "vsprintf": "vsnprintf",
    "strcpy": "memcpy with a checked length",
    "strncpy": "memcpy with a checked length",
    "strcat": "snprintf",
    "strncat": "snprintf",
    "gets": "fgets",
    "alloca": "a bounded array",
    "strtok": "strcspn",
    "system": "posix_spawn with an argument list",
    "popen": "posix_spawn with an argument list",
    "tmpnam": "mkstemp",
    "close_range": "syscall, because glibc 2.28 lacks it",
    "pthread_cond_clockwait": "pthread_cond_timedwait, because glibc 2.28 lacks it",
    "strerrordesc_np": "strerror, because glibc 2.28 lacks it",
}

findings = []


def report(path, line, text):
    findings.append(f"{path}:{line}: {text}")


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def strip(text):
    """The code without comments and without what is inside quotes; lines stay where they are."""
    pattern = re.compile(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', re.S)

    def blank(match):
        piece = match.group(0)
        if piece.startswith("//"):
            return "//"
        return ('""' if piece[0] == '"' else " ") + "\n" * piece.count("\n")

    return pattern.sub(blank, text)


def room_of(path):
    """The row of the innermost room around a file."""
    return max((row for row in ROOMS if path.startswith(row[1] + "/")), key=lambda row: len(row[1]), default=None)


def check_rooms(sources):
    """The table: a row names only what stands above it. The folders: a meson.build that names every .c file."""
    print(f"{'floor':<10} {'room':<21} {'door':<13} may include")
    above = set()
    in_kernels = subprocess.check_output(["scripts/build_kernel.sh", "--sources"], text=True).split()
    for row in ROOMS:
        floor, room, door, below = row
        print(f"{floor:<10} {room:<21} {door:<13} {below or 'nothing'}")
        for name in set(below.split()) - (above - {floor}):
            report("scripts/lint.py", 1, f"{room} may not include {name}, which is not below it")
        above |= {floor, room}
        if door not in ("-", "*.h") and not all(os.path.exists(f"{room}/{name}") for name in door.split()):
            report(room, 1, f"its door {door} does not exist")
        if not os.path.exists(f"{room}/meson.build"):
            report(room, 1, "a room without a meson.build")
            continue
        built = read(f"{room}/meson.build")
        for path in sorted({*sources} - {*in_kernels}):
            if path.endswith(".c") and room_of(path) == row and f"'{path[len(room) + 1:]}'" not in built:
                report(path, 1, f"a dead file: {room}/meson.build does not name it")


def check_file(path, room, lines):
    _, folder, door, below = room
    if os.path.basename(path).startswith((os.path.basename(folder) + "_", door.split()[0].removesuffix(".h") + "_")):
        report(path, 1, f"its name repeats that of its room, {folder}")
    own = path[:-2] + ".h"
    first = path.endswith(".c") and os.path.exists(own)
    for number, line in enumerate(lines, 1):
        match = re.match(r'\s*#\s*include\s+(["<])([^">]+)[">]', line)
        if not match:
            continue
        kind, included = match.groups()
        if first and included not in (own, path[:-2] + "_internal.h"):
            report(path, number, f'the first include is not "{own}"')
        first = False
        if kind == "<":
            if folder in FREESTANDING_ROOMS and included not in FREESTANDING_HEADERS:
                report(path, number, f"<{included}> in {folder}, which is freestanding")
        elif "/" in included and not included.endswith(".pb-c.h"):  # those are generated
            other = room_of(included)
            if not os.path.exists(included) or not other:
                report(path, number, f'"{included}" is not a path from the root into a room')
            elif (path, included) == ("sequencer/main.c", "devnet/mocks/mocks.h"):
                pass  # the program stands above both its library and the imitations
            elif other != room and not {other[0], other[1]} & set(below.split()):
                report(path, number, f'{folder} may not include {other[1]} ("{included}")')
            elif included.startswith("devnet/") and not path.startswith("devnet/"):
                report(path, number, f'only sequencer/main.c may include an imitation ("{included}")')
            elif other != room and not {"*.h", included[len(other[1]) + 1:]} & set(other[2].split()):
                report(path, number, f'"{included}" is inside {other[1]}, whose door is {other[2]}')


def check_guard(path, text):
    """The whole path, or its end from some folder on: FOLDER_FILE_H."""
    parts = re.sub(r"[^A-Z0-9/]", "_", path.upper()).split("/")
    guards = ["_".join(parts[i:]) for i in range(len(parts) - 1)]
    if not any(f"#ifndef {g}\n#define {g}\n" in text for g in guards) or not text.rstrip().endswith("#endif"):
        report(path, 1, f"the include guard is not {guards[0]}")


def check_code(path, code):
    calls = re.compile(r"(?<![\w.>])(" + "|".join(BANNED) + r")\s*\(")
    for number, line in enumerate(code.splitlines(), 1):
        match = calls.search(line)
        if match:
            report(path, number, f"{match.group(1)}: use {BANNED[match.group(1)]}")
        if re.search(r"\bjson_load\w*\(", line) and not path.startswith(("tests/", "common/json_parse.c")):
            report(path, number, "jansson's parser has no limit: use json_parse")
        if "//" in line:
            report(path, number, "a // comment")


def check_functions(path, lines):
    """A lone brace in the first column opens a function; one in the first column closes it."""
    opened = None
    for number, line in enumerate(lines, 1):
        if line == "{":
            opened = number
        elif line.startswith("}") and opened is not None:
            length = number - opened + 1
            if length > FUNCTION_LINES_MAX:
                report(path, opened, f"a function of {length} lines (at most {FUNCTION_LINES_MAX})")
            opened = None


def check_text(path, lines):
    for number, line in enumerate(lines, 1):
        if "\t" in line:
            report(path, number, "a tab")
        if line != line.rstrip():
            report(path, number, "blanks at the end of the line")
        if re.search(r"\b(TO" + "DO|FIX" + r"ME|XX" + r"X)\b", line):
            report(path, number, "a leftover marker")
        if re.search(r"(?<![\w/])/(work|home|root)/\w", line):
            report(path, number, "a path of one machine")


def check_comments(path, text, names):
    """A comment that speaks of another .c file means one that exists."""
    for comment in re.finditer(r"/\*.*?\*/", text, re.S):
        for match in re.finditer(r"\w+\.c\b", comment.group(0)):
            if match.group(0) not in names:
                line = text.count("\n", 0, comment.start() + match.start()) + 1
                report(path, line, f"{match.group(0)} does not exist")


def read_long_files():
    limits = {}
    path = "scripts/check/lint_long.txt"
    for number, line in enumerate(read(path).splitlines(), 1):
        if line.startswith("#") or not line.strip():
            continue
        name, limit = line.split()
        limits[name] = int(limit)
        if not os.path.exists(name):
            report(path, number, f"{name} does not exist")
    return limits


def check_length(path, count, limits):
    limit = limits.get(path, FILE_LINES_MAX)
    if count > limit:
        report(path, count, f"{count} lines (at most {limit})")
    elif path in limits and count < limit:
        report("scripts/check/lint_long.txt", 1, f"{path} has shrunk to {count} lines: lower its limit or drop it")


def main():
    os.chdir(os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
    sources = [p for p in sorted(present_files()) if p.endswith((".c", ".h"))]
    names = {os.path.basename(p) for p in sources}
    check_rooms(sources)
    limits = read_long_files()
    deciding_lines = deciding_checks = 0
    for path in sources:
        text = read(path)
        lines = text.splitlines()
        code = strip(text)
        room = room_of(path)
        if room:
            check_file(path, room, lines)
        elif not path.startswith(("tests/", "examples/")):
            report(path, 1, "a file in no room")
        if path.endswith(".h"):
            check_guard(path, text)
        check_code(path, code)
        check_functions(path, lines)
        check_text(path, lines)
        check_comments(path, text, names)
        check_length(path, len(lines), limits)
        if room and room[0] == "decisions" and path.endswith(".c"):
            deciding_lines += len(lines)
            deciding_checks += len(re.findall(r"\bCHECK\(", code))
    if deciding_checks * 1000 < deciding_lines * CHECKS_PER_1000:
        report("consensus", 0, f"{deciding_checks} checks in {deciding_lines} lines of what decides (at least "
               f"{CHECKS_PER_1000} per 1000)")
    print(*findings, f"lint: {len(sources)} files, {len(findings)} findings", sep="\n")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
