#!/usr/bin/env python3
"""An application in Rust: `dsn new-app --language rust`, its tests, and a rollup that runs it."""

import json

from terminal import Terminal

from tests.lib.harness import check, main, until  # pylint: disable=wrong-import-order

# The product is 8 if the end of a pre-block does not see what its transaction did to the variables.
END_BLOCK = """fn end_block(_: &dsn::Preblock) {
    state::put_u64("BTC/XTZ", &[], 3);
    state::put_u64("product", &[], use_variables().max(state::get_u64("product", &[])))
}"""
NESTED_NAMES = """
        state::put_u64("BTC/0a", &[], 3);
        assert_eq!(state::get_u64("BTC", &[0x0a]), 3);
        state::delete("BTC", &[]);
        assert_eq!(state::size("BTC/0a", &[]), 0);
"""
USE_VARIABLES = """
#[no_mangle] static mut SEVEN: u64 = 7;
#[no_mangle] static mut ZERO: u64 = 0;
fn use_variables() -> u64 { unsafe { SEVEN += 1; ZERO += 1; SEVEN * ZERO } }
"""


def test(args, directory, worlds):
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    terminal.type(f"{args.build}/cli/dsn new-app --language rust counter")
    terminal.type("cd counter")
    source = directory / "counter/application.rs"
    source.write_text(source.read_text().replace("        test::end_block();\n", "        test::end_block();\n" + NESTED_NAMES))
    check(terminal.type("make test").endswith("passed"), "the tests fail")
    source.write_text(source.read_text().replace("for Counter {", "for Counter {" + END_BLOCK)
                      .replace("_context: &Context) {", "_context: &Context) { use_variables();") + USE_VARIABLES)
    terminal.type("make")
    terminal.run("make run")
    terminal.expect(f"curl -s -d '{{\"data\": \"68656c6c6f\"}}' http://127.0.0.1:{terminal.port}/broadcast", '"OK"')
    read = f"curl -s 'http://127.0.0.1:{terminal.port}/state/value?path=/state/app"
    terminal.expect(f"{read}/count'", f"{1:016x}")
    terminal.expect(f"{read}/bytes'", f"{5:016x}")
    terminal.expect(f"{read}/BTC/XTZ'", f"{3:016x}")
    terminal.expect(f"{read}/product'", f"{8:016x}")
    user = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"
    terminal.type(f"export PATH=$PATH:{args.build}/cli; dsn bridge deposit 1.5 00 --source {user}")
    terminal.expect("dsn bridge withdrawals", f"1: 1.5 tez to {user}, executable")

    def status():
        return json.loads(terminal.type(f"curl -s http://127.0.0.1:{terminal.port}/status"))
    until(lambda: status()["applied_index"] == status()["optimistic_index"], 60, lambda: f"L1 follows: {status()}")
    check(status()["divergences_total"] == 0, f"the rollup came to another state: {status()}")


main(__doc__, test)
