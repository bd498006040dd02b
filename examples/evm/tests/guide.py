#!/usr/bin/env python3
"""docs/build/evm.md, word by word. `make test-evm` runs it, with Foundry on PATH."""

from tests.application.terminal import Terminal
from tests.application.tutorial import follow
from tests.lib.harness import ROOT, check, main, until


class EvmTerminal(Terminal):
    def __init__(self, build, directory):
        super().__init__(build, directory, committee=True)
        self.build, self.rpc_port = build, self.port + 2
        self.environment.update(RPC_PORT=str(self.rpc_port), DATA_DIR=str(directory / "run"))

    def type(self, command):
        if not command.endswith(" run-evm"):
            return super().type(command.replace(":8545", f":{self.rpc_port}"))
        return self.run(f"SDK={ROOT}; {command} --old-file programs BUILD={self.build}")

    def ready(self):
        until(lambda: check(self.rollup.is_alive(), self.rollup.tail())
              or "Ctrl-C stops everything" in self.log.read_text(), 120, self.rollup.tail)


def test(args, directory, terminals):
    terminals.append(terminal := EvmTerminal(args.build, directory))
    follow(terminal, args.build, ROOT / "docs/build/evm.md")


main(__doc__, test)
