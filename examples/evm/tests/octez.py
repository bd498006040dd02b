"""examples/evm on Octez, with its bridge contract and its gateway."""

import contextlib
import os
import re
import time

from examples.evm.tests import evm as example
from examples.evm.tests.evm import ADDRESSES, KEYS, TEZ
from tests.lib.harness import check, free_port_base, step
from tests.lib.sandbox import COMMITMENT_LEVELS, get, local, request
from tests.octez.bonds import fails
from tests.octez.transfers import cpu_seconds, peak_mib

TIMEOUT = 8  # T
TRANSFERS = int(os.environ.get("EVM_TRANSFERS", "60000"))
BLOCK_TRANSFERS = 100
OTHER_ROLLUP = "sr163Lv22CdE8QagCwf48PWDTquk6isQwv57"  # the hash of 20 zero bytes


def originate(world, setup, *packing):
    file, kernel = world.directory / "setup.yaml", world.directory / "evm.wasm"
    file.write_text(setup)
    world.dsn("kernel", "wrap", example.KERNEL, "--setup", file, "--no-pace", "-o", kernel)
    world.operator.settings["ROLLUP_TYPE"] = "or (pair bytes (ticket unit)) bytes"
    world.originate(*packing, installer=True, kernel=kernel)


def start_gateway(world, *flags):
    (url,) = world.sequencers
    return example.Gateway(lambda words, name: world.l1.spawn(name, *words), world.directory, url).start(
        "--empty-blocks", 0, *flags)


def hash_on_octez(world, project, number):
    """The stored block is a long list of RLP, whose first item is the header, a list of more than 255 bytes."""
    block = bytes.fromhex(world.node.value(f"/evm/blocks/{number}"))
    items = block[1 + block[0] - 0xF7:]
    return project.run("cast", "keccak", "0x" + items[:3 + int.from_bytes(items[1:3], "big")].hex())


class Users:
    """The first account has only what it deposits. `receipts` has the latest one of each transaction."""

    def __init__(self, world, project, contract):
        self.world, self.project, self.contract = world, project, contract
        self.rpc, self.nonce, self.receipts = start_gateway(world), 0, {}

    def sign(self, *fields, **more):
        self.nonce += 1
        return self.project.sign(KEYS[0], self.nonce - 1, *fields, **more)

    def keep(self, receipt):
        check(receipt["status"] == "0x1", f"a transaction failed: {receipt}")
        self.receipts[receipt["transactionHash"]] = receipt
        return receipt

    def send(self, *fields, **more):
        return self.keep(self.rpc.transact(self.sign(*fields, **more)))

    def bridge(self, *words, source="user"):
        return self.world.dsn("bridge", "--rollup-node-url", self.world.url, "--octez-client", "octez-client",
                              "--rollup", self.world.address, "--source", source, *words)

    def force(self, raw):
        said = self.bridge("force", raw)
        check(said.strip().endswith(": succeeded"), said)
        digest = self.project.run("cast", "keccak", raw)
        return self.keep(self.world.l1.wait(lambda: self.rpc("eth_getTransactionReceipt", digest),
                                            "the forced call has a receipt", 3 * TIMEOUT))

    def deposit(self, receiver, tez, source="user"):
        self.bridge("deposit", tez, receiver, source=source)
        self.world.l1.wait(lambda: self.rpc.balance(receiver) == tez * TEZ, "the deposit arrives")

    def compare(self, what):
        """Once every block is final, no item of L1 can precede one."""
        self.world.l1.wait(lambda: self.rpc.height("finalized") == self.rpc.height(), "every block is final", 30)
        for receipt in self.receipts.values():
            real = hash_on_octez(self.world, self.project, int(receipt["blockNumber"], 16))
            check(receipt["blockHash"] == real, f"Octez has the block hash {real} for {receipt}")
        step(f"{what}; {len(self.receipts)} receipts have Octez' block hashes")


def restart_sequencer(world, *flags):
    ((url, process),) = world.sequencers.items()
    world.l1.stop(process)
    words = process.child.args
    kept = words[:words.index("--batcher-url")] if "--batcher-url" in words else words
    world.sequencers[url] = world.l1.spawn("sequencer-1", *kept, *flags)
    world.l1.wait(lambda: get(url + "/v1/state?path=/evm/head"), "the sequencer serves its state")


def reorganize(world, users, token):
    """The sequencer cannot post, so L1 lacks the early block when it forces the call."""
    rpc = users.rpc
    restart_sequencer(world, "--batcher-url", local(free_port_base(1)))
    logs = rpc("eth_newFilter", {"address": token})
    early = rpc.transact(users.sign(token, example.transfer_call(ADDRESSES[2], 1)))
    check(rpc("eth_getFilterChanges", logs) == early["logs"], "the filter lacks the early log")
    world.cluster.kill9(*world.cluster.running())
    forced = users.force(users.project.sign(KEYS[1], 0, token, example.transfer_call(ADDRESSES[2], 2)))
    world.cluster.start_all("--rollup-node-url", world.url, "--bridge-node-url", world.url)
    moved = users.keep(rpc.receipt(early["transactionHash"]))
    paid_in = int(early["blockNumber"], 16)  # the forced call's fee has taken that block
    check(paid_in + 1 == int(forced["blockNumber"], 16) < int(moved["blockNumber"], 16), f"{early} became {moved}")
    changes = rpc("eth_getFilterChanges", logs)
    check(changes == [early["logs"][0] | {"removed": True}, *forced["logs"], *moved["logs"]], f"logs: {changes}")
    restart_sequencer(world)
    users.compare("L1 has forced a call, which the gateway reported as a reorganization")


def bind(world, contract):
    """The bridge takes tez only for the rollup that its binder has named."""
    def call(source, tez, entrypoint, argument):
        world.l1.client("--wait", 1, "transfer", tez, "from", source, "to", contract, "--entrypoint", entrypoint,
                        "--arg", argument, "--burn-cap", 1)

    rollup = f'"{world.address}"'
    fails('with "the bridge is not bound yet"', call, "user", 1, "deposit", f"Pair {rollup} {ADDRESSES[0]}")
    fails('with "only the binder may bind"', call, "baker", 0, "bind", rollup)
    fails('with "bind takes no tez"', call, "user", 1, "bind", rollup)
    fails('with "the rollup does not exist', call, "user", 0, "bind", f'"{OTHER_ROLLUP}"')
    call("user", 0, "bind", rollup)
    fails('with "the bridge is bound already"', call, "user", 0, "bind", rollup)
    fails('with "the bridge is bound to another rollup"', call, "user", 1, "deposit",
          f'Pair "{OTHER_ROLLUP}" {ADDRESSES[0]}')
    fails('with "only the rollup may withdraw"', world.l1.client, "run", "script", example.EXAMPLE / "bridge.tz",
          "on", "storage", f"Pair (Right {rollup}) {{}}", "and", "input",
          f'Pair 1 "{contract}" (Ticket "{contract}" unit Unit 1)', "--entrypoint", "withdraw", "--amount", 0)
    step("the bridge is bound, and refuses a deposit for another rollup")


def start_with_bridge(world):
    """Returns the contract."""
    example.build()
    world.prepare("inbox")
    l1 = world.l1
    binder = l1.client("show", "address", "user").split()[1]
    storage = f'Pair (Left "{binder}") {{Elt 1 Unit}}'  # if bind kept this map, the first withdrawal would not be paid
    said = l1.client("--wait", 1, "originate", "contract", "bridge", "transferring", 0, "from", "user", "running",
                     example.EXAMPLE / "bridge.tz", "--init", storage, "--burn-cap", 1)
    contract = re.search(r"KT1\w+", said)[0]
    originate(world, example.SETUP.read_text().replace("a" * 40, world.dsn("bridge", "address", contract)[2:42]),
              "--bridge-timeout", TIMEOUT)
    bind(world, contract)
    world.start(member_flags=("--bridge-node-url", world.url))
    return contract


def evm(world):
    """The EVM example: deposits, contract calls, forced calls, and a withdrawal. Receipts have Octez' block hashes."""
    contract, l1 = start_with_bridge(world), world.l1
    with contextlib.closing(example.Project(world.directory / "project")) as project:
        users = Users(world, project, contract)
        check(users.rpc.balance(ADDRESSES[0]) == 0, "the account has tez before its deposit")
        users.deposit(ADDRESSES[0], 100)
        users.send(ADDRESSES[1], value=TEZ)
        token = users.send(data=project.bytecode("Token"))["contractAddress"]
        for amount in range(1, 21):
            users.send(token, example.transfer_call(ADDRESSES[1], amount))
        receiver, _ = l1.new_key("receiver")
        withdraw, withdrawn_at = project.run("cast", "calldata", "withdraw(string)", receiver), l1.level()
        users.send(example.WITHDRAWALS, withdraw, 7 * TEZ)
        users.send(example.WITHDRAWALS, project.run("cast", "calldata", "resend(uint256)", 1), TEZ)
        users.force(users.sign(example.WITHDRAWALS, withdraw, 2 * TEZ, price=0))
        users.compare("a deposit has paid for a token, 20 transfers and two withdrawals, of which one is sent twice")

        users.force(users.sign(token, example.transfer_call(ADDRESSES[1], 90)))
        users.compare("a call through L1 has run")
        reorganize(world, users, token)
        held = [users.rpc.tokens(token, address, "finalized") for address in ADDRESSES[1:3]]
        check(held == [298, 3], f"the accounts have {held} tokens")

    l1.wait(lambda: len(l1.operations("smart_rollup_execute_outbox_message", withdrawn_at)) == 3,
            "L1 executes the withdrawals and the copy", 5 * COMMITMENT_LEVELS)
    ticket = {"ticketer": contract, "content_type": {"prim": "unit"}, "content": {"prim": "Unit"}}
    url = f"{l1.url}/chains/main/blocks/head/context/smart_rollups/smart_rollup/{world.address}/ticket_balance"
    found = [l1.balance(receiver), l1.balance(contract), int(request(url, ticket)[1])]
    check(found == [9 * 10**6, 94 * 10**6, 94 * 10**6], f"the receiver, the bridge and the rollup have {found} mutez")
    step("the bridge has paid 9 tez to the receiver and keeps 91 and three fees, for which the rollup has tickets")


def write_blocks(file, transfers):
    """Lists of messages, filled up to one length with a message that the kernel ignores. Returns that length."""
    def framed(message):
        return len(message).to_bytes(2, "little") + message

    lists = [b"".join(framed(bytes.fromhex(raw[2:])) for raw in transfers[at:at + BLOCK_TRANSFERS])
             for at in range(0, len(transfers), BLOCK_TRANSFERS)]
    size = max(map(len, lists)) + 3
    file.write_bytes(b"".join(each + framed(bytes(size - len(each) - 2)) for each in lists))
    return size


def evm_transfers(world):
    """EVM_TRANSFERS=60000 token transfers, 100 in a pre-block, in mode reveal. It reports Octez' rate."""
    check(TRANSFERS > 0 and TRANSFERS % BLOCK_TRANSFERS == 0, "EVM_TRANSFERS: expected a multiple of 100")
    example.build()
    world.prepare("reveal")
    originate(world, example.setup_text(**example.HIGHEST_TARGETS))
    world.start(member_flags=("--backlog-levels", 0, "--retain-for", world.url))
    node = next(process for process in world.l1.processes if process.log.stem == "operator-run_node")
    rpc = start_gateway(world)
    with contextlib.closing(example.Project(world.directory / "project")) as project:
        crowd = example.Crowd(project, rpc, BLOCK_TRANSFERS)
        size = write_blocks(file := world.directory / "transfers", crowd.transfers(TRANSFERS))
    world.l1.wait(lambda: rpc.height("finalized") == rpc.height(), "the accounts have tokens", 30)
    blocks, first = TRANSFERS // BLOCK_TRANSFERS, rpc.height() + 1

    begun, used = time.monotonic(), cpu_seconds(node)
    receipts = world.cluster.submit([1], "transfers", "--file", file, "--count", blocks, "--interval", "0ms",
                                    "--window", 1, size=size).finish(1800)
    check(len(receipts) == blocks, f"{len(receipts)} of {blocks} blocks are ordered")
    ordering = time.monotonic() - begun
    world.l1.wait(lambda: world.node.number("/dsn/index") >= receipts[-1].index, "Octez applies them", levels=100)
    seconds, busy = time.monotonic() - begun, cpu_seconds(node) - used
    step(f"{TRANSFERS} transfers were ordered after {ordering:.0f} s, and applied after {seconds:.0f} s, L1's delay "
         f"included: {TRANSFERS / seconds:.0f} a second; the rollup node used {busy / seconds:.2f} cores, or "
         f"{1000 * busy / TRANSFERS:.2f} ms for each, and at most {peak_mib(node)} MiB")

    def is_final(address):
        return rpc.ask("eth_getTransactionCount", address, "finalized").get("result") == hex(blocks)

    world.l1.wait(lambda: all(map(is_final, crowd.addresses)), "the gateway has every transfer as final", 100)
    succeeded = 0
    for number in range(first, rpc.height() + 1):
        if receipts := rpc("eth_getBlockReceipts", hex(number)):  # a tick makes an empty block
            last = receipts[0]
        succeeded += sum(receipt["status"] == "0x1" for receipt in receipts)
    check(succeeded == TRANSFERS, f"{succeeded} transfers have succeeded")
    check(last["blockHash"] == hash_on_octez(world, project, int(last["blockNumber"], 16)),
          "Octez has another last block")
