"""A relay of octez.connect on loopback: the part of Matrix's client API that its two clients use. It passes on their
encrypted messages, and checks no login."""

import contextlib
import http.server
import json
import pathlib
import ssl
import subprocess
import threading
import time
import urllib.parse
from typing import Any

Json = dict[str, Any]


class Rooms:
    """All events in order. A client's position is their number."""

    def __init__(self, host: str) -> None:
        self.host = host
        self.events: list[Json] = []
        self.changed = threading.Condition()

    def add(self, room: str, kind: str, sender: str, content: Json) -> Json:
        with self.changed:
            event = {"event_id": f"${len(self.events)}", "room_id": room, "type": kind, "sender": sender,
                     "content": content, "origin_server_ts": int(time.time() * 1000)}
            self.events.append(event)
            self.changed.notify_all()
        return event

    def create(self, user: str, invited: list[str]) -> Json:
        with self.changed:
            room = f"!{len(self.events)}:{self.host}"
            return self.add(room, "m.room.create", user, {"creator": user, "invited": invited})

    def news(self, user: str, since: int) -> Json:
        """A user who has just joined a room gets its earlier events too."""
        rooms: Json = {"join": {}, "invite": {}}
        for number, created in enumerate(self.events):
            if created["type"] != "m.room.create":
                continue
            room = created["room_id"]
            events = [(at, event) for at, event in enumerate(self.events) if event["room_id"] == room]
            joined = next((at for at, event in events if event["sender"] == user), None)
            if joined is None and user in created["content"]["invited"] and number >= since:
                rooms["invite"][room] = {"invite_state": {"events": [created]}}
            elif joined is not None and (new := [event for at, event in events if max(at, joined) >= since]):
                rooms["join"][room] = {"state": {"events": []}, "timeline": {"events": new}}
        return rooms

    def sync(self, user: str, since: int, seconds: float) -> Json:
        with self.changed:
            self.changed.wait_for(lambda: any(self.news(user, since).values()), seconds)
            return {"next_batch": str(len(self.events)), "rooms": self.news(user, since)}

    def answer(self, path: list[str], query: dict[str, str], user: str, body: Json) -> Json | None:
        match path:
            case ["beacon", "info"]:
                return {"region": "loopback", "known_servers": [self.host], "timestamp": time.time()}
            case ["r0", "login"]:
                return {"access_token": f"@{body['identifier']['user']}:{self.host}"}
            case ["r0", "sync"]:
                return self.sync(user, int(query.get("since", 0)), int(query.get("timeout", 0)) / 1000)
            case ["r0", "createRoom"]:
                return self.create(user, body["invite"])
            case ["r0", "rooms", room, "join"]:
                return self.add(room, "m.room.member", user, {"membership": "join"})
            case ["r0", "rooms", room, "send", kind, _]:
                return self.add(room, kind, user, body)
        return None


class Handler(http.server.BaseHTTPRequestHandler):
    server: "Relay"

    def reply(self, answer: Json | None) -> None:
        with contextlib.suppress(OSError):  # a client ends its long poll by closing the connection
            self.send_response(404 if answer is None else 200)
            for name in "Origin", "Methods":
                self.send_header(f"Access-Control-Allow-{name}", "*")
            self.send_header("Access-Control-Allow-Headers", "Authorization, Content-Type")
            self.end_headers()
            self.wfile.write(json.dumps(answer).encode())

    def do_OPTIONS(self) -> None:
        self.reply({})

    def do_GET(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        path = [urllib.parse.unquote(part) for part in url.path.split("/")[3:]]
        user = self.headers.get("Authorization", "").removeprefix("Bearer ")
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        self.server.paths.append(url.path)
        self.reply(self.server.rooms.answer(path, dict(urllib.parse.parse_qsl(url.query)), user, body))

    def do_POST(self) -> None:
        self.do_GET()

    def do_PUT(self) -> None:
        self.do_GET()

    def log_message(self, *_: object) -> None:
        pass


class Relay(http.server.ThreadingHTTPServer):
    """It has a self-signed certificate, because the clients use only HTTPS. `paths` lists its requests."""

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        pem = directory / "relay.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=127.0.0.1", "-keyout", pem, "-out", pem], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.rooms = Rooms(f"127.0.0.1:{self.server_port}")
        self.paths: list[str] = []
        self.nodes = {"europe-west": [self.rooms.host]}  # as `matrixNodes`; no other region has relays by default
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_: object) -> None:
        """Chromium drops its first connection to a self-signed server."""

    def close(self) -> None:
        self.shutdown()
        self.server_close()
