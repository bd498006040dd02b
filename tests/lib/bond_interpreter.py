"""bonds_v2.tz in PyTezos' interpreter."""

import gc
import os
import sys

from tests.lib.harness import ROOT, check
from tests.lib.pypi import install

SOURCE = ROOT / "rollup-kernel/contracts/bonds_v2.tz"
CONTRACT = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"
OWNER = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"
ACCUSER = "tz2BFTyPeYRzxd5aiBchbXN3WCZhx7BqbMBq"

if "pytezos" in sys.prefix:
    from pytezos.context.impl import ExecutionContext
    from pytezos.michelson.forge import forge_address
    from pytezos.michelson.micheline import MichelsonRuntimeError
    from pytezos.michelson.parse import michelson_to_micheline as parse
    from pytezos.michelson.program import MichelsonProgram
    from pytezos.michelson.stack import MichelsonStack

    # Nothing reads the trace, and formatting it is slow.
    for name, module in list(sys.modules.items()):
        if name.startswith("pytezos.michelson.instructions."):
            module.format_stdout = lambda *_, **__: ""
    gc.freeze()


def enter_pytezos(build, directory):
    if "pytezos" not in sys.prefix:
        python = install(build, "pytezos==3.20.0") / "python"
        directory.rmdir()
        os.execv(python, [python, *sys.argv])


def possession(network):
    return network + b"".join(b"\5\x0a\0\0\0\x16" + forge_address(each) for each in (CONTRACT, OWNER))


class Contract:
    """A map stands for its big map, which the interpreter would look up on a node."""

    address = CONTRACT

    def __init__(self, storage, code=None):
        self.script = parse((code or SOURCE.read_text()).replace("big_map", "map").replace("BIG_MAP", "MAP"))
        self.program = MichelsonProgram.load(ExecutionContext(script={"code": self.script}), with_code=True)
        self.storage = parse(storage)

    def call(self, entrypoint, parameter, amount=0, sender=OWNER, now=0):
        """The mutez that it sends, by receiver; or the text that it fails with."""
        context = ExecutionContext(amount=amount, sender=sender, address=self.address, now=now,
                                   script={"code": self.script})
        run, stack = self.program.instantiate(entrypoint, parse(parameter), self.storage), MichelsonStack()
        try:
            run.begin(stack, [], context)
            run.execute(stack, [], context)
        except MichelsonRuntimeError as error:
            return str(error)
        operations, storage = stack.pop1().items
        self.storage = storage.to_micheline_value()
        return {each.content["destination"]: int(each.content["amount"]) for each in operations
                if each.content["kind"] == "transaction"}

    def expect(self, result, *call, **context):
        done = self.call(*call, **context)
        check(result in done if isinstance(result, str) else result == done, f"{call} {context}: {done}, not {result}")
