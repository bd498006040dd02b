"""A gateway whose sequencer is behind HTTPS."""

import contextlib
import http.server
import pathlib
import ssl
import subprocess
import threading
from typing import Any

from examples.evm.tests import evm
from tests.lib.harness import Process, check, step, until
from tests.lib.web import send

TOKEN = "0123456789abcdef" * 2
CALLS = 50
# The call, the follower, the census and the check of finality can each hold a connection. Each can also have begun a
# second one, just before another became free.
TASKS = 2 * 4


def proxy(sequencer: str, tokens: set[str], connections: list[object]) -> http.server.ThreadingHTTPServer:
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

        def handle(self) -> None:
            connections.append(self.client_address)
            with contextlib.suppress(OSError):
                super().handle()

        def do_GET(self) -> None:
            tokens.add(self.headers["Authorization"])
            reply = send(sequencer + self.path)
            with contextlib.suppress(OSError):
                self.send_response(reply.status)
                self.send_header("DSN-Rollup", reply.headers.get("DSN-Rollup", ""))
                self.send_header("Content-Length", str(len(reply.body)))
                self.end_headers()
                self.wfile.write(reply.body)

        def log_message(self, *_: Any) -> None:
            pass

    return http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)


def certificate(stem: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """It is its own authority. Returns it with its key."""
    files = stem.with_suffix(".pem"), stem.with_suffix(".key")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", f"/CN={stem.name}", "-addext", "subjectAltName=IP:127.0.0.1",
                    "-addext", "basicConstraints=CA:FALSE", "-out", files[0], "-keyout", files[1]],
                   check=True, capture_output=True)
    return files


def secure(world: Any) -> None:
    """The token goes over HTTPS, and only to a server whose certificate the gateway trusts. Connections last."""
    world.connect()
    tokens: set[str] = set()
    connections: list[object] = []
    (own, key), (other, _) = certificate(world.directory / "own"), certificate(world.directory / "other")
    (token_file := world.directory / "token").write_text(TOKEN)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(own, key)
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(proxy(world.network.sequencer, tokens, connections))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)
        gateway = evm.Gateway(lambda words, name: Process(words, world.directory / f"{name}.log"), world.directory,
                              f"https://127.0.0.1:{server.server_port}")
        flags = "--empty-blocks", 0, "--sequencer-token-file", token_file, "--tls-ca"
        gateway.launch(*flags, other)
        stack.callback(lambda: gateway.process.kill())
        until(lambda: "invalid peer certificate" in gateway.process.tail(), 60, gateway.process.tail)
        check(not tokens, "an untrusted server has got the token")
        gateway.start(*flags, own)
        check(gateway.height() > 0 and tokens == {f"Bearer {TOKEN}"}, f"the server has seen {tokens}")
        step("the gateway refuses an unknown certificate, and sends its token behind a trusted one")

        for _ in range(CALLS):
            gateway("gateway_getUpgrade")
        check(len(connections) <= TASKS, f"{CALLS} calls have taken {len(connections)} connections")
        step(f"its start and {CALLS} calls that ask the sequencer have taken {len(connections)} connections")
        refused = world.project.run(evm.GATEWAY, "--sequencer-url", gateway.sequencer_url, *flags, own, "--data-dir",
                                    world.directory / "refused", "--dev-command", "true", fails=True)
        check(refused == "evm-gateway: --dev-command: the sequencer is not that of a `dsn dev`", refused)
