#!/usr/bin/env python3
"""check_command.py DSN PROGRAM...: what a person meets at the command line before any network runs."""

import functools
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import ROOT, check, step

PROGRAMS = {pathlib.Path(path).name: str(pathlib.Path(path).resolve()) for path in sys.argv[1:]}


def run(line: str, code: int = 0) -> subprocess.CompletedProcess[str]:
    program, *words = line.split(" ")
    done = subprocess.run([PROGRAMS.get(program, program), *words], capture_output=True, text=True, check=False)
    check(done.returncode == code, f"{line}: exit {done.returncode}: {done.stderr}")
    return done


@functools.cache
def commands() -> list[str]:
    return re.findall(r"^  ([a-z][a-z -]*[a-z]) {2,}", run("dsn --help").stdout, re.MULTILINE)


@functools.cache
def bridge_words() -> set[str]:
    about = run("dsn help bridge").stdout.partition("\nexamples:")[0]
    return set(re.findall(r"^    ([a-z]+) ", about, re.MULTILINE))


def helps() -> None:
    check(commands()[:2] == ["new-app", "dev"] and commands()[-1].startswith("bond"), f"builders first: {commands()}")
    check(run("dsn help").stdout == run("dsn --help").stdout, "dsn help lists the commands")
    for command in "call", "kernel", "kernel wrap", "bond slash":
        text = run(f"dsn help {command}").stdout
        check(text.startswith(f"usage: dsn {command} ") and text == run(f"dsn {command} --help").stdout, text)
    step("dsn help shows a command or a group")


def suggestions() -> None:
    for typed, wanted in (
        ("stauts", "dsn: stauts: no such command; did you mean dsn status?"),
        ("help stauts", "did you mean dsn status?"),
        ("stat", "did you mean dsn state or dsn status?"),
        ("comittee new", "did you mean dsn committee new?"),
        ("comittee", "did you mean dsn committee?"),
        ("kernel warp", "dsn kernel: warp: no such command; did you mean dsn kernel wrap?"),
        ("kernel-wrap", "did you mean dsn kernel wrap?"),
        ("deposit", "did you mean dsn bridge deposit or dsn bond deposit?"),
        ("propose", "did you mean dsn upgrade propose, dsn settings propose or dsn committee propose?"),
        ("kernel sign", "no such command; see dsn kernel --help"),
        ("x" * 300, "no such command; see dsn --help"),
        ("", "dsn: : no such command; see dsn --help"),
    ):
        done = run(f"dsn {typed}", 2)
        check(not done.stdout and done.stderr.count("\n") == 1 and done.stderr.endswith(wanted + "\n"), f"{done}")
    check(len(bridge_words()) >= 7, f"the words of dsn bridge: {bridge_words()}")
    for word in bridge_words():
        check(f"dsn bridge {word}" in run(f"dsn {word}", 2).stderr, f"cli/commands.c lacks dsn bridge {word}")
    step("a mistyped command gets a suggestion")


def removed_names() -> None:
    """The refusals come before a program opens its files."""
    node, observer = "dsn-node --committee x --network-key x --data-dir x", "dsn-observer --committee x --data-dir x"
    for variable, wanted, lines in (
        ("DSN_TOKEN_FILE", "DSN_ACCEPTED_TOKENS", [node, observer, "dsn-sequencer --committee x"]),
        ("DSN_PRIMARY_NODE_URL", "DSN_EXPORT_URL", [observer, "dsn-sequencer --committee x", "dsn-feeder"]),
        ("DSN_WORKER_NODE_URL", "DSN_TRANSACTIONS_URL", [observer, "dsn-sequencer --committee x"]),
        ("DSN_ENDPOINT", "DSN_TRANSACTIONS_URL", ["dsn-spammer --size 1 --rate 1", "dsn submit"]),
    ):
        with unittest.mock.patch.dict(os.environ, {variable: "x"}):
            for line in lines:
                said = run(line, 2).stderr
                check(f"{variable}: this program does not read it; set {wanted}," in said, f"{line}: {said}")
    with unittest.mock.patch.dict(os.environ, DSN_HTTP_LISTEN="x"):
        check("DSN_HTTP_LISTEN: expected host:port" in run("dsn-node", 2).stderr, "the node ignores its variable")
        for program in "dsn-sequencer", "dsn-feeder", "dsn-observer", "dsn-rollup":
            check("DSN_HTTP_LISTEN" not in run(program, 2).stderr, f"{program} takes the node's address")
    flag = "--test-old-keys"
    check(flag not in run("dsn-node --help").stdout and flag in run("dsn-node --help-all").stdout, flag)
    step("no program ignores a variable that would make its start safer")


def offered(line: str) -> list[str]:
    """What bash offers for the line's last word. `default` and `dirnames` stand for its own lists of files."""
    program, *words = line.split(" ")
    script = f"""source {shlex.quote(str(ROOT / "packaging/completion/dsn.bash"))}
        compopt() {{ echo "$2"; }}
        COMP_WORDS=({shlex.join([PROGRAMS[program], *words])}) COMP_CWORD={len(words)}
        _dsn && echo "${{COMPREPLY[*]}}" """
    return sorted(subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=True).stdout.split())


def completion() -> None:
    first_words = sorted({command.split()[0] for command in commands()})
    for line, wanted in (
        ("dsn ", " ".join(sorted([*first_words, "help"]))), ("dsn help ", " ".join(first_words)),
        ("dsn bridge ", " ".join(sorted(bridge_words()))),
        ("dsn sta", "state status"), ("dsn kernel ", "compile info pack wrap"), ("dsn help kernel p", "pack"),
        ("dsn help call ", ""), ("dsn absent ", ""), ("dsn table ", ""), ("dsn call --action ", ""),
        ("dsn state --json --as ", "hex number text"), ("dsn state --as = n", "number"),
        ("dsn state --as =", "hex number text"),
        ("dsn kernel wrap ", "default"), ("dsn dev -k ", "default"), ("dsn dev --data-dir ", "dirnames"),
        ("dsn kernel pack --installer ", "dirnames"), ("dsn bridge deposit --sou", "--source"),
        ("dsn dev --help --nod", "--nodes"),
        ("dsn-node --sync ", "always process"), ("dsn-node --test", ""), ("dsn-observer --http-l", "--http-listen"),
    ):
        check((found := offered(line)) == wanted.split(), f"{line!r}: {found}; expected {wanted!r}")
    for program in "dsn table", "dsn snapshot export", "dsn-node", "dsn-sequencer":
        flags = sorted(re.findall(r"^  (?:-\w, )?(--[\w-]+)", run(f"{program} --help").stdout, re.MULTILINE))
        check((found := offered(f"{program} --")) == flags, f"{program}: {found}; expected {flags}")
    step("bash completes commands, flags and values")


def failed_output() -> None:
    def run_with(redirection: str, stdout: int | None = None) -> tuple[int, str]:
        done = subprocess.run(["sh", "-c", f'trap "" PIPE; "$0" help {redirection}', PROGRAMS["dsn"]], stdout=stdout,
                              stderr=subprocess.PIPE, text=True, check=False)
        return done.returncode, done.stderr

    failed = 3, "dsn: standard output: a write failed, so it is incomplete; the command itself succeeded\n"
    check(run_with(">/dev/full") == failed, "a full disk")
    with tempfile.TemporaryFile() as file:
        cut = subprocess.run(["sh", "-c", 'trap "" XFSZ; ulimit -f 1; exec "$0" help', PROGRAMS["dsn"]], stdout=file,
                             stderr=subprocess.PIPE, text=True, check=False)
        check(0 < file.tell() < len(run("dsn help").stdout) and (cut.returncode, cut.stderr) == failed,
              f"a file that takes only {file.tell()} bytes: {cut}")
    check(run_with(">/dev/null") == (0, ""), "an output that nobody wants")
    check(run_with(">&-") == (0, ""), "a closed output")
    reader, writer = os.pipe2(os.O_NONBLOCK)
    os.write(writer, bytes(1 << 21))
    check(run_with("", writer) == failed, "a full pipe")
    os.close(reader)
    check(run_with("", writer) == (0, ""), "a reader that has left")
    os.close(writer)
    step("a command that cannot write its output says so")


def make_help() -> None:
    def listed(target: str) -> set[str]:
        done = subprocess.run(["make", "-sC", ROOT, target], capture_output=True, text=True, check=True)
        return set(re.findall(r"^  make (\S+)", done.stdout, re.MULTILINE))

    every = set(re.findall(r"^([a-z][a-z0-9-]*):", (ROOT / "Makefile").read_text(), re.MULTILINE))
    main = listed("help")
    cluster = {"run-dsn", "kill-dsn", "run-sequencer", "run-listener", "run-spammer", "run-operator"}
    check(len(main) <= 18 and {"help-all", "install", "test"} | cluster <= main, f"make help: {main}")
    check(listed("help-all") == every, f"make help-all: {listed('help-all') ^ every}")
    step("make help is short, and make help-all is whole")


helps()
suggestions()
removed_names()
completion()
failed_output()
make_help()
