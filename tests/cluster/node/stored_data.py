#!/usr/bin/env python3
"""Stored data says whose it is and whether it is whole. Two networks of one node each:

an archive and a page index are refused by the other network; a damaged archive answers 500, never 404; an observer
ignores the sequencer of another network; a snapshot is complete or is not written."""

import argparse
import bz2
import gzip
import hashlib
import json
import lzma
import pathlib
import shutil
import signal
import sys
import zipfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import EXPORT, HTTP, ROOT, Cluster, Process, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.web import is_listening

PREBLOCKS = 5


def stop(process: Process) -> None:
    process.signal(signal.SIGTERM)
    check(process.wait(30) == 0, process.tail())


def network_of(cluster: Cluster) -> str:
    return str(json.loads(cluster.committee.read_text())["network"])[:16]


def refusal(cluster: Cluster, *arguments: object) -> str:
    return str(cluster.run(*arguments, "--committee", cluster.committee, seconds=20, code=2).stderr)


def observer_refusal(cluster: Cluster, archive: pathlib.Path) -> str:
    return refusal(cluster, cluster.build / "observer/dsn-observer", "--data-dir", archive, "--http-port", 0,
                   "--export-listen", "127.0.0.1:0")


def archive_of_another_network(own: Cluster, other: Cluster, observer: Observer) -> None:
    archive = own.directory / observer.name
    text = observer_refusal(other, archive)
    check(network_of(own) in text and network_of(other) in text, f"both networks are named: {text}")
    label = archive / "label.json"
    written = label.read_text()
    golden = (ROOT / "tests/golden/label_v1.json").read_text()
    golden = golden.replace("a" * 64, json.loads(own.committee.read_text())["network"])
    check(written == golden.replace("b" * 64, own.value(1, "committee")), f"the format of the label: {written}")
    label.write_text(json.dumps(dict(json.loads(written), version=2)))
    check("format version 2" in observer_refusal(own, archive), "a newer format is named")

    label.unlink()  # as in earlier releases
    check(network_of(other) in observer_refusal(other, archive) and not label.exists(), "its content is checked")
    observer.start()
    check(observer.last() >= PREBLOCKS and label.read_text() == written, "its own network opens and labels it")
    stop(observer.process)
    step("an archive is refused by another network, with or without its label")


def page_index_of_another_network(own: Cluster, other: Cluster, _: Observer) -> None:
    feeder = [own.build / "sequencer/dsn-feeder", "--rollup-node-url", "", "--export-url", own.url(1, EXPORT),
              "--pages-dir", own.directory / "pages", "--data-dir", own.directory / "feeder",
              "--rpc-port", own.base + 4]
    process = own.spawn([*feeder, "--committee", own.committee], "feeder")
    until(lambda: "pages on port" in process.tail(), 30, process.tail)
    stop(process)
    text = refusal(other, *feeder)
    check(network_of(own) in text and network_of(other) in text, f"both networks are named: {text}")
    check('"page index"' in observer_refusal(own, own.directory / "feeder"), "a page index is no archive")
    step("a page index is refused by another network")


def damaged_archive(own: Cluster, _: Cluster, observer: Observer) -> None:
    digest = hashlib.blake2b(b"transaction 1", digest_size=32).digest()
    for name, pattern, content in ("index", "*.sst", digest[2:12]), ("content", "*.blob", b"transaction 1"):
        shutil.copytree(own.directory / observer.name, own.directory / name)
        (path,) = [path for path in (own.directory / name).glob(pattern) if content in path.read_bytes()]
        data = bytearray(path.read_bytes())
        data[data.index(content)] ^= 1
        path.write_bytes(data)
        damaged = Observer(own, name, own.base + 2)
        for suffix in "", "/proof", "/events":
            code, answer = damaged.ask(f"/v1/transactions/{digest.hex()}{suffix}")
            check(code == 500, f"damaged {name}, {suffix}: {code} {answer}")
        if name == "content":
            for suffix in "", "/transactions":
                check(damaged.ask(f"/v1/preblocks/2{suffix}")[0] == 500, f"pre-block 2{suffix}")
        check(damaged.ask(f"/v1/preblocks/{PREBLOCKS}")[0] == 200, "what is intact is served")
        check(damaged.ask("/readyz")[0] == 503 and "Corruption" in damaged.process.log.read_text(), "it is reported")
        stop(damaged.process)
    step("a damaged archive answers 500")


def sequencer_of_another_network(own: Cluster, other: Cluster, _: Observer) -> None:
    port = own.base + 5
    sequencer = own.spawn([own.build / "sequencer/dsn-sequencer", "--mock-consensus", "--mock-rollup", "--data-dir",
                           own.directory / "mock", "--rpc-addr", "127.0.0.1", "--rpc-port", port,
                           "--mock-rollup-port", own.base + 6], "sequencer")
    until(lambda: is_listening(port), 60, sequencer.tail)
    flags = ("--sequencer-url", f"http://127.0.0.1:{port}", "--export-url", other.url(1, EXPORT))
    misled = Observer(other, "misled", other.base, *flags)
    until(lambda: "belongs to another network" in misled.process.log.read_text(), 30, misled.process.tail)
    check(misled.get("/v1/status")["rollup"] is None, "the other network's rollup is shown")
    stop(misled.process)
    mock = own.directory / "mock.json"  # with the members at a port of this test
    mock.write_text((own.directory / "mock/committee.json").read_text().replace(':1"', f':{own.base + 9}"'))
    right = Observer(own, "right", own.base + 2, *flags, "--committee", mock)
    until(lambda: right.get("/v1/status")["rollup"], 60, lambda: f"its own rollup is shown: {right.process.tail()}")
    stop(right.process)
    sequencer.kill()
    step("the sequencer of another network is ignored")


def snapshots(own: Cluster, _: Cluster, __: Observer) -> None:
    dsn, backup = own.tool("dsn"), own.directory / "backup"
    export = [dsn, "snapshot", "export", "--export-url", own.url(1, EXPORT), "--committee", own.committee, "--output"]
    own.run_until(lambda done: done.returncode == 0, *export, backup)
    whole = backup.read_bytes()
    check(json.loads(own.run(dsn, "snapshot", "info", backup).stdout)["last"] == PREBLOCKS, "all are written")
    own.run(*export, backup, "--from-id", PREBLOCKS, code=1)

    link, key = own.directory / "link", own.home(1) / "offline-key"
    link.symlink_to(key)
    for path in own.committee, key, link:
        before = path.read_bytes()
        check(str(path) in own.run(*export, path, code=2).stderr and path.read_bytes() == before, f"{path} stays")
        own.run(own.tool("dsn-listener"), "--export-url", own.url(1, EXPORT), "--save", path, code=None, seconds=20)
        check(path.read_bytes() == before, f"the listener replaces {path}")

    empty = own.directory / "empty"
    for content in b"", bytes(36):  # nothing, and a seal alone
        empty.write_bytes(content)
        own.run(dsn, "snapshot", "info", empty, code=1)
        own.run(dsn, "snapshot", "import", "--committee", own.committee, "--data-dir", own.directory / "none", empty,
                code=1)
    check(backup.read_bytes() == whole, "the snapshot stays")
    step("a snapshot replaces no other file, and an empty one is an error")


def compressed_snapshots(own: Cluster, _: Cluster, __: Observer) -> None:
    dsn, packed, archive = own.tool("dsn"), own.directory / "packed", own.directory / "unpacked"
    whole = (own.directory / "backup").read_bytes()
    with zipfile.ZipFile(packed, "w") as writer:
        writer.writestr("backup", whole)
    samples = {"zip": packed.read_bytes(), "gzip": gzip.compress(whole, mtime=0), "bzip2": bz2.compress(whole),
               "xz": lzma.compress(whole), "lzma": lzma.compress(whole, lzma.FORMAT_ALONE),
               "zstd": b"\x28\xb5\x2f\xfd\x00\x58" + (len(whole) << 3 | 1).to_bytes(3, "little") + whole}
    for name, content in samples.items():
        packed.write_bytes(content)
        said = own.run(dsn, "snapshot", "info", packed, code=1).stderr
        check(f"is compressed with {name};" in said, said)
    for command in ("snapshot", "import", "--data-dir", archive), ("verify",):
        said = own.run(dsn, *command, "--committee", own.committee, packed, code=1).stderr
        check("zstd -dc" in said and not archive.exists(), said)
    step("a compressed snapshot is named as such")


def directories_of_others(own: Cluster, _: Cluster, __: Observer) -> None:
    """The member runs. The other directories have what their programs write first."""
    dsn, member = own.tool("dsn"), own.data(1)
    others = [member, member / "meta", member / "batches"]
    for number, name in enumerate(("outcomes/CURRENT", "rollup.log", "guard.0123456789abcdef", "dsn-dev-1")):
        others.append(own.directory / f"taken-{number}")
        (others[-1] / name).parent.mkdir(parents=True)
        (others[-1] / name).touch()
    for taken in others:
        before = {path.name for path in taken.iterdir()}
        for command in ("import", own.directory / "backup"), ("fetch", "-e", f"http://127.0.0.1:{own.base + 9}"):
            said = refusal(own, dsn, "snapshot", *command, "--data-dir", taken)
            check("a directory of its own" in said, said)
        check({path.name for path in taken.iterdir()} == before, f"{taken} has changed")
    check("holds the data of dsn-node" in observer_refusal(own, member), "an observer takes a member's directory")
    beside = own.directory / "beside"
    beside.mkdir()
    shutil.copy(own.directory / "backup", beside)
    own.run(dsn, "snapshot", "import", "--committee", own.committee, "--data-dir", beside, beside / "backup")
    step("no archive is written into another program's directory")


def overlapping_writers(own: Cluster, _: Cluster, __: Observer) -> None:
    """One export waits for the next pre-block, while others, whose server is down, begin and end."""
    dsn, folder = own.tool("dsn"), own.directory / "overlap"
    folder.mkdir()
    backup, last = folder / "backup", own.value(1, "preblock_index") + 1
    export = [dsn, "snapshot", "export", "--committee", own.committee, "--output", backup, "--to-id", last, "-e"]
    member = f"http://127.0.0.1:{own.port(1, EXPORT)}"
    first = own.spawn([*export, member], "first")
    until(lambda: any(path.stat().st_size for path in folder.iterdir()), 30, first.tail)
    for number, code in (signal.SIGTERM, 1), (signal.SIGKILL, -signal.SIGKILL):
        second = own.spawn([*export, f"http://127.0.0.1:{own.base + 9}"], f"second-{number}")
        until(lambda: len(list(folder.iterdir())) == 2, 30, "the second export has a file of its own")
        second.signal(number)
        check(second.wait(30) == code and len(list(folder.iterdir())) == (1 if code == 1 else 2), second.tail())
    own.submit([1], "awaited", "--count", 1).finish()
    check(first.wait(60) == 0, first.tail())
    info = json.loads(own.run(dsn, "snapshot", "info", backup).stdout)
    check((info["first"], info["last"], info["sealed"]) == (1, last, True), f"the snapshot is whole: {info}")
    own.run(*export, member)
    check(list(folder.iterdir()) == [backup], "the next export deletes the file of the killed one")

    listen = [own.tool("dsn-listener"), "--export-url", member, "--save", folder / "stream"]
    listener = own.spawn(listen, "listener")
    until(lambda: (folder / "stream").exists() and (folder / "stream").stat().st_size, 30, listener.tail)
    check("another process is writing it" in own.run(*listen, seconds=20, code=2).stderr, "two listeners share a file")
    stop(listener)
    step("overlapping writers do not share a file")


def silence(own: Cluster, _: Cluster, observer: Observer) -> None:
    """An observer that has lost its member is up and silent, while the network goes on."""
    dsn, backup = own.tool("dsn"), own.directory / "backup"
    whole = backup.read_bytes()
    own.submit([1], "later", "--count", 1).finish()
    until(lambda: own.value(1, "preblock_index") > PREBLOCKS, 30, "the member names the new pre-block")
    stale = Observer(own, observer.name, own.base, "--export-url", f"http://127.0.0.1:{own.base + 9}")
    export = [dsn, "snapshot", "export", "--export-url", f"http://127.0.0.1:{stale.port + 1}",
              "--committee", own.committee, "--from-id", 1, "--output"]
    behind = own.spawn([*export, backup], "behind")
    until(lambda: (own.directory / "backup.part").exists(), 30, behind.tail)
    # The same members, at HTTP ports where nobody listens.
    unreachable = own.directory / "unreachable.json"
    unreachable.write_text(own.committee.read_text().replace(f":{own.port(1, HTTP)}", f":{own.base + 9}"))
    unsure = own.run(*export, own.directory / "unsure", "--committee", unreachable, code=1)
    check("--to-id" in unsure.stderr and not (own.directory / "unsure").exists(), unsure.stderr)
    check(behind.wait(120) == 1 and backup.read_bytes() == whole, f"silence is not the end: {behind.tail()}")
    step("an export that does not reach the newest pre-block fails, and the old file stays")


def unlabelled_archive_after_a_handover(_: Cluster, other: Cluster, __: Observer) -> None:
    """Its last pre-block is the handover, and then one of the next epoch. Only the archive has the handover."""
    first = other.directory / "first.json"
    shutil.copy(other.committee, first)
    observer = Observer(other, "epochs", other.base, "--committee", first)
    other.run(other.tool("dsn"), "committee", "rekey", "--committee", other.committee, "--offline-key",
              other.home(1) / "offline-key", "--dir", other.home(1))
    for number in range(2):
        if number == 0:
            last = until(lambda: other.value(1, "certified_index"), 30, "the handover is certified")
        else:
            other.wait_ready()
            last = other.submit([1], "next", "--count", 1).finish()[-1].index
        until(lambda last=last: observer.last() >= last, 60, observer.process.tail)
        stop(observer.process)
        (other.directory / "epochs/label.json").unlink()
        observer.start()
        check(observer.last() >= last, "it opens with all its pre-blocks")
        step(f"an archive without a label opens; handover last: {observer.get(f'/v1/preblocks/{last}')['handover']}")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    for name in "own", "other":
        (directory / name).mkdir()
        clusters.append(Cluster(directory / name, args.build, 1))
        clusters[-1].make_committee()
        clusters[-1].start_all("--init")
    own, other = clusters
    observer = Observer(own, "observer", own.base)
    for number in range(PREBLOCKS):
        code, answer = observer.ask("/v1/transactions", f"transaction {number}".encode())
        check(code == 200 and answer["preblock"] == number + 1, f"submitted: {code} {answer}")
    until(lambda: observer.last() == PREBLOCKS, 30, observer.process.tail)
    stop(observer.process)
    for part in (archive_of_another_network, page_index_of_another_network, damaged_archive,
                 sequencer_of_another_network, snapshots, compressed_snapshots, directories_of_others, silence,
                 overlapping_writers, unlabelled_archive_after_a_handover):
        part(own, other, observer)


if __name__ == "__main__":
    main(__doc__, test)
