#!/usr/bin/env python3
"""Wrong configuration: one line on stderr that names the file and the field, exit code 2 (1 when the
machine is what refuses), and nothing on disk is changed."""

import hashlib
import json
import pathlib
import re
import shutil
import signal
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import (EXPORT, HTTP, PRIMARY, ROOT, TRANSACTIONS, WORKER, Cluster, check, main, step,
                                       until)

LISTEN = {PRIMARY: "primary_listen", EXPORT: "export_listen", TRANSACTIONS: "transactions_listen",
          WORKER: "worker_listen", HTTP: "http_listen"}


def fingerprint(directory, without=("lock", ".log")):
    """Names, modes and contents of all files below a directory. RocksDB's own log is written by every
    opening and says nothing."""
    result = {}
    for path in sorted(directory.rglob("*")):
        if path.is_file() and not path.name.endswith(without) and not path.name.startswith("LOG"):
            result[str(path)] = (path.stat().st_mode, hashlib.sha256(path.read_bytes()).hexdigest())
    return result


class Refusals:
    """Runs programs that must refuse, over a directory that must stay as it is."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.count = 0

    def expect(self, what, arguments, fragments, code=2, changes=False):
        before = fingerprint(self.cluster.directory)
        done = self.cluster.run(*arguments, code=code)
        # The cases replace a good flag by repeating it.
        lines = [line for line in done.stderr.splitlines() if "given more than once" not in line]
        check(len(lines) == 1, f"{what}: {len(lines)} lines: {done.stderr!r}")
        for fragment in fragments:
            check(str(fragment) in lines[0], f"{what}: {lines[0]!r} does not name {fragment}")
        check(done.stdout == "", f"{what}: data on stdout: {done.stdout!r}")
        after = fingerprint(self.cluster.directory)
        changed = {name for name in before | after if before.get(name) != after.get(name)}
        check(changes or not changed, f"{what}: changed {changed}")
        self.count += 1
        step(lines[0].replace(str(self.cluster.directory), "DIR"))


def wrong_keys(cluster, refusals):
    home, other = cluster.home(1), cluster.home(2)
    missing = home / "no-such-key"
    refusals.expect("missing key file", cluster.node_arguments(1, "--init", "--key", missing), ["--key", missing])
    refusals.expect("missing network key", cluster.node_arguments(1, "--init", "--network-key", missing),
                    ["--network-key", missing])
    refusals.expect("key of another member", cluster.node_arguments(1, "--init", "--key", other / "key"),
                    ["--key", other / "key", "--id"])
    refusals.expect("network key of another", cluster.node_arguments(1, "--init", "--network-key", other / "network-key"),
                    ["--network-key", other / "network-key", "authorities[0]"])
    refusals.expect("network key as key", cluster.node_arguments(1, "--init", "--key", home / "network-key"),
                    ["--key", home / "network-key", cluster.committee])
    readable = home / "readable"
    shutil.copy(home / "key", readable)
    readable.chmod(0o644)
    refusals.expect("key that all may read", cluster.node_arguments(1, "--init", "--key", readable),
                    ["--key", readable, "644"])
    short = home / "short"
    short.write_text("abcd\n")
    short.chmod(0o600)
    refusals.expect("half a key", cluster.node_arguments(1, "--init", "--key", short), ["--key", short])
    refusals.expect("a key is never overwritten", [cluster.tool("dsn"), "keygen", "--output", home / "key"],
                    [home / "key"])
    refusals.expect("nor a committee", [cluster.tool("dsn"), "committee", "new", "--dir", cluster.directory],
                    [cluster.directory])


def changed_committee(cluster, name, change):
    content = json.loads(cluster.committee.read_text())
    change(content)
    path = cluster.directory / f"{name}.json"
    path.write_text(json.dumps(content))
    return path


def wrong_committees(cluster, refusals):
    def refused(what, path, fragments):
        refusals.expect(what, cluster.node_arguments(1, "--init", "--committee", path), [path, *fragments])

    refused("missing committee", cluster.directory / "none.json", [])
    bad = cluster.directory / "bad.json"
    bad.write_text(cluster.committee.read_text().replace('"epoch"', 'epoch', 1))
    refused("bad JSON", bad, ["bad.json:"])

    def set_member(field, value):
        return lambda content: content["authorities"][1].__setitem__(field, value)

    refused("unknown field", changed_committee(cluster, "unknown", set_member("stakes", 1)), ["authorities[1]", "stakes"])
    refused("stake 0", changed_committee(cluster, "stake", set_member("stake", 0)), ["authorities[1]", "stake"])
    refused("bad key", changed_committee(cluster, "key", set_member("key", "00")), ["authorities[1]", "key"])
    refused("bad address", changed_committee(cluster, "address", set_member("primary_address", "nowhere")),
            ["authorities[1]", "primary_address"])
    refused("missing field", changed_committee(cluster, "missing", lambda c: c["authorities"][1].pop("network_key")),
            ["authorities[1]", "network_key"])

    def same_key(content):
        content["authorities"][1]["key"] = content["authorities"][0]["key"]
    refused("two members with one key", changed_committee(cluster, "twice", same_key), ["authorities[1]", "key"])


def wrong_settings(cluster, refusals):
    config = cluster.directory / "node.json"
    for what, text, fragment in (("unknown field", '{"comittee": "x"}', "comittee"), ("bad JSON", "{", "node.json:"),
                                 ("wrong unit", '{"idle_delay": "5"}', "idle_delay"),
                                 ("wrong type", '{"init": "yes"}', "init")):
        config.write_text(text)
        refusals.expect(what, cluster.node_arguments(1, "--config", config), [config, fragment])
    for flag, value in (("--batch-size", "1TiB"), ("--sync", "never"), ("--link-delay", "9:1"), ("--id", "x")):
        refusals.expect(f"{flag} {value}", cluster.node_arguments(1, "--init", flag, value), [flag])
    refusals.expect("--init and --rejoin", cluster.node_arguments(1, "--init", "--rejoin"), ["--init", "--rejoin"])
    refusals.expect("unknown flag", cluster.node_arguments(1, "--inti"), ["--inti"])


def wrong_access(cluster, refusals):
    """Files that say who may use the ports."""
    def write(name, text, mode=0o600):
        path = cluster.directory / name
        path.touch()
        path.chmod(mode)
        path.write_text(text)
        return path

    def refused(what, flags, fragments):
        refusals.expect(what, cluster.node_arguments(1, "--init", *flags), fragments)

    certificate, key, other = cluster.directory / "tls.pem", cluster.directory / "tls.key", cluster.directory / "other.key"
    make = cluster.build / "tests/lib/make_certificate"
    cluster.run(make, cluster.directory / "other.pem", other, "IP:127.0.0.1")
    cluster.run(make, certificate, key, "IP:127.0.0.1")
    refused("a certificate without a key", ["--tls-certificate", certificate], ["--tls-certificate", "--tls-key"])
    refused("a key without a certificate", ["--tls-key", key], ["--tls-certificate", "--tls-key"])
    pair = ["--tls-certificate", certificate, "--tls-key"]
    refused("no key there", [*pair, cluster.directory / "none"], ["--tls-certificate", "none"])
    refused("another certificate's key", [*pair, other], ["--tls-certificate", other])
    refused("no certificate in it", ["--tls-certificate", key, "--tls-key", key], ["--tls-certificate", key])
    key.chmod(0o644)
    refused("a key that others may read", [*pair, key], ["--tls-certificate", key, "644"])
    token = "a-token-0123456789"
    refused("no token", ["--accepted-tokens", write("tokens", "# none\n")], ["--accepted-tokens", "tokens"])
    refused("a right that is none", ["--accepted-tokens", write("tokens", f"\nx {token} write\n")], ["--accepted-tokens", "tokens:2"])
    refused("tokens that others may read", ["--accepted-tokens", write("tokens", f"x {token} read\n", 0o604)],
            ["--accepted-tokens", "tokens", "604"])
    refused("no key", ["--allow-file", write("allow", "\n")], ["--allow-file", "allow"])
    refused("half a key", ["--allow-file", write("allow", "x 12ab\n")], ["--allow-file", "allow:1"])
    refused("limits of keys without keys", ["--limit-key-tps", 5], ["--limit-key-tps", "--allow-file"])
    refused("an endless life", ["--envelope-life", "2h"], ["--envelope-life"])
    sequencer = [cluster.build / "sequencer/dsn-sequencer", "--mock-consensus", "--mock-rollup"]
    refusals.expect("sequencer: a certificate without a key", [*sequencer, "--tls-certificate", certificate],
                    ["--tls-certificate", "--tls-key"])
    refusals.expect("sequencer: no token to show", [*sequencer, "--node-token-file", cluster.directory / "none"],
                    ["--node-token-file", "none"])
    spammer = [cluster.tool("dsn-spammer"), "--count", 1]
    refusals.expect("spammer: no network", [*spammer, "--sign-key", cluster.home(1) / "key"], ["--sign-key", "--committee"])
    refusals.expect("spammer: tokens that others may read", [*spammer, "--token-file", write("tokens", f"{token}\n", 0o644)],
                    ["--token-file", "644"])
    refusals.expect("listener: no such roots", [cluster.tool("dsn-listener"), "--tls-ca", cluster.directory / "none"],
                    ["--tls-ca", "none"])


def wrong_directories(cluster, other, refusals):
    data = cluster.data(1)
    refusals.expect("missing store", cluster.node_arguments(1), [data, "--init", "--rejoin"])
    cluster.start(1, "--init")
    until(lambda: cluster.get(1, "/healthz")[0] == 200, 20, lambda: f"node 1 runs: {cluster.nodes[1].tail()}")
    refusals.expect("a directory in use", cluster.node_arguments(1), [data], changes=True, code=1)
    check(cluster.nodes[1].is_alive(), "the node whose directory it is has ended")
    cluster.terminate(1)
    refusals.expect("--init over a store", cluster.node_arguments(1, "--init"), [data, "--init"])
    refusals.expect("store of another member", [*cluster.node_arguments(2), "--data-dir", data], [data, "member"])
    refusals.expect("store of another committee", [*other.node_arguments(1), "--data-dir", data], [data, "committee"])
    for service, field in LISTEN.items():
        with socket.socket() as taken:
            taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            taken.bind(("127.0.0.1", cluster.port(1, service)))
            taken.listen()
            refusals.expect(f"{field} in use", cluster.node_arguments(1), [field, cluster.port(1, service)], code=1,
                            changes=True)
    cluster.run(cluster.build / "tests/cluster/newer_schema", data)
    refusals.expect("newer schema", cluster.node_arguments(1), [data, "newer"])


def names_that_do_not_resolve(cluster, refusals):
    """Members that gave up their names are members that are down: the node starts. Without a name of its own
    it cannot listen, which may be over when the machine has booted: exit code 1."""
    def gone(members):
        def change(content):
            for i in members:
                for field in ("primary_address", "worker_address"):
                    port = content["authorities"][i][field].rpartition(":")[2]
                    content["authorities"][i][field] = f"node-{i + 1}.gone.invalid:{port}"
        return change

    others = cluster.node_arguments(1, "--init", "--committee", changed_committee(cluster, "gone", gone(range(1, 7))))
    node = cluster.spawn([*others, "--data-dir", cluster.directory / "gone"], "gone")
    until(lambda: cluster.get(1, "/healthz")[0] == 200, 30, lambda: f"node 1 runs: {node.tail()}")
    until(lambda: "cannot resolve node-4.gone.invalid" in node.log.read_text(), 30, lambda: f"it says so: {node.tail()}")
    check("is node-1, member 1 of 7 of committee" in node.log.read_text(), f"it says who it is: {node.log.read_text()}")
    node.signal(signal.SIGTERM)
    check(node.wait(20) == 0, f"it ended badly: {node.tail()}")
    own = cluster.node_arguments(1, "--committee", changed_committee(cluster, "own", gone([0])),
                                 "--retain-for", "none")
    refusals.expect("own name", own, ["primary_listen", "node-1.gone.invalid"], code=1)


def words_of_new_users(cluster, refusals):
    dsn = cluster.tool("dsn")
    for words in (["--version"], ["-h"], ["committee", "--help"]):
        done = cluster.run(dsn, *words)
        check("dsn" in done.stdout and not done.stderr, f"dsn {words}: {done.stdout!r} {done.stderr!r}")
    refusals.expect("five stakes for four", [dsn, "committee", "new", "--nodes", 4, "--stakes", "1,2,3,4,5", "--dir",
                                            cluster.directory / "four"], ["--stakes", "5 stakes for 4 nodes"])
    refusals.expect("no such command of committee", [dsn, "committee", "mix"], ["dsn committee: mix"])
    refusals.expect("a host with a port", [dsn, "committee", "join", "--name", "x", "--host", "x.example:4000", "--dir",
                                           cluster.directory / "joins"], ["--host: x.example:4000", "without port"])
    crafted = cluster.directory / "change.json"  # its publisher is an account of a kind that there is none of
    crafted.write_text(json.dumps({"rollup": "sr1MNKzmAdeBah7FYiBWKEvGKqTAmZJVYnXD", "signatures": {},
                                   "body": "ffff0000" "02" "01" + "c8" * 21 + "01" * 32 + "00" * 20}))
    refusals.expect("a change with a strange publisher", [dsn, "settings", "sign", "--committee", cluster.committee, "--key",
                                                          cluster.home(1) / "key", crafted], [crafted, "expected a file of"])
    refusals.expect("few descriptors", ["prlimit", "--nofile=128:128", *cluster.node_arguments(1, "--init")],
                    ["128 files", "ulimit -n"], code=1)
    refusals.expect("a file for a directory", cluster.node_arguments(1, "--init", "--data-dir", cluster.committee),
                    [cluster.committee, "not a directory"], code=1)


def one_key_twice(cluster):
    """Two nodes with one key, each with a store of its own: whoever was there first goes on, and the other is
    told why nobody speaks with it. Member 1 dials all others, so both come through to them."""
    shutil.rmtree(cluster.data(1))
    cluster.start_all("--init")
    ports = Cluster(cluster.directory, cluster.build)
    listen = [part for service, field in LISTEN.items()
              for part in (f"--{field.replace('_', '-')}", f"127.0.0.1:{ports.port(1, service)}")]
    follower = cluster.verify(2)
    load = cluster.submit([1, 2, 3], "twin", "--interval", "20ms")
    load.reach(5)
    twin = cluster.spawn([*cluster.node_arguments(1, "--init", *listen), "--data-dir", cluster.directory / "twin"],
                         "twin")
    for node in range(2, 8):
        until(lambda name=f"node-{node} control": f"{name}: another node with our network key" in twin.log.read_text(), 60,
              lambda: f"the twin is told by each member: {twin.tail()}")
    load.reach(len(load.acknowledged) + 20)
    check(cluster.nodes[1].is_alive(), f"the first node goes on: {cluster.nodes[1].tail()}")
    check("refused another connection with its key" in cluster.nodes[2].log.read_text(), "the others name the member")
    twin.signal(signal.SIGTERM)
    check(twin.wait(20) == 0, f"the twin ended badly: {twin.tail()}")
    follower.reach(load.stop()[-1].index)
    follower.stop()
    step("two nodes with one key: the first goes on")


def clients_of_another(cluster):
    """What a client says that came with the wrong settings."""
    envelope = ["--committee", cluster.committee, "--sign-key", cluster.home(2) / "key"]
    done = cluster.run(cluster.tool("dsn"), "submit", "--transactions-url", cluster.url(1, TRANSACTIONS), "--text", "x", *envelope,
                       code=1)
    check("keeps no list of submitters" in done.stderr, f"an envelope that nobody opens: {done.stderr}")
    done = cluster.run(cluster.tool("dsn-listener"), "--export-url", cluster.url(0, EXPORT), "--duration", "300ms", code=1)
    check("refused" in done.stderr, f"a listener of nobody: {done.stderr}")


def unknown_variables(cluster: Cluster) -> None:
    """A DSN_ variable of no program gets a warning. Those in the flag tables of other programs get none."""
    def stderr_with(*variables: str) -> str:
        return cluster.run("env", *variables, cluster.tool("dsn-listener"), "--no-such-flag", code=2).stderr

    text = stderr_with("DSN_TOKENS_FILE=secret")
    check("DSN_TOKENS_FILE: unknown variable" in text and "DSN_TOKEN_FILE?" in text and "secret" not in text, text)
    done = cluster.run("env", "DSN_NOTHING=1", cluster.tool("dsn"), "keygen", "--output", cluster.directory / "spare-key")
    check("DSN_NOTHING: unknown variable" in done.stderr, f"a command that succeeds: {done.stderr}")
    tables = "".join((ROOT / page).read_text(encoding="utf-8") for page in ("docs/reference/flags.md", "docs/reference/local-rollup.md"))
    overview = cluster.run(cluster.tool("dsn"), "--help").stdout
    for command in re.findall(r"^  ([a-z][a-z -]*[a-z]) {2,}", overview, re.MULTILINE):
        tables += cluster.run(cluster.tool("dsn"), *command.split(), "--help-markdown").stdout
    names = {flag.replace("-", "_") for flag in re.findall(r"\| `--([\w-]+)` \|", tables)}
    check(len(names) > 100, f"the manual's tables have only {len(names)} settings")
    text = stderr_with(*(f"DSN_{name.upper()}=" for name in names | {"cache", "release_build"}))
    check("unknown variable" not in text, text)


def rollup_nodes_with_https(cluster: Cluster) -> None:
    """Each flag that names a rollup node takes an https URL, and the node then begins a TLS handshake."""
    for flag in ("--retain-for", "--bridge-node-url", "--rollup-node-url"):
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(60)
            url = f"https://127.0.0.1:{server.getsockname()[1]}/mainnet"
            node = cluster.spawn(cluster.node_arguments(1, "--init", "--data-dir", cluster.directory / flag[2:], flag, url),
                                 flag[2:] + "-node")
            with server.accept()[0] as connection:
                check(connection.recv(1) == b"\x16", f"{flag}: no TLS handshake")
        node.signal(signal.SIGTERM)
        check(node.wait(20) == 0, f"{flag}: {node.tail()}")


def changed_motion(cluster: Cluster) -> None:
    """With running members."""
    committee, motion = [cluster.tool("dsn"), "committee"], cluster.directory / "motion"
    cluster.run_until(lambda done: done.returncode == 0, *committee, "next", "--committee", cluster.committee,
                      "--commit-rule", "shoal", "--output", motion)
    motion.write_bytes(motion.read_bytes() + b"\n")
    done = cluster.run(*committee, "sign", "--committee", cluster.committee, "--offline-key",
                       cluster.home(1) / "offline-key", motion, code=2)
    check("binary" in done.stderr and "copy it again" in done.stderr, f"a motion with a newline: {done.stderr}")


def test(args, directory, clusters):
    cluster = Cluster(directory / "ours", args.build)
    other = Cluster(directory / "other", args.build)
    for each in (cluster, other):
        each.directory.mkdir()
        clusters.append(each)
        each.make_committee()
    refusals = Refusals(cluster)
    unknown_variables(cluster)
    rollup_nodes_with_https(other)
    wrong_keys(cluster, refusals)
    wrong_access(cluster, refusals)
    wrong_committees(cluster, refusals)
    wrong_settings(cluster, refusals)
    words_of_new_users(cluster, refusals)
    names_that_do_not_resolve(cluster, refusals)
    wrong_directories(cluster, other, refusals)
    step(f"{refusals.count} refusals, each in one line")
    one_key_twice(cluster)
    clients_of_another(cluster)
    changed_motion(cluster)


if __name__ == "__main__":
    main(__doc__, test)
