#!/usr/bin/env python3
"""Today's programs have every flag, route, JSON field, metric, symbol, declaration and make target of the releases,
except those in changes.txt. Flags give the former behaviour of the defaults that changed."""

import json
import pathlib

import mixed
from tests.lib import release
import surface_static
from tests.lib.harness import HTTP, ROOT, check, main, step, until
from surface_served import Site, exchange, fields

FOREIGN = [("Host", "dsn.example"), ("Origin", "https://dsn.example")]


def lines(path):
    return {line for line in path.read_text().splitlines() if line and not line.startswith("#")}


def listed(title, facts):
    return "\n".join([title, *sorted(facts)])


def check_surface(site):
    recorded = set().union(*(lines(mixed.golden(commit) / "surface.txt") for commit in release.ALL[:5]))
    changed = lines(pathlib.Path(__file__).with_name("changes.txt"))
    seen = surface_static.collect(site.build, ROOT)
    missing = {fact for fact in recorded - changed - seen if not fact.startswith(("http ", "json "))}
    check(not missing, listed("these have disappeared:", missing))

    def is_complete():
        seen.update(site.collect())
        return recorded - changed <= seen

    site.open("--min-batch-elements", 1000000)  # the releases made batches only at a block
    until(is_complete, 20, lambda: listed("these have disappeared:", recorded - changed - seen))
    stale = changed - (recorded - seen)
    check(not stale, listed("changes.txt lists what has not changed:", stale))
    step(f"{len(recorded)} facts of the releases, {len(changed)} changed on purpose")


def check_foreign_names(ports, code):
    for port, path in zip(ports, ("/healthz", "/healthz", "/ping"), strict=True):
        until(lambda port=port, path=path: exchange(port, "GET " + path)[0] == 200, 60, f"port {port} answers")
        for header in FOREIGN:
            reply = exchange(port, "GET " + path, [header])
            check(reply[0] == code, f"port {port} with {header}: {reply[0]} {reply[2]}, expected {code}")


def check_former_defaults(site):
    check_foreign_names([site.ports[name] for name in ("node", "sequencer", "rollup")], 403)
    site.kill9(2)
    site.start(2, "--allow-any-host")
    site.serve("mock", release.SEQUENCER, "--rpc-port", "--mock-consensus", "--mock-rollup", "--allow-any-host",
               "--legacy-replies")
    site.serve("open", release.ROLLUP, "--rpc-port", "--kernel", site.directory / "rollup.wasm", "--allow-any-host")
    mock, rollup = site.ports["mock"], site.ports["open"]
    check_foreign_names([site.port(2, HTTP), mock, rollup], 200)
    check(exchange(rollup, "GET /admin/faults", FOREIGN)[0] == 403, "/admin is open to other names")

    bodies = {'POST /operations {"data":"00"}': "Operation submitted", "GET /state/value?path=/mode": "00"}
    for request, body in bodies.items():
        until(lambda request=request, body=body: exchange(mock, request)[2] == body + "\n", 30, f"{request}: a newline")
    check(json.loads(exchange(mock, "POST /broadcast {")[2])["code"] == "bad_request", "the code of 74df9e1")


def check_former_committee(site):
    home = site.directory / "former"
    site.dsn("committee", "new", "--nodes", 4, "--stakes", "3,2", "--no-offline-keys", "--dir", home)
    text = (home / "committee.json").read_text()
    check([member["stake"] for member in json.loads(text)["authorities"]] == [3, 2, 1, 1], text)
    written = {f"json committee.json {fact}" for fact in fields(json.loads(text))}
    unknown = written - lines(mixed.golden(release.FIRST) / "surface.txt")
    check(not unknown, listed(f"{release.FIRST} would refuse:", unknown))


def test(args, directory, clusters):
    site = Site(directory, args.build)
    clusters.append(site)
    check_surface(site)
    check_former_defaults(site)
    check_former_committee(site)


if __name__ == "__main__":
    main(__doc__, test)
