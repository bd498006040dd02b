#!/usr/bin/env python3
"""Tables whose struct and declaration differ in one way. Each native test fails with the table's name, or keeps all
data and warns. Tables without a difference, and those of DSN_RECORD, pass in silence.

Each table also runs without the checks, which shows whether a kernel would have lost data."""

import argparse
import collections
import dataclasses
import os
import pathlib
import random
import subprocess

from project import make

from tests.lib.harness import check, main, step
from tests.lib.short import IS_SHORT

HERE = pathlib.Path(__file__).parent
TABLES_OF_SEED = 240

# The C type and the size. Numbers are aligned to their size.
NUMBERS = {"u8": ("uint8_t", 1), "u16": ("uint16_t", 2), "u32": ("uint32_t", 4), "u64": ("uint64_t", 8),
           "u128": ("dsn_amount", 16), "i64": ("int64_t", 8), "tez": ("uint64_t", 8), "time": ("uint64_t", 8),
           "u64.6": ("uint64_t", 8), "bool": ("bool", 1)}
TYPES = NUMBERS | {"address": ("struct dsn_address", 22), "token": ("struct dsn_token", 41), "text3": ("char", 3),
                   "text8": ("char", 8), "bytes5": ("uint8_t", 5)}
DIFFERENCES = ("more members", "fewer members", "width", "order", "bool", "sign", "split", "packed", "aligned")
AGREEMENTS = ("same", "record")


@dataclasses.dataclass(frozen=True)
class Field:
    name: str
    type: str
    alignment: int = 0  # of the member, if not the usual one

    def member(self) -> str:
        c_type, size = TYPES[self.type]
        array = f"[{size}]" if self.type.startswith(("text", "bytes")) else ""
        attribute = f" __attribute__((packed, aligned({self.alignment})))" if self.alignment else ""
        return f"{c_type} {self.name}{array}{attribute};"

    def in_record(self) -> str:
        parts = self.type.replace(".", ", ").replace("text", "text, ").replace("bytes", "bytes, ")
        return f"({self.name}, {parts})"


def layout(fields: list[Field]) -> tuple[list[int], int]:
    """The offsets, and the size."""
    offsets, end, widest = [], 0, 1
    for field in fields:
        alignment = field.alignment or (TYPES[field.type][1] if field.type in NUMBERS else 1)
        offsets.append(end + -end % alignment)
        end, widest = offsets[-1] + TYPES[field.type][1], max(widest, alignment)
    return offsets, end + -end % widest


def random_fields(rng: random.Random, bytes_max: int) -> list[Field]:
    while True:
        fields = [Field(f"f{i}", rng.choice([*TYPES, "bool", "u8", "u16", "u32"])) for i in range(rng.randint(1, 6))]
        if sum(TYPES[field.type][1] for field in fields) <= bytes_max:
            return fields


def changed(rng: random.Random, fields: list[Field], how: str) -> list[Field] | None:
    """The struct's members. None if these fields cannot differ in that way."""
    i, j = rng.randrange(len(fields)), rng.randrange(len(fields))
    field, members = fields[i], list(fields)
    size = TYPES[field.type][1]
    if how == "more members":
        members.insert(rng.randint(0, len(fields)), Field("more", rng.choice(list(NUMBERS))))
    elif how == "fewer members" and len(fields) > 1:
        del members[i]
    elif how == "width" and field.type in NUMBERS:
        members[i] = Field(field.name, rng.choice([name for name in NUMBERS if TYPES[name][1] != size]))
    elif how == "order":
        members[i], members[j] = members[j], members[i]
    elif how == "bool" and field.type in ("bool", "u8"):
        members[i] = Field(field.name, "u8" if field.type == "bool" else "bool")
    elif how == "sign" and field.type in ("u64", "i64", "tez"):
        members[i] = Field(field.name, "u64" if field.type == "i64" else "i64")
    elif how == "split" and field.type in NUMBERS and size > 1:
        members[i:i + 1] = Field(field.name, f"u{4 * size}"), Field("more", f"u{4 * size}")
    elif how in ("packed", "aligned"):
        members[i] = Field(field.name, field.type, 1 if how == "packed" else rng.choice([2, 4, 8]))
        return members if layout(members) != layout(fields) else None
    return members if members != fields else None


@dataclasses.dataclass
class Table:
    name: str
    how: str
    fields: dict[str, list[Field]]  # of the key and of the value
    members: dict[str, list[Field]]

    def text(self, part: str) -> str:
        return ", ".join(f"{field.name}: {field.type}" for field in self.fields[part])

    def code(self) -> str:
        name, lines, declared = self.name, [], []
        for part, members in self.members.items():
            struct = f"{name}_{part}"
            if self.how == "record":
                lines.append(f"DSN_RECORD({struct}, {', '.join(member.in_record() for member in members)});")
                declared.append(f".{part} = DSN_FIELDS({struct})")
            else:
                lines.append(f"struct {struct} {{ {' '.join(member.member() for member in members)} }};")
                declared.append(f'.{part} = "{self.text(part)}"')
            listed = "".join(f"{{offsetof(struct {struct}, {member.name}), sizeof(struct {struct}){{0}}.{member.name}, "
                             f"{1 if member.type == 'bool' else 255}}}, " for member in members)
            lines.append(f"static const struct row_member {struct}[] = {{{listed}{{0}}}};")
        key, value = f"(const struct {name}_key *)k", f"struct {name}_value *)v"
        return "\n".join([
            *lines, f'static const struct dsn_table {name} = {{.name = "{name}", {", ".join(declared)}}};',
            f"static void {name}_put(const void *k, const void *v) {{ table_put(&{name}, {key}, (const {value}); }}",
            f"static bool {name}_get(const void *k, void *v) {{ return table_get(&{name}, {key}, ({value}); }}\n"])

    def case(self) -> str:
        parts = "&@, sizeof(struct @_key), sizeof(struct @_value), @_key, @_value, @_put, @_get"
        return f"{{{parts.replace('@', self.name)}}},\n"


def random_table(rng: random.Random, number: int) -> Table:
    """Most differences keep the size, because the kernel itself notices the others."""
    kinds = DIFFERENCES + AGREEMENTS
    how, part, keeps_size = kinds[number % len(kinds)], rng.choice(["key", "value"]), rng.random() < 0.9
    while True:
        fields = {"key": random_fields(rng, 64), "value": random_fields(rng, 160)}
        members = fields[part] if how in AGREEMENTS else changed(rng, fields[part], how)
        if members and (not keeps_size or layout(members)[1] == layout(fields[part])[1]):
            return Table(f"t{number}", how, fields, fields | {part: members})


def judge(program: pathlib.Path, number: int, table: Table) -> str:
    checked, unchecked = (subprocess.run([program, str(number), mode], capture_output=True, text=True, check=False,
                                         env=os.environ | {"ASAN_OPTIONS": "detect_leaks=0"})
                          for mode in ("checked", "unchecked"))
    named, said = f'table "{table.name}": ', f"{table.how}:\n{table.code()}{checked}\n{unchecked}"
    check(unchecked.returncode == 0, said)
    is_kept = unchecked.stdout == "kept\n"
    if table.how in AGREEMENTS:
        check(is_kept and (checked.returncode, checked.stdout, checked.stderr) == (0, "kept\n", ""), said)
        return "passes"
    if checked.returncode != 0:
        # A value's padding does not come back to the application, but readers of the table see it.
        check(f"error: {named}" in checked.stderr and (not is_kept or "covers padding" in checked.stderr), said)
        return "fails" if is_kept else "fails, and would lose data"
    if checked.stdout != "kept\n":
        check(checked.stdout.startswith(named) and "does not have the size" in checked.stdout, said)
        return "fails by its size"
    check(is_kept and f"warning: {named}" in checked.stderr, said)
    return "warns, and keeps its data"


def test(args: argparse.Namespace, directory: pathlib.Path, _: list[object]) -> None:
    for seed in args.seeds:
        rng = random.Random(seed)
        tables = [random_table(rng, number) for number in range(TABLES_OF_SEED)]
        code = "".join([(HERE / "application.c").read_text(), *(table.code() for table in tables),
                        "const struct row_case cases[] = {\n", *(table.case() for table in tables), "};\n"])
        built = make(args.build, directory, code, (HERE / "test.c").read_text(), "build/test")
        check(built.returncode == 0 and "warning" not in built.stdout, f"seed {seed}: {built.stdout[:4000]}")
        verdicts = collections.Counter(judge(directory / "build/test", *each) for each in enumerate(tables))
        check(verdicts["fails, and would lose data"] >= 20, f"seed {seed} tests too little: {verdicts}")
        step(f"seed {seed}: {'; '.join(f'{count} {verdict}' for verdict, count in sorted(verdicts.items()))}")


main(__doc__, test,
     lambda parser: parser.add_argument("--seeds", type=int, nargs="+", default=[3] if IS_SHORT else range(1, 21)))
