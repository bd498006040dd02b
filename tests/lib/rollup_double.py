"""A stand-in for the routes of a rollup node that --retain-for reads."""

import http.server
import json
import threading
from collections.abc import Callable

BLOCK = "BLockGenesisGenesisGenesisGenesisGenesisf79b5d1CoW2"


def settings(mode: int, number: int = 0) -> str:
    """The value of /settings, without publishers."""
    return f"{mode:02x}" + "00" * 45 + number.to_bytes(8, "little").hex()


def serve_as_rollup(record: str, applied: Callable[[], int],
                    digest: Callable[[], str | None] = lambda: None, level: Callable[[], int] = lambda: 1) -> int:
    """Answers --retain-for as a rollup in mode inbox that has applied so many pre-blocks. Returns the port.

    `record` is that of the committee, or above namespace 0 the value of /namespace."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            answer = ({"level": 0} if "commitment" in self.path else level() if self.path.endswith("/level")
                      else BLOCK if self.path.endswith("/hash") else "02" if self.path.endswith("/format")
                      else None if self.path.endswith("/bridge")
                      else digest() if self.path.endswith("/digest")
                      else record if "/authorities/" in self.path or self.path.endswith("/namespace")
                      else settings(0) if "settings" in self.path else f"{applied():016x}")
            body = json.dumps(answer).encode()
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    class Server(http.server.ThreadingHTTPServer):
        def handle_error(self, *_: object) -> None:
            """A node was killed in the middle of a request."""

    server = Server(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_port
