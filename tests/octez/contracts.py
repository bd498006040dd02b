"""Bridge versions 1 and 2 on Octez, without a committee: refunds, `dsn bridge execute`, resending, and their gas."""

import re

from deployment import Operator
from tests.lib.harness import Failure, check, step
from tests.lib.sandbox import get

REFUSED = "72"  # tests/kernel/bank.c refunds a deposit for this receiver

# Stands for a multisig: it deposits what it is sent, and accepts tez.
WALLET = """parameter (or (unit %default) (pair %relay address address bytes)); storage unit;
code { UNPAIR;
       IF_LEFT { DROP; NIL operation }
               { UNPAIR; CONTRACT %deposit (pair address bytes); ASSERT_SOME; AMOUNT; DIG 2; TRANSFER_TOKENS;
                 NIL operation; SWAP; CONS };
       PAIR }"""


def cost(what, receipt):
    gas = sum(map(float, re.findall(r"Consumed gas: ([\d.]+)", receipt)))
    burned = sum(map(float, re.findall(r"storage fees \.+ \+\D([\d.]+)", receipt)))
    step(f"{what}: {gas:.0f} gas, {burned:.2f} tez burned")


class Bridge:
    def __init__(self, world, version):
        self.world, self.l1, self.version = world, world.l1, version
        self.operator = world.operator = Operator(self.l1, f"v{version}", KERNEL=str(world.kernel))
        self.contract = self.operator.originate_bridge(version)
        world.originate("--application", "own", "--bridge", self.contract, "--bridge-timeout", 1, installer=True,
                        kernel="tests/kernel/kernel_bank.wasm")
        self.rollup, self.node = world.address, self.operator.node
        self.operator.start("run_node")

    def confirmed(self, receipt):
        """The mempool may still hold an operation of the newest block, and refuse the account's next one."""
        level = self.l1.level()
        self.l1.wait(lambda: self.l1.level() > level, "the next block")
        return receipt

    def dsn(self, *words, source="user"):
        said = self.world.dsn("bridge", "--rollup-node-url", self.node.url, "--octez-client", "octez-client",
                              "--rollup", self.rollup, "--source", source, *words)
        return self.confirmed(said)

    def call(self, tez, entrypoint, argument, contract=None):
        said = self.l1.client("transfer", tez, "from", "user", "to", contract or self.contract,
                              "--entrypoint", entrypoint, "--arg", argument, "--burn-cap", 1)
        return self.confirmed(said)

    def refuses(self, why, *call):
        try:
            said = self.call(*call)
        except Failure as failure:
            said = str(failure)
        check(f'with "{why}' in " ".join(said.split()), f"{call}: {said}")

    def wait_executable(self, count):
        url = self.node.url + "/local/outbox/pending/executable"
        self.l1.wait(lambda: sum(len(outbox["messages"]) for outbox in get(url)) == count,
                     f"{count} messages are executable", levels=40)

    def deposit(self, wallet):
        """Two refunds, in a message each."""
        self.call(3, "relay", f'Pair "{self.contract}" "{self.rollup}" 0x{REFUSED}', wallet)
        self.l1.wait(lambda: self.node.number("/withdrawals") == 1, "the first refund leaves")
        cost(f"version {self.version}, deposit", self.dsn("deposit", 2, REFUSED, "--allow-foreign-bridge"))
        cost(f"version {self.version}, force", self.dsn("force", "78"))

    def execute(self):
        self.wait_executable(2)
        said = self.dsn("execute", source="user,baker")
        for receipt in said.split("Operation successfully injected")[1:]:
            cost(f"version {self.version}, an attempt to execute", receipt)
        check(said.endswith("2 executed"), said)
        self.wait_executable(0)


def contracts(world):
    """Bridge versions 1 and 2: a contract's refund, refused deposits, manual execution, a resent paid message."""
    world.prepare("inbox", fund=False)
    l1 = world.l1
    said = l1.client("--wait", 1, "originate", "contract", "wallet", "transferring", 0, "from", "baker",
                     "running", "text:" + WALLET, "--burn-cap", 1)
    wallet = re.search(r"KT1\w+", said)[0]
    old = Bridge(world, 1)
    old.deposit(wallet)
    new = Bridge(world, 2)
    new.deposit(wallet)
    old.refuses("not a rollup for", 1, "deposit", f'Pair "{new.rollup}" 0x')
    new.refuses("not a rollup for", 1, "deposit", f'Pair "{old.rollup}" 0x')
    new.refuses("the bridge is bound", 0, "bind", f'"{new.rollup}"')
    for refund in new.contract, new.rollup, wallet + "%relay":
        new.refuses("the refund address", 1, "deposit_with_refund", f'Pair "{new.rollup}" 0x "{refund}"')

    old.execute()
    sent = int.from_bytes(bytes.fromhex(old.node.value("/withdrawals/1/message"))[4:8], "little")
    l1.wait(lambda: get(old.node.url + "/global/block/head/level") >= sent + 20, "20 T have passed")
    old.dsn("resend", 1)
    new.execute()
    l1.wait(lambda: new.node.value("/withdrawals/1/paid"), "the kernel has the acknowledgement")
    cost("version 2, claim", new.dsn("claim", wallet))
    for bridge in old, new:
        bridge.dsn("claim", l1.user)
    balances = [l1.balance(address) for address in (wallet, old.contract, new.contract)]
    check(balances == [3 * 10**6, 0, 0], f"version 2 refunds the wallet, and version 1 the signer: {balances}")
    old.wait_executable(1)
    check(old.dsn("execute") == "0 executed", "the paid copy is skipped")
    proofs = [len(each["output_proof"]) // 2 for each in l1.operations("smart_rollup_execute_outbox_message")]
    check(len(proofs) == 4, f"L1 executed {len(proofs)} messages")
    step(f"bytes of the proofs: {proofs}")
