"""Keys, statements and evidence for the tests of the bond contract, made without the C code."""

import struct

from tests.lib import formats

HEADER_BYTES = 153
BURN = "tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU"
TEZ = 1_000_000


def header(variant, index=7, epoch=0, namespace=0):
    start = b"\2" + bytes([namespace]) + epoch.to_bytes(7, "little") if namespace else struct.pack("<BQ", 1, epoch)
    return (start + struct.pack("<QB", index, variant)).ljust(HEADER_BYTES, b"\0")


def receipt(network, namespace=0, transaction=1, batch=1, level=3, index=7, position=0, offset=0):
    chain = formats.digest(network + bytes([namespace])) if namespace else network
    return chain + struct.pack("<31xB31xBBQII", transaction, batch, level, index, position, offset)


def pairs(network):
    """(namespace, first, second, the contract's refusal or None)"""
    def of(**fields):
        return receipt(network, **fields)

    none, foreign = "no conflict", "another network"
    return [
        (0, header(1), header(2), None),
        (3, header(1, namespace=3), header(2, namespace=3), None),
        (0, header(1), header(1), none),
        (0, header(1), header(2, index=7 + 2**56), none),
        (0, header(1), header(2, epoch=1), none),
        (0, header(1, epoch=3), header(2, namespace=3), none),
        (3, header(1, namespace=3), header(2, namespace=4), none),
        (0, header(1) + b"\0", header(2) + b"\0", none),
        (0, header(1), header(2)[:113], none),
        (0, of(), of(batch=2), None),
        (0, of(), of(offset=1), None),
        (0, of(), of(transaction=2), None),
        (0, of(), of(position=1), None),
        (0, of(), of(index=7 + 1024), None),
        (255, of(namespace=255), of(namespace=255, batch=2), None),
        (0, of(), of(), none),
        (0, of(), of(index=7 + 1025), none),
        (0, of(), of(batch=2, index=8), none),
        (0, of(), of(position=2**24, offset=2**24), none),
        (0, of(), of(level=2, index=0), none),
        (0, of(level=1, index=0), of(level=1, index=0, batch=2), none),
        (0, of(), of(namespace=1, batch=2), foreign),
        (2, of(namespace=1), of(namespace=1, batch=2), foreign),
        (0, receipt(bytes(32)), receipt(bytes(32), batch=2), foreign),
    ]


class Key:
    def __init__(self, seed):
        self.seed, self.public = seed, formats.public_key(seed).hex()

    @classmethod
    def read(cls, path):
        return cls(bytes.fromhex(path.read_text()))

    def sign(self, statement, scope=None):
        scope = scope or (10 if len(statement) == HEADER_BYTES else 16)
        return formats.sign(self.seed, scope, formats.digest(statement)).hex()

    def evidence(self, first, second, namespace=0):
        return {"version": 1, "key": self.public, "namespace": namespace,
                "statements": [{"bytes": each.hex(), "signature": self.sign(each)} for each in (first, second)]}


def argument(evidence):
    """Of the entrypoint `slash`."""
    statements = " ".join(f"0x{each['bytes']} 0x{each['signature']}" for each in evidence["statements"])
    return f"Pair 0x{evidence['key']} {evidence['namespace']} {statements}"
