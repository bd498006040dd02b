#!/usr/bin/env python3
"""What the chart renders is valid by Kubernetes' OpenAPI schemas, and its references resolve. A member's values
render as the golden file, and wrong values are refused by name. The programs take the rendered flags, and the chart
refuses the ports that a node would refuse. `make test-kubernetes` runs the chart."""

import json
import os
import pathlib
import re
import sys

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import pypi
from tests.lib.harness import ROOT, Cluster, check, main, step
from tests.lib.manual import manual
from tests.lib.pinned import pinned_program
from tests.lib.release import CHART_PROGRAMS

CHART = ROOT / "packaging/helm/dsn-node"
REQUIRED = {"image": "dsn:test", "keysSecret": "keys", "committeeConfigMap": "committee", "admitted": "# nobody yet\n",
            "ownRollupNode": "http://rollup.invalid:8932"}
KEY = {"members": {"clientKeySecret": "operator"}}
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
SNAPSHOT = "http://files.invalid/rollup.snapshot"
CONTRACTS = ["KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT", "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"]
LOCAL = ON | {"kind": "local", "kernelConfigMap": "kernel"}
EVERYTHING = KEY | {
    "openPorts": ["export"],
    "ipv6": True,
    "loadBbr": True,
    "retainBytes": "80GiB",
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
    "rollupNode": ON
    | {
        "octez": OCTEZ | {"snapshot": SNAPSHOT, "outboxContracts": CONTRACTS},
        "allowFrom": [{"ipBlock": {"cidr": "192.0.2.0/24"}}],
        "preimagesClaim": "pages",
    },
}
EXAMPLE = yaml.safe_load(manual("rollupNode:"))
NO_MEMBER = KEY | {"node": {"enabled": False}, "keysSecret": "", "admitted": ""}
RELEASES = [
    EVERYTHING,
    EXAMPLE,
    NO_MEMBER | {"observer": ON, "feeder": ON},
    NO_MEMBER | {"sequencer": ON, "rollupNode": LOCAL | {"preimagesClaim": "pages"}},
]
WRONG = {
    **{f"{name}: ": {name: ""} for name in REQUIRED},
    "--init": {"extraArgs": ["--init"]},
    "--rejoin": {"extraArgs": ["--rejoin=true"]},
    "openPorts": {"openPorts": ["mesh"]},
    "retainBytes": {"retainBytes": "much"},
    "loadBbr": {"loadBbr": "yes"},
    "snapshot": {"rollupNode": {"octez": {"snapshot": "rollup.snapshot"}}},
    "outboxContracts": {"rollupNode": {"octez": {"outboxContracts": ["tz1"]}}},
    "rollupNamespace": {"rollupNamespace": 256},
    "replicaz": {"observer": {"replicaz": 2}},
    "replicas": {"observer": {"replicas": 0}},
    "ipfsApi": {"observer": {"ipfsApi": "kubo"}},
    "minReplicas": KEY | {"observer": ON | {"autoscaling": ON | {"minReplicas": 9}}},
    "extraArgs": KEY | {"observer": ON | {"extraArgs": ["--tls-certificate=x"]}},
    "sequencer.trustedProxy": KEY | {"sequencer": ON, "observer": ON, "rollupNode": {"url": "http://rollup:8932"}},
    "rollupNode.url": KEY | {"sequencer": ON},
    "kernelConfigMap": {"rollupNode": ON | {"kind": "local"}},
    **{f"octez.{name}": {"rollupNode": ON | {"octez": OCTEZ | {name: ""}}} for name in OCTEZ if name != "dalNodeUrl"},
}


def helm(cluster, words, values, code=0):
    path = cluster.new_file("values", ".json")
    path.write_text(json.dumps(REQUIRED | values))
    program = pinned_program("helm")
    return cluster.run(program, *words.split(), CHART, "--values", path, "--kubeconfig", os.devnull, code=code)


def ports_of(pod):
    return {port["name"]: port["containerPort"] for container in pod["containers"] for port in container["ports"]}


def by_name(text):
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(text) if item}


def render(cluster, values):
    return by_name(helm(cluster, "template acme", values).stdout)


def check_references(objects):
    pods = {name: item["spec"]["template"] for (kind, name), item in objects.items() if kind == "StatefulSet"}

    def selected(labels):
        labels = {name: value for name, value in labels.items() if not name.endswith("/pod-name")}
        found = [pod["spec"] for pod in pods.values() if labels.items() <= pod["metadata"]["labels"].items()]
        check(len(found) == 1, f"{labels} selects {len(found)} kinds of pods")
        return found[0]

    for (kind, name), item in objects.items():
        spec = item.get("spec")
        if kind == "Service":
            ports = ports_of(selected(spec["selector"]))
            check(all(ports[port["targetPort"]] == port["port"] for port in spec["ports"]), f"the ports of {name}")
            is_balanced = name.endswith(("-observer", "-export"))
            check(spec["publishNotReadyAddresses"] != is_balanced, f"{name} and pods that are not ready")
        elif kind == "ConfigMap":
            volumes = [volume for pod in pods.values() for volume in pod["spec"]["volumes"]]
            check({"name": name} in (volume.get("configMap") for volume in volumes), f"no pod has {name}")
        elif kind == "HorizontalPodAutoscaler":
            target = objects[spec["scaleTargetRef"]["kind"], spec["scaleTargetRef"]["name"]]
            check("replicas" not in target["spec"], "an upgrade would undo the autoscaler's choice")
            policy = target["spec"]["persistentVolumeClaimRetentionPolicy"]
            check(policy["whenScaled"] == "Retain", "turning the autoscaler on would delete volumes")
        else:
            pod = selected((spec.get("selector") or spec["podSelector"])["matchLabels"])
            mounts = {mount["name"] for container in pod["containers"] for mount in container.get("volumeMounts", [])}
            check(mounts <= {"data", *(volume["name"] for volume in pod["volumes"])}, f"the volumes of {name}")


def validate(cluster, items, code=0):
    path = cluster.new_file("objects", ".yaml")
    path.write_text(yaml.safe_dump_all(items))
    program = pypi.install(cluster.build, "kubernetes-validate==1.37.0") / "kubernetes-validate"
    return cluster.run(program, "--strict", *(f"-k{version}" for version in VERSIONS), path, code=code).stdout


def check_member(cluster, member):
    pod = member["StatefulSet", "acme"]["spec"]["template"]["spec"]
    check(f"--uid {pod['securityContext']['runAsUser']} " in (ROOT / "docker/Dockerfile").read_text(), "another user")
    values = {"ipv6": True, "disruptionBudget": {"create": False}, "retainBytes": "80GiB"}
    text = helm(cluster, "template acme", values).stdout
    check("0.0.0.0" not in text and text.count("[::]:") == 5 and "PreferDualStack" in text, f"ipv6: {text}")
    check("PodDisruptionBudget" not in text and "--retain-bytes=80GiB" in text, text)
    check("--retain-for=none" in helm(cluster, "template acme", {"ownRollupNode": "none"}).stdout, "without a rollup")
    helm(cluster, "template acme", {"ownRollupNode": None, "extraArgs": ["--rollup-node-url", "http://rollup.invalid"]})
    said = helm(cluster, "template acme", {"ownRollupNode": None}, code=1).stderr
    check("ownRollupNode: name the member's" in said, said)
    notes = helm(cluster, "install acme --dry-run=client", {}).stdout.partition("NOTES:")[2]
    check("/data/init" in notes, notes)


def check_ports(cluster):
    """No node starts here. One that accepts its ports goes on to look for its store."""
    home = cluster.directory / "net"
    cluster.run(cluster.tool("dsn"), "committee", "new", "--nodes", 1, "--dir", home)
    tokens, allowed = ["--accepted-tokens", "/keys/tokens"], ["--allow-file=/keys/allowed"]
    certificate = ["--tls-certificate=/keys/tls.crt", "--tls-key=/keys/tls.key"]
    secret = {"proxy": {"tlsSecret": "tls"}}
    for refused, values in [
        (None, {"admitted": REQUIRED["admitted"]}),
        (None, {"openPorts": ["export", "transactions"]}),
        (None, secret | {"extraArgs": tokens}),
        (None, {"extraArgs": tokens + certificate}),
        (None, secret | {"extraArgs": tokens + certificate}),
        (None, secret | {"extraArgs": allowed, "openPorts": ["export"]}),
        ("export", secret),
        ("export", {"extraArgs": tokens}),
        ("export", secret | {"extraArgs": allowed}),
        ("transactions", {"openPorts": ["export"]}),
        ("transactions", {"openPorts": ["export", "transactions"], "extraArgs": tokens}),
    ]:
        done = helm(cluster, "template acme", {"admitted": ""} | values, code=1 if refused else 0)
        if refused:
            check(f"the {refused} port needs" in done.stderr and "upgrading.md" in done.stderr, done.stderr)
            continue
        node = containers_of(by_name(done.stdout))[-1]
        flags = [re.sub("^(.*=)?/[a-z]+/", rf"\g<1>{home}/node-1/", flag) for flag in node["args"]]
        said = cluster.run(cluster.build / "consensus/node/dsn-node", *flags, code=2).stderr
        check(re.search("--init|tls.crt: .*No such file", said), f"{values}: {said}")
        is_https = node["readinessProbe"]["httpGet"]["scheme"] == "HTTPS"
        check(is_https == ("--tls-certificate" in str(flags)), f"{values}: the probes' scheme")
    step("the chart renders only ports that the node accepts")


def check_client_key(cluster, everything):
    holders = {container["name"] for container in containers_of(everything)
               if "--client-key=/client/client-key" in container.get("args", [])}
    mounts = {container["name"] for container in containers_of(everything)
              if "/client" in (mount["mountPath"] for mount in container.get("volumeMounts", []))}
    check(holders == mounts == {"sequencer", "observer", "feeder"}, f"the key: {holders}, {mounts}")
    rollup = {"rollupNode": {"url": "http://rollup.invalid"}}
    for name, flag in ("sequencer", "node-token-file"), ("observer", "node-token-file"), ("feeder", "token-file"):
        said = helm(cluster, "template acme", rollup | {name: ON}, code=1).stderr
        check("members.clientKeySecret" in said, said)
        render(cluster, rollup | {name: ON | {"extraArgs": [f"--{flag}=/secrets/token"]}})
    render(cluster, {"observer": ON, "openPorts": ["export"]})
    render(cluster, {"observer": ON, "members": {"exportUrls": ["http://other.invalid:64001"]}})


def containers_of(objects):
    pods = [item["spec"]["template"]["spec"] for (kind, _), item in objects.items() if kind == "StatefulSet"]
    return [container for pod in pods for container in pod.get("initContainers", []) + pod["containers"]]


def check_flags(cluster, objects):
    """The programs parse their flags and exit, because there is no committee.json."""
    cluster.run(cluster.tool("dsn"), "keygen", "--output", cluster.directory / "client-key")
    programs = {pathlib.Path(path).name: cluster.build / path for path in CHART_PROGRAMS}
    given = []
    for container in containers_of(objects):
        if "--committee=/network/committee.json" in container.get("args", []):
            name = container["command"][-1]
            words = ["snapshot", "fetch"] if name == "dsn" else []
            flags = [re.sub("=/(data/|keys/|network/|client/|(?=preimages))", f"={cluster.directory}/", flag)
                     for flag in container["args"]]
            said = cluster.run(programs[name], *words, *flags, code=2).stderr
            check(re.search("committee.json: .*No such file", said), said)
            given += flags
    check(given.count("--namespace=3") == 4, f"the namespace: {given}")
    wanted = {
        "--retain-bytes=80GiB",
        "--ipfs-api=http://kubo.invalid:5001",
        "--ipfs-gateway=http://kubo.invalid:8080,http://other.invalid:8080",
        "--publisher-url=http://acme-rollup:8933",
        f"--preimages={cluster.directory}/preimages",
        f"--pages-dir={cluster.directory}/testnet/rollup-node/wasm_2_0_0",
    }
    check(wanted <= set(given), f"missing: {wanted - set(given)}")
    step("the programs take every rendered flag")


def check_octez(cluster, objects):
    script = "".join(path.read_text() for path in (ROOT / "docker/operator").glob("*.sh"))
    node, publisher = (container for container in containers_of(objects) if container["image"] == OCTEZ["image"])
    for container, port in (node, 9933), (publisher, 9934):
        settings = {item["name"]: item["value"] for item in container["env"]}
        check(settings["SNAPSHOT"] == SNAPSHOT, settings)
        check(settings["OUTBOX_CONTRACTS"] == ",".join(CONTRACTS), settings)
        check(settings["PREIMAGES"] in (mount["mountPath"] for mount in container["volumeMounts"]), settings)
        for name in settings.keys() - {"HOME"}:
            check(f"${{{name}" in script, f"the operator script does not read {name}")
        check(container["args"] == [f"run_{container['name']}", "--metrics-addr", f"0.0.0.0:{port}"], container["args"])
        check({"ports": [{"port": port}]} in objects["NetworkPolicy", "acme-rollup"]["spec"]["ingress"], f"port {port}")
    own = render(cluster, {"rollupNode": ON | {"octez": OCTEZ, "extraArgs": ["--metrics-addr", ":9000"]}})
    check(str(own).count("--metrics-addr") == 1, "Octez gets --metrics-addr twice")


def check_bbr(objects):
    privileged = [container for container in containers_of(objects) if container["securityContext"].get("privileged")]
    check([container["name"] for container in privileged] == ["bbr", "bbr"], f"privileged containers: {privileged}")


def check_monitor(cluster):
    """`make test-kubernetes` gives the plain configuration to a real Prometheus."""
    settings = ON | {"labels": {"release": "stack"}, "endpoint": {"interval": "7s"}}
    monitor = render(cluster, {"podMonitor": settings})["PodMonitor", "acme"]
    [endpoint] = monitor["spec"]["podMetricsEndpoints"]
    plain = re.sub(r"\b(source|target)_label", r"\1Label", (ROOT / "monitoring/kubernetes.yml").read_text())
    rules = yaml.safe_load(plain)["scrape_configs"][0]["relabel_configs"]
    check(endpoint == {"relabelings": rules, "interval": "7s"}, f"the PodMonitor has other rules: {endpoint}")
    check(monitor["metadata"]["labels"]["release"] == "stack", monitor["metadata"])


def test(args, directory, _clusters):
    cluster = Cluster(directory, args.build, count=0)
    member = by_name((ROOT / "tests/golden/chart_member.yaml").read_text())
    check(render(cluster, {}) == member, "a member's release has changed")
    absent = dict.fromkeys(
        ["observer", "sequencer", "feeder", "rollupNode", "members", "podMonitor", "retainBytes", "loadBbr",
         "openPorts", "proxy"]
    )
    check(render(cluster, absent) == member, "with --reuse-values, a member's release has changed")
    check_member(cluster, member)
    everything = render(cluster, EVERYTHING)
    check_ports(cluster)
    check_client_key(cluster, everything)
    check_flags(cluster, everything)
    check_octez(cluster, everything)
    check_bbr(everything)
    check_monitor(cluster)

    items = list(member.values())
    for values in RELEASES:
        helm(cluster, "lint --strict", values)
        objects = render(cluster, values)
        check_references(objects)
        check(bool(objects.keys() & member.keys()) == ("node" not in values), f"node.enabled: {list(objects)}")
        items += objects.values()
    check(len({item["kind"] for item in items}) == 6, "a kind of object is missing")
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
