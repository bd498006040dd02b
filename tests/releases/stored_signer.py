"""The guard files of a bonded signer, and of one that is not bonded, with attestations and receipts in two namespaces.

The test takes the place of their nodes, so that it can ask for exactly what must be refused."""

import contextlib
import shutil
import socket

from tests.lib import bond_statements, formats
from tests.lib.bond_interpreter import CONTRACT, OWNER
from tests.lib.bond_statements import Key
from tests.lib.bonded import BondedCluster
from tests.lib.committee_record import committee_record
from tests.lib.harness import check, step, until
from tests.lib.signers import wait_line

BONDED, UNBONDED, LATE = 1, 2, 3  # the last has signed before it got --bonded
NAMESPACES = 0, 1
INDEX = 7  # of what the release has signed
SIGNED, STALE, CONFLICT = 0, 8, 11  # the first byte of an answer: consensus/signer/request.h
REQUEST_RECEIPT, SCOPE_PREBLOCK, SCOPE_RECEIPT = 3, 10, 16


def ask(path, key, scope, body, statement):
    """Returns the first byte of the answer."""
    request = bytes([scope]) + bytes.fromhex(key.public) + body
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(path))
        connection.sendall(formats.uint(len(request), 4) + request)
        answer = connection.recv(65, socket.MSG_WAITALL)
    check(len(answer) == 65, "the signer does not answer")
    check(answer[0] != SIGNED or answer[1:].hex() == key.sign(statement), "the signature is of something else")
    return answer[0]


def attest(path, key, header):
    return ask(path, key, SCOPE_PREBLOCK, header, header)


class Signers(BondedCluster):
    bonded = (BONDED,)

    def signer_arguments(self, n):
        return [word for word in super().signer_arguments(n) if word != "--bonded" or n in self.bonded]

    def attest(self, n, namespace, variant, index=INDEX):
        return attest(self.socket(n), self.keys[n], bond_statements.header(variant, index, namespace=namespace))

    def give_receipt(self, namespace, batch, index=INDEX, network=None):
        """A committed one, for the first transaction of that batch."""
        network = network or formats.digest(bytes.fromhex(committee_record(self.committee)))
        statement = bond_statements.receipt(network, namespace, batch=batch, index=index)
        fields = (b"\x0a\x20" + statement[64:96] + b"\x10" + formats.uleb(index) + b"\x20\x03"
                  + b"\x32\x20" + statement[32:64] + b"\x50" + formats.uleb(namespace))
        scope = REQUEST_RECEIPT if namespace else SCOPE_RECEIPT
        return ask(self.socket(BONDED), self.keys[BONDED], scope, network + fields, statement)


def write(stage):
    cluster = stage.own(Signers(stage.directory, stage.build))
    cluster.make_committee()
    cluster.prove(BONDED, CONTRACT, OWNER)
    for namespace in NAMESPACES:
        answers = [cluster.attest(n, namespace, variant=1) for n in (BONDED, UNBONDED)]
        check([*answers, cluster.give_receipt(namespace, batch=1)] == [SIGNED] * 3, f"the release refuses: {answers}")
    cluster.attest(LATE, 0, variant=1)
    cluster.signers[LATE].kill()
    cluster.bonded = BONDED, LATE
    cluster.start_signer(LATE)
    until(lambda: any(cluster.vault(LATE).glob("data/*.receipts-0")), 60, cluster.signers[LATE].tail)
    cluster.close()
    for folder in cluster.vault(4), *map(cluster.home, cluster.members):
        shutil.rmtree(folder)


def expect(answer, wanted, what):
    check(answer == wanted, f"{what}: the signer answers {answer}; expected {wanted}")


@contextlib.contextmanager
def without(path):
    aside = path.rename(path.with_name("aside"))
    yield
    aside.rename(path)


def check_starts(cluster):
    unbonded = [word for word in cluster.signer_arguments(BONDED) if word != "--bonded"]
    check("is bonded" in cluster.run(*unbonded, code=2).stderr, "the key's mark is ignored")
    [receipts] = cluster.vault(BONDED).glob("data/*.receipts-0")
    with without(receipts):
        said = cluster.run(*cluster.signer_arguments(BONDED), code=None)
    check(said.returncode != 0 and receipts.name in said.stderr, f"a lost record of receipts is not noticed: {said}")
    late = "--key", cluster.vault(LATE) / "key", "--signer-data-dir", cluster.vault(LATE) / "data"
    said = cluster.run(*cluster.bond("prove", "--contract", CONTRACT, "--owner", OWNER, *late), code=2).stderr
    check("without --bonded" in said, f"a key with unguarded receipts can be bonded: {said}")
    step("the bonded key needs --bonded and its record of receipts, and the unguarded key gets no bond")


def check_opens(stage):
    cluster = stage.own(Signers(stage.directory, stage.build))
    cluster.keys = {n: Key.read(cluster.vault(n) / "key") for n in (BONDED, UNBONDED)}
    check_starts(cluster)
    for n in BONDED, UNBONDED:
        cluster.start_signer(n)
        wait_line(cluster.signers[n], "serving on")
    expect(cluster.give_receipt(0, batch=3, index=INDEX + 2, network=bytes(32)), CONFLICT, "another network's receipt")
    for namespace in NAMESPACES:
        for n in BONDED, UNBONDED:
            expect(cluster.attest(n, namespace, variant=2), CONFLICT, "another pre-block at the recorded index")
            expect(cluster.attest(n, namespace, variant=1), SIGNED, "the recorded pre-block")
            expect(cluster.attest(n, namespace, variant=2, index=INDEX + 1), SIGNED, "the next pre-block")
        expect(cluster.give_receipt(namespace, batch=2), STALE, "another batch at the recorded place")
        expect(cluster.give_receipt(namespace, batch=1, index=INDEX + 1), CONFLICT, "the recorded batch elsewhere")
        expect(cluster.give_receipt(namespace, batch=2, index=INDEX + 1), SIGNED, "a new batch at a new place")
    step("the signers refuse what contradicts the release's attestations and receipts, and sign what follows them")
