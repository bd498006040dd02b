#!/usr/bin/env python3
"""Members that run from node.json serve only admitted keys, over TLS that the committee file vouches for. Every kind of
client follows them without a URL, also after a new network key, and says who refuses it. The same holds with a token
for each member and a certificate authority. A node refuses to start with a port that strangers could use."""

import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.cluster.node.access import Files
from tests.lib.harness import EXPORT, HTTP, ROOT, TRANSACTIONS, check, free_port_base, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.web import ask, send

PRIME = 2**255 - 19


def token_by_specification(seed, client_key, network_key):
    """docs/spec/network.md, with the ladder of RFC 7748."""
    scalar = int.from_bytes(hashlib.sha512(seed).digest()[:32], "little") & (2**254 - 8) | 2**254
    y = int.from_bytes(network_key, "little") % 2**255
    u = (1 + y) * pow(1 - y, -1, PRIME) % PRIME
    points = [(1, 0), (u, 1)]
    for bit in (scalar >> place & 1 for place in range(254, -1, -1)):
        (x, z), (other_x, other_z) = points[bit], points[1 - bit]
        plus, minus = (x + z) ** 2, (x - z) ** 2
        points[bit] = plus * minus % PRIME, (plus - minus) * (plus + 121665 * (plus - minus)) % PRIME
        points[1 - bit] = 4 * (x * other_x - z * other_z) ** 2 % PRIME, 4 * u * (x * other_z - z * other_x) ** 2 % PRIME
    shared = (points[0][0] * pow(points[0][1], -1, PRIME) % PRIME).to_bytes(32, "little")
    return hashlib.blake2b(b"DSN admitted client 1" + client_key + network_key + shared, digest_size=32).hexdigest()


class Network(LivingCluster):
    def __init__(self, directory, build):
        super().__init__(directory, build, count=4)
        self.key = directory / "operator.key"
        self.public_key = self.dsn("keygen", "--output", self.key).stdout.strip()
        self.make_committee("--admit", f"operator={self.public_key}")
        self.credentials = "--committee", self.committee, "--client-key", self.key

    def node_arguments(self, n, *flags):
        return [self.build / "consensus/node/dsn-node", "--config", self.home(n) / "node.json", *flags]

    def dsn(self, *arguments, code=0):
        return self.run(self.tool("dsn"), *arguments, code=code)

    def insist(self, *arguments):
        return self.run_until(lambda done: done.returncode == 0, self.tool("dsn"), *arguments).stdout

    def admit(self, n, *words):
        reads = self.nodes[n].log.read_text().count("access: read")
        self.dsn("committee", "admit", "--dir", self.home(n), *words)
        until(lambda: self.nodes[n].log.read_text().count("access: read") > reads, 30, f"node {n} reads the file")

    def secure_url(self, n, service):
        return self.url(n, service).replace("http:", "https:")


class Server:
    """A sequencer with a mock rollup, or an observer."""

    def __init__(self, network, name, *flags):
        port = free_port_base(2)
        self.name, self.url = name, f"http://127.0.0.1:{port}"
        self.process = network.spawn(
            network.observer_command(network.new_file("archive", ""), port, *flags) if name == "observer" else
            [network.build / "sequencer/dsn-sequencer", "--committee", network.committee, "--mock-rollup",
             "--rpc-port", port, *flags], network.new_file(name, "").name)
        until(lambda: ask(self.url + "/readyz")[0] == 200, 60, self.process.tail)

    def submit(self, text):
        return ask(self.url + "/v1/transactions", text.encode())

    def expect_taken(self, text):
        until(lambda: self.submit(text)[0] == 200, 30, lambda: f"{self.submit(text)}: {self.process.tail()}")

    def expect_refusing(self, count):
        line = f"\ndsn_{self.name}_refusing_members {count}\n"
        until(lambda: line in ask(self.url + "/metrics")[1], 60, lambda: f"{line}{self.process.tail()}")


def folders_keep_their_format(network):
    """The key is the first of RFC 8032's examples."""
    home, key = network.directory / "golden", "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a"
    network.dsn("committee", "join", "--name", "a", "--host", "127.0.0.1", "--dir", home, "--admit", f"operator={key}",
                "--rollup-node-url", "http://127.0.0.1:8942", "--committee", network.committee)
    for name, golden in ("node.json", "node_settings_v1.json"), ("admitted", "admitted_v1.txt"):
        check((home / name).read_text() == (ROOT / "tests/golden" / golden).read_text(), (home / name).read_text())
    for words in ("second", key), ("second", key[2:]), ("operator", key, "write"), ("--revoke", "nobody"), ("a b", key):
        network.dsn("committee", "admit", "--dir", home, *words, code=2)
    check((home / "admitted").read_text() == (ROOT / "tests/golden/admitted_v1.txt").read_text(), "a refusal wrote")
    network.dsn("committee", "admit", "--dir", network.directory, "operator", key, code=2)
    (home / "admitted").write_text("")
    keys = [network.dsn("keygen", "--output", home / f"{n}.key").stdout.strip() for n in range(8)]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda one: network.dsn("committee", "admit", "--dir", home, one[:8], one), keys))
    check(all(one in (home / "admitted").read_text() for one in keys), "commands at once lose a change")
    (home / "admitted").write_text(f"pasted\u00a0{key}\u00a0read\n", encoding="utf-8")
    network.dsn("committee", "admit", "--dir", home, "--revoke", "pasted")
    check(key not in (home / "admitted").read_text(), "a line with no-break spaces stays")


def keys_serve_one_network(network):
    home, golden = network.directory / "rehearsed", (ROOT / "tests/golden/bound_to_v1.txt").read_text()
    network.dsn("committee", "join", "--name", "a", "--host", "127.0.0.1", "--dir", home)
    for name, code in ("rehearsal", 0), ("real", 2):
        path = network.directory / f"{name}.json"
        network.dsn("committee", "propose", home / "member.json", "--output", path)
        (home / "committee.json").unlink(missing_ok=True)
        done = network.dsn("committee", "check", "--dir", home, path, code=code)
    check("these keys are of another network" in done.stderr, done.stderr)
    check(re.sub("[0-9a-f]{64}", "ab" * 32, (home / "bound-to").read_text()) == golden, "the format of bound-to")


def strangers_are_refused(network):
    other = network.directory / "stranger.key"
    network.dsn("keygen", "--output", other)
    stranger = "--committee", network.committee, "--client-key", other
    network.dsn("submit", "--text", "junk", "--transactions-url", network.url(1, TRANSACTIONS), code=1)
    network.run_until(lambda done: done.returncode == 1 and "token" in done.stderr,
                      network.tool("dsn"), "submit", "--text", "junk", *stranger)
    network.run_until(lambda done: done.stdout.count("does not admit") == 4, network.tool("dsn"), "status", *stranger)
    check(all(network.value(n, "submissions")["accepted"] == 0 for n in range(1, 5)), "a stranger's junk was taken")
    step("a stranger can neither submit nor read")


def a_token_is_for_one_member(network):
    members = json.loads(network.committee.read_text())["authorities"]
    seed, key = bytes.fromhex(network.key.read_text()), bytes.fromhex(network.public_key)
    tokens = [token_by_specification(seed, key, bytes.fromhex(member["network_key"])) for member in members]

    def status(n, trusted, token):
        authority = network.insist("committee", "ca", "--committee", network.committee, f"node-{trusted}")
        strict = ssl.create_default_context(cadata=authority)
        strict.verify_flags |= ssl.VERIFY_X509_STRICT
        return send(network.secure_url(n, EXPORT) + "/status", headers={"Authorization": f"Bearer {token}"}, tls=strict)

    check(json.loads(status(1, 1, tokens[0]).body)["name"] == "node-1", "the specification's token")
    check(status(2, 2, tokens[0]).status == 401, "one member's token works at another")
    check(b"CERTIFICATE_VERIFY_FAILED" in status(2, 1, tokens[1]).body, "one member can pose as another")
    step("another TLS client gets in with the specification's token, and only at its member")


def tools_follow(network, text):
    receipt = json.loads(network.insist("submit", "--text", text, *network.credentials))
    network.run_until(lambda done: done.stdout.count(" yes ") == 4, network.tool("dsn"), "status", *network.credentials)
    network.run(network.tool("dsn-spammer"), "--count", 4, "--sleep", 1, *network.credentials)
    network.run(network.tool("dsn-listener"), "--count", 1, *network.credentials)
    network.insist("snapshot", "export", "--output", network.new_file("snapshot", ""), *network.credentials)
    probe = network.run("env", "PROBE_ONCE=1", f"PROBE_KEY={network.key}",
                        network.build / "tests/clients_c/libdsn_probe", network.committee, "submit", text, "", 120_000,
                        seconds=180)
    check(probe.stdout.split()[1] == "0", f"libdsn: {probe.stdout}; before it {receipt}")
    step("dsn, the spammer, the listener and libdsn need only the committee file and the key")


def refusals_show(network, sequencer, observer):
    for n in 2, 3, 4:
        network.admit(n, "operator", network.public_key, "read")
    sequencer.expect_refusing(3)
    observer.expect_refusing(0)
    check(f"{network.secure_url(2, TRANSACTIONS)} does not admit the key {network.public_key} to submit"
          in sequencer.process.log.read_text(), sequencer.process.tail())
    sequencer.expect_taken("one member is enough")
    reader = network.spawn([network.tool("dsn-listener"), *network.credentials, "--export-url",
                            network.secure_url(1, EXPORT)], "revoked")
    until(lambda: "Received" in reader.log.read_text(), 30, reader.tail)
    network.admit(1, "--revoke", "operator")
    until(lambda: "an admitted key" in reader.log.read_text(), 30, lambda: f"the open stream ends: {reader.tail()}")
    reader.kill()
    for server in sequencer, observer:
        code, text = server.submit("nobody admits it")
        check(code == 503 and "bad_transaction" not in text, f"{server.name}: {code}: {text}")
    network.admit(1, "operator", network.public_key)
    step("a refused key is logged and counted, and is never the user's fault")


def a_revoked_submission_is_uncertain(network):
    """A refusal would send it to another member, although this one has taken it."""
    def taken():
        return network.status(1)["submissions"]["accepted"]

    before = taken()
    for n in 3, 4:
        network.nodes[n].signal(signal.SIGSTOP)
    sender = network.spawn([network.tool("dsn"), "submit", "--text", "cut", "--timeout", "5m", *network.credentials,
                            "--transactions-url", network.secure_url(1, TRANSACTIONS)], "cut")
    until(lambda: taken() > before, 30, sender.tail)
    network.admit(1, "--revoke", "operator")
    until(lambda: not sender.is_alive(), 60, sender.tail)
    check("revoked during this call" in sender.log.read_text(), sender.tail())
    for n in 3, 4:
        network.nodes[n].signal(signal.SIGCONT)
    network.admit(1, "operator", network.public_key)


def new_keys_are_followed(network, sequencer, observer):
    """Only member 1 takes submissions now."""
    network.rekey(1)
    for server in sequencer, observer:
        server.expect_taken(f"after a new key, {server.name}")
    until(lambda: all(member["up"] for member in json.loads(ask(observer.url + "/v1/status")[1])["members"]), 30,
          lambda: ask(observer.url + "/v1/status")[1])
    done = network.dsn("doctor", "--config", network.home(1) / "node.json", code=None)
    check(done.stdout.count("can be reached, version") == 3, done.stdout)
    tools_follow(network, "later")


def a_removed_member_keeps_its_identity(network):
    """Member 1 has replaced its keys, so its last one is not that of node.json."""
    first = shutil.copy(network.committee, network.directory / "first.json")
    authority = network.insist("committee", "ca", "--committee", first, "node-1")
    network.change(remove=[1])
    network.kill9(1)
    network.start(1)
    until(lambda: send(network.secure_url(1, EXPORT) + "/status",
                       tls=ssl.create_default_context(cadata=authority)).status == 401, 30, network.nodes[1].tail)
    step("a removed member still shows its last network key after a restart")


def tokens_and_authorities(network, files):
    """Each member has a certificate and a token of its own. Member 4 admits the key too."""
    lines = ""
    network.terminate(1, 2, 3, 4)
    for n in range(1, 5):
        token = f"the-token-of-member-{n}"
        lines += f"node-{n} {token}\n"
        network.start(n, "--admitted", "" if n < 4 else network.home(n) / "admitted",
                      "--accepted-tokens", files.write(f"tokens-{n}", f"operator {token} read submit\n"),
                      "--tls-certificate", files.path("1.pem"), "--tls-key", files.path("1.key"))
    flags = "--tls-ca", files.path("1.pem"), "--committee", network.committee
    network.run_until(lambda done: done.stdout.count(" yes ") == 4, network.tool("dsn"), "status", *flags,
                      "--token-file", files.write("own-tokens", lines))
    network.run_until(lambda done: done.stdout.count(" yes ") == 1, network.tool("dsn"), "status", *network.credentials)
    Server(network, "sequencer", "--client-key", network.key).expect_refusing(3)
    sequencer = Server(network, "sequencer", *flags, "--node-token-file",
                       files.write("two-tokens", lines.replace("member-1", "member-2").replace("member-3", "member-2")))
    sequencer.expect_refusing(2)
    network.kill9(2)
    sequencer.expect_taken("with a token for each member")
    network.start(2, "--admitted", "")
    Server(network, "sequencer", "--client-key", network.key).expect_refusing(3)
    network.kill9(2)

    config = network.save({"tls_certificate": str(files.path("1.pem")), "tls_key": str(files.path("1.key")),
                           "http_listen": f"0.0.0.0:{network.port(3, HTTP)}", "committee": str(network.committee),
                           "key": str(network.home(3) / "key"), "network_key": str(network.home(3) / "network-key"),
                           "data_dir": str(network.data(3))})
    network.run_until(lambda done: re.search("the node runs on them.*code 401", done.stdout), network.tool("dsn"),
                      "doctor", "--config", config, "--tls-ca", files.path("1.pem"))
    done = network.dsn("doctor", "--config", config, code=None)
    check(not any(line.startswith("ok") and "not shown" in line for line in done.stdout.splitlines()), done.stdout)
    done = network.dsn("upgrade", "status", "--rollup-node-url", sequencer.url, "--tls-ca", files.path("1.pem"), code=1)
    check("SSL" not in done.stderr, f"--tls-ca makes TLS of an http URL: {done.stderr}")
    step("tokens and certificates work without URLs, also beside admitted keys")


def open_ports_are_explicit(network, files):
    """No node starts here, so nothing listens outside loopback."""
    home = network.directory / "far"
    network.dsn("committee", "new", "--nodes", 1, "--dir", home, "--host", "192.0.2.1")
    check((home / "node-1.offline-key").exists() and not list((home / "node-1").glob("offline*")), "the offline key")
    shutil.move(home / "node-1", home / "moved")
    node = network.build / "consensus/node/dsn-node", "--config", home / "moved/node.json"
    tokens = "--accepted-tokens", files.write("tokens", "a the-token-of-a-member read submit\n")
    behind_proxy = "--export-listen", "127.0.0.1:0", "--transactions-listen", "127.0.0.1:0"
    for flags, said in (((), "transactions port 192.0.2.1:64012 is not on loopback, and has no access control"),
                        (behind_proxy, "has no access control"), (tokens, "has no TLS"),
                        (("--open-ports", "transactions"), "--open-ports export"),
                        ((*tokens, "--open-ports", "export,transactions"), "despite --accepted-tokens"),
                        (("--open-ports", "all"), "expected export or transactions")):
        done = network.run(*node, "--admitted=", *flags, code=2)
        check(said in done.stderr, f"{flags}: {done.stderr}")
    remedy = "or --retain-for none if"
    check(remedy in network.run(*node, "--no-grpc-proxy", code=2).stderr, "a node without a rollup node")
    join = "committee", "join", "--name", "a", "--host", "192.0.2.1", "--dir", home / "a"
    check(remedy in network.dsn(*join, code=2).stderr and not (home / "a").exists(), "join without a rollup node")
    network.dsn(*join, "--retain-for", "none", "--committee", home / "committee.json")
    said = network.run(node[0], "--config", home / "a/node.json", "--no-grpc-proxy", code=2).stderr
    check("no store here" in said, said)
    files.write("haproxy", "#!/bin/sh\nexit 1\n", 0o700)
    done = network.run("env", f"PATH={network.directory}", *node, code=2)
    check("haproxy is not installed" in done.stderr, done.stderr)
    done = network.dsn("status", "--committee", home / "committee.json",
                       "--token-file", files.write("token", "the-token-of-a-member\n"), code=2)
    check("the token is for no member" in done.stderr, done.stderr)
    step("a port outside loopback needs admission, TLS and the proxy, or --open-ports")


def test(args, directory, clusters):
    check(shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin"), "haproxy is not installed")
    network = Network(directory, args.build)
    clusters.append(network)
    files = Files(network)
    open_ports_are_explicit(network, files)
    folders_keep_their_format(network)
    keys_serve_one_network(network)
    network.start_all("--init")
    strangers_are_refused(network)
    a_token_is_for_one_member(network)
    tools_follow(network, "first")
    key = "--client-key", network.key
    servers = (Server(network, "sequencer", *key, "--own-node-url", network.secure_url(1, EXPORT)),
               Server(network, "observer", *key))
    refusals_show(network, *servers)
    a_revoked_submission_is_uncertain(network)
    new_keys_are_followed(network, *servers)
    for server in servers:
        server.process.kill()
    tokens_and_authorities(network, files)
    network.kill9(1, 3, 4)
    network.start_all()
    a_removed_member_keeps_its_identity(network)


if __name__ == "__main__":
    main(__doc__, test)
