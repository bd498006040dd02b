"""A member, a rollup of examples/payments, and sequencers with an observer in front."""

import pathlib

from tests.lib.bank import BRIDGE
from tests.lib.harness import Process, free_port_base, until
from tests.lib.observer import Observer
from tests.lib.state_world import StateWorld
from tests.lib.wallet_user import User


class StreamWorld(StateWorld):
    """The member does not follow the bridge, so L1 forces every deposit."""

    def __init__(self, directory: pathlib.Path, build: pathlib.Path, count: int) -> None:
        super().__init__(directory, build, 1)
        self.new_members()
        self.pack("--application", "own", "--bridge", BRIDGE, "--bridge-timeout", 1, "--installer",
                  directory / "pages", kernel="tests/kernel/wallets/payments.wasm")
        self.new_rollup()
        self.ports = [free_port_base(1) for _ in range(count)]
        self.sequencers: dict[int, Process] = {}

    def run_sequencer(self, number: int, posts: bool = True) -> User:
        """Unless one posts, no transaction becomes final."""
        home = self.directory / f"sequencer-{number}"
        if number in self.sequencers:
            self.sequencers[number].kill()
        else:
            home.mkdir()
            (home / "kernels").symlink_to(self.directory / "sequencer/kernels")
        flags = () if posts else ("--batcher-url", f"http://127.0.0.1:{free_port_base(1)}")
        self.sequencers[number] = self.spawn(
            self.sequencer_command(self.ports[number], self.rollup_url, "--kernel", self.kernel, "--data-dir", home,
                                   *flags), home.name)
        return User(self.ports[number], self.api + 1)

    def run_observer(self, *numbers: int) -> tuple[Observer, User]:
        """In front of these sequencers."""
        urls = ",".join(f"http://127.0.0.1:{self.ports[number]}" for number in numbers)
        observer = Observer(self, f"observer-{numbers[0]}", free_port_base(2), "--sequencer-url", urls)
        until(lambda: observer.get("/v1/status")["rollup"], 60, "the observer has polled a sequencer")
        return observer, User(observer.port, self.api + 1)
