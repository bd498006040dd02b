"""Wallet calls: what a wallet signs, and the transaction that carries the signature. docs/spec/formats.md."""

from __future__ import annotations

import hashlib
import re
import struct
import time
from dataclasses import dataclass
from typing import Any, Protocol

from dsn.address import ETHEREUM_TAG, ROLLUP_PREFIX, address_text, base58_decode

MAGIC = b"DSC\x01"
MAGICS = {1: MAGIC, 2: b"DSC\x02"}  # the first bytes of each version
NEVER = 0  # as an expiry; the kernel takes such a call only through L1
LIFETIME_SECONDS_MAX = 86_400  # likewise one that expires later than this
ACTION_BYTES_MAX = 2048
NUMBERS = struct.Struct(">QIQ")  # nonce, expiry, maximum fee
# The scheme's byte, and the sizes of its signer and signature.
SCHEMES = {"tz1": (0, 32, 64), "tz2": (1, 33, 64), "tz3": (2, 33, 64), "ethereum": (3, 20, 65)}
CURVE_ORDERS = {
    "tz2": 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141,
    "tz3": 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551,
}
TYPES = {
    "EIP712Domain": [("name", "string"), ("version", "string")],
    "Call": [("action", "string"), ("rollup", "string"), ("expires", "string"), ("maxFee", "uint64"),
             ("nonce", "uint64")],
}


class Signer(Protocol):
    """An account that can sign calls."""

    @property
    def scheme(self) -> str:
        """One of tz1, tz2, tz3 and ethereum."""

    @property
    def public_key(self) -> bytes:
        """32 bytes for tz1, 33 for tz2 and tz3. For ethereum, the 20 bytes of the address."""

    def sign(self, call: Call) -> bytes:
        """The signature of call.payload() as a Tezos wallet makes it, or of call.typed_data() by EIP-712."""


@dataclass(frozen=True)
class Call:
    """The fields that a sender signs."""

    rollup: str
    action: str
    nonce: int
    expires: int  # in seconds since 1970, or NEVER
    max_fee: int
    version: int = 2  # Rollup.prepare() chooses 1 for a rollup that takes no other

    def __post_init__(self) -> None:
        if not base58_decode(self.rollup, ROLLUP_PREFIX, 20):
            raise ValueError(f"rollup: expected an sr1 address, got {self.rollup[:40]!r}")
        if not isinstance(self.action, str) or not re.fullmatch(f"[ -~]{{1,{ACTION_BYTES_MAX}}}", self.action):
            raise ValueError(f"action: expected 1 to {ACTION_BYTES_MAX} printable ASCII characters")
        for name, bits in ("nonce", 64), ("expires", 32), ("max_fee", 64):
            value = getattr(self, name)
            if type(value) is not int or not 0 <= value < 1 << bits:
                raise ValueError(f"{name}: expected an integer from 0 to 2^{bits} - 1, got {value!r}")
        if type(self.version) is not int or self.version not in MAGICS:
            raise ValueError(f"version: expected 1 or 2, got {self.version!r}")

    def expiry(self) -> str:
        return "never" if self.expires == NEVER else time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.expires))

    def payload(self) -> bytes:
        """A packed Micheline string. A Tezos wallet shows the text, and signs the BLAKE2b-256 of these bytes."""
        if self.version == 1:
            text = (f"Tezos Signed Message: rollup {self.rollup}, expires {self.expiry()}, max fee {self.max_fee}, "
                    f"nonce {self.nonce}: {self.action}")
        else:
            text = (f"Tezos Signed Message: {self.action}\n\nExpires: {self.expiry()}\nMax fee: {self.max_fee}\n"
                    f"DSN rollup: {self.rollup}\nNonce: {self.nonce}")
        return b"\x05\x01" + len(text).to_bytes(4, "big") + text.encode()

    def typed_data(self) -> dict[str, Any]:
        """The EIP-712 message that an Ethereum wallet signs."""
        return {
            "types": {name: [{"name": field, "type": kind} for field, kind in TYPES[name]] for name in TYPES},
            "primaryType": "Call",
            "domain": {"name": "DSN", "version": str(self.version)},
            "message": {"action": self.action, "rollup": self.rollup, "expires": self.expiry(),
                        "maxFee": self.max_fee, "nonce": self.nonce},
        }

    def encode(self, signer: Signer, signature: bytes | None = None) -> bytes:
        """The transaction. Without a signature it has zeros there, which only a dry run accepts."""
        tag, _, size = scheme_of(signer)
        if signature is not None and len(signature) != size:
            cause = "; a smart-contract wallet (EIP-1271) cannot sign calls" if signer.scheme == "ethereum" else ""
            raise ValueError(f"signer: expected a signature of {size} bytes for {signer.scheme}, got {len(signature)}"
                             f"{cause}")
        signature = bytes(size) if signature is None else normalized(signer.scheme, signature)
        numbers = NUMBERS.pack(self.nonce, self.expires, self.max_fee)
        return MAGICS[self.version] + bytes([tag]) + signer.public_key + numbers + signature + self.action.encode()

    def signed_by(self, signer: Signer) -> bytes:
        scheme_of(signer)
        return self.encode(signer, signer.sign(self))


def normalized(scheme: str, signature: bytes) -> bytes:
    """The one form of a secp256k1 signature that the kernel accepts. Hardware signers also give the higher s, and a v
    of 0 or 1."""
    if scheme not in ("tz2", "ethereum"):
        return signature
    order, s = CURVE_ORDERS["tz2"], int.from_bytes(signature[32:64], "big")
    is_high = order // 2 < s < order
    result = bytes(signature[:32]) + (order - s if is_high else s).to_bytes(32, "big")
    if scheme == "tz2":
        return result
    if signature[64] not in (0, 1, 27, 28):
        raise ValueError(f"signer: expected a signature whose v is 27, 28, 0 or 1, got {signature[64]}")
    return result + bytes([27 + (signature[64] % 27 ^ is_high)])  # negating s mirrors the point that v names


def scheme_of(signer: Signer) -> tuple[int, int, int]:
    if not hasattr(signer, "scheme"):
        advice = "; for a pytezos Key, pass TezosSigner(key.secret_key())" if hasattr(signer, "secret_key") else ""
        raise TypeError(f"signer: expected a TezosSigner, an EthereumSigner or a Signer, got {type(signer).__name__}"
                        f"{advice}")
    if signer.scheme not in SCHEMES:
        raise ValueError(f"signer: expected the scheme {', '.join(SCHEMES)}, got {signer.scheme!r}")
    scheme = SCHEMES[signer.scheme]
    if len(signer.public_key) != scheme[1]:
        raise ValueError(f"signer: expected a key of {scheme[1]} bytes for {signer.scheme}, "
                         f"got {len(signer.public_key)}")
    return scheme


def address_of(signer: Signer) -> str:
    tag = scheme_of(signer)[0]
    if signer.scheme == "ethereum":
        return address_text(ETHEREUM_TAG + signer.public_key)
    return address_text(bytes([0, tag]) + hashlib.blake2b(signer.public_key, digest_size=20).digest())


def is_call(transaction: bytes) -> bool:
    """True if it begins like a call of either version."""
    return transaction.startswith(tuple(MAGICS.values()))


def action_of(transaction: bytes) -> str:
    """Empty unless it is a wallet call."""
    for tag, signer, signature in SCHEMES.values():
        if is_call(transaction) and transaction[len(MAGIC):].startswith(bytes([tag])):
            return transaction[len(MAGIC) + 1 + signer + NUMBERS.size + signature:].decode(errors="replace")
    return ""


def expiry_of(transaction: bytes) -> int:
    """Of a wallet call."""
    signer = next(size for tag, size, _ in SCHEMES.values() if tag == transaction[len(MAGIC)])
    return int(NUMBERS.unpack_from(transaction, len(MAGIC) + 1 + signer)[1])


def transaction_hash(transaction: bytes) -> str:
    """The id of its outcome."""
    return hashlib.blake2b(transaction, digest_size=32).hexdigest()
