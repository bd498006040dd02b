#!/usr/bin/env python3
"""What the chart renders is valid by Kubernetes' OpenAPI schemas, and its references resolve. A member's values
render as they did before the chart had services, and wrong values are refused by name."""

import pathlib
import re
import sys

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.cluster.lib import pypi
from tests.cluster.lib.harness import ROOT, Cluster, check, main, step
from tests.packaging.chart import helm, ports_of

VERSIONS = ["1.27", "1.37"]
ON = {"enabled": True}
OCTEZ = {
    "image": "operator:test",
    "network": "testnet",
    "nodeUrl": "http://l1.invalid:8732",
    "walletSecret": "wallet",
    "rollupAddress": "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf",
    "dalNodeUrl": "http://dal.invalid:10732",
}
LOCAL = ON | {"kind": "local", "kernelConfigMap": "kernel"}
EVERYTHING = {
    "ipv6": True,
    "rollupNamespace": 3,
    "servicesSecret": "tokens",
    "proxy": {"tlsSecret": "tls"},
    "observer": ON
    | {
        "autoscaling": ON,
        "service": {"type": "LoadBalancer"},
        "ipfsApi": "http://kubo.invalid:5001",
        "trustedProxy": "10.0.0.0/8",
        "storage": {"className": "fast"},
        "extraArgs": ["--readers", 50],
        "snapshot": {"sources": ["http://other.invalid:64001"]},
    },
    "sequencer": ON | {"trustedProxy": "10.0.0.0/8"},
    "feeder": ON
    | {
        "ipfsGateways": ["http://kubo.invalid:8080", "http://other.invalid:8080"],
        "peerUrls": ["http://other.invalid:8090"],
    },
    "rollupNode": ON | {"octez": OCTEZ, "allowFrom": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]},
}
EXAMPLE = yaml.safe_load(
    re.search("```yaml(.*?)```", (ROOT / "docs/operating/kubernetes.md").read_text(), re.DOTALL)[1]
)
NO_MEMBER = {"node": {"enabled": False}, "keysSecret": ""}
RELEASES = [
    EVERYTHING,
    EXAMPLE,
    NO_MEMBER | {"observer": ON, "feeder": ON},
    NO_MEMBER | {"sequencer": ON, "rollupNode": LOCAL},
]
WRONG = {
    "rollupNamespace": {"rollupNamespace": 256},
    "replicaz": {"observer": {"replicaz": 2}},
    "replicas": {"observer": {"replicas": 0}},
    "ipfsApi": {"observer": {"ipfsApi": "kubo"}},
    "minReplicas": {"observer": ON | {"autoscaling": ON | {"minReplicas": 9}}},
    "extraArgs": {"observer": ON | {"extraArgs": ["--tls-certificate=x"]}},
    "rollupNode.url": {"sequencer": ON},
    "kernelConfigMap": {"rollupNode": ON | {"kind": "local"}},
    **{f"octez.{name}": {"rollupNode": ON | {"octez": OCTEZ | {name: ""}}} for name in OCTEZ if name != "dalNodeUrl"},
}


def by_name(text):
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(text) if item}


def render(cluster, values):
    return by_name(helm(cluster, "template acme", values).stdout)


def check_references(objects):
    pods = {name: item["spec"]["template"] for (kind, name), item in objects.items() if kind == "StatefulSet"}

    def selected(labels):
        found = [pod["spec"] for pod in pods.values() if labels.items() <= pod["metadata"]["labels"].items()]
        check(len(found) == 1, f"{labels} selects {len(found)} kinds of pods")
        return found[0]

    for (kind, name), item in objects.items():
        spec = item["spec"]
        if kind == "Service":
            ports = ports_of(selected(spec["selector"]))
            check(all(ports[port["targetPort"]] == port["port"] for port in spec["ports"]), f"the ports of {name}")
            check(
                "observer" not in name or not spec["publishNotReadyAddresses"], f"{name} uses replicas that are behind"
            )
        elif kind == "HorizontalPodAutoscaler":
            target = objects[spec["scaleTargetRef"]["kind"], spec["scaleTargetRef"]["name"]]
            check("replicas" not in target["spec"], "an upgrade would undo the autoscaler's choice")
        else:
            pod = selected((spec.get("selector") or spec["podSelector"])["matchLabels"])
            mounts = {mount["name"] for container in pod["containers"] for mount in container.get("volumeMounts", [])}
            check(mounts <= {"data", *(volume["name"] for volume in pod["volumes"])}, f"the volumes of {name}")


def validate(cluster, items, code=0):
    path = cluster.new_file("objects", ".yaml")
    path.write_text(yaml.safe_dump_all(items))
    program = pypi.install(cluster.build, "kubernetes-validate==1.37.0") / "kubernetes-validate"
    return cluster.run(program, "--strict", *(f"-k{version}" for version in VERSIONS), path, code=code).stdout


def test(args, directory, _clusters):
    cluster = Cluster(directory, args.build, count=0)
    member = by_name((ROOT / "tests/golden/chart_member.yaml").read_text())
    check(render(cluster, {}) == member, "a member's release has changed")
    absent = dict.fromkeys(["node", "observer", "sequencer", "feeder", "rollupNode", "members"])
    check(render(cluster, absent) == member, "with --reuse-values, a member's release has changed")

    items = list(member.values())
    for values in RELEASES:
        helm(cluster, "lint --strict", values)
        objects = render(cluster, values)
        check_references(objects)
        check(bool(objects.keys() & member.keys()) == ("node" not in values), f"node.enabled: {list(objects)}")
        items += objects.values()
    check(len({item["kind"] for item in items}) == 5, "a kind of object is missing")
    said = validate(cluster, items)  # it only warns of an unknown kind
    check(said.count(" passed ") == len(items) * len(VERSIONS), said)
    member["StatefulSet", "acme"]["spec"]["template"]["spec"]["containers"][0]["readynessProbe"] = {}
    check(
        "readynessProbe" in validate(cluster, [member["StatefulSet", "acme"]], code=1), "the validator takes anything"
    )
    step(f"{len(items)} objects are valid in Kubernetes {' and '.join(VERSIONS)}")

    for name, values in WRONG.items():
        check(name in helm(cluster, "template acme", values, code=1).stderr, f"{values} is not refused by name")


if __name__ == "__main__":
    main(__doc__, test)
