"""The interfaces that running programs show: routes, replies, JSON fields and metrics. One line for each fact."""

import hashlib
import json
import re
import urllib.error
import urllib.request

import mixed
from tests.lib import release
from tests.lib.bank import USER
from tests.lib.harness import EXPORT, HTTP, TRANSACTIONS, Cluster, until
from tests.lib.rollup import FLAGS

HEALTH = ["GET /healthz", "GET /readyz", "GET /metrics"]
BLOCK = "GET /global/block/head"
DURABLE = BLOCK + "/durable/wasm_2_0_0"
RPC = {"sequencer_info": [], "sequencer_append": ["00"], "sequencer_read": [1, 1], "no": []}

# A request is a method, a path, and perhaps a body. stored_wallets.py has the answers of a kernel with outcomes.
ROLLUP_API = ["GET /v1/rollup", "GET /v1/state?path=/index", "GET /v1/state?path=/index&final=true",
              "GET /v1/state?path=x", "GET /v1/tables", "GET /v1/tables/none", "GET /v1/outcomes",
              "GET /v1/outcomes/HASH", "POST /v1/dry-run x", "POST /v1/call-status x",
              "GET /state/subkeys?path=/&limit=1&after_key=a"]
REQUESTS = {
    "node": [*HEALTH, "GET /status", "GET /dag?from=1", "GET /dag?from=x"],
    "sequencer": [
        *HEALTH, "GET /status", "GET /head", "GET /blocks/1", "GET /blocks/x", "GET /blocks/999999",
        "GET /authorities/0", "GET /state/value", "GET /state/value?path=x", "GET /state/value?path=/none",
        "GET /state/value?path=/epoch", "GET /state/value?path=/mode", "GET /state/final?path=/epoch",
        "GET /state/subkeys?path=/", "POST /v1/transactions posted", "OPTIONS /broadcast", "POST / {", *ROLLUP_API,
        *(f"POST /{route} {body}" for route in ("broadcast", "operations")
          for body in ('{"data":"00"}', '{"data":"0g"}', '{"data":""}', "{}", "{")),
        *("POST / " + json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}, separators=",:")
          for method, params in RPC.items())],
    "rollup": [
        *(f"GET /global/{name}" for name in ("smart_rollup_address", "tezos_head", "tezos_level", "monitor_blocks",
                                             "monitor_finalized_blocks", "last_cemented_commitment", "block/x")),
        *(BLOCK + part for part in ("", "/hash", "/level", "/num_messages", "/state_hash", "/status",
                                    "/outbox?outbox_level=2", "/outbox/2/messages")),
        *(DURABLE + part for part in ("/value?key=/index", "/value?key=x", "/length?key=/index", "/subkeys?key=",
                                      "/subkeys?key=/", "/values?key=/fault")),
        "GET /local/outbox/pending", f'POST /l1/claim {{"source":"{USER}"}}', f"GET /l1/credit?owner={USER}",
        "GET /health", "GET /version", "GET /ping", "GET /admin/faults", "POST /admin/faults", "POST /admin/reorg"],
    "batcher": ['POST /local/batcher/injection ["00"]', "POST /local/batcher/injection {", "GET /local/batcher/queue",
                "GET /local/batcher/queue/MESSAGE"],
    "dal": [
        *(request.format(publisher) for publisher in ("", "/publisher/1") for request in (
            'POST {}/local/dal/slot/indices {{"indices":[8]}}', "POST {}/local/dal/batcher/injection x",
            "GET {}/local/dal/injected/operations/statuses")),
        "POST /slots", *(f"GET /levels/1/slots/0/{part}" for part in ("status", "content", "pages"))],
    "feeder": [*HEALTH, "GET /status"],
    "observer": [
        *HEALTH, "GET /", "GET /api", "GET /openapi.json", "GET /v1/status", "GET /v1/events", "GET /v1/preblocks",
        "GET /v1/preblocks/1", "GET /v1/preblocks/x", "GET /v1/preblocks/1/transactions", "GET /v1/transactions/HASH",
        "GET /v1/transactions/HASH/proof", "GET /v1/transactions/HASH/events", "POST /v1/transactions posted",
        "POST /v1/transactions", "GET /v1/evidence", "POST /v1/evidence []", "GET /v1/election", *ROLLUP_API],
}
TYPES = {dict: "object", list: "array", str: "string", int: "number", float: "number", bool: "boolean"}


def fields(value, path="$"):
    """Every path with its type, and the values of error codes."""
    yield f"{path} {TYPES.get(type(value), 'null')}"
    if path.endswith(".code") or str(value).startswith("rollup.node."):
        yield f"{path} = {value}"
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from fields(inner, f"{path}.{key}")
    elif isinstance(value, list):
        for inner in value:
            yield from fields(inner, path + "[]")


def metrics(text):
    yield from (f"{name} {kind}" for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.MULTILINE))
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.MULTILINE):
        for label, value in re.findall(r'(\w+)="(.*?)"', labels):
            is_word = label != "commit" and re.fullmatch("[A-Za-z_]+", value)
            yield f"{name} {label}={value if is_word else '*'}"


def exchange(port, request):
    """Status, headers and body. Of a stream, only the first line."""
    method, path, *body = request.split(" ", 2)
    data = "".join(body).encode() if method == "POST" else None
    try:
        reply = urllib.request.urlopen(
            urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, method=method), timeout=120)
    except urllib.error.HTTPError as error:
        reply = error
    except OSError:
        return 0, {}, ""
    with reply:
        if path.endswith("events"):
            return reply.status, reply.headers, ""
        return reply.status, reply.headers, (reply.readline() if "monitor" in path else reply.read()).decode()


def describe(request, code, headers, body):
    kind = headers.get("Content-Type", "").split(";")[0]
    if code == 0 or "nothing at this path" in body:
        return
    if code == 204:
        yield from (f"204 {name}" for name in headers if name.startswith("Access-Control"))
        return
    yield f"{code} {kind}"
    if request.endswith("/metrics"):
        yield from metrics(body)
    elif request.endswith("/openapi.json"):
        for path, methods in json.loads(body)["paths"].items():
            for method, about in methods.items():
                yield from (f"{method} {path} {parameter['name']}" for parameter in about.get("parameters", []))
    elif kind == "text/plain":
        yield f"body {body!r}"
    elif kind == "application/json":
        yield from fields(json.loads(body))
        if code == 200 and request.endswith("/subkeys?key="):
            yield from (f"durable /{name}" for name in json.loads(body) if name not in ("pages", "pending"))


class Site(Cluster):
    """Every server, after one transaction."""

    def __init__(self, directory, build):
        super().__init__(directory, build, count=4)
        self.ports = {"node": self.port(1, HTTP)}
        self.names = {"HASH": hashlib.blake2b(b"first", digest_size=32).hexdigest()}
        self.receipt = ""

    def dsn(self, *words):
        return self.run_until(lambda done: done.returncode == 0, self.tool("dsn"), *words).stdout

    def serve(self, name, program, *flags):
        self.ports[name] = port = self.base + len(self.ports)
        listen = ("--rpc-port", port) if program == release.ROLLUP else ("--http-listen", f"127.0.0.1:{port}")
        self.spawn([self.build / program, *listen, "--data-dir", self.directory / name, *flags], name)
        return f"http://127.0.0.1:{port}"

    def serve_rollup(self, name, *packing, flags=()):
        packed = self.directory / f"{name}.wasm"
        self.dsn("kernel", "pack", "--kernel", self.build / release.KERNEL, "--committee", self.committee,
                 "--output", packed, *packing)
        return self.serve(name, release.ROLLUP, "--kernel", packed, "--block-time", "200ms", *flags)

    def open(self):
        self.make_committee()
        self.start_all("--init")
        self.receipt = self.dsn("submit", "--transactions-url", self.url(1, TRANSACTIONS), "--text", "first")
        rollup = self.serve_rollup("rollup")
        self.serve_rollup("batcher", flags=("--block-time", "1h", "--min-batch-elements", 1000000))  # it only queues
        sequencer = self.serve("sequencer", release.SEQUENCER, "--committee", self.committee,
                               "--rollup-node-url", rollup, "--export-url", self.url(1, EXPORT),
                               "--transactions-url", self.url(1, TRANSACTIONS))
        self.serve_rollup("dal", *FLAGS["dal"])
        self.serve("observer", release.OBSERVER, "--committee", self.committee,
                   "--export-listen", f"127.0.0.1:{self.base}", "--sequencer-url", sequencer)
        self.ports["feeder"] = self.base + 9
        mixed.start_feeder(self, self.build, self.directory, self.base + 9, rollup)
        until(lambda: exchange(self.ports["sequencer"], "GET /blocks/1")[0] == 200, 60, "the rollup has a block")
        posted = until(lambda: exchange(self.ports["batcher"], REQUESTS["batcher"][0])[2], 60, "the batcher answers")
        self.names["MESSAGE"] = json.loads(posted)[0]

    def printed(self):
        """The JSON that tools print or write."""
        saved = self.new_file("stream", "")
        yield "committee.json", self.committee.read_text()
        yield "dsn submit", self.receipt
        yield "dsn status", self.dsn("status", "--json", "--committee", self.committee)
        yield "dsn-spammer", self.run(self.build / release.SPAMMER, "--json", "--count", 1, "--size", 64, "--sleep", 1,
                                      "--transactions-url", self.url(1, TRANSACTIONS), code=None).stdout
        yield "dsn-listener", self.run(self.build / release.LISTENER, "--json", "--count", 1, "--certified",
                                       "--save", saved, "--export-url", self.url(1, EXPORT)).stdout
        yield "dsn snapshot info", self.run(self.tool("dsn"), "snapshot", "info", saved, code=None).stdout

    def collect(self):
        facts = set()
        for name, port in self.ports.items():
            for request in REQUESTS[name]:
                reply = exchange(port, re.sub("HASH|MESSAGE", lambda found: self.names[found[0]], request))
                facts.update(f"http {name} {request} -> {fact}" for fact in describe(request, *reply))
        for name, text in self.printed():
            for start in re.finditer(r"^[{\[]", text, re.MULTILINE):
                value, _ = json.JSONDecoder().raw_decode(text, start.start())
                facts.update(f"json {name} {fact}" for fact in fields(value))
        return facts
