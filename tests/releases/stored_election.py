"""An election on `dsn dev --seats`: its terms, a step, an elected member's directory, the code of seats.tz, and the
journals of two payments."""

import json
import lzma
import os
import re
import subprocess

import stored_network
from recorded import contains, take_turn
from tests.lib import release
from tests.lib.dev_election import DevElection
from tests.lib.dev_network import Dev, finalize, finalized_place
from tests.lib.harness import Process, check, step
from tests.lib.web import answer_of

LEFT_OUT = "dev/*.log", "candidate-1/*.log", "*.lock", "l1/client*"
OWN_FILES = "candidate-*/node.log", "l1/*"
PORT_BASE = 10800  # fixed, because the handovers name the ports
CANDIDATE_PORT = PORT_BASE + 40
L1_BLOCK = f"http://127.0.0.1:{PORT_BASE + 3}/chains/main/blocks/head~2"
OWNER = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"

# octez-client. It answers with the files beside it, and lists the transfers in client.sent.
CLIENT = f"""#!/bin/sh
case "$*" in
"rpc get "*) cat "${{0%/*}}/$(echo "${{3##*/contracts/}}" | tr / -)" ;;
"get contract storage"*) cat "${{0%/*}}/$5-text" ;;
"run view bond"*) echo 'Some (Pair "{OWNER}" 10000000000 None)' ;;
"--wait 1 transfer"*) echo "$4 $8" >>"$0.sent" && [ ! -e "$0.fails" ] ;;
*) exit 1 ;;
esac
"""


def start(stage, *flags):
    stage.own(take_turn(PORT_BASE))
    dev = stage.own(Dev([stage.build / release.DSN], stage.directory / "dev.log", "--data-dir", stage.directory / "dev",
                        "--block-time", "1s", *flags, base=PORT_BASE)).ready()
    (stage.directory / "l1").mkdir(exist_ok=True)
    client = stage.directory / "l1/client"
    client.write_text(CLIENT)
    client.chmod(0o755)
    return stage.own(DevElection(dev, stage.build, stage.directory))


def pay(election, journal, code, *flags):
    """Returns the transfers that the command has sent, and what it has printed."""
    sent = election.directory / "l1/client.sent"
    sent.write_text("")
    done = subprocess.run([election.programs["dsn"], "election", "pay", "--committee", election.committee, "--source",
                           "alice", "--octez-client", sent.with_suffix(""), "--tez", "900.5", "--journal-file",
                           election.directory / journal, *flags], capture_output=True, text=True, check=False)
    check(done.returncode == code, f"{journal}: expected exit code {code}: {done}")
    return sent.read_text().splitlines(), done.stdout


def store_contracts(stage, seats):
    """`dsn dev` has their storage but no code. The code is what Octez showed for the release's contracts."""
    def storage(address):
        text = answer_of(f"{L1_BLOCK}/context/contracts/{address}/storage")
        (l1 / f"{address}-storage").write_bytes(text)
        return json.loads(text)["args"]

    l1 = stage.directory / "l1"
    golden = release.source(stage.current, stage.commit) / "tests/golden/originations.json.xz"
    originated = json.loads(lzma.decompress(golden.read_bytes()))
    bonds = storage(seats)[0]["string"]
    network, notice, *_ = storage(bonds)
    (l1 / f"{bonds}-text").write_text(f"Pair 0x{network['bytes']} {notice['int']} 0 None")
    for address, name in (seats, "seats with an entry"), (bonds, "bonds_v2 with a bond"):
        (l1 / f"{address}-script").write_text(json.dumps(originated[name]["script"]))


def write(stage):
    election = start(stage, "--nodes", 3, "--seats", 1, "--period", "10s")
    election.wait_seated(name := election.apply(CANDIDATE_PORT))
    path = f"/v1/transactions/{finalize(election.dev.url, b'with an elected member')[0]}"
    terms = election.get("/v1/election")["terms"]
    store_contracts(stage, terms["contract"])
    pay(election, "paid.json", 0)
    (stage.directory / "l1/client.fails").touch()
    pay(election, "interrupted.json", 1)
    (stage.directory / "l1/client.fails").unlink()
    stage.remember(name=name, terms=terms, members=election.members(), path=path, transaction=election.get(path))
    stored_network.stop(election.nodes.pop(name))
    election.dev.stop()


def check_new_payment(sent, said):
    """A slow restart is unpaid time. The command then prints it, and the time in the committee, rounded down."""
    check([line.split()[1] for line in sent] == [OWNER], f"expected one transfer to the owner of the seat: {sent}")
    least = most = 900_500_000
    if unpaid := re.search(r"no work: (\d+) of (\d+) s", said):
        lapsed, seated = map(int, unpaid.groups())
        least, most = most * (seated - lapsed - 1) // seated, most * (seated + 1 - lapsed) // (seated + 1)
    check(least <= round(float(sent[0].split()[0]) * 10**6) <= most, f"expected {least} to {most} mutez: {said}")


def check_journals(election):
    """The manual tells the payer to change a transfer that is not on L1 from unknown to due."""
    everything = [f"900.5 {OWNER}"]
    for journal, code in ("paid.json", 0), ("interrupted.json", 1):
        check(pay(election, journal, code)[0] == [], f"a transfer of {journal} was sent again")
    journal = election.directory / "interrupted.json"
    journal.write_text(journal.read_text().replace("unknown", "due"))
    check([pay(election, journal.name, 0)[0] for _ in range(2)] == [everything, []],
          "a due transfer is not sent once")
    check(pay(election, "new.json", 2)[0] == [], "the release's journals are for the same days")
    for name in "paid.json", "interrupted.json":
        os.utime(election.directory / name, (0, 0))
    said = pay(election, "new.json", 1)[1]
    check_new_payment(pay(election, "new.json", 0)[0], said)
    step("dsn election pay goes on with the release's journals, and accepts its contracts")


def restart_member(election, name):
    home = election.directory / "candidate-1"
    words = [re.sub("^candidate", str(home), word) for word in election.printed["start"] if word != "--init"]
    election.nodes[name] = Process([election.programs[words[0]], *words[1:]], home / "node.log")
    election.ports[name] = CANDIDATE_PORT
    election.wait_seated(name)


def check_opens(stage):
    facts, election = stage.recall(), start(stage)
    restart_member(election, name := facts["name"])
    check(election.members() == facts["members"], f"the members are {election.members()}")
    check(contains(election.get("/v1/election")["terms"], facts["terms"]), f"{election.get('/v1/election')}")
    old = facts["transaction"]["places"][0]
    place = finalized_place(election.dev.url, facts["transaction"]["hash"])
    check(place == (old["preblock"], old["position"]), f"the transaction is at {place}, and was at {old}")
    snapshot = election.wait(lambda: election.get("/v1/election")["snapshot"], "the members read L1")
    check(contains(snapshot["members"], [{"name": name, "mutez": "10000000000"}]), f"{snapshot}")
    check_journals(election)

    election.printed["apply"][-1] = "20000"
    election.wait_seated(election.apply())
    check(name not in election.members(), "the release's member has kept its seat")
    finalize(election.dev.url, b"today")
    step("a candidate outbids the release's member")
