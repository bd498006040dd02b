#!/usr/bin/env python3
"""What proves is taken and what does not is refused, by Python and JavaScript alike: proofs made here, each spoilt in every way
that proofs.py knows; the protocol's own example; and signatures about which verifiers disagree, with libsodium as the judge.

usage: test_proofs.py FOLDER      which takes the JavaScript package
"""

import ctypes
import json
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib import formats, proofs
from tests.lib.package import ROOT, javascript
from tests.lib.short import IS_SHORT

from docs import verify_proof
from dsn import proof as verifier

SODIUM_FOLDER = subprocess.check_output(["pkg-config", "--variable=libdir", "libsodium"], text=True).strip()
SODIUM = ctypes.CDLL(f"{SODIUM_FOLDER}/libsodium.so")


def cases():
    """(name, proof, committee, whether it holds)."""
    network = proofs.Network(1, 1, 1, 1)
    inner = proofs.entry(b"pay me")
    few = [[b"hello", b"world!"], [b"again", b"see " + inner + b" here", b"x" * 9000, b"the end"]]
    good = {
        "first": network.prove(few, 0, 0, [0, 1, 2]),
        "behind others, under a later certificate": network.prove(few, 1, 3, [0, 2, 3], later=2),
        "around another": network.prove(few, 1, 1, [0, 1, 2, 3]),
        "in a long manifest": network.prove([[b"%d" % i] for i in range(130)], 127, 0, [1, 2, 3]),
    }
    for name, proof in good.items():
        yield name, proof, network.committee, True
        if IS_SHORT and not name.startswith("behind others"):  # which has every part that can be spoilt
            continue
        for changed, *rest in proofs.spoilt(proof, network.committee):
            yield f"{name}: {changed}", *rest, False
    for changed, *rest in proofs.hidden(good["around another"], network.committee, b"pay me"):
        yield changed, *rest, False
    for changed, *rest in proofs.behind(good["behind others, under a later certificate"], network.committee):
        yield changed, *rest, False
    yield "15,000 headers under one certificate", network.prove(few, 0, 0, [0, 1, 2], later=15000), network.committee, True
    unequal = proofs.Network(5, 1, 1, 1, 2)  # quorum: 7
    yield "two members of five have a quorum", unequal.prove(few, 0, 1, [0, 4]), unequal.committee, True
    yield "four members of five have none", unequal.prove(few, 0, 1, [1, 2, 3, 4]), unequal.committee, False
    yield "another scope", network.prove(few, 0, 0, [0, 1, 2], scope=6), network.committee, False
    for sign in (proofs.sign_with_cofactor, proofs.sign_without_r):
        yield sign.__name__, network.prove(few, 0, 0, [0, 1, 2], sign=sign), network.committee, False


def epochs():
    """Proofs are of pre-block 7. The third committee takes two pages. "known" of a committee: the verifier's own handovers."""
    first, second, third = proofs.Network(1, 1, 1, 1), proofs.Network(1, 1, 1, epoch=1), proofs.Network(200, *[1] * 60, epoch=2)
    foreign = proofs.Network(1, 1, 1, epoch=1)
    foreign.committee["network"] = "00" * 32
    one, two = first.hand_over(second, 2), second.hand_over(third, 4)
    old, middle, new = (network.prove([[b"hello"]], 0, 0, [0, 1, 2]) for network in (first, second, third))

    def dated(network: proofs.Network, ms: int, later: int = 0) -> dict:
        return network.prove([[b"hello"]], 0, 0, [0, 1, 2], later, timestamp=proofs.START_MS + ms)

    for name, proof, handovers, known, holds in (
            ("retired: dated just before the end", dated(first, 19), "", first.hand_over(second, 20), True),
            ("dated at the end", dated(first, 20), "", first.hand_over(second, 20), False),
            ("dated after the end, under a header that is not", dated(first, 99, 1), "", first.hand_over(second, 20), False),
            ("dated just after the beginning", dated(second, 3), one, "", True),
            ("dated at the beginning", dated(second, 2), one, "", False),
            ("before the beginning, under a later header", dated(second, 9, 2), first.hand_over(second, 7), "", False),
            ("two handovers", new, one + two, "", True), ("one of them known", new, one + two, one, True),
            ("retired: before the known end", old, "", first.hand_over(second, 8), True),
            ("no handover", new, "", "", False), ("the first left out", new, two, "", False),
            ("behind the end", old, one, "", False), ("behind the known end", middle, one, one + two, False),
            ("beside the known end", old, "", first.hand_over(second, 7), False),
            ("before the beginning", middle, first.hand_over(second, 7), "", False),
            ("not chained to the beginning", middle, first.hand_over(second, 6), "", False),
            ("another end than the known", old, first.hand_over(second, 8), first.hand_over(second, 9), False),
            ("an epoch skipped", old, first.hand_over(third, 8), "", False),
            ("to another network", middle, first.hand_over(foreign, 2), "", False),
            ("handed over by too few", middle, first.hand_over(second, 2, signers=[0, 1]), "", False),
            ("a manifest for a change", middle, first.hand_over(second, 2, batches=1), "", False),
            ("a change for a manifest", first.prove([[b"hello"]], 0, 0, [0, 1, 2], is_handover=True), "", "", False),
            ("a handover is cut", middle, one[:-2], "", False),
            *((f"handover: byte {at}", middle, proofs.flipped(one, at), "", False) for at in range(-1, len(one) // 2, 11))):
        yield name, dict(proof, handovers=handovers), dict(first.committee, known=known, trust=True), holds


def retired_keys() -> Iterator[tuple[str, dict, dict, bool]]:
    """Members 0 to 2 sign. `kept`: the members that have the same key in the next committee."""
    first = proofs.Network(1, 1, 1, 1)
    proof = first.prove([[b"hello"]], 0, 0, [0, 1, 2])
    for kept, stakes, holds in (((), (1, 1, 1, 1), False), ((0, 3), (1, 1, 1, 1), False), ((0, 1), (1, 1, 1, 1), True),
                                ((0, 1), (1, 1, 2, 3), False), ((0,), (3, 1, 1, 2), True)):
        second = proofs.Network(*stakes, epoch=1)
        for member in kept:
            second.committee["authorities"][member]["key"] = first.committee["authorities"][member]["key"]
        name, committee = f"keys {kept} kept, stakes {stakes}", dict(first.committee, known=first.hand_over(second, 20))
        yield ("retired: " if holds else "") + name, proof, committee, holds
        yield f"retired: {name}, trusted", proof, dict(committee, trust=True), True
        yield f"{name}, strict", proof, dict(committee, strict=True), False
        later = committee["known"] + second.hand_over(proofs.Network(1, 1, 1, epoch=2), 30)
        if not kept:
            yield f"{name}, two handovers", proof, dict(committee, known=later), False


def namespaces() -> Iterator[tuple[str, dict, dict, bool]]:
    """Namespace 1 begins with epoch 1. Proofs are of pre-block 7, and no key is kept."""
    chains = {(epoch, ns): proofs.Network(1, 1, 1, 1, epoch=epoch, namespace=ns) for epoch in range(3) for ns in (0, 1, 2, 3, 32)}
    made = {key: chain.prove([[b"hello"]], 0, 0, [0, 1, 2]) for key, chain in chains.items()}
    head = 2 * (153 + 2 + 3 * 65)  # hex digits of a handover before its change

    def end(epoch: int, ns: int, index: int) -> str:
        previous = formats.digest(bytes.fromhex(made[epoch, ns]["headers"][0]))
        return chains[epoch, ns].hand_over(chains[epoch + 1, 0], index, previous=previous)

    def linked(epoch: int, ns: int) -> dict:
        last = end(epoch, ns, 8)
        return dict(made[epoch, ns], headers=[*made[epoch, ns]["headers"], last[:306]], certificate=last[306:head], handovers=last)

    first = end(0, 0, 50)
    whole = first + "ff02" + end(1, 1, 8)[:head] + end(1, 2, 3)[:head] + end(1, 0, 60)
    for name, proof, ns, known, holds in (
            ("namespace 0 bounds no index of namespace 1", dict(made[1, 1], handovers=first), 1, "", True),
            ("namespace 1 for 0", made[1, 1], 0, first, False), ("namespace 0 for 1", made[0, 0], 1, "", False),
            ("namespace 2 for 1", made[1, 2], 1, first, False), ("namespace 32", made[1, 32], 0, first, False),
            ("linked to its handover in a group", linked(1, 1), 1, whole, True),
            ("not linked to it", made[1, 1], 1, whole, False), ("linked to another end", linked(1, 2), 2, whole, False),
            ("after its handover in a group", made[2, 2], 2, whole, True), ("before it", made[2, 1], 1, whole, False),
            ("before the last handover of a group", made[2, 0], 0, whole, False),
            ("a wrong signature in a group", made[2, 2], 2, proofs.flipped(whole, len(first) // 2 + head), False),
            ("a group is cut", made[2, 2], 2, whole[: len(first) + 4 + head], False),
            ("an epoch before the namespace", made[0, 1], 1, "", False),
            ("a namespace that was not added", made[1, 3], 3, first, False),
            ("a group of one", made[1, 1], 1, "ff00" + first, False),
            ("retired keys end an epoch before the namespace", linked(0, 1), 1, first, False),
            ("retired keys end it for another namespace", linked(1, 1), 1, first + end(1, 2, 3), False),
            ("retired keys end it for namespace 0", linked(1, 0), 0, end(0, 0, 2) + end(1, 2, 3), False)):
        yield name, proof, dict(chains[0, 0].committee, known=known, namespace=ns), holds


def files() -> Iterator[tuple[str, dict, dict, bool]]:
    """"files" of a committee: the bytes that the verifier gets for the proof and the committee."""
    network = proofs.Network(1, 1, 1, 1)
    proof = network.prove([[b"hello"]], 0, 0, [0, 1, 2])
    for encoding in "utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be":
        texts = [json.dumps(document, indent="\t").replace("\n", " \r\n") + "\r\n" for document in (proof, network.committee)]
        yield encoding, proof, {"files": [text.encode(encoding).hex() for text in texts]}, True
    texts = [re.sub(r'"([0-9a-f]{10,})"', lambda match: f'"0x{match[1].upper()}"', text) for text in texts]
    known = network.hand_over(proofs.Network(1, epoch=1), 20)
    yield "retired: 0x and capitals", proof, {"files": [text.encode().hex() for text in texts], "known": known, "trust": True}, True
    for field, value in ("stake", "1"), ("stake", None), ("stake", -1), ("key", "no hex"):
        members = [dict(member, **{field: value}) for member in network.committee["authorities"]]
        yield f"{field} {value!r}", proof, dict(network.committee, authorities=members), False


def example():
    """The pre-block of the protocol's page: made by the programs' own code."""
    page = formats.examples([ROOT / "docs/spec"])
    record = page["record: network | epoch | 04 | 4 x (key | network key | stake)"][0]
    members = [{"name": f"member {i}", "key": record[41 + 68 * i :][:32].hex(), "stake": 1} for i in range(4)]
    manifest = formats.page_tree(page["batch digest: BLAKE2b-256 of that page"][0])[0]
    proof = {"transaction": b"world!".hex(), "batch": 0, "offset": 1, "headers": [page["pre-block 1"][0].hex()],
             "certificate": page["its certificate, signed over 0a 00 01 | digest"][0].hex(),
             "pages": [page["its only page: 00 | size u32 BE | content"][0].hex(), manifest[0].hex()]}
    return "the protocol's example", proof, {"epoch": 0, "authorities": members}, True


def by_python(proof, committee):
    try:
        given = map(bytes.fromhex, committee["files"]) if "files" in committee else (proof, committee)
        proven = verifier.verify_proof(*given, bytes.fromhex(committee.get("known", "")), strict="strict" in committee,
                                       trust_retired_keys="trust" in committee, namespace=committee.get("namespace", 0))
        return f"ok {proven.hash} {proven.preblock} {'retired' if proven.retired else 'current'}"
    except verifier.ProofError as error:
        return f"no {error}"


def by_javascript(package, asked):
    lines = "".join(json.dumps({"proof": proof, "committee": committee}) + "\n" for _, proof, committee, *_ in asked)
    done = subprocess.run(["node", ROOT / "tests/clients/verify.js", package], input=lines, capture_output=True, text=True,
                          check=False)
    answers = done.stdout.splitlines()
    assert done.returncode == 0 and len(answers) == len(asked), f"{len(answers)} answers of {len(asked)}: {done.stderr}"
    return answers


def signatures():
    """(key, signature, message): each point of small order added to a key and to R, and left alone."""
    point, small = proofs.torsion(), [(0, 1)]
    while len(small) < 8:
        small.append(formats.add(small[-1], point))
    for i, extra in enumerate(small):
        for j, other in enumerate(small):
            message = bytes([i, j])
            yield *proofs.signed_with(b"k" * 32, message, 4711, extra, other), message
    for i, key in enumerate(small):  # a key that anybody can sign for, as soon as k fits
        for s in range(8):
            yield formats.pack(key), formats.pack(formats.multiply(s, formats.BASE)) + formats.uint(s, 32), bytes([i])
    for y in range(verifier.P, 2**255):  # second spellings, of which two have small order
        for key in formats.uint(y, 32), formats.uint(y + 2**255, 32):
            yield key, formats.pack(formats.BASE) + formats.uint(1, 32), b""
    key, signature = proofs.signed_with(b"k" * 32, b"", 4711)
    yield key, signature[:32] + formats.uint(verifier.number(signature[32:]) + verifier.ORDER, 32), b""
    yield *proofs.signed_with(b"k" * 32, b"", 0), b""  # R is the neutral point


def is_signed(module, key, signature, message):
    try:
        return module.is_signed(message, signature, key)
    except module.ProofError:
        return False


def check_signatures(package):
    """Each client has two ways to check the equation."""
    asked = list(signatures())
    judged = [SODIUM.crypto_sign_verify_detached(signature, message, ctypes.c_ulonglong(len(message)), key) == 0
              for key, signature, message in asked]
    verdicts = {module.__name__: [is_signed(module, *each) for each in asked] for module in (verifier, verify_proof)}
    for name in "ed25519_node.js", "ed25519.js":
        source = (package / "proof.js").read_text().replace("#ed25519", f"./{name}")
        script = source + """console.log(JSON.stringify(JSON.parse(process.argv[1]).map((each) =>
            isSigned(...each.reverse().map(hexToBytes)))));"""
        given = json.dumps([[part.hex() for part in each] for each in asked])
        verdicts[name] = json.loads(subprocess.check_output(["node", "--input-type=module", "-e", script, given],
                                                            cwd=package))
    for name, said in verdicts.items():
        for (key, signature, _), ours, theirs in zip(asked, said, judged, strict=True):
            assert ours == theirs, f"{name}: libsodium says {theirs}: {key.hex()} {signature.hex()}"
    assert 5 < sum(judged) < len(judged) - 50, f"{sum(judged)} are taken: these signatures show nothing"
    print(f"{sum(judged)} of {len(judged)} signatures taken, as by libsodium")


def main():
    package = javascript(sys.argv[1])
    check_signatures(package)
    asked = [example(), *cases(), *epochs(), *retired_keys(), *namespaces(), *files()]
    answers = {"python": [by_python(proof, committee) for _, proof, committee, _ in asked]}
    answers["javascript"] = by_javascript(package, asked)
    wrong = 0
    for language, said in answers.items():
        for (name, proof, _, holds), answer in zip(asked, said):
            expected = f"ok {formats.digest(bytes.fromhex(proof['transaction'])).hex()}" if holds else "no "
            if not answer.startswith(expected) or answer.endswith(" retired") != name.startswith("retired: "):
                wrong += 1
                print(f"{language}: {name}: {answer}")
        print(f"{language}: {len(said)} proofs, {sum(case[3] for case in asked)} of them right")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
