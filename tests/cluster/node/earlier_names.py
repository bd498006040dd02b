#!/usr/bin/env python3
"""Every setting that has two names, in every program: an error has the name that the user gave, and a file or an
environment with both names loses no value silently. With --live, the node of release 0.4.0 shows that it lost one."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import release
from tests.lib.harness import Cluster, check, main, step

EXPORT, TRANSACTIONS = ("export-url", "primary-node-url", "x:y:z"), ("transactions-url", "worker-node-url", "x:y:z")
TOKENS = "accepted-tokens", "token-file", "/dev/null"


def settings(cluster):
    """(command, documented name, earlier name, wrong value)"""
    dsn, committee = cluster.tool("dsn"), ("--committee", cluster.committee)
    sequencer = cluster.build / release.SEQUENCER, *committee, "--mock-rollup", "--rpc-port", 0
    data = "--data-dir", cluster.directory / "data"
    feeder = (cluster.build / release.FEEDER, *committee, "--rpc-port", 0, "--rollup-node-url", "", *data,
              "--pages-dir", cluster.directory / "pages")
    observer = (cluster.build / release.OBSERVER, *committee, "--http-port", 0, "--export-listen", "127.0.0.1:0",
                "--data-dir", cluster.directory / "archive")
    yield cluster.node_arguments(1, "--init"), *TOKENS
    for command in sequencer, observer:
        yield from ((command, *setting) for setting in (EXPORT, TRANSACTIONS, TOKENS))
    yield feeder, *EXPORT
    for command in ((cluster.tool("dsn-listener"),),
                    (dsn, "snapshot", "export", *committee, "--output", cluster.directory / "snapshot"),
                    (dsn, "snapshot", "fetch", *committee, "--data-dir", cluster.directory / "copy")):
        yield command, "export-url", "endpoint", "x:y:z"
    for command in (cluster.tool("dsn-spammer"),), (dsn, "submit", "--text", "x"):
        yield command, "transactions-url", "endpoint", "x:y:z"
    for command, earlier in (sequencer, "rpc-addr"), (feeder, "rpc-addr"), (observer, "http-addr"):
        yield command, "http-listen", earlier, "h" * 300


def errors_have_the_given_name(cluster):
    for command, name, earlier, wrong in settings(cluster):
        said = cluster.run(*command, f"--{earlier}", wrong, code=2).stderr
        check(f"--{earlier} (now --{name}): " in said, f"{command}: {said}")
        said = cluster.run(*command, f"--{name}", wrong, code=2).stderr
        check(f"--{name}: " in said and f"--{earlier}" not in said, f"{command}: {said}")
    node = cluster.node_arguments(1, "--init")
    for command in ["env", "DSN_TOKEN_FILE=/dev/null", *node], [*node, "--config", cluster.save({"token_file": "/"})]:
        said = cluster.run(*command, code=2).stderr
        check("--token-file (now --accepted-tokens): " in said, f"{command}: {said}")
    step("an error has the name that was given")


def both_names(cluster):
    node = cluster.node_arguments(1, "--init")
    both = "token_file is an earlier name of accepted_tokens"
    said = cluster.run(*node, "--config", cluster.save({"accepted_tokens": "tokens", "token_file": ""}), code=2).stderr
    check(said.count("\n") == 1 and both in said, said)
    said = cluster.run(*node, "--config", cluster.save({"token_file": "", "accepted_tokens": "/"}), code=2).stderr
    check("WARN" in said and both in said and "not a regular file" in said, f"the value must apply: {said}")
    variables = "DSN_ACCEPTED_TOKENS=", "DSN_TOKEN_FILE=tokens"
    said = cluster.run("env", *variables, *node, "--allow-file", "/", code=2).stderr
    check("DSN_TOKEN_FILE is ignored" in said, said)
    step("no value is lost silently to the other name")


def the_release_started_without_tokens(cluster, node):
    (tokens := cluster.directory / "tokens").write_text("not a token file")
    arguments = node, *cluster.node_arguments(1, "--init")[1:], "--config"
    cluster.run(*arguments, cluster.save({"accepted_tokens": str(tokens)}), code=2)
    both = cluster.save({"accepted_tokens": str(tokens), "token_file": ""})
    cluster.nodes[1] = cluster.spawn([*arguments, both], "node")
    cluster.wait_ready([1])
    check(len(cluster.submit([1], "stranger", "--count", 1).finish()) == 1, "a client without a token is refused")
    step("release 0.4.0 never read its tokens, and served a client without one")


def test(args, directory, clusters):
    clusters.append(cluster := Cluster(directory, args.build, 1))
    cluster.make_committee()
    if args.live:
        former = release.build(args.build, release.NODE, commit=release.FIFTH) / release.NODE
        the_release_started_without_tokens(cluster, former)
        return
    errors_have_the_given_name(cluster)
    both_names(cluster)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--live", action="store_true"))
