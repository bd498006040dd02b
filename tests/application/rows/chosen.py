#!/usr/bin/env python3
"""What `make test` says of chosen applications: a forgotten field, unusual but correct structs, DSN_RECORD's text and
refusals, and the line of each way in which the SDK fails a callback."""

import argparse
import pathlib
import re
import subprocess

from project import make

from tests.lib.harness import ROOT, check, main, step

HEAD = "".join(f'#include "rollup-kernel/application/{name}.h"\n' for name in ("migration", "timers"))
APPLY = "static void apply(struct bytes words, const struct application_context *context) { (void)words, (void)context;"
TEST = """#include <stdlib.h>
#include "tests/application/calls.h"
int main(int argc, char **argv) { test_begin(NO_PARAMETERS); CHECK(test_apply(argc > 1 ? argv[1] : "a", 1)); }
"""

# The test ignores the callback's result, and the field is in the padding.
FORGOTTEN = HEAD + """
static const struct dsn_table prizes = {.name = "prize", .key = "id: u64", .value = "amount: tez, won: bool"};
struct prize { uint64_t amount; bool won; bool claimed; };
""" + APPLY + """
    struct prize prize;
    table_get(&prizes, &(uint64_t){1}, &prize);
    prize.claimed = true;
    table_put(&prizes, &(uint64_t){1}, &prize); /* here */
}
const struct application application = {.apply = apply, .tables = TABLES(&prizes)};
"""

# The declaration of a value, and its variable.
CORRECT = [
    ("a: u8, b: u64", "struct { uint8_t a; uint64_t b; } v"),
    ("a: u8, b: u64", "struct { uint8_t a; union { uint32_t small; uint64_t large; }; } v"),
    ("a: u64, b: u32", "struct { struct { uint64_t x; }; volatile uint32_t renamed; } v"),
    ("a: u32, b: u32", "struct { enum { ONE, TWO } a; int b; } v"),
    ("a: u32, b: u64", "struct { uint32_t low : 4, high : 9; uint64_t b; } v"),
    ("a: u64, b: u64", "uint64_t v[2]"),
    ("a: u8, b: u8", "uint8_t v[2]"),
    ("a: bool, b: bool", "bool v[2]"),
    ("a: address", "uint8_t v[22]"),
    ("a: text5", "char v[5]"),
    ("a: bytes32", "struct digest v"),
    ("a: bytes8", "uint64_t v"),
    ("a: bytes4", "uint8_t v[words.len + 3]"),
    ("id: u8, kind: token", "struct { uint8_t id; struct dsn_token kind; } v"),
    ("a: u32", "struct { uint32_t a; uint8_t rest[]; } v"),
    ("", "struct {} v"),
    ("a: u32, b: u64", "struct { size_t a; unsigned long long b; } v"),
    ("a: u64, b: u8", "struct { uint_fast64_t a; unsigned b : 3; } v"),
]
# A key or value, its declaration, the struct's members after `a`, and what the test says of it.
UNUSUAL = [
    ("key", "a: u64, n: u64", "size_t n", "error: .*n has only 4 bytes"),
    ("value", "a: u64, n: i64", "volatile long n", "error: .*n has only 4 bytes"),
    ("value", "a: u64, n: text8", "const char *n", "error: .*n has only 4 bytes"),
    ("value", "a: u64, m: u64, n: u64", "uintptr_t n[2]", "error: .*n has only 4 bytes"),
    ("value", "a: u64, won: u8", "unsigned won : 8, claimed : 1", "warning: .*no field stores all of claimed"),
    ("value", "a: u64, won: bool", "bool won : 1, claimed : 1", "warning: .*won .* has another type"),
    ("value", "a: u64, n: u8", "union { uint8_t n; uint32_t wide; }", "warning: .*no field stores all of wide"),
    ("key", "a: u64, n: u32", "unsigned n : 8", "warning: .*spare bits beside n"),
]
RESERVED = "a: u32, b: u64", "struct { uint32_t a, reserved; uint64_t b; } v"

RECORDS = HEAD + """
#define SIZE 20
DSN_RECORD(all, (a, u8), (b, u16), (c, u32), (d, u64), (e, u128), (f, i64), (tez, tez), (time, time), (open, bool),
           (address, address), (k, u64, 6), (l, i64, 2), (m, u128, 18), (text, text, SIZE), (bytes, bytes, 2),
           (p, u8, 1));
DSN_RECORD(one, (token, token));
DSN_RECORD(unused, (a, u8));
static const struct dsn_table table = {.name = "all", .key = DSN_FIELDS(one), .value = DSN_FIELDS(all)};
static const char wanted[] = "a: u8, b: u16, c: u32, d: u64, e: u128, f: i64, tez: tez, time: time, open: bool, "
    "address: address, k: u64.6, l: i64.2, m: u128.18, text: text20, bytes: bytes2, p: u8.1";
""" + APPLY + """
    CHECK(memcmp(table.value, wanted, sizeof wanted) == 0 && memcmp(table.key, "token: token", 13) == 0);
    table_put(&table, &(struct one){0}, &(struct all){.open = true});
}
const struct application application = {.apply = apply, .tables = TABLES(&table)};
"""
WRONG_FIELDS = ["(a, u24)", "(a)", "(a, text)", "(a, bool, 2)", "(a, text, 020)", "(a, text, 20u)", "(a, text, 4 * 5)",
                "(a, u8), (a, u8)", ", ".join(f"(a{i}, u8)" for i in range(17))]

FAILURES = [
    'dsn_require(false, "no")', 'dsn_fail("no")', "dsn_take_number(&words, 0)", "dsn_take_address(&words)",
    "dsn_take_amount(&words)", "dsn_take_token(&words)", "dsn_require_signer(&(struct dsn_address){0})",
    "dsn_require_payable(&(struct dsn_address){0}, NULL)", "dsn_timer_set(0, NULL, 0)", "dsn_table_drop(&absent)",
    "dsn_table_move(&absent, &absent)", "table_count(&absent)", "table_put(&absent, &(uint8_t){0}, NULL)",
    'dsn_require(passes() && false, "no")', "passes(); CHECK(false)",
]


def line_of(code: str, text: str) -> str:
    return f"application.c:{code[:code.index(text)].count(chr(10)) + 1}: "


def with_values(values: list[tuple[str, str]], prepare: str) -> str:
    tables = "".join(f'static const struct dsn_table t{i} = {{.name = "t{i}", .key = "id: u8", .value = "{fields}"}};\n'
                     for i, (fields, _) in enumerate(values))
    uses = "".join(f"{{ {variable}; {prepare}; uint8_t id = 1, ids[1]; table_put(&t{i}, &id, &v); "
                   f"CHECK(table_get(&t{i}, &id, &v) && table_first(&t{i}, &id, NULL)); "
                   f"CHECK(table_range(&t{i}, NULL, &id, ids, (void *)0, 1) && table_delete(&t{i}, &id)); }}\n"
                   for i, (_, variable) in enumerate(values))
    listed = ", ".join(f"&t{i}" for i in range(len(values)))
    return (f"{HEAD}{tables}{APPLY}\n{uses}}}\n"
            f"const struct application application = {{.apply = apply, .tables = TABLES({listed})}};\n")


def a_forgotten_field_fails(build: pathlib.Path, folder: pathlib.Path) -> None:
    done = make(build, folder, FORGOTTEN, TEST.replace("CHECK", ""))
    wanted = line_of(FORGOTTEN, "/* here */") + 'error: table "prize": claimed would be lost'
    check(done.returncode != 0 and wanted in done.stdout, done.stdout)
    step("a forgotten field fails the test, which names the line, the table and the member")


def correct_applications_pass(build: pathlib.Path, folder: pathlib.Path) -> None:
    for code in with_values(CORRECT, "memset((void *)&v, 1, sizeof v)"), RECORDS:
        done = make(build, folder, code, TEST)
        check(done.returncode == 0 and "warning" not in done.stdout, done.stdout)
    done = make(build, folder, with_values([RESERVED], "v.a = v.b = 1"), TEST)
    check(done.returncode == 0 and done.stdout.count('warning: table "t0"') == 1, done.stdout)
    step("correct structs pass, and a member that is never set only warns")


def unusual_members_are_noticed(build: pathlib.Path, folder: pathlib.Path) -> None:
    tables, cases = "", ""
    for i, (part, fields, members, _) in enumerate(UNUSUAL):
        other, arguments = ("value", "&v, &id") if part == "key" else ("key", "&id, &v")
        tables += f'static const struct dsn_table t{i} = {{"t{i}", .{part} = "{fields}", .{other} = "id: u8"}};\n'
        cases += (f"case '{i}': {{ static struct {{ uint64_t a; {members}; }} v; "
                  f"table_put(&t{i}, {arguments}); }} break;\n")
    listed = ", ".join(f"&t{i}" for i in range(len(UNUSUAL)))
    code = (f"{HEAD}{tables}{APPLY} uint8_t id = 1; switch (words.data[0]) {{\n{cases}}} }}\n"
            f"const struct application application = {{.apply = apply, .tables = TABLES({listed})}};\n")
    built = make(build, folder, code, TEST, "build/test")
    check(built.returncode == 0, built.stdout)
    for i, (_, _, members, wanted) in enumerate(UNUSUAL):
        said = subprocess.run([folder / "build/test", str(i)], capture_output=True, text=True, check=False)
        check(re.search(wanted, said.stderr), f"{members}: {said}")
        check(bool(said.returncode) == wanted.startswith("error"), f"{members}: {said}")
    step("members that are narrower in a kernel fail the test, and doubtful bit-fields and unions warn")


def wrong_records_do_not_build() -> None:
    for fields in "(a, text, 20)", *WRONG_FIELDS:
        done = subprocess.run(["clang", "-std=c17", "-fsyntax-only", f"-I{ROOT}", "-x", "c", "-"], text=True,
                              input=f"{HEAD}DSN_RECORD(row, {fields});", capture_output=True, check=False)
        check((done.returncode != 0) == (fields in WRONG_FIELDS), f"{fields}: {done.stderr}")
    step("DSN_RECORD refuses a list whose struct and text could differ")


def failures_name_their_line(build: pathlib.Path, folder: pathlib.Path) -> None:
    cases = "".join(f"case '{chr(ord('a') + i)}': {failure}; break;\n" for i, failure in enumerate(FAILURES))
    code = (f'{HEAD}static const struct dsn_table absent = {{.name = "absent"}};\n'
            'static bool passes(void) { dsn_require(true, "yes"); return true; }\n'
            'static bool fails(void) { dsn_fail("inner"); }\n'
            f"{APPLY} switch (words.data[0]) {{\n{cases}default: dsn_require(fails(), \"outer\"); }} }}\n"
            "const struct application application = {.apply = apply};\n")
    built = make(build, folder, code, TEST, "build/test")
    check(built.returncode == 0 and "warning" not in built.stdout, built.stdout)
    for i, failure in enumerate([*FAILURES, 'dsn_fail("inner")']):
        said = subprocess.run([folder / "build/test", chr(ord("a") + i)], capture_output=True, text=True, check=False)
        check(re.match(re.escape(line_of(code, failure)) + "the last trap: .*\ntest.c:3: ", said.stderr),
              f"{failure}: {said.stderr}")
    step("a failed callback is reported with the application's line")


def test(args: argparse.Namespace, directory: pathlib.Path, _: list[object]) -> None:
    a_forgotten_field_fails(args.build, directory)
    correct_applications_pass(args.build, directory)
    unusual_members_are_noticed(args.build, directory)
    wrong_records_do_not_build()
    failures_name_their_line(args.build, directory)


main(__doc__, test)
