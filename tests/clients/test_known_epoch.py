#!/usr/bin/env python3
"""The clients fetch each handover once, and what they remember changes no verdict, whatever the observer sends.

usage: test_known_epoch.py FOLDER      which takes the JavaScript package
"""

import contextlib
import http.server
import itertools
import json
import pathlib
import sys
import threading
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import formats, proofs
from tests.lib.package import javascript
from tests.lib.proof_users import USERS

from dsn import verify_proof  # isort: skip

HASH = formats.digest(b"hello").hex()
EPOCHS = [proofs.Network(1, epoch=epoch) for epoch in range(5)]
FIRST = EPOCHS[0].committee


def stranger(epoch):
    network = proofs.Network(1, epoch=9)
    network.committee["epoch"] = epoch
    return network


def chained(networks):
    """Their handovers, at the indexes 1, 2, .., which are all before the proofs' pre-block 7."""
    handovers, previous = [], bytes(32)
    for old, new in itertools.pairwise(networks):
        handovers.append(old.hand_over(new, len(handovers) + 1, [0], previous=previous))
        previous = formats.digest(bytes.fromhex(handovers[-1][:306]))
    return handovers


CHAIN = chained(EPOCHS)


def proof_by(network, handovers="", **fields):
    return dict(network.prove([[b"hello"]], 0, 0, [0]), handovers=handovers, **fields)


def honest(epoch, page=9):
    def answer(known):
        rest = {"next_epoch": known + page} if known + page < epoch else {}
        return proof_by(EPOCHS[epoch], "".join(CHAIN[known:epoch][:page]), **rest)

    return answer


class Observer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        known = dict(urllib.parse.parse_qsl(self.path.partition("?")[2])).get("known_epoch")
        self.server.asked.append(known and int(known))
        answer = self.server.answer(known and int(known))
        status = 400 if "code" in answer else 200
        self.wfile.write(b"HTTP/1.1 %d Oh\r\nConnection: close\r\n\r\n%b" % (status, json.dumps(answer).encode()))


class Scene:
    def __init__(self, server, user, folder):
        self.server, self.user, self.path = server, user, folder / "proof.json"

    def expect(self, answer, end, asked, **step):
        """`asked`: the known_epoch of each request."""
        self.server.answer, self.server.asked = answer, []
        said = self.user.take(**{"hash": HASH, **({} if "save" in step else {"committee": FIRST}), **step})
        assert said.startswith(end) and self.server.asked == asked, f"{self.user}: {said}; asked {self.server.asked}"

    def save(self, answer, end, asked, **step):
        self.expect(answer, end, asked, save=str(self.path), **step)


def each_handover_is_fetched_once(scene):
    scene.expect(honest(2), "ok 7", [0])
    scene.expect(honest(4, page=1), "ok 7", [2, 3])
    for epoch in 4, 0, 1, 3, 4:
        scene.expect(honest(epoch), "ok 7", [4])


def known_handovers_are_not_fetched_and_still_end_their_epochs(scene):
    scene.expect(honest(4), "ok 7", [2], known="".join(CHAIN[:2]))
    scene.expect(honest(1), "ProofError: headers: behind the end", [4, 2], known="".join(CHAIN[:2]))
    scene.expect(honest(1), "ok 7", [0])
    proof = proof_by(EPOCHS[0])
    end = EPOCHS[0].hand_over(EPOCHS[1], 8, [0], previous=formats.digest(bytes.fromhex(proof["headers"][0])))
    scene.expect(lambda _: dict(proof, link=[end[:306]]), "ok 7", [1, 1], known=end)


def handovers_that_are_known_already_do_no_harm(scene):
    scene.expect(lambda _: honest(3)(0), "ok 7", [0])
    scene.expect(lambda _: honest(1)(0), "ok 7", [3])


def no_committee_is_trusted_without_its_chain(scene):
    scene.expect(lambda _: proof_by(EPOCHS[2]), "ProofError", [0])
    scene.expect(lambda _: proof_by(EPOCHS[2], CHAIN[1]), "ProofError", [0])
    scene.expect(honest(2), "ok 7", [0])
    for epoch in 1, 2, 3:
        scene.expect(lambda _, epoch=epoch: proof_by(stranger(epoch)), "ProofError", [2, 0])
    for signer in stranger(2), EPOCHS[1]:
        handover = signer.hand_over(stranger(3), 5, [0])
        scene.expect(lambda _, handover=handover: proof_by(stranger(3), handover), "ProofError", [2, 0])
    scene.expect(honest(3), "ok 7", [2])


def the_memory_belongs_to_one_committee_file(scene):
    scene.expect(honest(2), "ok 7", [0])
    scene.expect(lambda _: proof_by(EPOCHS[2]), "ProofError", [0], committee=stranger(0).committee)


def a_chain_of_retired_keys_does_not_outlast_its_observer(scene):
    forged = "".join(chained([EPOCHS[0], stranger(1), stranger(2), stranger(3)]))
    scene.expect(lambda _: proof_by(stranger(3), forged), "ok 7", [0])
    scene.expect(honest(2), "ok 7", [3, 0])
    scene.expect(honest(2), "ok 7", [2])


def pages_must_advance(scene):
    scene.expect(lambda _: proof_by(EPOCHS[0], next_epoch=1), "ProofError: handovers: a page without", [0])
    scene.expect(lambda _: honest(4, page=1)(0), "ProofError: handovers: a page without", [0, 1])
    scene.expect(lambda _: {}, "ProofError: not a proof", [1, 0])
    scene.save(lambda _: honest(4, page=1)(0), "Unreachable: next_epoch", [0, 1])
    scene.save(lambda known: {"next_epoch": known + 1}, "Unreachable: a proof with more than", list(range(128)))


def a_saved_proof_is_whole(scene):
    scene.expect(honest(4), "ok 7", [0])
    scene.save(honest(4, page=3), "saved", [0, 3])
    assert verify_proof(scene.path.read_bytes(), FIRST).preblock == 7
    scene.save(honest(4), "saved", [3], known_epoch=3)
    assert json.loads(scene.path.read_text())["handovers"] == CHAIN[3]


SCENES = (each_handover_is_fetched_once, known_handovers_are_not_fetched_and_still_end_their_epochs,
          handovers_that_are_known_already_do_no_harm, no_committee_is_trusted_without_its_chain,
          the_memory_belongs_to_one_committee_file, a_chain_of_retired_keys_does_not_outlast_its_observer,
          pages_must_advance, a_saved_proof_is_whole)


def main():
    package = javascript(sys.argv[1])
    with http.server.HTTPServer(("127.0.0.1", 0), Observer) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        for scene in SCENES:
            for kind in USERS:
                with contextlib.closing(kind(f"http://127.0.0.1:{server.server_port}", package)) as user:
                    scene(Scene(server, user, package))
            print(scene.__name__)
        server.shutdown()


if __name__ == "__main__":
    main()
