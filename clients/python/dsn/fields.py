"""The fields of a table's keys and values: as Python values, as stored bytes, and as the API's JSON.
rollup-kernel/application/tables.h lists the types."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, NoReturn

from dsn.address import address_bytes, address_text
from dsn.tokens import TOKEN_BYTES, token_bytes, token_text

NAME = "[A-Za-z0-9_-]{1,24}"
DECIMALS_MAX = 38
DIGITS_MAX = 39  # of 2^128
NUMBER_SIZES = {"u8": 1, "u16": 2, "u32": 4, "u64": 8, "u128": 16, "i64": 8, "tez": 8, "time": 8}
SIZES = {**NUMBER_SIZES, "bool": 1, "address": 22, "token": TOKEN_BYTES}


class Fields(dict[str, Any]):
    """A row's key or value. The error for a missing field names those that exist."""

    def __missing__(self, name: str) -> NoReturn:
        raise KeyError(f"no field {name!r}; expected {', '.join(self) or 'none, because the table is a set'}")


@dataclass(frozen=True)
class Field:
    name: str
    type: str  # as declared: "u64.6"
    kind: str  # the type without decimals or size: "u64", "text"
    size: int  # in bytes
    decimals: int

    @property
    def _minimum(self) -> int:
        """The number whose stored bytes are zeros."""
        return -(1 << 63) if self.kind == "i64" else 0

    def decode(self, data: bytes) -> Any:
        if self.kind in NUMBER_SIZES:
            units = int.from_bytes(data, "big") + self._minimum
            return Decimal(f"{units}e-{self.decimals}") if self.decimals else units
        if self.kind == "bool":
            return data != b"\0"
        if self.kind == "text":
            return re.sub("[\udc80-\udcff]", "\ufffd", data.partition(b"\0")[0].decode(errors="surrogateescape"))
        if self.kind == "bytes":
            return data
        with contextlib.suppress(ValueError):
            return address_text(data) if self.kind == "address" else token_text(data)
        return data.hex()

    def encode(self, value: Any) -> bytes:
        """Raises TypeError or ValueError, which names the field."""
        if self.kind in NUMBER_SIZES:
            return self._encode_number(value)
        wanted: type = {"bool": bool, "bytes": bytes}.get(self.kind, str)
        if not isinstance(value, wanted):
            raise TypeError(f"{self.name}: expected {wanted.__name__} for {self.type}, got {type(value).__name__}")
        try:
            return self._encode_other(value)
        except ValueError as error:
            raise ValueError(f"{self.name}: {str(error).removeprefix(self.kind + ': ')}") from None

    def key_text(self, data: bytes) -> str:
        """As the API takes it."""
        value = self.decode(data)
        if self.kind == "bool":
            return str(value).lower()
        return data.hex() if self.kind == "bytes" else f"{value:f}" if self.decimals else str(value)

    def read_json(self, said: Any) -> Any:
        if self.kind in NUMBER_SIZES:
            # A number with other decimals shows that the type has changed since it was read.
            form = rf"-?[0-9]+\.[0-9]{{{self.decimals}}}" if self.decimals else "-?[0-9]+"
            if type(said) in (int, str) and re.fullmatch(form, str(said)):
                return self.decode(self.encode(Decimal(said)))
        elif type(said) is (bool if self.kind == "bool" else str):
            return self.encode(bytes.fromhex(str(said))) if self.kind == "bytes" else said
        raise ValueError(f"{self.name}: expected {self.type}, got {said!r:.60}")

    def _encode_number(self, value: Any) -> bytes:
        if isinstance(value, bool) or not isinstance(value, (int, Decimal)):
            wanted = "Decimal or int" if self.decimals else "int"
            raise TypeError(f"{self.name}: expected {wanted} for {self.type}, got {type(value).__name__}")
        # Arithmetic on a Decimal would round to the precision of the caller's context.
        number = Decimal(value)
        if number.is_finite() and (number.is_zero() or -self.decimals <= number.adjusted() < DIGITS_MAX):
            numerator, denominator = number.as_integer_ratio()
            units, rest = divmod(numerator * 10**self.decimals, denominator)
            if rest == 0 and 0 <= units - self._minimum < 1 << 8 * self.size:
                return int(units - self._minimum).to_bytes(self.size, "big")
        low, high = (self.key_text(byte * self.size) for byte in (b"\0", b"\xff"))
        form = f"a number with at most {self.decimals} decimals" if self.decimals else "an integer"
        raise ValueError(f"{self.name}: expected {form} from {low} to {high}, got {number!s:.60}")

    def _encode_other(self, value: Any) -> bytes:
        if self.kind == "bool":
            return bytes([value])
        if self.kind == "bytes":
            if len(value) != self.size:
                raise ValueError(f"expected {self.size} bytes, got {len(value)}")
            return bytes(value)
        if self.kind == "text":
            if len(value.encode()) > self.size or "\0" in value:
                raise ValueError(f"expected at most {self.size} bytes of UTF-8 without a zero, got {value!r:.60}")
            return bytes(value.encode().ljust(self.size, b"\0"))
        if re.fullmatch(f"[0-9a-f]{{{2 * self.size}}}", value):
            return bytes.fromhex(value)
        return address_bytes(value) if self.kind == "address" else token_bytes(value)


def parse_field(name: str, declared: str) -> Field:
    if re.fullmatch(NAME, name):
        if declared in SIZES:
            return Field(name, declared, declared, SIZES[declared], 0)
        match = re.fullmatch(r"(u8|u16|u32|u64|u128|i64)\.([0-9]+)", declared)
        if match and int(match[2]) <= DECIMALS_MAX:
            return Field(name, declared, match[1], SIZES[match[1]], int(match[2]))
        match = re.fullmatch("(text|bytes)([0-9]+)", declared)
        if match and 0 < int(match[2]) <= 255:
            return Field(name, declared, match[1], int(match[2]), 0)
    raise ValueError(f"expected a field of a type that this client knows, got {name!r:.30}: {declared!r:.30}")


def size_of(fields: Sequence[Field]) -> int:
    return sum(field.size for field in fields)


def split_fields(fields: Sequence[Field], data: bytes) -> list[tuple[Field, bytes]]:
    """The first fields, as many as `data` has."""
    parts, at = [], 0
    for field in fields:
        if at < len(data):
            parts.append((field, data[at:at + field.size]))
        at += field.size
    return parts


def decode_fields(fields: Sequence[Field], data: bytes) -> Fields:
    return Fields((field.name, field.decode(part)) for field, part in split_fields(fields, data))


def read_fields(fields: Sequence[Field], said: Any) -> Fields:
    if len(said) != len(fields):
        raise ValueError(f"expected {len(fields)} fields, got {len(said)}")
    return Fields((field.name, field.read_json(said[field.name])) for field in fields)


def encode_key(argument: str, fields: Sequence[Field], given: Any, is_whole: bool) -> bytes:
    """`given` has the key's first fields: one value, a tuple or list of values, or a mapping by name."""
    names = [field.name for field in fields]
    listed = ", ".join(names)
    if isinstance(given, Mapping):
        if unknown := [name for name in given if name not in names]:
            raise ValueError(f"{argument}: no field {unknown[0]!r:.30} in the key; expected {listed}")
        if skipped := [name for name in names[:len(given)] if name not in given]:
            raise ValueError(f"{argument}: {skipped[0]} is missing; expected the first fields of {listed}")
        values = [given[name] for name in names[:len(given)]]
    else:
        values = list(given) if isinstance(given, (tuple, list)) else [given]
    if len(values) > len(fields) or (is_whole and len(values) < len(fields)):
        raise ValueError(f"{argument}: expected {'all' if is_whole else 'the first'} fields of {listed}, "
                         f"got {len(values)}")
    return b"".join(fields[i].encode(value) for i, value in enumerate(values))
