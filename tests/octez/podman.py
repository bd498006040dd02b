"""A podman of the test's own, and two images like Octez' official ones: the suite's, and the rollup node's."""

import os
import pathlib
import re
import shutil
import subprocess
import sys

from tests.lib.harness import ROOT
from tests.lib.sandbox import SAPLING

HOST = "10.77.0.1"  # this machine, for the containers
# The names that the container is built from by default.
IMAGES = dict(re.findall(r"^ARG (\w+)=(\S+)", (ROOT / "docker/operator/Dockerfile").read_text(), re.MULTILINE))
PROGRAMS = {"OCTEZ_IMAGE": "octez-client", "ROLLUP_NODE_IMAGE": "octez-smart-rollup-node"}
INSIDE = "DSN_TEST_IN_NAMESPACES"
# Restricted machines refuse podman's default limits, and crun refuses cgroups in hybrid mode.
SETTINGS = """[containers]
default_ulimits = ["nofile=1024:16384", "nproc=4096:4096"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
"""


def run(*words):
    return subprocess.run([str(word) for word in words], check=True, stdout=subprocess.PIPE, text=True).stdout


def enter_namespaces():
    """Starts this program again without a network. Its containers, mounts and interfaces end with it."""
    if os.geteuid() != 0:
        sys.exit("this test makes namespaces, and needs root")
    if INSIDE not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
                               "catatonit", "--", sys.executable, *sys.argv], os.environ | {INSIDE: "1"})
    run("ip", "link", "set", "lo", "up")
    run("ip", "address", "add", f"{HOST}/32", "dev", "lo")


def isolate(directory):
    """Hides the machine's images and volumes. Returns podman's environment."""
    (storage := directory / "containers").mkdir()
    os.makedirs("/var/lib/containers", exist_ok=True)
    run("mount", "--bind", storage, "/var/lib/containers")
    for path in "/run", "/dev/shm":
        run("mount", "-t", "tmpfs", "none", path)
    (settings := directory / "containers.conf").write_text(SETTINGS)
    os.environ["CONTAINERS_CONF"] = str(settings)
    return {"CONTAINERS_CONF": str(settings), "ENGINE": "podman"}


def make_images(root):
    """As in Octez' images, both have the same libraries and data files, and each has only its own program."""

    def copy(source, target):
        (path := root / target.lstrip("/")).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, path)

    copy(shutil.which("busybox"), "bin/busybox")
    for name in "busybox", *PROGRAMS.values():
        libraries = subprocess.run(["ldd", shutil.which(name)], capture_output=True, text=True, check=False).stdout
        for library in re.findall(r"(?:^|\s)(/\S+)", libraries):
            copy(library, os.path.normpath(library))
    for applet in set(run("busybox", "--list").split()) - {"busybox"}:
        (root / "bin" / applet).symlink_to("busybox")
    for folder in filter(os.path.isdir, SAPLING):
        shutil.copytree(folder, root / SAPLING[0].lstrip("/"), dirs_exist_ok=True)
    for folder in "etc", "tmp", "home/tezos", "usr/local/bin":
        (root / folder).mkdir(parents=True, exist_ok=True)
    (root / "tmp").chmod(0o1777)
    os.chown(root / "home/tezos", 1000, 1000)
    (root / "etc/passwd").write_text("root:x:0:0::/:/bin/sh\ntezos:x:1000:1000::/home/tezos:/bin/sh\n")
    (root / "etc/services").write_text("http 80/tcp\nhttps 443/tcp\n")  # Octez looks a URL's scheme up here
    (root / "etc/protocols").write_text("tcp 6 TCP\n")
    (root / "etc/group").write_text("root:x:0:\ntezos:x:1000:\n")
    archive = pathlib.Path(f"{root}.tar")
    for setting, name in PROGRAMS.items():
        copy(shutil.which(name), f"usr/local/bin/{name}")
        run("tar", "-C", root, "-cf", archive, ".")
        run("podman", "import", "--quiet", "--change", "ENV=PATH=/usr/local/bin:/bin", "--change", "USER=tezos",
            "--change", "WORKDIR=/home/tezos", archive, IMAGES[setting])
        (root / "usr/local/bin" / name).unlink()
    shutil.rmtree(root)
    archive.unlink()
