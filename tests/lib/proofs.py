"""Proofs made here, with keys made here, and every way of spoiling a proof.

The formats come from formats.py, which follows the protocol's page and shares no line with what is
tested. `spoilt` takes any proof, also one of a real network: each change alone must make it worthless.
"""

import copy

from tests.lib import formats

HEADER_FIELDS = {"version": 0, "epoch": 1, "index": 9, "previous": 17, "leader": 49, "round": 81, "timestamp": 89,
                 "payload": 97, "batches": 129, "transactions": 133, "bytes": 137, "delayed": 145}
PAGE_BYTES = 4000
START_MS = 1700000000000  # a pre-block's timestamp is this plus its index


def entry(transaction):
    """As it stands in a batch."""
    return b"\x0a" + formats.uleb(len(transaction)) + transaction


class Network:
    """Members with these stakes, and the pre-blocks that they would certify."""

    def __init__(self, *stakes, epoch=0, namespace=0):
        self.version = bytes([2, namespace]) if namespace else b"\1"
        self.seeds = [bytes([1 + i, epoch]) * 16 for i in range(len(stakes))]
        self.committee = {"network": bytes(range(32)).hex(), "epoch": epoch, "authorities": [
            {"name": f"node-{i + 1}", "key": formats.public_key(seed).hex(), "stake": stake}
            for i, (seed, stake) in enumerate(zip(self.seeds, stakes))]}

    def certify(self, header, signers, sign=formats.sign, scope=10):
        signatures = [sign(self.seeds[i], scope, formats.digest(header)) for i in signers]
        return formats.vec([bytes([i]) for i in signers]) + formats.vec(signatures)

    def header(self, index, previous, payload, batches, timestamp=None):
        return (self.version + formats.uint(self.committee["epoch"], 9 - len(self.version))
                + formats.uint(index, 8) + previous + bytes(32)
                + formats.uint(index + 2, 8) + formats.uint(timestamp or START_MS + index, 8) + payload
                + formats.uint(batches, 24))

    def hand_over(self, heirs, index, signers=(0, 1, 2), batches=0, previous=bytes(32)):
        """As hex."""
        file, to = b'{"namespaces": 3}', heirs.committee
        members = [2 * bytes.fromhex(member["key"]) + formats.uint(member["stake"], 4) for member in to["authorities"]]
        body = bytes(52) + formats.digest(file) + bytes.fromhex(to["network"]) + formats.uint(to["epoch"], 8) + formats.vec(members)
        header = self.header(index, previous, formats.page_tree(body)[1], batches)
        return (header + self.certify(header, signers) + b"".join(formats.uleb(len(part)) + part for part in (body, file))).hex()

    def prove(self, batches, batch, offset, signers, later=0, is_handover=False, timestamp=None, **options):
        """That the transaction is there, in a pre-block whose certificate is that of the one `later` behind it."""
        contents = [b"".join(map(entry, transactions)) + b"\x75" + formats.uint(0, 4) + b"\x79" + formats.uint(i + 1, 8)
                    for i, transactions in enumerate(batches)]
        trees = [formats.page_tree(content) for content in contents]
        manifest = formats.page_tree(b"".join(root for _, root in trees))
        headers, previous = [], bytes(32)
        for i in range(later + 1):
            headers.append(self.header(7 + i, previous, manifest[1] if i == 0 else bytes(32), 0 if is_handover else len(batches),
                                       timestamp if i == 0 else None))
            previous = formats.digest(headers[-1])
        end = sum(len(entry(transaction)) for transaction in batches[batch][: offset + 1])
        pages = needed(manifest[0], 32 * (batch + 1)) + needed(trees[batch][0], end)
        return {"transaction": batches[batch][offset].hex(), "batch": batch, "offset": offset,
                "headers": [header.hex() for header in headers],
                "certificate": self.certify(headers[-1], signers, **options).hex(), "pages": [page.hex() for page in pages]}


def needed(pages, end):
    """To read so many bytes from the beginning: those pages, and all hash pages (the trees here have one level of them)."""
    return [page for i, page in enumerate(pages) if page[0] == 1 or i * PAGE_BYTES < end]


# ---- signatures that some verifiers take -----------------------------------------------------------------------------


def torsion():
    """A point of order 8."""
    y = 2
    while True:
        try:
            point = formats.multiply(formats.L, (formats.recover_x(y, 0), y))
        except AssertionError:  # no such point
            point = (0, 1)
        if formats.multiply(4, point) != (0, 1):
            return point
        y += 1


def signed_with(seed, message, r, key_torsion=(0, 1), r_torsion=(0, 1)):
    """(key, signature), with something of small order added to the key or to R."""
    scalar = formats.expand(seed)[0]
    key = formats.pack(formats.add(formats.multiply(scalar, formats.BASE), key_torsion))
    point = formats.pack(formats.add(formats.multiply(r, formats.BASE), r_torsion))
    s = (r + formats.hash_scalar(point, key, message) * scalar) % formats.L
    return key, point + formats.uint(s, 32)


def sign_with_cofactor(seed, scope, digest):
    """Right only for who multiplies the equation by 8."""
    return signed_with(seed, bytes([scope, 0, 1]) + digest, 4711, r_torsion=torsion())[1]


def sign_without_r(seed, scope, digest):
    """R is the neutral point."""
    return signed_with(seed, bytes([scope, 0, 1]) + digest, 0)[1]


# ---- every way of spoiling -------------------------------------------------------------------------------------------


def flipped(text, at):
    """Hex, with one bit of byte `at` changed."""
    data = bytearray.fromhex(text)
    data[at] ^= 1
    return data.hex()


class Spoiler:
    """Copies of a proof and its committee, each with one thing changed."""

    def __init__(self, proof, committee):
        self.proof, self.committee = proof, committee

    def change(self, name, *path_and_value):
        *path, last, value = path_and_value
        proof = copy.deepcopy(self.proof)
        place = proof
        for step in path:
            place = place[step]
        place[last] = value
        return name, proof, self.committee

    def without(self, field):
        return f"no {field}", {key: value for key, value in self.proof.items() if key != field}, self.committee

    def headers(self):
        headers = self.proof["headers"]
        for i, header in enumerate(headers):
            for field, at in HEADER_FIELDS.items():
                yield self.change(f"header {i}: {field}", "headers", i, flipped(header, at))
            yield self.change(f"header {i}: cut", "headers", i, header[:-2])
            yield self.change(f"header {i}: longer", "headers", i, header + "00")
            yield self.change(f"header {i}: missing", "headers", headers[:i] + headers[i + 1 :])
            yield self.change(f"header {i}: twice", "headers", headers[:i] + [header] + headers[i:])
        if len(headers) > 1:
            yield self.change("headers: turned around", "headers", headers[::-1])

    def certificates(self):
        data = bytes.fromhex(self.proof["certificate"])
        count = data[0]
        signers = list(data[1 : 1 + count])
        signatures = [data[2 + count + 64 * i :][:64] for i in range(count)]

        def made(name, signers, signatures):
            value = formats.vec([bytes([i]) for i in signers]) + formats.vec(signatures)
            return self.change(f"certificate: {name}", "certificate", value.hex())

        stakes = [member["stake"] for member in self.committee["authorities"]]
        quorum = sum(stakes) - (sum(stakes) - 1) // 3
        fewer = count
        while sum(stakes[i] for i in signers[:fewer]) >= quorum:
            fewer -= 1
        twice = [signers[0], *signers[:fewer]]
        while sum(stakes[i] for i in twice) < quorum:
            twice.insert(0, signers[0])
        yield made("too little stake", signers[:fewer], signatures[:fewer])
        yield made("a signer twice", twice, [signatures[0]] * (len(twice) - fewer) + signatures[:fewer])
        yield made("turned around", signers[::-1], signatures[::-1])
        yield made("signatures exchanged", signers, signatures[1:] + signatures[:1])
        yield made("a stranger", signers[:-1] + [len(stakes)], signatures)
        yield made("one signature short", signers, signatures[:-1])
        yield made("one signature over", signers, signatures + signatures[:1])
        yield made("empty", [], [])
        s = int.from_bytes(signatures[0][32:], "little") + formats.L
        yield made("S not reduced", signers, [signatures[0][:32] + formats.uint(s, 32)] + signatures[1:])
        for at in [0, 1, count, count + 1, *range(count + 2, len(data), 32)]:
            yield self.change(f"certificate: byte {at}", "certificate", flipped(data.hex(), at))
        yield self.change("certificate: no bytes", "certificate", "")
        yield self.change("certificate: longer", "certificate", data.hex() + "00")

    def pages(self):
        pages = self.proof["pages"]
        for i, page in enumerate(pages):
            for at in (0, 4, 5, len(page) // 2 - 1):
                yield self.change(f"page {i}: byte {at}", "pages", i, flipped(page, at))
            yield self.change(f"page {i}: missing", "pages", pages[:i] + pages[i + 1 :])

    def places(self):
        for field in ("batch", "offset"):
            here = self.proof[field]
            for value in (here + 1, here - 1, here + 2**20, -1 - here, str(here), here + 0.5, None, [here]):
                yield self.change(f"{field}: {value!r}", field, value)

    def transactions(self):
        text = self.proof["transaction"]
        for name, value in (("first byte", flipped(text, 0)), ("last byte", flipped(text, -1)), ("longer", text + "00"),
                            ("shorter", text[:-2]), ("half a byte", text[:-1]), ("no hex", "zz" + text[2:]), ("a number", 7)):
            yield self.change(f"transaction: {name}", "transaction", value)

    def committees(self):
        signer = bytes.fromhex(self.proof["certificate"])[1]
        for name, change in (("another key", lambda c: c["authorities"][signer].update(
                                 key=formats.public_key(b"another" + bytes(25)).hex())),
                             ("another member with more stake", lambda c: c["authorities"].append(
                                 {"name": "whale", "key": "00" * 32, "stake": 10**6})),
                             ("another epoch", lambda c: c.update(epoch=c["epoch"] + 1))):
            committee = copy.deepcopy(self.committee)
            change(committee)
            yield f"committee: {name}", self.proof, committee


def spoilt(proof, committee):
    """(what was changed, proof, committee), of which none may be taken."""
    spoiler = Spoiler(proof, committee)
    for field in ("transaction", "batch", "offset", "headers", "certificate", "pages"):
        yield spoiler.without(field)
        yield spoiler.change(f"{field}: null", field, None)
    for part in (spoiler.headers, spoiler.certificates, spoiler.pages, spoiler.places, spoiler.transactions, spoiler.committees):
        yield from part()


def behind(proof, committee):
    """As if the end of a batch, which names its author, were empty transactions; `proof` is of the last one."""
    for offset in range(proof["offset"] + 1, proof["offset"] + 5):
        yield f"empty, at offset {offset}", dict(proof, transaction="", offset=offset), committee


def hidden(proof, committee, inner):
    """As if the bytes `inner` inside the proven transaction were one of their own."""
    for offset in range(proof["offset"] + 3):
        changed = dict(proof, transaction=inner.hex(), offset=offset)
        yield f"hidden, at offset {offset}", changed, committee
