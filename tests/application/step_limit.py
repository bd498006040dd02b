#!/usr/bin/env python3
"""The manual's timer that refunds many rows. Without its bound it fails a native test at the step limit, but never
where the kernel would run it."""

import argparse
import pathlib
import re

from funds_page import new_project
from terminal import Terminal

from tests.lib.harness import ROOT, check, main, step, until

BOUND = "500"

# These replace the page's declaration of the application. `pledge N` adds N rows, and `refund now` runs the timer's
# callback in a call, whose steps `dsn call` prints. The native test adds $ROWS rows, and prints what `$ACTION` does.
C = """
#include "rollup-kernel/application/timers.h"

static const struct dsn_table pledges = {.name = "pledge", .key = "account: address", .value = "amount: tez"};
REFUND
static void drive(const struct dsn_call *given, const struct application_context *context)
{
    struct bytes words = given->action;

    if (dsn_take(&words, "pledge")) {
        for (uint64_t left = dsn_take_number(&words, 0); left > 0; left--) {
            const uint64_t id = table_count(&pledges) + 1;
            struct dsn_address backer = {{0}};

            memcpy(backer.bytes + 2, &id, sizeof id);
            table_put(&pledges, &backer, &id);
        }
    } else if (dsn_take(&words, "refund now")) {
        refund_pledges(&(struct dsn_timer){0}, context);
    } else if (dsn_take(&words, "refund later")) {
        dsn_timer_set(0, NULL, 0);
    } else {
        call(given, context);
    }
}

const struct application application = {
    .deposit = deposit, .call = drive, .timer = refund_pledges, .tables = TABLES(&balances, &pledges)};
"""
C_TEST = """
#include <stdio.h>
#include <stdlib.h>

#include "rollup-kernel/application/tables.h"
#include "tests/application/calls.h"

int main(void)
{
    test_begin(NO_PARAMETERS);
    for (int left = atoi(getenv("ROWS")); left > 0; left -= 100)
        CHECK(test_wallet_call(0, "pledge 100"));
    test_wallet_call(0, getenv("ACTION"));
    const char *cause = outcome_cause_name(test_outcome()->cause);
    while (test_pass_time(1000) > 0)
        cause = outcome_cause_name(test_outcome()->cause);
    printf("cause %s, %d left\\n", cause, (int)table_count(application.tables[1]));
    return 0;
}
"""
RUST = """
use dsn::timer::{self, Timer};

dsn::record! { struct Pledge { amount: u64 } }
dsn::tables! { static PLEDGES: Table<Account, Pledge> = "pledge"; }
REFUND
struct Driver;

impl Application for Driver {
    const TIMER: Option<fn(&Timer, &Context)> = Some(refund_pledges);

    fn call(call: &Call, context: &Context) {
        let mut words = call.words();
        if words.take("pledge") {
            for _ in 0..words.number(0) {
                let (amount, mut account) = (PLEDGES.count() + 1, Address([0; 22]));
                account.0[2..10].copy_from_slice(&amount.to_le_bytes());
                PLEDGES.put(&Account { account }, &Pledge { amount });
            }
        } else if words.take("refund now") {
            refund_pledges(&Timer { id: 0, time: 0, data: &[] }, context);
        } else if words.take("refund later") {
            timer::set(0, &[]);
        } else {
            Funds::call(call, context);
        }
    }
}

dsn::wallet_application!(Driver, tables = [BALANCES, PLEDGES]);

#[test]
fn refunds() {
    use dsn::test;

    test::begin(&[]);
    for _ in 0..std::env::var("ROWS").unwrap().parse::<u32>().unwrap() / 100 {
        assert!(test::wallet_call(0, "pledge 100"));
    }
    test::wallet_call(0, &std::env::var("ACTION").unwrap());
    let mut cause = test::outcome().cause;
    while test::pass_time(1000) > 0 {
        cause = test::outcome().cause;
    }
    println!("cause {cause}, {} left", PLEDGES.count());
}
"""


def write_application(folder: pathlib.Path, language: str) -> pathlib.Path:
    """With the timer of the guide, or of the Rust reference."""
    if language == "c":
        source, driver, end = folder / "application.c", C, "const struct application application"
        manual = (ROOT / "docs/build/rollup.md").read_text()
        (folder / "test.c").write_text(C_TEST)
    else:
        source, driver, end = folder / "application.rs", RUST, "dsn::wallet_application!"
        manual = re.sub("(?m)^//! ?", "", (ROOT / "rollup-kernel/rust/timer.rs").read_text())
    refund = re.findall(r"(?s)```\w+\n([^\n]* refund_pledges\(.*?)```", manual)[0]
    check(refund.count(BOUND) == 1, f"expected the bound {BOUND} in {refund}")
    source.write_text(source.read_text().partition(end)[0] + driver.replace("REFUND", refund))
    return source


def expect_native(terminal: Terminal, settings: str, wanted: str, action: str = "refund later") -> None:
    said = terminal.type(f"ACTION='{action}' RUST_TEST_NOCAPTURE=1 make test {settings}")
    check(f"cause {wanted} left" in said, f"{settings}: expected {wanted} left: {said}")
    check(("step_limit: a callback spent" in said) == ("step_limit" in wanted), said)


def steps_in_kernel(terminal: Terminal) -> int:
    """Of one callback that refunds BOUND rows."""
    terminal.type("make")
    terminal.run("make run")
    terminal.type("dsn keygen --output alice.key")
    call = "dsn call --sign-key alice.key --action"
    terminal.type(f"{call} 'pledge {BOUND}'")
    steps = int(re.findall(r"steps\W+(\d+)", terminal.type(f"{call} 'refund now'"))[0])
    terminal.type(f"{call} 'pledge 1000' && {call} 'pledge 1000' && {call} 'refund later'")
    until(lambda: terminal.log.read_text().count("applied timer") == 4, 60, terminal.log.read_text)
    terminal.stop()
    step(f"in the kernel, {BOUND} rows take {steps} steps, and four timers refund 2,000")
    return steps


def test(args: argparse.Namespace, directory: pathlib.Path, worlds: list[Terminal]) -> None:
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    source = write_application(new_project(terminal, args.build, args.language), args.language)
    expect_native(terminal, "ROWS=2000", "none, 0")
    if not args.native:
        steps = steps_in_kernel(terminal)
        expect_native(terminal, f"ROWS={BOUND} STEP_LIMIT={steps}", "none, 0", "refund now")
        expect_native(terminal, f"ROWS={BOUND} STEP_LIMIT={steps * 9 // 10}", f"step_limit, {BOUND}", "refund now")
        step("a native test counts no more steps than the kernel, and here at least nine tenths of them")

    source.write_text(source.read_text().replace(BOUND, "1000000"))
    expect_native(terminal, "ROWS=2000", "step_limit, 2000")
    expect_native(terminal, "ROWS=1400", "none, 0")
    expect_native(terminal, "ROWS=2000 STEP_LIMIT=1000000000", "none, 0")
    step("without its bound the timer fails natively, and is undone, unless STEP_LIMIT is higher")


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--language", choices=("c", "rust"), required=True)
    parser.add_argument("--native", action="store_true", help="build no kernel")


main(__doc__, test, add_options)
