"""Keeps a signer's guard files small in an archive.

An empty cell has a checksum of its place, so 4 MB of a new file cannot be compressed. The archive has zeros for those
cells. A digest of each original proves that the restored file has every byte that the release wrote."""

import functools
import hashlib
import json

from tests.lib.harness import check

DIGESTS = "guard-digests.json"
CELL_BYTES, CLAIM_BYTES = 64, 48


@functools.cache
def empty_cell(place):
    claim = bytes(CLAIM_BYTES)
    checksum = hashlib.blake2b(claim + place.to_bytes(8, "little"), digest_size=32).digest()
    return claim + checksum[:CELL_BYTES - CLAIM_BYTES]


def cells(data):
    return ((place, data[place:place + CELL_BYTES]) for place in range(0, len(data), CELL_BYTES))


def thin(directory):
    digests = {}
    for path in sorted(directory.rglob("guard.*")):
        data = path.read_bytes()
        digests[str(path.relative_to(directory))] = hashlib.sha256(data).hexdigest()
        path.write_bytes(b"".join(bytes(CELL_BYTES) if cell == empty_cell(at) else cell for at, cell in cells(data)))
    if digests:
        (directory / DIGESTS).write_text(json.dumps(digests))


def restore(directory):
    if not (listing := directory / DIGESTS).exists():
        return
    zeros = bytes(CELL_BYTES)
    for name, digest in json.loads(listing.read_text()).items():
        path = directory / name
        data = b"".join(empty_cell(at) if cell == zeros else cell for at, cell in cells(path.read_bytes()))
        check(hashlib.sha256(data).hexdigest() == digest, f"{name} is not the file that the release wrote")
        path.write_bytes(data)
    listing.unlink()
