"""A stand-in for an L1 node and octez-client, which runs the election's contracts in PyTezos' interpreter."""

import decimal
import functools
import http.server
import json
import sys
import threading
import time
import types

from tests.lib.bond_interpreter import CONTRACT as BONDS, OWNER, Contract
from tests.lib.harness import ROOT, check
from tests.lib.origination_tools import recorded

if "pytezos" in sys.prefix:
    from pytezos.context.impl import ExecutionContext
    from pytezos.crypto.encoding import base58_decode, base58_encode
    from pytezos.michelson.forge import forge_script_expr
    from pytezos.michelson.format import micheline_to_michelson
    from pytezos.michelson.instructions.tezos import ViewInstruction
    from pytezos.michelson.parse import michelson_to_micheline as parse
    from pytezos.michelson.stack import MichelsonStack
    from pytezos.michelson.types import BytesType, OptionType, PairType

SOURCES = {1: ROOT / "tests/contracts/seats.tz", 2: ROOT / "rollup-kernel/contracts/seats_v2.tz"}
SEATS, NEXT_SEATS = "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT", "KT1K6visx5YoQvLGqzUPBc2UFatapUfEFegk"

CLIENT = """#!{python} -IS
import socket, sys
body = "\\0".join(sys.argv[1:]).encode()
line = socket.create_connection(("127.0.0.1", {port}))
line.sendall(b"POST / HTTP/1.0\\r\\nContent-Length: %d\\r\\n\\r\\n%s" % (len(body), body))
head, _, answer = line.makefile().read().partition("\\n\\n")
print(answer)
sys.exit(" 200 " not in head)
"""


@functools.cache
def golden_code(version):
    """As Octez showed it."""
    return recorded()[f"{'seats' if version == 1 else 'seats_v2'} with an entry"]["script"]["code"]


def started(address):
    return f'(Some (Pair "{address}" Unit 1))'


def bonds_with(bonds, network="00", notice=30 * 86400):
    """A started bonds_v2.tz. `bonds` has (owner, mutez, free_at) by key."""
    items = "; ".join(f'Elt 0x{key} (Pair "{owner}" {mutez} {free})'
                      for key, (owner, mutez, free) in sorted(bonds.items()))
    return Contract(f"Pair 0x{network} {notice} {{{items}}} {started(BONDS)}")


@functools.cache
def expression_of(key):
    return forge_script_expr(bytes.fromhex("050a00000020" + key))


def view_bond(bonds, key):
    """The view gets only that key's bond, because the interpreter is slow to read many."""
    network, notice, items, ticket = bonds.storage["args"]
    items = [item for item in items if item["args"][0]["bytes"] == bytes(key).hex()]
    storage = bonds.program.storage.from_micheline_value({"prim": "Pair", "args": [network, notice, items, ticket]})
    stack = MichelsonStack([PairType.from_comb([key, storage.item])])
    bonds.program.get_view("bond").args[3].execute(stack, [], ExecutionContext(address=BONDS))
    return stack.pop1()


class Seats(Contract):
    """The interpreter would ask a node for another contract's view, so VIEW is replaced by one that runs it."""

    def __init__(self, storage, bonds, code=None, address=SEATS):
        super().__init__(storage, code or SOURCES[2].read_text())
        self.bonds, self.address = bonds, address

    def call(self, *call, **context):
        def execute(instruction, stack, *_):
            key, address = stack.pop2()
            name, result_type = instruction.args
            result = view_bond(self.bonds, key)
            result.assert_type_equal(result_type)
            exists = (str(address), name.get_string()) == (BONDS, "bond")
            stack.push(OptionType.from_some(result) if exists else OptionType.none(result_type))
            return instruction()

        ViewInstruction.execute = classmethod(execute)
        return super().call(*call, **context)

    def entries(self):
        return {each["args"][0]["bytes"]: int(each["args"][1]["args"][0]["int"]) for each in self.storage["args"][1]}


class Chain:
    """It has a block each second. Every alias of an account is OWNER."""

    def __init__(self, directory):
        self.bonds = None
        self.contracts = {}  # of seats, by address
        self.scripts = {BONDS: recorded()["bonds_v2 with a bond"]["script"]}
        self.genesis = int(time.time()) - 100
        self.history = [(0, {})]  # the answers below context/, from a level on
        self.operations, self.aliases = 0, set()
        self.received = []  # (account, mutez)
        self.unconfirmed = set()  # the client fails after a transfer to these accounts
        self.later = 0  # seconds that are added to the contracts' NOW
        self.lock = threading.Lock()
        self.url = serve(0, self.answer)
        self.client = directory / "octez-client"
        self.client.write_text(CLIENT.format(python=sys.executable, port=self.url.rpartition(":")[2]))
        self.client.chmod(0o755)

    @property
    def seats(self):
        return self.contracts[SEATS]

    def install(self, address, storage, code):
        """A contract of seats, which reads the present `bonds`."""
        self.contracts[address] = Seats(storage, self.bonds, code, address)
        self.scripts[address] = {"code": next(golden for golden in map(golden_code, SOURCES) if golden == parse(code))}

    def answer(self, request):
        with self.lock:
            return self.run(request.body.split("\0")) if request.body else self.get(request.path)

    def head(self):
        return int(time.time()) - self.genesis

    def context(self):
        network, notice, bonds, ticket = self.bonds.storage["args"]
        found = {f"contracts/{BONDS}/storage": {"prim": "Pair", "args": [network, notice, {"int": "7"}, ticket]},
                 "constants": {"minimal_block_delay": "1"}}
        found |= {f"contracts/{address}/storage": seats.storage for address, seats in self.contracts.items()}
        for key, bond in (each["args"] for each in bonds):
            found["big_maps/7/" + expression_of(key["bytes"])] = bond
        return found | {f"contracts/{address}/script": script for address, script in self.scripts.items()}

    def get(self, path):
        block, _, rest = path.removeprefix("/chains/main/blocks/").partition("/")
        level = (self.head() - int(block[5:] or 0) if block.startswith("head") else int(block) if block.isdigit()
                 else int.from_bytes(base58_decode(block.encode()), "big"))
        if rest == "header":
            return json.dumps({"hash": base58_encode(level.to_bytes(32, "big"), b"B").decode(), "level": level,
                               "timestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.genesis + level))})
        context = self.context() if block == "head" else [each for since, each in self.history if since <= level][-1]
        found = context.get(rest.removeprefix("context/"))
        return found and json.dumps(found)

    def run(self, words):
        """What octez-client prints, or None if it fails."""
        match words:
            case ["rpc", "get", path]:
                return self.get(path)
            case ["show", "address", _]:
                return f"Hash: {OWNER}"
            case ["show", "known", "contract", _]:
                return [*self.contracts][-1]
            case ["get", "contract", "storage", "for", address]:
                return micheline_to_michelson(self.context()[f"contracts/{address}/storage"])
            case ["run", "view", "bond", "on", "contract", address, "with", "input", key] if address == BONDS:
                bond = view_bond(self.bonds, BytesType(bytes.fromhex(key[2:])))
                return micheline_to_michelson(bond.to_micheline_value())
        after = dict(zip(words, words[1:], strict=False))
        self.operations += 1
        printed = self.originate(after) if "originate" in after else self.transfer(after)
        self.history.append((self.head() + 1, self.context()))
        return printed

    def originate(self, after):
        code = after["running"].removeprefix("text:")
        if after["contract"].startswith("dsn-bonds"):
            self.bonds = Contract(after["--init"], code)
        else:
            check(after["contract"] not in self.aliases, "a second contract of seats")
            check(parse(code) == golden_code(2), "the code is not that of the golden file")
            self.aliases.add(after["contract"])
            self.install(NEXT_SEATS if self.contracts else SEATS, after["--init"], code)
        return "originated"

    def transfer(self, after):
        mutez = int(decimal.Decimal(after["transfer"]) * 10**6)
        sent = {after["to"]: mutez}
        if contract := {BONDS: self.bonds, **self.contracts}.get(after["to"]):
            sent = contract.call(after["--entrypoint"], after["--arg"], mutez, now=int(time.time()) + self.later)
        if isinstance(sent, str):
            return None
        self.received += sent.items()
        return None if after["to"] in self.unconfirmed else "included"


def serve(port, answer):
    """Returns the URL. `answer(request)` gives a body, or None for status 404."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
            text = answer(types.SimpleNamespace(path=self.path, headers=self.headers, body=body))
            data = (text or "").encode()
            self.wfile.write(b"HTTP/1.0 %d X\r\nContent-Length: %d\r\n\r\n%s" % (200 if text else 404, len(data), data))

        def do_POST(self):
            self.do_GET()

    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
    server.socket.listen(128)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"
