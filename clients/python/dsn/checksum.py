"""The checksum in the case of an Ethereum address's letters (EIP-55)."""

from __future__ import annotations

import re

PROBLEM = "expected an address with a valid checksum (EIP-55); a digit may be mistyped"


def is_mistyped(address: str) -> bool:
    """An address whose letters have one case has no checksum."""
    if not re.fullmatch("0x(?=.*[a-f])(?=.*[A-F])[0-9a-fA-F]{40}", address):
        return False
    from Crypto.Hash import keccak

    lower = address[2:].lower()
    digest = keccak.new(digest_bits=256, data=lower.encode()).hexdigest()
    return address[2:] != "".join(digit.upper() if digest[i] >= "8" else digit for i, digit in enumerate(lower))
