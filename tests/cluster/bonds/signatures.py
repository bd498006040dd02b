#!/usr/bin/env python3
"""The Ed25519 of bonds_v2.tz against libsodium, on ordinary signatures and those that a cheat or forger would try."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from docs.verify_proof import BASE, ORDER, P, add, decode, encode, multiply
from tests.lib.bond_interpreter import Contract, enter_pytezos, possession
from tests.lib.bond_statements import TEZ
from tests.lib.formats import digest, hash_scalar, uint
from tests.lib.harness import check, main, step

NETWORK = bytes(32)
TORSION = decode(bytes.fromhex("26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05"))  # of order 8


def signed(message, secret, nonce, key_torsion=0, nonce_torsion=0):
    key, point = (encode(add(multiply(scalar, BASE), multiply(torsion, TORSION)))
                  for scalar, torsion in ((secret, key_torsion), (nonce, nonce_torsion)))
    return key, point + uint((nonce + hash_scalar(point, key, message) * secret) % ORDER, 32)


def test(args, directory, _):
    enter_pytezos(args.build, directory)
    import pysodium

    message = b"\x12\0\1" + digest(possession(NETWORK))
    contract = Contract(f"Pair 0x{NETWORK.hex()} 60 {{}} None")

    def sodium_accepts(key, signature):
        try:
            pysodium.crypto_sign_verify_detached(signature, message, key)
        except ValueError:
            return False
        return True

    def both(accept, key, signature):
        check(sodium_accepts(key, signature) == accept, f"libsodium on {key.hex()} {signature.hex()}")
        contract.expect({} if accept else "bad signature", "deposit", f"Pair 0x{key.hex()} 0x{signature.hex()}", TEZ)

    mixed = (signed(message, 99, nonce, 1, 3) for nonce in range(1, 200))
    both(True, *next(each for each in mixed if sodium_accepts(*each)))
    for seed in range(3):
        key, secret = pysodium.crypto_sign_seed_keypair(bytes([seed]) * 32)
        signature = pysodium.crypto_sign_detached(message, secret)
        both(True, key, signature)
    step("ordinary signatures pass, and one whose points have mixed order")

    point, scalar = signature[:32], int.from_bytes(signature[32:], "little")
    for other in (point + uint(scalar + 1, 32), point + uint(scalar + ORDER, 32), signature + b"\0", point, bytes(64),
                  point[:31] + bytes([point[31] ^ 128]) + signature[32:], uint(2, 32) + signature[32:]):
        both(False, key, other)
    for torsion in range(8):
        both(False, *signed(message, 0, 5, torsion))
    for other in (uint(P + 1, 32), uint(2**255 + 1, 32), uint(2, 32), key + b"\0"):
        both(False, other, encode(BASE) + uint(1, 32))
    both(False, *signed(message, 99, 0))
    step("changed signatures fail, as do points that have small order, are not canonical or are not on the curve")


main(__doc__, test)
