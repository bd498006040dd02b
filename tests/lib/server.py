"""A program with an HTTP port beside a cluster."""

from scripts.localnet.probes import http_get
from tests.lib.harness import check, free_port_base, until
from tests.lib.web import answer_of


class Server:
    """Subclasses supply its `arguments`."""

    environment = None
    prefix = ""

    def __init__(self, cluster, name, port=None):
        self.cluster, self.name, self.directory = cluster, name, cluster.directory / name
        self.port = port or free_port_base(2)
        self.url = f"http://127.0.0.1:{self.port}"

    def start(self, *flags):
        self.process = self.cluster.spawn([*self.arguments(), *flags], self.name, environment=self.environment)
        until(lambda: not self.process.is_alive() or http_get(self.url + "/ping", 5)[0], 30, f"{self.name} listens")
        check(self.process.is_alive(), f"{self.name} exited: {self.process.tail()}")
        return self

    def stop(self):
        self.process.child.terminate()
        check(self.process.wait(20) == 0, f"{self.name} does not exit cleanly: {self.process.tail()}")

    def refuses(self, text, *flags):
        done = self.cluster.run(*self.arguments(), *flags, code=None)
        check(done.returncode > 0 and text in done.stderr, f"expected {text!r}: {done.returncode}: {done.stderr}")

    def get(self, path):
        return answer_of(self.url + path)

    def metric(self, name):
        lines = answer_of(self.url + "/metrics").decode().splitlines()
        return float(dict(line.rsplit(" ", 1) for line in lines)[self.prefix + name])

    def wait_metric(self, name, least):
        until(lambda: self.metric(name) >= least, 30, lambda: f"{name} reaches {least}: {self.process.tail()}")

    def wait_log(self, text):
        until(lambda: text in self.process.log.read_text(), 10, lambda: f"{text!r} is logged: {self.process.tail()}")
