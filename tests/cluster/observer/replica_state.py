#!/usr/bin/env python3
"""A replica's token also holds for the state that its sequencer serves."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import Cluster, check, free_port_base, main, until
from tests.lib.namespace_rollup import NamespaceRollup
from tests.lib.replica_set import Replica, request


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    rollup = NamespaceRollup(cluster, 0)
    rollup.start(args.build / "rollup-kernel/kernel.wasm", "inbox")
    rollup.wait_ready()
    port = Replica(cluster, "replica", free_port_base(2), "--sequencer-url", rollup.api).wait_ready().port

    def answer_to(path, body=None):
        return until(lambda: (got := request(port, path, body))[0] == 200 and got, 60, path)

    _, token, receipt = answer_to("/v1/transactions", b"hello")
    chain, index = token.split(".")
    check(int(index) == receipt["preblock"], f"{token} for {receipt}")
    answer_to(f"/v1/state?path=/state&seen={token}")
    for path in "/v1/state?path=/state&after=0", "/state/subkeys?path=/", "/v1/tables?final=false":
        seen = answer_to(f"{path}&seen={chain}.0")[1]
        check(int(seen.split(".")[1]) >= int(index), f"{path}: the token {seen} after {token}")
        code, _, answer = request(port, f"{path}&timeout_ms=50&seen={chain}.1000000")
        check(code == 503 and answer["code"] == "behind", f"{path} does not wait for its token: {code} {answer}")
    answer_to(f"/v1/state?path=/state&final=true&seen={chain}.1000000")
    code, _, answer = request(port, "/local/batcher/injection", b'["00"]')
    check(code == 404 and "only for a wrapped rollup" in str(answer), f"an injection got {code} {answer}")


if __name__ == "__main__":
    main(__doc__, test)
