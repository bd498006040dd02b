#!/usr/bin/env python3
"""docs/build/wrap.md, word by word. After 1,000 further messages, the rollup, the sequencer and the bare guest have
the same storage and outbox. A changed kernel file gets all of them again."""

import concurrent.futures
import random
import subprocess

from ledger import ADMIN, DEPOSIT, KERNEL, SOURCE, SOURCE_BYTES, TICKETER, Ledger, deposit_parameter, sized

from tests.lib.harness import check, main, step, until  # pylint: disable=wrong-import-order

ROUNDS, TRANSACTIONS = 5, 200
ACCOUNTS = "alice", "bob", *(f"user{n}" for n in range(10))


def command(rng):
    payer, payee = rng.choices(ACCOUNTS, k=2)
    kind = rng.random()
    if kind < 0.7:
        return f"pay {payer} {payee} {rng.randrange(300)}".encode()
    if kind < 0.9:
        return f"withdraw {payer} {SOURCE} {rng.randrange(20)}".encode()
    return rng.randbytes(rng.randrange(1, 50))


def transaction(rng):
    """One in a hundred is a list of messages."""
    if rng.random() > 0.01:
        return command(rng)
    return b"".join(
        len(message).to_bytes(2, "little") + message for message in (command(rng), bytes(4095), command(rng))
    )


def transfer_line(sender, parameter):
    return f"transfer {(parameter + sender + SOURCE_BYTES).hex()}"


def wait_ordered(ledger, items):
    """A pre-block after which the guest has got them all."""
    return until(
        lambda: (
            (index := ledger.submit(b"tick"))
            and ledger.get(f"{ledger.url}/v1/preblocks/{index}")["delayed"] == len(items)
            and index
        ),
        60,
        "the committee has ordered all items",
    )


def send_mix(ledger):
    """Returns all items of the log as lines for wrap_compare, and the last pre-block."""
    rng = random.Random(1)
    items = [
        transfer_line(TICKETER, bytes.fromhex(DEPOSIT["data"])),
        f"direct {f'withdraw bob {SOURCE} 10'.encode().hex()}",
    ]
    for account in ACCOUNTS:
        ledger.transfer(TICKETER, deposit_parameter(account, 500))
        items.append(transfer_line(TICKETER, deposit_parameter(account, 500)))
    wait_ordered(ledger, items)
    with concurrent.futures.ThreadPoolExecutor(25) as pool:
        for _ in range(ROUNDS):
            transfers = [
                (TICKETER, deposit_parameter(account, rng.randrange(64, 2000))) for account in rng.sample(ACCOUNTS, 4)
            ]
            transfers += [(ADMIN, deposit_parameter("alice", 100, ADMIN)), (TICKETER, b"\5\x08\x0a" + sized(bytes(33)))]
            for sender, parameter in transfers:
                ledger.transfer(sender, parameter)
                items.append(transfer_line(sender, parameter))
            items.append(f"direct {command(rng).hex()}")
            ledger.type(f"dsn bridge force {items[-1].split()[1]}")
            list(pool.map(ledger.submit, [transaction(rng) for _ in range(TRANSACTIONS)]))
    return items, wait_ordered(ledger, items)


def run_bare(ledger, items, last):
    """The storage and the outbox of the bare guest, on the history that the observer has."""
    dump, script = ledger.folder / "dump", ledger.folder / "script"
    lines = [f"set /config/ticketer {TICKETER.hex()}", f"set /config/admin {ADMIN.hex()}", f"dump {dump}"]
    done = 0
    for index in range(1, last + 1):
        delayed = ledger.get(f"{ledger.url}/v1/preblocks/{index}")["delayed"]
        listed = ledger.get(f"{ledger.url}/v1/preblocks/{index}/transactions?data=1&limit=100")["items"]
        # Within one L1 level, transfers would come before direct messages.
        lines += [item + "\nend 0" for item in items[done:delayed]]
        lines += [*(f"tx {entry['data']}" for entry in listed), "end"]
        done = delayed
    check(sum(line.startswith("tx ") for line in lines) > ROUNDS * TRANSACTIONS, "the history lacks transactions")
    script.write_text("\n".join(lines))
    compared = subprocess.run(
        [ledger.build / "tests/kernel/wrap/wrap_compare", ledger.folder / "ledger" / KERNEL, script],
        capture_output=True,
        text=True,
        check=False,
    )
    check(compared.returncode == 0, compared.stdout + compared.stderr)
    values = [line.partition(" ")[::2] for line in dump.read_text().splitlines()]
    return (
        {path: value for path, value in values if path.startswith("/") and not path.startswith("/dsn")},
        [value for path, value in values if path == "outbox"],
    )


def listed_outbox(ledger):
    """The receiver and the amount of each message that is not executed."""
    calls = [
        message["message"]["transactions"]
        for level in ledger.get(ledger.node + "/local/outbox/pending")
        for message in level["messages"]
    ]
    check(
        all((call["destination"], call["entrypoint"]) == (DEPOSIT["sender"], "withdraw") for (call,) in calls),
        str(calls),
    )
    return [
        (call["parameters"]["args"][0]["string"], int(call["parameters"]["args"][1]["args"][3]["int"]))
        for (call,) in calls
    ]


def outbox_message(receiver, amount):
    """For an amount below 64."""
    contract = b"\1" + TICKETER + b"\0"
    ticket = b"\x09\x9d" + sized(b"\x0a" + sized(contract) + b"\3\x6c\3\x0b\0" + bytes([amount])) + sized(b"")
    return (b"\0" + sized(b"\7\7\1" + sized(receiver.encode()) + ticket + contract + sized(b"withdraw"))).hex()


def expect_everywhere(ledger, last, storage, outbox, executed):
    until(
        lambda: (
            (rollup := ledger.get(ledger.url + "/v1/rollup"))["finalized"] >= last and rollup["final_check"] == "digest"
        ),
        120,
        lambda: f"L1 confirms the sequencer's digest of writes and outbox messages: {ledger.rollup.tail()}",
    )
    until(
        lambda: ledger.on_l1() == storage, 60, lambda: f"the rollup has {ledger.on_l1()}, and the bare guest {storage}"
    )
    until(lambda: ledger.optimistic() == storage, 60, lambda: f"the sequencer has {ledger.optimistic()}, not {storage}")
    until(
        lambda: [outbox_message(*call) for call in listed_outbox(ledger)] == outbox[executed:],
        60,
        lambda: f"the rollup's outbox has {listed_outbox(ledger)}, and the bare guest's {len(outbox)} messages",
    )
    check(ledger.get(ledger.sequencer + "/status")["divergences_total"] == 0, "the optimistic state diverged")


def test(args, directory, worlds):
    ledger = Ledger(args.build, directory)
    worlds.append(ledger)
    ledger.follow_guide()
    ledger.wait_line("kernel: alice pays 30 to bob")
    check("kernel: applied" not in ledger.log.read_text(), "the terminal shows DSN's own debug lines")

    items, last = send_mix(ledger)
    storage, outbox = run_bare(ledger, items, last)
    check(
        len(storage) == len(ACCOUNTS) + 2 and len(outbox) > 50, f"the mix did little: {storage}, {len(outbox)} messages"
    )
    expect_everywhere(ledger, last, storage, outbox, executed=1)
    step(f"{len(storage)} values and {len(outbox)} outbox messages are equal after {last} pre-blocks")

    ledger.type(f"touch {KERNEL}")
    ledger.reloaded(1)
    expect_everywhere(ledger, last, storage, outbox, executed=0)
    step("a changed kernel gets the transfers and direct messages again")


main(__doc__, test)
