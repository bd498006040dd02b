#!/usr/bin/env python3
"""`dsn election pay` with a journal that the payer has edited. Whatever the mistake, an owner gets at most the planned
amount, once. A script stands in for octez-client, and notes each transfer."""

import json
import pathlib
import random
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.harness import ROOT, Cluster, check, main, step
from tests.lib.short import short_or_full

PLAIN, CHECKED = ((ROOT / f"tests/golden/pay_journal_v{n}.json").read_text() for n in (1, 2))
PAID, DUE = (transfer["owner"] for transfer in json.loads(PLAIN)["transfers"])
PLANNED = [f"299.5 to {DUE}"]


class Payer:
    def __init__(self, cluster, dsn):
        self.cluster, self.dsn = cluster, dsn
        self.journal, self.sent, self.down, self.client = (cluster.directory / name
                                                           for name in ("journal", "sent", "down", "octez-client"))
        self.client.write_text(f'#!/bin/sh\necho "$4 to $8" >>"{self.sent}"\n[ ! -e "{self.down}" ]\n')
        self.client.chmod(0o755)

    def pay(self, text, *flags):
        """Returns the process and the transfers. With None, the journal stays as it is."""
        if text is not None:
            self.journal.write_text(text, encoding="utf-8")
        self.sent.write_text("")
        done = self.cluster.run_until(
            lambda done: "no member of epoch" not in done.stderr, "env", "DSN_TEZ=900",
            f"DSN_JOURNAL_FILE={self.journal}", self.dsn, "election", "pay",
            "--committee", self.cluster.committee, "--source", "team", "--octez-client", self.client, *flags)
        return done, self.sent.read_text().splitlines()

    def expect(self, text, transfers, *flags, code=0, said=""):
        done, sent = self.pay(text, *flags)
        check((done.returncode, sent) == (code, transfers) and said in done.stderr, f"{text}: sent {sent}: {done}")
        return done

    def refuses(self, text, said, *flags):
        line = self.expect(text, [], *flags, code=2, said=said).stderr
        check(line.count("\n") == 1 and "Keep the journal" in line and "new file" not in line, line)
        check(self.journal.read_text(encoding="utf-8") == text, "a refused journal has changed")


def edited(text, edit):
    journal = json.loads(text)
    edit(journal["transfers"])
    return json.dumps(journal)


def mistakes_are_named(payer):
    for text in PLAIN, CHECKED:
        for old, new, said in (('"due"', "due", "text takes double quotes"), ('"due"', "“due”", "typographic"),
                               ('"due"', '"Due"', 'transfers[1]: state: expected "due"'),
                               ('"paid"', '"payed"', "transfers[0]: state"), ('"state"', '"State"', "state"),
                               ('"paid"', '"paid", "state": "due"', "duplicate"),
                               ('"299.5"', "299.5", "in quotes"), ('"299.5"', '"299,5"', "in quotes"),
                               (DUE, DUE[1:], "owner: expected a tz"), (DUE, DUE[:-1], "owner: expected a tz"),
                               ('"version": ', '"version": 1', "version: expected 1 or 2"),
                               (": 30,", ': "30",', "days: "),
                               ('"transfers"', '"transfer"', "transfers: expected a list")):
            payer.refuses(text.replace(old, new), said)
        payer.refuses(edited(text, lambda transfers: transfers.append(transfers[1])), "transfers[2]: owner")
        payer.refuses(text, "the same --tez and --days", "--tez", 901)
        payer.refuses(text, "the same --tez and --days", "--days", 31)
    payer.refuses("", "the file is empty")
    payer.refuses(PLAIN.replace("299.5", "2995"), "their sum is 3595.5 tez")
    payer.refuses(CHECKED.replace("299.5", "199.5").replace("600.5", "700.5"), "was changed")
    payer.refuses(CHECKED.replace('"paid"', '"due"'), "recorded as paid")
    payer.refuses(CHECKED.replace('"paid"', '"unknown"'), "recorded as paid")
    step("each mistake is named, and nothing is sent")


def correct_edits_work(payer):
    for text in PLAIN, CHECKED:
        payer.expect("\ufeff" + text.replace("\n", "\r\n"), PLANNED)
        payer.expect(None, [])
        payer.expect(edited(text, lambda transfers: transfers[0].update(note="by the bank")), PLANNED)
        check("by the bank" in payer.journal.read_text(), "a note was lost")
        payer.refuses(payer.journal.read_text().replace('"paid"', '"due"', 1), "transfers[0]: state")
        payer.expect(edited(text, lambda transfers: transfers.pop(0)), PLANNED, said="only 299.5 of 900 tez")
    payer.expect(PLAIN.replace("299.5", "200"), [f"200 to {DUE}"], said="only 800.5 of 900 tez")
    payer.expect(PLAIN.replace(DUE, "bob"), ["299.5 to bob"])
    payer.expect(None, [])
    payer.expect(PLAIN.replace("299.5", "299.499999"), [f"299.499999 to {DUE}"])
    payer.expect(CHECKED.replace('"due"', '"paid"'), [], said=f"sends nothing to {DUE}")
    payer.expect(edited(CHECKED, lambda transfers: (transfers[0].pop("check"), transfers[0].update(state="due"))),
                 [f"600.5 to {PAID}", *PLANNED])
    payer.down.touch()
    payer.expect(PLAIN, PLANNED, code=1, said="wait an hour")
    payer.down.unlink()
    payer.expect(None, [], code=1, said="wait an hour")
    unknown = payer.journal.read_text()
    written, golden = json.loads(unknown), json.loads(CHECKED)
    golden["transfers"][1] = written["transfers"][1]
    check(written == golden, f"not golden: {unknown}")
    payer.expect(unknown.replace("unknown", "paid"), [])
    payer.expect(unknown.replace("unknown", "due"), PLANNED)
    step("the manual's edits work, also in a journal of release 0.4.0")


def a_link_is_its_target(payer):
    link = payer.journal.with_name("link")
    link.symlink_to(payer.journal)
    payer.expect(PLAIN, PLANNED, "--journal-file", link)
    payer.expect(None, [])
    payer.journal.unlink()
    payer.expect(None, [], "--journal-file", link, code=2, said="the link's target")
    step("a link neither repeats a transfer nor starts a new payment")


def a_mistyped_name_pays_nobody(payer):
    mistyped = payer.journal.with_name("jornal")
    payer.expect(CHECKED, [], "--resume", "--journal-file", mistyped, code=2, said=f"{mistyped}: no such file")
    check(not mistyped.exists(), "a second attempt would find a journal")
    payer.expect(None, PLANNED, "--resume")
    step("--resume starts no new payment")


def random_mistakes(payer, seed):
    rng = random.Random(seed)
    text = rng.choice([PLAIN, CHECKED])
    parts = text.splitlines(keepends=True) if rng.random() < 0.2 else list(text)
    at = rng.choice([n for n, part in enumerate(parts) if part.strip()][:-1])
    parts[at:at + 2] = rng.choice([[parts[at + 1]], [parts[at], *parts[at:at + 2]], [parts[at + 1], parts[at]],
                                   [rng.choice('019.,"eD'), parts[at + 1]]])
    done, sent = payer.pay("".join(parts))
    is_lowered = (text == PLAIN and "their sum is only" in done.stderr and done.returncode == 0
                  and [line.split()[2] for line in sent] == [DUE] and float(sent[0].split()[0]) < 299.5)
    check(is_lowered or (done.returncode, sent) in ((0, PLANNED), (2, [])),
          f"seed {seed}: {''.join(parts)}: sent {sent}: {done}")


def test(args, directory, clusters):
    clusters.append(cluster := Cluster(directory, args.build, 1))
    cluster.make_committee()
    cluster.start_all("--init")
    payer = Payer(cluster, cluster.tool("dsn"))
    mistakes_are_named(payer)
    correct_edits_work(payer)
    a_link_is_its_target(payer)
    a_mistyped_name_pays_nobody(payer)
    for seed in range(short_or_full(60, 1000)):
        random_mistakes(payer, seed)
    step("after a random mistake, the command sends the planned transfer, less with a warning, or nothing")


if __name__ == "__main__":
    main(__doc__, test)
