#!/usr/bin/env python3
"""docs/build/wrap.md with the Rust of RUST_VERSION. The admin then upgrades, leaves DSN and adopts it again."""

import hashlib

from ledger import ADMIN, KERNEL, TICKETER, Ledger, deposit_parameter, sized
from toolchain import find_rust

from tests.lib.harness import check, main, step, until  # pylint: disable=wrong-import-order

PAGES = "dsn-dev/preimages"


def install(ledger, root, sender=ADMIN):
    ledger.transfer(sender, b"\5\x08\x0a" + sized(root))


def prepare(ledger, flags, committee="dsn-dev/committee.json"):
    """The root of the pages, and the file."""
    ledger.type(f"dsn kernel wrap {KERNEL} --no-pace {flags}")
    ledger.type(
        f"dsn kernel pack --kernel wrapped.wasm --committee {committee} --output packed.wasm --installer {PAGES}"
    )
    folder = ledger.folder / "ledger"
    return b"\0" + (folder / PAGES / "installer.wasm").read_bytes()[-32:], (folder / "packed.wasm").read_bytes()


def expect_kernel(ledger, kernel):
    until(
        lambda: ledger.durable("value", "/kernel/boot.wasm") == kernel.hex(),
        60,
        lambda: f"the rollup runs the new kernel: {ledger.rollup.tail()}",
    )


def expect_balance(ledger, account, amount):
    until(
        lambda: ledger.durable("value", f"/balances/{account}") == f"{amount:016x}",
        60,
        lambda: f"{account} has {amount}: {ledger.on_l1()}\n{ledger.rollup.tail()}",
    )


def test(args, directory, worlds):
    ledger = Ledger(args.build, directory)
    worlds.append(ledger)
    ledger.follow_guide(find_rust(args.build))

    root, packed = prepare(ledger, "--steps 1000000000")
    install(ledger, root, sender=TICKETER)
    ledger.wait_line("kernel: refused: only the admin may upgrade")
    page = b"\0" + sized(b"\0asm\1\0\0\0")
    name = b"\0" + hashlib.blake2b(page, digest_size=32).digest()
    (directory / "ledger" / PAGES / name.hex()).write_bytes(page)
    install(ledger, name)
    ledger.wait_line("kernel: refused a kernel that lacks this or a later wrapper")
    install(ledger, root)
    expect_kernel(ledger, packed)
    index = ledger.submit(b"pay alice carol 5")
    check(
        ledger.get(f"{ledger.url}/v1/state?path=/balances/carol&after={index}")["value"] == f"{5:016x}",
        "carol is not paid",
    )
    expect_balance(ledger, "carol", 5)
    step("only the admin upgrades, and only to a wrapped kernel")

    before = ledger.on_l1()
    install(ledger, prepare(ledger, "--leave")[0])
    ledger.transfer(TICKETER, deposit_parameter("dave", 100))
    expect_kernel(ledger, (directory / "ledger" / KERNEL).read_bytes())
    expect_balance(ledger, "dave", 100)
    check(
        ledger.on_l1() == before | {"/balances/dave": f"{100:016x}"} and "dsn" not in ledger.durable("subkeys", ""),
        f"after leaving, the rollup has {ledger.durable('subkeys', '')}",
    )
    step("it leaves with its state and a deposit in flight")

    ledger.type("dsn committee new --nodes 4 --dir other")
    root, packed = prepare(ledger, "--level count", "other/committee.json --bridge-timeout 2")
    install(ledger, root)
    expect_kernel(ledger, packed)
    ledger.transfer(TICKETER, deposit_parameter("dave", 100))
    expect_balance(ledger, "dave", 200)
    check(ledger.durable("value", "/dsn/wrapper") is not None, "the wrapper does not run")
    step("it adopts a new network, and L1 forces a deposit that no member orders")


main(__doc__, test)
