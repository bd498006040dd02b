"""Signers for keys that the program holds. The curves come from the packages `cryptography` and `eth-account`."""

from __future__ import annotations

import hashlib
from typing import Any

from dsn.call import CURVE_ORDERS, Call, address_of
from dsn.keys import key_error, read_key


class TezosSigner:
    """`key` is the content of a key file: an unencrypted edsk, spsk or p2sk key, or the 64 hex digits that `dsn keygen`
    writes. 32 bytes are the seed of a tz1 key."""

    def __init__(self, key: str | bytes) -> None:
        self.scheme, secret = read_key(key)
        from cryptography.hazmat.primitives.asymmetric import ec, ed25519
        from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

        self._key: Any
        if self.scheme == "tz1":
            self._key = ed25519.Ed25519PrivateKey.from_private_bytes(secret[:32])
            form = Encoding.Raw, PublicFormat.Raw
        else:
            curve = ec.SECP256K1() if self.scheme == "tz2" else ec.SECP256R1()
            self._key = ec.derive_private_key(int.from_bytes(secret, "big"), curve)
            form = Encoding.X962, PublicFormat.CompressedPoint
        self.public_key: bytes = self._key.public_key().public_bytes(*form)
        if secret[32:] not in (b"", self.public_key):
            raise key_error("the key's public half does not match its secret half")
        self.address = address_of(self)

    def sign(self, call: Call) -> bytes:
        from cryptography.hazmat.primitives import hashes
        from cryptography.hazmat.primitives.asymmetric import ec, utils

        digest = hashlib.blake2b(call.payload(), digest_size=32).digest()
        if self.scheme == "tz1":
            return self._key.sign(digest)
        # Prehashed uses SHA256 only for the digest's size. Tezos accepts only the lower s of secp256k1.
        r, s = utils.decode_dss_signature(self._key.sign(digest, ec.ECDSA(utils.Prehashed(hashes.SHA256()))))
        return r.to_bytes(32, "big") + min(s, CURVE_ORDERS[self.scheme] - s).to_bytes(32, "big")


class EthereumSigner:
    """`account` is an account of the package eth-account, such as `Account.from_key(key)`."""

    scheme = "ethereum"

    def __init__(self, account: Any) -> None:
        self._account = account
        self.public_key = bytes.fromhex(account.address[2:])
        self.address = address_of(self)

    def sign(self, call: Call) -> bytes:
        return bytes(self._account.sign_typed_data(full_message=call.typed_data()).signature)
