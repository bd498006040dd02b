#!/usr/bin/env python3
"""GET /v1/election shows only what two of six scripted members agree on. Without terms, the observer asks nobody."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import check, main, step, until
from tests.lib.observer import Events, Observer
from tests.lib.scripted_seats import ScriptedSeats


def test(args, directory, clusters):
    seats = ScriptedSeats(directory, args.build)
    clusters.append(seats)
    observer = Observer(seats, "observer", seats.base)
    events = Events(observer)
    until(lambda: len(events.seen) > 2, 30, "two of the observer's seconds")
    check(observer.get("/v1/election")["terms"] is None and "seats" not in observer.get("/v1/status")["network"]
          and not any(member.asked for member in seats.members), "no election")
    observer.process.kill()
    seats.open_election()
    observer.start()

    def shown():
        return observer.get("/v1/election")

    honest = seats.report()
    crowd = seats.report(candidates=honest["candidates"] * 40)
    seats.say(seats.report(price_mutez="1", seats=9, period=seats.period + 1, overdue=True), honest,
              seats.report(epoch=0, overdue=True), crowd, crowd, b'{"epoch": \xff')
    check(shown()["snapshot"] is None and not shown()["overdue"] and shown()["terms"]["seats"] == 2
          and shown()["elected"] == [seats.elected["name"]], f"{shown()}")
    step("one member's answer, another epoch's and malformed ones show nothing")

    wanted = {name: honest[name] for name in ("period", "l1_level", "price_mutez", "members", "candidates")}
    seats.say(seats.report(answering=0), seats.report(members=[1]), honest, seats.report(answering=2, more="text"))
    until(lambda: shown()["snapshot"] == wanted, 30, shown)
    step("two members back the snapshot, and the first candidate's answer")
    unasked = [each | {"answers": False, "asked": False} for each in honest["candidates"]]
    seats.say(*[seats.report(period=seats.period + 1, candidates=unasked)] * 6)
    check(shown()["snapshot"] == wanted, f"a candidate that nobody has asked yet has not answered: {shown()}")
    seats.say(*[seats.report(period=seats.period - 1, overdue=True)] * 2)
    until(lambda: shown()["overdue"], 30, shown)
    check(shown()["snapshot"]["period"] == seats.period, "an older snapshot replaces no newer one")


if __name__ == "__main__":
    main(__doc__, test)
