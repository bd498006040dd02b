#!/usr/bin/env python3
"""operator.sh under BusyBox, with packed kernels and a stub octez-client: the rollup's type, and binding a bridge.
The script decides alike with dsn, and without it as in its container."""

import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import older, unbase58
from tests.lib.contracts import CONTRACTS
from tests.lib.harness import ROOT, Cluster, check, main
from tests.lib.origination_tools import recorded
from tests.lib.wrapped import GUEST

CONTRACT = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"
ROLLUP = "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf"
BIND = f'to {CONTRACT} --entrypoint bind --arg "{ROLLUP}"'
CLIENT = f"""#!/bin/sh
shift 4
case "$*" in
"list known addresses") echo "operator: tz1abc" ;;
"show address operator") echo "Hash: tz1abc" ;;
"get balance"*) echo 20000 ;;
*/all/inbox) ;;
*/script) /bin/cat "$0.script" ;;
"normalize data 0x01{unbase58(CONTRACT).hex()}00 of type address") echo '"{CONTRACT}"' ;;
"get contract storage for {CONTRACT}") [ -n "$STORAGE" ] && echo "$STORAGE" ;;
*originate* | *transfer*) echo "$* {CONTRACT} {ROLLUP}" ;;
*) exit 1 ;;
esac
"""


def decisions(cluster, build, has_dsn):
    (directory := cluster.directory / ("host" if has_dsn else "container")).mkdir()
    (directory / "octez-client").write_text(CLIENT)
    (directory / "octez-client").chmod(0o755)
    (directory / "octez-client.script").write_text(json.dumps(recorded()["bridge_v4 with everything"]["script"]))
    (tools := directory / "tools").mkdir()
    cluster.run(shutil.which("busybox"), "--install", "-s", tools)
    if has_dsn:
        (tools / "dsn").symlink_to(cluster.tool("dsn"))
    pack = cluster.tool("dsn"), "kernel", "pack", "--committee", cluster.committee, "--application", "own"
    pack += "--kernel", build / "tests/kernel/kernel_bank.wasm", "--installer", directory, "--output"
    cluster.run(*pack, directory / "plain.wasm")
    cluster.run(*pack, directory / "packed.wasm", "--bridge", CONTRACT)
    (directory / "old.wasm").write_bytes(older((directory / "packed.wasm").read_bytes(), b"bridge_v2"))
    (directory / "tez.wasm").write_bytes(older((directory / "packed.wasm").read_bytes(), b"bridge_v3"))
    for contract in CONTRACTS.values():
        shutil.copy(contract, directory)

    def expect(text, kernel, *variables, command="deploy_rollup", code=0):
        if kernel in ("old", "tez") and not has_dsn and not any("KERNEL_INFO" in each for each in variables):
            expect("declares no features", kernel, "KERNEL_INFO=", code=2)
            info = cluster.run(cluster.tool("dsn"), "kernel", "info", directory / f"{kernel}.wasm").stdout
            variables += (f"KERNEL_INFO={info}",)
        done = cluster.run(
            "env", f"PATH={directory}:{tools}", f"OPERATOR_HOME={directory}", "NETWORK=test", "NODE_URI=none",
            f"KERNEL={directory}/{kernel}.wasm", 'STORAGE=Pair (Left "tz1abc") 4 5 6 7 8 9 None', *variables,
            "sh", ROOT / "docker/operator/operator.sh", command, "--force", code=code)
        check(text in done.stdout + done.stderr, f"{kernel} {variables}: {done.stdout}{done.stderr}")
        check(code == 0 or not done.stdout, f"a refusal sends nothing: {done.stdout}")
        return done.stdout

    expect('bridge_v4.tz --init Pair (Left "tz1abc") {} {} {} {} {} {} None --', "packed", command="deploy_bridge")
    expect("bridge_v4.tz --init", "packed", "BRIDGE_VERSION=4", command="deploy_bridge")
    for version in 1, 2, 3, 5:
        expect("only version 4", "packed", f"BRIDGE_VERSION={version}", command="deploy_bridge", code=2)
    check(BIND not in expect("of type bytes with", "plain"), "no bridge")
    expect("of type nat with", "plain", "ROLLUP_TYPE=nat")
    expect("did not originate", "packed", command="bind_bridge", code=2)
    for kernel in "packed", "installer":
        check(BIND not in expect("of type or bytes (pair bytes", kernel, "STORAGE=Pair 4 5"), "no bind")
        check(BIND in expect("of type or bytes (or (pair address bytes", kernel, "ROLLUP_ADDRESS=sr1x"), "version 4")
    expect(BIND, "installer", command="bind_bridge")
    (directory / "mounted").mkdir()
    shutil.copy(directory / "installer.wasm", directory / "mounted")
    (directory / "mounted/pages").symlink_to(directory)
    if not has_dsn:
        expect(BIND, "mounted/installer")  # where dsn-operator mounts many pages
    packed = (directory / "packed.wasm").read_bytes()
    size = int.from_bytes(packed[-4:], "little")
    body = (ROOT / "tests/golden/kernel_config_v2.bin").read_bytes()[:34] + packed[-3 - size:-4]
    section = b"\6config" + body + len(body).to_bytes(4, "little")
    header = bytes([0, len(section) % 128 + 128, len(section) // 128])
    (directory / "namespace.wasm").write_bytes(packed[:-14 - size] + header + section)
    check(BIND in expect("of type or bytes (or (pair address bytes", "namespace"), "a configuration with a namespace")
    expect("of type or bytes (pair bytes", "old", "STORAGE=Pair 4 5")
    expect("too old", "old", code=2)
    expect("too old", "tez", code=2)
    for kernel, version in ("packed", 4), ("tez", 2), ("old", 1):
        said = cluster.run(cluster.tool("dsn"), "kernel", "info", directory / f"{kernel}.wasm").stdout
        check(f"newest bridge version: {version}" in said, said)
    expect("not on this network", "packed", "STORAGE=", code=2)
    expect("bound already", "packed", f'STORAGE=Pair (Right "{ROLLUP}") 4 5', code=2)
    expect("another account", "packed", 'STORAGE=Pair (Left "tz1def") 4 5', code=2)
    (directory / "bridge_v4.tz").unlink()
    expect("bridge_v4.tz: not there", "packed", command="deploy_bridge", code=2)  # and no earlier one instead
    (directory / "cut.wasm").write_bytes(packed[:-9])
    expect("expected a WebAssembly module", "cut", code=2)
    shutil.copy(build / "tests/kernel/kernel_bank.wasm", directory / "bare.wasm")
    expect("run dsn kernel pack --installer", "bare", code=2)  # too large for an origination
    (directory / "bare.wasm").write_bytes(b"\0asm\1\0\0\0")
    expect("of type or bytes (pair bytes", "bare")
    (directory / "text.wasm").write_text("{}")
    expect("expected a WebAssembly module", "text", code=2)
    (directory / "later.wasm").write_bytes(packed[:-4 - size] + b"\3" + packed[-3 - size:])
    expect("packed by this release or an earlier one", "later", code=2)
    wrapped_kernels(cluster, directory, expect)
    pages = [page for page in directory.glob("00*") if page.read_bytes()[0] == 0]
    if not has_dsn:
        page, good = pages[0], pages[0].read_bytes()
        page.write_bytes(good[:-1])
        expect("a page beside it is damaged", "installer", code=2)
        page.write_bytes(good)
        (tools / "b2sum").symlink_to(shutil.which("b2sum"))  # only a hash shows the damage below
        expect(BIND, "installer")
    for page in pages:
        page.write_bytes(page.read_bytes()[:5] + page.read_bytes()[:4:-1])
    expect("a page beside it is damaged", "installer", code=2)
    for page in pages:
        page.unlink()
    expect("page of the installer is missing", "installer", code=2)


def wrapped_kernels(cluster, directory, expect):
    dsn, guest = cluster.tool("dsn"), cluster.build / GUEST
    cluster.run(dsn, "kernel", "wrap", guest, "--output", directory / "wrapped.wasm")
    cluster.run(dsn, "kernel", "pack", "--committee", cluster.committee, "--kernel", directory / "wrapped.wasm",
                "--installer", directory / "guest", "--output", directory / "guest.wasm")
    expect("is wrapped but has no committee", "wrapped", code=2)
    expect("too large for an origination", "guest", code=2)
    expect("ROLLUP_TYPE is not set", "guest/installer", code=2)
    check(BIND not in expect("of type nat with", "guest/installer", "ROLLUP_TYPE=nat"), "a guest has no bridge")


def test(args, directory, clusters):
    cluster = Cluster(directory, args.build, count=4)
    clusters.append(cluster)
    cluster.make_committee()
    for has_dsn in False, True:
        decisions(cluster, args.build, has_dsn)


main(__doc__, test)
