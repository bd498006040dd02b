"""Checks that a DSN network ordered a transaction, and where, trusting nobody but its committee.

    python3 verify_proof.py --committee committee.json [PROOF.json]        (- or nothing: from standard input)

Anybody may hand you the proof. The committee's file must come from somebody you trust. Each step rests on those before:

    committee     the first members' keys, and how much stake each has
    handovers     the last header of each epoch, with its certificate, names the next committee
    certificate   members with a quorum of the stake signed the digest of the last header
    headers       each one names the digest of the one before, so they signed the first one, too
    manifest      the first header names the root of a tree of pages: the digests of the pre-block's batches
    batch         each digest is the root of a tree of pages: the batch's transactions, one after the other

Handovers in committee.json.handovers, if that is there, count too: a committee proves nothing behind its known end,
by index or by timestamp. Before that end its old keys can still sign. So either enough of the signers' keys are still
in use, or headers must link the proof to the handover: its own, or those that --observer-url serves.

Formats: spec/formats.md. Exit code 0: one line says what is proven; 1: what does not hold; 2: wrong usage.
"""
import argparse
import copy
import functools
import hashlib
import http.client
import json
import pathlib
import re
import struct
import sys
import time
import urllib.request
from binascii import unhexlify
from typing import Any, Callable, Dict, Iterator, List, NamedTuple, Optional, Tuple, Union


class ProofError(ValueError):
    """Says what does not hold."""


def need(condition: bool, text: str) -> None:
    if not condition:
        raise ProofError(text)


def digest_of(data: bytes) -> bytes:
    return hashlib.blake2b(data, digest_size=32).digest()


def number(data: bytes) -> int:
    return int.from_bytes(data, "little")


# ---- Ed25519 (RFC 8032): is it signed? -------------------------------------------------------------------------------
# Points of the curve -x^2 + y^2 = 1 + D x^2 y^2 over the integers modulo P are kept as (X, Y, Z, T), where x = X / Z,
# y = Y / Z and x y = T / Z: so adding needs no division. Nothing here is secret, so it may take longer for some keys.

Point = Tuple[int, int, int, int]
P = 2**255 - 19
ORDER = 2**252 + 27742317777372353535851937790883648493  # how often BASE can be added before it is 0 again
D = -121665 * pow(121666, -1, P) % P


def add(a: Point, b: Point) -> Point:
    u, v = (a[1] - a[0]) * (b[1] - b[0]), (a[1] + a[0]) * (b[1] + b[0])
    t, z = 2 * D * a[3] * b[3], 2 * a[2] * b[2]
    return (v - u) * (z - t) % P, (z + t) * (v + u) % P, (z - t) * (z + t) % P, (v - u) * (v + u) % P


def multiply(times: int, point: Point) -> Point:
    result = (0, 1, 1, 0)
    while times:
        result = add(result, point) if times & 1 else result
        point, times = add(point, point), times >> 1
    return result


def encode(point: Point) -> bytes:
    """y, and in the highest bit whether x is odd."""
    x, y = (value * pow(point[2], -1, P) % P for value in point[:2])
    return (y | (x & 1) << 255).to_bytes(32, "little")


def decode(data: bytes) -> Point:
    y = number(data) & 2**255 - 1
    square = (y * y - 1) * pow(D * y * y + 1, -1, P) % P
    x = pow(square, (P + 3) // 8, P)
    x = x if x * x % P == square else x * pow(2, (P - 1) // 4, P) % P
    x = x if x & 1 == data[31] >> 7 else P - x
    need(x * x % P == square and encode((x, y, 1, 0)) == data, f"{data.hex()} is not a point of the curve")
    return x, y, 1, x * y % P


BASE = decode(b"\x58" + 31 * b"\x66")


def holds_by_hand(message: bytes, signature: bytes, key: bytes) -> bool:
    """R = S * BASE - k * A, byte for byte. All members use this very equation: under another one, honest readers could
    disagree about a signature."""
    r, s, a = signature[:32], number(signature[32:]), decode(key)
    k = number(hashlib.sha512(r + key + message).digest()) % ORDER
    return s < ORDER and encode(add(multiply(s, BASE), multiply(k, (-a[0], a[1], a[2], -a[3])))) == r


if __name__ == "dsn.proof":  # as a file alone, this needs nothing but Python
    from dsn.ed25519 import equation_holds
else:
    equation_holds = holds_by_hand

ORDER_8_Y = 2707385501144840649318225287225658788936804267575313519463743609750303402022
SMALL_ORDER_YS = (0, 1, P - 1, ORDER_8_Y, P - ORDER_8_Y)


def is_signed(message: bytes, signature: bytes, key: bytes) -> bool:
    """Of A and R, those that vanish when multiplied by 8 would fit too much: refused. So is a second spelling of y."""
    ys = (number(point) & 2**255 - 1 for point in (key, signature[:32]))
    return all(y < P and y not in SMALL_ORDER_YS for y in ys) and equation_holds(message, signature, key)


# ---- who signed it? --------------------------------------------------------------------------------------------------
def check_certificate(data: bytes, digest: bytes, committee: Dict[str, Any]) -> None:
    """count | signers, one byte each | count | signatures, 64 bytes each."""
    members, count = committee["authorities"], len(data) // 65
    need(len(data) == 2 + 65 * count and data[0] == data[1 + count] == count, "certificate: not of its format")
    signers = data[1 : 1 + count]
    need(list(signers) == sorted(set(signers)), "certificate: signers must ascend, so that each counts once")
    need(all(signer < len(members) for signer in signers), "certificate: a signer is not in the committee")
    total, stake = sum(member["stake"] for member in members), sum(members[signer]["stake"] for signer in signers)
    quorum = total - (total - 1) // 3  # any two quorums share more than the third that may lie
    need(stake >= quorum, f"certificate: signed by a stake of {stake}, expected at least {quorum}")
    for at, signer in enumerate(signers):
        signature, member = data[2 + count + 64 * at :][:64], members[signer]
        is_valid = is_signed(b"\x0a\x00\x01" + digest, signature, unhexlify(member["key"]))
        need(is_valid, f"certificate: the signature of {member['name']} is wrong")


# ---- what did they sign? ---------------------------------------------------------------------------------------------
def content(pages: Dict[bytes, bytes], root: bytes) -> Iterator[bytes]:
    """The bytes below a tree's root, page by page, from their beginning: who began elsewhere could take a part of a
    transaction for another one. A page is 0 | size | bytes, or 1 | size | (0 | digest of a page)..."""
    need(root in pages, f"pages: {root.hex()} is missing")
    page = pages[root]
    if page[0] == 0:
        yield page[5:]
    else:
        for at in range(6, len(page), 33):
            yield from content(pages, page[at : at + 32])


class Pieces:
    """Reads what comes in pieces, and asks for none that it does not need."""

    def __init__(self, pieces: Iterator[bytes], lack: str = "the pre-block has nothing at this batch and offset"):
        self.pieces, self.lack = pieces, lack
        self.data, self.at = bytearray(), 0

    def has(self, count: int) -> bool:
        while len(self.data) < self.at + count:
            if (piece := next(self.pieces, None)) is None:
                return False
            del self.data[: self.at]
            self.data += piece
            self.at = 0
        return True

    def take(self, count: int) -> bytes:
        need(self.has(count), self.lack)
        self.at += count
        return bytes(self.data[self.at - count : self.at])

    def take_vector(self) -> bytes:
        """length, seven bits in a byte, the lowest first, the highest bit set in all but the last | bytes."""
        length, shift, byte = 0, 0, 128
        while byte >= 128:
            need(shift < 28, "a length is too long")
            byte = self.take(1)[0]
            length, shift = length | (byte & 127) << shift, shift + 7
        return self.take(length)

    def take_transaction(self) -> bytes:
        need(self.take(1) == b"\x0a", "the batch has no transaction at this offset")
        return self.take_vector()


# ---- whose turn was it? ----------------------------------------------------------------------------------------------
# A header: version | epoch 1..9 | index 9..17 | previous 17..49 | .. | time 89..97 | payload 97..129 | batches 129..133 | ..
# Above namespace 0 it begins: version 2 | namespace | epoch 2..9

NAMESPACES_MAX = 32


def namespace_of(header: bytes) -> int:
    need(header[0] == 1 or header[0] == 2 and 0 < header[1] < NAMESPACES_MAX, "headers: of an unknown version or namespace")
    return header[1] if header[0] == 2 else 0


def epoch_of(header: bytes) -> int:
    return number(header[2:9] if namespace_of(header) else header[1:9])


def check_namespace(namespace: int) -> None:
    if type(namespace) is not int:
        raise TypeError(f"namespace: expected int, got {type(namespace).__name__}")
    if not 0 <= namespace < NAMESPACES_MAX:
        raise ValueError(f"namespace: expected 0 to {NAMESPACES_MAX - 1}, got {namespace}")


def root_of(body: bytes) -> bytes:
    """Of the tree of pages over at most 121 times 4000 bytes."""

    def page(kind: int, data: bytes) -> bytes:
        return digest_of(bytes([kind]) + len(data).to_bytes(4, "big") + data)

    leaves = [page(0, body[at : at + 4000]) for at in range(0, len(body), 4000)]
    return leaves[0] if len(leaves) == 1 else page(1, b"".join(b"\0" + leaf for leaf in leaves))


def committee_of(body: bytes) -> Dict[str, Any]:
    """.. | digest of the file 52..84 | network 84..116 | epoch 116..124 | count | (key 32 | network key 32 | stake 4)..."""
    members = [{"name": f"member {i + 1}", "key": body[at : at + 32].hex(), "stake": number(body[at + 64 : at + 68])}
               for i, at in enumerate(range(125, len(body), 68))]  # fmt: skip
    return {"network": body[84:116].hex(), "epoch": number(body[116:124]), "authorities": members}


def count_namespaces(file: bytes) -> int:
    try:
        count = json.loads(file)["namespaces"]
    except (ValueError, KeyError, TypeError, RecursionError):
        return 1
    return count if isinstance(count, int) else 1


def read_handovers(data: bytes) -> Iterator[Tuple[bytes, bytes, bytes, bytes]]:
    """Header, certificate, body and file of each. A handover is header | certificate | length | body | length | file. In a
    group, 255 | count | (header | certificate)... of other namespaces precedes it."""
    rest = Pieces(iter([data]), "handovers: one is cut")
    while rest.has(1):
        is_group = rest.data[rest.at] == 255
        others, heads = rest.take(2)[1] if is_group else 0, []
        need(not is_group or 0 < others < NAMESPACES_MAX, "handovers: a group has a wrong count")
        for _ in range(others + 1):
            header, count = rest.take(153), rest.take(1)
            heads.append((header, count + rest.take(1 + 65 * count[0])))
        body, file = rest.take_vector(), rest.take_vector()
        for header, certificate in heads:
            need(header[97:133] == root_of(body) + bytes(4) and body[52:84] == digest_of(file), "handovers: one is none")
            yield header, certificate, body, file


class Lineage:
    """The committees from the trusted one on, and the header that ended each but the last."""

    def __init__(self, first: Dict[str, Any], namespace: int = 0):
        self.namespace = namespace
        self.committees = [first]
        self.ends: List[bytes] = []  # empty where only the handover of another namespace is known
        self.bodies: List[bytes] = []
        self.has_namespace = [namespace == 0]  # for each committee

    def up_to(self, epoch: int) -> "Lineage":
        """A copy that ends with the committee of `epoch`, or with the newest one before it."""
        count, other = max(epoch - self.committees[0]["epoch"], 0), copy.copy(self)
        other.ends, other.bodies = self.ends[:count], self.bodies[:count]
        other.committees, other.has_namespace = self.committees[: count + 1], self.has_namespace[: count + 1]
        return other

    def signers(self, header: bytes) -> Dict[str, Any]:
        at, index = epoch_of(header) - self.committees[0]["epoch"], number(header[9:17])
        need(0 <= at < len(self.committees), "headers: of another epoch than the committee and its handovers")
        if namespace_of(header) != self.namespace:
            return self.committees[at]
        need(self.has_namespace[at], "headers: of an epoch without their namespace")
        timestamp, is_empty = number(header[89:97]), number(header[129:133]) == 0
        if at > 0 and self.ends[at - 1]:
            behind = index - number(self.ends[at - 1][9:17])
            need(behind > 1 or behind == 1 and header[17:49] == digest_of(self.ends[at - 1]), "headers: before their epoch began")
            need(is_empty or timestamp > number(self.ends[at - 1][89:97]), "headers: dated before their epoch began")
        if at < len(self.ends) and self.ends[at]:
            need(index < number(self.ends[at][9:17]) or header == self.ends[at], "headers: behind the end of their epoch")
            need(is_empty or timestamp < number(self.ends[at][89:97]), "headers: dated after the end of their epoch")
        return self.committees[at]

    def is_forgeable(self, certificate: bytes, committee: Dict[str, Any]) -> bool:
        """Its signers whose keys are in the newest committee are too few there to include an honest member."""
        keys = {committee["authorities"][signer]["key"] for signer in certificate[1 : 1 + certificate[0]]}
        members = self.committees[-1]["authorities"]
        current = sum(member["stake"] for member in members if member["key"] in keys)
        return bool(current <= (sum(member["stake"] for member in members) - 1) // 3)

    def add(self, handovers: bytes) -> None:
        """Retired keys can sign a handover of any namespace, so an epoch that had ended before this call gains none."""
        ended = len(self.ends)
        for header, certificate, body, file in read_handovers(handovers):
            at, is_own = epoch_of(header) - self.committees[0]["epoch"], namespace_of(header) == self.namespace
            if at < 0 or header in self.ends[at : at + 1]:
                continue
            old, new = self.signers(header), committee_of(body)
            is_new = at == len(self.ends)
            need(is_new or body == self.bodies[at] and not (is_own and self.ends[at]), "handovers: two ends of one epoch")
            if not is_new and (at < ended or not is_own):
                continue
            need((new["network"], new["epoch"]) == (old["network"], old["epoch"] + 1), "handovers: one does not follow")
            check_certificate(certificate, digest_of(header), old)
            if is_new:
                self.committees.append(new)
                self.bodies.append(body)
                self.has_namespace.append(self.has_namespace[-1] or self.namespace < count_namespaces(file))
                self.ends.append(b"")
            if is_own:
                self.ends[at] = header


class ProvenFields(NamedTuple):
    transaction: bytes
    hash: str
    preblock: int  # its index; there, the transaction is in this batch at this offset, both from 0
    batch: int
    offset: int
    timestamp: int  # of the pre-block, ms since 1970


class Proven(ProvenFields):
    """Unpacks to the six fields above."""

    retired: bool = False  # its epoch has ended and nothing links it to the handover


def check_link(header: bytes, end: bytes, fetch: Callable[[int], List[bytes]]) -> None:
    """Follows the hash chain from `header` to the handover `end`, one page at a time."""
    index, last = number(header[9:17]), number(end[9:17])
    while index < last:
        page = fetch(index)[: last - index]
        need(len(page) > 0, f"link: no headers after pre-block {index}, expected them up to the handover at {last}")
        for later in page:
            need(len(later) == 153 and later[17:49] == digest_of(header), f"link: pre-block {index + 1} does not follow {index}")
            header, index = later, index + 1
    need(header == end, "link: the headers do not lead to the known handover")


def read_headers(page: Any) -> List[bytes]:
    """Of an answer to GET /v1/preblocks."""

    def begin(item: Any) -> Tuple[int, int]:
        return (2, item["epoch"] << 8 | item["namespace"]) if item.get("namespace") else (1, item["epoch"])

    try:
        return [struct.pack("<BQQ32s32sQQ32sIIQQ", *begin(item), item["index"], unhexlify(item["previous"]),
                            unhexlify(item["leader"]), item["round"], item["timestamp"], unhexlify(item["payload"]),
                            item["batches"], item["transactions"], item["bytes"], item["delayed"])
                for item in page["items"]]  # fmt: skip
    except (AttributeError, KeyError, TypeError, struct.error) as error:
        raise ValueError(f"no headers that link the proof to the handover of its epoch: {error!r}") from error


# ---- files -----------------------------------------------------------------------------------------------------------
Document = Union[Dict[str, Any], bytes]  # parsed, or the bytes of its file


def parse(document: Document, name: str) -> Any:
    """A file may be UTF-8 or UTF-16, and have a byte order mark."""
    try:
        return json.loads(document) if isinstance(document, (bytes, bytearray)) else document
    except (ValueError, RecursionError) as error:
        raise ProofError(f"{name}: not JSON: {error}") from error


def unhex(text: str) -> bytes:
    return unhexlify(text[2:] if text[:2] in ("0x", "0X") else text)


def read_committee(document: Document) -> Dict[str, Any]:
    committee = parse(document, "committee")
    try:
        numbers = [("epoch", committee["epoch"])] + [("stake", member["stake"]) for member in committee["authorities"]]
        keys = [member["key"] for member in committee["authorities"]]
    except (KeyError, TypeError) as error:
        raise ProofError(f"committee: expected the content of committee.json: {error!r}") from error
    for name, value in numbers:
        is_count = type(value) in (int, float) and value >= 0 and value % 1 == 0
        need(is_count, f"committee: {name}: expected an integer from 0, got {value!r}")
    for key in keys:
        is_hex = isinstance(key, str) and re.fullmatch("(0[xX])?[0-9a-fA-F]{64}", key) is not None
        need(is_hex, f"committee: key: expected 64 hex digits, got {key!r}")
    members = [dict(member, key=unhex(member["key"]).hex()) for member in committee["authorities"]]
    network = str(committee.get("network")).lower().removeprefix("0x")
    return dict(committee, network=network, epoch=int(committee["epoch"]), authorities=members)


# ---- the proof -------------------------------------------------------------------------------------------------------
def verify_proof(proof: Document, committee: Document, known: bytes = b"", *, strict: bool = False, namespace: int = 0,
                 trust_retired_keys: bool = False, fetch: Optional[Callable[[int], List[bytes]]] = None) -> Proven:  # fmt: skip
    """`proof` as an observer gives it, `committee` as in the first committee.json, `known` as in
    committee.json.handovers. A ProofError says what does not hold.

    A proof that retired keys could have forged must be linked to the handover: by its own headers, or by those that
    `fetch` returns after a given index. `trust_retired_keys` waives that; `strict` asks it for every ended epoch."""
    check_namespace(namespace)
    lineage, fields = Lineage(read_committee(committee), namespace), parse(proof, "proof")
    lineage.add(known)
    return verify_with(fields, lineage, strict, trust_retired_keys, fetch)


def verify_with(fields: Any, lineage: Lineage, strict: bool, trust_retired_keys: bool,
                fetch: Optional[Callable[[int], List[bytes]]]) -> Proven:  # fmt: skip
    """verify_proof() for a parsed proof. Adds its handovers to `lineage`."""
    namespace = lineage.namespace
    try:
        batch, offset, transaction = fields["batch"], fields["offset"], unhex(fields["transaction"])
        headers, certificate = [unhex(header) for header in fields["headers"]], unhex(fields["certificate"])
        pages = {digest_of(page): page for page in map(unhex, fields["pages"])}
        handovers = unhex(fields.get("handovers", ""))
    except (KeyError, TypeError, ValueError) as error:
        raise ProofError(f"not a proof: {error!r}") from error
    need(type(batch) is type(offset) is int and min(batch, offset) >= 0, "batch, offset: expected integers from 0, without quotes or a point")
    need(len(headers) > 0 and all(len(header) == 153 for header in headers), "headers: expected 153 bytes each")
    for theirs in map(namespace_of, headers):
        need(theirs == namespace, f"headers: of namespace {theirs}; expected namespace {namespace}")

    for before, header in zip(headers, headers[1:]):
        follows = header[17:49] == digest_of(before) and number(header[9:17]) == number(before[9:17]) + 1
        need(follows, f"headers: pre-block {number(header[9:17])} does not follow {number(before[9:17])}")
    need("next_epoch" not in fields, "handovers: only a page of them; ask again with next_epoch as known_epoch")
    lineage.add(handovers)
    signers = [lineage.signers(header) for header in headers][-1]  # each header must lie within its epoch
    check_certificate(certificate, digest_of(headers[-1]), signers)

    need(number(headers[0][129:133]) > 0, "headers: the first has no batches")  # a handover's payload is no manifest
    manifest = Pieces(content(pages, headers[0][97:129]))
    transactions = Pieces(content(pages, [manifest.take(32) for _ in range(batch + 1)][batch]))
    found = [transactions.take_transaction() for _ in range(offset + 1)][offset]
    need(found == transaction, "another transaction is at this batch and offset")
    index, timestamp = number(headers[0][9:17]), number(headers[0][89:97])
    proven = Proven(transaction, digest_of(transaction).hex(), index, batch, offset, timestamp)
    proven.retired = signers is not lineage.committees[-1] and headers[-1] not in lineage.ends
    if proven.retired and (strict or not trust_retired_keys and lineage.is_forgeable(certificate, signers)):
        end = lineage.ends[epoch_of(headers[-1]) - lineage.committees[0]["epoch"]]
        need(end != b"", f"a retired committee signed it, and no known handover of namespace {namespace} ends its epoch")
        if fetch is None:
            waiver = "" if strict else "; if you saved it before the handover, set trust_retired_keys (--trust-retired-keys)"
            raise ProofError("a retired committee signed it, and its headers do not reach the handover; "
                             f"use Network.verify (--observer-url), or get the proof with ?linked=1{waiver}")  # fmt: skip
        check_link(headers[-1], end, fetch)
        proven.retired = False
    return proven


def fetch_headers(url: str, after: int) -> List[bytes]:
    try:
        with urllib.request.urlopen(f"{url.rstrip('/')}/v1/preblocks?limit=100&after={after}", timeout=30) as answer:
            return read_headers(json.loads(answer.read(1 << 20)))
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise ProofError(f"link: {url}: {error}") from error


def main() -> int:
    parser = argparse.ArgumentParser(description="Checks that a DSN network ordered a transaction.",
                                     usage="%(prog)s --committee committee.json [OPTIONS] [PROOF.json]")  # fmt: skip
    parser.add_argument("--committee", required=True, metavar="committee.json", help="from somebody you trust")
    parser.add_argument("--namespace", type=int, default=0, metavar="N", help="that the proof must belong to; default: 0")
    parser.add_argument("--strict", action="store_true", help="every proof of an ended epoch must be linked to the handover")
    parser.add_argument("--trust-retired-keys", action="store_true", help="for a proof that you saved before they were retired")
    parser.add_argument("--observer-url", metavar="URL", help="where to fetch the headers that link a proof to the handover")
    parser.add_argument("proof", nargs="?", default="-", metavar="PROOF.json", help="-: standard input")
    arguments = parser.parse_args()
    try:
        check_namespace(arguments.namespace)
        committee = read_committee(pathlib.Path(arguments.committee).read_bytes())
        beside = pathlib.Path(arguments.committee + ".handovers")
        known = beside.read_bytes() if beside.exists() else b""
        proof = sys.stdin.buffer.read() if arguments.proof == "-" else pathlib.Path(arguments.proof).read_bytes()
    except (OSError, ValueError) as error:
        parser.error(str(error))
    fetch = functools.partial(fetch_headers, arguments.observer_url) if arguments.observer_url else None
    try:
        proven = verify_proof(proof, committee, known, strict=arguments.strict, namespace=arguments.namespace,
                              trust_retired_keys=arguments.trust_retired_keys, fetch=fetch)  # fmt: skip
    except (ValueError, RecursionError) as error:
        print(f"not proven: {error}", file=sys.stderr)
        return 1
    except (KeyError, TypeError) as error:
        parser.error(f"{arguments.committee} is not a committee's file: {error!r}")
    _, name, index, batch, offset, timestamp = proven
    remark = "; signed by a retired committee" if proven.retired else ""
    when = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(timestamp // 1000))
    print(f"transaction {name} is in pre-block {index} of {when}, batch {batch}, offset {offset}{remark}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
