"""A feeder writes only the pages of its namespace, and an observer of that namespace pins the same pages on IPFS."""

from tests.lib.harness import check, step
from tests.lib.feeder import Feeder
from tests.lib.ipfs import Kubo, cid
from tests.lib.observer import Observer

MARKS = "in-zero", "in-one"


def submit(cluster):
    """Returns the last index of each namespace."""
    return [cluster.submit([1], f"{mark}-{cluster.epoch}", "--count", 1, "--namespace", n).finish()[-1].index
            for n, mark in enumerate(MARKS)]


def flags(feeder, namespace):
    return *feeder.member_flags(), "--namespace", namespace


def check_feeders(cluster):
    """The committee has two namespaces. Its members are stopped afterwards."""
    submit(cluster)
    cluster.change()
    last = submit(cluster)
    zero, one, unknown = (Feeder(cluster, f"feeder-{n}") for n in range(3))
    for n, feeder in enumerate((zero, one)):
        feeder.start(*flags(feeder, n)).wait_metric("last_preblock", last[n])
        feeder.stop()
        written = b"".join(feeder.pages().values())
        check([mark for mark in MARKS if mark.encode() in written] == [MARKS[n]], f"feeder {n} has other transactions")
    step("each feeder has its own transactions")

    kubo = Kubo(cluster).start()
    Observer(cluster, "observer").start(*kubo.observer_flags, "--namespace", 1).wait_metric("ipfs_last_index", last[1])
    pinned = kubo.run("pin", "ls", "--quiet", "--type", "indirect").split()
    check(set(pinned) == set(map(cid, one.pages())), "Kubo pins other pages than the feeder of namespace 1 has")

    unknown.refuses("unknown namespace 2", *flags(unknown, 2))
    one.refuses("page index of namespace 1", *flags(one, 0))
    zero.refuses("page index of namespace 1", *flags(zero, 1))
    (zero.directory / "index/label.json").unlink()  # as release 74df9e1 left it
    zero.refuses("belongs to namespace 0; expected namespace 1", *flags(zero, 1))
    step("an unknown namespace, and the directory of another, are refused")

    cluster.kill9(1, 2, 3, 4)
    one.start(*flags(one, 1)).wait_log(f"from pre-block {last[1] + 1} on")
    step("without any member, a feeder resumes where it stopped")
