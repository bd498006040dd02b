#!/usr/bin/env python3
"""--own-node-url with real members. The test holds the stream of certified pre-blocks, so no check depends on speed."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.bank import BRIDGE
from tests.lib.harness import EXPORT, TRANSACTIONS, check, free_port_base, main, step, until
from tests.lib.replica_set import Link
from tests.lib.slow_link import start_relay
from tests.lib.state_world import StateWorld
from tests.lib.wallet_user import TEZ, User, signer
from tests.lib.wrapped import WrappedRollup

ALICE, BOB, CAROL = signer(1), signer(2), signer(3)

# EARLY_PREBLOCKS_MAX
WINDOW = 16


class World(StateWorld):
    def __init__(self, directory, build):
        super().__init__(directory, build)
        self.certified = Link(self.port(2, EXPORT))
        self.workers = self.url(1, TRANSACTIONS)

    def sequencer_command(self, port, rollup_url, *flags, nodes=()):
        return [self.build / "sequencer/dsn-sequencer", "--committee", self.committee, "--rollup-node-url", rollup_url,
                "--export-url", self.certified.url, "--transactions-url", self.workers, "--rpc-port", port, *flags]

    def restart(self, own):
        self.start_sequencer("--own-node-url", own)
        return User(self.api, self.api + 1)


def refuses_bad_flags(world):
    url = world.url(1, EXPORT)
    for flags, text in ((["--own-node-url", ",".join([url] * 5)], "--own-node-url: 5 URLs; expected at most 4"),
                        (["--own-node-url", "ftp://x"], "--own-node-url: ftp://x: expected http://host:port"),
                        (["--own-node-url", url, "--mock-consensus"], "--mock-consensus has no members")):
        said = world.run(*world.sequencer_command(world.api, world.rollup_url, *flags), code=2).stderr
        check(text in said, f"{flags}: {said}")


def answers_before_the_certificate(world):
    """The first own member is down."""
    nowhere = f"http://127.0.0.1:{free_port_base(1)}"
    user = world.restart(f"{nowhere},{world.url(1, EXPORT)}")
    user.deposit(ALICE, 100)
    user.outcome("item-1", "final")
    before = user.submit(user.payment(ALICE, 1, BOB))["preblock"]
    world.settle(before)
    early = world.figure("early_preblocks_total")

    world.certified.flows.clear()
    outcomes = [user.submit(user.payment(ALICE, 1, BOB)) for _ in range(WINDOW)]
    check([(each["status"], each["finality"], each["preblock"] - before) for each in outcomes] ==
          [("applied", "optimistic", 1 + n) for n in range(WINDOW)], f"the outcomes: {outcomes}")
    check(user.balance(BOB, before + WINDOW) == (1 + WINDOW) * TEZ, "the state has the payments")
    check(user.get(f"/v1/outcomes?order=desc&limit={WINDOW}")["outcomes"] == outcomes[::-1], "a list has them")
    user.get("/broadcast", {"data": user.payment(ALICE, 1, BOB).hex()})
    until(lambda: world.value(1, "preblock_index") > before + WINDOW, 60, "the member has one more pre-block")
    level = world.figure("level")
    world.reach(level + 10, "level")
    status = user.get("/status")
    check([status[name + "_index"] - before for name in ("optimistic", "certified", "accepted", "saved")] ==
          [WINDOW, 0, 0, 0] and status["early_preblocks_total"] == early + WINDOW, f"the status: {status}")
    step(f"{WINDOW} pre-blocks are executed without certificates, and none is posted or saved")

    world.certified.flows.set()
    check(user.outcome(outcomes[-1]["hash"], "final")["status"] == "applied", "the last one is final")
    world.settle(before + WINDOW + 1)
    user = world.restart(nowhere)
    check(all(user.outcome(each["hash"])["preblock"] == each["preblock"] for each in outcomes), "a restart has them")
    check(user.submit(user.payment(ALICE, 1, BOB))["status"] == "applied" and
          world.figure("early_preblocks_total") == 0, "without its own member it waits for the certificate")
    step("with their certificates they are posted, final and saved")
    return user


def stops_at_a_lie(world, user):
    index = world.figure("optimistic_index") + 1
    world.settle(index - 1)
    forged, address = user.payment(ALICE, 7, CAROL), f"127.0.0.1:{free_port_base(1)}"
    liar = world.spawn([world.build / "tests/cluster/liar", world.url(1, EXPORT), address, "forge", index,
                        forged.hex()], "liar")
    user = world.restart(f"http://{address}")
    world.reach(index, "optimistic_index")
    false = user.get("/v1/call-status", forged)
    check(false["status"] == "pending" and false["outcome"]["finality"] == "optimistic", f"the lie: {false}")
    cursor = user.get("/v1/outcomes?limit=1000")["cursor"]
    world.reach(world.figure("level") + 10, "level")

    world.submit([1], "true", "--count", 1).finish()
    check(world.sequencer.wait(60) == 1 and f"ALARM: --own-node-url http://{address} sent another pre-block {index} "
          "than the committee certified" in world.sequencer.log.read_text(), world.sequencer.tail())
    liar.kill()
    world.start_sequencer("--own-node-url", world.url(1, EXPORT))
    check(world.sequencer.wait(60) == 2 and 'delete the file "alarm"' in world.sequencer.tail(), world.sequencer.tail())
    (world.store.parent / "alarm").unlink()
    user = world.restart(world.url(1, EXPORT))
    check(user.balance(CAROL, index) == 0 and user.ask(f"/v1/outcomes/{false['hash']}")[0] == 404, "the lie is gone")
    check(user.ask(f"/v1/outcomes?after={cursor}")[0] == 409, "a cursor that has passed it is refused")
    check(world.figure("state_copies_total") == 0 and user.get("/v1/outcomes?limit=1")["complete_from"] == 1,
          "the saved state and all true outcomes are kept")
    step("a false pre-block stops the sequencer, and a restart has nothing of it")


def prefers_the_nearest(world):
    distant = start_relay(world.port(1, TRANSACTIONS), 0.5)
    world.workers = f"http://127.0.0.1:{distant},{world.url(3, TRANSACTIONS)}"
    user = world.restart(world.url(3, EXPORT))

    def signer_of_receipt():
        return user.get("/v1/transactions", user.payment(ALICE, 0.01, BOB))["receipt"]["signer"]

    def choices():
        return world.sequencer.log.read_text().count(f"submitting to {world.url(3, TRANSACTIONS)}")

    until(choices, 60, world.sequencer.tail)
    near = signer_of_receipt()
    world.terminate(3)
    check(signer_of_receipt() == near - 2, "member 1 stands in")
    count = choices()
    world.start(3)
    until(lambda: choices() > count, 60, world.sequencer.tail)
    check(signer_of_receipt() == near, "member 3 has the transactions again")
    step("transactions go to the nearest member, and return to it after its restart")


def a_guest_has_read_early(world):
    world.stop_sequencer()
    world.rollup.kill()
    world.workers = world.url(1, TRANSACTIONS)
    world.new_members()
    rollup = WrappedRollup(world)
    rollup.originate()
    rollup.start_sequencer("--own-node-url", world.url(1, EXPORT))
    rollup.wait_ready()
    world.certified.flows.clear()
    answer = rollup.wait(lambda: (reply := rollup.submit(b"hello"))["has_run"] and reply, "the guest runs")
    check(answer["has_read"] is True and rollup.figure("certified_index") == 0, f"the answer: {answer}")
    step("a guest has read a message before its certificate")


def test(args, directory, worlds):
    worlds.append(world := World(directory, args.build))
    refuses_bad_flags(world)
    world.start_all("--init")
    world.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1, "--installer",
               directory / "pages", kernel="tests/sequencer/kernel_outcomes.wasm")
    world.new_rollup()
    stops_at_a_lie(world, answers_before_the_certificate(world))
    prefers_the_nearest(world)
    a_guest_has_read_early(world)


if __name__ == "__main__":
    main(__doc__, test)
