#!/usr/bin/env python3
"""The Helm chart lints and templates, and what it renders runs: a node waits for its operator's word, is admitted to a committee
of four, serves through its proxy, gets new keys, restarts, and loses its volume. There is no Kubernetes here: containers are
processes with the rendered commands, volumes are folders, and 0.0.0.0 is loopback."""

import fcntl
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.cluster.lib.harness import ROOT, check, main, step, until
from tests.cluster.lib.living import LivingCluster

try:
    import yaml
except ImportError:
    sys.exit("FAILED  python3-yaml is not installed (scripts/setup.sh)")

CHART = ROOT / "packaging/helm/dsn-node"
REQUIRED = {"image": "dsn:test", "keysSecret": "keys", "committeeConfigMap": "committee"}
NEW = 5  # the machine that the release is


def find_helm(build):
    """Ends the test as skipped (77) when it cannot be had."""
    folder = build / "tests/helm"
    program = pathlib.Path(shutil.which("helm") or folder / "bin/helm")
    with open(build / "helm.lock", "w", encoding="utf-8") as lock:  # the chart's tests run at the same time
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not program.exists() and shutil.which("micromamba"):
            subprocess.run(["timeout", "200", "micromamba", "create", "-q", "-y", "-p", folder, "--override-channels", "-c",
                            "conda-forge", "kubernetes-helm"], stdin=subprocess.DEVNULL, check=False)
    if not program.exists():
        check(not shutil.which("micromamba"), "micromamba cannot install helm")
        print("SKIPPED: neither helm nor micromamba is installed")
        sys.exit(77)
    return program


def helm(cluster, words, values, code=0):
    path = cluster.new_file("values", ".json")
    path.write_text(json.dumps(REQUIRED | values))
    return cluster.run(find_helm(cluster.build), *words.split(), CHART, "--values", path, code=code)


def render(cluster, **values):
    """The objects, by name."""
    helm(cluster, "lint --strict", values)
    return {item["metadata"]["name"]: item for item in yaml.safe_load_all(helm(cluster, "template acme", values).stdout) if item}


def ports_of(pod):
    return {port["name"]: port["containerPort"] for container in pod["containers"] for port in container["ports"]}


def objects_fit(cluster):
    objects = render(cluster)
    template = objects.pop("acme")["spec"]["template"]
    pod, labels = template["spec"], template["metadata"]["labels"].items()
    check(objects.pop("dsn-members")["spec"]["selector"]["matchLabels"].items() <= labels, "the budget misses the pod")
    check(objects.keys() == {"acme-mesh", "acme-clients", "acme-http"}, f"services: {list(objects)}")
    for name, service in objects.items():
        spec = service["spec"]
        check(spec["selector"].items() <= labels and all(ports_of(pod)[p["targetPort"]] == p["port"] for p in spec["ports"]),
              f"{name} misses the pod")
        check(spec["publishNotReadyAddresses"] == (name != "acme-clients"), f"{name} and a pod that is not ready")
    check(all("memory" in container["resources"].get("limits", {}) for container in pod["containers"]), "no memory limit")
    dual = json.dumps(render(cluster, ipv6=True))
    check("0.0.0.0" not in dual and dual.count("[::]:") == 5 and "PreferDualStack" in dual, f"ipv6: {dual}")
    check("subPath" not in json.dumps(pod), "new keys would not appear")
    check(f"--uid {pod['securityContext']['runAsUser']} " in (ROOT / "docker/Dockerfile").read_text(), "not the image's user")
    check("dsn-members" not in render(cluster, disruptionBudget={"create": False}, storage={"className": "fast"},
                                      services={"mesh": {"type": "LoadBalancer"}}), "a second budget")
    for name, value in [*((name, "") for name in REQUIRED), ("extraArgs", ["--init"]), ("extraArgs", ["--rejoin=true"]),
                        ("extraArgs", ["--tls-certificate", "/keys/tls.crt"])]:
        check(f"{name}: " in helm(cluster, "template acme", {name: value}, code=1).stderr, f"{name}={value} is refused by name")
    step("it lints and templates")


class Pod:
    """What the kubelet would do. `sources`: the files of each Secret and ConfigMap."""

    def __init__(self, cluster, spec, sources):
        self.cluster, self.spec, self.sources = cluster, spec, sources
        self.root = cluster.directory / "pod"
        self.data = self.root / "data"
        self.running = []

    def project(self):
        """Files are links, as there. Only root can make files that are root's."""
        for volume in self.spec["volumes"]:
            source = volume.get("secret") or volume["configMap"]
            renamed = {item["key"]: item["path"] for item in source.get("items", [])}
            folder = self.root / volume["name"]
            (folder / "..data").mkdir(parents=True, exist_ok=True)
            for file in self.sources[source.get("secretName") or source["name"]]:
                link = folder / renamed.get(file.name, file.name)
                if not link.exists():
                    link.symlink_to(shutil.copy(file, folder / "..data"))
                    link.chmod(source.get("defaultMode", 0o644) & (0o777 if os.geteuid() == 0 else 0o707))

    def spawn(self, container):
        places = {"0.0.0.0": "127.0.0.1", "/usr/local/share/dsn": ROOT / "docker",
                  **{mount["mountPath"]: self.root / mount["name"] for mount in container["volumeMounts"]}}

        def here(text):
            return re.sub(rf"(?<!\w)({'|'.join(map(re.escape, places))})", lambda found: str(places[found[0]]), text)

        environment = {item["name"]: here(item["value"]) for item in container.get("env", [])}
        environment["PATH"] = f"{self.cluster.build}/consensus/node:{os.environ['PATH']}:/usr/sbin"
        return self.cluster.spawn([here(word) for word in container["command"] + container.get("args", [])],
                                  f"pod-{container['name']}", environment=environment)

    def start(self, word=None):
        self.data.mkdir(parents=True, exist_ok=True)
        self.project()
        gate = self.spawn(self.spec["initContainers"][0])
        if word:
            until(lambda: "No store" in gate.tail(), 10, "the pod asks its operator")
            check(gate.is_alive() and not list(self.data.iterdir()), "an empty volume does not wait for its operator")
            (self.data / word).touch()
        check(gate.wait(10) == 0, gate.tail())
        self.running = [self.spawn(container) for container in self.spec["containers"]]
        self.cluster.nodes[NEW] = self.running[0]
        self.probe("startup")

    def stop(self):
        for process in self.running:
            process.signal(signal.SIGTERM)
        check([process.wait(5) for process in self.running][0] == 0, f"SIGTERM: {self.running[0].tail()}")

    def probe(self, kind, code=200):
        get = self.spec["containers"][0][f"{kind}Probe"]["httpGet"]
        url = f"{get['scheme'].lower()}://127.0.0.1:{ports_of(self.spec)[get['port']]}{get['path']}"
        curl = ["curl", "-sk", "-m", "10", "-o", "/dev/null", "-w", "%{http_code}", url]
        until(lambda: int(subprocess.run(curl, capture_output=True, check=False).stdout) == code, 20,
              lambda: f"the {kind} probe gets {code}: {self.running[0].tail()}")

    def proxy_is_ready(self) -> bool:
        command = self.spec["containers"][1]["readinessProbe"]["exec"]["command"]
        return subprocess.run(command, capture_output=True, check=False, timeout=60).returncode == 0

    def serves(self, when):
        self.probe("readiness")
        until(self.proxy_is_ready, 20, lambda: f"the proxy is ready: {self.running[1].tail()}")
        self.cluster.run(self.cluster.tool("dsn"), "submit", "--endpoint", f"https://localhost:{ports_of(self.spec)['transactions']}",
                         "--tls-ca", self.sources["tls"][0], "--text", when)
        step(f"it serves: {when}")


def pod_spec(cluster: LivingCluster, *flags: object) -> dict[str, object]:
    objects = render(cluster, member="member.json", portBase=cluster.port(NEW, 0), proxy={"tlsSecret": "tls"}, extraArgs=flags)
    return dict(objects["acme"]["spec"]["template"]["spec"])


def install(cluster):
    cluster.join(NEW)
    home = cluster.home(NEW)
    cluster.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-keyout", home / "tls.key",
                "-out", home / "tls.crt")
    return Pod(cluster, pod_spec(cluster, "--retain", 10000000),
               {"keys": [home / "key", home / "network-key"], "committee": [cluster.committee, cluster.member_file(NEW)],
                "tls": [home / "tls.crt", home / "tls.key"]})


def test(args, directory, clusters):
    cluster = LivingCluster(directory, args.build, count=4)
    clusters.append(cluster)
    objects_fit(cluster)
    cluster.make_committee()
    cluster.start_all("--init")
    pod = install(cluster)
    pod.start("init")
    pod.probe("liveness")
    pod.probe("readiness", 503)
    cluster.change(add=[NEW])
    pod.serves("admitted")

    cluster.operate("rekey", *cluster.alone(NEW), "--dir", cluster.home(NEW), "--output", directory / "motion")
    pod.sources["keys"] += cluster.home(NEW).glob("*key.*")
    pod.project()
    cluster.operate("submit", directory / "motion")
    cluster.handed_over()
    pod.serves("with keys that were added to the Secret")

    pod.stop()
    pod.start()
    pod.serves("restarted")

    pod.stop()
    shutil.rmtree(pod.data / "store")
    alone = pod.spawn(pod.spec["containers"][0])
    check(alone.wait(10) == 2, f"a container that restarts without its store: {alone.tail()}")
    pod.start("rejoin")
    pod.serves("rejoined on a new volume")
    pod.stop()

    pod.sources["keys"] += pod.sources["tls"]
    pod.spec = pod_spec(cluster, "--tls-certificate", "/keys/tls.crt", "--tls-key=/keys/tls.key")
    pod.start()
    pod.serves("with TLS at the node")
    pod.running[0].kill()
    check(not pod.proxy_is_ready(), "the proxy is ready without its node")


if __name__ == "__main__":
    main(__doc__, test)
