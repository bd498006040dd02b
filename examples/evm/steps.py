#!/usr/bin/env python3
# mypy: disable-error-code="import-not-found"
"""Measures the steps that the kernel takes for each unit of gas, for the heaviest opcodes and each precompile.

    pip install wasmtime eth-account py_ecc
    dsn kernel wrap --pace=false --output wrapped.wasm target/wasm32-unknown-unknown/kernel/evm_kernel.wasm
    python3 steps.py wrapped.wasm

The steps are those that DSN's wrapper counts. Without a committee, it takes direct messages from L1 at once.
"""

import hashlib
import pathlib
import struct
import sys
from typing import Any

import rlp
import wasmtime
from eth_account import Account
from eth_utils import keccak
from py_ecc import bls12_381, bn128
from py_ecc.bls import G2Basic

SENDER = Account.from_key(b"\1" * 32)
SENDER_PATH = "/evm/accounts/" + SENDER.address[2:].lower()
CONTRACT = b"\xcc" * 20
ONES = b"\xff" * 32
PART_BYTES = 4000
NO_VALUE = -3
HEADER_EXTRA_DATA = 12
EXTRA_GAS = 90_000_000
EXTRA_GAS_PER_LOAD = 4
# Ends each measured contract with a log whose topic is the gas left, and then takes this much more gas.
LOG_GAS_LEFT, LOG_GAS = bytes.fromhex("5a5f5fa1"), 754
# Precompiles that can reach it, with their extra gas for each unit of gas.
HEAVIEST = {"point evaluation": 19, "bls G2 msm, 1 point": 10, "bls pairing, 1 pair": 7, "p256verify": 16}


class Machine:
    """As much of Tezos' machine as the wrapper needs. The rollup's address is zero."""

    def __init__(self, path: str) -> None:
        self.engine = wasmtime.Engine()
        self.module = wasmtime.Module.from_file(self.engine, path)
        self.values = {"/kernel/boot.wasm": pathlib.Path(path).read_bytes()}
        self.values |= {"/evm/config/chain_id": b"\1", "/evm/config/base_fee": b"\0"}
        self.values |= {"/evm/config/unbacked": b"\1", SENDER_PATH: ONES}
        self.level = 1
        self.run_level([])
        self.first_values = self.values

    def steps(self, code: bytes, data: bytes, gas: int, others: dict[bytes, bytes] | None = None) -> tuple[int, int]:
        """Of a transaction that calls a contract with that code. Also returns its gas and extra gas."""
        steps = self.run(messages(gas=gas, data=data), (others or {}) | {CONTRACT: code + LOG_GAS_LEFT})
        if "/evm/blocks/1" not in self.values:
            sys.exit("the kernel made no block")
        return steps, self.computation(gas)

    def computation(self, gas_limit: int) -> int:
        """The first backlog of block 1 has the gas, but only a part of the extra gas."""
        header, (executed,), *_ = rlp.decode(self.values["/evm/blocks/1"])
        _, (gas_left,), _ = executed[-1][-1]
        gas = gas_limit - int.from_bytes(gas_left, "big") + LOG_GAS - 21_000
        return gas + EXTRA_GAS_PER_LOAD * (int.from_bytes(header[HEADER_EXTRA_DATA][1:7], "big") - gas)

    def run(self, externals: list[bytes], contracts: dict[bytes, bytes]) -> int:
        self.values = dict(self.first_values)
        for address, code in contracts.items():
            code_hash = hashlib.sha256(code).digest()  # Any name will do.
            self.values["/evm/accounts/" + address.hex()] = bytes(40) + code_hash
            self.values["/evm/code/" + code_hash.hex()] = code
        return sum(self.run_level(level) for level in (externals, [], []))

    def run_level(self, externals: list[bytes]) -> int:
        self.level += 1
        info = b"\0\3" + words(6 * self.level, size=8) + bytes(32)
        direct = [b"\1\0" + bytes(20) + b"\x09" + each for each in externals]
        self.inbox = list(enumerate([b"\0\1", info, *direct, b"\0\2"]))
        self.guest_calls = 0
        for reboots_left in range(1000, 0, -1):
            self.values["/readonly/kernel/env/reboot_counter"] = struct.pack("<i", reboots_left)
            self.store = wasmtime.Store(self.engine)
            imports = [self.function(each.name or "", each.type) for each in self.module.imports]
            exports: Any = wasmtime.Instance(self.store, self.module, imports).exports(self.store)
            self.memory = exports["memory"]
            exports["kernel_run"](self.store)
            if self.values.pop("/kernel/env/reboot", None) is None:
                break
        # `l1_work` of `struct wrapped_progress` counts 90,000 steps more for a host call than a run's limit does.
        work: int = struct.unpack_from("<Q", self.values["/dsn/wrapper"], 200)[0]
        return work - 90_000 * self.guest_calls

    def function(self, name: str, kind: Any) -> wasmtime.Func:
        return wasmtime.Func(self.store, kind, lambda *arguments: self.host_call(name, arguments))

    def take(self, address: int, size: int) -> bytes:
        return bytes(self.memory.read(self.store, address, address + size))

    def give(self, address: int, value: bytes) -> int:
        if value:
            self.memory.write(self.store, value, address)
        return len(value)

    def host_call(self, name: str, arguments: tuple[int, ...]) -> int | None:
        if name == "write_debug":
            return None
        if name == "reveal_metadata":
            return self.give(arguments[0], bytes(24))
        if name != "read_input":
            return self.storage_call(name, self.take(*arguments[:2]).decode(), arguments[2:])
        if not self.inbox:
            return 0
        index, message = self.inbox.pop(0)
        self.give(arguments[0], struct.pack("<ii", self.level, index))
        return self.give(arguments[1], message)

    def storage_call(self, name: str, path: str, arguments: tuple[int, ...]) -> int:
        self.guest_calls += path.startswith("/evm/")
        value = self.values.get(path)
        if name == "store_write":
            offset, address, size = arguments
            self.values[path] = (value or b"")[:offset] + self.take(address, size) + (value or b"")[offset + size :]
            return 0
        if name == "store_read":
            offset, address, size = arguments
            return NO_VALUE if value is None else self.give(address, value[offset : offset + size])
        if name == "store_value_size":
            return NO_VALUE if value is None else len(value)
        if name == "store_delete_value":
            self.values.pop(path, None)
            return 0

        tree = {key: each for key, each in self.values.items() if (key + "/").startswith(path + "/")}
        if name == "store_has":
            return (path in tree) + 2 * any(key != path for key in tree)
        if name not in ("store_copy", "store_move", "store_delete"):
            sys.exit(f"{name}: a host function that this script lacks")
        if name != "store_copy":
            self.values = {key: each for key, each in self.values.items() if key not in tree}
        if name != "store_delete":
            self.values |= {self.take(*arguments).decode() + key[len(path) :]: each for key, each in tree.items()}
        return 0


def messages(**fields: Any) -> list[bytes]:
    signed = SENDER.sign_transaction({"chainId": 1, "nonce": 0, "gasPrice": 1, "to": CONTRACT} | fields)
    raw = bytes(signed.raw_transaction)
    parts = [raw[at : at + PART_BYTES] for at in range(0, len(raw), PART_BYTES)]
    return [b"\x70", *(b"\x71" + part for part in parts), b"\x72"] if parts[1:] else [raw]


def words(*numbers: Any, size: int = 32) -> bytes:
    return b"".join(int(number).to_bytes(size, "big") for number in numbers)


def push(value: bytes) -> str:
    return f"{0x5F + len(value):02x}{value.hex()}"


# Each runs in a loop. GAS (5a) gives a new number in each round.
BIG = push(ONES)
OPCODES = {
    # Each result is an operand of the next operation, which saves gas.
    # The least gas for an operand is that of PREVRANDAO (44), or of the last result.
    "MULMOD by 32 bytes": (push(keccak(b"")) + "444409" * 12 + "50") * 20,
    "MULMOD by 23 bytes": (push(keccak(b"")[:23]) + "444409" * 12 + "50") * 20,
    "SDIV": (push(keccak(b"")[:17]) + "4405" * 20 + "50") * 20,
    "SMOD": (push(keccak(b"")[:23]) + "4407" * 20 + "50") * 20,
    "ADDMOD": (push(keccak(b"")[:17]) + "444408" * 12 + "50") * 20,
    "DIV": (push(keccak(b"")[:9]) + "440450") * 200,
    "MOD": (push(keccak(b"")[:9]) + "440650") * 200,
    "MUL": "44" + "4402" * 200 + "50",
    "MLOAD": "5f" + "51" * 200 + "50",
    "SELFBALANCE": "4750" * 200,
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
    "CREATE2 of 48 KiB": "5a61c0005f5ff550",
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


def large_contracts(count: int) -> dict[bytes, bytes]:
    return {words(2**16 + index, size=20): words(index, size=2) + b"\x5b" * 24_574 for index in range(count)}


def load(first: int, count: int) -> bytes:
    """EXTCODESIZE of large contracts."""
    return bytes.fromhex("".join(f"{push(words(2**16 + index, size=3))}3b50" for index in range(first, first + count)))


def loop(body: str, before: str = "") -> bytes:
    """It ends while gas is left, because a transaction that fails writes nothing."""
    return bytes.fromhex(f"{before}5b{body}{push(words(70_000, size=3))}5a11{push(words(len(before) // 2, size=2))}57")


def main() -> None:
    machine = Machine(sys.argv[1])
    plain, _ = machine.steps(b"", b"", 22_000)
    print(f"a run with one transaction that does nothing: {plain:,} steps")

    print("steps for each unit of gas and extra gas:")
    for name, body in OPCODES.items():
        steps, gas = machine.steps(loop(body), b"", 2_000_000)
        print(f"{name:32}{(steps - plain) // gas:6}")

    steps, gas = machine.steps(load(0, 200), b"", 2**24, large_contracts(200))
    print(f"{'loading contracts of 24 KiB':32}{(steps - plain) // gas:6}")

    for name, (address, price, data) in precompiles().items():
        calls = min(100, 1 + 50_000 // price)
        call = f"5f5f365f{push(words(address, size=2))}{push(words(20 * price, size=4))}fa50"
        # Other work takes the gas beyond the floor for calldata.
        idle, busy = (machine.steps(bytes.fromhex("5f620a000052365f5f37" + call * n), data, 2**24) for n in (0, calls))
        print(f"{name:32}{(busy[0] - idle[0]) // (busy[1] - idle[1]):6}")

    print("steps of a transaction with all the gas and extra gas that it may have:")
    for name, (address, price, data) in precompiles().items():
        if name in HEAVIEST:
            call = f"5f5f365f{push(words(address, size=2))}{push(words(price, size=4))}fa50"
            calls = EXTRA_GAS // (HEAVIEST[name] * price) - 1
            steps, gas = machine.steps(loop(OPCODES["MUL"], "365f5f37" + call * calls), data, 2**24)
            print(f"{name:32}{steps:,} for {gas:,}")

    print("steps for each message of a transaction whose nonce is too high:")
    addresses = [{"address": "0x" + keccak(words(index))[:20].hex(), "storageKeys": []} for index in range(5600)]
    refused: dict[str, dict[str, Any]] = {
        "no data": {},
        "3,800 bytes": {"data": bytes(3800)},
        "168 addresses": {"accessList": addresses[:168]},
        "127 KiB": {"data": bytes(127 << 10)},
        "5,600 addresses": {"accessList": addresses},
    }
    for name, fields in refused.items():
        externals = messages(nonce=1, gas=2**24, **fields)
        print(f"{name:32}{machine.run(externals, {}) // len(externals):,}")


if __name__ == "__main__":
    main()
