"""Types a tutorial's commands into a Terminal. A comment after a command has the first line of its output."""

import re

from tests.lib.harness import ROOT, check, step, until


def commands(terminal, build, page):
    code = "".join(re.findall(r"^```sh\n(.*?)^```$", page.read_text(), flags=re.DOTALL | re.MULTILINE))
    for written, ours in (
        ("$SDK/build/release", build),
        ("~/dsn", ROOT),
        ("http://127.0.0.1:64000", terminal.url),
        ("http://127.0.0.1:8932", terminal.environment["DSN_ROLLUP_NODE_URL"]),
    ):
        code = code.replace(written, str(ours))
    return code.splitlines()


def expect(terminal, command, wanted):
    """The first line of the output, in which ... stands for any text. A failed call ends with code 1."""
    pattern = ".*".join(map(re.escape, wanted.split("...")))
    typed = f"! {command}" if wanted.startswith(("failed", "Error")) else command
    if command.startswith("dsn state"):
        typed += " || true"  # it fails until the value exists
    said = []

    def matches():
        said.append(terminal.type(typed).partition("\n")[0])
        return re.fullmatch(pattern, said[-1])

    if command.startswith(("curl", "dsn state", "dsn table", "cast balance", "dsn bridge withdrawals")):
        until(matches, 40, lambda: f"{command} prints {said[-1]!r}, not {wanted!r}")
    else:
        check(matches(), f"{command} prints {said[-1]!r}, not {wanted!r}")


def follow(terminal, build, page):
    reloads = 0
    for line in commands(terminal, build, page):
        command, _, wanted = (part.strip() for part in line.partition("  #"))
        if command.startswith(("make run", "dsn dev")):
            terminal.run(command)
        elif wanted:
            expect(terminal, command, wanted)
        else:
            terminal.type(command)
        if command == "make":
            reloads += 1
            terminal.reloaded(reloads)
        step(command)
