#!/usr/bin/env python3
"""Both clients read seeded tables at the observer, the sequencer and the rollup node of `dsn dev`, and must get what a
model has. The tables have several levels, every type of field, deleted ranges, and leaves with only ids of calls."""

import pathlib
import random
import sys
from decimal import Decimal

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.table_clients import JavaScript, Python, fails
from tests.clients.tables.model import Model, compare
from tests.lib.dev_network import Dev
from tests.lib.harness import check, main, step
from tests.lib.short import short_or_full

import dsn  # isort: skip

CONTRACT = "KT1RJ6PbjHpwc3M5rw5s2Nbmefwbuwbdxton"
TEXTS = ["", "a", "a,b", "[1]", "a b+c&d", "%41#?", '"\\', "Zoë", "\ufeffa", "😀😀", "abcdefgh"]
WAIT = 300


def number(rng, size, decimals=0, minimum=0):
    """Each of these gives the stored bytes and the value."""
    stored = rng.choice([0, 256**size - 1, -minimum, rng.getrandbits(8 * size), rng.getrandbits(8 * size)])
    return stored.to_bytes(size, "big"), Decimal(f"{stored + minimum}e-{decimals}") if decimals else stored + minimum


def text(rng, size):
    value = rng.choice(TEXTS)
    return value.encode().ljust(size, b"\0"), value


def address(rng):
    before, after = rng.choice([(b"\0\0", b""), (b"\0\2", b""), (b"\1", b"\0"), (b"\xff\0", b"")])
    stored = before + rng.randbytes(20) + after
    return stored, dsn.address_text(stored)


def make_wide(rng):
    group, token = rng.randrange(-5, 5) * 75, dsn.fa2_token(CONTRACT, rng.getrandbits(100))
    filler, is_buy = bytes(44) + rng.randbytes(2), rng.random() < 0.5  # so that separators are long
    key = {"group": ((group + 2**63).to_bytes(8, "big"), Decimal(f"{group}e-2")), "name": text(rng, 8),
           "filler": (filler, filler), "is_buy": (bytes([is_buy]), is_buy), "member": number(rng, 1)}
    return key, {"a": number(rng, 2), "b": number(rng, 4), "c": number(rng, 8), "d": number(rng, 16),
                 "e": number(rng, 8, minimum=-2**63), "f": number(rng, 16, 38), "g": number(rng, 8),
                 "h": number(rng, 8), "owner": address(rng), "token": (dsn.token_bytes(token), token),
                 "note": text(rng, 12)}


def put(model, key, value):
    stored_key, stored_value = (b"".join(stored for stored, _ in part.values()) for part in (key, value))
    model.rows[stored_key] = {part: {name: shown for name, (_, shown) in fields.items()}
                              for part, fields in (("key", key), ("value", value))}
    return f"put {model.name} {(stored_key + stored_value).hex()}"


def delete(model, stored):
    model.absent.append((stored, model.rows.pop(stored)["key"]))
    return f"delete {model.name} {stored.hex()}"


def put_balance(model, signer, rng):
    return put(model, {"account": (dsn.address_bytes(signer.address), signer.address)}, {"balance": number(rng, 8)})


def fill(dev, rng):
    """Returns the models, and the last pre-block."""
    balances, wide, numbers = Model("balance"), Model("wide", sizes=(8, 8, 46, 1, 1)), Model("set", sizes=(4,))
    network, rollup = dsn.Network(dev.url), dsn.Rollup(dev.url)
    changes = [put(balances, {"account": address(rng)}, {"balance": number(rng, 8)}) for _ in range(300)]
    changes += [put(wide, *make_wide(rng)) for _ in range(short_or_full(700, 2500))]
    changes += [put(numbers, {"number": number(rng, 4)}, {}) for _ in range(600)]
    for model in balances, wide, numbers:
        keys = sorted(model.rows)
        changes += [delete(model, key) for key in keys[:3] + keys[len(keys) // 3:len(keys) // 2] + keys[-3:]]
    for start in range(0, len(changes), 200):
        network.submit(" ".join(changes[start:start + 200]).encode())
    for has_row in True, False:
        signer = dsn.TezosSigner(rng.randbytes(32))
        actions = [put_balance(balances, signer, rng) for _ in range(50)]
        for action in actions + ([] if has_row else [delete(balances, dsn.address_bytes(signer.address))]):
            check((outcome := rollup.call(signer, action, wait=WAIT)).ok, outcome)
    head = rollup.state("/state/tables/wide/head").value
    check(head[3] >= 2, f"the wide table has only {head[3]} levels of branches")
    check(b"|balance|moved\n" in rollup.state("/tables").value, "a new rollup has no old values")
    return [balances, wide, numbers], outcome.preblock


def mistakes(driver, client, models):
    row = next(iter(models[0].rows.values()))
    listed = client.tables()
    driver.expect([(table["name"], table["rows"]) for table in listed],
                  [(model.name, len(model.rows)) for model in models] + [("unused", 0)], "the list")
    check(listed[1]["key"][0] == {"name": "group", "type": "i64.2", "kind": "i64", "size": 8, "decimals": 2}, listed)
    driver.expect(client.table("unused").scan(), [], "a table that was never written")
    driver.expect(client.stateU64("balance", row["key"]["account"]), row["value"]["balance"], "the old path")
    fails("no_table", "expected balance, wide, set, unused", client.table("balanse").get, CONTRACT)
    fails("no_table", "expected balance, wide, set, unused", client.table("../state").count)
    fails("argument", "expected account", client.table("balance").get, {"acount": CONTRACT})
    fails("argument", "expected balance", client.table("balance").field, row["key"], "amount")


def own_writes(driver, dev, model, rng):
    """The first URL is of no rollup."""
    client = driver.open("Rollup", f"http://127.0.0.1:{dev.base + 3}", dev.url)
    signer = dsn.TezosSigner(rng.randbytes(32))
    for state in {}, {"final": True}:
        client.send(dsn.Rollup(dev.url).sign(signer, put_balance(model, signer, rng)), wait=WAIT)
        driver.expect(client.table("balance").get(signer.address, wait=WAIT, **state),
                      model.rows[dsn.address_bytes(signer.address)], f"the row after its call, with {state}")


def test(args, directory, clusters):
    dev = Dev([args.build / "cli/dsn"], directory / "dev.log", "--data-dir", directory / "net",
              "--nodes", 1, "--block-time", "300ms", "--kernel", args.build / "tests/clients/kernel_tables.wasm")
    drivers = [Python(), JavaScript(args.build / "tests/clients/tables_live")]
    clusters += [dev, drivers[1]]
    dev.ready()
    rng = random.Random(1)
    models, last = fill(dev, rng)
    step(f"tables of {[len(model.rows) for model in models]} rows")
    for name, kind, port in ("rollup node", "NodeReader", 3), ("sequencer", "Rollup", 2), ("observer", "Rollup", 0):
        for driver in drivers:
            client = driver.open(kind, f"http://127.0.0.1:{dev.base + port}")
            for model in models:
                for final in False, True:
                    compare(driver, client, model, rng, short_or_full(2, 20), final=final, after=last, wait=WAIT)
            mistakes(driver, client, models)
        step(f"both clients agree with the model at the {name}")
    for driver in drivers:
        own_writes(driver, dev, models[0], rng)
    step("a client reads its own writes")


if __name__ == "__main__":
    main(__doc__, test)
