#!/usr/bin/env python3
"""The elected member of six scripted ones lies at its HTTP port. At first, the others' ports are private."""

import http.server
import json
import pathlib
import re
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, main, step, until
from tests.lib.observer import Events, Observer
from tests.lib.scripted_seats import ScriptedSeats


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.append(self.path)
        self.send_response_only(200 if self.server.answer else 403)
        self.end_headers()
        self.wfile.write(json.dumps(self.server.answer).encode())


class Port(http.server.ThreadingHTTPServer):
    """Gives `answer` for every path. It is private while that is None."""

    def __init__(self, member):
        super().__init__(("127.0.0.1", 0), Page)
        self.answer, self.paths = None, []
        member["http_address"] = f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


def status_and_dag(newest):
    return {"ready": True, "epoch": 1, "round": newest, "anchors": [{"round": newest}],
            "vertices": [{"round": newest, "author": 1, "digest": "a"}]}


def the_doctor_blames_no_founder(seats, seat):
    digest = seats.run(seats.tool("dsn"), "committee", "show", seats.committee).stdout.split()[-1]
    seat.answer = {"committee": digest, "version": "9.9", "time_ms": 1000 * (int(time.time()) + 3600)}
    said = subprocess.run([seats.tool("dsn"), "doctor", "--committee", seats.committee, "--key", seats.home(1) / "key",
                           "--network-key", seats.home(1) / "network-key", "--data-dir", seats.data(1), "--timeout",
                           "30s"], capture_output=True, text=True, check=False).stdout
    check(re.search(r"^note +seat-\w+ .* version 9\.9", said, re.MULTILINE), f"the seat's version is a fault: {said}")
    check("the other members'" not in said, f"the seat's clock counts: {said}")
    step("dsn doctor finds no fault in what the seat says")


def the_explorer_shows_a_founders_dag(seats, founders, seat):
    seat.answer = status_and_dag(10**9)
    observer = Observer(seats, "observer", seats.base)
    events = Events(observer, "/v1/events?dag=1")
    until(lambda: events.seen and observer.get("/v1/status")["members"][-1]["ready"], 30, "the seat is heard")
    asked = len(seat.paths)
    until(lambda: len(seat.paths) > asked + 2, 30, "the observer asks again")
    for founder in founders:
        founder.answer = status_and_dag(100)
    news = until(lambda: [data for name, data in list(events.seen) if name == "dag"], 30, "a DAG is shown")
    check([vertex[0] for vertex in news[0]["vertices"]] == [100], f"the seat's DAG is shown: {news}")
    step("the explorer shows a founder's DAG, although the seat answered first")


def test(args, directory, clusters):
    seats = ScriptedSeats(directory, args.build)
    clusters.append(seats)
    *founders, seat = [Port(member) for member in seats.file["authorities"]]
    seats.elected["worker_address"] = seats.elected["http_address"]  # any port that is open
    seats.committee.write_text(json.dumps(seats.file))
    seats.open_election()
    the_doctor_blames_no_founder(seats, seat)
    the_explorer_shows_a_founders_dag(seats, founders, seat)


if __name__ == "__main__":
    main(__doc__, test)
