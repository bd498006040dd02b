#!/usr/bin/env python3
"""Commands without a running node: each replaces only a file of the kind that it writes, kernel pack writes no kernel
that cannot start, and all tell a wrong flag from a server that is down."""

import json
import pathlib
import socket
import socketserver
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main, step

ROLLUP = "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf"
BRIDGE = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"


def other_kinds_stay(cluster):
    dsn, home = cluster.tool("dsn"), cluster.home(1)
    kernel = cluster.build / "rollup-kernel/kernel.wasm"
    alone = "--committee", cluster.committee, "--offline-key", home / "offline-key"
    commands = {
        "move": (dsn, "committee", "move", *alone, "--port-base", 5000, "--output"),
        "rekey": (dsn, "committee", "rekey", *alone, "--dir", home, "--output"),
        "pack": (dsn, "kernel", "pack", "--committee", cluster.committee, "--kernel", kernel, "--output"),
        "settings": (dsn, "settings", "propose", "--rollup", ROLLUP, "--number", 1, "--until", 9, "--mode", "inbox",
                     "--output"),
        "upgrade": (dsn, "upgrade", "propose", "--rollup", ROLLUP, "--number", 1, "--until", 9, "--kernel", kernel,
                    "--force", "--output"),
    }
    for name, command in commands.items():
        for _ in range(2):  # the second run replaces the first run's file
            cluster.run(*command, cluster.directory / name)
    listener = cluster.tool("dsn-listener"), "--export-url", cluster.url(1, 1), "--duration", "1ms"
    commands |= {
        "next": (dsn, "committee", "next", "--committee", cluster.committee, "--commit-rule", "shoal", "--output"),
        "compile": (dsn, "kernel", "compile", kernel, "--output"),
        "times": (*listener, "--tx-output"),
        "save": (*listener, "--save"),
    }
    keys = sorted(home.iterdir())
    for name, command in commands.items():
        other = cluster.directory / ("move" if name == "pack" else "pack")
        for path in (cluster.committee, home / "offline-key", other):
            before = path.read_bytes()
            said = cluster.run(*command, path, code=2).stderr
            check(f"{path}: exists and is not" in said, f"{name}: {said}")
            check(path.read_bytes() == before, f"{name} changed {path}")
    check(sorted(home.iterdir()) == keys, "a refused rekey made keys")

    times = cluster.directory / "times"
    for content in ("1,2,3,4,5\n", "sent_ms,received_ms,tx_len,num_rounds,num_blocks\n"):
        times.write_text(content)
        cluster.run(*commands["times"], times, code=1)  # no node runs
        check(times.read_text() == "", "the listener does not replace its own CSV")
    link = cluster.directory / "link"
    link.symlink_to(cluster.directory / "rekey")
    cluster.run(*commands["move"], link)
    check(link.is_symlink() and link.read_bytes() == (cluster.directory / "move").read_bytes(), "a link was replaced")
    step("no command replaced a file of another kind")


def each_address_gets_its_host(cluster):
    dsn, home = cluster.tool("dsn"), cluster.directory / "apart"
    join = dsn, "committee", "join", "--name", "apart", "--dir", home, "--host", "mesh.invalid", "--retain-for", "none"
    for flag in "--client-host", "--http-host":
        check(f"{flag}: x:1: expected" in cluster.run(*join, flag, "x:1", code=2).stderr, f"{flag} with a port")
    cluster.run(*join, "--client-host", "grpc.invalid", "--http-host", "http.invalid")
    [entry] = json.loads((home / "member.json").read_text())["authorities"]
    addresses = [entry[f"{name}_address"] for name in ("primary", "export", "transactions", "worker", "http")]
    check(addresses == ["mesh.invalid:64010", "grpc.invalid:64011", "grpc.invalid:64012", "mesh.invalid:64013",
                        "http.invalid:64014"], addresses)
    said = cluster.run(dsn, "committee", "move", "--committee", cluster.committee, "--offline-key",
                       cluster.home(1) / "offline-key", "--client-host", "grpc.invalid",
                       "--output", home / "motion").stdout
    check(said.count("grpc.invalid") == 2, f"a move of the gRPC ports alone: {said}")


def edited_proposal_is_signed(cluster):
    """As a Windows editor saves it."""
    path = cluster.directory / "settings"
    path.write_bytes(b"\xef\xbb\xbf" + path.read_bytes().replace(b"\n", b"\r\n"))
    said = cluster.run(cluster.tool("dsn"), "settings", "sign", "--committee", cluster.committee, "--key",
                       cluster.home(1) / "key", path).stdout
    check("signed by node-1, 1 in this file" in said, said)


def kernels_can_start(cluster):
    output = cluster.directory / "packed.wasm"
    pack = cluster.tool("dsn"), "kernel", "pack", "--committee", cluster.committee, "--output", output, "--kernel"
    plain, own = cluster.build / "rollup-kernel/kernel.wasm", cluster.build / "tests/kernel/kernel_bank.wasm"
    for flags, line in (((own,), "expected --application own"),
                        ((own, "--application", "counter"), "expected --application own"),
                        ((plain, "--application", "own"), "expected a --kernel that is built with yours"),
                        ((plain, "--application", "own", "--bridge", BRIDGE), "expected a --kernel")):
        said = cluster.run(*pack, *flags, code=2).stderr
        check(line in said and not output.exists(), f"{flags}: {said}")
    cluster.run(*pack, own, "--application", "own", "--bridge", BRIDGE)
    cluster.run(*pack, plain, "--application", "counter")
    step("kernel and application must match")


def wrong_flags_are_no_outage(cluster, url):
    dsn, committee, key = cluster.tool("dsn"), ("--committee", cluster.committee), cluster.home(1) / "key"
    missing, upgrade = cluster.directory / "missing", cluster.directory / "cancel.json"
    cluster.run(dsn, "upgrade", "propose", "--rollup", ROLLUP, "--until", 9, "--kernel", "none", "--output", upgrade)
    for n in 1, 2, 3:
        cluster.run(dsn, "upgrade", "sign", *committee, "--kernel", "none", "--key", cluster.home(n) / "key", upgrade)
    for *words, flag in (("submit", "--text", "x", "--transactions-url"),
                         ("call", "--sign-key", key, "--action", "x", "--sequencer-url"),
                         ("bridge", "withdrawals", "--rollup-node-url"),
                         ("bond", "slash", *committee, "--contract", BRIDGE, "--source", "me",
                          "--octez-client", "false", "--observer-url"),
                         ("upgrade", "post", *committee, "--kernel", "none", upgrade, "--rollup-node-url"),
                         ("upgrade", "status", "--rollup-node-url")):
        for flags, code, text in (((url + "\n",), 1, ""),
                                  ((url.replace("http", "ftp"),), 2, flag),
                                  ((url, "--tls-ca", missing), 2, "--tls-ca"),
                                  ((url, "--token-file", missing), 2, "--token-file")):
            said = cluster.run(dsn, *words, flag, *flags, code=code).stderr
            check(said.count("\n") == 1 and f": {text}" in said, f"{words} {flags}: {said}")
    step("a wrong flag gives exit code 2, and a server that is down gives 1")


def answer_without_tls(client, *_):
    client.recv(4096)
    client.sendall(b"no TLS here\n")


def grpc_errors_are_in_the_debug_log(cluster):
    """gRPC hands its log over up to version 40 of its core."""
    core = int(cluster.run("pkg-config", "--modversion", "gpr").stdout.split(".")[0])
    with socketserver.TCPServer(("127.0.0.1", 0), answer_without_tls) as plain:
        threading.Thread(target=plain.serve_forever, daemon=True).start()
        for level in "info", "debug":
            said = cluster.run(cluster.tool("dsn"), "submit", "--text", "x", "--log-level", level, "--transactions-url",
                               f"https://127.0.0.1:{plain.server_address[1]}", code=1).stderr
            logged = said.splitlines()[:-1]
            check(all(" DEBUG " in line for line in logged), f"a line in gRPC's own format: {said}")
            check(any(" grpc: " in line for line in logged) == (level == "debug" and core <= 40), f"{level}: {said}")
        plain.shutdown()
    step("--log-level debug shows gRPC's errors")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    other_kinds_stay(cluster)
    edited_proposal_is_signed(cluster)
    each_address_gets_its_host(cluster)
    kernels_can_start(cluster)
    grpc_errors_are_in_the_debug_log(cluster)
    with socket.socket() as closed:  # bound, and not listening
        closed.bind(("127.0.0.1", 0))
        wrong_flags_are_no_outage(cluster, f"http://127.0.0.1:{closed.getsockname()[1]}")


if __name__ == "__main__":
    main(__doc__, test)
