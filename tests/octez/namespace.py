"""A team adds a rollup to a running committee, as docs/operating/namespaces.md describes."""

from tests.cluster.lib.harness import check, step
from sandbox import get, request


def namespace(world):
    """A rollup in namespace 1: a deposit, a handover, a withdrawal and a forced one, beside traffic in namespace 0."""
    world.prepare("inbox")
    l1, cluster, node = world.l1, world.cluster, world.node
    cluster.start_all("--init", "--namespace-rollups", f"1={world.url}")
    cluster.change("--namespaces", 2)
    contract = world.operator.run("deploy_bridge").split()[-1]
    world.originate("--namespace", 1, "--application", "own", "--bridge", contract, "--bridge-timeout", 10,
                    installer=True, kernel="tests/kernel/kernel_bank.wasm")
    world.operator.start("run_node")
    sequencer, = world.start_sequencer("sequencer", world.url, "--namespace", 1, "--kernel", world.kernel)
    on_tezos = "bridge", "--rollup-node-url", world.url, "--source", l1.user, "--octez-client", "octez-client"
    withdrawal = b"w".hex() + world.dsn("bridge", "address", l1.user) + (3 * 10**6).to_bytes(8, "little").hex()

    def expect(what, preblocks, events, tez):
        def state():
            return [node.number(key) for key in ("/index", "/state/app/count", "/state/locked")]

        l1.wait(lambda: state() == [preblocks, events, tez * 10**6], lambda: f"{what}: {state()}")
        step(what)

    world.submit("before", 20)
    world.dsn(*on_tezos, "deposit", 10, "aa")
    expect("the committee has ordered the deposit", 1, 1, 10)
    cluster.change(remove=[4])
    world.submit("after", 20)
    world.dsn("keygen", "--output", key := world.directory / "user.key")
    world.dsn("call", "--sequencer-url", sequencer, "--sign-key", key, withdrawal)
    expect("a handover and a call are applied, and nothing of namespace 0", 3, 2, 7)
    check(node.number("/epoch") == 2, "the kernel is in another epoch than the committee")

    cluster.kill9(*cluster.running())
    world.dsn(*on_tezos, "force", "--sign-key", key, withdrawal)
    expect("a forced withdrawal is applied while all members are down", 3, 3, 4)
    l1.wait(lambda: node.value("/state/app/trace") == request(sequencer + "/state/value?path=/state/app/trace")[1],
            "the optimistic state equals that of Octez")
    check(get(sequencer + "/status")["divergences_total"] == 0, "the optimistic state diverged")
