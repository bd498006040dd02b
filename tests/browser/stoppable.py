"""A rollup whose programs stop and come back while a page is open."""

import pathlib
import signal

from tests.lib.pace import SLOW_ROUNDS
from tests.lib.payments_network import MEMBERS, Network

PARTS = {"observer": ["observer"], "sequencer": ["sequencer-1"], "two members": MEMBERS[1:3], "all members": MEMBERS}


class StoppableNetwork(Network):
    """Pages use the first sequencer. The second never stops, so a test can ask it for the truth."""

    def __init__(self, directory: pathlib.Path, build: pathlib.Path, kernel: pathlib.Path) -> None:
        super().__init__(directory, build)
        self.flags, self.unpacked = list(SLOW_ROUNDS), kernel
        self.observer_url = self.urls["observer"]

    def stop(self, part: str, kills: bool = False) -> None:
        """A paused program keeps its connections, and says nothing."""
        for name in PARTS[part]:
            if kills:
                self.running[name].kill()
            else:
                self.running[name].signal(signal.SIGSTOP)

    def resume(self, part: str) -> None:
        for name in PARTS[part]:
            if self.running[name].is_alive():
                self.running[name].signal(signal.SIGCONT)
            else:
                self.running[name] = self.spawn(self.command(name), name)
