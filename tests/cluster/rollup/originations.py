#!/usr/bin/env python3
"""No tool trusts a contract that may have planted storage, and none goes on if it cannot tell. L1 repeats what Octez
answered in tests/octez/planted.py. tests/clients/wallets/originations.js has the same cases for JavaScript."""

import itertools
import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import BRIDGE, USER, unbase58
from tests.lib.bonded import BondedCluster
from tests.lib.contracts import CONTRACTS
from tests.lib.harness import ROOT, check, main
from tests.lib.michelson import code_of
from tests.lib.origination_tools import ROLLUP, JsonServer, Tools, recorded, source_hash

NO_ACCOUNT = '"tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU"'
PROGRESS = b"DSNW" + bytes(220)  # of a wrapper
# It exports a memory, and a kernel_run that does nothing.
EMPTY_KERNEL = b"\0asm\1\0\0\0\1\4\1\x60\0\0\3\2\1\0\5\3\1\0\1" \
               b"\7\x17\2\6memory\2\0\x0akernel_run\0\0\x0a\4\1\2\0\x0b"


class RecordedL1(JsonServer):
    def __init__(self, cases):
        super().__init__(self.answer)
        self.cases = {case["address"]: case for case in cases.values()}
        self.blocks = {case["level"]: case["operations"] for case in cases.values()}
        self.head, self.oldest = max(self.blocks), 0
        self.whitelist = None
        self.script_failures = iter(())  # for each request of a script, an exception or None

    def answer(self, path):
        block, _, rest = path.removeprefix("/chains/main/blocks/").partition("/")
        level = int(block) if block.isdecimal() else self.head - int(block.partition("~")[2] or 0)
        if level < self.oldest:
            raise LookupError(path)
        if rest == "header":
            return {"level": level}
        if rest.endswith("/whitelist"):
            if self.whitelist is OSError:
                raise OSError
            return self.whitelist
        if rest == "operations/3":
            return self.blocks.get(level, [])
        if rest.endswith("/script") and (failure := next(self.script_failures, None)):
            raise failure
        case = self.cases[rest.split("/")[2]]
        answers = {"balance": "0", "script": case["script"], "entrypoints": {"entrypoints": {"deposit_fa2": {}}}}
        return (answers if level >= case["level"] else {})[rest.split("/")[3]]


def expect_with_override(tools, name, verdict):
    found = (tools.deposit("--allow-foreign-bridge"), tools.python(allow_foreign_bridge=True),
             tools.operator("ALLOW_FOREIGN_BRIDGE=1"))
    check(set(found) == {verdict}, f"{name}: with the override: expected {verdict}: {found}")


def earlier_bridges_take_no_deposit_and_let_users_leave(tools, cases):
    """Without the override, no tool sends funds to versions 1 to 3. The ways out need no override."""
    deposits = (lambda rollup: rollup.deposit(USER, 10**6, send=sys.exit),
                lambda rollup: rollup.deposit_token(USER, f"{BRIDGE}:0", 1, source=USER, send_batch=sys.exit))
    for name in "bridge", "bridge_v2", "bridge_v3", "bridge_v3 with a credit":
        tools.address, sent = cases[name]["address"], []
        found = {tools.deposit(), *map(tools.python, deposits)}
        check(found == {"foreign"}, f"{name}: a deposit gets {found}")
        expect_with_override(tools, name, cases[name]["verdict"])

        found = {tools.bridge("force", "78"), tools.bridge("claim", USER)}
        check(found == {"empty"}, f"{name}: an exit gets {found}")
        rollup = tools.client_of_rollup()
        sent.append(rollup.force_operation(b"exit"))
        rollup.claim(USER, send=sent.append)
        found = [(each["destination"], each["parameters"]["entrypoint"]) for each in sent]
        check(found == [(tools.address, "force"), (tools.address, "claim")], f"{name}: the client sends {found}")


def refusals(tools, l1, cases):
    """Each refusal has its own override."""
    names = {"foreign": "allow_foreign_bridge", "whitelist": "allow_whitelist", "halted": "allow_halted"}

    def deposits(*allowed):
        options = {names[name]: True for name in allowed}
        return {tools.deposit(*("--" + name.replace("_", "-") for name in options)), tools.python(**options),
                tools.python(lambda rollup: rollup.deposit_token_operations(USER, f"{BRIDGE}:0", 1, source=USER),
                             **options)}

    def expect(name):
        found = deposits(*names.keys() - {name}), deposits(name)
        check(found == ({name}, {"empty"}), f"{name}: with the other overrides and with its own: {found}")

    tools.address = cases["other code"]["address"]
    expect("foreign")
    check(tools.operator("ALLOW_FOREIGN_BRIDGE=1") == "empty", "the operator's override")
    found = tools.bridge("force", "78"), tools.bridge("force", "78", "--allow-foreign-bridge")
    check(found == ("foreign", "empty"), f"a fee for foreign code: {found}")
    cases["other code"]["script"] = "unreadable"
    tools.expect("code that cannot be read", cases["other code"], "foreign")
    tools.address, l1.whitelist = cases["bridge_v4 with everything"]["address"], [USER]
    expect("whitelist")
    check(tools.doctor(what="stakers") == "whitelist", "dsn doctor")
    l1.whitelist = OSError
    expect("whitelist")
    check(tools.doctor(what="stakers") == "whitelist", "dsn doctor")
    check(tools.doctor(l1_url="", what="stakers") == "unknown", "dsn doctor without an L1 node")
    l1.whitelist, tools.halt = None, b"the rollup is halted".hex()
    expect("halted")
    check(tools.doctor(what="stakers") == "empty", "dsn doctor")
    tools.halt = None


def failed_requests(tools, l1, cases):
    """A request for the code is repeated. If it keeps failing, nothing is sent, and the code is not blamed."""
    honest = cases["bridge_v4 with everything"]
    for name in "bridge_v4 with everything", "other code", "bonds_v2 with a bond":
        l1.script_failures = itertools.cycle([OSError, EOFError, None])
        tools.expect(name, cases[name], cases[name]["verdict"])
    for failure in OSError, EOFError:
        l1.script_failures = itertools.repeat(failure)
        tools.expect("a node that fails each request", honest, "unknown")
    expect_with_override(tools, "a node that fails each request", "unknown")
    check(tools.bridge("force", "78") == "unknown", "the fee goes to a contract whose code is unknown")

    l1.script_failures = itertools.cycle([None, OSError, OSError, OSError])
    tools.expect("bonds, whose code was read once", cases["bonds_v2 with a bond"], "unknown")
    l1.script_failures = iter(())


def evm_deposits(tools, l1, cases):
    """A deposit to the EVM example checks the bridge's code and the setup. Octez' answer for that bridge is not
    recorded, so it comes from the source, by a translation that gives the recorded answer for DSN's bridge."""
    cluster, known, values = tools.cluster, cases["bridge_v4 with everything"], {}
    translated = code_of(CONTRACTS["bridge_v4.tz"].read_text().replace(NO_ACCOUNT, "0x" + "00" * 21))
    check(json.dumps(translated) == json.dumps(known["script"]["code"]), "the translation differs from Octez'")
    l1.cases[BRIDGE] = known | {"script": {"code": code_of((ROOT / "examples/evm/bridge.tz").read_text())}}
    node = JsonServer(lambda path: values.get(path.partition("key=")[2], [] if "/subkeys" in path else None)
                      if "/durable/" in path else ROLLUP)
    guest = tools.folder / "guest.wasm"

    def start(contract=BRIDGE, version=4, stored=(), **setup):
        guest.write_bytes(EMPTY_KERNEL + b"\x0b\x19\1\0\x41\0\x0b\x13/evm/version_%d_from" % version)  # its data
        paths = {"/evm/" + name.replace("__", "/"): value for name, value in setup.items()}
        paths["/evm/config/ticketer"] = unbase58(contract).hex()
        sets = [{"set": {"value": value, "to": path}} for path, value in paths.items()]
        (file := tools.folder / "setup.yaml").write_text(json.dumps({"instructions": sets}))
        wrapped = cluster.new_file("wrapped", ".wasm")
        cluster.run(cluster.tool("dsn"), "kernel", "wrap", guest, "--setup", file, "--no-pace", "-o", wrapped)
        values.clear()
        values.update(paths | {"/kernel/boot.wasm": wrapped.read_bytes().hex(), "/dsn/wrapper": PROGRESS.hex()})
        values.update(stored)

    def deposit(*flags, code=0):
        said = cluster.run(cluster.tool("dsn"), "bridge", "--rollup-node-url", node.url, "--rollup", ROLLUP,
                           "--octez-client", tools.client, "--source", USER, "deposit", 1, "0x" + "11" * 20, *flags,
                           code=code)
        check(("sent" in said.stdout) == (code == 0), f"{flags}: {said}")
        return said.stderr

    start(config__upgrade_notice=f"{11 * 86400:06x}")
    check(deposit() == "", "an honest rollup gets a warning")
    block = {"/evm/head": "c0"}
    values.update(block | {"/evm/version_4_from": f"{1:016x}"})
    check(deposit() == "", "an honest rollup with blocks gets a warning")
    del values["/kernel/boot.wasm"]
    deposit("--allow-foreign-setup", code=2)
    flags = {"--allow-foreign-bridge", "--allow-foreign-setup"}
    for flag, why, setup in (("--allow-foreign-bridge", "foreign code", {"contract": known["address"]}),
                             ("--allow-foreign-setup", "older than version 4", {"version": 3}),
                             ("--allow-foreign-setup", "began before", {"stored": block}),
                             ("--allow-foreign-setup", "began before", {"stored": {"/evm/accounts": ["aa" * 20]}}),
                             ("--allow-foreign-setup", "began before",
                              {"stored": block | {"/evm/version_4_from": f"{2:016x}"}}),
                             ("--allow-foreign-setup", "no deposit backs", {"head": "00"}),
                             ("--allow-foreign-setup", "no deposit backs", {"configs__a": "00"}),
                             ("--allow-foreign-setup", "no deposit backs", {"config__unbacked": "01"}),
                             ("--allow-foreign-setup", "notice", {"config__upgrade_notice": f"{11 * 86400 - 1:06x}"})):
        start(**setup)
        check(why in deposit(*flags - {flag}, code=2) and why in deposit(flag), f"{setup} lacks the reason {why}")
    del l1.cases[BRIDGE]


def test(args, directory, clusters):
    cases = recorded()
    for path in CONTRACTS.values():
        check(source_hash(path.name) in [case["source"] for case in cases.values()],
              f"{path.name} is new or changed: the tools need its fingerprint, and the golden file a new recording")
    cluster, l1 = BondedCluster(directory, args.build), RecordedL1(cases)
    clusters.append(cluster)
    cluster.make_committee()
    tools = Tools(cluster, l1.url, f'"${{0%/*}}/wget" -Y off -q -O - "{l1.url}$3"')
    for name, case in cases.items():
        tools.expect(name, case, "foreign" if name.startswith("seats") else case["verdict"])  # as a bridge

    earlier_bridges_take_no_deposit_and_let_users_leave(tools, cases)
    failed_requests(tools, l1, cases)
    refusals(tools, l1, cases)
    evm_deposits(tools, l1, cases)
    check((tools.doctor(l1_url=""), tools.python(has_l1=False)) == ("unknown", "unknown"), "without an L1 node")
    for words in ("deposit", 1, "aa"), ("force", "78"):
        said = cluster.run(cluster.tool("dsn"), "bridge", "--rollup-node-url", tools.rollup.url, "--octez-client",
                           tools.client, "--source", USER, *words, code=2)
        check("--rollup: required" in said.stderr and not said.stdout, f"without --rollup: {said}")
    tools.storage.write_text(f"Pair 0x{cluster.network.hex()} 86400 4")
    said = cluster.run(*cluster.bond("status", "--contract", cases["bonds_v2 with a bond"]["address"], "--octez-client",
                                     tools.client), code=1)
    check("who the members are" in said.stderr, f"no member answers: {said}")
    leave = "--contract", cases["bonds with a bond"]["address"], "--octez-client", tools.client, "--source", USER
    cluster.run(*cluster.bond("notice", *leave, cluster.keys[1].public))

    l1.head += 1
    l1.oldest = l1.head
    for name in "bridge_v3 with a credit", "bonds with a bond":
        tools.expect(name, cases[name], "unknown")
    tools.address = cases["bridge_v3"]["address"]
    expect_with_override(tools, "a node without the origination's receipt", "unknown")
    for name in "bridge_v4 with everything", "bonds_v2 with a bond":
        tools.expect(name, cases[name], "empty")
    tools.expect("an address that L1 lacks", {"address": BRIDGE}, "unknown")


main(__doc__, test)
