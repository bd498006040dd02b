#!/usr/bin/env python3
"""L1 blocks end inside a level that the wrapper later undoes. No reader gets its writes, and its sender is told."""

import argparse
import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import TRANSACTIONS, Cluster, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.wrapped import WrappedRollup, listed, refuses_a_cut_list

MALFORMED = "malformed " * 500
LONG_NAME = "/" + "n" * 235
BEFORE = {"/a/b": b"old", "/source": b"moved", "/dsn/own": b"old", LONG_NAME: b"old", "/fresh": None, "/target": None}

# L1 runs four of the guest's `$` in a block. The list stays within one step limit, so the recursion at its end has all
# of it dropped.
STEPS = 8 * 10**12
DROPPED = listed(*(f"w{path}\0new".encode() for path in ("/a/b", "/a/c", "/fresh", "/dsn/own", LONG_NAME)),
                 b"m/source\0/target", *[b"$"] * 240, b"@")


def stored_at(path: str) -> str:
    return "/dsn/guest" + path if path.startswith("/dsn/") else path


def originate(rollup: WrappedRollup) -> None:
    """With more steps than `--steps` takes."""
    wrapped = rollup.wrap("--steps", 10**12)
    wrapped.write_bytes(wrapped.read_bytes().replace((10**12).to_bytes(8, "little"), STEPS.to_bytes(8, "little"), 1))
    rollup.pack(wrapped, "--installer", rollup.preimages, "--bridge-timeout", 1)
    rollup.start_node(rollup.preimages / "installer.wasm", "--block-time", "500ms")


def is_inside_the_level(rollup: WrappedRollup) -> bool:
    return bool(rollup.value("/dsn/redo/a/b", "finalized") == b"new")


def restart_l1(rollup: WrappedRollup, block_time: str) -> None:
    rollup.node.kill()
    rollup.start_node(rollup.preimages / "installer.wasm", "--block-time", block_time)


def to_member(cluster: Cluster, n: int, text: str) -> list[object]:
    return [cluster.tool("dsn"), "submit", "--transactions-url", cluster.url(n, TRANSACTIONS), "--level", "committed",
            "--text", text]


def status_after_run(observer: Observer, route: str) -> object:
    return until(lambda: (got := observer.ask(route))[0] == 200 and got[1]["has_run"] and got[1], 60, route)


def the_sender_is_told(cluster: Cluster, rollup: WrappedRollup, observer: Observer) -> None:
    answer = rollup.submit(DROPPED)
    check(answer["dropped"] is (True if answer["has_run"] else None), f"{answer}")
    until(lambda: is_inside_the_level(rollup), 60, "L1 has finalized a block inside the level")
    restart_l1(rollup, "3s")

    receipts = [(answer["receipt"], True)]
    for text, is_dropped in ("hello", False), (MALFORMED, True):
        receipts.append((json.loads(cluster.run(*to_member(cluster, 2, text)).stdout), is_dropped))
    for receipt, is_dropped in receipts:
        route = f"/v1/guest-status/{receipt['index']}/{receipt['position']}"
        said = status_after_run(observer, route)
        check(said == {"has_run": True, "has_read": not is_dropped, "dropped": is_dropped}, f"{route}: {said}")
    check(rollup.ask("/v1/guest-status/999/0?timeout_ms=0") == (200, {"has_run": False, "has_read": None,
                                                                      "dropped": None}), "a later pre-block")
    for wrong in "0/0", "1/x", "1/4294967296":
        rollup.wait_answer(f"/v1/guest-status/{wrong}", 400, "PREBLOCK/POSITION")
    check(f"1 transaction without any effect, the last in pre-block {answer['preblock']};"
          in rollup.sequencer.log.read_text(), rollup.sequencer.tail())


def final_reads(rollup: WrappedRollup) -> None:
    octez = "/global/block/finalized/durable/wasm_2_0_0/"
    for path, value in BEFORE.items():
        wanted = value and value.hex()
        said = rollup.wait_answer(f"/v1/state?path={stored_at(path)}&final=true", 200)["value"]
        check(said == wanted == json.loads(rollup.wait_answer(f"{octez}value?key={path}", 200)), f"{path}: {said}")
        check(rollup.value(stored_at(path), "finalized") == value, f"the rollup node shows a write to {path}")
    for query, wanted_list in (("subkeys?key=/a", ["b"]), ("values?key=/a", [{"key": "b", "value": b"old".hex()}]),
                               ("subkeys?key=/fresh", [])):
        check(rollup.wait_answer(octez + query, 200) == wanted_list, query)
    check("fresh" not in rollup.wait_answer(octez + "subkeys?key=", 200), "the root has a name of the level")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Cluster]) -> None:
    clusters.append(cluster := Cluster(directory, args.build, count=4))
    cluster.make_committee()
    rollup = WrappedRollup(cluster)
    for n in range(1, cluster.count + 1):  # the first also serves another rollup
        cluster.start(n, "--init", "--rollup-node-url", rollup.url, "--backlog-levels", 0,
                      *(("--retain-for", rollup.feeder_url) if n == 1 else ()))
    cluster.wait_ready()
    originate(rollup)
    rollup.start_sequencer()
    rollup.wait_ready()
    observer = Observer(cluster, "observer", cluster.base, "--sequencer-url", rollup.api)
    until(lambda: refuses_a_cut_list(args.build, cluster.url(2, TRANSACTIONS)), 60, "member 2 knows the wrapper")
    check(not refuses_a_cut_list(args.build, cluster.url(1, TRANSACTIONS)), "the member of two rollups refused it")
    rollup.submit(listed(*(f"w{path}\0".encode() + value for path, value in BEFORE.items() if value)))
    the_sender_is_told(cluster, rollup, observer)
    step("the answer, the status and the log say that the list was dropped")
    final_reads(rollup)
    step("final reads have the values from before the level")

    other = WrappedRollup(cluster)
    other.url, other.node = rollup.url, rollup.node
    other.start_sequencer("--batcher-url", other.feeder_url)
    check({path: other.optimistic(stored_at(path)) for path in BEFORE} == BEFORE, "the copy has kept a write")
    check(is_inside_the_level(rollup), "L1 had left the level, so this has shown nothing")
    restart_l1(rollup, "50ms")
    rollup.settle(last := rollup.figure("certified_index"))
    other.settle(last)
    check(rollup.value("/a/b") == b"old", "L1 has kept a write")
    check(other.figure("state_copies_total") == 1 and other.figure("divergences_total") == 0, other.sequencer.tail())
    step("a copy from inside the level, and a restarted rollup node, undo it")

    rollup.post_direct(b"@")
    rollup.wait(lambda: "1 message from L1 without any effect, the last in item 1;" in rollup.sequencer.log.read_text(),
                "the log names the item")
    for name in "dropped_transactions_total", "dropped_bridge_messages_total":
        check(rollup.figure(name) == 1, name)
    step("a dropped message from L1 is logged and counted")


if __name__ == "__main__":
    main(__doc__, test)
