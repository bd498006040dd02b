"""A dsn-observer beside a cluster, and its streams of events."""

import json
import threading
import urllib.request

from tests.lib.harness import EXPORT, Listener, check, until
from tests.lib.server import Server
from tests.lib.web import send


class Observer(Server):
    """Given a port, it starts at once with these flags. Without one, it follows member 1 after `start`."""

    prefix = "dsn_observer_"

    def __init__(self, cluster, name, port=None, *flags):
        super().__init__(cluster, name, port)
        self.flags = flags if port else ("--export-url", cluster.url(1, EXPORT))
        self.process = None
        if port:
            self.start()

    def arguments(self):
        return self.cluster.observer_command(self.directory, self.port, *self.flags)

    def start(self, *flags):
        self.process = self.cluster.spawn([*self.arguments(), *flags], self.name)
        until(lambda: self.get("/healthz") is not None, 30, lambda: f"{self.name} answers: {self.process.tail()}")
        return self

    def ask(self, path, data=None):
        """(status code, decoded answer)."""
        status, body, _ = send(f"http://127.0.0.1:{self.port}{path}", data)
        if not status:
            raise ConnectionError(f"{self.name}: {path}: {body.decode()}")
        return status, json.loads(body) if body[:1] in b"{[" else body.decode()

    def get(self, path):
        """None when nobody answers."""
        try:
            code, answer = self.ask(path)
        except OSError:
            return None
        check(code == 200, f"{self.name}: {path}: {code} {answer}")
        return answer

    def last(self):
        return self.get("/v1/status")["archive"]["last"]

    def follow(self, *flags, from_id=0):
        return Listener(self.cluster, [f"http://127.0.0.1:{self.port + 1}"], "--verify", "--committee",
                        self.cluster.committee, *flags, from_id=from_id)


class Events(threading.Thread):
    """Of a path with server-sent events, until the connection ends."""

    def __init__(self, observer, path="/v1/events", **headers):
        super().__init__(daemon=True)
        self.observer, self.seen = observer, []
        self.request = urllib.request.Request(f"http://127.0.0.1:{observer.port}{path}", headers=headers)
        self.start()

    def run(self):
        name = None
        try:
            with urllib.request.urlopen(self.request, timeout=60) as stream:
                for line in stream:
                    word, _, rest = line.decode().strip().partition(": ")
                    if word == "event":
                        name = rest
                    elif word == "data":
                        self.seen.append((name, json.loads(rest)))
        except OSError:
            pass

    def indexes(self):
        return [data["index"] for name, data in self.seen if name == "preblock"]


def reach(observer, index):
    until(lambda: observer.last() >= index, 30, lambda: f"{observer.name} has {index}: {observer.process.tail()}")
