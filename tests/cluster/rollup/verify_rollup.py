#!/usr/bin/env python3
"""`dsn verify-rollup` against stubs of an L1 node and a rollup node. Each case changes one thing in an honest rollup.
tests/octez/verified.py has the real programs."""

import copy
import pathlib
import struct
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.bank import BRIDGE, USER, older, unbase58
from tests.lib.formats import digest, page_tree
from tests.lib.harness import Cluster, check, main
from tests.lib.origination_tools import ROLLUP, JsonServer, recorded
from tests.lib.scripted_seats import write_terms
from tests.lib.verify_rollup import expect, with_section
from tests.lib.wrapped import GUEST

NOTICE = 100_800
FIRST = 100
FINAL = FIRST + 3 * NOTICE
CONTEXT = f"context/smart_rollups/smart_rollup/{ROLLUP}/"
CONTRACT = f"context/contracts/{BRIDGE}/"
NEED_NODE = "commitments committee backing halt"
RECORD_BYTES = 41 + 4 * 68
CUSTOM = "tests/kernel/kernel_token_library.wasm"
OTHER_ROLLUP = "sr16gW4duQ14BRJ1Yj4HzGxgxUsZXhU8j2S2"
GOVERNANCE = "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"
PLAIN = "rollup-kernel/kernel.wasm"


def prim(name, *arguments):
    return {"prim": name, "args": list(arguments)} if arguments else {"prim": name}


BYTES, NAT = prim("bytes"), prim("nat")
TICKET = prim("ticket", prim("pair", NAT, prim("option", BYTES)))


def rollup_type(*deposit):
    return prim("or", BYTES, prim("or", prim("pair", prim("address"), *deposit), NAT))


def commitment(level, predecessor, state="srs1true"):
    return {"compressed_state": state, "inbox_level": level, "predecessor": predecessor}


def config_of(packed):
    return packed[-4 - int.from_bytes(packed[-4:], "little"):-4]


class World:
    def __init__(self, cluster):
        self.cluster, self.folder = cluster, cluster.directory
        self.built = cluster.build / "tests/kernel/kernel_bank.wasm"
        self.packed = self.pack("packed", "--bridge", BRIDGE, "--installer", self.folder / "pages")
        self.installer = (self.folder / "pages/installer.wasm").read_bytes()
        self.next = self.write("next", with_section(self.built.read_bytes(), b"next"))
        self.next_root = self.root_of(self.next)
        self.honest_script = recorded()["bridge_v4 that claims to be bound"]["script"]
        self.honest_script["storage"][0] = prim("Right", {"bytes": f"03{unbase58(ROLLUP).hex()}00"})
        self.honest_script["storage"][7]["args"][0]["args"][0] = {"bytes": "01" + "00" * 21}
        self.l1_url, self.node_url = JsonServer(self.answer_as_l1).url, JsonServer(self.answer_as_node).url
        self.reset()

    def dsn(self, *words, code=0):
        return self.cluster.run(self.cluster.tool("dsn"), *words, code=code)

    def write(self, name, data):
        (self.folder / name).write_bytes(data)
        return self.folder / name

    def root_of(self, kernel):
        (self.folder / "proposal").unlink(missing_ok=True)
        return self.dsn("upgrade", "propose", "--rollup", ROLLUP, "--until", 1, "--kernel", kernel, "--force",
                        "--output", self.folder / "proposal").stdout.split()[-1]

    def pack(self, name, *flags, kernel=None):
        self.dsn("kernel", "pack", "--kernel", kernel or self.built, "--committee", self.cluster.committee,
                 "--application", "own", "--output", self.folder / name, *flags)
        return self.folder / name

    def reset(self):
        self.kernel, self.final, self.lag, self.oldest = self.packed, FINAL, 0, 0
        self.root, self.announced = self.next_root, range(0)  # the levels in which /upgrade names that root
        self.history = {}  # by level, in order: the values that change there
        self.injections = 0
        self.postponed = 0  # levels, by which the notice grows in its last level
        self.script = copy.deepcopy(self.honest_script)
        self.origination = {"kind": "smart_rollup_originate", "pvm_kind": "wasm_2_0_0", "kernel": self.installer.hex(),
                            "parameters_ty": rollup_type(BYTES, TICKET),
                            "metadata": {"operation_result": {"status": "applied", "address": ROLLUP}}}
        decoy = self.origination | {"metadata": {"operation_result": {"status": "applied", "address": "sr1other"}}}
        self.blocks = {FIRST: [decoy, self.origination, decoy]}
        self.context = {"genesis_info": {"level": FIRST}, "whitelist": None, "stakers": [USER], "ticket_balance": "5",
                        "last_cemented_commitment_hash_with_level": {"hash": "src1a"},
                        f"staker/{USER}/staked_on_commitment": {"hash": "src1c"},
                        "commitment/src1a": commitment(FINAL - 30, "src1"),
                        "commitment/src1b": commitment(FINAL - 20, "src1a"),
                        "commitment/src1c": commitment(FINAL - 10, "src1b")}
        self.l1 = {"hash": "B1", "context/constants": {"minimal_block_delay": "6"},
                   CONTRACT + "script": self.script, CONTRACT + "balance": "5"}
        self.values = {"/kernel/boot.wasm": self.packed.read_bytes(), "/epoch": bytes(8), "/settings": bytes(54),
                       "/authorities/0": config_of(self.packed.read_bytes())[1:1 + RECORD_BYTES],
                       "/state/locked": struct.pack(">Q", 5)}

    def originate(self, kernel):
        """Without an installer."""
        self.kernel, self.values["/kernel/boot.wasm"] = kernel, kernel.read_bytes()
        self.origination["kernel"] = kernel.read_bytes().hex()

    def answer_as_l1(self, path):
        block, _, rest = path.removeprefix("/chains/main/blocks/").partition("/")
        if rest.startswith("operations/3"):
            contents = self.blocks.get(int(block), [])
            return None if contents is None else [{"contents": contents}]
        if rest.startswith(CONTEXT):
            return self.context[rest.removeprefix(CONTEXT)]
        return {"level": self.final} if rest == "header" else self.l1[rest]

    def answer_as_node(self, path):
        if path == "/global/smart_rollup_address":
            return ROLLUP
        if path == "/local/batcher/injection":
            self.injections += 1
            return []
        block, _, rest = path.removeprefix("/global/block/").partition("/")
        level = int(block) if block.isdecimal() else self.final - self.lag
        if level < self.oldest:
            raise LookupError(path)
        key = rest.partition("?key=")[2]
        if key == "/upgrade" and level in self.announced:
            ends = self.announced.start + NOTICE
            return struct.pack("<QQ", 1, ends + self.postponed * (level >= ends - 1)).hex() + self.root
        if key:
            past = [values[key] for start, values in self.history.items() if start <= level and key in values]
            value = past[-1] if past else self.values.get(key)
            return None if value is None else value.hex()
        return {"level": level, "hash": "B1", "state_hash": "srs1true"}[rest]

    def flags(self, has_node=True):
        return ("--l1-node-url", self.l1_url, "--rollup", ROLLUP, "--kernel", self.kernel, "--committee",
                self.cluster.committee, "--rollup-node-url", self.node_url if has_node else "")

    def expect(self, why, *flags, has_node=True, **verdicts):
        """Afterwards the rollup is honest again."""
        report = expect(self.cluster, why, *self.flags(has_node), *flags, **verdicts)
        self.reset()
        return report


def originations(world):
    report = world.expect("an honest rollup")
    check(all("(trusts " in line for line in report.splitlines() if line.startswith("ok")), report)
    world.kernel = world.built
    world.expect("the kernel as built")
    world.originate(world.packed)
    world.expect("no installer")
    refused = {"wrong": "origination", "unchecked": "kernels"}
    other_code = world.installer.replace(b"/incoming", b"/state/ap")
    other_root = world.installer[:-32] + bytes(32)
    for why, installer, is_given, verdicts in (("other code", other_code, False, refused),
                                               ("other code of the user's", other_code, True, {}),
                                               ("another root", other_root, True, refused)):
        world.origination["kernel"] = installer.hex()
        world.expect(why, "--installer", world.write("own", installer) if is_given else "", **verdicts)
    world.kernel, world.origination["kernel"] = world.built, "00"
    world.expect("no kernel at all", wrong="origination", unchecked="others")
    hidden = world.pack("hidden", "--bridge", BRIDGE, "--bridge-timeout", 1).read_bytes()[world.built.stat().st_size:]
    world.originate(world.write("twice", world.packed.read_bytes() + hidden))
    world.expect("a second configuration", **refused)
    del world.origination["metadata"]
    world.expect("a pruned receipt", unchecked="origination binding kernels")
    world.originate(world.pack("bridgeless"))
    world.expect("no bridge", wrong="bridge")
    world.dsn("kernel", "wrap", world.cluster.build / GUEST, "--output", world.folder / "wrapped.wasm")
    world.originate(world.pack("guest", kernel=world.folder / "wrapped.wasm"))
    world.expect("a wrapped kernel", has_node=False, unchecked="commitments committee guest")


def later_kernels(world):
    for start in FIRST, FIRST + NOTICE // 2 + 1, FINAL - NOTICE:
        world.announced = range(start, start + NOTICE)
        world.expect(f"a kernel that left no trace after a notice from {start}", wrong="kernels")
    world.announced = range(FIRST, FIRST + NOTICE - 1)
    world.expect("one that was cancelled in time")
    for levels, wrong in (NOTICE + 9, ""), (NOTICE + 10, "kernels"):
        world.announced, world.postponed = range(FIRST, FIRST + levels), 10
        world.expect(f"a notice that shorter blocks have postponed, after {levels} levels", wrong=wrong)
    for flags in (), ("--upgrades", world.next):
        world.announced, world.values["/kernel/boot.wasm"] = range(FIRST, FINAL + 1), world.next.read_bytes()
        world.expect("an upgrade", *flags, wrong="" if flags else "kernels running")
        world.announced = range(FINAL - 5, FINAL + 1)
        world.expect("a pending upgrade", *flags, wrong="" if flags else "upgrade")
    world.oldest = FINAL - 50
    world.expect("a rollup node that prunes", unchecked="kernels")


def announced_without_undo(world):
    """A kernel that lacks the section is no danger, because the running kernel refuses it."""
    no_trial = world.write("no_trial", older(world.built.read_bytes(), b"/trial"))
    no_section = world.write("no_section", no_trial.read_bytes().replace(b"dsn-upgrade", b"old-release"))
    for kernel, flags, wrong in (no_trial, (), "upgrade"), (no_trial, ("--min-notice", "0s"), ""), (no_section, (), ""):
        world.root, world.announced = world.root_of(kernel), range(FINAL - 5, FINAL + 1)
        report = world.expect(f"{kernel.name} is announced", "--upgrades", kernel, *flags, wrong=wrong)
        check(("cannot undo" in report) == (kernel == no_trial), report)
    world.root, world.announced = world.root_of(no_trial), range(FIRST, FIRST + NOTICE - 1)
    world.expect("its announcement was cancelled", "--upgrades", no_trial)


def returns(world):
    """The user must give every past kernel, also one that was replaced for a fault."""
    first, second = world.packed, world.next
    third = world.write("third", with_section(world.built.read_bytes(), b"third"))
    roots = {kernel: bytes.fromhex(world.root_of(kernel)) for kernel in (first, second, third, world.built)}

    def play(*steps):
        """Each step announces a kernel. After the notice it `runs`, `lapses`, is `undone` or stays `ripe`."""
        level, running = FIRST + 1, first
        for number, (kernel, end) in enumerate(steps, 1):
            def announcement(ends, root=roots[kernel], number=number):
                return {"/upgrade": struct.pack("<QQ", number, ends) + root}

            def boot(kernel, trial=None):
                return {"/kernel/boot.wasm": kernel.read_bytes(), "/trial": trial}

            ripe, over = level + NOTICE, level + 2 * NOTICE
            world.history |= {level: announcement(ripe), ripe: announcement(0)}
            ended = announcement(0, bytes(32))
            world.history |= {"runs": {ripe + 1: boot(kernel)}, "lapses": {over: ended}, "ripe": {},
                              "undone": {ripe + 1: boot(kernel, bytes(56)), over: boot(running) | ended}}[end]
            level, running = over + 1, kernel if end == "runs" else running
        world.final = level + 1

    for order in f"{second},{third}", f"{third},{second}":
        for steps in (((second, "runs"), (third, "ripe")), ((second, "runs"), (third, "runs")),
                      ((second, "lapses"), (second, "ripe")), ((second, "undone"), (third, "ripe")),
                      ((second, "undone"), (second, "runs")), ((second, "runs"), (second, "ripe"))):
            play(*steps)
            world.expect(f"no return in {steps}", "--upgrades", order)
    given = "--upgrades", f"{second},{third}"
    for steps in (((second, "runs"), (first, "ripe")), ((second, "runs"), (first, "runs")),
                  ((second, "runs"), (third, "runs"), (second, "ripe")),
                  ((second, "runs"), (third, "runs"), (second, "runs")),
                  ((second, "lapses"), (third, "runs"), (second, "ripe"))):
        for allowed, wrong in ("", "return"), (third, "return"), (steps[-1][0], ""):
            play(*steps)
            world.expect(f"a return in {steps}", *given, "--may-return", allowed, wrong=wrong)
    play((second, "runs"), (first, "lapses"))
    world.expect("a return that has lapsed", *given)
    for wrong, *steps in (("", (world.built, "runs"), (second, "ripe")),
                          ("return", (second, "runs"), (world.built, "ripe"))):
        play(*steps)
        world.kernel = world.built
        world.expect(f"the first kernel as built in {steps}", *given, wrong=wrong)
    for last, wrong in (third, ""), (first, "return"):
        play((second, "runs"), (last, "ripe"))
        world.oldest = FINAL - 50
        report = world.expect("a rollup node that prunes", *given, wrong=wrong, unchecked="kernels return")
        check("only an archive rollup node shows whether it was replaced" in report, report)


def a_kernel_that_never_ran(world):
    """The plain kernel lacks the bridge, and the section that an application's kernel requires."""
    plain = world.cluster.build / PLAIN
    root = world.root_of(plain)
    for why, end in ("has lapsed", FIRST + NOTICE + 9), ("is past its notice", FINAL + 1):
        world.root, world.announced = root, range(FIRST, end)
        report = world.expect(f"the plain kernel {why}", "--upgrades", plain)
        check(("only a halted rollup" in report) == (end > FINAL), report)
    world.expect("without a rollup node", "--upgrades", plain, has_node=False, unchecked=NEED_NODE + " kernels upgrade")
    world.root, world.announced = root, range(FINAL - 5, FINAL + 1)
    world.originate(world.write("earlier", world.packed.read_bytes().replace(b"dsn-upgrade", b"old-release")))
    world.expect("a kernel of an earlier release would activate it", "--upgrades", plain, "--min-notice", "0s",
                 wrong="binding")


def a_kernel_that_never_ran_needs_no_file(world):
    """The rollup node's past state has its pages. A later state could be a lie of that kernel."""
    plain, last = world.cluster.build / PLAIN, FIRST + NOTICE - 1
    earlier = world.packed.read_bytes().replace(b"dsn-upgrade", b"old-release")

    def announce(kernel, stored_from=last):
        pages, root = page_tree(kernel.read_bytes())
        world.root, world.announced = root.hex(), range(FIRST, FIRST + 2 * NOTICE)
        world.history = {stored_from: {f"/pages/{2**64 - 5}/{digest(page).hex()}": page for page in pages}}

    announce(plain)
    world.expect("the plain kernel has lapsed")
    announce(world.next)
    world.expect("a kernel with the section", wrong="kernels")
    announce(plain, stored_from=last + 1)
    world.expect("pages that came after the notice", wrong="kernels")
    for path in "/trial", "/fault/migration":
        announce(plain)
        world.history |= {FIRST: {path: b"1"}, last + 1: {path: None}}
        world.expect(f"the rollup had {path}", wrong="kernels")
    announce(plain)
    world.originate(world.write("earlier", earlier))
    world.expect("a kernel of an earlier release ran", "--min-notice", "0s", wrong="kernels")


def a_kernel_that_would_be_left_out(world):
    plain, proposal = world.cluster.build / PLAIN, world.folder / "left_out.json"
    node, committee = ("--rollup-node-url", world.node_url), ("--committee", world.cluster.committee)

    def propose(*flags, kernel=plain, rollup=ROLLUP, code=0):
        proposal.unlink(missing_ok=True)
        said = world.dsn("upgrade", "propose", "--rollup", rollup, "--until", 1, "--kernel", kernel, "--output",
                         proposal, *flags, code=code).stderr
        check(proposal.exists() == (code == 0), f"{flags}: {said}")
        return said

    def post(*flags, code=0):
        world.injections = 0
        said = world.dsn("upgrade", "post", *committee, "--kernel", plain, proposal, *node, *flags, code=code).stderr
        check(world.injections == (code == 0), f"{flags}: {world.injections} injections: {said}")
        return said

    check("would not activate" in propose(*node, code=2), "propose takes the plain kernel")
    for kernel, *flags in (plain, "--without-undo"), (world.next,), ("none",):
        check(propose(*node, *flags, kernel=kernel) == propose(*flags, kernel=kernel) == "", f"{kernel}: a warning")
    check("could not check" in propose(*node, rollup=OTHER_ROLLUP, code=2), "another rollup's node")
    check("could not check" in propose(code=2), "no node")
    propose("--force")
    for n in 1, 2, 3:
        world.dsn("upgrade", "sign", *committee, "--kernel", plain, "--key", world.cluster.home(n) / "key", proposal)
    check("would not activate" in post(code=2), "post takes the plain kernel")
    world.oldest = FINAL + 1
    check("could not check" in post(code=2), "a node without the rollup's state")
    world.reset()
    post("--force")
    takers = {"/fault/migration": b"the rollup is halted"}, {"/kernel/boot.wasm": plain.read_bytes()}
    for values in takers:
        world.values |= values
        check(post() == "", f"post warns with {values.keys()}")
        world.reset()
    for values in takers:
        world.values |= values
        check(propose(*node) == "", f"propose warns with {values.keys()}")
        world.reset()


def by_l1_alone(world):
    def posted(address):
        return [{"message": ["", "00", f"00{address.hex()}04{'00' * 12}{world.root}"]}]

    world.expect("too many levels", has_node=False, unchecked=NEED_NODE + " kernels upgrade")
    for why, contents, flags, unchecked in (
            ("another rollup's announcement", posted(bytes(20)), (), ""),
            ("a given kernel", posted(unbase58(ROLLUP)), ("--upgrades", world.next), "upgrade"),
            ("an unknown kernel", posted(unbase58(ROLLUP)), (), "upgrade kernels"),
            ("a missing block", None, (), "upgrade kernels")):
        world.final, world.blocks[FIRST + 3] = FIRST + 3, contents
        world.expect(why, *flags, has_node=False, unchecked=f"{NEED_NODE} {unchecked}")
    world.final, world.blocks[FIRST + 3] = FIRST + 3, posted(unbase58(ROLLUP))
    world.expect("a stranger's message, which the kernel ignored")


def bridges(world):
    world.script["code"][-1]["args"][0][0] = prim("DUP")
    world.expect("one changed instruction", wrong="bridge")
    for field, value in (0, prim("Right", {"bytes": "03" + "00" * 21})), (7, prim("None")):
        world.script["storage"][field] = value
        world.expect(f"storage with {value}", wrong="binding")
    for wrong, value in (("", rollup_type(prim("pair", BYTES, TICKET))), ("binding", BYTES),
                         ("binding", rollup_type(BYTES | {"annots": ["%default"]}, TICKET))):
        world.origination["parameters_ty"] = value
        world.expect(f"the type {value}", wrong=wrong)
    old = world.write("old", older(world.built.read_bytes(), b"bridge_v3 token"))
    world.root, world.announced = world.root_of(old), range(FINAL - 5, FINAL + 1)
    world.expect("a kernel without tokens is announced", "--upgrades", old, wrong="binding")
    world.values["/kernel/boot.wasm"] = old.read_bytes()
    world.expect("it runs", "--upgrades", old, wrong="binding")
    world.expect("it may run", "--upgrades", old, has_node=False, wrong="binding",
                 unchecked=NEED_NODE + " kernels upgrade")
    world.root, world.announced = world.root_of(old), range(FIRST, FIRST + NOTICE + 9)
    world.expect("its announcement has lapsed", "--upgrades", old)
    world.context["ticket_balance"] = "4"
    world.expect("missing tickets", wrong="backing")


def stakers(world):
    world.context["whitelist"] = [USER]
    world.expect("a whitelist", wrong="whitelist")
    for name in "abc":
        world.context[f"commitment/src1{name}"]["compressed_state"] = "srs1wrong"
        world.expect(f"the false commitment {name}", wrong="commitments")
    for path in "whitelist", "commitment/src1b", "ticket_balance":
        del world.context[path]
    world.expect("routes that the node refuses", unchecked="whitelist commitments backing")
    world.lag = 21
    world.expect("a rollup node that is behind", unchecked=NEED_NODE + " kernels upgrade")
    world.l1["hash"] = "B2"
    world.expect("one of another chain", unchecked=NEED_NODE + " kernels upgrade")


def governance(world):
    world.values["/fault/migration"] = b"the rollup is halted"
    world.expect("a halt", wrong="halt")
    world.values["/authorities/0"] = bytes(32) + world.values["/authorities/0"][32:]
    world.expect("another committee", wrong="committee")
    world.expect("a user who needs more time", "--min-notice", "8d", wrong="notice")
    world.final = FIRST
    world.originate(world.pack("hasty", "--bridge", BRIDGE, "--bridge-timeout", 599))
    world.expect("a timeout for tests", wrong="notice")
    world.final = FIRST
    world.values["/settings"] = bytes(42) + struct.pack("<IQ", NOTICE, 0)
    world.originate(world.pack("raised", "--bridge", BRIDGE, "--bridge-timeout", 1, "--notice", NOTICE))
    world.expect("a timeout for tests behind a long notice", wrong="notice")
    old = world.packed.read_bytes().replace(b"dsn-upgrade", b"old-release")
    for flags, wrong in ((), "running"), (("--min-notice", "0s"), ""):
        world.originate(world.write("earlier", old))
        world.expect("a kernel of an earlier release", *flags, wrong=wrong)
    world.originate(world.write("appended", older(world.packed.read_bytes(), b"/trial")))
    world.expect("a kernel that has the section, but runs no trial", wrong="running")
    packed = bytearray(world.packed.read_bytes())
    packed[packed.rindex(bytes(20) + struct.pack("<I", 7200)) + 23] = 1
    world.originate(world.write("slow", packed))
    world.expect("a timeout of years", wrong="notice")


def committee_for_sale(world):
    """Beside four appointed members, one seat is guarded and two are not."""
    def line_of(report):
        return next((line for line in report.splitlines() if line.split()[1] == "election"), "")

    custom = world.pack("custom", "--bridge", BRIDGE, kernel=world.cluster.build / CUSTOM)
    check(line_of(world.expect("no election")) == "", "a line about an election that does not exist")
    for seats, wrapped, verdict in (0, 0, ""), (1, 0, "ok"), (1, 1, "note"), (2, 1, "WRONG"):
        handovers = write_terms(world.cluster, seats, wrapped)
        line = line_of(world.expect(f"{seats} seats", wrong="election" if verdict == "WRONG" else ""))
        check(line[:9].strip() == verdict, f"{seats} seats: {line}")
    check("for sale" in line and "replace" in line, line)
    world.originate(custom)
    world.expect("a custom kernel", "--min-notice", "0s", unchecked="election")
    world.originate(world.folder / "guest")
    line = line_of(world.expect("a wrapped kernel", has_node=False, unchecked="commitments committee guest"))
    check(line.startswith("note") and "for sale" in line, line)
    world.originate(world.folder / "guest")
    world.expect("a guest that has installed a DSN kernel", "--upgrades", world.packed, has_node=False,
                 wrong="election", unchecked="commitments committee guest")
    write_terms(world.cluster, 2, 1, version=4)
    world.expect("terms of a later release", unchecked="election")
    handovers.unlink()
    world.values["/epoch"], world.values["/authorities/1"] = struct.pack(">Q", 1), world.values["/authorities/0"]
    world.expect("a handover, and no --committee", "--committee", "", unchecked="election")
    world.reset()
    world.expect("no --committee", "--committee", "", unchecked="election")


def a_governance(world):
    def govern(values=None):
        world.originate(packed)
        world.values |= {"/governance": unbase58(GOVERNANCE)} | (values or {})

    packed = world.pack("governed", "--bridge", BRIDGE, "--governance", GOVERNANCE)
    earlier = world.write("ungoverned", older(world.built.read_bytes(), b"/successor/base"))
    govern()
    check(f"{GOVERNANCE}; no replacement" in world.expect("a governance"), "it is not shown")
    govern({"/successor": struct.pack("<Q", 77) + bytes(33)})
    check("replaces the committee from level 77" in world.expect("a replacement waits"), "it is not shown")
    govern()
    world.announced = range(FIRST, FIRST + NOTICE - 2)
    world.history = {FIRST + NOTICE - 2: {"/upgrade": struct.pack("<QQ", 1, 0) + bytes(32)}}
    world.expect("a replacement has cancelled an unknown kernel during its notice")

    world.dsn("committee", "new", "--nodes", 4, "--dir", world.folder / "new")
    new = "--committee", world.folder / "new/committee.json"
    replaced = {"/authorities/0": config_of(world.pack("successor", *new).read_bytes())[1:1 + RECORD_BYTES]}
    for values, flags, wrong in (replaced, new, ""), (replaced, (), "committee"), ({}, new, "committee"):
        govern(values)
        world.expect(f"replaced: {bool(values)}, and {flags}", *flags, wrong=wrong)
    world.values |= replaced
    world.expect("another committee without a governance", *new, wrong="committee")

    handovers = write_terms(world.cluster, 2, 1)
    govern()
    world.expect("an open committee")
    govern()
    world.root, world.announced = world.root_of(earlier), range(FINAL - 5, FINAL + 1)
    reports = [world.expect("an earlier release is announced", "--upgrades", earlier, wrong="election")]
    govern({"/kernel/boot.wasm": earlier.read_bytes()})
    reports.append(world.expect("it runs", "--upgrades", earlier, wrong="election"))
    check(all("returns the power to the quorum" in report for report in reports), reports)
    handovers.unlink()

    def sent(destination):
        value = prim("Left", {"bytes": b"DSNGOV\1".hex() + world.root})
        transfer = {"destination": destination, "parameters": {"value": value}}
        return {"metadata": {"internal_operation_results": [transfer]}}

    for why, content, flags, unchecked in (("a decision for another rollup", sent(OTHER_ROLLUP), (), ""),
                                           ("a given kernel", sent(ROLLUP), ("--upgrades", world.next), "upgrade"),
                                           ("an unknown kernel", sent(ROLLUP), (), "upgrade kernels"),
                                           ("a transfer without its receipt", {}, (), "upgrade kernels")):
        govern()
        world.final, world.blocks[FIRST + 3] = FIRST + 3, [content]
        world.expect(why, *flags, has_node=False, unchecked=f"{NEED_NODE} {unchecked}")


def short_blocks(world):
    def expect_notice(why, levels, *flags, **verdicts):
        world.l1["context/constants"] = {"minimal_block_delay": "2"}
        report = world.expect(why, *flags, **verdicts)
        check(f"at least {levels} levels ({levels / 1800:.1f} hours)" in report, f"{why}: {report}")

    expect_notice("a kernel that stores no time", NOTICE, wrong="notice")
    for stored in 2, 6:
        world.values["/time"] = struct.pack("<QII", 1, FINAL, stored)
        expect_notice(f"a kernel that has measured {stored} s", 3 * NOTICE)
    old = world.write("old", older(world.built.read_bytes(), b"/trial"))
    for levels, wrong, flags in ((3 * NOTICE, "", ()), (3 * NOTICE, "", ("--upgrades", world.cluster.build / PLAIN)),
                                 (NOTICE, "notice", ("--upgrades", old))):
        world.final = FIRST + 3
        expect_notice("without a rollup node", levels, *flags, has_node=False, wrong=wrong, unchecked=NEED_NODE)


def bad_input(world):
    old = world.write("old", older(world.built.read_bytes(), b"/stage/kinds"))
    pack = ("kernel", "pack", "--kernel", old, "--committee", world.cluster.committee, "--application", "own",
            "--output", world.folder / "refused", "--bridge", BRIDGE)
    check("tza" in world.dsn(*pack, code=2).stderr and not (world.folder / "refused").exists(), "an old kernel")
    world.dsn(*pack, "--force")
    for code, text, *flags in ((2, "is an installer", "--kernel", world.folder / "pages/installer.wasm"),
                               (2, "expected a DSN kernel", "--kernel", world.write("empty", b"")),
                               (2, "missing", "--upgrades", world.folder / "missing"),
                               (2, "--may-return", "--may-return", world.next),
                               (2, "expected an address", "--rollup", BRIDGE),
                               (1, "lacks this rollup", "--rollup", OTHER_ROLLUP)):
        done = world.dsn("verify-rollup", *world.flags(), *flags, code=code)
        check(text in done.stderr.splitlines()[-1] and not done.stdout, f"{flags}: {done}")


def test(args, directory, clusters):
    clusters.append(cluster := Cluster(directory, args.build, count=4))
    cluster.make_committee()
    world = World(cluster)
    for cases in (originations, later_kernels, announced_without_undo, returns, a_kernel_that_never_ran,
                  a_kernel_that_never_ran_needs_no_file, a_kernel_that_would_be_left_out, by_l1_alone, bridges, stakers,
                  governance, committee_for_sale, a_governance, short_blocks, bad_input):
        cases(world)


main(__doc__, test)
