#!/usr/bin/env python3
"""Runs scenario.py on a real Kubernetes of one node (make test-kubernetes). The cluster has its own namespaces and
cgroups, and no route to any other network. Afterwards the machine must be as it was."""

import os
import pathlib
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import ROOT, check, die_with_parent, main, step, until
from tests.kubernetes import images
from tests.lib.sandbox import require_programs
from tests.lib.wrapped import GUEST

HERE = pathlib.Path(__file__).resolve().parent
UNSHARE = "unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc".split()
# What a kubelet or kube-proxy would write for the whole machine.
SETTINGS = [
    "/proc/sys/vm/overcommit_memory",
    "/proc/sys/vm/panic_on_oom",
    "/proc/sys/kernel/panic",
    "/proc/sys/kernel/panic_on_oops",
    "/proc/sys/kernel/keys/root_maxkeys",
    "/proc/sys/kernel/keys/root_maxbytes",
    "/proc/sys/net/netfilter/nf_conntrack_max",
    "/sys/module/nf_conntrack/parameters/hashsize",
]


def read_settings():
    return {path: pathlib.Path(path).read_text() for path in SETTINGS if os.path.exists(path)}


def mounts(*options):
    found = subprocess.check_output(["findmnt", "-rn", "-o", "TARGET,FSTYPE,FS-OPTIONS", *options], text=True)
    return [line.split() for line in found.splitlines()]


def parent_cgroups():
    """One for each hierarchy. In version 1 it is this process's own, so that its limits still hold. In version 2 that
    one could pass no controller on, because it has processes."""
    own = [line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines()]
    for target, _, options in mounts("-t", "cgroup,cgroup2"):
        paths = [path for controllers, path in own if controllers.split(",")[0] in options.split(",")]
        yield pathlib.Path(target + "".join(paths))


def make_cgroup(path):
    path.mkdir()
    for name in "cpuset.cpus", "cpuset.mems":
        if (path / name).exists() and (path / "tasks").exists():  # version 1 starts them empty
            (path / name).write_text((path.parent / name).read_text())
    if (path / "cpu.shares").exists():  # by default, the whole cluster would weigh as much as one process
        (path / "cpu.shares").write_text("4096")


def remove_cgroup(path):
    """False while a process is in it."""
    try:
        for folder, _, _ in os.walk(path, topdown=False):
            os.rmdir(folder)
    except OSError:
        return False
    return True


def run_cluster(directory, path, command):
    cgroups = [parent / f"dsn-kubernetes-{os.getpid()}" for parent in parent_cgroups()]

    def enter():
        die_with_parent()
        for cgroup in cgroups:
            (cgroup / "cgroup.procs").write_text("0")

    try:
        for cgroup in cgroups:
            make_cgroup(cgroup)
        # No variable may lead kubectl or helm to another cluster.
        environment = {"PATH": path, "HOME": directory}
        node = [*UNSHARE, HERE / "node.sh", directory, *command]
        return subprocess.run(node, env=environment, preexec_fn=enter, check=False).returncode
    finally:
        until(lambda: all(map(remove_cgroup, cgroups)), 30, f"no process is left in {cgroups}")


def install_tool(build, prefix):
    """As `make install` does, so that `dsn kernel pack` finds the kernel."""
    for source, folder in [
        ("cli/dsn", "bin"),
        ("rollup-kernel/libdsn-wasmtime.so", "lib/dsn"),
        ("rollup-kernel/kernel.wasm", "share/dsn"),
    ]:
        (prefix / folder).mkdir(parents=True)
        shutil.copy(build / source, prefix / folder)


def test(args, directory, _clusters):
    check(os.geteuid() == 0, "a kubelet needs root")
    tools = os.environ.get("KUBERNETES_BIN")
    if not tools:
        installed = subprocess.run(
            ROOT / "scripts/install_kubernetes.sh", stdout=subprocess.PIPE, text=True, check=False
        )
        check(installed.returncode == 0, "Kubernetes cannot be installed")
        tools = installed.stdout.strip()
    if args.octez:
        require_programs()
    images.write(args.build, directory / "images.tar", args.octez)
    install_tool(args.build, directory)
    shutil.copy(args.build / GUEST, directory / "guest.wasm")
    path = f"{os.path.abspath(tools)}:{directory}/bin:{os.environ['PATH']}:/usr/sbin"
    command = args.command or [sys.executable, HERE / ("octez.py" if args.octez else "scenario.py")]
    settings = read_settings()
    step("starting Kubernetes")
    try:
        code = run_cluster(directory, path, command)
    finally:
        check(read_settings() == settings, f"the machine's settings were {settings}, and are {read_settings()}")
    left = [target for target, _, _ in mounts() if target.startswith((str(directory), "/var/lib/kubelet"))]
    check(not left, f"mounts are left: {left}")
    step("the kernel's settings are unchanged, and no process, cgroup or mount is left")
    check(code == 0, f"the cluster ended with code {code}")


def options(parser):
    parser.add_argument(
        "--octez", action="store_true", help="run octez.py instead; needs Octez on PATH or in OCTEZ_BIN"
    )
    parser.add_argument("command", nargs="*", help="run this on the node instead of the scenario, such as bash")


if __name__ == "__main__":
    main(__doc__, test, options)
