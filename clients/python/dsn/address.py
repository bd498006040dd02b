"""Addresses as text, and as the 22 bytes by which a rollup stores an account. docs/spec/formats.md#wallet-calls."""

from __future__ import annotations

import hashlib
import re

from dsn.checksum import PROBLEM, is_mistyped

ALPHABET = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
TEXT_MAX = 128  # the longest is an edsk key with its public half
# By the account's kind: tz1 to tz5, tz7 and tza.
ACCOUNT_PREFIXES = {kind: bytes.fromhex(prefix) for kind, prefix in {
    0: "06a19f", 1: "06a1a1", 2: "06a1a4", 3: "06a1a6", 4: "06a1a9", 7: "06a1ae", 255: "06a1f1"}.items()}
CONTRACT_PREFIX = bytes.fromhex("025a79")
ROLLUP_PREFIX = bytes.fromhex("067c75")
ETHEREUM_TAG = b"\xff\x00"


def checksum(data: bytes) -> bytes:
    return hashlib.sha256(hashlib.sha256(data).digest()).digest()[:4]


def base58_encode(prefix: bytes, payload: bytes) -> str:
    """Base58check. No prefix of Tezos begins with a zero byte."""
    number, text = int.from_bytes(prefix + payload + checksum(prefix + payload), "big"), ""
    while number:
        number, digit = divmod(number, 58)
        text = ALPHABET[digit] + text
    return text


def base58_decode(text: str, prefix: bytes, size: int) -> bytes | None:
    """The payload; None if the text has another prefix, size or checksum."""
    if len(text) > TEXT_MAX or not set(text) <= set(ALPHABET):
        return None
    number = 0
    for letter in text:
        number = 58 * number + ALPHABET.index(letter)
    payload = (number >> 32 & (1 << 8 * size) - 1).to_bytes(size, "big")
    return payload if base58_encode(prefix, payload) == text else None


def address_problem(text: str) -> str:
    """Why address_bytes() refuses it."""
    if text.startswith("0x"):
        return PROBLEM if is_mistyped(text) else "expected an address with 40 hex digits after 0x"
    if text.startswith("sr1"):
        return "expected an address of an account or contract, not of a rollup"
    if not text.startswith(("tz", "KT1")):
        return "expected an address: tz, KT1 or 0x"
    if len(text) != 36:
        return "expected an address of 36 characters"
    return "expected an address with a valid checksum; a character may be mistyped"


def address_bytes(address: str) -> bytes:
    """The 22 bytes of a tz, KT1 or 0x address. A state path has them in hex."""
    if re.fullmatch("0x[0-9a-fA-F]{40}", address) and not is_mistyped(address):
        return ETHEREUM_TAG + bytes.fromhex(address[2:])
    for kind, prefix in ACCOUNT_PREFIXES.items():
        if key_hash := base58_decode(address, prefix, 20):
            return bytes([0, kind]) + key_hash
    if contract := base58_decode(address, CONTRACT_PREFIX, 20):
        return b"\x01" + contract + b"\x00"
    shown = repr(address) if len(address) <= 44 else "a longer text"  # which could be a secret key
    raise ValueError(f"address: {address_problem(address)}, got {shown}")


def address_text(data: bytes) -> str:
    """The inverse of address_bytes(). An Ethereum address is in lower case."""
    if len(data) == 22:
        if data[:2] == ETHEREUM_TAG:
            return "0x" + data[2:].hex()
        if data[0] == 0 and data[1] in ACCOUNT_PREFIXES:
            return base58_encode(ACCOUNT_PREFIXES[data[1]], data[2:])
        if data[0] == 1 and data[21] == 0:
            return base58_encode(CONTRACT_PREFIX, data[1:21])
    raise ValueError(f"expected the 22 bytes of an address, got {data[:32].hex()}")


def address_or_hex(data: bytes) -> str:
    """For bytes from a rollup, which may be an account of a kind that Tezos has added since."""
    try:
        return address_text(data)
    except ValueError:
        return data.hex()
