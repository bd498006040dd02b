"""A proxy between DSN's programs and Octez' rollup node. It saves one small exchange of each kind, one per line."""

import contextlib
import http.client
import http.server
import json
import pathlib
import re
import threading

from tests.lib.sandbox import decode, local

EXCHANGE_BYTES_MAX = 4000


def route(path):
    """The path without its query and identifiers."""
    return re.sub(r"/(head|\d+|[0-9A-Za-z]{36,})(?=/|$)", "/*", path.partition("?")[0])


def shape(value, where=""):
    """The place and type of everything in a JSON value. Tags count with their value."""
    found = {f"{where}: {'number' if type(value) in (int, float) else type(value).__name__}"}
    if isinstance(value, dict):
        for name, item in value.items():
            found |= shape(item, f"{where}.{name}")
    elif isinstance(value, list):
        for item in value:
            found |= shape(item, f"{where}[]")
    elif where.endswith((".status", ".kind", ".connection", ".healthy", ".degraded")):
        found.add(f"{where} = {value}")
    elif str(value).startswith("refutation_player"):
        found.add("a game is running")
    return found


def kind(exchange):
    """Each key that a client reads at the head is a kind of its own, so that the client can be replayed."""
    key = re.search(r"head/durable/.*key=(.*)", exchange["path"])
    return route(exchange["path"]), key and key[1], exchange["status"], frozenset(shape(exchange["answer"]))


def read_exchanges(path):
    return [json.loads(line) for line in path.read_text().splitlines()]


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def handle(self):
        with contextlib.suppress(ConnectionError):
            super().handle()

    def do_POST(self):
        self.do_GET()


def serve(handler, **attributes):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), type("Bound", (handler,), attributes))
    server.socket.listen(128)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return local(server.server_port)


class Proxy(Handler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        node = http.client.HTTPConnection(self.target, timeout=120)
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(node):
            node.request(self.command, self.path, body or None, dict(self.headers))
            reply = node.getresponse()
            self.send_response(reply.status)
            self.send_header("Connection", "close")
            self.end_headers()
            for answer in reply if "/monitor_" in self.path else [reply.read()]:
                self.wfile.write(answer)
                self.recorder.add({"path": self.path, "body": decode(body) if body else None, "status": reply.status,
                                   "answer": decode(answer)})


class Recorder:
    def __init__(self, path):
        self.path, self.lock = pathlib.Path(path), threading.Lock()
        self.path.touch()
        self.seen = set(map(kind, read_exchanges(self.path)))

    def proxy(self, url):
        return serve(Proxy, target=url.removeprefix("http://"), recorder=self)

    def add(self, exchange):
        if exchange["path"] == "/local/dal/batcher/injection":
            exchange["body"] = []  # whole slots, in binary
        line = json.dumps(exchange, separators=(",", ":"))
        with self.lock:
            if len(line) <= EXCHANGE_BYTES_MAX and kind(exchange) not in self.seen:
                self.seen.add(kind(exchange))
                with self.path.open("a") as file:
                    print(line, file=file)
