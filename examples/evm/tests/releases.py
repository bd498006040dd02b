"""EVM chains of earlier releases, with today's programs, gateway and kernel."""

import contextlib
import http.server
import re
import signal
import threading

from examples.evm.tests import evm, loads, recording, standard
from examples.evm.tests.history import DELETED, hashes, wait_whole
from examples.evm.tests.network import Network
from examples.evm.tests.recording import Chain
from tests.releases import file_kinds, mixed
from tests.releases.recorded import Stage
from tests.lib import release
from tests.lib.harness import check, step, until
from tests.lib.web import answer_of, send

TRACERS = "callTracer", "prestateTracer"
PROGRAMS = release.NODE, release.DSN, release.ROLLUP, release.SEQUENCER

# Today's kernel replays the transactions of `dsn dev` with today's fees, which a header also records.
BY_FEES = ("gasUsed", "cumulativeGasUsed", "l1Fee", "blockHash")
BY_FEES_IN_HEADER = ("hash", "parentHash", "mixHash", "stateRoot", "receiptsRoot", "extraData", "gasLimit", "size",
                     "parentBeaconBlockRoot")
SECOND_NAMES = "--sequencer", "--token-file", "--listen", "--data"  # which --help no longer shows
# The changelog has the reasons.
CHANGED_DEFAULTS = {"--history-blocks default 1000000": "--history-blocks default keeps all",
                    "--history-mib default 16384": "--history-mib default keeps all",
                    "--empty-blocks default 5": "--empty-blocks default none",
                    "--idle-blocks default 0": "--idle-blocks default 60, or 0 with --empty-blocks 0"}


def without_fees(value):
    """A deposit's block has the time of the pre-block that ordered it, and no longer L1's."""
    if isinstance(value, list):
        return [without_fees(each) for each in value]
    if not isinstance(value, dict):
        return value
    left_out = BY_FEES + (BY_FEES_IN_HEADER if "parentHash" in value else ())
    left_out += ("timestamp",) if value.get("withdrawals") else ()
    return {key: without_fees(each) for key, each in value.items() if key not in left_out}


def check_replay(chain, answers):
    """The sender's balances differ by exactly what the receipts' fees do."""
    saved, expected = 0, []
    for method, *params, old in answers:
        if method == "eth_getBlockReceipts":
            saved += sum(map(evm.paid, old)) - sum(map(evm.paid, chain.rpc(method, *params)))
        if method == "eth_getBalance" and params[0] == evm.ADDRESSES[0]:
            old = hex(int(old, 16) + saved)
        if method != "eth_getBlockByHash":
            expected.append([method, *params, without_fees(old)])
    chain.check_answers(expected)


@contextlib.contextmanager
def continued(world, commit):
    """Gives the chain of that release's recorded directory, and what the release has answered."""
    stage = Stage(mixed.unpack(commit, "evm", world.directory / f"stored-{commit}"), world.build, world.build, commit)
    facts = stage.recall()
    with contextlib.closing(Network(world.build, stage.directory / "run")) as network:
        network.start()
        chain = Chain(world.project, network.rpc, facts["adder"])
        until(lambda: network.rpc("eth_getCode", standard.SAFE_FACTORY, "latest") != "0x", 60,
              "the standard contracts follow the recorded blocks")
        yield chain, facts
        check((chain.add(1), chain.withdraw()) == (8, 2), "the contract or the withdrawals began anew")
    file_kinds.check_known(stage.directory, own=["terminal.log"])
    usage = world.project.run(evm.GATEWAY, "--help")
    kept = [flag for flag in facts["flags"] if flag.split()[0] not in SECOND_NAMES]
    missing = [flag for flag in kept if CHANGED_DEFAULTS.get(flag, flag) not in recording.flags(usage)]
    check(not missing, f"these flags or defaults of the gateway have disappeared: {missing}")


def stored(world):
    """`make run` continues the recorded directory of release 0.3.0, with the same transactions, times and results."""
    with continued(world, release.FOURTH) as (chain, facts):
        check_replay(chain, facts["answers"])


def stored_de3e412f(world):
    """`make run` continues the recorded directory of release 0.4.0, with the same transactions and the pool."""
    continue_with_pool(world, release.FIFTH)


def stored_8e774df4(world):
    """The same for release 0.5.0."""
    continue_with_pool(world, release.SIXTH)


def continue_with_pool(world, commit):
    with continued(world, commit) as (chain, facts):
        check_replay(chain, facts["answers"])
        chain.rpc.transact(world.project.sign(recording.WAITING_KEY, 0, recording.DEPOSITED, value=1))
        check(chain.rpc.receipt(facts["waiting"])["status"] == "0x1", "the pool's transaction has failed")


class Proxy(http.server.BaseHTTPRequestHandler):
    """Notes the blocks that a gateway reads from its sequencer."""

    def do_GET(self, body=None):
        self.server.blocks.update(map(int, re.findall(r"path=/evm/blocks/(\d+)", self.path)))
        reply = send(self.server.sequencer + self.path, body)
        with contextlib.suppress(OSError):
            self.send_response(reply.status or 503)
            self.send_header("DSN-Rollup", reply.headers.get("DSN-Rollup", ""))
            self.end_headers()
            self.wfile.write(reply.body)

    def do_POST(self):
        self.do_GET(self.rfile.read(int(self.headers["Content-Length"])))

    def log_message(self, *_):
        pass


def traces(rpc, last):
    blocks = (rpc("eth_getBlockByNumber", hex(number), False) for number in range(last + 1))
    return {name: [rpc("debug_traceTransaction", name, {"tracer": tracer}) for tracer in TRACERS]
            for block in blocks for name in block["transactions"]}


def recovery_gas(chain):
    """What the trace of a new transaction shows for its call of ecrecover."""
    name = chain.transact(data="0x5f5f60805f60015afa00")["transactionHash"]
    return int(chain.rpc("debug_traceTransaction", name, {"tracer": "callTracer"})["calls"][0]["gasUsed"], 16)


def check_rebuild(chain, rollup, stopped, upgraded_at):
    """The stopped gateway has missed blocks of both kernels, which today's has deleted."""
    rpc = chain.rpc
    until(lambda: chain.add(0, padding=5000) and rollup.optimistic(f"/evm/blocks/{upgraded_at + 2}") is None, 120,
          "the kernel deletes its first blocks")
    last = rpc.height()
    stopped.process.signal(signal.SIGCONT)
    wait_whole(stopped, last)
    check(DELETED in stopped.process.log.read_text(), stopped.process.tail())
    check(hashes(stopped, last) == hashes(rpc, last), "the rebuilt blocks differ")
    check(traces(stopped, last) == traces(rpc, last), "the rebuilt blocks have other traces")
    step("a gateway that was stopped has rebuilt the blocks of both kernels")


def upgraded(world):
    """Today's programs and gateway take over a rollup of release 0.3.0, which then upgrades to today's kernel."""
    upgrade(world, release.FOURTH, 3000)


def upgraded_de3e412f(world):
    """The same for release 0.4.0."""
    upgrade(world, release.FIFTH, 12_000)


def upgraded_8e774df4(world):
    """The same for release 0.5.0."""
    upgrade(world, release.SIXTH, 3000)


def deposit_as_tza(chain, rollup):
    before = chain.rpc.balance(recording.DEPOSITED)
    answer_of(rollup.url + "/l1/transfer", evm.DEPOSIT | {"source": loads.TZA_ACCOUNT})
    until(lambda: chain.rpc.balance(recording.DEPOSITED) > before, 60, "a tza account's deposit arrives")


def pays_tza(chain):
    order = chain.project.run("cast", "calldata", "withdraw(string)", loads.TZA_ACCOUNT)
    call = {"from": evm.ADDRESSES[0], "to": evm.WITHDRAWALS, "data": order, "value": hex(evm.MUTEZ)}
    return "result" in chain.rpc.ask("eth_call", call, "latest")


def upgrade(world, commit, old_recovery_gas):
    old = release.build(world.build, *PROGRAMS, commit=commit)
    example = recording.build_example(world.build, commit)
    with Stage(world.directory / f"upgraded-{commit}", old, world.build, commit) as stage:
        cluster = stage.new_members()
        rollup = evm.EvmRollup(cluster)
        rollup.example = example
        # The first blocks have a deposit, and must stay until the second gateway has read them.
        rollup.setup = evm.setup_text((example / evm.SETUP.name).read_text(), stored_bytes=40_000, upgrade_notice=0)
        rollup.originate()
        cluster.start_all("--init", "--bridge-node-url", rollup.url)
        rollup.start_sequencer()
        gateway = rollup.gateway("--empty-blocks", 0)
        chain = Chain(world.project, gateway)
        chain.begin(rollup.url)
        answers = chain.answers()
        step(f"the release has made {gateway.height()} blocks")

        for process in cluster.processes:
            process.kill()
        cluster.build, rollup.example, gateway.program = world.build, evm.EXAMPLE, evm.GATEWAY
        rollup.start_node(rollup.preimages / "installer.wasm")
        cluster.start_all("--bridge-node-url", rollup.url)
        rollup.start_sequencer()
        rollup.wait_ready()
        proxy = stage.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy))
        proxy.sequencer, proxy.blocks = rollup.api, set()
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        stage.callback(proxy.shutdown)
        gateway.sequencer_url = f"http://127.0.0.1:{proxy.server_port}"
        gateway.start("--empty-blocks", 0)
        chain.check_answers(answers)
        check(chain.add(1) == 8, "the contract has lost its sum")
        check(proxy.blocks and 1 not in proxy.blocks,  # a kernel keeps only its newest blocks
              f"the gateway did not use its stored history; it read the blocks {sorted(proxy.blocks)}")
        step("today's gateway has the release's history, and today's programs serve its kernel")

        stopped = rollup.gateway("--empty-blocks", 0)
        stopped.process.signal(signal.SIGSTOP)
        check(recovery_gas(chain) == old_recovery_gas, "the release's kernel has another price for ecrecover")
        chain.withdraw()
        if commit == release.SIXTH:
            deposit_as_tza(chain, rollup)
        check(not pays_tza(chain), "the gateway expects the release's kernel to pay a tza account")
        until(lambda: gateway.height("finalized") == gateway.height(), 60, "every block is final")
        answers, upgraded_at = chain.answers(), gateway.height()
        traced = traces(gateway, upgraded_at)
        rollup.setup = None
        packed = rollup.announce(rollup.wrap())
        if commit != release.FOURTH:  # this kernel installs at the next message, which need not make a block
            rollup.wait(lambda: gateway("gateway_getUpgrade"), "today's kernel is announced")
            rollup.submit(b"junk")
        rollup.wait(lambda: rollup.has_kernel(packed), "today's kernel is installed")
        check((chain.add(2, padding=5000), chain.withdraw()) == (10, 3), "the contract or the withdrawals began anew")
        check(recovery_gas(chain) == 3000, "today's kernel has not Ethereum's price for ecrecover")
        until(lambda: gateway.height("finalized") == gateway.height(), 60, "every block is final")
        chain.check_answers(answers)
        check(traces(gateway, upgraded_at) == traced, "the release's blocks have other traces")
        check(rollup.figure("divergences_total") == 0, rollup.sequencer.tail())
        step("today's kernel continues the chain")
        check_rebuild(chain, rollup, stopped, upgraded_at)

        nonce = gateway.number("eth_getTransactionCount", evm.ADDRESSES[0], "latest")
        leaving = world.project.sign(evm.KEYS[0], nonce, evm.WITHDRAWALS, loads.WITHDRAW, 9 * evm.MUTEZ, price=0)
        cluster.run(cluster.tool("dsn"), "bridge", "--rollup-node-url", rollup.url, "force", leaving)
        until(lambda: evm.outbox(rollup.url)[-1] == (4, 9), 60, "the forced exit is in the outbox")
        step("the release's bridge has paid for a forced exit")

        check(not pays_tza(chain), "a deposit under the release's rules has shown its kind")
        deposit_as_tza(chain, rollup)
        check(pays_tza(chain), "a tza account is no receiver after its deposit")
