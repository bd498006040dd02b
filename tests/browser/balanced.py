#!/usr/bin/env python3
"""The observer's page behind HAProxy, which sends every second request to a replica that is behind."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.webdriver import Browser
from tests.lib.harness import Cluster, check, free_port_base, main, until
from tests.lib.replica_set import Replica, balance

READ_BACK = """return import('./page/observer.js').then(async ({ask}) => {
  const {hash, preblock} = await ask('transactions', {method: 'POST', body: 'first'}), found = [];
  while (found.length < 4) found.push((await ask('transactions/' + hash)).places[0].preblock === preblock);
  return found;
}).catch(error => error.message)"""


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    base = free_port_base(10)
    current, behind = (Replica(cluster, f"replica-{port}", port).wait_ready() for port in (base, base + 2))
    behind.link.flows.clear()
    browser = Browser(directory, base + 8)
    clusters.append(browser)
    browser.open(f"http://127.0.0.1:{balance(cluster, [current.port, behind.port], checks=False)}")
    found = browser.run(READ_BACK)
    check(found == [True] * 4, f"the page does not read its write: {found}")
    until(lambda: behind.count("behind") or not browser.run(READ_BACK), 30, "a read reaches the replica that is behind")

    current.process.kill()
    behind.link.flows.set()
    browser.write("#text", "hello")
    until(lambda: "is in pre-block" in browser.text("#own"), 60, lambda: browser.text("#own"))
    indexes = browser.run("return import('./page/facts.js').then(({blocks}) => blocks.map(({index}) => index))")
    check(indexes == list(range(1, indexes[-1] + 1)), f"the page's stream: {indexes}")
    browser.picture(directory / "page.png")


if __name__ == "__main__":
    main(__doc__, test)
