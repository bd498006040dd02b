"""Whether Octez keeps the rules that docs/spec/guest-inbox.md takes from its source."""

import concurrent.futures
import datetime
import json
import lzma
import os
import re
import shutil
from typing import Any

from deployment import Deployment
from ledger import TYPE
from tests.lib.harness import ROOT, Failure, check, step
from tests.lib.inbox_recording import (FROM_OCTEZ, RECORDER, Operation, Reading, make_recording, read_log, unread,
                                       violations)
from tests.lib.sandbox import Sandbox, get

BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"


def hash_of(text: str, length: int = 20) -> bytes:
    """Without the prefix and the checksum."""
    number = sum(BASE58.index(digit) * 58**place for place, digit in enumerate(reversed(text)))
    return number.to_bytes(64, "big")[-4 - length:-4]


def messages_of(content: dict[str, Any]) -> list[bytes]:
    """From L1's receipt. Every transfer here has the parameter `Right BYTES`, and a tz1 as its source."""
    if content["metadata"]["operation_result"]["status"] != "applied":
        return []
    messages = [b"\1" + bytes.fromhex(message) for message in content.get("message", [])]
    for call in content["metadata"].get("internal_operation_results", []):
        data = bytes.fromhex(call["parameters"]["value"]["args"][0]["bytes"])
        messages.append(b"\0\0\x05\x08\x0a" + len(data).to_bytes(4, "big") + data + hash_of(call["source"])
                        + b"\0" + hash_of(content["source"]) + hash_of(call["destination"]))
    return messages


def operations_in(l1: Sandbox, levels: range) -> list[Operation]:
    lists = ([message for content in operation["contents"] for message in messages_of(content)]
             for level in levels for operation in l1.block("operations/3", level))
    return [("operation", messages) for messages in lists if messages]


def post(l1: Sandbox, source: str, *messages: bytes) -> None:
    l1.client("--wait", 1, "send", "smart", "rollup", "message",
              "hex:" + json.dumps([message.hex() for message in messages]), "from", source)


def transfer(l1: Sandbox, destinations: list[str], *flags: object) -> None:
    """In one operation. The contract fails for a destination that is no rollup."""
    calls = [{"destination": "ticketer", "amount": "0", "entrypoint": "upgrade", "arg": f'Pair "{each}" 0xab'}
             for each in destinations]
    l1.client("--wait", 1, "multiple", "transfers", "from", "user", "using", json.dumps(calls), "--burn-cap", 1, *flags)


def transfer_and_fail(world: Deployment) -> None:
    l1, since, said = world.l1, world.l1.level(), ""
    try:
        transfer(l1, [world.address, l1.user], "--force", "--default-gas-limit", 20000, "--default-storage-limit", 100,
                 "--default-fee", 0.1)
    except Failure as failure:
        said = str(failure)
    check(any("backtracked" in str(l1.block("operations/3", level)) for level in range(since, l1.level() + 1)),
          f"L1 has not included the operation that fails: {said}")


def check_infos(l1: Sandbox, readings: list[Reading], levels: range) -> None:
    """The checker cannot compare these with L1's blocks."""
    infos = {level: message for level, number, message in readings if number == 1}
    check(list(infos) == list(levels), f"the kernel had the levels {list(infos)}, expected {levels}")
    for level, info in infos.items():
        before = l1.block("header", level - 1)
        seconds = int(datetime.datetime.fromisoformat(before["timestamp"]).timestamp())
        check(info == b"\0\3" + seconds.to_bytes(8, "big") + hash_of(before["hash"], 32),
              f"level {level} has the Info {info.hex()} after {before}")


def check_log(world: Deployment) -> bytes:
    """Returns the recording of all levels so far."""
    l1, origination, last = world.l1, world.on_l1("genesis_info")["level"], world.l1.level()
    l1.wait(lambda: (get(world.node.url + "/global/block/head/level") or 0) >= last, f"Octez runs level {last}", 40)
    levels, readings = range(origination + 1, last + 1), read_log(bytes.fromhex(world.node.value("/log", last)))
    operations = operations_in(l1, levels)
    recording = make_recording(origination, operations, readings)
    found = violations(world.build, "tezos", recording)
    check(not found, f"Octez breaks a rule: {found}")
    check_infos(l1, readings, levels)
    step(f"{len(levels)} levels keep the rules, with operations of {[len(each) for _, each in operations]} messages")
    return recording


def inbox_rules(world: Deployment) -> None:
    """A bare kernel records its inboxes, which must keep the rules that a wrapped guest's are checked against."""
    world.prepare("inbox")
    l1 = world.l1
    l1.client("--wait", 1, "originate", "contract", "ticketer", "transferring", 0, "from", "user", "running",
              ROOT / "tests/octez/ticketer.tz", "--burn-cap", 1)
    said = l1.client("--wait", 1, "originate", "smart", "rollup", "other", "from", "user", "of", "kind", "wasm_2_0_0",
                     "of", "type", TYPE, "with", "kernel", "00", "--burn-cap", 10)
    other = re.findall(r"sr1\w+", said)[0]
    shutil.copy(world.build / RECORDER, world.kernel)
    world.operator.settings["ROLLUP_TYPE"] = TYPE
    world.address = world.operator.run("deploy_rollup", "--force").split()[-1]
    world.operator.spawn("run_node")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        for messages in [b"", b"\0\1", b"b", bytes(4095), b"same", b"same"], [b"%d" % n for n in range(300)]:
            posting = pool.submit(post, l1, "baker", *messages)  # usually in the block of the transfers
            transfer(l1, [world.address, world.address, other])
            posting.result()
    transfer_and_fail(world)
    for messages in [b"s", b"dropped"], [b"t", b"dropped"], [b"last"]:
        post(l1, "user", *messages)
    recording = check_log(world)
    check(unread(recording) == [b"\1dropped"] * 2, f"the kernel has not read {unread(recording)}")
    if os.environ.get("RECORD_INBOX"):
        FROM_OCTEZ.write_bytes(lzma.compress(recording))
