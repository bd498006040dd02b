"""A release of the chart in its own Kubernetes namespace, and the manual's commands in its operator's directory."""

import json
import os
import pathlib
import re
import subprocess
import time

from tests.lib.harness import ROOT, check, until
from tests.lib.manual import manual
from tests.kubernetes.images import IMAGE, OPERATOR_IMAGE

CHART = "packaging/helm/dsn-node"
COMMAND_SECONDS = 900


def is_ready(pod):
    conditions = {item["type"]: item["status"] for item in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


class Release:
    """The namespace and the release have one name. It replaces the manual's `acme` and `pay`."""

    def __init__(self, name):
        self.name = name
        self.directory = pathlib.Path("releases", name).resolve()
        self.directory.mkdir(parents=True)
        (self.directory / "packaging").symlink_to(ROOT / "packaging")
        (self.directory / "kubeconfig").write_text(pathlib.Path(os.environ["KUBECONFIG"]).read_text())
        (self.directory / "kubeconfig").chmod(0o600)
        self.run(f"""kubectl config set-context --current --namespace {name}
                     kubectl create namespace {name}
                     kubectl label namespace {name} pod-security.kubernetes.io/enforce=restricted""")

    def fill(self, text):
        text = re.sub(r"\b(acme|pay)\b", self.name, text)
        places = {
            "YOUR_IMAGE": IMAGE,
            "YOUR_OPERATOR_IMAGE": OPERATOR_IMAGE,
            "--rollup-node-url YOUR_ROLLUP_NODE": "--retain-for none",
            "YOUR_ROLLUP_NODE": "none",
            "YOUR_NAMESPACE": self.name,
            "YOUR_HOST": f"{self.name}-mesh.{self.name}.svc",
        }
        return re.sub("|".join(places), lambda found: places[found[0]], text)

    def attempt(self, script):
        return subprocess.run(
            ["timeout", str(COMMAND_SECONDS), "bash", "-eo", "pipefail", "-c", script],
            cwd=self.directory,
            env=os.environ | {"KUBECONFIG": str(self.directory / "kubeconfig")},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )

    def run(self, script):
        done = self.attempt(script)
        check(done.returncode == 0, f"{self.name}: {script}\nexit code {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout

    def follow(self, words):
        return self.run(self.fill(manual(words)))

    def upgrade(self, flags):
        self.run(f"helm upgrade {self.name} {CHART} --reuse-values {flags}")

    def get(self, kind):
        return {item["metadata"]["name"]: item for item in json.loads(self.run(f"kubectl get {kind} -o json"))["items"]}

    def uids(self, kind):
        """Of the objects that are not being deleted."""
        items = [item["metadata"] for item in self.get(kind).values()]
        return {item["name"]: item["uid"] for item in items if "deletionTimestamp" not in item}

    def is_settled(self, count):
        sets, pods = self.get("statefulsets"), self.get("pods").values()
        wanted = {item["status"].get("updateRevision") for item in sets.values()}
        return (
            all(item["status"].get("observedGeneration") == item["metadata"]["generation"] for item in sets.values())
            and len(pods) == count
            and all(is_ready(pod) and pod["metadata"]["labels"]["controller-revision-hash"] in wanted for pod in pods)
        )

    def wait(self, condition, what):
        """It pauses between tries, because each costs the control plane CPU time."""
        return until(
            lambda: condition() or time.sleep(3),
            150,
            lambda: f"{self.name}: {what}\n{self.run('kubectl get pods,pvc')}",
        )

    def settle(self, count=1):
        """Until there are so many pods, all ready and with the newest settings."""
        self.wait(lambda: self.is_settled(count), f"{count} pods are ready")

    def kill(self, pod, container):
        """SIGKILL, which kubectl cannot send. Returns when the kubelet has noticed."""

        def status():
            return next(s for s in self.get("pods")[pod]["status"]["containerStatuses"] if s["name"] == container)

        before = status()
        self.run(f"ctr --namespace k8s.io tasks kill --signal KILL {before['containerID'].split('//')[1]}")
        self.wait(lambda: status()["restartCount"] > before["restartCount"], f"{pod} restarts")
