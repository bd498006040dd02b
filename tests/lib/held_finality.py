"""A relay to a rollup node whose head moves, but whose finalized block does not."""

import contextlib
import http.server
import threading
from collections.abc import Iterator

from tests.lib.web import ask


@contextlib.contextmanager
def held_finality(url: str) -> Iterator[str]:
    """Yields the relay's URL. It repeats its first answer to each request that is not about the head."""
    answers: dict[str, tuple[int, str]] = {}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if "/block/head" in self.path or self.path not in answers:
                answers[self.path] = ask(url + self.path)
            code, text = answers[self.path]
            body = text.encode()
            self.wfile.write(b"HTTP/1.0 %d Relayed\r\nContent-Length: %d\r\n\r\n%s" % (code, len(body), body))

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
