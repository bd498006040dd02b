"""A sequencer whose answers a test chooses. It records what it was asked."""

import dataclasses
import email.message
import http.server
import json
import sys
import threading
from collections.abc import Callable
from typing import Any

ROLLUP = {"address": "sr1scripted", "outcomes": True}


@dataclasses.dataclass
class Asked:
    method: str
    target: str
    headers: email.message.Message
    body: bytes


class Exchange(http.server.BaseHTTPRequestHandler):
    """One request. The connection closes after it."""

    server: "ScriptedSequencer"

    def begin(self, code: int, content_type: str, **headers: str) -> None:
        self.send_response(code)
        for name, value in {"Content-Type": content_type, **self.server.named, **headers}.items():
            self.send_header(name, value)
        self.end_headers()

    def reply(self, code: int, answer: object) -> None:
        self.begin(code, "application/json")
        self.wfile.write(json.dumps(answer).encode())

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if not self.server.awake.is_set():
            self.rfile.read()
        elif self.path == "/":
            self.reply(200, {"result": self.server.info})
        elif self.path == "/status":
            self.reply(200, {"rollup_up": 1, "level": 1, "halt": self.server.halt, **self.server.status})
        elif self.path == "/v1/rollup":
            self.reply(*self.server.rollup)
        else:
            self.server.asked.append(Asked(self.command, self.path, self.headers, body))
            self.server.script(self)

    def do_POST(self) -> None:
        self.do_GET()

    def log_message(self, *_: Any) -> None:
        pass


class ScriptedSequencer(http.server.ThreadingHTTPServer):
    """`script` answers everything but the observer's polls."""

    request_queue_size = 256

    def __init__(self, port: int, rollup: tuple[int, object] = (200, ROLLUP)) -> None:
        super().__init__(("127.0.0.1", port), Exchange)
        self.rollup = rollup
        self.halt: object = None
        self.info: dict[str, str] = {}
        self.status: dict[str, object] = {}
        self.named: dict[str, str] = {}  # headers of every answer
        self.awake = threading.Event()  # otherwise it answers nothing, and closes nothing
        self.awake.set()
        self.asked: list[Asked] = []
        self.script: Callable[[Exchange], None] = lambda exchange: exchange.reply(200, {})
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def answer_with(self, code: int, answer: object) -> None:
        self.script = lambda exchange: exchange.reply(code, answer)

    def handle_error(self, request: Any, client_address: Any) -> None:
        if not isinstance(sys.exc_info()[1], OSError):  # the observer may leave at any time
            super().handle_error(request, client_address)

    def close(self) -> None:
        self.shutdown()
        self.server_close()
