"""A relay in front of a rollup node, which lets a sequencer copy only so many of the keys of adoption.py."""

import http.client
import http.server
import json
import threading
import urllib.request

OTHER_ROLLUP = "sr163Lv22CdE8QagCwf48PWDTquk6isQwv57"


class Relay(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, node_url: str) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.node_url, self.url = node_url, f"http://127.0.0.1:{self.server_port}"
        self.changed = threading.Condition()
        self.limit = 0  # requests for this key and later ones wait
        self.refused: str | None = None  # a request with this text gets 500
        self.is_foreign = False  # it is another rollup, whose keys each have a child
        self.has_heads = True
        self.listed: list[tuple[str, int]] = []  # the block and key of each request
        self.paths: set[str] = set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def allow(self, limit: int) -> None:
        with self.changed:
            self.limit = limit
            self.changed.notify_all()

    def answer(self, path: str, node: http.client.HTTPConnection) -> tuple[int, bytes]:
        key = path.partition("?key=")[2]
        if "/subkeys?key=/keys/" in path:
            number = int(key.split("/")[2])
            with self.changed:
                self.listed.append((path.split("/")[3], number))
                self.changed.wait_for(lambda: number < self.limit)
        if self.refused is not None and self.refused in path:
            return 500, b"[]"
        if self.is_foreign and path.endswith("address"):
            return 200, json.dumps(OTHER_ROLLUP).encode()
        if self.is_foreign and key.startswith("/keys/"):
            return 200, b'"00"' if "/value?" in path else b'[""]' if key.endswith("x") else b'["", "x"]'
        node.request("GET", path)
        reply = node.getresponse()
        self.paths.add(key)
        return reply.status, reply.read()

    def handle_error(self, *_: object) -> None:
        """The sequencer was killed in the middle of a request, or the node has closed an idle connection."""


class Handler(http.server.BaseHTTPRequestHandler):
    server: Relay
    protocol_version = "HTTP/1.1"

    def setup(self) -> None:
        super().setup()
        self.node = http.client.HTTPConnection(self.server.node_url.removeprefix("http://"))

    def do_GET(self) -> None:
        if "monitor_blocks" not in self.path:
            status, body = self.server.answer(self.path, self.node)
            self.wfile.write(b"HTTP/1.1 %d OK\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))
            return
        self.close_connection = True
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
        with urllib.request.urlopen(self.server.node_url + self.path) as heads:
            for head in heads:
                if self.server.has_heads:
                    self.wfile.write(head)
