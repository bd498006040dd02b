#!/usr/bin/env python3
"""Every pip and npm line of docs/build/clients.md, in an empty project. After the user's next npm commands, its first
example runs against `dsn dev`."""

import json
import pathlib
import re
import shutil
import sys
import tarfile
import venv

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.dev_network import Dev
from tests.lib.harness import ROOT, Cluster, check, main, step
from tests.lib.short import short_or_full

PAGE = (ROOT / "docs/build/clients.md").read_text()
RUNNERS = {"pip": ("python", "venv/bin/python", "example.py"), "npm": ("js", "node", "example.mjs")}


def install_and_run(cluster, dev, tool, line):
    language, interpreter, example = RUNNERS[tool]
    project, clone = cluster.new_file("project", ""), cluster.directory / "clone"
    project.mkdir()
    (project / "package.json").write_text("{}")
    shutil.copy(cluster.directory / "net/committee.json", project)
    code = re.search(rf"^```{language}\n(.*?)^```$", PAGE, re.DOTALL | re.MULTILINE)[1]
    (project / example).write_text(code.replace("http://127.0.0.1:64000", dev.url))
    enter = ["env", f"--chdir={project}", "--unset=PYTHONPATH", "npm_config_audit=false",
             f"PIP_PYTHON={project}/venv", "PIP_COMPILE=false"]
    venv.create(project / "venv", symlinks=True)

    shutil.copytree(ROOT / "clients", clone / "clients", symlinks=True,
                    ignore=shutil.ignore_patterns("node_modules", "build", "*.egg-info"))
    if "git+" in line:
        shutil.copy(ROOT / "package.json", clone)
        cluster.run("sh", "-c", f"cd {clone} && git init -q && git add . && "
                                "git -c user.name=test -c user.email=test@example.org commit -q -m test")
    command = line.replace("~/dsn", str(clone)).replace("/usr/share/dsn", str(cluster.build / "packaging/sdk"))
    cluster.run(*enter, "sh", "-c", command.replace("https://example.org/dsn.git", clone.as_uri()))
    if tool == "npm":
        cluster.run(*enter, "npm", "install", "--prefer-offline", "@scure/base@1.2.6")
    shutil.rmtree(clone)
    if tool == "npm" and "git+" not in line:
        cluster.run(*enter, "npm", "ci", "--prefer-offline")
    said = cluster.run(*enter, interpreter, example).stdout
    check(re.search("^proven: .*hello from", said, re.MULTILINE), f"after {line}: {said}")
    if tool == "npm":
        cluster.run(*enter, "node", "--input-type=module", "-e", 'import { FileStore } from "dsn/file-store";')
    else:
        said = cluster.run(*enter, interpreter, "-c", f"import dsn; dsn.address_bytes('0x{'aA' * 20}')", code=1).stderr
        check("EIP-55" in said, f"after {line}, a mistyped address gives {said}")
    step(line)


def check_archives(build):
    """packaging/sdk/meson.build lists their files by hand."""
    files = {"python": ["pyproject.toml", "dsn/**/*.py", "dsn/py.typed"], "js": ["package.json", "*.js", "*.ts"]}
    for language, patterns in files.items():
        folder = ROOT / "clients" / language
        wanted = {f"package/{path.relative_to(folder)}" for pattern in patterns for path in folder.glob(pattern)}
        with tarfile.open(build / f"packaging/sdk/client-{language}.tar.gz") as archive:
            missing = wanted - set(archive.getnames())
        check(not missing, f"packaging/sdk/meson.build lacks {sorted(missing)} of clients/{language}")


def test(args, directory, clusters):
    check_archives(args.build)
    lines = re.findall(r"^    ((pip|npm) install .*?) +#", PAGE, re.MULTILINE)
    check(len(lines) == len(re.findall("(?:pip|npm) install", PAGE)) == 5, f"the page has other lines than {lines}")
    outer, inner = (json.loads((ROOT / folder / "package.json").read_text()) for folder in (".", "clients/js"))
    for field in "name", "engines", "dependencies":
        check(outer[field] == inner[field], f"the two package.json differ in {field}")
    cluster = Cluster(directory, args.build, count=1)
    dev = Dev([cluster.tool("dsn")], directory / "dev.log", "--data-dir", directory / "net", "--nodes", 1)
    clusters += [cluster, dev]
    dev.ready()
    for line, tool in short_or_full([lines[0], *lines[2:4]], lines):  # both archives, and npm from a clone
        install_and_run(cluster, dev, tool, line)


if __name__ == "__main__":
    main(__doc__, test)
