#!/usr/bin/env python3
"""An answer belongs to the rollup and the question asked, with real servers: cursors of other histories, a sequencer
that has lost its member, long lists of subkeys, and nodes of another rollup or chain."""

import http.client
import http.server
import itertools
import json
import math
import pathlib
import shutil
import signal
import sys
import threading

from outcomes import ALICE, BOB, KERNEL, expect, expect_error, summary

import dsn

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.bank import BRIDGE, unbase58
from tests.lib.harness import check, free_port_base, main, step, until
from tests.lib.sequencer import Sequencer, digest
from tests.lib.state_world import StateWorld, account
from tests.lib.wallet_user import TEZ, Stream, User, balance_path
from tests.lib.web import request, send

OTHER = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2"


def head_of(url, **headers):
    """The status and the headers of an answer."""
    reply = send(url, headers=headers, head_only=True)
    return reply.status, reply.headers


def observer_says(url, word):
    def says():
        status, headers = head_of(url + "/readyz")
        return (status, headers["DSN-Sequencer"]) == (200, word)

    until(lambda: request(url + "/healthz")[0] == 200 and says(), 60, f"the observer calls its sequencer {word}")


def refuses_cursor(user, cursor, status=409, code="bad_cursor"):
    expect_error(user, f"/v1/outcomes?after={cursor}", status, code)
    found, _ = head_of(f"http://127.0.0.1:{user.port}/v1/outcomes",
                       **{"Accept": "text/event-stream", "Last-Event-ID": str(cursor)})
    check(found == status, f"a stream after {cursor}: {found}")


def residue(hashed, count):
    return 1 + int.from_bytes(hashed[:4], "big") % (count - 1)


def cursors(world):
    def start(*removed):
        if world.sequencer:
            world.sequencer.kill()
        for path in removed:
            (shutil.rmtree if path.is_dir() else type(path).unlink)(path)
        world.start_sequencer("--mock-rollup", "--mock-rollup-port", world.rollup_port, "--kernel",
                              world.build / KERNEL, "--block-time", "200ms")
        world.ready()
        return User(world.api, world.rollup_port)

    def pay(user):
        user.deposit(ALICE, 10)
        user.outcome("item-1")
        return [user.submit(user.payment(ALICE, 1, BOB)) for _ in range(2)]

    def mark_of(index):
        return residue(bytes.fromhex(world.preblocks()[index - 1][1]), 100_000)

    step("cursors beyond the newest outcome, and those of a release")
    user, home = start(), world.directory / "mock"
    last = pay(user)[-1]
    cursor = user.get("/v1/outcomes?limit=2")["cursor"]
    numbers = cursor.split(".")
    places, mark = ".".join(str(int(number)) for number in numbers), mark_of(int(numbers[3]))
    named = bytes.fromhex(world.call("sequencer_info")["chain_id"]) + unbase58(user.rollup["address"])
    totals = itertools.accumulate(len(number) - len(str(int(number))) for number in numbers)
    check(sum(math.comb(zeros + k - 1, k) for k, zeros in enumerate(totals, 1))
          == 10_000 * mark + residue(digest(named + f"{places}.{mark}".encode()), 10_000), f"the format: {cursor}")
    for wrong in 100_000, places[:-1] + "9", cursor[:-1] + "9", "0" * 10 + cursor:
        refuses_cursor(user, wrong)
    for right in cursor, places:
        check([item["id"] for item in user.get(f"/v1/outcomes?after={right}")["outcomes"]] == [last["id"]], right)
    check(len(user.get("/v1/outcomes?order=desc&after=100000")["outcomes"]) == 3, "a descending list begins anywhere")
    user = start()
    user.outcome(last["id"])
    check(len(user.get(f"/v1/outcomes?after={cursor}")["outcomes"]) == 1, "a cursor survives a restart")

    step("the network is created again with the same keys, and then with others")
    address = user.rollup["address"]
    user = start(home / "preblocks.log", home / "transfers.log")
    expect(user.rollup, address=address)
    refuses_cursor(user, cursor, 503, "behind")
    pay(user)
    if mark_of(int(numbers[3])) == mark:  # one in 100,000 runs
        user.get(f"/v1/outcomes?after={cursor}")
    else:
        refuses_cursor(user, cursor)
    refuses_cursor(start(*(path for path in home.iterdir() if path.name != "kernels")), cursor)


def stuck(world):
    step("a sequencer that has lost its member, and its observer")
    world.new_members()
    world.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1, "--installer",
               world.directory / "pages", kernel=KERNEL)
    world.new_rollup()
    world.start_sequencer()
    port = free_port_base(3)
    urls = [f"http://127.0.0.1:{number}" for number in (port + 1, world.api, port)]
    other = world.spawn(world.sequencer_command(port, world.rollup_url, nodes=[2]), "other")
    observer = world.spawn(
        world.observer_command(world.directory / "observer", port + 1, "--sequencer-url", world.api_url), "observer")
    lost, good, gateway = (User(number, world.api + 1) for number in (world.api, port, port + 1))
    good.deposit(ALICE, 10)
    for user in lost, good:
        user.outcome("item-1", "final")
    observer_says(urls[0], "ready")
    raw, stream = Stream(lost.port), dsn.Rollup(*urls).events(account=BOB.address)
    world.kill9(1)
    observer_says(urls[0], "unready")
    first = good.outcome(good.submit(good.payment(ALICE, 5, BOB))["id"], "final")
    cursor = good.get("/v1/outcomes")["cursor"]
    second = good.outcome(good.submit(good.payment(ALICE, 1, BOB))["id"], "final")

    path = balance_path(BOB)
    world.reach(second["preblock"], "finalized_index")
    for user in lost, gateway:
        for route in ("/v1/rollup", f"/v1/state?path={path}", f"/state/value?path={path}", "/state/subkeys?path=/",
                      "/v1/outcomes", f"/v1/outcomes?after={cursor}", f"/v1/outcomes/{first['id']}"):
            expect_error(user, route, 503, "behind")
        expect_error(user, "/v1/dry-run", 503, "behind", good.payment(BOB, 1, ALICE))
        expect_error(user, "/v1/transactions", 503, "consensus_down", good.payment(BOB, 1, ALICE))
        check(user.balance(BOB, 0, "&final=true") == 6 * TEZ, "the final state is still served")
    append = {"jsonrpc": "2.0", "id": 1, "method": "sequencer_append", "params": [good.payment(BOB, 1, ALICE).hex()]}
    expect(lost.get("/", append)["error"], code=-32003)
    until(lambda: not raw.reply.readline(), 60, "the stream ends")
    with stream:
        check(next(stream).outcome.id == first["id"], "the client's stream moves on, and loses nothing")
    client = dsn.Rollup(*urls)
    check(client.state(path).number == 6 * TEZ and client.call(BOB, f"pay 1 tez to {ALICE.address}").ok, "a new client")

    step("it catches up, and serves the other one's cursor")
    world.start(1)
    until(lambda: lost.ask(f"/v1/outcomes?after={cursor}")[0] == 200, 120, world.sequencer.tail)
    lost.outcome(second["id"], "final")  # once it has compared its results with L1's
    check(summary(Stream(lost.port, "", cursor).take(1)) == [("final", second["id"], "applied")], "nothing is lost")

    step("answers name their rollup, and requests their chain")
    for url in urls:
        for accept in "application/json", "text/event-stream":
            until(lambda url=url, accept=accept: head_of(url + "/v1/outcomes", Accept=accept)[0] == 200, 60, url)
            named = head_of(url + "/v1/outcomes", Accept=accept)[1]["DSN-Rollup"]
            check(named == good.rollup["address"], f"{url}: {named}")
    chain = head_of(urls[0] + "/v1/status")[1]["DSN-Chain"]
    found = [head_of(world.api_url + "/status", **{"DSN-Chain": name})[0] for name in (chain, "00" * 16)]
    check(found == [200, 421], f"{found}")
    expect_error(gateway, "/v1/events?after=100000", 503, "behind")
    other.kill()
    observer.kill()


def early_request(world):
    step("a request that waits from before the rollup node's first answer")
    world.rollup.signal(signal.SIGSTOP)
    world.start_sequencer()
    until(lambda: request(world.api_url + "/healthz")[0] == 200, 60, world.sequencer.tail)
    early = http.client.HTTPConnection("127.0.0.1", world.api, timeout=60)
    early.request("GET", "/v1/outcomes/item-1?wait=optimistic&timeout_ms=20000")
    check("DSN-Rollup" not in head_of(world.api_url + "/status")[1], "the sequencer does not know its rollup yet")
    world.rollup.signal(signal.SIGCONT)
    check(early.getresponse().getheader("DSN-Rollup"), "the answer names no rollup")
    early.close()


def subkeys(world):
    step("more subkeys than one page has")
    world.stop_sequencer()
    world.new_members()
    world.pack_table()
    world.new_rollup()
    world.start_sequencer()
    user = User(world.api, world.api + 1)
    world.append(0, 6000)
    route = f"/state/subkeys?path=/state/app/accounts&after={world.append(6000, 4001)}"
    until(lambda: user.ask(route)[0] != 503, 120, world.sequencer.tail)
    names = user.get(route + "&limit=3000")
    while len(page := user.get(f"{route}&limit=3000&after_key={names[-1]}")) > 0:
        names += page
    check(names == sorted(account(number)[-64:] for number in range(10_001)), "the pages have every name once")
    check(user.get(route) == names, "without a limit, the answer has every name")
    check(user.get(f"{route}&after_key={names[0]}") == names[1:], "the longest list that is one reply")
    check(user.get(f"{route}&limit=1&after_key={names[7][:-1]}") == names[7:8], "a key that does not exist")
    check(user.get("/state/subkeys?path=/accepted&after_key=") == ["digest"], "after the path's own value")
    for limit in 0, 10_001:
        expect_error(user, f"{route}&limit={limit}", 400, "bad_request")
    world.stop_sequencer()
    world.start_sequencer("--max-subkeys", 10_001)
    route += "&limit=10001"
    check(until(lambda: user.ask(route)[0] == 200 and user.get(route), 120, world.sequencer.tail) == names, "the flag")


class OtherChain(http.server.BaseHTTPRequestHandler):
    """A Tezos node that has the account, but not the rollup's blocks."""

    def do_GET(self):
        answer = {"balance": "5000000", "chain_id": "NetXnHfVqm9iesp"}.get(self.path.rsplit("/", 1)[1])
        self.send_response(200 if answer else 404)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode() if answer else b"")

    def log_message(self, *_):
        pass


def foreign_nodes(world):
    step("an L1 node of another chain")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), OtherChain) as l1:
        threading.Thread(target=l1.serve_forever, daemon=True).start()
        world.start_sequencer("--l1-node-url", f"http://127.0.0.1:{l1.server_port}", "--fee-accounts", ALICE.address)
        for text in "has 5.000000 tez", "chain NetXnHfVqm9iesp":
            until(lambda text=text: text in world.sequencer.log.read_text(), 60, world.sequencer.tail)
        check(world.figure("balance_tez") == -1, "its balance does not count")
        l1.shutdown()

    step("the node of another rollup of the same committee takes over the URL")
    world.new_rollup("--rollup-address", OTHER)
    check(request(world.api_url + "/state/final?path=/index")[0] != 200, "its state is not served")
    check(world.sequencer.wait(60) == 1 and f"serves the rollup {OTHER}" in world.sequencer.tail(),
          world.sequencer.tail())
    world.start_sequencer()
    check(world.sequencer.wait(60) == 2 and "safety alarm: the rollup node now serves" in world.sequencer.tail(),
          f"a restart forgets the alarm: {world.sequencer.tail()}")


def test(args, directory, clusters):
    for name in "mocks", "real":
        (directory / name).mkdir()
    clusters.append(mocks := Sequencer(directory / "mocks", args.build))
    cursors(mocks)
    mocks.close()
    clusters.append(world := StateWorld(directory / "real", args.build))
    for part in stuck, early_request, subkeys, foreign_nodes:
        part(world)


if __name__ == "__main__":
    main(__doc__, test)
