"""EVM chains of earlier releases, with today's programs, gateway and kernel."""

import contextlib
import http.server
import re
import shutil
import threading

from examples.evm.tests import evm, recording
from examples.evm.tests.network import Network
from examples.evm.tests.recording import Chain
from tests.compat import mixed
from tests.compat.recorded import Stage
from tests.lib import release
from tests.lib.harness import check, step, until
from tests.lib.web import answer_of, send

ADMIN = "KT1RhQpaVtZFWFyYrEEX5cMDCWEKqWXx7694"  # of the release's setup.yaml
PROGRAMS = release.NODE, release.DSN, release.ROLLUP, release.SEQUENCER


def timeless(value):
    """`dsn dev` replays the transactions at a new time, so every release gives the blocks new hashes at each start."""
    if isinstance(value, list):
        return [timeless(each) for each in value]
    if not isinstance(value, dict):
        return value
    left_out = ("hash", "parentHash", "mixHash", "stateRoot", "timestamp") if "parentHash" in value else ()
    return {key: timeless(each) for key, each in value.items() if key not in (*left_out, "blockHash", "blockTimestamp")}


def stored(world):
    """`make run` continues the recorded directory of release 0.3.0, with the same transactions, results and states."""
    stage = Stage(mixed.unpack(release.FOURTH, "evm", world.directory / "stored"), world.build, world.build,
                  release.FOURTH)
    facts = stage.recall()
    with contextlib.closing(Network(world.build, stage.directory / "run")) as network:
        network.start()
        chain = Chain(world.project, network.rpc, facts["adder"])
        last = max(int(each[1], 16) for each in facts["answers"] if each[0] == "eth_getBlockByNumber")
        until(lambda: network.rpc.height() >= last, 60, f"today's kernel makes block {last} again")
        chain.check_answers([[*request, timeless(old)] for *request, old in facts["answers"]
                             if request[0] != "eth_getBlockByHash"])
        check((chain.add(1), chain.withdraw()) == (8, 2), "the contract or the withdrawals began anew")
    usage = world.project.run(evm.GATEWAY, "--help")
    missing = [flag for flag in facts["flags"] if flag not in recording.flags(usage)]
    check(not missing, f"these flags or defaults of the gateway have disappeared: {missing}")


class Proxy(http.server.BaseHTTPRequestHandler):
    """Notes the blocks that a gateway reads from its sequencer."""

    def do_GET(self, body=None):
        self.server.blocks.update(map(int, re.findall(r"path=/evm/blocks/(\d+)", self.path)))
        reply = send(self.server.sequencer + self.path, body)
        with contextlib.suppress(OSError):
            self.send_response(reply.status or 503)
            self.end_headers()
            self.wfile.write(reply.body)

    def do_POST(self):
        self.do_GET(self.rfile.read(int(self.headers["Content-Length"])))

    def log_message(self, *_):
        pass


def install(rollup, kernel):
    """As the guide does: the admin sends the root of the pages that `pack-kernel` writes."""
    pages = rollup.cluster.new_file("pages", "")
    packed = rollup.pack(kernel, "--installer", pages)
    root = b"\0" + (pages / "installer.wasm").read_bytes()[-32:]
    shutil.copytree(pages, rollup.preimages, dirs_exist_ok=True)
    answer_of(rollup.url + "/l1/transfer", {"sender": ADMIN, "source": recording.TEZOS_ACCOUNT,
                                            "data": "05080a00000021" + root.hex()})
    rollup.wait(lambda: rollup.durable("length", "/kernel/boot.wasm") == str(packed.stat().st_size)
                and rollup.value("/kernel/boot.wasm") == packed.read_bytes(), "today's kernel is installed")


def upgraded(world):
    """Today's programs and gateway take over a rollup of release 0.3.0, which then upgrades to today's kernel."""
    old = release.build(world.build, *PROGRAMS, commit=release.FOURTH)
    example = recording.build_example(world.build, release.FOURTH)
    with Stage(world.directory / "upgraded", old, world.build, release.FOURTH) as stage:
        cluster = stage.new_members()
        rollup = evm.EvmRollup(cluster)
        rollup.example = example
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

        answers = chain.answers()
        install(rollup, rollup.wrap("--steps", 30_000_000_001))  # so the file differs, even if no source does
        check((chain.add(2, padding=5000), chain.withdraw()) == (10, 2), "the contract or the withdrawals began anew")
        until(lambda: gateway.height("finalized") == gateway.height(), 60, "every block is final")
        chain.check_answers(answers)
        check(rollup.figure("divergences_total") == 0, rollup.sequencer.tail())
        step("today's kernel continues the chain")
