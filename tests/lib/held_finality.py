"""A relay to a rollup node whose head moves, but whose finalized block does not."""

import contextlib
import http.server
import threading
from collections.abc import Iterator

from tests.lib.web import ask


@contextlib.contextmanager
def held_finality(url: str, head: dict[str, bytes]) -> Iterator[str]:
    """Yields the relay's URL. It repeats its first answer to each request that is not about the head.

    The values in `head` replace those of the head's storage."""
    answers: dict[str, tuple[int, str]] = {}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if "/block/head" in self.path or self.path not in answers:
                answers[self.path] = ask(url + self.path)
            code, text = answers[self.path]
            key = self.path.partition("/block/head/durable/wasm_2_0_0/value?key=")[2]
            body = (f'"{head[key].hex()}"' if key in head else text).encode()
            self.wfile.write(b"HTTP/1.0 %d Relayed\r\nContent-Length: %d\r\n\r\n%s" % (code, len(body), body))

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
