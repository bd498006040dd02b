#!/usr/bin/env python3
"""A second implementation of the formats, written from docs/spec/ and nothing else, in another language
and with another hash and signature library: it makes the page's examples anew and compares. What it can not
make from the text of the page, the page does not say.

usage: second_reading.py FOLDER...
"""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.formats import digest, examples, page_tree, public_key, sign, uint, uleb, vec

SEEDS = [bytes([1 + i]) * 32 for i in range(4)]
NETWORK_SEEDS = [bytes([0x81 + i]) * 32 for i in range(4)]
CREATED = 1700000000000


def build():
    """The examples, by label."""
    out = {}
    keys = [public_key(seed) + public_key(network) for seed, network in zip(SEEDS, NETWORK_SEEDS)]
    for i, key in enumerate(keys):
        out[f"member {i}: key | network key"] = key
    record = bytes(range(32)) + uint(0, 8) + vec([key + uint(1, 4) for key in keys])
    committee = digest(record)
    genesis = [digest(committee, uint(a, 2)) for a in range(4)]
    out["record: network | epoch | 04 | 4 x (key | network key | stake)"] = record
    out["committee digest"] = committee
    for a in range(4):
        out[f"genesis digest of member {a}"] = genesis[a]

    batch = b"".join(b"\x0a" + uleb(len(t)) + t for t in (b"hello", b"world!"))
    batch += b"\x75" + uint(0, 4) + b"\x79" + uint(1, 8)
    pages, batch_digest = page_tree(batch)
    out['batch of "hello" and "world!": twice 0a | length | bytes, then 75 | author | 79 | number'] = batch
    out["its only page: 00 | size u32 BE | content"] = pages[0]
    out["batch digest: BLAKE2b-256 of that page"] = batch_digest
    pages, root = page_tree(bytes(i % 256 for i in range(5000)))
    out["page 1, content, 4005 bytes, the first 16:"] = pages[0][:16]
    out["page 3, hashes, 71 bytes:"] = pages[2]
    out["root"] = root

    payload = [batch_digest + uint(0, 4) + uint(1, 8)]
    header = uint(0, 2) + uint(1, 8) + uint(0, 8) + uint(CREATED, 8) + vec(payload) + vec([]) + vec(sorted(genesis))
    header_digest = digest(header)
    path = [bytes(32), digest(bytes(64))]
    votes_root = digest(uint(1, 8) + digest(digest(header_digest + path[0]) + path[1]))
    signatures = [sign(SEEDS[0], 6, header_digest)] + [sign(seed, 7, votes_root) for seed in SEEDS[1:3]]
    paths = uint(2, 1) + vec([b"".join(path)]) + bytes([0, 1, 1])
    quorum = vec([b"\0", b"\1", b"\2"]) + vec(signatures)
    vertex = uint(1, 8) + uint(0, 2) + header_digest
    vote = uint(1, 8) + uint(1, 2) + vec([uint(0, 2) + header_digest]) + signatures[1]
    out["header of member 0, round 1, with the batch above"] = header
    out["header digest"] = header_digest
    out["the author's signature"] = signatures[0]
    out["digest of round | root of the tree over this header digest and three times zeros"] = votes_root
    out["vote list of member 1: round | voter | 01 | author | header digest | signature"] = vote
    out["paths; member 0 signed the header: 02 | 01 | 2 x digest | 00 01 01"] = paths
    out["quorum of members 0, 1, 2: 03 | 00 01 02 | 03 | 3 x signature"] = quorum

    manifest = page_tree(batch_digest)[1]
    preblock = b"\1" + uint(0, 8) + uint(1, 8) + committee + header_digest + uint(1, 8) + uint(CREATED, 8) + manifest
    preblock += uint(1, 4) + uint(2, 4) + uint(len(batch), 8) + uint(0, 8)
    preblock_digest = digest(preblock)
    attestations = [sign(seed, 10, preblock_digest) for seed in SEEDS[:3]]
    certificate = vec([b"\0", b"\1", b"\2"]) + vec(attestations)
    out["manifest root: page tree over the batch digest"] = manifest
    out["pre-block 1"] = preblock
    out["its digest"] = [digest(p) for p in pages] + [preblock_digest]
    out["its certificate, signed over 0a 00 01 | digest"] = certificate

    ordering = b"\3" + uint(1, 8) + committee + uint(CREATED, 8) + uint(0b1110, 16) + uint(0, 16) + uint(0, 16)
    ordering += uint(1, 4) + uint(1, 4) + vertex + vec([batch_digest + uint(0, 4) + uint(1, 8)]) + vec([])
    out["ordering record 1: the header above, and the slots of the others skipped"] = ordering
    out["its digest, `previous` of record 2"] = digest(ordering)
    stored = preblock + vertex + vec([vertex + uint(1, 4)])
    stored += vec([batch_digest + uint(len(batch), 4) + uint(2, 4)])
    out["pre-block record 1"] = stored

    def frame(body):
        return uint(len(body), 4) + body

    nonce = uint(0x1122334455667788, 8)
    attestation = uint(1, 8) + preblock_digest + uint(0, 2) + attestations[0]
    out["HELLO of member 2 on its control link, nonce 1122334455667788"] = frame(
        bytes([66]) + uint(2, 2) + committee + uint(2, 2) + b"\0" + nonce
    )
    out["HELLO_ACK, the answer"] = frame(bytes([67]) + nonce)
    out["VOTES"] = frame(bytes([2]) + vote)
    out["ATTESTATION of member 0 for pre-block 1"] = frame(bytes([4]) + attestation)
    out["WANT, one certificate"] = frame(bytes([5]) + vec([vertex]))
    out["WANT_RANGE after round 8"] = frame(bytes([6]) + uint(8, 8))
    out["WANT_HEADER"] = frame(bytes([7]) + vertex)
    out["POSITION: quorum round 9, anchor round 7, certified index 3"] = frame(
        bytes([8]) + uint(9, 8) + uint(7, 8) + uint(3, 8) + b"\0"
    )
    out["WANT_PREBLOCK_CERTIFICATE above index 3"] = frame(bytes([10]) + uint(3, 8))
    out["REJOIN_QUERY"] = frame(bytes([11]) + nonce)
    out["BATCH_ACK"] = frame(bytes([13]) + batch_digest)
    out["BATCH, on its author's bulk stream"] = frame(bytes([32]) + b"\0" + batch)
    out["WANT_BATCH"] = frame(bytes([33]) + batch_digest)
    long_frames = {
        "HEADER": bytes([1]) + header + signatures[0],
        "CERTIFICATES, one, complete": bytes([3, 1]) + vec([header + quorum + paths]),
        "PREBLOCK_CERTIFICATE": bytes([9]) + preblock + certificate,
        "REJOIN_ANSWER to nonce 1122334455667788": bytes([12]) + nonce + vec([header + quorum + paths]),
    }
    for label, body in long_frames.items():
        whole = frame(body)
        out[f"{label} ({len(whole)} bytes, the first 48)"] = whole[:48]

    body = b"\1" + committee + public_key(SEEDS[3]) + uint(7, 8) + uint(CREATED + 30000, 8) + uleb(5) + b"hello"
    out["envelope of member 3's key, nonce 7, expiry 1700000030000, payload \"hello\""] = body + sign(
        SEEDS[3], 14, digest(body)
    )
    out["envelope digest"] = digest(body)

    checkpoint = b"\2" + uint(0, 8) + uint(100, 8) + digest(b"record") + preblock
    signature = uint(100, 8) + digest(checkpoint) + uint(0, 2) + sign(SEEDS[0], 11, digest(checkpoint))
    out['checkpoint at ordering record 100, whose bytes are "record" here'] = checkpoint
    out["its digest"].append(digest(checkpoint))
    out["CHECKPOINT_SIGNATURE of member 0"] = frame(bytes([14]) + signature)
    out["WANT_CHECKPOINT above ordering record 7"] = frame(bytes([16]) + uint(7, 8))
    out["WANT_RECORDS from 100 downward"] = frame(bytes([17]) + uint(100, 8) + uint(0, 4))
    out["RECORD 100, whole, the last of the answer"] = frame(
        bytes([18]) + uint(100, 8) + uint(0, 4) + uint(6, 4) + b"\1record"
    )

    leaders = [int.from_bytes(digest(committee, uint(r, 8))[:8], "little") % 4 for r in range(1, 17)]
    out["leaders of rounds 1 to 16, nobody excluded: " + " ".join(map(str, leaders))] = b""
    return out


def main():
    if len(sys.argv) < 2:
        print(__doc__, file=sys.stderr)
        return 2
    page = examples(sys.argv[1:])
    wrong = 0
    made = build()
    for label, value in made.items():
        values = value if isinstance(value, list) else [value]
        if page.get(label) != values:
            wrong += 1
            print(f"{label}:\n  the page  {[v.hex() for v in page.get(label, [])]}\n  here      {[v.hex() for v in values]}")
    print(f"second_reading: {len(made)} examples made anew, {wrong} differ")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
