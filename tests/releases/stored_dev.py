"""A directory of `dsn dev`, which ran first with a user's kernel and a transfer from L1, and then with its own."""

import recorded
from tests.lib import release
from tests.lib.dev_network import Dev, finalize
from tests.lib.harness import check, step, until
from tests.lib.web import answer_of
from tests.lib.wrapped import GUEST, external

LEFT_OUT = ["dev/*.log"]
COUNT = "/v1/state?path=/count"
TRANSFER = {"sender": "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT", "source": "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx",
            "data": "0a00000001ff"}


def start(stage, *flags, block_time="200ms"):
    return stage.own(Dev([stage.build / release.DSN], stage.directory / "dev.log", "--block-time", block_time,
                         "--data-dir", stage.directory / "dev", *flags)).ready()


def value(dev, request):
    return recorded.answer(dev.url, request)["value"]


def guest_messages(dev, count):
    until(lambda: value(dev, COUNT) == count.to_bytes(4, "little").hex(), 60, f"the guest has {count} messages")
    return [value(dev, f"/v1/state?path=/messages/{number:06}") for number in range(count)]


def write(stage):
    dev = start(stage, "--kernel", stage.build / GUEST)
    finalize(dev.url, b"first")
    answer_of(f"http://127.0.0.1:{dev.base + 3}/l1/transfer", TRANSFER)
    messages = guest_messages(dev, 2)
    dev.stop()

    dev = start(stage)
    path, node = f"/v1/transactions/{finalize(dev.url, b'second')[0]}", f"http://127.0.0.1:{dev.base + 3}"
    block = f"/global/block/{recorded.answer(node, '/global/block/head/level')}"
    stage.remember(messages=messages, observer={path: recorded.answer(dev.url, path)},
                   blocks={part: recorded.answer(node, part) for part in (f"{block}/hash", f"{block}/state_hash")})
    dev.stop()


def check_opens(stage):
    facts = stage.recall()
    dev = start(stage, block_time="1s")  # the node keeps 100 blocks
    recorded.check_answers(f"http://127.0.0.1:{dev.base + 3}", facts["blocks"])
    recorded.check_answers(dev.url, facts["observer"])
    finalize(dev.url, b"today")
    dev.stop()
    step("the built-in rollup goes on from its blocks")

    dev = start(stage, "--kernel", stage.build / GUEST)
    messages = guest_messages(dev, 4)
    check(messages == facts["messages"] + [each.hex() for each in external(b"second", b"today")], f"{messages}")
    dev.stop()
    step("a user's kernel gets the transactions and the transfer again")
