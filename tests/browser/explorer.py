#!/usr/bin/env python3
"""The observer's explorer in Chromium, with a real committee and a scripted sequencer: links that survive a reload,
failures that look like failures, and an application's text that stays text.

Pictures of it are in BUILD/browser."""

import argparse
import hashlib
import json
import pathlib
import re
import struct
import sys
import urllib.parse
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.explorer_visit import PHONE, Visit
from tests.lib.webdriver import Browser, find_programs
from tests.lib.harness import TRANSACTIONS, Cluster, check, main, step, until
from tests.lib.observer import Observer
from tests.lib.scripted_sequencer import Exchange, ScriptedSequencer

Outcome = dict[str, Any]

ALICE, BOB = "tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU", "tz2BFTyPeYRzxd5aiBchbXN3WCZhx7BqbMBq"
TZ5 = "tz5MUbvw3ozyhmR8Bqkk1Ne8FFAVV3gZ88yM"
CONTRACT = "KT1RJ6PbjHpwc3M5rw5s2Nbmefwbuwbdxton"
FA2, TICKET = f"{CONTRACT}:7", f"{CONTRACT}:ticket:{'ab' * 20}"
LONG_NAME = "a-member-with-the-longest-name-that-a-committee-file-will-allow"
ROLLUP = {
    "address": "sr1Ghq66tYK9y3r8CC1Tf8i8m5nxh8nTvZEf", "preblock": 4, "finalized": 2, "outcomes": True,
    "complete_from": 1, "wallets": ["tz1", "tz2"], "fees": {"call": "20", "byte": "1", "million_steps": "10"},
    "bridge": {"contract": "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi", "items": 5, "applied": 4, "locked": "3500000",
               "withdrawals": 2, "tokens": [{"token": FA2, "locked": str(2**120 - 1)}]},
}
BLANK = {
    "kind": "transaction", "status": "applied", "cause": "none", "reason": None, "finality": "optimistic",
    "position": 0, "hash": None, "item": None, "sender": ALICE, "action": None, "fee": "212", "steps": 5210,
    "events": [], "debug": [], "deposit": None, "withdrawals": [], "truncated": False,
}


def markup(where: str) -> str:
    return f"<img src=x onerror=alert(1)><a href=javascript:1>{where}</a>" + "W" * 80


def table(name: str, key: dict[str, str], value: dict[str, str], *rows: tuple[object, ...]) -> dict[str, Any]:
    def declared(fields: dict[str, str]) -> list[dict[str, str]]:
        return [{"name": field, "type": kind} for field, kind in fields.items()]

    return {"name": name, "key": declared(key), "value": declared(value), "rows": len(rows), "all": [
        {"key": dict(zip(key, row, strict=False)), "value": dict(zip(value, row[len(key):], strict=True))}
        for row in rows]}


NOBODY = ALICE  # her address is all zeros
TABLES = [
    table("balance", {"account": "address"}, {"balance": "tez"}, (ALICE, "4000000"), (BOB, "1500000")),
    table("token", {"account": "address", "token": "token"}, {"amount": "u128"}, (ALICE, FA2, str(2**120 - 1))),
    table("orders", {"price": "tez", "id": "u32"}, {"owner": "address", "size": "i64.2", "until": "time"},
          *((str(250_000 * n), n, NOBODY if n == 2 else BOB, "-1234.50", 1798718400000) for n in range(1, 31))),
    table("W" * 24, {"account": "address", markup("column"): "text160"}, {"note": "text36", "until": "time"},
          (ALICE, markup("cell"), BOB, str(2**64 - 1))),
]
VALUES = {"/index": "0000000000000004", "/state/app/motto": markup("value").encode().hex(),
          **{f"/state/app/many/{n:02}": "" for n in range(60)}}
OUTBOXES: list[dict[str, Any]] = []


def order(observer: Observer, transaction: bytes, **values: object) -> Outcome:
    digest = hashlib.blake2b(transaction, digest_size=32).hexdigest()
    cluster = observer.cluster  # the observer takes nothing while its sequencer is down
    done = cluster.run_until(lambda done: done.returncode == 0, cluster.tool("dsn"), "submit", "--text",
                             transaction.decode(), "--transactions-url", cluster.url(1, TRANSACTIONS))
    preblock = json.loads(done.stdout)["index"]
    until(lambda: observer.last() >= preblock, 30, "the observer has the transaction")
    return {**BLANK, "id": digest, "hash": digest, "preblock": preblock, **values}


def make_outcomes(observer: Observer) -> dict[str, Outcome]:
    """In the order of execution."""
    event = {"name": "payment", "fields": {"from": ALICE, "to": BOB, "amount": "1500000"}}
    paid = order(observer, b"paid", action=f"pay 1.5 tez to {BOB}", events=[event], finality="final")
    item = {**BLANK, "preblock": paid["preblock"], "finality": "final"}
    return {
        "deposit": {**item, "id": "item-1", "item": 1, "kind": "deposit", "sender": None,
                    "deposit": {"amount": "5500000", "token": None, "receiver": ALICE}},
        "forced": {**item, "id": "item-2", "item": 2, "kind": "forced", "hash": "f0" * 32,
                   "action": f"withdraw 2 tez to {ALICE}",
                   "withdrawals": [{"id": "withdrawal-1", "amount": "2000000", "token": None, "to": ALICE}]},
        "token": {**item, "id": "item-3", "item": 3, "kind": "deposit", "sender": None,
                  "deposit": {"amount": str(2**120 - 1), "token": FA2, "receiver": ALICE},
                  "events": [{"name": "deposit", "fields": {"to": ALICE, "token": FA2}}]},
        "refund": {**item, "id": "item-4", "item": 4, "kind": "deposit", "sender": None, "status": "failed",
                   "cause": "trap", "deposit": {"amount": "500", "token": TICKET, "receiver": ALICE},
                   "withdrawals": [{"id": "withdrawal-2", "amount": "500", "token": TICKET, "to": TZ5}]},
        "paid": paid,
        "copy": order(observer, b"paid", status="duplicate", action=paid["action"]),
        "overdraft": order(observer, b"overdraft", status="failed", cause="application",
                           reason="the balance is too low", action=f"pay 99 tez to {BOB}"),
        "trade": order(observer, b"trade", action="buy 5 at 9", events=[
            {"name": "trade", "fields": {"seller": BOB, "left": "3"}}, {"name": "filled", "fields": {"by": ALICE}}]),
        "expiry": {**item, "id": "timer-4-0", "kind": "timer", "sender": None,
                   "events": [{"name": "expired", "fields": {"order": "7", "owner": BOB}}]},
        "hostile": order(observer, markup("bytes").encode(), status="failed", cause="application",
                         reason=markup("reason"), action=markup("action"), debug=[markup("debug")],
                         events=[{"name": markup("event"), "fields": {markup("field"): markup("value")}}]),
    }


def state_answer(path: str, query: dict[str, str]) -> object:
    """Compares a key's fields as texts, and takes a cursor for a position."""
    if path == "/v1/state":
        return {"preblock": 4, "value": VALUES.get(query["path"])}
    if path == "/local/outbox/pending":
        return [one for one in OUTBOXES if one["outbox_level"] == int(query["outbox_level"])]
    if path == "/state/subkeys":
        above = query["path"].rstrip("/") + "/"
        names = {(one + "/").removeprefix(above).split("/")[0] for one in VALUES if (one + "/").startswith(above)}
        return sorted(name for name in names if "after_key" not in query or name > query["after_key"])
    if path == "/v1/tables":
        return {"tables": [{**one, "all": None} for one in TABLES]}
    [rows] = [one["all"] for one in TABLES if path == "/v1/tables/" + one["name"]]
    text, at, limit = query.get("prefix", "[]"), int(query.get("cursor", 0)), int(query["limit"])
    prefix = [field.lstrip("0") for field in json.loads(text)] if text.startswith("[") else [text]
    rows = [row for row in rows if [str(field) for field in row["key"].values()][:len(prefix)] == prefix]
    rows = rows[::-1] if query.get("order") == "desc" else rows
    return {"preblock": 4, "rows": rows[at:at + limit], "cursor": str(at + limit) if at + limit < len(rows) else None}


def serve(exchange: Exchange, outcomes: list[Outcome]) -> None:
    """Lists have one outcome a page, so that the page has to follow cursors."""
    url = urllib.parse.urlsplit(exchange.path)
    query, name = dict(urllib.parse.parse_qsl(url.query)), url.path.removeprefix("/v1/outcomes").strip("/")
    if not url.path.startswith("/v1/outcomes"):
        exchange.reply(200, state_answer(url.path, query))
        return
    if name:
        found = [one for one in outcomes if name in (one["id"], *(paid["id"] for paid in one["withdrawals"]))]
        exchange.reply(*((200, found[0]) if found else (404, {"code": "not_found", "message": "unknown"})))
        return
    found = [one for one in outcomes if all(query.get(key, "") in json.dumps(one) for key in ("account", "token"))
             and all(str(one[key]) == query[key] for key in ("kind", "preblock") if key in query)]
    found, at = found[::-1] if query.get("order") == "desc" else found, int(query.get("after", 0))
    exchange.reply(200, {"outcomes": found[at:at + 1], "cursor": str(at + 1), "more": at + 1 < len(found)})


def an_overdraft_is_no_success(visit: Visit, overdraft: Outcome) -> None:
    visit.open(f"tx/{overdraft['id']}", "Failed", "the balance is too low", "Optimistic", "212 units", LONG_NAME[:20])
    overdraft["finality"] = "final"
    visit.sees("#verdict", "Failed", "Final")
    check("applied" not in visit.sees("main").lower(), f"an overdraft is shown as applied: {visit.sees('main')}")
    check(visit.browser.run("return document.querySelector('#verdict').className") == "bad", "its colour")
    visit.keep("overdraft")
    step("an overdraft shows its reason, and becomes final without a reload")


def links_lead_on(visit: Visit, outcomes: dict[str, Outcome]) -> None:
    browser, paid, copy = visit.browser, outcomes["paid"], outcomes["copy"]
    visit.open(f"preblock/{copy['preblock']}", "Duplicate")
    browser.click("#view td a")
    visit.sees("#verdict", "Duplicate")
    browser.click(f"#view .note a[href='#/tx/{paid['id']}']")
    visit.sees("#view", "Applied", "payment", "1500000", "Copy 2")
    visit.keep("payment")
    browser.click(f"#events a[href='#/account/{BOB}']")
    visit.sees("#view", "Account", BOB, "pay 1.5 tez", "pay 99 tez")
    browser.ask("POST", "/refresh")
    check("item-1" not in visit.sees("#view", "Account", BOB, "pay 1.5 tez"), "another account's deposit is shown")
    visit.keep("account")
    browser.ask("POST", "/back")
    visit.sees("#verdict", "Applied")
    browser.write("#query", str(paid["preblock"]))
    visit.sees("#view", "1 transaction and 5 other items", "Timer: expired order 7", "Deposit of 5.5 tez",
               "Forced: withdraw 2 tez")
    visit.keep("preblock")
    browser.click("nav a[href='#/bridge']")
    visit.sees("#view", "3.5 tez", "4 executed, 1 waiting", "item-1", "item-2", "withdrawal-1")
    visit.keep("bridge")
    browser.write("#query", "withdrawal-1")
    visit.sees("#view", "The outcome that made it", "2 tez to")
    visit.open("", "Latest outcomes", ROLLUP["address"], LONG_NAME, "the balance is too low")
    visit.keep("network")
    step("links lead to transactions, accounts, pre-blocks and the bridge, and survive a reload")


def tokens_are_not_tez(visit: Visit) -> None:
    most = f"{2**120 - 1:,}"
    visit.open("bridge", f"3.5 tez\n{most} of KT1RJ6Pb…dxton:7", "Deposit of 500 of KT1RJ6Pb…dxton:ticket:",
               "Refund of")
    visit.open("outcome/withdrawal-2", f"500 of {TICKET} to", "The deposit is refunded")
    visit.keep("refund")
    visit.open("outcome/item-3", f"{most} of {FA2} to")
    visit.browser.click(f"#events a[href='#/token/{FA2}']")
    check("item-4" not in visit.sees("#view", "FA2 token", f"Locked\n{most}", "item-3"), "another token is shown")
    visit.keep("token")
    visit.browser.write("#query", TICKET)
    visit.sees("#view", "Ticket", "item-4")
    step("tokens in deposits, withdrawals and events lead to the token's outcomes")


def a_withdrawal_is_paid_only_when_the_bridge_says_so(visit: Visit) -> None:
    """The second withdrawal of a message. ledger.py has the usual states, with a real rollup."""
    visit.open("outcome/withdrawal-1", "No final block of L1 has it")
    visit.open("outcome/withdrawal-2", "Queued")
    OUTBOXES.append({"outbox_level": 300, "status": "lost", "messages": [{"message_index": 1}]})
    VALUES["/withdrawals/1/message"] = struct.pack("<3I", 2, 300, 1).hex()
    visit.sees("#payout .status", "Expired")
    check("not lost" not in visit.sees("#payout", "only before protocol 027"), "a promise to a tz5 account")
    visit.keep("expired")
    OUTBOXES[0]["messages"] = [{"message_index": 0}]
    visit.sees("#payout .status", "Sent")
    step("a withdrawal is queued, expires, and is not called paid when the rollup node omits it")


def a_reload_undoes_a_payout(visit: Visit, sequencer: ScriptedSequencer) -> None:
    """`dsn dev` resets L1 for a new kernel. The page asks for the outcome at each refresh."""
    def refreshes() -> int:
        return sum("/v1/outcomes/withdrawal-2" in one.target for one in sequencer.asked)

    VALUES["/withdrawals/1/paid"] = ""
    visit.sees("#payout .status", "Paid")
    del VALUES["/withdrawals/1/paid"]
    OUTBOXES[0] = {"outbox_level": 7, "status": "executable", "messages": [{"message_index": 0}]}
    VALUES["/withdrawals/2/message"] = struct.pack("<3I", 1, 7, 0).hex()
    VALUES["/withdrawals/1/message"] = struct.pack("<3I", 1, 6, 0).hex()
    before = refreshes()
    until(lambda: "Paid" not in visit.sees("#payout .status") or check(refreshes() < before + 10, "it stays paid"),
          60, "the page asks again")
    visit.sees("#payout .status", "Executable")
    step("a paid withdrawal is executable again after a reload of the kernel")


def failures_are_in_plain_words(visit: Visit, sequencer: ScriptedSequencer, paid: Outcome) -> None:
    visit.open("table/orders", "0.25 tez")
    sequencer.answer_with(502, {"code": "rollup_failed", "message": "http://127.0.0.1:1/global: no reply"})
    visit.sees("#view", "The rollup node does not answer.")
    sequencer.answer_with(500, {"code": "of_a_later_release", "message": "/var/lib/dsn: Error 5"})
    visit.sees("#view", "The observer cannot answer now.")
    sequencer.answer_with(200, {})
    visit.sees("#view", "cannot make sense")
    sequencer.answer_with(503, {"code": "no_state", "message": "loading"})
    sequencer.rollup = (503, {"code": "no_state", "message": "loading"})
    visit.open(f"tx/{paid['id']}", "Outcome unknown", "is loading its state", "Ordered in pre-block")
    visit.browser.check_no_raw_error()
    step("failures are in plain words, and without the sequencer an ordered transaction has an unknown outcome")


def an_application_names_its_unit(visit: Visit, sequencer: ScriptedSequencer, paid: Outcome) -> None:
    visit.open(f"account/{ALICE}", "amount 1500000", "212 units", "does not name its unit")
    sequencer.rollup = (200, {**ROLLUP, "unit": {"name": "<img src=x>", "decimals": 2, "fields": ["amount", "by"]}})
    visit.sees("#view", "amount 15,000 <img src=x>", "2.12 <img src=x>", "left 3", "filled by this account")
    check("does not name" not in visit.sees("#view"), "the note on plain numbers stays")
    visit.open("outcomes", "0.2 <img src=x> for a call")
    sequencer.rollup = (200, ROLLUP)
    visit.open(f"tx/{paid['id']}", "1500000", "212 units")
    step("fees and the declared fields are in the application's unit, or plain numbers without one")


def an_account_has_balances_and_events(visit: Visit, observer: Observer, trade: Outcome) -> None:
    visit.open(f"account/{BOB}", "balance\n1.5 tez", "no row in the tables token, WWW",
               "trade seller this account, left 3", "expired order 7, owner this account")
    check("filled" not in visit.sees("#view"), "an event of another account is shown")
    ms = observer.get(f"/v1/preblocks/{trade['preblock']}")["timestamp"]
    clock = visit.browser.run("return new Date(arguments[0]).toLocaleTimeString('en-GB')", ms)
    visit.sees(f"tr:has(a[href='#/tx/{trade['id']}']) time", clock)
    visit.open(f"account/{ALICE}", "balance\n4 tez", f"{2**120 - 1:,}", "filled by this account", "trade seller tz2")
    visit.keep("balances")
    step("an account shows its rows, and each outcome its time and the events that concern the account")


def the_state_can_be_browsed(visit: Visit, sequencer: ScriptedSequencer) -> None:
    def prices() -> list[str]:
        return re.findall(r"([\d.]+) tez", visit.sees(".rows"))

    def asks(*parts: str) -> None:
        until(lambda: any(all(part in urllib.parse.unquote(one.target) for part in parts) for one in sequencer.asked),
              60, f"the page asks for {parts}")

    browser = visit.browser
    browser.click("nav a[href='#/state']")
    visit.sees("#view", "price: tez, id: u32", "30", "index")
    visit.keep("state")
    browser.click("#tables a[href='#/table/orders']")
    check("tz1Ke2h" not in visit.sees(".rows", "0.25 tez", "-1,234.50", "2026", "none"), "zeros are an account")
    check(len(prices()) == 25, f"the first page: {prices()}")
    visit.keep("table")
    browser.click("#view a[href*='cursor=']")
    visit.sees(".rows", "7.5 tez")
    check(prices() == ["6.5", "6.75", "7", "7.25", "7.5"], f"the second page: {prices()}")
    browser.write("#key input", "0.75")
    until(lambda: prices() == ["0.75"], 60, prices)
    browser.ask("POST", "/refresh")
    until(lambda: prices() == ["0.75"], 60, prices)
    browser.click("#key button[name=start]")
    asks('from=["0750000"]')
    visit.sees(".rows", "0.25 tez")
    browser.click("#view a[href*='order=desc']")
    visit.sees(".rows", "7.5 tez")
    browser.click("#view a[href*='final=true']")
    asks('to=["0750000"]', "order=desc", "final=true")
    visit.sees("#view", "The final state")
    browser.write("#key input", "x")
    visit.sees("#view", "field price: expected tez")
    visit.open("table/absent", "No such table")

    browser.write("#query", "/state/app/many")
    check("50" not in visit.sees("#paths", "00", "49"), "a page has 50 names")
    browser.click("#view a[href*='after=49']")
    check("49" not in visit.sees("#paths", "50", "59"), "the second page repeats a name")
    visit.open("state?path=/index", "8 bytes", "4, if it is big-endian")
    visit.open("state?path=/absent", "nothing at this path")
    step("tables have pages and a search by key, and paths lead to values")


def untrusted_text_stays_text(visit: Visit, hostile: Outcome) -> None:
    everything = [markup(where) for where in ("reason", "action", "debug", "event", "field", "value")]
    for path, texts in ((f"preblock/{hostile['preblock']}", everything[:1]),
                        (f"account/{ALICE}", [*everything[:1], *everything[3:5], markup("column"), markup("cell")]),
                        ("state", [markup("column")]), ("table/" + "W" * 24, [markup("cell"), str(2**64 - 1)]),
                        ("state?path=/state/app/motto", ["“<img src=x"]),
                        ("outcomes", everything[:1]), ("", everything[:1]), ("tx/<img src=x>", ["64 hex digits"]),
                        (f"tx/{hostile['id']}", [*everything, "“<img src=x"])):
        visit.open(path, *texts)
        check(not visit.browser.run("return document.querySelector('img, a[href^=java]')"), f"{path} made markup")
        check(not visit.browser.run(f"return document.querySelector('.rows a[href$={BOB}]')"), "a text is a link")
    visit.keep("hostile")
    step("reasons, actions, events, debug lines, rows and values stay text")


def a_halt_is_on_every_view(visit: Visit, sequencer: ScriptedSequencer) -> None:
    halt = {"reason": "the rollup is halted: " + markup("reason"), "exits_work": False}
    announced = [{"kind": "kernel", "state": "notice", "notice_ends": 9}]
    sequencer.halt, sequencer.rollup = halt, (200, {**ROLLUP, "halt": halt, "announcements": announced})
    for path, text in ("", "Latest outcomes"), ("bridge", "Locked"), ("outcomes", "no exit works"):
        visit.open(path, text, "Do not deposit", "The cause: <img")
        visit.keep(f"halt-{path}")
    check("exits are safe" not in visit.sees("main"), "the notice promises an exit")
    sequencer.halt = {**halt, "exits_work": True}
    visit.sees("#halt", "you can still withdraw")
    sequencer.halt, sequencer.rollup = None, (200, ROLLUP)
    until(lambda: "halted" not in visit.sees("main"), 60, "the halt ends")
    step("a halt is on every view, until it ends")


def a_rewind_reloads_the_page(visit: Visit, sequencer: ScriptedSequencer) -> None:
    sequencer.rollup = (200, {**ROLLUP, "rewinds": 3})
    visit.browser.open("about:blank")
    visit.open("bridge", "Locked")
    visit.browser.run("window.isOld = true")
    sequencer.rollup = (200, {**ROLLUP, "rewinds": 4})
    until(lambda: not visit.browser.run("return window.isOld"), 60, "the page is loaded again")
    sequencer.rollup = (200, ROLLUP)
    visit.browser.open("about:blank")
    step("after dsn rewind, the page forgets the deleted pre-blocks")


def a_replacement_is_shown(visit: Visit, sequencer: ScriptedSequencer) -> None:
    contract = "KT1RJ6PbjHpwc3M5rw5s2Nbmefwbuwbdxton"
    governance = {"contract": contract, "replacement": {"level": 14409, "refuses_submissions": True}}
    sequencer.rollup = (200, {**ROLLUP, "governance": governance})
    for path, text in ("", "Latest outcomes"), ("outcomes", contract):
        visit.open(path, text, "replaces the committee at L1 level 14,409", "takes no more")
        visit.keep(f"replacement-{path}")
    sequencer.rollup = (200, ROLLUP)
    step("the governance and its replacement of the committee are shown")


def on_a_dark_phone(visit: Visit, outcomes: dict[str, Outcome]) -> None:
    visit.browser.command("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark"}])
    visit.browser.command("Emulation.setDeviceMetricsOverride", **PHONE)
    visit.keep("phone-hostile")
    for name, path, text in (("overdraft", f"tx/{outcomes['overdraft']['id']}", "too low"),
                             ("refund", "outcome/withdrawal-2", TICKET),
                             ("account", f"account/{ALICE}", "4 tez"), ("state", "state", "orders"),
                             ("table", "table/orders", "0.25 tez"), ("text", "table/" + "W" * 24, "cell"),
                             ("bridge", "bridge", "withdrawal-1"), ("network", "", "too low")):
        visit.open(path, text)
        visit.keep(f"phone-{name}")
    check("Space pauses" not in visit.sees("main"), "a phone gets keyboard hints")


def test(args: argparse.Namespace, directory: pathlib.Path, clusters: list[Any]) -> None:
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    names = cluster.committee.read_text().replace('"node-1"', f'"{LONG_NAME}"').replace('"node-', f'"{LONG_NAME[:20]}-')
    cluster.committee.write_text(names)
    cluster.start_all("--init")
    observer = Observer(cluster, "observer", cluster.base, "--sequencer-url", f"http://127.0.0.1:{cluster.base + 2}")
    outcomes = make_outcomes(observer)
    sequencer = ScriptedSequencer(cluster.base + 2, (200, ROLLUP))
    sequencer.script = lambda exchange: serve(exchange, list(outcomes.values()))
    clusters += [sequencer, browser := Browser(directory, cluster.base + 8, height=1200)]
    browser.watch_for_raw_errors()
    visit = Visit(browser, f"http://127.0.0.1:{observer.port}", args.build / "browser")
    visit.pictures.mkdir(exist_ok=True)
    an_overdraft_is_no_success(visit, outcomes["overdraft"])
    links_lead_on(visit, outcomes)
    tokens_are_not_tez(visit)
    an_account_has_balances_and_events(visit, observer, outcomes["trade"])
    an_application_names_its_unit(visit, sequencer, outcomes["paid"])
    the_state_can_be_browsed(visit, sequencer)
    a_withdrawal_is_paid_only_when_the_bridge_says_so(visit)
    a_reload_undoes_a_payout(visit, sequencer)
    a_halt_is_on_every_view(visit, sequencer)
    a_rewind_reloads_the_page(visit, sequencer)
    a_replacement_is_shown(visit, sequencer)
    untrusted_text_stays_text(visit, outcomes["hostile"])
    on_a_dark_phone(visit, outcomes)
    errors = [line for line in browser.log() if line["level"] == "SEVERE"]
    check(not errors, f"the console: {errors}")
    failures_are_in_plain_words(visit, sequencer, outcomes["paid"])


if __name__ == "__main__":
    if not all(find_programs()):
        sys.exit("FAILED  chromium and chromium-driver are not installed (scripts/setup.sh)")
    main(__doc__, test)
