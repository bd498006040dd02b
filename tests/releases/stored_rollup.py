"""A packed kernel and a directory of dsn-rollup: how a release writes them, and what today's programs must do."""

import json
import pathlib
import shutil

from tests.lib import release
from tests.lib.harness import check, until
from tests.lib.web import ask

PATHS = dict.fromkeys(release.ALL, "/settings/next /namespace") | {release.FIRST: "/mode",
                                                                   release.SECOND: "/settings/next"}
COUNT = "/durable/wasm_2_0_0/value?key=/count"


def pack(cluster, name, *flags):
    home = cluster.directory
    cluster.run(cluster.tool("dsn"), "kernel", "pack", "--kernel", home / "stand-in.wasm", "--mode", "reveal",
                "--committee", cluster.committee, "--output", home / name, *flags)
    return (home / name).read_bytes()


def start(cluster, block_time, kernel="packed.wasm", data="rollup", flags=()):
    home = cluster.directory
    process = cluster.spawn(cluster.rollup_command(home / kernel, home / data, cluster.base, "--block-time", block_time,
                                                   *flags), data)
    until(lambda: get(cluster, "head/level") or check(process.is_alive(), process.tail()), 60, "dsn-rollup answers")
    return process


def get(cluster, path):
    return json.loads(ask(f"http://127.0.0.1:{cluster.base}/global/block/{path}")[1] or "null")


def runs(cluster):
    return int.from_bytes(bytes.fromhex(get(cluster, "head" + COUNT) or ""), "little")


def write(cluster, commit):
    """Returns the names of the files to keep."""
    home = cluster.directory
    cluster.make_committee()
    text = pathlib.Path(__file__).with_name("stand_in.wat").read_text()
    (home / "stand-in.wat").write_text(text.replace("PATHS", PATHS[commit]))
    cluster.run("wat2wasm", home / "stand-in.wat", "-o", home / "stand-in.wasm")
    pack(cluster, "packed.wasm")
    process = start(cluster, "500ms")
    until(lambda: runs(cluster) >= 4, 60, "the kernel runs")
    head = get(cluster, "head/level")
    paths = [f"{level}{part}" for level in range(head - 3, head + 1) for part in ("/hash", "/state_hash", COUNT)]
    (home / "answers.json").write_text(json.dumps({path: get(cluster, path) for path in paths}))
    process.kill()
    shutil.rmtree(home / "rollup/kernels")
    return ["committee.json", "stand-in.wasm", "packed.wasm", "rollup", "answers.json"]


def check_opens(cluster):
    home = cluster.directory
    process = start(cluster, "10m")
    for path, old in json.loads((home / "answers.json").read_text()).items():
        check(get(cluster, path) == old, f"block {path} is {get(cluster, path)}, and was {old}")
    before = runs(cluster)
    process.kill()
    process = start(cluster, "50ms")
    until(lambda: runs(cluster) > before, 60, "the kernel goes on")
    process.kill()


def check_packs(cluster):
    home = cluster.directory
    packed = pack(cluster, "again.wasm", "--installer", home / "pages")
    check(packed == (home / "packed.wasm").read_bytes(), "today's dsn packs the release's kernel differently")
    start(cluster, "50ms", "pages/installer.wasm", "installed", ("--preimages", home / "pages"))
    until(lambda: runs(cluster), 60, "the installer installs the kernel")
