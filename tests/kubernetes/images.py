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

from tests.cluster.lib.harness import ROOT, check

IMAGE = "localhost/dsn:test"
PROGRAMS = [
    "consensus/node/dsn-node",
    "consensus/tools/dsn",
    "observer/dsn-observer",
    "sequencer/dsn-sequencer",
    "sequencer/dsn-feeder",
    "rollup-kernel/dsn-rollup",
]
TOOLS = ["sh", "curl", "haproxy", "ls", "rm", "sleep", "touch"]
COMMANDS = {IMAGE: ["dsn"], "localhost/pause:test": ["sleep", "infinity"]}


def files_of(build):
    """Path in the image: path here."""
    programs = [build / path for path in PROGRAMS]
    for tool in TOOLS:
        check(found := shutil.which(tool, path="/usr/bin:/usr/sbin"), f"{tool} is not installed (scripts/setup.sh)")
        programs.append(pathlib.Path(found))
    linked = subprocess.run(["ldd", *programs], capture_output=True, text=True, check=True).stdout
    files = {f"/usr/bin/{program.name}": program for program in programs}
    files |= {library: library for library in re.findall(r"(/\S+) \(0x", linked)}
    return files | {"/usr/local/share/dsn/grpc-proxy.cfg": ROOT / "docker/grpc-proxy.cfg"}


def add(archive, name, data):
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(data), 0o755
    archive.addfile(entry, io.BytesIO(data))


def write(build, path):
    files = {os.path.normpath(name): source for name, source in files_of(build).items()}
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as archive:
        for name, source in files.items():
            add(archive, name.lstrip("/"), pathlib.Path(source).read_bytes())
    folders = ":".join(sorted({os.path.dirname(name) for name in files if ".so" in name}))
    manifest = []
    with tarfile.open(path, "w") as archive:
        add(archive, "layer.tar", layer.getvalue())
        for number, (name, command) in enumerate(COMMANDS.items()):
            config = {
                "os": "linux",
                "architecture": subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip(),
                "config": {"Entrypoint": command, "Env": ["PATH=/usr/bin", f"LD_LIBRARY_PATH={folders}"]},
                "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer.getbuffer()).hexdigest()}"]},
            }
            add(archive, f"{number}.json", json.dumps(config).encode())
            manifest.append({"Config": f"{number}.json", "RepoTags": [name], "Layers": ["layer.tar"]})
        add(archive, "manifest.json", json.dumps(manifest).encode())
