#!/usr/bin/env python3
"""Links and stores check their network, and Export names the tip.

One node runs. A second network has the same member, keys and addresses, as after a reset."""

import argparse
import hashlib
import http.server
import json
import pathlib
import sys
import tempfile
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.committee_record import committee_record
from tests.lib.harness import EXPORT, HTTP, ROOT, TRANSACTIONS, Cluster, Process, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.rollup_double import BLOCK
from tests.lib.web import is_listening

PREBLOCKS = 3
OTHER_ID = "0123456789abcdef" * 4
ADDRESS = "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf"
HEADER_BYTES, SEAL_BYTES = 84, 36


class Site(Cluster):
    def __init__(self, directory: pathlib.Path, build: pathlib.Path) -> None:
        super().__init__(directory, build, 1)
        self.make_committee()
        self.dsn = self.tool("dsn")
        self.id = json.loads(self.committee.read_text())["network"]
        self.other = directory / "other.json"
        self.other.write_text(self.committee.read_text().replace(self.id, OTHER_ID))

    def names_both(self, text: str) -> bool:
        return f"network {self.id[:16]}" in text and f"network {OTHER_ID[:16]}" in text

    def refuses(self, *arguments: object, code: int) -> None:
        done = self.run(*arguments, code=code, seconds=10)
        check(self.names_both(done.stdout + done.stderr), f"both networks are named: {done}")

    def logs_both(self, process: Process, topic: str) -> None:
        until(lambda: any(topic in line and self.names_both(line) for line in process.log.read_text().splitlines()), 10,
              lambda: f"{topic} names both networks: {process.tail()}")

    def export(self, endpoint: str, committee: pathlib.Path) -> pathlib.Path:
        path = pathlib.Path(self.new_file("snapshot", ""))
        self.run(self.dsn, "snapshot", "export", "--export-url", endpoint, "--committee", committee, "--output", path)
        check(json.loads(self.run(self.dsn, "snapshot", "info", path).stdout)["last"] == PREBLOCKS, "all are written")
        return path


def tip(site: Site) -> None:
    """The tip is known without the members' HTTP ports."""
    far = site.directory / "far.json"
    far.write_text(site.committee.read_text().replace(f":{site.port(1, HTTP)}", f":{site.base + 9}"))
    whole = Observer(site, "whole", site.base, "--committee", far)
    late = Observer(site, "late", site.base + 2, "--committee", far, "--from-id", "tip")
    site.export(site.url(1, EXPORT), far)
    until(late.last, 10, late.process.tail)
    check(late.get("/v1/status")["archive"]["first"] == PREBLOCKS, "it begins at the tip")
    site.export(f"http://127.0.0.1:{whole.port + 1}", far)
    site.refuses(site.dsn, "snapshot", "export", "--export-url", f"http://127.0.0.1:{whole.port + 1}",
                 "--committee", site.other, code=1)
    whole.process.kill()
    late.process.kill()


def grpc(site: Site) -> None:
    """A node refuses submissions and readers of another network."""
    to_node = "--transactions-url", site.url(1, TRANSACTIONS), "--committee", site.other
    site.refuses(site.dsn, "submit", *to_node, "--text", "lost", code=1)
    for mode in (), ("--rate", 10):
        spammer = site.spawn([site.tool("dsn-spammer"), *to_node, *mode], f"spammer-{len(mode)}")
        site.logs_both(spammer, "the server")
        spammer.kill()
    site.refuses(site.tool("dsn-listener"), "--export-url", site.url(1, EXPORT), "--committee", site.other, code=1)
    misled = Observer(site, "misled", site.base, "--committee", site.other)
    code, answer = misled.ask("/v1/transactions", b"lost")
    check(code == 503 and site.names_both(str(answer)), f"through an observer: {code} {answer}")
    site.logs_both(misled.process, "the server")
    misled.process.kill()


def snapshot(site: Site) -> None:
    """A snapshot names its network and version, and must end with its seal."""
    path, archive = site.export(site.url(1, EXPORT), site.committee), site.directory / "imported"
    site.refuses(site.dsn, "snapshot", "import", "--committee", site.other, "--data-dir", archive, path, code=2)
    site.refuses(site.dsn, "verify", "--committee", site.other, path, code=2)
    check(not archive.exists(), "a refused import made an archive")
    data = path.read_bytes()
    header = b"DSNSAVED\2\0\0\0" + bytes.fromhex(site.id) + bytes(8) + bytes.fromhex(site.value(1, "committee"))
    check(data[:HEADER_BYTES] == header, "the format of the header")
    for damaged in data[:-SEAL_BYTES], data + data, data[:40], data[:20] + bytes([data[20] ^ 1]) + data[21:]:
        path.write_bytes(damaged)
        site.run(site.dsn, "snapshot", "info", path, code=1)
    path.write_bytes(data[:8] + b"\3" + data[9:])
    check("format version 3" in site.run(site.dsn, "snapshot", "info", path, code=2).stderr, "a later format is named")
    for version in 1, 2:
        golden = ROOT / f"tests/golden/snapshot_v{version}.bin"
        info = json.loads(site.run(site.dsn, "snapshot", "info", golden).stdout)
        check((info["version"], info["last"], info["sealed"]) == (version, 1, True), f"{golden}: {info}")
        site.run(site.dsn, "snapshot", "import", "--committee", ROOT / "tests/golden/snapshot_committee.json",
                 "--data-dir", site.new_file("archive", ""), golden)


def prefixed_hash(site: Site) -> None:
    """Hashes and keys may begin with 0x."""
    prefixed = site.directory / "prefixed.json"
    prefixed.write_text(site.committee.read_text().replace('key": "', 'key": "0x'))
    shown = [site.run(site.dsn, "committee", "show", path).stdout for path in (prefixed, site.committee)]
    check(shown[0] == shown[1], f"another committee: {shown}")
    site.run(site.dsn, "committee", "next", "--committee", site.committee, "--rollup", ADDRESS,
             "--kernel", f"0x{OTHER_ID}", "--output", site.directory / "motion")
    observer = Observer(site, "whole", site.base)
    until(lambda: observer.last() == PREBLOCKS, 10, observer.process.tail)
    digest = hashlib.blake2b(b"transaction 0", digest_size=32).hexdigest()
    for path in f"transactions/0x{digest}", f"transactions/0X{digest.upper()}/proof":
        observer.get(f"/v1/{path}")
    observer.get(f"/v1/preblocks/0x{observer.get('/v1/preblocks/1')['digest']}")
    observer.process.kill()


def rollup(site: Site) -> None:
    """Feeder, sequencer and dsn-rollup notice the rollup of another network."""
    for name, committee in ("own", site.committee), ("other", site.other):
        site.run(site.dsn, "kernel", "pack", "--kernel", site.build / "rollup-kernel/kernel.wasm",
                 "--committee", committee, "--output", site.directory / f"{name}.wasm")
    node = [site.build / "rollup-kernel/dsn-rollup", "--data-dir", site.directory / "rollup",
            "--rollup-address", ADDRESS, "--rpc-port", site.base + 4, "--block-time", "100ms", "--kernel"]
    foreign = site.spawn([*node, site.directory / "other.wasm"], "rollup")
    until(lambda: is_listening(site.base + 4), 60, foreign.tail)
    port, url = site.base + 5, f"http://127.0.0.1:{site.base + 4}"
    feeder = site.spawn(site.feeder_command(port, url, "--pages-dir", site.directory / "pages",
                                            "--data-dir", site.directory / "feeder"), "feeder")
    site.logs_both(feeder, "its progress is ignored")
    feeder.kill()
    site.refuses(*site.sequencer_command(port, url), code=1)
    foreign.kill()
    site.refuses(*node, site.directory / "own.wasm", code=2)


def mock(site: Site) -> None:
    """The history of a mock consensus names its network."""
    home = site.directory / "mock"
    command = [site.build / "sequencer/dsn-sequencer", "--mock-consensus", "--data-dir", home,
               "--rpc-port", site.base + 5, "--rollup-node-url", f"http://127.0.0.1:{site.base + 9}"]
    sequencer = site.spawn(command, "mock")
    until(lambda: is_listening(site.base + 5), 30, sequencer.tail)
    sequencer.kill()
    first = json.loads((home / "committee.json").read_text())["network"]
    (home / "preblocks.log").write_bytes(b"history")
    (home / "committee.json").unlink()
    check(f"belongs to network {first[:16]}" in site.run(*command, code=2, seconds=10).stderr, "it is named")


def bridge(site: Site) -> None:
    """A node reports no deposits of another network's rollup."""
    records = [committee_record(site.other)]

    class Rollup(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            answer = (records[-1] if "/authorities/" in self.path else 1 if self.path.endswith("/level")
                      else BLOCK if self.path.endswith("/hash") else f"{5:016x}")
            body = json.dumps(answer).encode()
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Rollup)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    site.terminate(1)
    site.start_all("--bridge-node-url", f"http://127.0.0.1:{server.server_port}")
    for topic in "bridge:", "backpressure:":
        site.logs_both(site.nodes[1], topic)
    check(site.value(1, "preblock_index") == PREBLOCKS, "a report, or a refused transaction, was ordered")
    records.append(committee_record(site.committee))
    until(lambda: site.value(1, "preblock_index") > PREBLOCKS, 30, "the deposits of its own rollup are ordered")


def signer(site: Site) -> None:
    """A signer uses a key for one network."""
    with tempfile.TemporaryDirectory() as sockets:  # their paths must be short
        flags = "--key", "", "--signer", f"{sockets}/socket"
        site.spawn([site.build / "consensus/signer/dsn-signer", "--key", site.home(1) / "key",
                    "--data-dir", site.directory / "signer", "--socket", flags[-1]], "signer")
        site.terminate(1)
        site.start_all(*flags)
        site.terminate(1)
        reset = "--init", "--committee", site.other, "--data-dir", site.directory / "reset"
        site.refuses(*site.node_arguments(1, *flags, *reset), code=2)


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    site = Site(directory, args.build)
    clusters.append(site)
    site.start_all("--init")
    for number in range(PREBLOCKS):
        site.run(site.dsn, "submit", "--transactions-url", site.url(1, TRANSACTIONS), "--committee", site.committee,
                 "--level", "committed", "--text", f"transaction {number}")
    until(lambda: site.value(1, "certified_index") == PREBLOCKS, 30, "all are certified")
    for part in tip, grpc, snapshot, prefixed_hash, rollup, mock, bridge, signer:
        if args.only in (None, part.__name__):
            part(site)
            step(part.__doc__)


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--only", help="the one part to run"))
