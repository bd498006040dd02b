#!/usr/bin/env python3
"""An outcome is final only if L1 has computed it too. A full disk, a stalled replay, a passing failure and a lost
state discard no outcome, and a sequencer says so while it lacks one."""

import contextlib
import fcntl
import pathlib
import resource
import shutil
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.bank import BRIDGE
from tests.lib.harness import EXPORT, check, main, step, until
from tests.lib.sequencer import digest
from tests.lib.state_world import StateWorld
from tests.lib.wallet_user import Stream, User, signer

CALLS_KERNEL = "tests/kernel/kernel_calls.wasm"
ALICE, BOB = signer(1), signer(2)


class World(StateWorld):
    def spawn(self, arguments, name):
        """A write beyond the limit on file sizes then fails, as on a full disk."""
        return super().spawn(arguments, name, before=lambda: signal.signal(signal.SIGXFSZ, signal.SIG_IGN))

    def create(self, kernel, *rollup_flags):
        self.stop_sequencer()
        self.new_members()
        self.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1, "--installer",
                  self.new_file("pages", ""), kernel=kernel)
        self.new_rollup(*rollup_flags)

    def restart(self, *flags):
        self.start_sequencer(*flags)
        return User(self.api, self.api + 1)

    def set_disk_full(self, is_full):
        most = resource.getrlimit(resource.RLIMIT_FSIZE)[1]
        resource.prlimit(self.sequencer.child.pid, resource.RLIMIT_FSIZE, (1 if is_full else most, most))


def pay(user):
    call = user.payment(ALICE, 0.1, BOB)
    return call, user.outcome(user.submit(call)["id"], "final")


def expect_history(user, payments):
    for call, outcome in payments:
        found = user.outcome(digest(call).hex(), "final")
        check(found == outcome, f"expected {outcome}, got {found}")


def wait_for_readiness(user, status, text=""):
    until(lambda: (answer := user.ask("/readyz"))[0] == status and text in str(answer[1]), 90,
          lambda: f"/readyz is {status} {text}: {user.ask('/readyz')}")


def full_disk(world, user):
    step("a full disk")
    payments = [pay(user)]
    check(user.get("/v1/rollup")["final_check"] == "digest", "final rests on the digest")
    for ends_while_full in False, True:
        world.set_disk_full(True)
        payments.append(pay(user))
        wait_for_readiness(user, 503, "disk")
        expect_history(user, payments)
        if not ends_while_full:
            world.set_disk_full(False)
            wait_for_readiness(user, 200)
        user = world.restart()
        expect_history(user, payments)
        check(user.get("/v1/rollup")["complete_from"] == 1, "the history is complete")
    return payments


@contextlib.contextmanager
def forgetting(world, payments):
    """Afterwards the members and the sequencer are stopped, and the sequencer's files are as before."""
    world.reach(payments[-1][1]["preblock"], "saved_index")
    world.stop_sequencer()
    earlier = {name: shutil.copytree(name, world.new_file("backup", ""))
               for name in world.store.parent.iterdir() if name.name != "kernels" and name.is_dir()}
    yield world.restart()
    world.stop_sequencer()
    world.kill9(*world.nodes)
    for name, backup in earlier.items():
        shutil.rmtree(name)
        shutil.copytree(backup, name)


def stalled_replay(world, payments):
    step("a copy overtakes a stalled replay")
    with forgetting(world, payments) as user:
        user.deposit(BOB, 1)
        deposit = user.outcome("item-2", "final")
        missed = [pay(user), pay(user)]

    user = world.restart()
    check(world.figure("state_copies_total") == 1, world.sequencer.tail())
    expect_history(user, payments)
    stream = Stream(user.port, f"?account={ALICE.address}&after={payments[-1][1]['preblock']}")
    user.on_l1("force", {"data": missed[0][0].hex()})
    check(user.outcome("item-3", "final")["status"] == "duplicate", "the forced copy is a duplicate")
    for call, _ in missed:
        status, answer = user.ask(f"/v1/outcomes/{digest(call).hex()}")
        check(status == 503 and answer["code"] == "incomplete", f"expected incomplete, got {status} {answer}")
        status, answer = user.ask("/v1/transactions", call)
        check(status == 429 and "incomplete" in answer["message"], f"a resend got {status} {answer}")
        check(user.get("/v1/call-status", call)["outcome"] is None, "its status has no later outcome")
    check(user.get("/v1/rollup")["complete_from"] > missed[-1][1]["preblock"], "the gap is announced")

    step("the replay fills the gap when the members return")
    world.start_all()
    expect_history(user, payments + missed)
    check(user.outcome("item-2", "final") == deposit, "the deposit is back")
    finals = []
    while len(finals) < 3:
        name, outcome = stream.take(1)[0]
        check(name != "gap", "the stream misses nothing")
        finals += [outcome["id"]] * (name == "final")
    check(finals == [outcome["id"] for _, outcome in missed] + ["item-3"], f"the stream has {finals}")
    check(user.get("/v1/rollup")["complete_from"] == 1 and world.figure("state_copies_total") == 1, "it is complete")
    return payments + missed


def expect_no_gap(user, payments):
    until(lambda: user.ask("/v1/rollup")[1].get("complete_from") == 1, 60,
          lambda: f"the history is complete: {user.ask('/v1/rollup')}")
    expect_history(user, payments)


def refusing_members(world, payments):
    step("the members refuse a sequencer that resumes")
    with forgetting(world, payments) as user:
        payments = [*payments, pay(user)]
    tokens = world.new_file("tokens", "")
    tokens.write_text("stranger 0123456789abcdef read\n")
    tokens.chmod(0o600)
    world.start_all("--accepted-tokens", tokens)
    world.start_sequencer()
    until(lambda: "copied the rollup's state" in world.sequencer.log.read_text(), 60, "it copies the state")
    world.kill9(*world.nodes)
    world.start_all()
    expect_no_gap(world.restart(), payments)
    return payments


def wait_for_absent_holder(world, payments):
    """Returns a user, all payments, of which the last two are in the gap, and the member that is down."""
    pruners, holder = (1, 2, 3), 4
    world.kill9(*pruners)
    for n in pruners:
        world.start(n, "--retain", 20, "--retain-for", "none")
    world.wait_ready()
    with forgetting(world, payments) as user:
        payments = [*payments, pay(user)]

        def is_pruned():
            for _ in range(10):
                user.submit(user.payment(ALICE, 0.001, BOB))
            return min(world.value(n, "oldest_index") for n in pruners) > payments[-1][1]["preblock"]
        until(is_pruned, 240, "the others prune")
        payments.append(pay(user))
    for n in pruners:
        world.start(n)
    world.start_sequencer("--export-url", ",".join(world.url(n, EXPORT) for n in (*pruners, holder)))
    until(lambda: "for those that do not answer" in world.sequencer.log.read_text(), 120, world.sequencer.tail)
    return user, payments, holder


def absent_holder(world, payments):
    step("the only member that keeps the pre-blocks is down")
    user, payments, holder = wait_for_absent_holder(world, payments)
    world.start(holder)
    expect_no_gap(user, payments)


def abandoned_replay(world, payments):
    step("that member never returns, and the operator does what the log says")
    user, payments, _ = wait_for_absent_holder(world, payments)
    advice = f"stop the sequencer and delete the folder {world.store.name} "
    until(lambda: advice in world.sequencer.log.read_text(), 60, world.sequencer.tail)
    wait_for_readiness(user, 200)
    later, lost = pay(user), f"/v1/outcomes/{payments[-2][1]['id']}"
    check(user.ask(lost)[0] == 503, f"during the wait: {user.ask(lost)}")
    world.stop_sequencer()
    shutil.rmtree(world.store)
    user = world.restart("--no-rebuild-outcomes")
    expect_history(user, [*payments[:-2], later, last := pay(user)])
    check(user.ask(lost)[0] == 404, f"after the wait: {user.ask(lost)}")
    check(user.get("/v1/rollup")["complete_from"] > payments[-1][1]["preblock"], "the loss is announced")
    world.reach(last[1]["preblock"], "saved_index")


def locked_stores(world, payments):
    for name, reason in ("outcomes", "cannot open its outcomes"), ("optimistic", "another process"):
        step(f"another process has {name} open")
        with forgetting(world, payments) as user:
            payments = [*payments, pay(user)]
        world.start_all()
        with (world.store.parent / name / "LOCK").open("w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            world.start_sequencer()
            wait_for_readiness(user, 503, reason)
            check(user.ask(f"/v1/outcomes/{payments[0][1]['id']}")[0] == 503, "no stored outcome is denied")
        wait_for_readiness(user, 200)
        expect_no_gap(user, payments)
    return payments


def lost_state(world, payments):
    step("outcomes outlive a lost state, but not their rollup")
    world.stop_sequencer()
    shutil.rmtree(world.store)
    user = world.restart()
    last = pay(user)[1]["preblock"]
    expect_history(user, payments)

    world.create("tests/sequencer/kernel_outcomes.wasm", "--rollup-address", user.rollup["address"])
    other = world.directory / "other"
    world.store.parent.joinpath("outcomes").rename(other)
    shutil.rmtree(world.store)
    user = world.restart()
    user.deposit(ALICE, 10)
    user.outcome("item-1", "final")
    while pay(user)[1]["preblock"] <= last:
        pass
    world.stop_sequencer()
    shutil.rmtree(world.store)
    shutil.rmtree(world.store.parent / "outcomes")
    other.rename(world.store.parent / "outcomes")
    user = world.restart()
    until(lambda: user.ask(f"/v1/outcomes/{payments[0][1]['id']}")[0] == 404, 60, "the old rollup's outcomes go")
    check((world.store.parent / "outcomes.old/CURRENT").exists(), "their files stay")


def without_digest(world):
    """As a kernel of an earlier release: it writes its digest where no sequencer looks."""
    wasm, path = (world.build / CALLS_KERNEL).read_bytes(), world.directory / "no_digest.wasm"
    check(wasm.count(b"/stage/results") == 1, "the kernel has the path once")
    path.write_bytes(wasm.replace(b"/stage/results", b"/other/results"))
    return path


def divergence(world, kernel, final_check):
    world.create(kernel)
    user = world.restart()
    user.on_l1("deposit", {"data": "", "mutez": 1_000_000})
    user.outcome("item-1", "final")
    good = []
    for count, is_forced in enumerate((False, True), 1):
        step(f"a call whose write differs on L1, by the {final_check}; forced: {is_forced}")
        good.append(user.outcome(user.submit(user.call("keep 1").signed_by(ALICE))["id"], "final"))
        wait_for_readiness(user, 200)
        check(user.get("/v1/rollup")["final_check"] == final_check, f"final rests on the {final_check}")
        stream = Stream(user.port)
        call = user.call("host 0").signed_by(ALICE)
        if is_forced:
            user.on_l1("force", {"data": call.hex()})
        else:
            user.get("/v1/transactions", call)
        until(lambda count=count: world.figure("divergences_total") == count, 60, "the sequencer notices")
        wait_for_readiness(user, 503, "not L1's")
        user.wait_for_state()
        check(user.ask(f"/v1/outcomes/{digest(call).hex()}")[0] == 404, "the false outcome is gone")
        after = user.submit(user.call("keep 1").signed_by(ALICE))
        while (event := stream.take(1)[0])[0] != "final":
            pass
        check(event[1]["id"] == after["id"], f"the false outcome was never final: {event}")
        check(all(user.outcome(each["id"]) == each for each in good), "earlier outcomes stay")


PARTS = {part.__name__: part for part in (absent_holder, abandoned_replay, refusing_members, locked_stores)}


def test(args, directory, clusters):
    clusters.append(world := World(directory, args.build))
    world.create("tests/sequencer/kernel_outcomes.wasm")
    user = world.restart()
    user.deposit(ALICE, 10)
    user.outcome("item-1", "final")
    if args.parts:
        payments = [pay(user)]
        for name in args.parts:
            payments = PARTS[name](world, payments)
        return
    payments = full_disk(world, user)
    for scenario in stalled_replay, refusing_members, locked_stores:
        payments = scenario(world, payments)
    lost_state(world, payments)
    divergence(world, CALLS_KERNEL, "digest")
    divergence(world, without_digest(world), "sample")


if __name__ == "__main__":
    main(__doc__, test, lambda parser: parser.add_argument("--parts", nargs="+", choices=PARTS, help="only these"))
