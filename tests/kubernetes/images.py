"""The images of the test cluster, as one archive for `ctr images import`. They hold the built programs and the few
tools that the chart's commands use, at the paths of docker/Dockerfile. That file needs a registry and a whole build."""

import hashlib
import io
import json
import os
import pathlib
import re
import shutil
import subprocess
import tarfile

from tests.lib.harness import ROOT, check
from tests.lib.release import CHART_PROGRAMS
from tests.lib.sandbox import SAPLING

IMAGE = "localhost/dsn:test"
OPERATOR_IMAGE = "localhost/operator:test"
TOOLS = ["sh", "cp", "curl", "find", "haproxy", "ls", "mkdir", "rm", "sleep", "touch"]


def with_libraries(programs):
    """Path in the image: path here."""
    linked = subprocess.run(["ldd", *programs], capture_output=True, text=True, check=False).stdout
    libraries = {os.path.normpath(path): path for path in re.findall(r"[ \t](/\S+)", linked)}
    return libraries | {f"/usr/bin/{os.path.basename(program)}": program for program in programs}


def find(name, path=None):
    check(found := shutil.which(name, path=path), f"{name} is not installed (scripts/setup.sh)")
    return found


def dsn_files(build):
    return with_libraries([build / path for path in CHART_PROGRAMS]
                          + [find(tool, "/usr/bin:/usr/sbin") for tool in TOOLS])


def operator_files():
    """Octez' official image has BusyBox too."""
    files = with_libraries([find(name) for name in ("busybox", "octez-client", "octez-smart-rollup-node")])
    files |= {path: path for path in ("/etc/services", "/etc/protocols")}  # Octez looks up "http" and "tcp"
    for folder in SAPLING:
        files |= {f"{SAPLING[0]}/{path.name}": path for path in pathlib.Path(folder).glob("*")}
    return files | {f"/usr/local/bin/{path.name}": path for path in (ROOT / "docker/operator").glob("*.sh")}


def add(archive, name, data):
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(data), 0o755
    archive.addfile(entry, io.BytesIO(data))


def add_image(archive, name, files, command, applets=()):
    """Returns its entry of the manifest."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as contents:
        for path, source in files.items():
            add(contents, path.lstrip("/"), pathlib.Path(source).read_bytes())
        for applet in applets:
            link = tarfile.TarInfo(f"usr/bin/{applet}")
            link.type, link.linkname = tarfile.SYMTYPE, "busybox"
            contents.addfile(link)
    digest = hashlib.sha256(layer.getbuffer()).hexdigest()
    folders = {os.path.dirname(path) for path in files if "libdsn" in path}
    config = {
        "os": "linux",
        "architecture": subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip(),
        "config": {"Entrypoint": command, "Env": ["PATH=/usr/bin", *(f"LD_LIBRARY_PATH={path}" for path in folders)]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    }
    add(archive, f"{digest}.tar", layer.getvalue())
    add(archive, f"{digest}.json", json.dumps(config).encode())
    return {"Config": f"{digest}.json", "RepoTags": [name], "Layers": [f"{digest}.tar"]}


def write(build, path, has_octez):
    with tarfile.open(path, "w") as archive:
        manifest = [
            add_image(archive, IMAGE, dsn_files(build), ["dsn"]),
            add_image(archive, "localhost/pause:test", with_libraries([find("sleep")]), ["sleep", "infinity"]),
        ]
        if has_octez:
            applets = set(subprocess.check_output([find("busybox"), "--list"], text=True).split()) - {"busybox"}
            manifest.append(add_image(archive, OPERATOR_IMAGE, operator_files(), ["sh"], applets))
        add(archive, "manifest.json", json.dumps(manifest).encode())
