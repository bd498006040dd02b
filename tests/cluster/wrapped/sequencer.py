#!/usr/bin/env python3
"""A sequencer serves a wrapped rollup without a flag for it: traffic, a transfer, a restart, and a forced item."""

import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, main, step
from tests.lib.wrapped import WrappedRollup, external


def traffic(rollup):
    # The guest's own paths look like DSN's lists, and like its index.
    parts = [bytes([ord("A") + n]) * 3000 for n in range(2)]
    sent = [b"hello", b"w/log/1/deep\0a", b"w/state/app/table/key/deep\0b", b"w/index\0c", b"w/withdrawals/1\0d",
            b"b", b"t", b"oout", b"pfrom the guest"]
    for count, message in enumerate(sent, 1):
        begun, answer = time.monotonic(), rollup.submit(message)
        check(answer["outcome"] is None and answer["receipt"], f"{answer}")
        check(answer["has_run"] or time.monotonic() - begun > 9, f"the answer did not wait for the guest: {answer}")
        check(not answer["has_run"] or rollup.optimistic("/count") == count.to_bytes(4, "little"), "it has not run")
    last = rollup.submit(b"".join(len(part).to_bytes(2, "little") + part for part in parts))["preblock"]
    for no_list in b"x" * 4096, b"\1\0x" * 1400 + b"\0\0", b"\1\0x" * 1400 + b"\2\0x", b"\0\x10" + b"x" * 4096:
        rollup.wait_answer("/v1/transactions", 400, "at most 4095 bytes", no_list)
    messages = external(*sent, *parts)
    rollup.expect(messages)
    rollup.wait(lambda: "kernel: from the guest" in rollup.sequencer.log.read_text(), "the guest's output is logged")
    rollup.settle(last)  # or L1 could force the transfer before these pre-blocks
    messages.append(rollup.transfer(4000 * b"x"))
    rollup.expect(messages)
    rollup.settle(last)
    final = rollup.wait_answer(f"/v1/state?path=/messages/000000&final=true&after={last}", 200)
    check(final["value"] == messages[0].hex(), f"{final}")
    described = rollup.wait_answer("/v1/rollup", 200)
    check(described["wrapped"] and described["bridge"] is None and not described["outcomes"], f"{described}")
    rollup.wait_answer("/v1/outcomes", 501, "wrapped")
    rollup.wait_answer("/v1/dry-run", 501, "wrapped", b"hello")
    return messages


def forced_item(rollup, messages):
    """Nobody listens at the batcher's URL, so L1 forces the item before a pre-block that the sequencer has applied."""
    rollup.wait(lambda: rollup.figure("saved_index") > 0, "the state is saved")
    rollup.start_sequencer("--data-dir", rollup.home / "copied", "--batcher-url", rollup.feeder_url)
    rollup.wait(lambda: rollup.storage() == rollup.optimistic_storage(), "a copy has the whole storage")
    rollup.submit(b"overtaken")
    rollup.expect(messages + external(b"overtaken"))
    rollup.post_direct(b"forced")
    messages += external(b"forced", b"overtaken")
    rollup.expect(messages)
    check(rollup.figure("rewinds_total") > 0 == rollup.figure("divergences_total"), rollup.sequencer.tail())
    check(rollup.figure("state_copies_total") == 1, rollup.sequencer.tail())


def test(args, directory, clusters):
    clusters.append(cluster := Cluster(directory, args.build, count=4))
    cluster.make_committee()
    rollup = WrappedRollup(cluster)
    rollup.start_sequencer("--log-level", "debug")
    rollup.originate("--bridge-timeout", 4)
    cluster.start_all("--init")
    rollup.wait_ready()
    messages = traffic(rollup)
    step("traffic and a transfer are final by the digest")
    forced_item(rollup, messages)
    step("another sequencer copies the state, and goes back for a forced item")

    rollup.start_sequencer()
    rollup.expect(messages)
    rollup.wait_ready()
    rollup.settle(rollup.submit(b"end")["preblock"])
    check(rollup.figure("divergences_total") == 0, rollup.sequencer.tail())
    check("resumed from the state saved" in (log := rollup.sequencer.log.read_text()) or "stalled or slow" in log, log)
    step("the first one resumes, and posts the rest")


if __name__ == "__main__":
    main(__doc__, test)
