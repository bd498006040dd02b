#!/usr/bin/env python3
"""An observer publishes to a real Kubo through an outage, a crash and a handover. Then every member stops, and a new
rollup node in mode reveal catches up from the inbox and IPFS alone.

dsn-rollup contains its own L1, so a proxy records the first node's inbox, and the test replays it to the new node."""

import collections
import concurrent.futures
import contextlib
import hashlib
import http.server
import json
import os
import pathlib
import shutil
import sys
import threading
import urllib.error
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.feeder import Feeder
from tests.lib.harness import ROOT, check, main, step, until
from tests.lib.ipfs import Kubo, cid
from tests.lib.living import LivingCluster
from tests.lib.observer import Observer
from tests.lib.server import Server

INJECTION = "/local/batcher/injection"
STATE = "/index", "/digest", "/epoch", "/authorities/1", "/state/app/root"
KEEP_NOTHING = "--keep-bytes", "1"


def serve(answer, retry_after=None):
    """`answer(path, body)` returns a status and the pieces of a body. Returns the server's URL."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            with contextlib.suppress(OSError, http.client.HTTPException):
                status, pieces = answer(self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))))
                self.send_response(status)
                if retry_after:
                    self.send_header("Retry-After", retry_after)
                self.end_headers()
                self.wfile.writelines(pieces)

        def do_POST(self):
            self.do_GET()

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.socket.listen(128)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"


class RollupNode(Server):
    def __init__(self, cluster, name, feeder):
        super().__init__(cluster, name)
        self.feeder, self.inbox = feeder, []

    def arguments(self):
        return self.cluster.rollup_command(self.cluster.directory / "kernel.wasm", self.directory, self.port,
                                           "--block-time", "200ms", "--exit-on-missing-page",
                                           "--preimages-endpoint", self.feeder.url)

    def forward(self, path, body):
        if path.startswith(INJECTION):
            self.inbox.append(body)
        request = urllib.request.Request(self.url + path, body or None, {"Content-Type": "application/json"})
        try:
            return 200, urllib.request.urlopen(request, timeout=150)
        except urllib.error.HTTPError as error:
            return error.code, error

    def replay(self, inbox):
        for body in inbox:
            self.forward(INJECTION, body)
            level = self.level() + 2
            until(lambda level=level: self.level() >= level, 30, self.process.tail)

    def level(self):
        return int(self.get("/global/block/head/level"))

    def value(self, key):
        return json.loads(self.get(f"/global/block/head/durable/wasm_2_0_0/value?key={key}"))

    def state_at(self, index):
        until(lambda: int(self.value("/index") or "0", 16) >= index, 60, f"{self.name} applies pre-block {index}")
        return {key: self.value(key) for key in STATE}


def submit(cluster):
    """Small pre-blocks, and a batch of many different pages. Returns the last index."""
    cluster.receipt(1, os.urandom(20000).hex())
    return cluster.submit([1], cluster.new_file("small", "").name, "--count", 4, "--window", 1).finish()[-1].index


def edit_progress(observer, edit):
    path = observer.directory / "ipfs.json"
    progress = json.loads(path.read_text())
    path.write_text(json.dumps(progress | edit(progress)))


def listed_roots(observer):
    return (observer.directory / "ipfs-roots.txt").read_text().split()


def publish(cluster, kubo, observer):
    before = submit(cluster)
    observer.start(*kubo.observer_flags, *KEEP_NOTHING).wait_metric("first_index", before)
    observer.wait_metric("ipfs_last_index", before)
    kubo.stop()
    submit(cluster)
    cluster.submit([1], "large", "--count", 70, "--window", 4, size=60000).finish()  # more than one upload
    cluster.change()
    observer.wait_metric("last_index", last := submit(cluster))
    observer.wait_metric("ipfs_failures_total", observer.metric("ipfs_failures_total") + 2)
    check(observer.metric("first_index") <= before + 1, "the archive deleted unpublished pre-blocks")
    check(observer.metric("ipfs_backlog_preblocks") == last - before, "the backlog is wrong")
    check(observer.metric("ipfs_up") == 0, "the outage is not reported")
    step(f"Kubo is down: the archive keeps pre-blocks {before + 1} to {last}")

    observer.process.kill()
    edit_progress(observer, lambda _: {"uploads": 1022})  # the second upload ends the group
    observer.start(*kubo.observer_flags, *KEEP_NOTHING).wait_log(f"publishing from pre-block {before + 1} on")
    observer.wait_metric("ipfs_failures_total", 1)
    kubo.start()
    observer.wait_metric("ipfs_last_index", last)
    observer.wait_metric("first_index", last)
    check(observer.metric("ipfs_up") == 1 and observer.metric("ipfs_skipped_preblocks") == 0, "it has not recovered")
    observer.stop()
    step("publishing resumed after a crash and the outage")
    return last


def copy_is_complete(kubo, observer, pinned):
    """Without the other pins, the listed roots keep every page."""
    roots, pins = listed_roots(observer), kubo.run("pin", "ls", "--quiet", "--type", "recursive").split()
    uploads = {pin for pin in pins if pin.startswith("bafy")}  # Kubo itself pins an empty folder
    check("earlier" in json.loads(kubo.run("dag", "get", roots[0])), f"{roots[0]} ends no group")
    kubo.run("pin", "rm", *uploads - set(roots))
    kubo.run("repo", "gc")
    kept = set(kubo.run("refs", "--recursive", *roots).split())
    check(kept == pinned | uploads - set(roots), f"the list covers {len(kept)} blocks, of {len(pinned)} pages")
    files = sum(path.is_file() for path in kubo.directory.rglob("*"))
    check(files < len(pinned) / 10, f"Kubo keeps {len(pinned)} pages in {files} files")
    step(f"{len(roots)} of {len(uploads)} roots cover all pages")


def earlier_root_is_lost(cluster, kubo, observer):
    """And the progress file of release 0.2.0 is continued."""
    edit_progress(observer, lambda progress: {"uploads": 31, "open": ["11" * 32, *progress["open"]]})
    observer.start(*kubo.observer_flags).wait_metric("ipfs_last_index", before := submit(cluster))
    check(observer.metric("ipfs_failures_total") == 1, "Kubo has pinned a root that it lacks")
    observer.stop()

    path = observer.directory / "ipfs.json"
    progress = json.loads(path.read_text())
    path.write_text(json.dumps({"version": 1} | {key: progress[key] for key in ("last", "skipped", "root")}))
    observer.start(*kubo.observer_flags).wait_metric("ipfs_last_index", submit(cluster))
    check(json.loads(kubo.run("dag", "get", listed_roots(observer)[0]))["first"] == before + 1, "it began again")
    observer.stop()
    step("a lost root does not stop publishing, and progress of version 1 is continued")


@contextlib.contextmanager
def busy_servers(cluster):
    """Each client asks once, however long the block takes."""
    asked = collections.Counter()

    def busy(name, status):
        return serve(lambda *_: (asked.update([name]) or status, [b"busy " * 1000]), "600")

    observer = Observer(cluster, "waiting-observer").start("--ipfs-api", busy("api", 429))
    feeder = Feeder(cluster, "waiting-feeder")
    feeder.start(*feeder.member_flags(), "--peer-url", busy("peer", 429), "--ipfs-gateway",
                 busy("gateway", 429) + "," + serve(lambda *_: (404, [])))
    pages = cluster.directory / "pages"
    cluster.run(cluster.tool("dsn"), "kernel", "pack", "--kernel", cluster.build / "rollup-kernel/kernel.wasm",
                "--committee", cluster.committee, "--installer", pages, "--output", cluster.directory / "large.wasm")
    node = cluster.spawn(cluster.rollup_command(pages / "installer.wasm", cluster.directory / "waiting-rollup", 0,
                                                "--block-time", "200ms",
                                                "--preimages-endpoint", busy("endpoint", 503)), "waiting-rollup")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        try:
            pool.submit(feeder.page, bytes(32))
            until(lambda: len(asked) == 4, 60, lambda: f"every server is asked: {asked}")
            feeder.wait_metric("ipfs_failures_total", 3)
            pool.submit(feeder.page, b"1" * 32)
            yield
            feeder.wait_metric("ipfs_failures_total", 6)
        finally:
            feeder.process.kill()
    check(set(asked.values()) == {1}, f"Retry-After is ignored: {asked}")
    observer.stop()
    node.kill()
    step("feeder, observer and dsn-rollup honour Retry-After")


def run_rollup(cluster, feeder, last):
    cluster.run(cluster.tool("dsn"), "kernel", "pack", "--kernel", cluster.build / "rollup-kernel/kernel.wasm",
                "--mode", "reveal", "--committee", cluster.committee, "--output", cluster.directory / "kernel.wasm")
    node = RollupNode(cluster, "rollup", feeder).start()
    sequencer = cluster.spawn(
        cluster.sequencer_command(0, serve(node.forward), "--publisher-url", feeder.url,
                                  "--data-dir", cluster.directory / "sequencer"), "sequencer")
    state = node.state_at(last)
    check(all(state.values()) and int(state["/epoch"], 16) == 1, f"no handover was applied: {state}")
    sequencer.kill()
    node.stop()
    return node.inbox, state


def catch_up(cluster, kubo, inbox, state):
    feeder = Feeder(cluster, "ipfs-feeder").start("--ipfs-gateway", kubo.url)
    node = RollupNode(cluster, "new-rollup", feeder).start()
    node.replay(inbox)
    check(node.state_at(int(state["/index"], 16)) == state, "the new rollup node has another state")
    check((pages := feeder.metric("ipfs_pages_total")) >= 30, "the three large batches did not come from IPFS")
    node.stop()
    feeder.stop()
    step(f"without members, a new rollup node caught up with {pages:.0f} pages from IPFS")


def members_are_unreachable(feeder, kubo, pages):
    """The index names a pre-block for each page, but no member can supply it."""
    shutil.rmtree(feeder.directory / "pages")
    feeder.start(*feeder.member_flags(), "--ipfs-gateway", kubo.url)
    check({digest: feeder.page(digest) for digest in pages} == pages, "the pages differ")
    feeder.stop()


def gateways_misbehave(cluster, kubo):
    """The request outlasts bad answers, until the page is added with the manual's command."""
    page = os.urandom(4096)
    digest = hashlib.blake2b(page, digest_size=32).digest()
    answers = (200, [page[::-1]]), (200, [page[:-1]]), (200, []), (200, [page, b"!"]), (301, []), (500, [])
    urls = [serve(lambda *_, answer=answer: answer) for answer in answers]
    feeder = Feeder(cluster, "deceived-feeder").start("--ipfs-gateway", ",".join([*urls, kubo.url]))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        asked = pool.submit(feeder.page, digest)
        until(lambda: asked.done() or feeder.metric("ipfs_failures_total") >= 4, 30, "every gateway is asked")
        check(not asked.done(), "the feeder passed on a wrong answer")
        (path := cluster.directory / "page").write_bytes(page)
        kubo.run("block", "put", "--mhtype", "blake2b-256", "--pin", path)
        check(asked.result() == page, "the feeder served other bytes")
        check((refused := feeder.metric("ipfs_refused_total")) >= 3, "wrong bytes are not counted")
        check(feeder.page(digest) == page and feeder.metric("ipfs_refused_total") == refused, "Kubo is not asked first")
        feeder.wait_log(f"{cid(digest)}: refused bytes with another hash")
        pool.submit(feeder.page, bytes(32))
        feeder.wait_metric("requests_waiting", 1)
        feeder.stop()
    feeder.refuses("--committee: required")
    feeder.refuses("--pages-dir: required", "--committee", cluster.committee)
    feeder.refuses("only with --committee", "--ipfs-gateway", kubo.url, "--data-dir", feeder.directory)
    feeder.refuses("--ipfs-gateway", "--ipfs-gateway", kubo.url.replace("http", "ipfs"))
    step("wrong bytes and wrong flags are refused")


def gateway_url_ends_with_ipfs(cluster):
    """That is the gateway's own prefix, or the prefix of a proxy before it."""
    page = os.urandom(100)
    digest = hashlib.blake2b(page, digest_size=32).digest()
    for name, prefix in ("direct", "/ipfs"), ("proxied", "/ipfs/ipfs"):
        target = f"{prefix}/{cid(digest)}?format=raw"
        url = serve(lambda path, _, target=target: (200, [page]) if path == target else (400, []))
        feeder = Feeder(cluster, f"{name}-feeder").start("--ipfs-gateway", url + "/ipfs/")
        check(feeder.page(digest) == page, f"no page from {prefix}")
        if name == "proxied":
            feeder.wait_log("status 400 for /ipfs/CID")
        feeder.stop()
    step("a gateway's URL may end with /ipfs")


def pins_are_lost(kubo, observer, last):
    """The archive has only its last pre-block by now."""
    kubo.run("pin", "rm", *kubo.run("pin", "ls", "--quiet", "--type", "recursive").split())
    observer.start(*kubo.observer_flags).wait_log(f"pre-blocks 1 to {last - 1} are not in the archive")
    check(observer.metric("ipfs_skipped_preblocks") == last - 1, "the gap is not counted")
    observer.stop()
    root = json.loads(kubo.run("dag", "get", kubo.run("pin", "ls", "--quiet", "--type", "recursive").strip()))
    check(root["first"] == root["last"] == last, f"another range was published: {root}")
    check(len(listed_roots(observer)) == 1, "lost roots are still listed")
    step("lost pins are noticed, and the gap is reported")


def pinning_fails(observer):
    def answer(path, body):
        if "pin/ls" in path:
            return 500, [b'{"Message": "it is not pinned"}']
        root = body.split()[0].removeprefix(b"--").decode()
        return 200, [json.dumps({"Root": {"Cid": {"/": root}, "PinErrorMsg": "disk full"}}).encode()]

    observer.start("--ipfs-api", serve(answer)).wait_log("disk full")
    check(observer.metric("ipfs_last_index") == 0, "an upload without a pin counts as published")
    observer.stop()


def progress_is_read(kubo, observer):
    golden, path = (ROOT / "tests/golden/ipfs_v1.json").read_text(), observer.directory / "ipfs.json"
    path.write_text(golden)
    observer.start("--ipfs-api", kubo.api).wait_log("status 403")
    check((observer.metric("ipfs_last_index"), observer.metric("ipfs_skipped_preblocks")) == (120, 7), "it is misread")
    observer.stop()
    observer.start().wait_log("after 120 may be deleted unpublished")
    check("dsn_observer_ipfs" not in observer.get("/metrics"), "metrics of an unused feature")
    observer.stop()
    golden = (ROOT / "tests/golden/ipfs_v2.json").read_text()
    for wrong in ('"version": 2', '"version": 3'), ('"open": [', '"open": [' + f'"{"11" * 32}", ' * 61), ("[", "[1, "):
        path.write_text(golden.replace(*wrong))
        observer.refuses("expected JSON with version 1 or 2", *kubo.observer_flags)


def test(args, directory, clusters):
    clusters.append(cluster := LivingCluster(directory, args.build, count=4))
    kubo, observer, feeder = Kubo(cluster).start(), Observer(cluster, "observer"), Feeder(cluster, "feeder")
    cluster.make_committee()
    cluster.start_all("--init")
    with busy_servers(cluster):
        last = publish(cluster, kubo, observer)
    feeder.start(*feeder.member_flags()).wait_metric("last_preblock", last)
    inbox, state = run_rollup(cluster, feeder, last)
    feeder.stop()

    kubo.run("repo", "gc")
    pages, pinned = feeder.pages(), set(kubo.run("pin", "ls", "--quiet", "--type", "indirect").split())
    check(pinned == set(map(cid, pages)), f"Kubo pins {len(pinned)} pages, and a feeder has {len(pages)}")
    step(f"Kubo pins exactly the {len(pages)} pages that a feeder writes")
    copy_is_complete(kubo, observer, pinned)
    shutil.copytree(observer.directory, (other := Observer(cluster, "other-observer")).directory)
    earlier_root_is_lost(cluster, kubo, other)
    cluster.kill9(1, 2, 3, 4)
    catch_up(cluster, kubo, inbox, state)
    members_are_unreachable(feeder, kubo, pages)
    gateways_misbehave(cluster, kubo)
    gateway_url_ends_with_ipfs(cluster)
    pins_are_lost(kubo, observer, last)
    pinning_fails(observer)
    progress_is_read(kubo, observer)


if __name__ == "__main__":
    main(__doc__, test)
