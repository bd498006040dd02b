#!/usr/bin/env python3
# mypy: disable-error-code="import-not-found"
"""Measures the steps that the kernel takes for each unit of gas, for the heaviest opcodes and each precompile.

    pip install wasmtime eth-account py_ecc
    python3 steps.py target/wasm32-unknown-unknown/kernel/evm_kernel.wasm

A step is one unit of Wasmtime's fuel, which is about one instruction. Host calls have the prices of DSN's wrapper.
"""

import hashlib
import sys
from typing import Any

import wasmtime
from eth_account import Account
from eth_utils import keccak
from py_ecc import bls12_381, bn128
from py_ecc.bls import G2Basic

SENDER = Account.from_key(b"\1" * 32)
CONTRACT = b"\xcc" * 20
FUEL = 10**12
ONES = b"\xff" * 32


class Machine:
    """Runs one level with one transaction, which calls a contract with the given code."""

    def __init__(self, path: str) -> None:
        config = wasmtime.Config()
        config.consume_fuel = True
        self.engine = wasmtime.Engine(config)
        self.module = wasmtime.Module.from_file(self.engine, path)

    def steps(self, code: bytes, data: bytes, gas: int) -> int:
        fields = {"chainId": 1, "nonce": 0, "gas": gas, "gasPrice": 1, "to": CONTRACT, "data": data}
        raw = bytes(SENDER.sign_transaction(fields).raw_transaction)
        parts = [raw[at : at + 4094] for at in range(0, len(raw), 4094)]
        self.inbox = [b"\1\x70", *(b"\1\x71" + part for part in parts), b"\1\x72"] if parts[1:] else [b"\1" + raw]
        self.values = {
            "/evm/config/chain_id": b"\1",
            "/evm/config/base_fee": b"\1",
            "/evm/accounts/" + SENDER.address[2:].lower(): ONES,
            "/evm/accounts/" + CONTRACT.hex(): bytes(40) + keccak(code),
            "/evm/code/" + keccak(code).hex(): code,
        }
        self.host_steps = 0
        self.store = wasmtime.Store(self.engine)
        self.store.set_fuel(FUEL)
        imports = [self.function(each.name or "", each.type) for each in self.module.imports]
        exports: Any = wasmtime.Instance(self.store, self.module, imports).exports(self.store)
        self.memory = exports["memory"]
        exports["kernel_run"](self.store)
        if "/evm/blocks/1" not in self.values:
            sys.exit("the kernel made no block")
        return FUEL - self.store.get_fuel() + self.host_steps

    def function(self, name: str, kind: Any) -> wasmtime.Func:
        def call(*arguments: int) -> int | None:
            self.host_steps += 10_000
            return self.host_call(name, arguments)

        return wasmtime.Func(self.store, kind, call)

    def charged(self, address: int, size: int) -> bytes:
        self.host_steps += 64 * size
        return bytes(self.memory.read(self.store, address, address + size))

    def give(self, address: int, value: bytes) -> int:
        self.memory.write(self.store, value, address)
        return len(value)

    def host_call(self, name: str, arguments: tuple[int, ...]) -> int | None:
        if name == "read_input":
            return self.give(arguments[1], self.inbox.pop(0)) if self.inbox else 0
        path = self.charged(*arguments[:2]).decode()
        if name == "write_debug":
            sys.exit(path)
        if name == "store_write":
            self.values[path] = self.values.get(path, b"")[: arguments[2]] + self.charged(*arguments[3:])
            return 0
        if path not in self.values:
            return 0 if name == "store_has" else -3
        if name == "store_read":
            offset, address, size = arguments[2:]
            return self.give(address, self.values[path][offset : offset + size])
        if name == "store_delete":
            del self.values[path]
            return 0
        return 1 if name == "store_has" else len(self.values[path])


def words(*numbers: Any, size: int = 32) -> bytes:
    return b"".join(int(number).to_bytes(size, "big") for number in numbers)


def push(value: bytes) -> str:
    return f"{0x5F + len(value):02x}{value.hex()}"


# Each runs in a loop. GAS (5a) gives a new number in each round.
BIG, ODD = push(ONES), push(b"\1" * 17)
OPCODES = {
    "MULMOD": f"{push(b'1' * 32)}{BIG}80" + "82828209 50" * 20 + "505050",
    "DIV": f"{ODD}{BIG}" + "818104 50" * 20 + "5050",
    "EXP": f"{BIG}800a50",
    "KECCAK256 of 32 bytes": "60205f2050" * 20,
    "KECCAK256 of 32 KiB": "6180005f2050",
    "MCOPY of 32 KiB": "6180005f60015e",
    "SLOAD": "5a5450",
    "SSTORE": "5a8055",
    "TSTORE": "5a805d",
    "BALANCE": "5a3150",
    "BLOCKHASH": "5f4050" * 20,
    "LOG0 of 1 KiB": "6104005fa0",
    "LOG4": "5a5a5a5a5f5fa4",
    "CALL of itself": "5f5f5f5f5f305af150",
    "CREATE of 48 KiB": "61c0005f5ff050",
}


def precompiles() -> dict[str, tuple[int, int, bytes]]:
    """The address, the price and the input."""
    bn_g1 = words(*bn128.G1)
    bn_pair = bn_g1 + words(*(part for axis in bn128.G2 for part in reversed(axis.coeffs)))
    g1 = words(*bls12_381.G1, size=64)
    g2 = words(*(part for axis in bls12_381.G2 for part in axis.coeffs), size=64)
    scalar, point = b"\x2b" + keccak(b"")[1:], G2Basic.SkToPk(5)
    signed = SENDER.unsafe_sign_hash(scalar)
    p256_generator = bytes.fromhex(
        "6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"
        "4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5"
    )

    def modexp(size: int, exponent: bytes, last: bytes) -> bytes:
        return words(size, len(exponent), size) + b"\xab" * size + exponent + b"\xcd" * (size - 1) + last

    return {
        "ecrecover": (1, 3000, scalar + words(signed.v, signed.r, signed.s)),
        "sha256": (2, 60 + 12 * 100, ONES * 100),
        "ripemd160": (3, 600 + 120 * 100, ONES * 100),
        "identity": (4, 15, b""),
        "modexp, 32 bytes": (5, 16 * 255, modexp(32, ONES, b"\1")),
        "modexp, 32 bytes, even": (5, 16 * 255, modexp(32, ONES, b"\2")),
        "modexp, 32 bytes, least price": (5, 500, modexp(32, ONES[:4], b"\2")),
        "modexp, 1 KiB": (5, 2 * 128**2, modexp(1024, b"\3", b"\2")),
        "bn254 add": (6, 150, bn_g1 + words(*bn128.multiply(bn128.G1, 5))),
        "bn254 multiply": (7, 6000, bn_g1 + scalar),
        "bn254 pairing, 1 pair": (8, 45_000 + 34_000, bn_pair),
        "bn254 pairing, 8 pairs": (8, 45_000 + 8 * 34_000, bn_pair * 8),
        "blake2f": (9, 10_000, words(10_000, size=4) + bytes(209)),
        "point evaluation": (10, 50_000, b"\1" + hashlib.sha256(point).digest()[1:] + scalar * 2 + point * 2),
        "bls G1 add": (11, 375, g1 + words(*bls12_381.multiply(bls12_381.G1, 5), size=64)),
        "bls G1 msm, 1 point": (12, 12_000, g1 + scalar),
        "bls G1 msm, 2 points": (12, 2 * 12 * 949, (g1 + scalar) * 2),
        "bls G1 msm, 128 points": (12, 128 * 12 * 519, (g1 + scalar) * 128),
        "bls G2 add": (13, 600, g2 * 2),
        "bls G2 msm, 1 point": (14, 22_500, g2 + scalar),
        "bls G2 msm, 2 points": (14, 45_000, (g2 + scalar) * 2),
        "bls pairing, 1 pair": (15, 37_700 + 32_600, g1 + g2),
        "bls pairing, 8 pairs": (15, 37_700 + 8 * 32_600, (g1 + g2) * 8),
        "bls map to G1": (16, 5500, bytes(32) + scalar),
        "bls map to G2": (17, 23_800, (bytes(32) + scalar) * 2),
        "p256verify": (0x100, 6900, scalar * 2 + ONES[:1] * 4 + bytes(4) + scalar[:24] + p256_generator),
    }


def main() -> None:
    machine = Machine(sys.argv[1])
    plain = machine.steps(b"\0", b"", 21_000)
    print(f"a run with one transaction that does nothing: {plain:,} steps")

    # A loop ends while gas is left, because a transaction that fails writes nothing.
    gas, reserve = 1_000_000, 70_000
    repeat = push(words(reserve, size=3)) + "5a115f57"
    for name, body in OPCODES.items():
        steps = machine.steps(bytes.fromhex(f"5b{body}{repeat}"), b"", 21_000 + gas + reserve) - plain
        print(f"{name:32}{steps // gas:6}")

    for name, (address, price, data) in precompiles().items():
        calls = min(100, 1 + 50_000 // price)
        call = f"5f5f365f{push(words(address, size=2))}{push(words(price, size=4))}fa50"
        steps, idle = (machine.steps(bytes.fromhex("365f5f37" + call * n), data, 4_000_000) for n in (calls, 0))
        print(f"{name:32}{(steps - idle) // (calls * price):6}")


if __name__ == "__main__":
    main()
