"""The messages that a sequencer has posted to L1, which may still be on their way when the kernel changes."""

import recorded
from served_rollup import Deployment
from tests.lib import release
from tests.lib.harness import check, free_port_base, step, until
from tests.lib.web import answer_of

LEFT_OUT = "node-*", "inbox", "queue", "operator.json*"
OWN_FILES = ["today/*.log"]
PATHS = "/index", "/digest", "/epoch", "/state/app/root"
TAG = slice(42, 44)  # of a message in hex, behind the rollup's address


def write(stage):
    """The sequencer starts late, so its bundles are long. It posts to a node that only queues the messages."""
    cluster = stage.new_members()
    cluster.start_all("--init")
    cluster.submit([1], "small", "--count", 80, "--window", 1).finish()
    cluster.change()
    last = cluster.submit([2], "long", "--count", 1, size=9000).finish()[0].index
    rollup = Deployment(cluster, "inbox", (stage.build / release.KERNEL, None), [])
    rollup.start_node(stage.build)
    queue = f"http://127.0.0.1:{(port := free_port_base(1))}"
    cluster.spawn(cluster.rollup_command(rollup.packed, stage.directory / "queue", port, "--block-time", "1h",
                                         "--min-batch-elements", 1000000), "queue")
    rollup.start_sequencer(stage.build, "--batcher-url", queue)
    posts = []

    def forward():
        queued = [each["message"]["content"] for each in recorded.answer(queue, "/local/batcher/queue")]
        if new := [message for message in queued if not any(message in post for post in posts)]:
            answer_of(rollup.url + "/local/batcher/injection", new)
            posts.append(new)
        return rollup.applied() >= last

    rollup.wait(forward, f"pre-block {last} is applied")
    stage.remember(address=recorded.answer(rollup.url, "/global/smart_rollup_address"), posts=posts,
                   values={path: rollup.value(path) for path in PATHS})


def check_opens(stage):
    facts = stage.recall()
    rollup = Deployment(stage.stored_members(), "today", (stage.build / release.KERNEL, None), [])
    rollup.start_node(stage.build, "--rollup-address", facts["address"])
    for post in facts["posts"]:
        level = rollup.level()
        answer_of(rollup.url + "/local/batcher/injection", post)
        until(lambda level=level: rollup.level() > level + 3, 30, "the kernel has read what the next post needs")
    until(lambda: rollup.value("/index") == facts["values"]["/index"], 60,
          lambda: f"the kernel applies all; it is at pre-block {rollup.applied()}")
    values = {path: rollup.value(path) for path in PATHS}
    check(values == facts["values"], f"today's kernel has {values}, and the release's had {facts['values']}")
    tags = sorted({message[TAG] for post in facts["posts"] for message in post})
    step(f"today's kernel reads the release's messages with the tags {', '.join(tags)}")
