"""Servers that give the answers of one case of cases.json, over HTTP/1.1 or as gRPC over HTTP/2."""

import contextlib
import json
import socket
import struct
import threading
import time

from tests.clients.answers import INFO, VECTORS, outcome
from tests.lib.http2_floods import DATA, END_HEADERS, END_STREAM, HEADERS, RST_STREAM, SETTINGS, frame
from tests.lib.package import ROOT

TABLE = json.loads((ROOT / "tests/clients/cases.json").read_text())
SIGNED = bytes.fromhex(VECTORS["calls"][0]["transaction"])
PLAIN = b"case-0"
PING, ACK = 6, 1
EVENTS = {"head": ("head", {}), "final": ("final", outcome()), "broken": ("final", {}),
          "preblock": ("preblock", {"index": 1, "digest": "00" * 32, "timestamp": 0, "transactions": 0})}


class CaseServer:
    """`faults` has what the client must not do in any case."""

    def __init__(self, case):
        self.case = case
        self.requests, self.lookups, self.connections, self.copies, self.faults = 0, 0, set(), set(), []
        self.asked = threading.Event()
        self._due = 0.0
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        def serve(sock):
            with sock, sock.makefile("rb") as reader, contextlib.suppress(OSError):
                self.serve(sock, reader)

        with self._listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=serve, args=self._listener.accept()[:1], daemon=True).start()

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)

    def next_answer(self, sock):
        if time.monotonic() < self._due:
            self.faults.append("a request came before Retry-After")
        answer = TABLE["answers"][self.case["answers"][min(self.requests, len(self.case["answers"]) - 1)]]
        self._due = time.monotonic() + 0.98 * ("retry_after" in answer)
        self.requests += 1
        self.connections.add(sock)
        self.asked.set()
        return answer


class HttpServer(CaseServer):
    def serve(self, sock, reader):
        while first := reader.readline():
            length = 0
            while line := reader.readline().strip().lower():
                length = int(line.split()[1]) if line.startswith(b"content-length:") else length
            answer = self.route(sock, first.split()[1].decode(), reader.read(length))
            for code in answer.get("interim", []):
                sock.sendall(f"HTTP/1.1 {code} Interim\r\nLink: </a>\r\n\r\n".encode())
            if "code" in answer:
                sock.sendall(self.encode(answer))
            if answer.get("silent"):
                reader.read()
            if "code" not in answer or "events" in answer:
                return

    def route(self, sock, target, body):
        if target == "/asked":  # for a client in another process
            self.asked.wait()
        if target in ("/asked", "/readyz", "/v1/rollup"):
            return {"code": 200, "body": INFO}
        if target.startswith("/v1/outcomes/"):
            self.lookups += 1
            names = self.case.get("lookups", ["no_route"])
            return TABLE["answers"][names[min(self.lookups, len(names)) - 1]]
        if body:
            self.copies.add(body)
            self.note_ticket(target)
        return self.next_answer(sock)

    def note_ticket(self, target):
        """After an uncertain answer, a copy with another ticket could be ordered too."""
        earlier = [TABLE["answers"][name].get("code", 500) for name in self.case["answers"][:self.requests]]
        if earlier and max(earlier) >= 500 and target != self.last_target:
            self.faults.append("a resent copy has another ticket")
        self.last_target = target

    @staticmethod
    def encode(answer):
        headers = {"Retry-After": answer["retry_after"]} if "retry_after" in answer else {}
        if "text" not in answer:
            headers |= {"DSN-Rollup": answer.get("rollup", INFO["address"]), "DSN-Ticket": "ab" * 16}
        if "events" in answer:
            text = "".join(f"id: 1.0\nevent: {EVENTS[name][0]}\ndata: {json.dumps(EVENTS[name][1])}\n\n"
                           for name in answer["events"])
            headers["Connection"] = "close"
        else:
            body = {"hash": VECTORS["calls"][0]["hash"]} | answer.get("body", {})
            if body.get("outcome") is not None:
                body["outcome"] = outcome(**body["outcome"])
            text = answer.get("text", json.dumps(outcome(**answer["outcome"]) if "outcome" in answer else body))
            headers["Content-Length"] = len(text)
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        return f"HTTP/1.1 {answer['code']} Status\r\n{lines}\r\n{text}".encode()


def hpack(fields):
    """Without a table."""
    return b"".join(bytes([0, len(name)]) + name.encode() + bytes([len(str(value))]) + str(value).encode()
                    for name, value in fields.items())


class GrpcServer(CaseServer):
    """A member with this receipt. It reads no headers, so Recover, which has no transaction, gets the next answer."""

    def __init__(self, case, receipt):
        self.receipt = receipt
        super().__init__(case)

    def serve(self, sock, reader):
        reader.read(len("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"))
        sock.sendall(frame(SETTINGS, 0, 0))
        while len(head := reader.read(9)) == 9:
            kind, flags, stream = struct.unpack(">BBI", head[3:])
            payload = reader.read(int.from_bytes(head[:3], "big"))
            if kind in (SETTINGS, PING) and not flags & ACK:
                sock.sendall(frame(kind, ACK, 0, payload if kind == PING else b""))
            elif kind == DATA and payload:
                if PLAIN in payload and self.requests:
                    self.faults.append("a second copy was sent")
                answer = self.next_answer(sock)
                for code in answer.get("interim", []):
                    sock.sendall(frame(HEADERS, END_HEADERS, stream, hpack({":status": code})))
                sock.sendall(self.encode(answer, stream))

    def encode(self, answer, stream):
        def headers(fields, flags=END_STREAM):
            return frame(HEADERS, END_HEADERS | flags, stream, hpack(fields))

        if "text" in answer:
            more = {"retry-after": answer["retry_after"]} if "retry_after" in answer else {}
            return (headers({":status": answer["code"], "content-type": "text/html", **more}, 0) +
                    frame(DATA, END_STREAM, stream, answer["text"].encode()))
        grpc, start = answer["grpc"], {":status": 200, "content-type": "application/grpc"}
        if "status" not in grpc:
            return frame(RST_STREAM, 0, stream, struct.pack(">I", 2)) if grpc.get("reset") else b""
        if grpc["status"]:
            more = {"retry-after-ms": grpc["retry_after_ms"]} if "retry_after_ms" in grpc else {}
            return headers({**start, "grpc-status": grpc["status"], "grpc-message": "no", **more})
        message = struct.pack(">BI", 0, len(self.receipt)) + self.receipt
        return headers(start, 0) + frame(DATA, 0, stream, message) + headers({"grpc-status": 0})
