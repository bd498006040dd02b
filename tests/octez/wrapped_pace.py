"""Whether Octez' rollup node keeps up with a wrapped kernel at the pace that `dsn kernel wrap` advises."""

import collections
import concurrent.futures
import re
import statistics
import time

from tests.lib.harness import check, step
from tests.lib.sandbox import get
from tests.lib.web import ask
from tests.lib.wrapped import GUEST
from transfers import cpu_seconds, peak_mib

RATE = 200
MINUTES = 5
BATCHING_KEYS = 12


def start_at_advised_pace(world, guest, *flags):
    kernel = world.directory / "wrapped.wasm"
    report = world.dsn("kernel", "wrap", guest, "-o", kernel, *flags)
    delay = re.search(r"--batch-delay-max (?:of )?(\d+ms)", report)[1]
    world.operator.settings["ROLLUP_TYPE"] = "bytes"
    world.originate(installer=True, kernel=kernel)
    world.start(member_flags=("--bridge-node-url", world.url, "--batch-delay-max", delay))
    step(f"the members have --batch-delay-max {delay}")


def offer(world, messages, rate, count_applied):
    """Sends the messages through the sequencer, and reports each minute's backlog. Returns how many were accepted."""
    (url,) = world.sequencers
    node = next(process for process in world.l1.processes if process.log.stem == "operator-run_node")
    begun, used = time.monotonic(), cpu_seconds(node)
    answers, samples = [], collections.defaultdict(list)

    def backlog(sent):
        return sent - count_applied()

    with concurrent.futures.ThreadPoolExecutor(100) as pool:
        for number, message in enumerate(messages):
            time.sleep(max(0.0, begun + number / rate - time.monotonic()))
            answers.append(pool.submit(ask, url + "/v1/transactions", message))
            if number % rate == 0:
                samples[number // rate // 60].append(pool.submit(backlog, number))
    seconds, busy = time.monotonic() - begun, cpu_seconds(node) - used
    statuses = collections.Counter(answer.result()[0] for answer in answers)
    waits = [f"{statistics.mean(sample.result() for sample in minute) / rate:.1f}" for minute in samples.values()]
    step(f"{statuses[200] / seconds:.0f} tx/s for {seconds:.0f} s, with the answers {dict(statuses)}")
    step(f"mean backlog in each minute, in seconds of load: {', '.join(waits)}")
    step(f"the rollup node used {busy / seconds:.2f} cores, and at most {peak_mib(node)} MiB")
    return statuses[200]


def wrapped_pace(world):
    """Five minutes of 200 tx/s for a small wrapped guest. It reports the backlog of each minute."""
    def count_applied():
        return int.from_bytes(bytes.fromhex(world.node.value("/count") or ""), "little")

    world.prepare("inbox", keys=BATCHING_KEYS)
    start_at_advised_pace(world, world.build / GUEST)
    accepted = offer(world, [b"%0144d" % number for number in range(RATE * MINUTES * 60)], RATE, count_applied)
    check(accepted > 0, "the sequencer refused every message")
    (url,) = world.sequencers

    def is_final():
        rollup = get(url + "/v1/rollup")
        return rollup["final_check"] == "digest" and rollup["finalized"] == world.node.number("/dsn/index")

    world.l1.wait(lambda: count_applied() >= accepted and is_final(),
                  lambda: f"{count_applied()} of {accepted} messages are final", levels=100)
    check(get(url + "/v1/state?path=/count")["value"] == world.node.value("/count"), "the sequencer has another count")
    check(get(url + "/status")["divergences_total"] == 0, "the optimistic state diverged")
    step(f"{count_applied()} messages in {world.node.number('/dsn/index')} pre-blocks are final by their digest")
