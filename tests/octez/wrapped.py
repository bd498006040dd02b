"""A wrapped kernel on Octez. tests/lib/wrapped_guest.c lists the guest's commands."""

import json

from tests.lib.harness import check, step
from tests.lib.sandbox import get
from tests.lib.web import ask
from tests.lib.wrapped import GUEST, read_tree

SETUP = "instructions:\n  - set:\n      value: 00ff\n      to: /config/fee\n"


def originate(world):
    setup, kernel = world.directory / "setup.yaml", world.directory / "wrapped.wasm"
    setup.write_text(SETUP)
    world.dsn("kernel", "wrap", world.build / GUEST, "--setup", setup, "-o", kernel)
    world.operator.settings["ROLLUP_TYPE"] = "bytes"
    world.originate(installer=True, kernel=kernel)


def submit(world, url, body):
    """Returns the answer. A sequencer refuses with 429 while its guest is behind, as after a loop."""
    status, answer = world.l1.wait(lambda: (reply := ask(url + "/v1/transactions", body))[0] != 429 and reply,
                                   "a submission is admitted", levels=30)
    check(status == 200, f"a submission got {status} {answer}")
    return json.loads(answer)


def send_direct(world, messages):
    """In one operation."""
    frame = f"00{world.node.value('/dsn/wrapper')[96:136]}09"
    world.l1.client("send", "smart", "rollup", "message",
                    "hex:" + json.dumps([frame + message.hex() for message in messages]), "from", "user")


def wrapped(world):
    """A wrapped guest gets transactions and direct messages, traps and loops, and has the sequencer's storage."""
    world.prepare("inbox")
    originate(world)
    world.start(member_flags=("--bridge-node-url", world.url))
    (url,) = world.sequencers
    node = world.node
    check(node.value("/config/fee") == "00ff", "the setup was not written")

    direct = b"t", b"direct"  # the trap must not cost the message behind it
    send_direct(world, direct)
    messages = b"hello", b"t", b"b", b"o\0\0\0\0\0", b"l", b"end"
    for message in messages:
        submit(world, url, message)
    count = (len(messages) - 1 + len(direct)).to_bytes(4, "little").hex()  # the loop is dropped
    world.l1.wait(lambda: node.value("/count") == count, lambda: f"the guest has all messages: {node.value('/count')}")
    world.l1.wait(lambda: node.value("/dsn/sent/1"), "the outbox message has left")

    def is_final():
        rollup = get(url + "/v1/rollup")
        return rollup["final_check"] == "digest" and rollup["finalized"] == node.number("/dsn/index")

    world.l1.wait(is_final, lambda: f"the last pre-block is final by its digest: {get(url + '/v1/rollup')}")
    real = read_tree(lambda path: node.durable("subkeys", path), node.value)
    ours = read_tree(lambda path: get(f"{url}/state/subkeys?path={path or '/'}"),
                     lambda path: get(f"{url}/v1/state?path={path}")["value"])
    check(real == ours, f"the storage differs: {sorted(real.items() ^ ours.items())[:4]}")
    check("01" + b"direct".hex() in real.values(), "the guest did not get the direct message")
    check("01" + b"l".hex() not in real.values(), "the message that loops was not undone")
    check(get(url + "/status")["divergences_total"] == 0, "the optimistic state diverged")
    step(f"{len(real)} values of the guest equal the sequencer's")
