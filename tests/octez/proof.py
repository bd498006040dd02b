"""Reads the proof of a step: the part of the machine's tree that the step reads, with hashes for the rest.

The format is version 2 of Octez' Merkle proofs, for binary trees (merkle_proof_encoding.ml).
"""

import io

from tests.lib.harness import check

HASH_BYTES = 32
HEADER_BYTES = 1 + 2 + 2 * HASH_BYTES  # a tag, the version, and the hashes before and after the step


def revealed(proof):
    """Every value in the proof, by its path."""
    stream, values = io.BytesIO(proof[HEADER_BYTES:]), {}

    def number(size=1):
        return int.from_bytes(stream.read(size), "big")

    def read(path, is_inode):
        tag = number()
        if tag < 0x80:  # the number of keys, and two halves of them
            number(1 << tag % 4)
            read(path, True)
            read(path, True)
        elif tag < 0xc0:  # up to two keys
            for _ in range(tag % 4):
                read(f"{path}/{stream.read(number()).decode()}", False)
        elif tag < 0xc8 and not is_inode:
            values[path] = stream.read(number((1, 2, 3, 4)[tag % 4]))
        elif tag < (0xd0 if is_inode else 0xd8):
            stream.read(HASH_BYTES)
        elif tag < 0xe0:  # the number of keys, and the way down to the only half that has any
            number(1 << tag % 4)
            stream.read(number())
            read(path, True)

    read("", False)
    check(stream.read() == b"", f"bytes follow the proof's tree: {proof.hex()}")
    return values
