#!/usr/bin/env python3
"""The chart's observers, sequencer, feeder and rollup node run with their rendered commands and probes, and take a
transaction to finality in mode reveal. Containers are processes, volumes are folders, and Services are loopback
addresses. Octez' two programs are stand-ins that print their arguments; the operator script is the real one."""

import os
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from scripts.localnet.probes import http_get
from tests.cluster.lib.harness import EXPORT, ROOT, TRANSACTIONS, Cluster, check, free_port_base, main, step, until
from tests.cluster.observer.replica_set import request
from tests.packaging.chart import ports_of
from tests.packaging.chart_objects import EVERYTHING, LOCAL, NO_MEMBER, ON, render

PROGRAMS = ["consensus/tools", "observer", "sequencer", "rollup-kernel"]


class Pod:
    """Pod N of a StatefulSet listens on 127.0.0.N+1, and every Service leads to pod 0."""

    def __init__(self, cluster, objects, part, ordinal=0):
        self.cluster, self.name, self.address = cluster, f"acme-{part}-{ordinal}", f"127.0.0.{ordinal + 1}"
        self.spec = objects["StatefulSet", f"acme-{part}"]["spec"]["template"]["spec"]
        self.places = {
            f"//{name}:{port['port']}": f"//127.0.0.1:{port['port']}"
            for (kind, name), item in objects.items()
            if kind == "Service"
            for port in item["spec"]["ports"]
        }
        self.places |= {"0.0.0.0": self.address, "/usr/local/bin": ROOT / "docker/operator"}
        self.data = cluster.directory / self.name
        self.data.mkdir(exist_ok=True)
        self.running = []

    def spawn(self, container, *more):
        cluster = self.cluster
        places = self.places | {
            mount["mountPath"]: self.data if mount["name"] == "data" else cluster.directory
            for mount in container["volumeMounts"]
        }

        def here(text):
            check(all(url in places for url in re.findall(r"//acme[\w-]*:\d+", text)), f"{text} names no Service")
            return re.sub(rf"(?<!\w)({'|'.join(map(re.escape, places))})", lambda found: str(places[found[0]]), text)

        environment = {item["name"]: here(item.get("value", self.name)) for item in container.get("env", [])}
        folders = [cluster.directory / "bin", *(cluster.build / folder for folder in PROGRAMS), os.environ["PATH"]]
        environment["PATH"] = ":".join(map(str, folders))
        return cluster.spawn(
            [*map(here, container["command"] + container["args"]), *more],
            cluster.new_file(f"{self.name}-{container['name']}", "").name,
            environment=environment,
        )

    def run(self, container, *more, code=0):
        process = self.spawn(container, *more)
        check(process.wait(60) == code, f"{self.name}: {process.tail()}")
        return process.log.read_text()

    def start(self):
        self.running = [self.spawn(container) for container in self.spec["containers"]]
        return self

    def answers(self, port, path):
        for process in self.running:
            check(process.is_alive(), f"{self.name}: {process.tail()}")
        return http_get(f"http://{self.address}:{ports_of(self.spec)[port]}{path}", 10)[0] == 200

    def probe(self):
        gets = [
            value["httpGet"]
            for container in self.spec["containers"]
            for key, value in container.items()
            if "Probe" in key
        ]
        until(
            lambda: all(self.answers(**get) for get in gets), 60, lambda: [process.tail() for process in self.running]
        )


def check_flags(cluster):
    """With every value set. The programs parse their flags and exit, because there is no committee.json yet."""
    objects = render(cluster, EVERYTHING)
    given = []
    for part in "observer", "sequencer", "rollup":
        pod = Pod(cluster, objects, part, 9)
        for container in pod.spec.get("initContainers", []) + pod.spec["containers"]:
            if container["image"] == "dsn:test":
                check(re.search("committee.json: .*No such file", said := pod.run(container, code=2)), said)
                given += container["args"]
    check(given.count("--namespace=3") == 4, f"the namespace: {given}")
    check(
        {
            "--ipfs-api=http://kubo.invalid:5001",
            "--ipfs-gateway=http://kubo.invalid:8080,http://other.invalid:8080",
            "--publisher-url=http://acme-rollup:8933",
        }
        <= set(given),
        given,
    )
    step("the programs take every rendered flag")


def check_octez(cluster):
    (cluster.directory / "bin").mkdir()
    for name, script in {"octez-client": 'cat "$2/public_key_hashs"', "octez-smart-rollup-node": 'echo "$@"'}.items():
        (cluster.directory / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
        (cluster.directory / "bin" / name).chmod(0o755)
    (cluster.directory / "public_key_hashs").write_text("operator: tz1\npublisher: tz1\n")
    pod = Pod(cluster, render(cluster, EVERYTHING), "rollup", 9)
    node, publisher, feeder = pod.spec["containers"]
    said = pod.run(node)
    check(re.search("run operator for sr1.*--rpc-port 8932.*--pre-images-endpoint http://127.0.0.1:8090", said), said)
    data = re.search(r"--data-dir (.+?) --", said)[1].replace(str(pod.data), "/data")
    check(f"--pages-dir={data}/wasm_2_0_0" in feeder["args"], f"the feeder does not write into {data}")
    check(re.search("run batcher for sr1.*--rpc-port 8933.*--dal-node", said := pod.run(publisher)), said)
    step("the operator script starts both of Octez' nodes")


def check_state(port, token):
    """A token also holds for the sequencer's state."""
    chain, index = token.split(".")
    for path in "/v1/state?path=/state&after=0", "/state/subkeys?path=/":
        code, seen, answer = until(
            lambda path=path: (got := request(port, f"{path}&seen={chain}.0"))[0] == 200 and got, 30, path
        )
        check(int(seen.split(".")[1]) >= int(index), f"{path}: the token {seen} after {token}")
        code, _, answer = request(port, f"{path}&timeout_ms=50&seen={chain}.1000000")
        check(code == 503 and answer["code"] == "behind", f"{path} does not wait for its token: {code} {answer}")
    check(request(port, f"/v1/state?path=/state&final=true&seen={chain}.1000000")[0] == 200, "a final read waits")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    check_flags(cluster)
    check_octez(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    cluster.run(
        cluster.tool("dsn"),
        "pack-kernel",
        "--kernel",
        args.build / "rollup-kernel/kernel.wasm",
        "--mode",
        "reveal",
        "--committee",
        cluster.committee,
        "--output",
        directory / "kernel.wasm",
    )
    port = free_port_base(10)
    objects = render(
        cluster,
        NO_MEMBER
        | {
            "members": {
                "exportUrls": [cluster.url(n, EXPORT) for n in (1, 2)],
                "transactionUrls": [cluster.url(3, TRANSACTIONS)],
            },
            "observer": ON | {"port": port, "extraArgs": ["--require-sequencer"]},
            "sequencer": ON | {"port": port + 2, "trustedProxy": "127.0.0.0/8"},
            "feeder": ON | {"port": port + 3},
            "rollupNode": LOCAL | {"port": port + 4, "extraArgs": ["--block-time", "500ms"]},
        },
    )
    first, second = (Pod(cluster, objects, "observer", ordinal) for ordinal in (0, 1))
    [snapshot] = first.spec["initContainers"]
    check("none is ready" in second.run(snapshot, "--wait=0s", code=1), "replica 1 starts without a snapshot")
    check("from the members" in first.run(snapshot, "--wait=0s"), "replica 0 does not start alone")
    for pod in [first.start(), Pod(cluster, objects, "sequencer").start(), Pod(cluster, objects, "rollup").start()]:
        pod.probe()
    code, token, receipt = request(port, "/v1/transactions", b"hello" * 2000)
    check(code == 200 and token.endswith(f".{receipt['preblock']}"), f"{code} {token} {receipt}")
    path = f"/v1/transactions/{receipt['hash']}?seen={token}"
    until(lambda: request(port, path)[2].get("places", [{}])[0].get("finalized"), 60, "the transaction is final")
    until(lambda: request(port, f"/v1/state?path=/state&seen={token}")[0] == 200, 60, "the sequencer has applied it")
    check_state(port, token)
    step("a transaction is final")

    check("pre-blocks 1 to" in second.run(snapshot), "replica 1 got no snapshot")
    second.start().probe()
    check(second.answers("http", path), "replica 1 lacks the transaction")


if __name__ == "__main__":
    main(__doc__, test)
