"""A WebSocket that reads only when it is told to, and a gateway's metrics."""

import json
import pathlib
import re
import socket

from tests.lib.harness import check
from tests.lib.web import answer_of

HANDSHAKE = (b"GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
             b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
TEXT, PING = 1, 9
PONG = b"\x8a\x80" + bytes(4)


def request(method, *params, number=1):
    return {"jsonrpc": "2.0", "id": number, "method": method, "params": params}


def metric(gateway, name):
    text = answer_of(gateway.url + "/metrics").decode()
    return int(re.search(rf"^evm_gateway_{name} (\d+)$", text, re.MULTILINE)[1])


def peak_mib(gateway):
    status = pathlib.Path(f"/proc/{gateway.process.child.pid}/status").read_text()
    return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) >> 10


def frame_header(length):
    """Of a text frame whose mask is zero."""
    short = bytes([0x80 | length]) if length < 126 else b"\xfe" + length.to_bytes(2, "big") if length < 65536 else None
    return b"\x81" + (short or b"\xff" + length.to_bytes(8, "big")) + bytes(4)


class WebSocket:
    def __init__(self, gateway):
        self.link = socket.create_connection(("127.0.0.1", gateway.port), timeout=300)
        self.reader = self.link.makefile("rb")
        self.link.sendall(HANDSHAKE)
        lines = list(iter(self.reader.readline, b"\r\n"))
        check(b" 101 " in lines[0], f"the handshake got {lines}")

    def send(self, *messages):
        texts = (json.dumps(message).encode() for message in messages)
        self.link.sendall(b"".join(frame_header(len(text)) + text for text in texts))

    def receive(self):
        """The next message, or None once the gateway has closed the socket."""
        pings = 0
        while len(head := self.reader.read(2)) == 2:
            length = head[1] if head[1] < 126 else int.from_bytes(self.reader.read(2 if head[1] == 126 else 8), "big")
            payload = self.reader.read(length)
            if head[0] & 15 == TEXT and len(payload) == length:
                return json.loads(payload)
            if head[0] & 15 == PING:
                check((pings := pings + 1) < 20, "the gateway sends only pings")
                self.link.sendall(PONG)
        return None

    def ask(self, method, *params):
        self.send(request(method, *params))
        return self.receive()

    def close(self):
        self.reader.close()
        self.link.close()
