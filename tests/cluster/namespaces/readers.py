#!/usr/bin/env python3
"""The clients in Python, JavaScript and C submit, prove and follow in namespace 1, across handovers that retire the
keys. They detect a server that omits, reorders or swaps pre-blocks. What belongs to another namespace is refused."""

import hashlib
import http.server
import itertools
import json
import pathlib
import shutil
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib import package
from tests.lib.harness import EXPORT, ROOT, TRANSACTIONS, check, free_port_base, main, step, until
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer, reach
from tests.lib.stream import read_saved

import dsn  # isort: skip


def url(port):
    return f"http://127.0.0.1:{port}"


def hash_of(text):
    return hashlib.blake2b(text.encode(), digest_size=32).hexdigest()


def expect(said, words):
    check(words in str(said), f"expected {words!r}: {said}")


def python(cluster, port, ns, call, argument):
    """As reader.mjs."""
    network = dsn.Network(url(port), namespace=ns)
    try:
        if call == "submit":
            return network.submit(argument.encode()).preblock
        if call == "verify":
            known = pathlib.Path(f"{cluster.committee}.handovers").read_bytes()
            return network.verify(argument, cluster.committee.read_bytes(), known=known).preblock
        blocks = itertools.islice(network.follow(patience=0), argument)
        return [transaction.decode() for block in blocks for transaction in block.transactions]
    except (dsn.Error, dsn.ProofError) as error:
        return str(error)


def javascript(cluster, port, ns, *call):
    folder = package.javascript(cluster.build.resolve() / "tests/clients/namespaces")
    script = pathlib.Path(__file__).with_name("reader.mjs")
    return json.loads(cluster.run("node", script, folder, url(port), ns, cluster.committee, *call).stdout)


def probe(cluster, ns, *words):
    return ["env", f"PROBE_NAMESPACE={ns}", "PROBE_ONCE=1", cluster.build / "tests/clients_c/libdsn_probe",
            cluster.committee, *words]


def follow_in_c(cluster, ns, server):
    return cluster.spawn(probe(cluster, ns, "follow", 0, server), cluster.new_file("probe", "").name)


def await_words(process, words):
    until(lambda: words in process.log.read_text(), 30, lambda: f"{process.name} says {words!r}: {process.tail()}")


def delivered(process, awaited):
    """The transactions that libdsn has delivered when it prints these words."""
    await_words(process, awaited)
    process.kill()
    lines = [line.split() for line in process.log.read_text().splitlines() if line[0].isdigit()]
    return [bytes.fromhex(word).decode() for line in lines for word in line[2:]]


def tool(cluster, ns, *words, code=0):
    done = cluster.run(cluster.tool("dsn"), *words, "--committee", cluster.committee, "--namespace", ns, code=code)
    return done.stdout + done.stderr


def submit_with_each(cluster, observer):
    """{text: pre-block}. The other namespaces get transactions too."""
    sent = {}
    for client in python, javascript:
        text = f"{client.__name__}-{cluster.epoch}"
        sent[text] = client(cluster, observer.port, 1, "submit", text)
        check(isinstance(sent[text], int), f"{sent}")
    for ns in 0, 2, 2, 1:
        words = "submit", f"c-{ns}-{cluster.epoch}", cluster.url(4, TRANSACTIONS), 50000
        text, result, index, *rest = cluster.run(*probe(cluster, ns, *words)).stdout.split()
        check(result == "0", f"libdsn: {result} {rest}")
    reach(observer, int(index))
    return sent | {text: int(index)}


def check_proofs(cluster, observer, sent, receipt):
    for text in "python-1", list(sent)[-1]:
        for client in python, javascript:
            said = client(cluster, observer.port, 1, "verify", hash_of(text))
            check(said == sent[text], f"{client.__name__} proves {text}: {said}")
    proof = cluster.save(observer.get(f"/v1/transactions/{hash_of('python-1')}/proof"))
    for verifier in [cluster.tool("dsn"), "verify-proof"], [sys.executable, ROOT / "docs/verify_proof.py"]:
        command = *verifier, "--committee", cluster.committee, proof
        expect(cluster.run(*command, code=1).stderr, "of namespace 1; expected namespace 0")
        expect(cluster.run(*command, "--namespace", 1, code=1).stderr, "a retired committee signed it")
        cluster.run(*command, "--namespace", 1, "--observer-url", url(observer.port))
    expect(tool(cluster, 1, "verify-receipt", cluster.save(receipt)), f"in pre-block {receipt['index']}")
    expect(tool(cluster, 2, "verify-receipt", cluster.save(receipt), code=1), "of namespace 1; expected namespace 2")
    expect(tool(cluster, 2, "verify-receipt", cluster.save(dict(receipt, namespace=2)), code=1), "no member")
    step("proofs and receipts hold in their namespace only, and retired keys need the link")


def check_refusals(cluster, observer):
    for client, (ns, *call) in itertools.product((python, javascript), ((0, "submit", "stray"), (2, "follow", 1),
                                                                      (2, "verify", hash_of("stray")))):
        expect(client(cluster, observer.port, ns, *call), f"serves namespace 1; expected namespace {ns}")
    plain = Observer(cluster, "plain", free_port_base(2))
    for client, call in itertools.product((python, javascript), ("submit", "verify")):
        expect(client(cluster, plain.port, 1, call, hash_of("stray")), "serves namespace 0; expected namespace 1")
    plain.process.kill()
    said = cluster.run(*probe(cluster, 7, "submit", "stray", cluster.url(4, TRANSACTIONS), 50000)).stdout
    check(said.split()[1] == "-1" and "namespace 7" in said, said)
    check(not delivered(follow_in_c(cluster, 7, cluster.url(4, EXPORT)), "namespace 7"), "namespace 7 has pre-blocks")
    expect(cluster.run(*probe(cluster, 32, "follow", 0, ""), code=1).stderr, "namespace 32: expected 0 to 31")
    expect(refused_observer(cluster, "unknown", 7), "namespace 7")
    (cluster.directory / "unknown").mkdir()  # fails if the observer has left it behind
    for start in 0, "tip":
        expect(refused_observer(cluster, "unknown", 7, "--from-id", start), "namespace 7")
    step("an unknown namespace and an observer of another one are refused by name")


def refused_observer(cluster, name, ns, *flags):
    return cluster.run(cluster.build / "observer/dsn-observer", "--committee", cluster.committee, "--namespace", ns,
                       "--data-dir", cluster.directory / name, "--http-port", 0,
                       "--export-listen", f"127.0.0.1:{free_port_base(1)}", *flags, code=2).stderr


def check_snapshots(cluster, observer):
    path, copy, last = cluster.directory / "snapshot", cluster.directory / "copy", observer.last()
    tool(cluster, 1, "snapshot", "export", "--export-url", url(observer.port + 1), "--output", path)
    info = json.loads(cluster.run(cluster.tool("dsn"), "snapshot", "info", path).stdout)
    check((info["namespace"], info["first"], info["last"]) == (1, 1, last), f"{info}")
    for words in ["verify", path], ["snapshot", "import", "--data-dir", copy, path]:
        expect(tool(cluster, 0, *words, code=2), "belongs to namespace 1; expected namespace 0")
        tool(cluster, 1, *words)
    expect(refused_observer(cluster, "copy", 2), "namespace 1")
    expect(tool(cluster, 0, "snapshot", "fetch", "--export-url", url(observer.port + 1), "--data-dir", copy, code=2),
           "namespace 1")
    for words in [], ["--first-replica"]:
        expect(tool(cluster, 0, "snapshot", "fetch", "--export-url", url(observer.port + 1), "--data-dir",
                    cluster.directory / "fetched", *words, code=1), "has only namespace 1; check --namespace")
    expect(tool(cluster, 1, "snapshot", "fetch", "--export-url", url(observer.port + 1), "--data-dir",
                cluster.directory / "fetched"), f"1 to {last} fetched")
    late = Observer(cluster, "late", free_port_base(2), "--namespace", 1, "--from-id", "tip")
    reach(late, last)
    step("snapshots and archives belong to their namespace")


def saved_items(cluster, ns, count):
    path = cluster.new_file("stream", "")
    cluster.run(cluster.tool("dsn-listener"), "--export-url", cluster.url(4, EXPORT), "--namespace", ns, "--complete",
                "--certified", "--from-id", 0, "--count", count, "--save", path)
    return read_saved(path)


def lies(own, foreign):
    """Each is wrong from its second item on."""
    return {"omits": [own[0], own[2]], "reorders": [own[0], own[2], own[1]], "swaps": [own[0], foreign, own[2]]}


def check_lying_streams(cluster, own, foreign):
    """The members are down, so libdsn has no other server."""
    proven = ["python-1"] if own[0].certified else []
    for lie, items in lies(own, foreign).items():
        path, port = cluster.new_file(lie, ""), free_port_base(1)
        path.write_bytes(b"".join(len(item.data).to_bytes(4, "little") + item.data for item in items))
        reason = "of namespace 2; expected namespace 1" if lie == "swaps" else "2 to 2 before it are missing"
        expect(tool(cluster, 1, "verify", path, code=1), reason)
        cluster.spawn([cluster.build / "tests/cluster/replay", f"127.0.0.1:{port}", 1, path], lie)
        reader = follow_in_c(cluster, 1, url(port))
        misled = Observer(cluster, f"misled-{lie}", free_port_base(2), "--namespace", 1,
                          "--export-url", url(port))
        await_words(misled.process, reason if lie == "swaps" else "sent sub-DAG 3 after 1")
        check(misled.last() == len(proven), f"the observer follows a server that {lie}")
        check(delivered(reader, f"no pre-block {len(proven) + 1} ") == proven, f"libdsn follows a server that {lie}")
    step("libdsn, an observer and dsn verify detect a server that omits, reorders or swaps")


class LyingObserver(http.server.BaseHTTPRequestHandler):
    """Claims namespace 1, and gives the server's `answer` to every request."""

    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nDSN-Namespace: 1\r\nConnection: close\r\n\r\n")
        self.wfile.write(self.server.answer.encode())

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()


def check_lying_observer(cluster, observer, other):
    own = observer.get("/v1/preblocks?after=0")["items"]
    name = hash_of("c-2-1-0")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), LyingObserver) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        for client in python, javascript:
            for lie, items in lies(own, other.get("/v1/preblocks/2")).items():
                events = (json.dumps(dict(item, transactions=0)) for item in items)
                server.answer = "".join(f"event: preblock\ndata: {event}\n\n" for event in events)
                expect(client(cluster, server.server_port, 1, "follow", 3),
                       "of namespace 2; expected namespace 1" if lie == "swaps" else "sent pre-block 3, expected 2")
            server.answer = json.dumps(other.get(f"/v1/transactions/{name}/proof?linked=1"))
            expect(client(cluster, server.server_port, 1, "verify", name), "of namespace 2; expected namespace 1")
        server.answer = json.dumps({"result": {"namespace": 2}})  # as sequencer_info
        gateway = Observer(cluster, "gateway", free_port_base(2), "--namespace", 1,
                           "--sequencer-url", url(server.server_port))
        await_words(gateway.process, "it serves namespace 2; expected namespace 1")
        check(gateway.ask("/v1/rollup")[0] == 503, "the observer forwards to another namespace's sequencer")
        server.shutdown()
    step("Python and JavaScript detect a lying observer, and an observer ignores another namespace's sequencer")


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    for number in range(15):  # namespace 0 has higher indexes than the others will reach
        cluster.receipt(1, f"early-{number}")
    cluster.change("--namespaces", 3)
    observer, other = (Observer(cluster, f"observer-{ns}", free_port_base(2), "--namespace", ns) for ns in (1, 2))
    live = follow_in_c(cluster, 1, url(observer.port + 1))
    sent = submit_with_each(cluster, observer)
    receipt = observer.ask("/v1/transactions", b"posted")[1]["receipt"]
    sent["posted"] = receipt["index"]
    network = observer.get("/v1/status")["network"]
    check((network["namespace"], network["epoch"], network["handover"]) == (1, 1, None), f"{network}")
    tool(cluster, 1, "verify-proof", cluster.save(observer.get(f"/v1/transactions/{hash_of('python-1')}/proof")))
    for member in 1, 2, 3:
        cluster.rekey(member)
    observer.process.kill()
    observer.start()
    known = pathlib.Path(shutil.copy(cluster.data(4) / "handovers", f"{cluster.committee}.handovers"))
    check_refusals(cluster, observer)
    sent |= submit_with_each(cluster, observer)
    last = list(sent)[-1]
    seen = [client(cluster, observer.port, 1, "follow", sent[last]) for client in (python, javascript)]
    seen += [delivered(reader, last.encode().hex()) for reader in (live, follow_in_c(cluster, 1, ""))]
    check(seen == 4 * [list(sent)], f"sent {sent}, and saw {seen}")
    step("each client follows exactly its namespace across three handovers")
    check_proofs(cluster, observer, sent, receipt)
    check_snapshots(cluster, observer)
    reach(other, 2)
    check_lying_observer(cluster, observer, other)
    own, foreign = saved_items(cluster, 1, 3), saved_items(cluster, 2, 2)[1]
    for process in cluster.processes:
        process.kill()
    known.unlink()
    check_lying_streams(cluster, own, foreign)


if __name__ == "__main__":
    main(__doc__, test)
