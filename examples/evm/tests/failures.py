"""The gateway while L1 acts and programs fail, with four members that order none of L1's items."""

import contextlib

from crashes import crashes
from standard import standard

from examples.evm.tests import evm
from examples.evm.tests.evm import ADDRESSES, KEYS
from tests.lib.harness import Cluster, check, free_port_base, step, until
from tests.lib.web import answer_of, ask, send

TEZOS_ACCOUNT = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"
HISTORY_PRUNED = 4444
NOTICE_SECONDS = 4


class Story:
    def __init__(self, project, cluster, is_long, **config):
        self.project, self.cluster, self.is_long, self.nonce = project, cluster, is_long, 0
        cluster.make_committee()
        cluster.start_all("--init")
        self.rollup = evm.EvmRollup(cluster)
        self.rollup.setup = evm.setup_text(evm.UNBACKED_SETUP.partition("  # The senders of")[0],
                                           upgrade_notice=NOTICE_SECONDS, **config)
        self.rollup.originate("--bridge-timeout", 1)
        self.rollup.start_sequencer()
        self.rpc = self.rollup.gateway("--empty-blocks", 0)
        self.token = self.rpc.transact(self.sign(None, project.bytecode("Token")))["contractAddress"]

    def sign(self, *fields, **more):
        self.nonce += 1
        return self.project.sign(KEYS[0], self.nonce - 1, *fields, **more)

    def payment(self, receiver, amount):
        return self.sign(self.token, evm.transfer_call(receiver, amount))

    def wait_final(self):
        until(lambda: self.rpc.height("finalized") == self.rpc.height(), 60, "every block is final")

    def restart_sequencer(self, *flags):
        self.rollup.start_sequencer(*flags)
        self.rollup.wait_answer("/v1/state?path=/evm/config/chain_id", 200)


def reorganize(story):
    """A sequencer that cannot post stays ahead of L1 for as long as the test needs."""
    rpc, middle, last = story.rpc, ADDRESSES[1], ADDRESSES[2]
    story.rpc.transact(story.payment(middle, 10))
    story.wait_final()
    final = rpc("eth_getBlockByNumber", "latest", False)
    story.restart_sequencer("--batcher-url", f"http://127.0.0.1:{free_port_base(1)}")
    logs, blocks = rpc("eth_newFilter", {"address": story.token}), rpc("eth_newBlockFilter")
    kept = rpc.transact(story.payment(last, 1))
    lost = rpc.transact(story.project.sign(KEYS[1], 0, story.token, evm.transfer_call(last, 2)))
    check(rpc("eth_getFilterChanges", logs) == kept["logs"] + lost["logs"], "the filter lacks the early logs")
    check(rpc("eth_getFilterChanges", blocks) == [kept["blockHash"], lost["blockHash"]], "it lacks the early blocks")
    for tag in "finalized", "safe":
        check(rpc("eth_getBlockByNumber", tag, False) == final, f"{tag} is ahead of L1")
    check((rpc.tokens(story.token, last), rpc.tokens(story.token, last, "finalized")) == (3, 0), "wrong balances")
    step("finalized stays at what L1 has")

    rival = story.project.sign(KEYS[1], 0, story.token, evm.transfer_call(last, 4))
    story.rollup.post_direct(bytes.fromhex(rival[2:]))
    forced = rpc.receipt(story.project.run("cast", "keccak", rival))
    moved = rpc.receipt(kept["transactionHash"])
    check(forced["blockNumber"] == kept["blockNumber"] and moved["blockNumber"] == lost["blockNumber"],
          f"the forced call is not in the place of the first early one: {forced}, {moved}")
    check(rpc("eth_getTransactionReceipt", lost["transactionHash"]) is None, "two transactions have one nonce")
    check(rpc("eth_getBlockByHash", kept["blockHash"], False) is None, "a replaced block is served")
    check(rpc.tokens(story.token, last) == 5, "the state is that of the replaced blocks")
    changes = rpc("eth_getFilterChanges", logs)
    removed = [log | {"removed": True} for log in kept["logs"] + lost["logs"]]
    check(changes[:2] in (removed, removed[::-1]) and changes[2:] == forced["logs"] + moved["logs"], str(changes))
    check(rpc("eth_getFilterChanges", blocks) == [forced["blockHash"], moved["blockHash"]], "no new heads")
    story.restart_sequencer()
    story.wait_final()
    check(rpc.receipt(moved["transactionHash"]) == moved, "L1 has another block")
    step("a forced call is a reorganization: logs are removed, one receipt moves and one is gone")


def bridge(story):
    rpc, receiver = story.rpc, "0x" + "11" * 20
    answer_of(story.rollup.url + "/l1/transfer", evm.DEPOSIT)
    until(lambda: rpc.balance(receiver) == 10**6 * evm.MUTEZ, 60, "the deposit arrives")
    (listed,) = rpc("eth_getBlockByNumber", "latest", False)["withdrawals"]
    check((listed["address"], int(listed["amount"], 16)) == (receiver, 10**9), f"the block lists {listed}")

    def order(address):
        return story.project.run("cast", "calldata", "withdraw(string)", address)

    for address, value in (TEZOS_ACCOUNT[:-1] + "y", evm.MUTEZ), (TEZOS_ACCOUNT, evm.MUTEZ + 1):
        call = {"from": ADDRESSES[0], "to": evm.WITHDRAWALS, "data": order(address), "value": hex(value)}
        error = rpc.ask("eth_estimateGas", call).get("error", {})
        check(error.get("code") == 3 and error["message"].startswith("execution reverted: "), f"{call}: {error}")
    workload = rpc.transact(story.sign(None, story.project.bytecode("Workload")))["contractAddress"]
    for undo, mutez in ("true", 85_011), ("false", 85_012):
        relay = story.project.run("cast", "calldata", "relay(uint256,address,uint256,bytes,bool)", 0, evm.WITHDRAWALS,
                                  10**6, order(TEZOS_ACCOUNT), undo)
        rpc.receipt(rpc("eth_sendRawTransaction", story.sign(workload, relay, mutez * evm.MUTEZ)))
    rpc.transact(story.sign(evm.WITHDRAWALS, order(TEZOS_ACCOUNT), 13 * evm.MUTEZ))
    resend = story.project.run("cast", "calldata", "resend(uint256)", 1)
    rpc.transact(story.sign(evm.WITHDRAWALS, resend, 10**6 * evm.MUTEZ))

    until(lambda: evm.outbox(story.rollup.url) == [(1, 12), (2, 13), (1, 12)], 60,
          lambda: f"the outbox has {evm.outbox(story.rollup.url)}")
    check(rpc.balance(evm.WITHDRAWALS) == rpc.balance(workload) == 0, "withdrawn tez stays in the rollup")
    step("a deposit arrives, and the outbox has the two withdrawals that did not revert, and a resent one")


def restart(story):
    rpc, receiver = story.rpc, ADDRESSES[3]
    early = rpc.transact(story.payment(receiver, 1))
    rpc.process.kill()
    missed = story.payment(receiver, 2)
    story.rollup.submit(bytes.fromhex(missed[2:]))
    rpc.start("--empty-blocks", 0)
    rpc.receipt(story.project.run("cast", "keccak", missed))
    check(rpc("eth_getTransactionReceipt", early["transactionHash"]) == early, "a receipt has changed")
    step("a restarted gateway has its history, and the blocks that it missed")

    story.rollup.sequencer.kill()
    check(rpc("eth_getTransactionReceipt", early["transactionHash"]) == early, "history needs the sequencer")
    balances = rpc.balance("0x" + "77" * 20), rpc.balance(ADDRESSES[4], "0x0")
    check(balances == (0, 10**22), f"without its sequencer, the gateway has the balances {balances}")
    check("error" in rpc.ask("eth_getBalance", ADDRESSES[4], "finalized"), "the gateway invents a finalized block")
    until(lambda: ask(rpc.url + "/readyz")[0] == 503, 60, "the gateway is not ready without its sequencer")
    check(ask(rpc.url + "/healthz")[0] == 200, "the gateway is not healthy without its sequencer")
    waiting = story.payment(receiver, 4)
    accepted = rpc.ask("eth_sendRawTransaction", waiting).get("result")
    story.restart_sequencer()
    rpc.receipt(accepted or rpc("eth_sendRawTransaction", waiting))
    check(rpc.tokens(story.token, receiver) == 7, "a payment is lost")
    until(lambda: ask(rpc.url + "/readyz")[0] == 200, 60, "the gateway is ready again")
    step("the gateway outlasts its sequencer")

    story.cluster.kill9(3, 4)
    stuck = story.payment(receiver, 8)
    error = rpc.ask("eth_sendRawTransactionSync", stuck, 300).get("error", {})
    check((error.get("code"), error.get("data")) == (4, story.project.run("cast", "keccak", stuck)), str(error))
    until(lambda: b"could not submit" in send(rpc.url + "/readyz").body, 120, "it is not ready without a quorum")
    story.cluster.start(3)
    rpc.receipt(error["data"])
    until(lambda: ask(rpc.url + "/readyz")[0] == 200, 60, "the gateway is ready again")
    step("without a quorum the sync send times out and the gateway is not ready; the transaction runs later")


def prune(story):
    first = story.rpc.transact(story.payment(ADDRESSES[4], 1))
    short = story.rollup.gateway("--history-blocks", 6, "--empty-blocks", 5)
    for _ in range(5):
        last = short.transact(story.payment(ADDRESSES[4], 1))
    until(lambda: short.height() >= int(last["blockNumber"], 16) + 5, 60, "five empty blocks follow")
    story.wait_final()
    for method, *params in (("eth_getBlockByNumber", first["blockNumber"], False),
                            ("eth_getLogs", {"fromBlock": first["blockNumber"]})):
        until(lambda method=method, params=params: short.ask(method, *params).get("error", {}).get("code")
              == HISTORY_PRUNED, 30, f"{method} says that history is pruned")
    check(short.tokens(story.token, ADDRESSES[4]) == 6, "the second gateway has another state")
    step("a second gateway with a short history answers error 4444 for older blocks")
    short.process.kill()


def upgrade(story):
    rpc, rollup = story.rpc, story.rollup
    story.nonce = rpc.number("eth_getTransactionCount", ADDRESSES[0], "latest")

    def chain_time():
        """Of a new block."""
        receipt = rpc.transact(story.payment(ADDRESSES[4], 0))
        return int(rpc("eth_getBlockByHash", receipt["blockHash"], False)["timestamp"], 16)

    def is_installed():
        has_kernel, now = rollup.has_kernel(packed), chain_time()
        check(not has_kernel or now >= began + NOTICE_SECONDS, f"announced after {began}, and installed by {now}")
        return has_kernel

    wrapped, began = rollup.wrap("--steps", 30_000_000_001), chain_time()  # so the file differs
    packed = rollup.announce(wrapped)
    due = int.from_bytes(rollup.wait(lambda: rollup.value("/evm/upgrade"), "the upgrade is announced")[33:], "big")
    check(due >= began + NOTICE_SECONDS, f"announced after {began}, and due at {due}")
    rollup.wait(is_installed, "the kernel is installed")
    story.wait_final()
    check(rollup.figure("divergences_total") == 0, rollup.sequencer.tail())
    step("an upgrade waits for its notice, and the chain goes on")


def failures(world):
    """Finality, a forced call, the bridge, restarts, pruning, standard contracts, crashes, an upgrade."""
    (folder := world.directory / "failures").mkdir()
    with contextlib.closing(Cluster(folder, world.build, count=4)) as cluster:
        story = Story(world.project, cluster, world.args.long)
        for chapter in reorganize, bridge, restart, prune, standard, crashes, upgrade:
            chapter(story)
