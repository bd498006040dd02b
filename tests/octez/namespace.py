"""A team adds a rollup to a running committee, as docs/operate/namespaces.md describes."""

import shlex
import shutil

from deployment import RollupNode
from tests.lib.harness import check, step
from tests.lib.manual import namespace_entry, namespace_steps
from tests.lib.sandbox import get, request

_, _, _, (FOLLOWING,), _ = namespace_steps()
ENTRY = namespace_entry()


def follow(world, config):
    """Steps 4 and 5 of the page, on a machine without a wallet. The four members share this one rollup node."""
    cluster, node, machine = world.cluster, RollupNode(), world.directory / "member"
    shutil.copytree(world.kernel.parent, machine / "rollup-1/wasm_2_0_0")
    ours = {"http://127.0.0.1:8732": world.l1.url, "sr1...": world.address, "8942": node.port}
    world.l1.spawn("member-rollup-node", "env", f"--chdir={machine}", "--unset=TEZOS_CLIENT_DIR", f"HOME={machine}",
                   *(ours.get(word, word) for word in shlex.split(FOLLOWING)))
    config.write_text("{" + ENTRY.replace("8942", str(node.port)) + "}")
    world.l1.wait(lambda: all(cluster.value(n, "namespaces")[1]["rollup_node"] == "ok" for n in cluster.members),
                  "the members follow the rollup node")
    cluster.run_until(lambda done: f"namespace 1: {node.url} has applied 0 pre-blocks" in done.stdout,
                      cluster.tool("dsn"), "doctor", "--config", config, "--committee", cluster.committee,
                      "--key", cluster.home(1) / "key", "--network-key", cluster.home(1) / "network-key",
                      "--data-dir", cluster.data(1))
    step("the members follow a rollup node in observer mode, without a restart")


def namespace(world):
    """A rollup in namespace 1: a deposit, a handover, a withdrawal and a forced one, beside traffic in namespace 0."""
    world.prepare("inbox")
    l1, cluster, node = world.l1, world.cluster, world.node
    (config := world.directory / "members.json").write_text("{}")
    cluster.start_all("--init", "--config", config)
    cluster.change("--namespaces", 2)
    contract = world.operator.run("deploy_bridge").split()[-1]
    world.originate("--namespace", 1, "--application", "own", "--bridge", contract, "--bridge-timeout", 10,
                    installer=True, kernel="tests/kernel/kernel_bank.wasm")
    world.operator.start("run_node")
    follow(world, config)
    sequencer, = world.start_sequencer("sequencer", world.url, "--namespace", 1, "--kernel", world.kernel)
    on_tezos = "bridge", "--rollup-node-url", world.url, "--source", l1.user, "--octez-client", "octez-client"
    on_tezos += "--rollup", world.address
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
    check(request(sequencer + "/broadcast", {"data": withdrawal})[0] == 200, "the sequencer refuses the withdrawal")
    expect("a handover and a call are applied, and nothing of namespace 0", 3, 2, 7)
    check(node.number("/epoch") == 2, "the kernel is in another epoch than the committee")

    cluster.kill9(*cluster.running())
    world.dsn(*on_tezos, "force", "--sign-key", key, withdrawal)
    expect("a forced withdrawal is applied while all members are down", 3, 3, 4)
    l1.wait(lambda: node.value("/state/app/trace") == request(sequencer + "/state/value?path=/state/app/trace")[1],
            "the optimistic state equals that of Octez")
    check(get(sequencer + "/status")["divergences_total"] == 0, "the optimistic state diverged")
