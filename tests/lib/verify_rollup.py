"""Runs `dsn verify-rollup`, and compares its verdicts."""

from tests.lib.harness import Cluster, check


def expect(cluster: Cluster, why: str, *flags: object, wrong: str = "", unchecked: str = "") -> str:
    """`wrong` and `unchecked` name exactly the checks with that verdict. Returns the report."""
    done = cluster.run(cluster.tool("dsn"), "verify-rollup", *flags, code=None)
    lines = [line.split() for line in done.stdout.splitlines()]
    found = [{words[1] for words in lines if words[0] == verdict} for verdict in ("WRONG", "UNCHECKED")]
    code = 1 if wrong else 3 if unchecked else 0
    check((found, done.returncode) == ([set(wrong.split()), set(unchecked.split())], code)
          and "Sanitizer" not in done.stderr, f"{why}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def with_section(wasm: bytes, content: bytes) -> bytes:
    """The same program in another file."""
    return wasm + bytes([0, 2 + len(content), 1]) + b"x" + content
